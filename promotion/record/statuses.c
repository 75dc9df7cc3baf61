#include "promotion/record/statuses.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/command.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

/* TABLE_STATUSES: digest, context, reporter(, id of the scope) -> [state, url, description, time,
 * until(, scope)]. Contexts and reporters hold no NUL, so that the key can be taken apart.
 * A report that was set aside always has the id and the scope, and its key ends with "former".
 * From LEVEL_12 on, "in" and the name of a stage may follow the id.
 * status.put: [digest, context, state, url, description, time to live(, repository)]. */

static const char *const state_names[] = {
    [STATUS_PENDING] = "pending",
    [STATUS_SUCCESS] = "success",
    [STATUS_FAILURE] = "failure",
    [STATUS_ERROR] = "error",
};

const char *status_state_name(enum status_state state)
{
    PRE(state >= STATUS_PENDING && state <= STATUS_ERROR);
    return state_names[state];
}

bool status_state_parse(struct bytes text, enum status_state *out)
{
    unsigned state;

    for (state = STATUS_PENDING; state <= STATUS_ERROR; state++) {
        if (bytes_equal_string(text, state_names[state])) {
            *out = (enum status_state)state;
            return true;
        }
    }
    return false;
}

bool status_context_is_valid(struct bytes context)
{
    static const char allowed[] = "._-/ ";
    size_t i;

    if (context.size == 0 || context.size > STATUS_CONTEXT_MAX) {
        return false;
    }
    for (i = 0; i < context.size; i++) {
        uint8_t c = context.data[i];
        bool is_word = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');

        if (!is_word && memchr(allowed, c, sizeof allowed - 1) == NULL) {
            return false;
        }
    }
    return true;
}

struct table_cursor status_cursor(struct catalog_txn *txn, const struct digest *digest)
{
    struct table_key prefix = key_of_digest(digest);

    table_key_add(&prefix, BYTES_NONE); /* Ends in the NUL. */
    return table_cursor_under(txn, TABLE_STATUSES, table_key_view(&prefix));
}

void status_read(struct bytes names, struct bytes value, struct status_record *out)
{
    struct unpacker in;
    bool has_scope;

    unpack_start(&in, value);
    has_scope = unpack_array(&in) == 6;
    out->context = key_take_name(&names);
    out->reporter = has_scope ? key_take_name(&names) : names;
    out->state = unpack_uint8(&in);
    out->url = unpack_string(&in, STATUS_URL_MAX);
    out->description = unpack_string(&in, STATUS_TEXT_MAX);
    out->time_ms = unpack_uint(&in);
    out->until_ms = unpack_uint(&in);
    out->scope = (struct result_scope){.renames = 0};
    if (has_scope) {
        result_scope_unpack(&in, &out->scope);
    }
    record_check(&in, TABLE_STATUSES);
}

bool status_next(struct table_cursor *cursor, struct status_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    status_read(table_cursor_rest(cursor), cursor->value, out);
    return true;
}

void command_status_put_in(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes repository, const struct digest *digest,
                           struct bytes context, enum status_state state, struct bytes url,
                           struct bytes description, uint64_t ttl_ms)
{
    command_begin(out, COMMAND_STATUS_PUT, id, actor);
    pack_array(out, repository.size > 0 ? 7 : 6);
    pack_digest(out, digest);
    pack_string(out, context);
    pack_uint(out, state);
    pack_string(out, url);
    pack_string(out, description);
    pack_uint(out, ttl_ms);
    if (repository.size > 0) {
        pack_string(out, repository);
    }
}

static struct table_key key_of_status(const struct digest *digest,
                                      const struct status_record *status, struct bytes stage,
                                      bool is_set_aside)
{
    struct digest scope_id = result_scope_id(&status->scope);
    struct table_key key = key_of_digest(digest);

    table_key_add(&key, status->context);
    table_key_add(&key, status->reporter);
    if (is_set_aside || status->scope.repository.size > 0) {
        table_key_add_digest(&key, &scope_id);
    }
    if (stage.size > 0) {
        table_key_add(&key, BYTES_LITERAL("in"));
        table_key_add(&key, stage);
    }
    if (is_set_aside) {
        table_key_add(&key, BYTES_LITERAL("former"));
    }
    return key;
}

void status_save(struct catalog_txn *txn, const struct digest *digest,
                 const struct status_record *status, struct bytes stage, bool is_set_aside)
{
    struct table_key key = key_of_status(digest, status, stage, is_set_aside);
    bool has_scope = is_set_aside || status->scope.repository.size > 0;
    struct buffer value;

    buffer_init(&value, SIZE_MAX / 8);
    pack_array(&value, has_scope ? 6 : 5);
    pack_uint(&value, status->state);
    pack_string(&value, status->url);
    pack_string(&value, status->description);
    pack_uint(&value, status->time_ms);
    pack_uint(&value, status->until_ms);
    if (has_scope) {
        result_scope_pack(&value, &status->scope);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_STATUSES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}
