#ifndef TESTS_LIB_OLD_COMMANDS_H
#define TESTS_LIB_OLD_COMMANDS_H

#include "base/bytes.h"
#include "base/digest.h"

/* Forms of commands that logs of earlier releases contain, and that no node writes. */

struct command_id;
struct kept_result;
struct scan_blob;
struct scanner_record;

/* Commits without naming a checked plan. */
void command_promotion_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion);
/* Gives up copies without evidence of the other holders. */
void command_blob_release(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct digest *digests, size_t n);
/* Stores a result with its findings in the catalog, instead of in blobs. */
void command_scan_result(struct buffer *out, const struct command_id *id, struct bytes actor,
                         const struct scanner_record *scanner, const struct digest *digest,
                         const struct kept_result *result);
/* Stores a result with a second blob, for the names of its packages. */
void command_scan_named(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct scanner_record *scanner, const struct digest *digest,
                        const struct kept_result *result, const struct scan_blob *findings,
                        const struct scan_blob *names);
/* Moves the findings of a row into a blob. details: the SHA-256 of its details. names may be NULL.
 */
void command_scan_migrate(struct buffer *out, const struct command_id *id, struct bytes actor,
                          const struct scanner_record *scanner, const struct digest *digest,
                          const struct digest *details, struct bytes summary,
                          const struct scan_blob *findings, const struct scan_blob *names);

#endif
