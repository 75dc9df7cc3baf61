#ifndef STORE_BLOBS_UPLOAD_H
#define STORE_BLOBS_UPLOAD_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/blobs/blob_store.h"

/* Uploads: content arrives piece by piece in a staging file, and a commit makes it a blob. */

/* Begin an upload; its staging file is created in the pool when it is first needed. At most one
 * operation at a time on an upload. */
struct upload *upload_create(struct blob_store *store);
/* The same with a file in memory, for content that is only passed on: it cannot be committed or
 * left. It begins at offset, and upload_forget_before() keeps it small. */
struct upload *upload_create_in_memory(uint64_t offset);
/* The upload will probably never be committed, so its bytes are not sent to the disk early. */
void upload_expect_discard(struct upload *upload);
/* An upload is hashed with SHA-256, unless this names another algorithm while it is empty. A commit
 * with a digest of a different algorithm has to read the whole file again. */
void upload_expect(struct upload *upload, enum digest_algorithm algorithm);
enum digest_algorithm upload_algorithm(const struct upload *upload);
/* Append and hash; bytes are borrowed until the callback. After an error the upload can only be
 * discarded. */
void upload_append(struct upload *upload, uv_loop_t *loop, struct bytes bytes, upload_cb cb,
                   void *data);
/* Remember the present size and hash. No operation may be in progress. */
void upload_checkpoint(struct upload *upload);
/* Remove everything since the last checkpoint, after a request body that was cut short. */
void upload_rewind(struct upload *upload, uv_loop_t *loop, upload_cb cb, void *data);
/* Lets the commit hash the file as it is on the disk, and not trust the bytes as they were
 * appended. No operation may be in progress. */
void upload_distrust(struct upload *upload);
/* Make it a blob, in the commit order up to the synced directory: after OK this node holds the
 * blob. ERROR_DIGEST: the content has another digest. Whatever the outcome, the upload can then
 * only be discarded. An existing blob is verified or replaced, never trusted. */
void upload_commit(struct upload *upload, uv_loop_t *loop, const struct digest *expected,
                   upload_cb cb, void *data);
/* The last append and the commit in one operation. */
void upload_finish(struct upload *upload, uv_loop_t *loop, struct bytes last,
                   const struct digest *expected, upload_cb cb, void *data);
/* Free the upload and remove its staging file, in the pool of loop (NULL: at once, on this thread).
 * No operation may be in progress. */
void upload_discard(struct upload *upload, uv_loop_t *loop);
uint64_t upload_size(const struct upload *upload);

/* For uploads that continue after a restart of the node (store/blobs/left.h). These calls block. */

constexpr int UPLOAD_LEFT_MAX = 38; /* "left-", 32 hex digits and the NUL. */

/* Append bytes, as upload_append() does. */
enum error upload_append_now(struct upload *upload, struct bytes bytes, struct reason *why);
/* Free an upload that has bytes, and leave its file for the next run under this name. After an
 * error the upload is freed too, and its file removed. */
enum error upload_leave(struct upload *upload, char name[UPLOAD_LEFT_MAX], struct reason *why);
/* Continue an upload of size bytes that the last run left. After an error its file is gone.
 * ERROR_CORRUPT: bytes are missing, or the name is not that of a left upload. */
enum error upload_return(struct blob_store *store, const char *name, uint64_t size,
                         struct upload **out, struct reason *why);

/* For readers of content that is still arriving. Only while no operation is in progress. */

/* A new descriptor, owned by the caller, for all bytes appended so far and later. It stays valid
 * after a commit or discard. -1: nothing was appended yet, or the process has no descriptor
 * left. This may also be called during any append but the first. */
int upload_share(const struct upload *upload);
/* Do the bytes so far have this digest? Quick; also false if that would need reading the file, as
 * upload_commit() does. */
bool upload_is(const struct upload *upload, const struct digest *digest);
/* For an upload in memory: free all bytes before offset. They can no longer be read. */
void upload_forget_before(struct upload *upload, uint64_t offset);

#endif
