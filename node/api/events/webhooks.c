#include "node/api/events/webhooks.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "base/text/document.h"
#include "node/access/owner_rights.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "node/events/backlog.h"
#include "node/events/event.h"
#include "node/http/exchange.h"
#include "promotion/evaluation/webhook.h"
#include "promotion/reports/severity.h"
#include "store/catalog/audit/changes/webhook_records.h"
#include "store/catalog/events/event_log.h"
#include "store/catalog/events/webhook_states.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/name.h"

#include <string.h>

#define PLACE "the webhook"

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *cursor_json(struct catalog_txn *txn, uint64_t number)
{
    char cursor[EVENT_CURSOR_SIZE];

    event_cursor_format(txn, number, cursor);
    return json_string(cursor);
}

static json_t *skipped_json(struct catalog_txn *txn, const struct webhook_state *state)
{
    json_t *list = json_array();

    for (size_t i = 0; i < state->n_skipped; i++) {
        const struct webhook_skip *skip = &state->skipped[i];

        json_array_append_new(
            list, json_pack("{s:o, s:o, s:o}", "id", cursor_json(txn, skip->number), "time",
                            json_of_time(skip->time_ms), "why", json_of_text(skip->why)));
    }
    return list;
}

static const char *condition_of(const struct webhook_record *record,
                                const struct webhook_state *state, const struct backlog *backlog)
{
    return record->is_paused                             ? "paused"
           : state->error.size > 0                       ? "failing"
           : backlog->waiting > 0 || backlog->is_partial ? "sending"
                                                         : "current";
}

static json_t *state_json(struct catalog_txn *txn, const struct webhook_record *record)
{
    struct webhook_state state;
    struct backlog backlog;

    catalog_webhook_state(txn, record->name, &state);
    backlog = backlog_count(txn, record, state.position);
    state.dropped += backlog.gone;
    return json_pack("{s:s, s:b, s:o, s:o, s:I, s:b, s:o, s:o, s:o, s:I, s:o}", "condition",
                     condition_of(record, &state, &backlog), "recovered", record->is_recovered,
                     "cursor", cursor_json(txn, state.position), "newest",
                     cursor_json(txn, event_log_last(txn)), "waiting", (json_int_t)backlog.waiting,
                     "partial", backlog.is_partial, "oldest", json_of_time(backlog.oldest_ms),
                     "error", json_of_text_or_null(state.error), "failing_since",
                     json_of_time(state.failing_since_ms), "dropped", (json_int_t)state.dropped,
                     "skipped", skipped_json(txn, &state));
}

static json_t *named_settings(const struct webhook_record *record)
{
    json_t *object = webhook_settings_json(record);

    json_object_set_new(object, "name", json_of_text(record->name));
    return object;
}

static json_t *webhook_json(struct catalog_txn *txn, const struct webhook_record *record)
{
    json_t *object = named_settings(record);

    json_object_set_new(object, "state", state_json(txn, record));
    return owned_show(txn, OWNED_WEBHOOK, record->name, object);
}

static enum error webhook_show(struct api_call *call)
{
    struct webhook_record record;

    if (catalog_webhook(call->txn, call->name, &record) != OK) {
        return api_not_found(call, "webhook", "webhook");
    }
    call->answer = webhook_json(call->txn, &record);
    return OK;
}

static enum error webhook_list(struct api_call *call)
{
    json_t *all = json_array();
    struct webhook_record record;
    struct owner_reader reader;

    owned_open_reader(call, &reader);
    WEBHOOK_FOR_EACH (record, call->txn) {
        if (owner_reader_sees(&reader, OWNED_WEBHOOK, record.name)) {
            json_array_append_new(all, webhook_json(call->txn, &record));
        }
    }
    owner_reader_close(&reader);
    call->answer = json_pack("{s:o}", "webhooks", all);
    return OK;
}

static json_t *webhooks_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct webhook_record record;

    WEBHOOK_FOR_EACH (record, txn) {
        json_array_append_new(list, named_settings(&record));
    }
    return list;
}

static json_t *find_settings(struct catalog_txn *txn, struct bytes name)
{
    struct webhook_record record;

    return catalog_webhook(txn, name, &record) == OK ? named_settings(&record) : NULL;
}

/* --- hidden URLs ------------------------------------------------------------------------------ */

static bool is_hidden(struct bytes url)
{
    return bytes_ends_with(url, BYTES_LITERAL(WEBHOOK_URL_REST));
}

/* Replace a URL as it was shown by the stored one. */
static enum error reveal_url(struct catalog_txn *txn, struct webhook_record *record,
                             struct reason *why)
{
    struct webhook_record stored;
    json_t *shown =
        catalog_webhook(txn, record->name, &stored) == OK ? webhook_settings_json(&stored) : NULL;

    if (shown != NULL && bytes_equal(json_member_bytes(shown, "url"), record->url)) {
        record->url = stored.url;
    }
    json_decref(shown);
    return !is_hidden(record->url)
               ? OK
               : fail(
                     why, ERROR_INVALID,
                     "url contains only the host, as in an export, and this cluster does not know "
                     "the rest: write the whole URL, or set url_secret to a file that contains it");
}

static void webhook_conceal(struct catalog_txn *txn, struct bytes name, json_t *object)
{
    struct bytes url = json_member_bytes(object, "url");
    struct webhook_record stored;
    struct buffer shown;

    buffer_init(&shown, WEBHOOK_URL_MAX);
    if (webhook_url_origin(url, &shown) && shown.size < url.size) { /* Not if it is hidden. */
        bool is_new = catalog_webhook(txn, name, &stored) == OK && !bytes_equal(stored.url, url);

        buffer_append_string(&shown, is_new ? "/ (new)" : WEBHOOK_URL_REST);
        json_object_set_new(object, "url", json_of_text(buffer_view(&shown)));
    }
    buffer_release(&shown);
}

/* --- changing --------------------------------------------------------------------------------- */

static enum error take_patterns(const json_t *body, const char *key, struct buffer *out,
                                struct reason *why)
{
    const json_t *list = json_object_get(body, key), *pattern;
    bool is_list = list == NULL || json_is_null(list) || json_is_array(list);
    size_t i;

    pack_array(out, json_array_size(list));
    json_array_foreach(list, i, pattern)
    {
        is_list = is_list && json_is_string(pattern);
        pack_string(out, bytes_of(json_string_value(pattern), json_string_length(pattern)));
    }
    return is_list && buffer_status(out) == OK
               ? OK
               : fail(why, ERROR_INVALID, PLACE ": %s must be a list of patterns", key);
}

static enum error take_values(const json_t *body, struct webhook_record *record, struct reason *why)
{
    const struct {
        const char *key;
        struct bytes *value;
    } texts[] = {{"url", &record->url},
                 {"url_secret", &record->url_secret},
                 {"registry", &record->registry},
                 {"secret", &record->secret},
                 {"secret_header", &record->secret_header}};
    size_t format = WEBHOOK_CLOUDEVENTS, severity = SEVERITIES;
    enum error error = setting_check_members(KIND_WEBHOOK, body, PLACE, why);

    error = error != OK ? error : json_body_check_name(body, PLACE, record->name, why);
    for (size_t i = 0; i < sizeof texts / sizeof texts[0] && error == OK; i++) {
        error = document_text(body, PLACE, texts[i].key, texts[i].value, why);
    }
    error = error != OK
                ? error
                : document_choice(body, PLACE, "format", webhook_format_names, &format, why);
    record->format = (enum webhook_format)format;
    error = error != OK
                ? error
                : document_choice(body, PLACE, "min_severity", severity_names, &severity, why);
    if (severity < SEVERITIES) {
        record->min_severity = bytes_of_string(severity_names[severity]);
    }
    return error != OK ? error : document_bool(body, PLACE, "paused", &record->is_paused, why);
}

/* Not a rule of the log: members of other versions know other types. */
static enum error check_events(const struct webhook_record *record, struct reason *why)
{
    bool has_patterns = false, takes_tags = false;
    enum error error = OK;
    struct bytes pattern;

    NAME_FOR_EACH (pattern, record->events) {
        error = error != OK ? error : event_pattern_check(pattern, why);
        has_patterns = true;
        takes_tags |= event_pattern_takes_tags(pattern);
    }
    if (error == OK && record->format == WEBHOOK_DOCKER_REGISTRY && has_patterns && !takes_tags) {
        return fail(why, ERROR_INVALID,
                    "it would send nothing: the format docker-registry has only image.tagged and "
                    "image.untagged");
    }
    return error;
}

/* A body, and the memory of its record. */
struct put_body {
    struct webhook_record record;
    struct buffer events, repositories;
};

/* Release *out in any case. txn NULL: a hidden URL counts as its scheme and host. */
static enum error body_read(struct catalog_txn *txn, struct bytes name, const json_t *body,
                            struct put_body *out, struct reason *why)
{
    struct webhook_record *record = &out->record;
    enum error error;

    *record = (struct webhook_record){.name = name};
    buffer_init(&out->events, API_BODY_MAX);
    buffer_init(&out->repositories, API_BODY_MAX);
    error = take_values(body, record, why);
    error = error != OK ? error : take_patterns(body, "events", &out->events, why);
    error = error != OK ? error : take_patterns(body, "repositories", &out->repositories, why);
    record->events = buffer_view(&out->events);
    record->repositories = buffer_view(&out->repositories);
    if (error == OK && is_hidden(record->url) && txn != NULL) {
        error = reveal_url(txn, record, why);
    } else if (is_hidden(record->url)) {
        record->url.size -= strlen(WEBHOOK_URL_REST);
    }
    error = error != OK ? error : webhook_check(record, why);
    return error != OK ? error : check_events(record, why);
}

static void body_release(struct put_body *body)
{
    buffer_release(&body->events);
    buffer_release(&body->repositories);
}

enum error webhook_lint(const json_t *object, struct reason *why)
{
    struct put_body body;
    enum error error = body_read(NULL, json_member_bytes(object, "name"), object, &body, why);

    body_release(&body);
    return error;
}

static enum error webhook_put(struct api_call *call)
{
    struct put_body body;
    enum error error = body_read(call->txn, call->name, call->body, &body, call->why);
    bool is_of_gate = false;

    /* Whoever has a gate's secret can answer in place of its service. */
    if (error == OK && body.record.secret_header.size > 0) {
        error = webhook_secret_is_of_gate(call->txn, body.record.secret, &is_of_gate, call->why);
    }
    if (error == OK && is_of_gate) {
        error = fail(call->why, ERROR_INVALID,
                     "a gate signs with the secret " BYTES_FMT
                     ", and secret_header would reveal it: give the webhook a secret of its own",
                     BYTES_ARG(body.record.secret));
    }
    if (error == OK) {
        command_webhook_put(call->command, call->id, call->actor, &body.record);
    }
    body_release(&body);
    return error;
}

static enum error webhook_delete(struct api_call *call)
{
    command_webhook_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

static enum error webhook_resend(struct api_call *call)
{
    static const char *const allowed[] = {"after", NULL};
    struct bytes cursor = BYTES_NONE;
    uint64_t after = 0;
    enum error error = api_check_members(call, "the resend", allowed);

    error = error != OK ? error
                        : document_text(call->body, "the resend", "after", &cursor, call->why);
    if (error == OK && cursor.size == 0) {
        return fail(call->why, ERROR_INVALID,
                    "a resend requires \"after\": the id of an event, or now");
    }
    if (bytes_equal_string(cursor, "now")) {
        after = event_log_last(call->txn);
    } else if (error == OK) {
        error = event_cursor_parse(call->txn, cursor, &after, call->why);
    }
    if (error == OK) {
        command_webhook_resend(call->command, call->id, call->actor, call->name, after);
    }
    return error;
}

const struct setting_handler webhook_handler = {
    &form_kinds[KIND_WEBHOOK],  webhooks_export,        webhook_put,          webhook_delete,
    .conceal = webhook_conceal, .owned = OWNED_WEBHOOK, .find = find_settings};

const struct route routes_webhooks[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/webhooks", ACCESS_REVIEW, .view = webhook_list, .is_long = true),
    API_ROUTE(HTTP_GET_, "/api/v1/webhooks/{webhook}", ACCESS_REVIEW, .owned = &webhook_handler,
              .view = webhook_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/webhooks/{webhook}", ACCESS_OWNER, .body = API_BODY_JSON,
              .reads_first = true, .setting = &webhook_handler, .change = webhook_put,
              .view = webhook_show),
    API_ROUTE(HTTP_DELETE_, "/api/v1/webhooks/{webhook}", ACCESS_OWNER, .owned = &webhook_handler,
              .change = webhook_delete),
    API_ROUTE(HTTP_POST_, "/api/v1/webhooks/{webhook}/resend", ACCESS_OWNER,
              .owned = &webhook_handler, .body = API_BODY_JSON, .reads_first = true,
              .change = webhook_resend, .view = webhook_show),
    {},
};
