#ifndef STORE_CATALOG_EVENTS_WEBHOOKS_H
#define STORE_CATALOG_EVENTS_WEBHOOKS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/events/webhook_states.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Webhooks: receivers of the event log (event_log.h). Each has settings, which people write, and a
 * state (webhook_states.h). Gates of the type `webhook` are something else. */

struct command_id;

constexpr unsigned WEBHOOKS_MAX = 500;
constexpr unsigned WEBHOOKS_11_MAX = 50;  /* Below LEVEL_12. */
constexpr unsigned WEBHOOK_NAME_MAX = 63; /* Also of the names of files and of the header. */
constexpr unsigned WEBHOOK_URL_MAX = 2000;
constexpr unsigned WEBHOOK_REGISTRY_MAX = 255;
constexpr unsigned WEBHOOK_PATTERNS_MAX =
    32; /* The most event patterns, and the most repository patterns. */

enum webhook_format : uint8_t {
    WEBHOOK_CLOUDEVENTS,
    WEBHOOK_DOCKER_REGISTRY,
    WEBHOOK_SLACK,
    WEBHOOK_TEAMS,
    WEBHOOK_JSON, /* From LEVEL_11 on. */
    WEBHOOK_FORMAT_N
};

/* "cloudevents", "docker-registry", "slack", "teams", "json", NULL. */
extern const char *const webhook_format_names[WEBHOOK_FORMAT_N + 1];

/* Empty texts are not set. */
struct webhook_record {
    struct bytes name;
    /* Exactly one is set. The URL is a secret: show only webhook_url_origin() of it. url_secret
     * names a file in webhook_secrets that has the URL. */
    struct bytes url, url_secret;
    enum webhook_format format;
    /* Packed arrays of patterns, for NAME_FOR_EACH. No patterns: all. */
    struct bytes events, repositories;
    struct bytes registry;      /* The host, and perhaps port, that clients pull from. */
    struct bytes secret;        /* A file in webhook_secrets, which signs. */
    struct bytes secret_header; /* The header in which the secret is also sent as it is. */
    /* From LEVEL_8 on: no events about less severe vulnerabilities, such as "high". */
    struct bytes min_severity;
    bool is_paused;
    /* Not for commands: */
    bool is_recovered; /* It is paused because the cluster was restored or recovered. */
    uint64_t revision; /* Differs after each change of the settings. */
};

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_webhook(struct catalog_txn *txn, struct bytes name, struct webhook_record *out);
/* By name. Borrowed from the transaction. */
#define WEBHOOK_FOR_EACH(record, txn)                                                              \
    RECORD_FOR_EACH (record, table_cursor_under(txn, TABLE_WEBHOOKS, BYTES_NONE), webhook_next)
bool webhook_next(struct table_cursor *cursor, struct webhook_record *out);
/* The number of webhooks that are paused because the cluster was restored or recovered. */
size_t webhooks_count_recovered(struct catalog_txn *txn);

/* Append what anybody may know of a URL: "https://hooks.example:8443", without user, path and
 * query. False, and nothing is appended: it is no http or https URL. */
bool webhook_url_origin(struct bytes url, struct buffer *out);

/* The rules of webhook.put for name and settings. ERROR_INVALID with a sentence, which never has
 * the URL. */
enum error webhook_check(const struct webhook_record *record, struct reason *why);

/* Add or change a webhook. A new one begins at the end of the event log; a changed one keeps its
 * state. ERROR_INVALID with a sentence. ERROR_DENIED: there are WEBHOOKS_MAX already. */
void command_webhook_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct webhook_record *record);
/* ERROR_NOT_FOUND. */
void command_webhook_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name);

/* --- for the catalog's own files -------------------------------------------------------------- */

struct command_context;

/* Read a record of TABLE_WEBHOOKS. */
void webhook_unpack(struct bytes name, struct bytes value, struct webhook_record *out);
/* Pause all webhooks of a cluster that is being restored or recovered: it may be a copy, and the
 * receivers belong to the original. They keep their positions. */
void webhooks_pause_recovered(const struct command_context *context);

#endif
