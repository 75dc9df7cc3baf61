#ifndef NODE_CONTENT_OPEN_BLOBS_H
#define NODE_CONTENT_OPEN_BLOBS_H

#include "base/error.h"

#include <uv.h>

/* The blobs that one worker has open for sending. Readers of the same blob share its descriptor and
 * the results of its checks: ten thousand slow clients of one image need one file, and a popular
 * chunk is checked once a second, not once per client.
 *
 * Other readers may rely on a check for OPEN_BLOB_TRUST_MS, and only while the file is unchanged
 * since it was opened. A changed or damaged file is not shared any more: the next reader opens the
 * file that then has the name. An unused file is closed within two seconds, so that the space of a
 * removed blob is freed. */

struct blob_store;
struct digest;
struct open_blob;
struct open_blobs;

constexpr int OPEN_BLOB_TRUST_MS = 1000;

/* max: open files. Release all blobs before the close, and run the loop after it. */
struct open_blobs *open_blobs_open(uv_loop_t *loop, unsigned max);
void open_blobs_close(struct open_blobs *blobs);

/* --- on the worker's loop; blobs may be NULL: then nothing is shared -------------------------- */

/* An open blob, held for the caller; or NULL. */
struct open_blob *open_blobs_find(struct open_blobs *blobs, const struct digest *digest);
/* Call before open_blob_make(). False: too many are open. Ends with open_blobs_share().
 * A blob belongs to no single reader, so the caller's share (base/shares.h) is judged as if each of
 * its account's n_requests other requests held one. */
[[nodiscard]] bool open_blobs_reserve(struct open_blobs *blobs, size_t n_requests);
/* Closes idle blobs until n more could be reserved in that way. False: too many are in use. */
[[nodiscard]] bool open_blobs_make_room(struct open_blobs *blobs, size_t n_requests, size_t n);
/* Share the blob made by open_blob_make() (NULL: none). If another reader shared one meanwhile,
 * returns that, held for the caller. */
struct open_blob *open_blobs_share(struct open_blobs *blobs, struct open_blob *made);
void open_blob_release(struct open_blob *blob);
/* May the range be sent directly, because all its chunks are in memory and were checked a moment
 * ago? */
bool open_blob_is_checked(const struct open_blob *blob, uint64_t offset, uint64_t length);

/* --- on any thread ---------------------------------------------------------------------------- */

int open_blob_fd(const struct open_blob *blob);
uint64_t open_blob_size(const struct open_blob *blob);

/* --- in the pool: they block ------------------------------------------------------------------ */

/* Open the copy on this disk, held once for the caller. ERROR_CORRUPT also if its size differs. */
enum error open_blob_make(struct blob_store *store, const struct digest *digest, uint64_t size,
                          struct open_blob **out, struct reason *why);
/* Read the chunks of the range and compare them with their sums, except for chunks that another
 * reader had checked a moment ago. ERROR_CORRUPT. */
enum error open_blob_check(struct open_blob *blob, uint64_t offset, uint64_t length,
                           struct reason *why);

#endif
