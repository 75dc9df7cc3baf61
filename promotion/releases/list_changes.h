#ifndef PROMOTION_RELEASES_LIST_CHANGES_H
#define PROMOTION_RELEASES_LIST_CHANGES_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* The stored release lists of a repository in a promotion-only stage. Each promotion that changes
 * the repository stores the whole list, so earlier lists answer questions about the past. To ask
 * what a repository has, use promotion/releases/releases.h. */

struct command_context;
struct environment_instant;
struct release_list;

/* The bytes are borrowed from the transaction. */
struct list_change {
    uint64_t time_ms, index;
    struct bytes promotion; /* Empty for the list that the migration stored. */
    uint64_t preview_index; /* The preview_index of the promotion's struct rollback_terms. */
    /* An automatic promotion brought further tags of the release that the change before brought.
     * Rollbacks and retention count both as one change. */
    bool is_follow_up;
    uint64_t previous_ms; /* The time of the change before, even if it was cut; 0: there is none. */
    /* Private. */
    struct bytes list;
};

/* The changes of a repository up to and including until_ms, newest first. */
#define LIST_CHANGE_FOR_EACH_BACK(change, txn, repository, until_ms)                               \
    RECORD_FOR_EACH (change, list_change_cursor(txn, repository, until_ms), list_change_next)
struct table_cursor list_change_cursor(struct catalog_txn *txn, struct bytes repository,
                                       uint64_t until_ms);
bool list_change_next(struct table_cursor *cursor, struct list_change *out);

/* Find the last change up to the instant. False: there is none, or it was cut from the history. */
bool list_change_find(struct catalog_txn *txn, struct bytes repository,
                      const struct environment_instant *instant, struct list_change *out);
void list_change_read(const struct list_change *change, struct release_list *out);

/* In apply: store the list with the context's time, index and promotion. */
void list_change_store(const struct command_context *context, struct bytes repository,
                       const struct release_list *list, uint64_t preview_index, bool is_follow_up);

/* For a record of TABLE_RELEASE_LISTS: true if it is older than before_ms, is not the last of its
 * repository, and its promotion was cut from the history. */
bool list_change_may_be_pruned(struct catalog_txn *txn, struct bytes key, struct bytes value,
                               uint64_t before_ms);

#endif
