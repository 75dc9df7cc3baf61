#ifndef STORE_CATALOG_RECORD_SIZE_H
#define STORE_CATALOG_RECORD_SIZE_H

/* The limit on the size of records, which holds for all commands from LEVEL_9 on. */

struct catalog_txn;
struct outcome;

/* The largest value of a record, in bytes. With its key it fits into 4 MiB, which is the largest
 * frame of a snapshot that version 0.8 writes or reads. */
constexpr unsigned RECORD_SIZE_MAX = 4 * 1024 * 1024 - 1024;

/* Call it at the end of a command, while its undo records are open. Fails the outcome with
 * ERROR_TOO_LARGE if the command leaves a record above the limit. A record that was stored before
 * the limit applied may still be changed, unless it grows. */
void record_size_check(struct catalog_txn *txn, struct outcome *outcome);

#endif
