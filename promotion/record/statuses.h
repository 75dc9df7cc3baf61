#ifndef PROMOTION_RECORD_STATUSES_H
#define PROMOTION_RECORD_STATUSES_H

#include "base/bytes.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/table.h"

/* Status reports about a digest: "e2e: success", sent by a CI job. The newest report of each
 * (digest, context, reporter, scope) is kept, and of each stage if several require the check. A
 * report is only its reporter's claim: a gate of type "status" names the reporters that it trusts.
 */

struct command_id;
struct digest;

enum status_state : uint8_t { STATUS_PENDING = 1, STATUS_SUCCESS, STATUS_FAILURE, STATUS_ERROR };

constexpr int STATUS_CONTEXT_MAX = 128;
constexpr int STATUS_URL_MAX = 1024;
constexpr int STATUS_TEXT_MAX = 512;
/* The limit for one reporter, digest and scope, so that no reporter can fill the state with claims
 * or crowd out others. */
constexpr int STATUSES_PER_REPORTER_MAX = 256;

struct status_record {
    struct bytes context;
    struct bytes reporter;
    enum status_state state;
    struct bytes url, description;
    uint64_t time_ms;  /* When the status was reported. */
    uint64_t until_ms; /* The report expires then; 0: never. */
    struct result_scope scope;
};

const char *status_state_name(enum status_state state);
/* Returns false if there is no such state. */
bool status_state_parse(struct bytes text, enum status_state *out);
/* Letters, digits and "._-/ ", from 1 to STATUS_CONTEXT_MAX bytes. */
bool status_context_is_valid(struct bytes context);

/* The reports about a digest in all scopes, by context and reporter. Borrowed from the transaction.
 */
#define STATUS_FOR_EACH(status, txn, digest)                                                       \
    RECORD_FOR_EACH (status, status_cursor(txn, digest), status_next)
struct table_cursor status_cursor(struct catalog_txn *txn, const struct digest *digest);
bool status_next(struct table_cursor *cursor, struct status_record *out);
/* Decode a record of TABLE_STATUSES; names: its key after the digest. */
void status_read(struct bytes names, struct bytes value, struct status_record *out);

/* In apply: store the report in place of the last one with its context, reporter and scope. One
 * report of that kind can be set aside, and then stays beside later ones. stage: empty, or the
 * name of the stage whose reports are kept apart from those of others. */
void status_save(struct catalog_txn *txn, const struct digest *digest,
                 const struct status_record *status, struct bytes stage, bool is_set_aside);

/* The actor is the reporter. ERROR_MANIFEST_UNKNOWN: no manifest or blob with this digest was
 * pushed. ERROR_TOO_LARGE: too many reports about it. A repository needs LEVEL_9; an empty
 * one stands for the digest alone. */
void command_status_put_in(struct buffer *out, const struct command_id *id, struct bytes actor,
                           struct bytes repository, const struct digest *digest,
                           struct bytes context, enum status_state state, struct bytes url,
                           struct bytes description, uint64_t ttl_ms);

#endif
