#ifndef PROMOTION_RECORD_SCAN_EXCERPTS_H
#define PROMOTION_RECORD_SCAN_EXCERPTS_H

#include "base/bytes.h"

/* What nodes have read in reports to answer the questions of gates (promotion/gates/scan_judge.h),
 * from LEVEL_12 on. An excerpt follows from its report and its question, so it never becomes wrong,
 * and a missing one is made again. Each new excerpt removes a few that are older than a week. */

struct catalog_txn;
struct command_context;
struct command_id;
struct digest;
struct outcome;
struct unpacker;

/* False: there is none. *out is borrowed from the transaction. */
bool catalog_excerpt(struct catalog_txn *txn, const struct digest *report,
                     const struct digest *question, struct bytes *out);

/* Keep an answer from scan_judge_answer(). Only nodes propose this. */
void command_excerpt_record(struct buffer *out, const struct command_id *id, struct bytes actor,
                            const struct digest *report, const struct digest *question,
                            struct bytes answer);

/* For the table of commands. */
void apply_excerpt_record(const struct command_context *context, struct unpacker *body,
                          struct outcome *outcome);

#endif
