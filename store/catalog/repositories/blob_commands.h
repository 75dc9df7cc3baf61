#ifndef STORE_CATALOG_REPOSITORIES_BLOB_COMMANDS_H
#define STORE_CATALOG_REPOSITORIES_BLOB_COMMANDS_H

#include "base/bytes.h"

/* Encoders of the commands on blobs; their bodies are documented in
 * store/catalog/repositories/blob_commands.c. */

struct command_id;
struct copy_evidence;
struct digest;

/* slot: the upload's, for content that the registry does not have yet (store/catalog/placement.h).
 * as_of_ms: catalog_last_stamp() from before the first holder was asked to store the content. If
 * the content was collected since, the command is refused (ERROR_UNAVAILABLE):
 * store/catalog/content/collection.h. */
void command_blob_commit(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes repository, const struct digest *digest, uint64_t size,
                         unsigned slot, const uint64_t *holders, size_t n_holders,
                         uint64_t as_of_ms);
/* The same with the bytes instead of holders: store/catalog/content/unfiled.h. */
void command_blob_commit_content(struct buffer *out, const struct command_id *id,
                                 struct bytes actor, struct bytes repository,
                                 const struct digest *digest, unsigned slot, struct bytes content);
/* The member releases copies, with the evidence for each; from LEVEL_8 on. Apply releases
 * those for which copy_may_go() holds (store/catalog/content/copy_rule.h). The files may be removed
 * once this is applied (blob_record.releases has the time). */
void command_blob_release_confirmed(struct buffer *out, const struct command_id *id,
                                    uint64_t member, const struct digest *digests,
                                    const struct copy_evidence *evidence, size_t n);
/* from empty: any repository; the proposing node has checked that the actor may read one that has
 * the blob. */
void command_blob_mount(struct buffer *out, const struct command_id *id, struct bytes actor,
                        struct bytes repository, struct bytes from, const struct digest *digest);
void command_blob_unlink(struct buffer *out, const struct command_id *id, struct bytes actor,
                         struct bytes repository, const struct digest *digest);
/* The node has copies of these blobs (present), or has lost them, as of that time. */
void command_blob_holders(struct buffer *out, const struct command_id *id, uint64_t node,
                          const struct digest *digests, size_t n, bool present, uint64_t as_of_ms);

#endif
