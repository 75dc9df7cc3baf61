#ifndef TESTS_SIM_WORLD_FILES_PRIVATE_H
#define TESTS_SIM_WORLD_FILES_PRIVATE_H

#include "tests/sim/world/files.h"

/* Between files.c (writing, copying), files_upkeep.c and files_checks.c. */

struct blob_record;

constexpr unsigned COMMAND_MAX = 16 * 1024;

/* The host has seen this time of the log. */
void files_hear(struct host *host, uint64_t log_time_ms);
/* Write it, or claim the one that is there. In the host's loop. */
void file_write(struct host *host, unsigned content, void (*cb)(void *data), void *data);
/* Propose a command (taken). is_turn: the host's own proposal, one at a time. */
void files_propose(struct host *host, struct buffer *command, bool is_turn);
void files_note_holder(struct host *host, uint64_t holder, unsigned content, uint64_t as_of_ms);
/* Offer the host's copy to the log, with the other holders that have their files, and the number of
 * the object if that was just read, or else 0. */
void files_release(struct host *host, struct catalog_txn *txn, unsigned content,
                   const struct blob_record *blob, uint64_t object, bool is_turn);
bool is_holder(const uint64_t *holders, size_t n, uint64_t node_id);
/* Known content is in this catalog or at enough holders. */
void files_check_kept(struct catalog_txn *txn, unsigned content);

/* These members stand in more than one zone, or the seed has no zones. */
bool files_span_zones(const uint64_t *holders, size_t n);

#endif
