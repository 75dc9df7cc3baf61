#ifndef STORE_CATALOG_AUDIT_TRAIL_H
#define STORE_CATALOG_AUDIT_TRAIL_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

#include <jansson.h>

/* The audit trail: decisions and changes, with their authors and reasons. Each request, approval,
 * refusal, commit and change of policy has one record, and so does each change in
 * store/catalog/audit/changes/changes.h. The command itself writes the record, in the same log
 * entry. Records are numbered from 1 without a gap and never change; each contains the SHA-256 of
 * the previous one. The oldest may have been pruned: their mark (store/catalog/prune_marks.h) has
 * the number of the last of them, and the first record that is left has its SHA-256. */

struct command_context;

struct audit_record {
    uint64_t number, time_ms, index;
    struct bytes actor;
    struct bytes kind;      /* "promotion.committed". */
    struct bytes pipeline;  /* Empty: none. */
    struct bytes subject;   /* Id of the promotion, empty: none. */
    struct bytes details;   /* JSON object text. */
    struct digest previous; /* Algorithm 0: the first. */
    /* Empty in records from below LEVEL_3. */
    struct bytes from;          /* IP address of the client; empty: a node did it by itself. */
    struct bytes object;        /* The object: "alice", "dev/web:1.0". Empty: see subject. */
    struct bytes before, after; /* JSON object text; empty: it did not exist. */
    struct bytes origin;        /* The job behind it, packed (store/catalog/origins.h). */
    struct bytes packed;        /* All of it as stored: what the next record has the SHA-256 of. */
};

constexpr unsigned AUDIT_DETAILS_MAX = 512 * 1024;

/* In apply. Takes ownership of details; NULL for none. Details over AUDIT_DETAILS_MAX are replaced
 * by "truncated". */
void audit_append(const struct command_context *context, const char *kind, struct bytes pipeline,
                  struct bytes subject, json_t *details);
/* A change of an object, from LEVEL_3 on. Borrows before and after; NULL: it did not
 * exist. */
void audit_append_change(const struct command_context *context, const char *kind,
                         struct bytes object, const json_t *before, const json_t *after);

/* The records after a number, oldest first. Borrowed from the transaction. */
#define AUDIT_FOR_EACH(record, txn, after)                                                         \
    RECORD_FOR_EACH (record, audit_cursor(txn, after), audit_next)
/* Those before a number (0: all), newest first. */
#define AUDIT_FOR_EACH_BACK(record, txn, before)                                                   \
    RECORD_FOR_EACH (record, audit_cursor_back(txn, before), audit_next)
struct table_cursor audit_cursor(struct catalog_txn *txn, uint64_t after);
struct table_cursor audit_cursor_back(struct catalog_txn *txn, uint64_t before);
bool audit_next(struct table_cursor *cursor, struct audit_record *out);
/* The number of the last record from before time_ms, or else of the last that was cut; 0: there is
 * none. */
uint64_t audit_last_before(struct catalog_txn *txn, uint64_t time_ms);

/* Is the oldest record from before this time? The newest always stays: the next is chained to
 * it. */
bool audit_can_prune(struct catalog_txn *txn, uint64_t before_ms);
/* In apply, after audit_can_prune(). */
void audit_prune_oldest(struct catalog_txn *txn);

#endif
