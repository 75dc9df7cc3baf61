/* The settings of webhooks: webhook.put and webhook.delete. Their states are in webhook_states.c.
 *
 *   TABLE_WEBHOOKS: name -> [settings, is_recovered, revision]
 *   settings: [url, url_secret, format, events, repositories, registry, secret, secret_header,
 *              is_paused, min_severity if it is set] */

#include "store/catalog/events/webhooks.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/text/name.h"
#include "store/catalog/apply.h"
#include "store/catalog/command.h"
#include "store/catalog/events/webhook_states.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

#include <string.h>
#include <strings.h>

constexpr unsigned RECORD_MAX = WEBHOOK_URL_MAX + 2 * WEBHOOK_PATTERNS_MAX * (NAME_MAX_SIZE + 8u) +
                                1024u;

#define LOWER_AND_DIGITS "abcdefghijklmnopqrstuvwxyz0123456789"
#define WORD_CHARACTERS  LOWER_AND_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZ-"

const char *const webhook_format_names[WEBHOOK_FORMAT_N + 1] = {
    [WEBHOOK_CLOUDEVENTS] = "cloudevents",
    [WEBHOOK_DOCKER_REGISTRY] = "docker-registry",
    [WEBHOOK_SLACK] = "slack",
    [WEBHOOK_TEAMS] = "teams",
    [WEBHOOK_JSON] = "json"};

/* --- addresses -------------------------------------------------------------------------------- */

/* The length of the start of text that has only these characters. */
static size_t span_of(struct bytes text, const char *characters)
{
    size_t n = 0;

    while (n < text.size && text.data[n] != '\0' && strchr(characters, text.data[n]) != NULL) {
        n++;
    }
    return n;
}

static bool is_made_of(struct bytes text, const char *characters)
{
    return text.size > 0 && span_of(text, characters) == text.size;
}

/* "registry.example", "10.0.0.1:5000", "[::1]:5000". */
static bool is_host_and_port(struct bytes text)
{
    size_t n = span_of(text, WORD_CHARACTERS "._");
    uint64_t port;

    if (bytes_starts_with(text, BYTES_LITERAL("["))) {
        n = 1 + span_of(bytes_slice(text, 1, text.size), "0123456789abcdefABCDEF:.");
        n = n > 2 && n < text.size && text.data[n] == ']' ? n + 1 : 0;
    }
    return n > 0 && text.size <= WEBHOOK_REGISTRY_MAX &&
           (n == text.size || (text.data[n] == ':' &&
                               bytes_to_uint(bytes_slice(text, n + 1, text.size), &port) == OK &&
                               port > 0 && port <= UINT16_MAX));
}

bool webhook_url_origin(struct bytes url, struct buffer *out)
{
    size_t scheme = bytes_starts_with(url, BYTES_LITERAL("https://"))  ? 8
                    : bytes_starts_with(url, BYTES_LITERAL("http://")) ? 7
                                                                       : 0;
    size_t start = scheme, end = scheme;

    for (size_t i = 0; i < url.size; i++) {
        if (url.data[i] <= ' ' || url.data[i] > '~') {
            return false;
        }
    }
    for (; end < url.size && strchr("/?#", url.data[end]) == NULL; end++) {
        start = url.data[end] == '@' ? end + 1 : start;
    }
    if (scheme == 0 || !is_host_and_port(bytes_slice(url, start, end - start))) {
        return false;
    }
    buffer_append(out, bytes_slice(url, 0, scheme));
    buffer_append(out, bytes_slice(url, start, end - start));
    return true;
}

/* --- records ---------------------------------------------------------------------------------- */

static void patterns_pack(struct buffer *out, struct bytes patterns)
{
    if (patterns.size > 0) {
        buffer_append(out, patterns);
    } else {
        pack_array(out, 0);
    }
}

static void settings_pack(struct buffer *out, const struct webhook_record *record)
{
    pack_array(out, record->min_severity.size > 0 ? 10 : 9);
    pack_string(out, record->url);
    pack_string(out, record->url_secret);
    pack_uint(out, record->format);
    patterns_pack(out, record->events);
    patterns_pack(out, record->repositories);
    pack_string(out, record->registry);
    pack_string(out, record->secret);
    pack_string(out, record->secret_header);
    pack_bool(out, record->is_paused);
    if (record->min_severity.size > 0) {
        pack_string(out, record->min_severity);
    }
}

/* Lengths are left to webhook_check(), which can say what is wrong. */
static void settings_unpack(struct unpacker *in, bool takes_severity, struct webhook_record *out)
{
    struct unpacker ahead = *in;
    const bool has_severity = takes_severity && unpack_array(&ahead) == 10;
    uint64_t format;

    unpack_array_of(in, has_severity ? 10 : 9);
    out->url = unpack_string(in, SIZE_MAX);
    out->url_secret = unpack_string(in, SIZE_MAX);
    format = unpack_uint(in);
    out->format = format < WEBHOOK_FORMAT_N ? (enum webhook_format)format : WEBHOOK_FORMAT_N;
    out->events = unpack_raw(in);
    out->repositories = unpack_raw(in);
    out->registry = unpack_string(in, SIZE_MAX);
    out->secret = unpack_string(in, SIZE_MAX);
    out->secret_header = unpack_string(in, SIZE_MAX);
    out->is_paused = unpack_bool(in);
    out->min_severity = has_severity ? unpack_string(in, WEBHOOK_NAME_MAX) : BYTES_NONE;
}

void webhook_unpack(struct bytes name, struct bytes value, struct webhook_record *out)
{
    struct unpacker in;

    out->name = name;
    unpack_start(&in, value);
    unpack_array_of(&in, 3);
    settings_unpack(&in, true, out);
    out->is_recovered = unpack_bool(&in);
    out->revision = unpack_uint(&in);
    record_check(&in, TABLE_WEBHOOKS);
    CHECK(out->format < WEBHOOK_FORMAT_N);
}

enum error catalog_webhook(struct catalog_txn *txn, struct bytes name, struct webhook_record *out)
{
    struct bytes value;

    if (name.size == 0 || name.size > WEBHOOK_NAME_MAX ||
        table_get(txn, TABLE_WEBHOOKS, name, &value) != OK) {
        return ERROR_NOT_FOUND;
    }
    webhook_unpack(name, value, out);
    return OK;
}

bool webhook_next(struct table_cursor *cursor, struct webhook_record *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    webhook_unpack(cursor->key, cursor->value, out);
    return true;
}

static void webhook_store(struct catalog_txn *txn, const struct webhook_record *record)
{
    struct buffer value;

    buffer_init(&value, RECORD_MAX);
    pack_array(&value, 3);
    settings_pack(&value, record);
    pack_bool(&value, record->is_recovered);
    pack_uint(&value, record->revision);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_WEBHOOKS, record->name, buffer_view(&value));
    buffer_release(&value);
}

/* --- rules ------------------------------------------------------------------------------------ */

static enum error check_name(const char *what, struct bytes name, struct reason *why)
{
    return name.size <= WEBHOOK_NAME_MAX && pipeline_name_is_valid(name)
               ? OK
               : fail(why, ERROR_INVALID,
                      "%s must consist of " PIPELINE_NAME_CHARACTERS ", with at most %u bytes",
                      what, WEBHOOK_NAME_MAX);
}

/* No sentence repeats the URL, which may be a secret. */
static enum error check_url(const struct webhook_record *record, struct reason *why)
{
    struct buffer origin;
    bool is_valid;

    if ((record->url.size > 0) == (record->url_secret.size > 0)) {
        return fail(why, ERROR_INVALID,
                    "a webhook requires either url or url_secret, but not both");
    }
    if (record->url.size == 0) {
        return check_name("url_secret, the name of a file in the nodes' webhook_secrets directory,",
                          record->url_secret, why);
    }
    buffer_init(&origin, WEBHOOK_URL_MAX);
    is_valid = record->url.size <= WEBHOOK_URL_MAX && webhook_url_origin(record->url, &origin);
    buffer_release(&origin);
    return is_valid ? OK
                    : fail(why, ERROR_INVALID,
                           "url must be an address such as https://hooks.example/caisson, in "
                           "ASCII, without spaces, and with at most %u bytes",
                           WEBHOOK_URL_MAX);
}

/* Does HTTP, or each delivery, need this header for something else? */
static bool header_is_taken(struct bytes header)
{
    static const char *const taken[] = {"Connection",
                                        "Content-Encoding",
                                        "Content-Length",
                                        "Content-Type",
                                        "Expect",
                                        "Host",
                                        "Transfer-Encoding",
                                        "Upgrade",
                                        "User-Agent",
                                        "Webhook-Id",
                                        "Webhook-Signature",
                                        "Webhook-Timestamp",
                                        "X-Signature"};

    for (size_t i = 0; i < sizeof taken / sizeof taken[0]; i++) {
        if (header.size == strlen(taken[i]) &&
            strncasecmp((const char *)header.data, taken[i], header.size) == 0) {
            return true;
        }
    }
    return false;
}

static enum error check_secret(const struct webhook_record *record, struct reason *why)
{
    struct bytes header = record->secret_header;

    if (header.size > 0 && record->secret.size == 0) {
        return fail(why, ERROR_INVALID, "secret_header requires a secret");
    }
    if (header.size > 0 && (header.size > WEBHOOK_NAME_MAX ||
                            !is_made_of(header, WORD_CHARACTERS) || header_is_taken(header))) {
        return fail(why, ERROR_INVALID,
                    "secret_header must be a header name that has no other use, such as "
                    "X-Webhook-Secret or Authorization");
    }
    return record->secret.size == 0
               ? OK
               : check_name("secret, the name of a file in the nodes' webhook_secrets directory,",
                            record->secret, why);
}

enum error webhook_check(const struct webhook_record *record, struct reason *why)
{
    enum error error = check_name("a webhook's name", record->name, why);

    error = error != OK ? error : check_url(record, why);
    error = error != OK ? error
                        : patterns_check(record->events, WEBHOOK_PATTERNS_MAX, "events",
                                         "promotion.*", why);
    error = error != OK ? error
                        : patterns_check(record->repositories, WEBHOOK_PATTERNS_MAX, "repositories",
                                         "prod/**", why);
    if (error == OK && record->format >= WEBHOOK_FORMAT_N) {
        error = fail(why, ERROR_INVALID, "the format is unknown");
    }
    if (error == OK && record->registry.size > 0 && !is_host_and_port(record->registry)) {
        error = fail(why, ERROR_INVALID,
                     "registry must be the host that clients pull from, such as registry.example "
                     "or registry.example:5000, without https://");
    }
    return error != OK ? error : check_secret(record, why);
}

/* --- webhook.put: [name, settings] ------------------------------------------------------------ */

void command_webhook_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct webhook_record *record)
{
    command_begin(out, COMMAND_WEBHOOK_PUT, id, actor);
    pack_array(out, 2);
    pack_string(out, record->name);
    settings_pack(out, record);
}

static unsigned webhooks_max(struct catalog_txn *txn)
{
    return catalog_level(txn) >= LEVEL_12 ? WEBHOOKS_MAX : WEBHOOKS_11_MAX;
}

void apply_webhook_put(const struct command_context *context, struct unpacker *body,
                       struct outcome *outcome)
{
    struct webhook_record record = {.revision = context->index}, old;
    struct reason why;

    unpack_array_of(body, 2);
    record.name = unpack_string(body, SIZE_MAX);
    settings_unpack(body, !replays_below(context->txn, LEVEL_8), &record);
    if (!body_check(body, outcome)) {
        return;
    }
    if (record.format == WEBHOOK_JSON && replays_below(context->txn, LEVEL_11)) {
        record.format = WEBHOOK_FORMAT_N; /* Older members refuse it as unknown. */
    }
    if (webhook_check(&record, &why) != OK) {
        (void)outcome_fail(outcome, ERROR_INVALID, "%s", why.text);
    } else if (catalog_webhook(context->txn, record.name, &old) == OK) {
        record.is_recovered = old.is_recovered && record.is_paused;
        record.revision = old.revision < context->index ? context->index : old.revision + 1;
        webhook_store(context->txn, &record);
    } else if (table_count(context->txn, TABLE_WEBHOOKS) >= webhooks_max(context->txn)) {
        (void)outcome_fail(outcome, ERROR_DENIED, "a cluster can have at most %u webhooks",
                           webhooks_max(context->txn));
    } else {
        webhook_store(context->txn, &record);
        webhook_state_begin(context, record.name);
    }
}

/* --- webhook.delete: [name] ------------------------------------------------------------------- */

void command_webhook_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name)
{
    command_begin(out, COMMAND_WEBHOOK_DELETE, id, actor);
    pack_array(out, 1);
    pack_string(out, name);
}

void apply_webhook_delete(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome)
{
    struct bytes name;

    unpack_array_of(body, 1);
    name = unpack_string(body, SIZE_MAX);
    if (body_check(body, outcome) && webhook_state_exists(context->txn, name, outcome)) {
        CHECK(table_delete(context->txn, TABLE_WEBHOOKS, name) == OK);
        CHECK(table_delete(context->txn, TABLE_WEBHOOK_STATES, name) == OK);
    }
}

/* --- recovery --------------------------------------------------------------------------------- */

size_t webhooks_count_recovered(struct catalog_txn *txn)
{
    struct webhook_record record;
    size_t n = 0;

    WEBHOOK_FOR_EACH (record, txn) {
        n += record.is_recovered;
    }
    return n;
}

void webhooks_pause_recovered(const struct command_context *context)
{
    struct webhook_record record;
    struct table_key name;

    table_key_init(&name);
    while (table_first_key(
        table_cursor_page(context->txn, TABLE_WEBHOOKS, BYTES_NONE, table_key_view(&name)),
        &name)) {
        CHECK(catalog_webhook(context->txn, table_key_view(&name), &record) == OK);
        if (!record.is_paused) {
            record.is_paused = record.is_recovered = true;
            record.revision++;
            webhook_store(context->txn, &record);
        }
    }
}
