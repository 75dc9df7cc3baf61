#include "store/catalog/content/result_scope.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

/* Results are stored by digest, so a rename could not find them. It leaves a forwarding record
 * instead. A name can be used again, so a repository is identified by its name and the number of
 * earlier renames from that name.
 *
 * TABLE_EVIDENCE: "n", name -> the number of renames from that name.
 *                 "r", name, number -> [new name, its number]. */

static uint64_t count_renames(struct catalog_txn *txn, struct bytes name)
{
    struct table_key key = key_of_names(BYTES_LITERAL("n"), name);

    return number_get(txn, TABLE_EVIDENCE, table_key_view(&key));
}

static struct table_key rename_key(struct bytes name, uint64_t number)
{
    struct table_key key = key_of_names(BYTES_LITERAL("r"), name);

    table_key_add_uint(&key, number);
    return key;
}

void result_scopes_rename(struct catalog_txn *txn, struct bytes from, struct bytes to)
{
    uint64_t number = count_renames(txn, from);
    struct table_key key = rename_key(from, number);
    struct buffer value;

    if (replays_below(txn, LEVEL_9)) {
        return;
    }
    buffer_init(&value, NAME_MAX_SIZE + 32);
    pack_array(&value, 2);
    pack_string(&value, to);
    pack_uint(&value, count_renames(txn, to));
    table_put(txn, TABLE_EVIDENCE, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
    key = key_of_names(BYTES_LITERAL("n"), from);
    number_put(txn, TABLE_EVIDENCE, table_key_view(&key), number + 1);
}

struct bytes result_repository(struct catalog_txn *txn, const struct result_scope *scope)
{
    struct bytes name = scope->repository, value;
    struct table_key key = rename_key(name, scope->renames);

    /* Each record leads to one that was written later, so this loop ends. */
    while (table_get(txn, TABLE_EVIDENCE, table_key_view(&key), &value) == OK) {
        struct unpacker in;

        unpack_start(&in, value);
        unpack_array_of(&in, 2);
        name = unpack_string(&in, NAME_MAX_SIZE);
        key = rename_key(name, unpack_uint(&in));
        record_check(&in, TABLE_EVIDENCE);
    }
    return name;
}

/* --- pipelines -------------------------------------------------------------------------------- */

static bool is_in_stage(const struct stage_rule *rule, struct bytes repository)
{
    return rule->stage.size > 0 && repository_glob_match(rule->pattern, repository);
}

static bool was_given_in(const struct result_scope *scope, struct bytes pipeline)
{
    struct unpacker in;

    unpack_start(&in, scope->pipelines);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        if (bytes_equal(unpack_string(&in, NAME_MAX_SIZE), pipeline)) {
            return true;
        }
    }
    return false;
}

bool repository_is_in_pipeline(struct catalog_txn *txn, struct bytes repository,
                               struct bytes pipeline)
{
    struct stage_rule rule;

    STAGE_RULE_FOR_EACH_OF (rule, txn, pipeline) {
        if (is_in_stage(&rule, repository)) {
            return true;
        }
    }
    return false;
}

enum result_reach result_reach(struct catalog_txn *txn, const struct result_scope *scope,
                               struct bytes pipeline)
{
    if (scope->repository.size == 0 || was_given_in(scope, pipeline)) {
        return RESULT_OWN;
    }
    return repository_is_in_pipeline(txn, result_repository(txn, scope), pipeline)
               ? RESULT_INHERITED
               : RESULT_FOREIGN;
}

bool result_counts_in(struct catalog_txn *txn, const struct result_scope *scope,
                      struct bytes repository)
{
    struct stage_rule rule;

    if (scope->repository.size == 0 || bytes_equal(result_repository(txn, scope), repository)) {
        return true;
    }
    STAGE_RULE_FOR_EACH_AT (rule, txn, repository) {
        if (is_in_stage(&rule, repository) &&
            result_reach(txn, scope, rule.pipeline) != RESULT_FOREIGN) {
            return true;
        }
    }
    return false;
}

/* --- scopes ----------------------------------------------------------------------------------- */

struct result_scope result_scope_of(struct catalog_txn *txn, struct bytes repository,
                                    struct buffer *memory)
{
    struct stage_rule rule;
    struct buffer names;
    size_t n = 0;

    buffer_init(&names, SIZE_MAX / 8);
    STAGE_RULE_FOR_EACH_AT (rule, txn, repository) {
        if (is_in_stage(&rule, repository)) {
            pack_string(&names, rule.pipeline);
            n++;
        }
    }
    buffer_init(memory, SIZE_MAX / 8);
    pack_array(memory, n);
    buffer_append(memory, buffer_view(&names));
    buffer_release(&names);
    return (struct result_scope){repository, count_renames(txn, repository), buffer_view(memory)};
}

struct bytes result_scope_pipeline(const struct result_scope *scope)
{
    struct unpacker in;

    unpack_start(&in, scope->pipelines);
    return unpack_array(&in) > 0 ? unpack_string(&in, NAME_MAX_SIZE) : BYTES_NONE;
}

struct digest result_scope_id(const struct result_scope *scope)
{
    struct table_key key = rename_key(scope->repository, scope->renames);
    struct digest id;

    digest_of(DIGEST_SHA256,
              result_scope_pipeline(scope).size > 0 ? scope->pipelines : table_key_view(&key), &id);
    return id;
}

void result_scope_pack(struct buffer *out, const struct result_scope *scope)
{
    pack_array(out, 3);
    pack_string(out, scope->repository);
    pack_uint(out, scope->renames);
    if (scope->pipelines.size > 0) {
        buffer_append(out, scope->pipelines);
    } else {
        pack_array(out, 0);
    }
}

void result_scope_unpack(struct unpacker *in, struct result_scope *out)
{
    unpack_array_of(in, 3);
    out->repository = unpack_string(in, NAME_MAX_SIZE);
    out->renames = unpack_uint(in);
    out->pipelines = unpack_raw(in);
}
