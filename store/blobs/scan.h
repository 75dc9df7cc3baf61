#ifndef STORE_BLOBS_SCAN_H
#define STORE_BLOBS_SCAN_H

#include "base/bytes.h"
#include "base/error.h"

/* Two ways to verify a blob on the disk: all of it by digest, or parts of it by chunk sums. Both
 * block: pool threads only. Both move a damaged blob (other bytes, another size, an unreadable
 * sector) to quarantine/ and return ERROR_CORRUPT; both repair missing or damaged sums once the
 * content itself is verified. */

struct blob_store;
struct digest;

/* --- all of it, by digest, in steps ----------------------------------------------------------- */

struct blob_scan;

/* from_disk: bypass the page cache where the file system can (O_DIRECT), because cached pages do
 * not prove that the disk is good. ERROR_NOT_FOUND, ERROR_IO. */
enum error blob_scan_open(struct blob_store *store, const struct digest *digest, bool from_disk,
                          struct blob_scan **out, struct reason *why);
/* Read and hash about `bytes` more; *n is the number read. The last step sets *is_done and returns
 * the result, OK or ERROR_CORRUPT. After an error only blob_scan_close() is allowed. */
enum error blob_scan_step(struct blob_scan *scan, size_t bytes, size_t *n, bool *is_done,
                          struct reason *why);
/* Between open and the first step: also hash the challenge followed by the content.
 * blob_scan_answer() has that digest after the last step. */
void blob_scan_challenge(struct blob_scan *scan, struct bytes challenge);
void blob_scan_answer(const struct blob_scan *scan, struct digest *out);
void blob_scan_close(struct blob_scan *scan);

/* --- parts of it, by the sums of its chunks --------------------------------------------------- */

/* The check of one open blob, shared by all its readers: any thread, several at once. */
struct blob_check;

/* fd: of the blob, borrowed for the life of the check. Missing sums are computed now, which reads
 * the whole blob once. A blob of one chunk has no sums and is checked by its digest. ERROR_CORRUPT,
 * ERROR_IO. */
enum error blob_check_open(struct blob_store *store, const struct digest *digest, int fd,
                           uint64_t size, struct blob_check **out, struct reason *why);
/* Read the chunks that [offset, offset + length) touches and compare them with their sums. */
enum error blob_check_range(struct blob_check *check, uint64_t offset, uint64_t length,
                            struct reason *why);
void blob_check_close(struct blob_check *check);

/* Hash the whole file in one call. ERROR_CORRUPT: it was moved to quarantine/. */
enum error blob_verify(struct blob_store *store, const struct digest *digest, struct reason *why);

#endif
