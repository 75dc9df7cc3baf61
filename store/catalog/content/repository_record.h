#ifndef STORE_CATALOG_CONTENT_REPOSITORY_RECORD_H
#define STORE_CATALOG_CONTENT_REPOSITORY_RECORD_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The record of a repository itself. All times are the log's. */

struct catalog_txn;

struct repository_record {
    uint64_t created_ms;
    /* When it came into its stage with content that it had before: by a renaming, or by a change of
     * the pipeline. 0: it was created there, or came before LEVEL_7. */
    uint64_t entered_ms;
    /* When a tag last got a date (store/catalog/content/tag_date.h), which the order by time does
     * not show as a change. 0: never. */
    uint64_t dated_ms;
    /* When a promotion or a rollback first changed it. 0: none has since LEVEL_12. */
    uint64_t promoted_ms;
};

/* ERROR_REPOSITORY_UNKNOWN. */
enum error catalog_repository(struct catalog_txn *txn, struct bytes repository,
                              struct repository_record *out);
/* The time since when something has been in the repository's stage, if it has been in the
 * repository since since_ms. Gates that wait count from here. */
uint64_t catalog_in_stage_since(struct catalog_txn *txn, struct bytes repository,
                                uint64_t since_ms);

/* In apply, from LEVEL_12 on: a promotion or a rollback has changed the repository at this time. */
void repository_note_promotion(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms);

/* --- for the catalog's own files -------------------------------------------------------------- */

void repository_store(struct catalog_txn *txn, struct bytes repository,
                      const struct repository_record *record);
/* The repository, which must exist, enters a stage at this time. */
void repository_enter(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms);
/* A tag of the repository, which must exist, gets a date at this time. */
void repository_note_date(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms);

#endif
