#ifndef NODE_CONTENT_PULL_CHECK_H
#define NODE_CONTENT_PULL_CHECK_H

/* Fresh evidence that the images of a promotion can be pulled: for each blob, one holder has a
 * readable file of the right size. Whoever proposes a commit asks for it first, because apply sees
 * only the records of the copies (promotion/evaluation/storage.h). A holder whose file fails
 * reports that to the log, which changes the next evaluation. The same is checked for the scan
 * findings that the promotion's receipt will keep.
 *
 * For a promotion whose layers are being fetched, it instead checks that the bucket delivers one of
 * them, only to tell users what holds the fetch up. On any worker. */

struct buffer;
struct bytes;
struct catalog_txn;
struct evaluation;
struct promotion;
struct pull_check;
struct worker;

/* Lists the files to check, on any thread. promotion and evaluation come from evaluate_stored(),
 * and are borrowed for this call. NULL: the promotion is not ready, so propose a commit that names
 * no checked plan. */
struct pull_check *pull_check_make(struct worker *worker, struct catalog_txn *txn,
                                   const struct promotion *promotion,
                                   const struct evaluation *evaluation);
/* Call on the worker's loop. cb always comes, never inside a call of this module, and the check is
 * freed after it. */
void pull_check_start(struct pull_check *check, void (*cb)(void *data), void *data);
/* For a check that was not started, or NULL. */
void pull_check_free(struct pull_check *check);
/* Has every blob been confirmed so far? */
bool pull_check_has_passed(const struct pull_check *check);
/* Append the command that the evidence so far calls for: the commit, or a note of what the
 * promotion waits for. False: there is nothing new to propose. Call it in cb, or before. */
bool pull_check_command(struct pull_check *check, struct bytes actor, struct buffer *out);
/* Make it end soon, with the evidence that it has. */
void pull_check_cancel(struct pull_check *check);

#endif
