#ifndef PROMOTION_RECORD_HOLD_RECORDS_H
#define PROMOTION_RECORD_HOLD_RECORDS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

/* Holds stop promotions regardless of their gates: a freeze of a stage, a whole pipeline or some
 * repositories, or a quarantined digest. Each has a scope, a reason and optionally an end; it
 * expires or is lifted, and both leave an audit record. No gate mode or approval bypasses a
 * hold, but a stage can let people exempt one promotion from a freeze
 * (promotion/holds/hold_check.h). A freeze may also have a start. Until then it is scheduled, and
 * stops nothing. No command marks the start.
 *
 * From LEVEL_8 on, the quarantine of an index also covers the runnable platforms below it,
 * as if each had the same quarantine. They are stored with the hold, so that it outlasts the index.
 * What the catalog did not know at that time is looked up whenever the hold is used. In the same
 * way, a quarantine keeps the fingerprints of the images that it covers, and stops the promotion of
 * other manifests with the same config and layers. It does not block their pulls. */

struct manifest_record;
struct platforms;
struct promotion;
struct unpacker;

enum hold_kind : uint8_t {
    HOLD_FREEZE = 1, /* Nothing enters: a change freeze or an incident. */
    HOLD_QUARANTINE, /* A digest is bad: nothing that contains it moves. */
    HOLD_AUTOMATIC,  /* Automatic promotions wait: the stage was rolled back. */
};

constexpr int HOLD_REASON_MAX = 512;
constexpr int HOLDS_MAX = 1000;
/* Within HOLDS_MAX, these limit the freezes and quarantines of all teams, and of one account. */
constexpr int TEAM_HOLDS_MAX = 400;
constexpr int ACCOUNT_HOLDS_MAX = 100;

struct hold {
    struct bytes id; /* PROMOTION_ID_SIZE, made by the proposer. */
    enum hold_kind kind;
    /* The scope. An empty member matches everything; all empty: the whole cluster. */
    struct bytes pipeline, stage, repositories; /* repositories: a glob, of source or target. */
    struct digest digest;                       /* Quarantine. */
    bool blocks_pull;                           /* Quarantine: pulls are refused, too. */
    struct bytes reason;
    uint64_t until_ms; /* 0: until it is lifted. */
    /* For a freeze, from LEVEL_12 on. 0: the request stated none. */
    uint64_t from_ms; /* Its start. */
    uint64_t for_ms;  /* The duration from which until_ms was computed. */
    /* From LEVEL_9 on: it was not set by an administrator of the cluster, so those with
     * rights on all its repositories may lift it (node/api/promotion/hold_rights.h). */
    bool is_of_team;
    /* Set by apply. */
    struct bytes actor;
    uint64_t time_ms;
    /* Set by hold_find(): only the config and layers of a promoted image match the quarantine. */
    bool is_found_by_content;
    /* Private: see hold_platforms(). */
    bool has_platforms;
    struct bytes platforms, unread, fingerprints;
};

const char *hold_kind_name(enum hold_kind kind);

/* The holds in force at now_ms, oldest first. Borrowed from the transaction. */
#define HOLD_FOR_EACH(hold, txn, now_ms)                                                           \
    RECORD_FOR_EACH_WHERE (hold, table_cursor_under(txn, TABLE_HOLDS, BYTES_NONE), hold_next,      \
                           now_ms)
bool hold_next(struct table_cursor *cursor, uint64_t now_ms, struct hold *out);
/* The same with the scheduled ones, for lists and for changes that a freeze must survive. */
#define HOLD_FOR_EACH_PLANNED(hold, txn, now_ms)                                                   \
    RECORD_FOR_EACH_WHERE (hold, table_cursor_under(txn, TABLE_HOLDS, BYTES_NONE),                 \
                           hold_next_planned, now_ms)
bool hold_next_planned(struct table_cursor *cursor, uint64_t now_ms, struct hold *out);
bool hold_is_scheduled(const struct hold *hold, uint64_t now_ms);
/* The platforms that a hold covers beside its digest; release them with platforms_release(). */
void hold_platforms(struct catalog_txn *txn, const struct hold *hold, struct platforms *out);
/* Is the digest that of the quarantine, or one of its platforms? */
bool hold_covers(struct catalog_txn *txn, const struct hold *hold, const struct digest *digest);
/* A number that grows when quarantines with blocks_pull cover more platforms, although no hold has
 * changed: their indexes have arrived, or the cluster has reached LEVEL_8. */
uint64_t holds_measure_platforms(struct catalog_txn *txn, uint64_t now_ms);
/* Is the promotion, which need not be planned, in the hold's pipeline, stage and repositories? */
bool hold_has_in_scope(const struct hold *hold, const struct promotion *promotion);
/* Find the first hold that stops a planned promotion; false if there is none. out is borrowed. It
 * does not look at exemptions: see hold_find_blocking(). */
bool hold_find(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
               struct hold *out);
/* The same among the holds for which counts() returns true. NULL: among all. */
bool hold_find_among(struct catalog_txn *txn, const struct promotion *promotion, uint64_t now_ms,
                     bool (*counts)(const void *data, const struct hold *hold), const void *data,
                     struct hold *out);
/* Returns the number of freezes that cover the promotion, which need not be planned. The oldest of
 * them, up to max, go to out and are borrowed. */
size_t holds_find_freezes(struct catalog_txn *txn, const struct promotion *promotion,
                          uint64_t now_ms, struct hold *out, size_t max);
/* True if the content may be pulled from the repository at now_ms. manifest: its record, or NULL
 * for a blob. Otherwise the content, or something that the manifest refers to, is quarantined with
 * blocks_pull; *out is the hold. Costs nothing while there are no holds. */
bool hold_allows_pull(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                      const struct manifest_record *manifest, uint64_t now_ms, struct hold *out);

/* --- for promotion/holds/holds.c -------------------------------------------------------------- */

void hold_pack_scope(struct buffer *out, const struct hold *hold);
void hold_unpack_scope(struct unpacker *in, struct hold *hold);
/* What follows the scope of a freeze with times: is_of_team, [from, for]. */
void hold_pack_times(struct buffer *out, const struct hold *hold);
void hold_unpack_times(struct unpacker *in, struct hold *hold);
void hold_read(struct bytes key, struct bytes value, struct hold *out);
/* hold may borrow from the record that it replaces. */
void hold_write(struct catalog_txn *txn, const struct hold *hold);
bool hold_has_ended(const struct hold *hold, uint64_t now_ms);
/* Store with the hold what the catalog has learned about its platforms. */
void hold_store_platforms(struct catalog_txn *txn, struct bytes id);

#endif
