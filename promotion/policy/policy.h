#ifndef PROMOTION_POLICY_POLICY_H
#define PROMOTION_POLICY_POLICY_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Pipelines in the replicated state: the document in force and all earlier ones, by number. */

struct command_context;
struct pipeline;
struct result_scope;

struct policy_record {
    struct bytes name; /* The pipeline's name. */
    uint64_t number;   /* Counts the documents of the pipeline from 1. */
    struct digest revision;
    struct bytes document; /* Canonical JSON. */
    uint64_t time_ms, index;
    struct bytes actor;
};

/* The document in force, borrowed from the transaction. May return ERROR_NOT_FOUND. */
enum error policy_find(struct catalog_txn *txn, struct bytes name, struct policy_record *out);
/* The document in force or an earlier one, by its number. May return ERROR_NOT_FOUND. */
enum error policy_find_number(struct catalog_txn *txn, struct bytes name, uint64_t number,
                              struct policy_record *out);
/* The document that decided whom the pipeline trusted when a result was given: that of the
 * result's own pipeline, if it had one, at the stamp. If the pipeline was made later, this is its
 * first document. scope may be NULL. May return ERROR_NOT_FOUND. */
enum error policy_find_for_result(struct catalog_txn *txn, struct bytes pipeline,
                                  const struct result_scope *scope, uint64_t stamp_ms,
                                  struct policy_record *out);
/* The documents in force, by name. Borrowed from the transaction. */
#define POLICY_FOR_EACH(policy, txn)                                                               \
    RECORD_FOR_EACH (policy, table_cursor_under(txn, TABLE_PIPELINES, BYTES_LITERAL("p\0")),       \
                     policy_next)
bool policy_next(struct table_cursor *cursor, struct policy_record *out);
/* The first of them after a name (empty: the first of all). False: there is none. */
bool policy_after(struct catalog_txn *txn, struct bytes name, struct policy_record *out);

/* In apply: store the pipeline and set the write rules of its repositories. Returns its record's
 * number. */
uint64_t policy_save(const struct command_context *context, const struct pipeline *pipeline);
/* In apply: no document is in force any more, and no write rules. Earlier documents stay. */
void policy_remove(struct catalog_txn *txn, struct bytes name);

#endif
