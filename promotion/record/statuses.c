#include "promotion/record/statuses.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/record/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/verdict_scope.h"
#include "store/catalog/keys.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

/* TABLE_STATUSES: digest, context, reporter(, id of the scope) -> [state, url, description, time,
 * until(, scope)]. Contexts and reporters hold no NUL, so that the key can be taken apart.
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
    out->state = (enum status_state)unpack_uint(&in);
    out->url = unpack_string(&in, STATUS_URL_MAX);
    out->description = unpack_string(&in, STATUS_TEXT_MAX);
    out->time_ms = unpack_uint(&in);
    out->until_ms = unpack_uint(&in);
    out->scope = (struct verdict_scope){.renames = 0};
    if (has_scope) {
        verdict_scope_unpack(&in, &out->scope);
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

static size_t count_reports(struct catalog_txn *txn, const struct digest *digest,
                            struct bytes reporter, const struct digest *scope_id)
{
    struct status_record status;
    size_t n = 0;

    STATUS_FOR_EACH (status, txn, digest) {
        struct digest id = verdict_scope_id(&status.scope);

        n += bytes_equal(status.reporter, reporter) && digest_equal(&id, scope_id);
    }
    return n;
}

static void save_status(const struct command_context *context, const struct digest *digest,
                        const struct status_record *status, struct outcome *outcome)
{
    struct digest scope_id = verdict_scope_id(&status->scope);
    bool has_scope = status->scope.repository.size > 0;
    struct table_key key;
    struct bytes before;
    struct buffer value;

    table_key_init(&key);
    table_key_add_digest(&key, digest);
    table_key_add(&key, status->context);
    table_key_add(&key, context->actor);
    if (has_scope) {
        table_key_add_digest(&key, &scope_id);
    }
    if (table_get(context->txn, TABLE_STATUSES, table_key_view(&key), &before) != OK &&
        count_reports(context->txn, digest, context->actor, &scope_id) >=
            STATUSES_PER_REPORTER_MAX) {
        (void)outcome_fail(
            outcome, ERROR_TOO_LARGE,
            BYTES_FMT
            " has already reported %d checks for this digest: reuse one of the existing contexts",
            BYTES_ARG(context->actor), STATUSES_PER_REPORTER_MAX);
        return;
    }
    buffer_init(&value, SIZE_MAX / 8);
    pack_array(&value, has_scope ? 6 : 5);
    pack_uint(&value, status->state);
    pack_string(&value, status->url);
    pack_string(&value, status->description);
    pack_uint(&value, context->stamp_ms);
    pack_uint(&value, status->until_ms);
    if (has_scope) {
        verdict_scope_pack(&value, &status->scope);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(context->txn, TABLE_STATUSES, table_key_view(&key), buffer_view(&value));
    buffer_release(&value);
}

static void audit_report(const struct command_context *context, const struct digest *digest,
                         const struct status_record *status)
{
    struct bytes repository = status->scope.repository;
    char text[DIGEST_TEXT_MAX];
    json_t *details;

    digest_format(digest, text);
    details = json_pack("{s:s, s:s%, s:s}", "digest", text, "context", status->context.data,
                        status->context.size, "state", state_names[status->state]);
    if (repository.size > 0) {
        json_object_set_new(details, "repository",
                            json_stringn((const char *)repository.data, repository.size));
    }
    audit_append(context, "status.reported", BYTES_NONE, BYTES_NONE, details);
}

void apply_status_put(const struct command_context *context, struct unpacker *body,
                      struct outcome *outcome)
{
    size_t n = unpack_array(body);
    bool has_repository = n == 7 && catalog_level(context->txn) >= LEVEL_RELEASES;
    struct status_record status = {0};
    struct buffer memory = {0};
    struct bytes repository;
    struct blob_record blob;
    struct digest digest;
    uint64_t ttl_ms, state;

    unpack_digest(body, &digest);
    status.context = unpack_string(body, STATUS_CONTEXT_MAX);
    state = unpack_uint(body);
    status.url = unpack_string(body, STATUS_URL_MAX);
    status.description = unpack_string(body, STATUS_TEXT_MAX);
    ttl_ms = unpack_uint(body);
    repository = has_repository ? unpack_string(body, NAME_MAX_SIZE) : BYTES_NONE;
    if (unpack_end(body) != OK ||
        (has_repository ? !repository_name_is_valid(repository) : n != 6) ||
        digest.algorithm == 0 || state < STATUS_PENDING || state > STATUS_ERROR ||
        !status_context_is_valid(status.context) || ttl_ms > UINT64_MAX / 2) {
        (void)outcome_fail(outcome, ERROR_INVALID, "status.put: malformed command");
        return;
    }
    if (catalog_blob(context->txn, &digest, &blob) != OK) {
        (void)outcome_fail(outcome, ERROR_MANIFEST_UNKNOWN,
                           "no image with this digest was pushed: push the image before you report "
                           "a check for it");
        return;
    }
    status.state = (enum status_state)state;
    status.until_ms = ttl_ms > 0 ? context->stamp_ms + ttl_ms : 0;
    if (has_repository) {
        status.scope = verdict_scope_of(context->txn, repository, &memory);
    }
    save_status(context, &digest, &status, outcome);
    if (outcome->error == OK) {
        audit_report(context, &digest, &status);
    }
    buffer_release(&memory);
}
