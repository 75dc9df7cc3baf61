#ifndef STORE_CATALOG_CONTENT_RETIRED_H
#define STORE_CATALOG_CONTENT_RETIRED_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* Retired manifests have lost their last tag to a rule or by expiry. They stay for a while, so that
 * the tag can be restored, and are then garbage-collected (manifest.expire), whatever the setting
 * for other untagged manifests. The platforms of an index, signatures and other attachments are
 * removed after their image, unless something else needs them. */

struct catalog_txn;
struct command_context;
struct digest;

/* The end of the undo period, as untagged_since() plus its length. stamp_deadline() gives the time
 * of day. 0: the manifest is not retired. */
uint64_t retired_until(struct catalog_txn *txn, struct bytes repository,
                       const struct digest *digest);
/* The time of day until which tags can be restored that the manifest lost while it still had
 * another. It stays at least that long, however it loses the last one. 0: there were none. */
uint64_t undo_of_tags_until(struct catalog_txn *txn, struct bytes repository,
                            const struct digest *digest);
/* Has gc.release ended both of these times for the manifest, which has no tag? */
bool undo_is_released(struct catalog_txn *txn, struct bytes repository,
                      const struct digest *digest);
/* Are there any retired manifests? */
bool retired_exist(struct catalog_txn *txn);

/* --- for apply functions ---------------------------------------------------------------------- */

/* Remove the tag; if it was the manifest's last one, retire the manifest for undo_ms, but at least
 * for a grace period. ERROR_MANIFEST_UNKNOWN: there is no such tag. */
enum error tag_retire(const struct command_context *context, struct bytes repository,
                      struct bytes tag, uint64_t undo_ms);
/* Limit the undo periods that are running to what undo_of() returns for their manifests, or
 * UINT64_MAX for no limit. It is asked in the order of repositories, before anything changes. */
typedef uint64_t (*undo_of_cb)(void *data, struct bytes repository, const struct digest *digest);
void undo_shorten(struct catalog_txn *txn, undo_of_cb undo_of, void *data);
/* The manifest is gone. */
void undo_of_tags_end(struct catalog_txn *txn, struct bytes repository,
                      const struct digest *digest);
/* The manifest has a tag again, or is gone. */
void retired_end(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* Remove an untagged manifest, and retire its attachments and the parts that only it needed. */
void retired_remove(const struct command_context *context, struct bytes repository,
                    const struct digest *digest);

#endif
