#include "promotion/policy/policy.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "promotion/policy/kept_meanings.h"
#include "promotion/policy/listed_accounts.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/command.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_PIPELINES: "p" name -> the record in force, "r" name number -> each record. */

constexpr int POLICY_FIELDS = 6;
constexpr size_t POLICY_DOCUMENT_MAX = (size_t)PIPELINE_SIZE_MAX * 6;

static void read_record(struct bytes value, struct policy_record *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    unpack_array_of(&in, POLICY_FIELDS);
    out->number = unpack_uint(&in);
    unpack_digest(&in, &out->revision);
    out->document = unpack_string(&in, POLICY_DOCUMENT_MAX);
    out->time_ms = unpack_uint(&in);
    out->index = unpack_uint(&in);
    out->actor = unpack_string(&in, ACTOR_MAX);
    CHECK(unpack_end(&in) == OK);
}

static enum error find(struct catalog_txn *txn, struct bytes name, const struct table_key *key,
                       struct policy_record *out)
{
    struct bytes value;
    enum error error = table_get(txn, TABLE_PIPELINES, table_key_view(key), &value);

    if (error == OK) {
        out->name = name;
        read_record(value, out);
    }
    return error;
}

enum error policy_find(struct catalog_txn *txn, struct bytes name, struct policy_record *out)
{
    struct table_key key;

    if (!pipeline_name_is_valid(name)) {
        return ERROR_NOT_FOUND;
    }
    key = key_of_names(BYTES_LITERAL("p"), name);
    return find(txn, name, &key, out);
}

enum error policy_find_number(struct catalog_txn *txn, struct bytes name, uint64_t number,
                              struct policy_record *out)
{
    struct table_key key;

    if (!pipeline_name_is_valid(name)) {
        return ERROR_NOT_FOUND;
    }
    key = key_of_names(BYTES_LITERAL("r"), name);
    table_key_add_uint(&key, number);
    return find(txn, name, &key, out);
}

enum error policy_find_for_result(struct catalog_txn *txn, struct bytes pipeline,
                                  const struct result_scope *scope, uint64_t stamp_ms,
                                  struct policy_record *out)
{
    struct bytes own = scope != NULL ? result_scope_pipeline(scope) : BYTES_NONE;
    struct bytes name = own.size > 0 ? own : pipeline;
    enum error error = policy_find_number(txn, name, 1, out);
    struct policy_record later;

    /* The numbers have no gaps, and their stamps grow. */
    for (uint64_t step = 1; error == OK && step > 0;) {
        if (policy_find_number(txn, name, out->number + step, &later) == OK &&
            later.time_ms <= stamp_ms) {
            *out = later;
            step *= 2;
        } else {
            step /= 2;
        }
    }
    return error;
}

bool policy_after(struct catalog_txn *txn, struct bytes name, struct policy_record *out)
{
    struct table_key key = key_of_names(BYTES_LITERAL("p"), name);
    SCOPED_CURSOR(cursor) =
        table_cursor_page(txn, TABLE_PIPELINES, BYTES_LITERAL("p\0"), table_key_view(&key));

    return policy_next(&cursor, out);
}

bool policy_next(struct table_cursor *cursor, struct policy_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    out->name = table_cursor_rest(cursor);
    read_record(cursor->value, out);
    return true;
}

static void set_rules(struct catalog_txn *txn, const struct pipeline *pipeline)
{
    struct bytes patterns[2 * STAGES_MAX], stages[2 * STAGES_MAX];
    enum write_mode modes[2 * STAGES_MAX];
    size_t n = pipeline->n_stages;

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        patterns[i] = pipeline->stages[i].repos.text;
        stages[i] = bytes_of_string(pipeline->stages[i].name);
        modes[i] = pipeline->stages[i].is_promotion_only ? WRITE_PROMOTION_ONLY
                   : pipeline->stages[i].is_remote       ? WRITE_REMOTE
                                                         : WRITE_OPEN;
        if (pipeline->stages[i].receipts.size > 0) {
            patterns[n] = pipeline->stages[i].receipts;
            stages[n] = BYTES_LITERAL("");
            modes[n++] = WRITE_PROMOTION_ONLY;
        }
    }
    catalog_set_rules(txn, bytes_of_string(pipeline->name), patterns, stages, modes, n);
}

uint64_t policy_save(const struct command_context *context, const struct pipeline *pipeline)
{
    struct bytes name = bytes_of_string(pipeline->name);
    struct policy_record before = {};
    struct buffer document, record;
    struct table_key key;
    uint64_t number;

    listed_accounts_replace(context->txn, name, pipeline->document);
    number = policy_find(context->txn, name, &before) == OK ? before.number + 1 : 1;
    while (policy_find_number(context->txn, name, number, &before) == OK) {
        number++; /* A deleted pipeline with this name has used the number. */
    }
    buffer_init(&document, POLICY_DOCUMENT_MAX);
    pipeline_write(pipeline, &document);
    buffer_init(&record, POLICY_DOCUMENT_MAX + 1024);
    pack_array(&record, POLICY_FIELDS);
    pack_uint(&record, number);
    pack_digest(&record, &pipeline->revision);
    pack_string(&record, buffer_view(&document));
    pack_uint(&record, context->stamp_ms);
    pack_uint(&record, context->index);
    pack_string(&record, context->actor);
    CHECK(buffer_status(&record) == OK);
    key = key_of_names(BYTES_LITERAL("p"), name);
    table_put(context->txn, TABLE_PIPELINES, table_key_view(&key), buffer_view(&record));
    key = key_of_names(BYTES_LITERAL("r"), name);
    table_key_add_uint(&key, number);
    table_put(context->txn, TABLE_PIPELINES, table_key_view(&key), buffer_view(&record));
    buffer_release(&document);
    buffer_release(&record);
    set_rules(context->txn, pipeline);
    return number;
}

void policy_remove(struct catalog_txn *txn, struct bytes name)
{
    struct table_key key = key_of_names(BYTES_LITERAL("p"), name);

    listed_accounts_replace(txn, name, NULL);
    kept_meanings_store(txn, name, BYTES_NONE);
    (void)table_delete(txn, TABLE_PIPELINES, table_key_view(&key));
    catalog_set_rules(txn, name, NULL, NULL, NULL, 0);
}
