#ifndef RAFT_DISK_SNAPSHOT_READER_H
#define RAFT_DISK_SNAPSHOT_READER_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

struct snapshot_reader;
struct snapshot_about;

/* Open and check the header. ERROR_NOT_FOUND, ERROR_CORRUPT, ERROR_FOREIGN (another cluster). */
enum error snapshot_reader_open(const char *path, const char *cluster, struct snapshot_reader **out,
                                struct reason *why);
void snapshot_reader_close(struct snapshot_reader *reader);
const struct snapshot_about *snapshot_reader_about(const struct snapshot_reader *reader);
/* The content in order, each chunk checked before any of it is returned. *n is 0 at the end, and
 * only if the trailer is right. The source of struct machine's restore: source_data is the
 * reader. */
enum error snapshot_reader_read(void *reader, void *out, size_t size, size_t *n);
/* The raw bytes of the file, for a peer; *n is 0 at the end. Independent of read. */
enum error snapshot_reader_raw(struct snapshot_reader *reader, uint64_t offset, void *out,
                               size_t size, size_t *n, struct reason *why);
/* Read to the end and discard the content: ERROR_CORRUPT if anything is wrong. Fills the sizes of
 * about. */
enum error snapshot_reader_verify(struct snapshot_reader *reader, struct reason *why);

#endif
