#ifndef STORE_BLOBS_READ_H
#define STORE_BLOBS_READ_H

#include "base/digest.h"
#include "base/error.h"

/* Opening, reading and hashing blobs. These calls block: use them on pool threads, or for content
 * that is certainly cached. Damaged copies are moved to quarantine/. */

struct blob_store;
struct buffer;
struct chunk_sums;

/* Open the blob: a descriptor, which the caller closes, and its size. ERROR_NOT_FOUND;
 * ERROR_CORRUPT: the file cannot be opened (permissions, not a regular file) and was moved to
 * quarantine/. */
enum error blob_open(struct blob_store *store, const struct digest *digest, int *fd, uint64_t *size,
                     struct reason *why);

bool blob_exists(struct blob_store *store, const struct digest *digest);
/* Is the blob a regular file of this size in bytes? */
bool blob_has_size(struct blob_store *store, const struct digest *digest, uint64_t size);
/* The same for a data directory whose store is not open. */
bool blob_has_size_in(const char *directory, const struct digest *digest, uint64_t size);
/* The same for the file at a path. */
bool blob_file_has_size(const char *path, uint64_t size);
/* Read a small blob into memory and check its digest; ERROR_CORRUPT: it was moved to
 * quarantine/. */
enum error blob_load(struct blob_store *store, const struct digest *digest, size_t limit,
                     struct buffer *out, struct reason *why);

/* Read the first size bytes of a blob, which cannot be checked against its digest. */
enum error blob_load_beginning(struct blob_store *store, const struct digest *digest, size_t size,
                               struct buffer *out, struct reason *why);

/* Hash an open file to its end, and compute its chunk sums (NULL: do not). After an error, errno is
 * that of the read. */
enum error blob_hash_file(int fd, enum digest_algorithm algorithm, struct digest *out,
                          struct chunk_sums *sums, struct reason *why);

/* Move the damaged file behind fd to quarantine/, unless another file has its name by now. Success
 * is ERROR_CORRUPT, with a sentence. */
enum error blob_damaged(struct blob_store *store, const struct digest *digest, int fd,
                        struct reason *why);

/* Handle a failed read of the file behind fd; code is its errno. EIO is damage, as above; after any
 * other error (no memory, no descriptors) the file stays, since its content may be good. */
enum error blob_unread(struct blob_store *store, const struct digest *digest, int fd, int code,
                       struct reason *why);

#endif
