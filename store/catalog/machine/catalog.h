#ifndef STORE_CATALOG_MACHINE_CATALOG_H
#define STORE_CATALOG_MACHINE_CATALOG_H

#include "base/error.h"
#include "store/catalog/command.h"

/* The catalog: the cluster's replicated state, as tables that a pure apply changes.
 *
 * It is derived data: the log and its snapshots are durable, so LMDB runs without syncs of its own.
 * After a clean stop (catalog_close() leaves a marker) the catalog is reused; after any other end
 * it is emptied and rebuilt. Readers: any thread, catalog_read() .. catalog_read_end(). Writer:
 * apply and restore, on the control thread. */

struct buffer;
struct bytes;
struct catalog;
struct catalog_txn;
struct json_t;

/* rows: all command kinds of the program (borrowed). ERROR_IO, ERROR_FULL; ERROR_UNSUPPORTED: this
 * program does not know the cluster's level (store/catalog/level.h). */
enum error catalog_open(const char *directory, const struct command_row *const *rows, size_t n_rows,
                        struct catalog **out, struct reason *why);
/* Clean stop: verify, sync, mark, close. A damaged catalog is logged, and gets no marker. */
void catalog_close(struct catalog *catalog);

/* --- the log's state machine ------------------------------------------------------------------ */

struct catalog_entry {
    uint64_t index, term, time_ms;
    const struct bytes *commands;
    size_t n;
    /* Readers need not see it before the next entry or catalog_publish(), which halves the cost. */
    bool is_followed;
};

/* The number of stored results, for answering repeated ids of the last commands. */
constexpr unsigned CATALOG_RESULTS_KEPT = 65536;

/* See struct machine in raft/consensus.h; node/ adapts one to the other. */
uint64_t catalog_applied_index(struct catalog *catalog);
/* Keep this many bytes of disk allocated for further entries, because other files may fill the
 * disk, and an entry that cannot be applied stops the node. Call it before the first entry; 0 (the
 * default): none. */
void catalog_keep_ahead(struct catalog *catalog, uint64_t bytes);
/* False: the disk is full and little of that reserve is left, so apply no more entries. On the
 * thread that applies. */
bool catalog_has_room(struct catalog *catalog);
/* Calls progress after every few hundred reads and writes of records by entries and dry runs, so
 * that the caller can tell long work from a hang. It runs on the thread that applies, in the middle
 * of a change, and must not use the catalog. NULL ends the calls. */
void catalog_watch_progress(struct catalog *catalog, void (*progress)(void *data), void *data);
void catalog_apply(struct catalog *catalog, const struct catalog_entry *entry,
                   struct buffer *results);
/* Let readers see all applied entries. On the thread that applies. */
void catalog_publish(struct catalog *catalog);
/* A dry run: apply one command as if it were the next entry, at this time, and leave no trace.
 * Appends its result, which has the applied index. Returns its difference_of_command(), which the
 * caller owns; NULL if it failed. inspect sees the state after a success, and may add to the
 * difference. On the thread that applies. */
typedef void (*catalog_inspect)(struct catalog_txn *txn, struct json_t *difference);
struct json_t *catalog_try(struct catalog *catalog, struct bytes command, uint64_t time_ms,
                           catalog_inspect inspect, struct buffer *result);

struct catalog_view; /* A frozen view for a snapshot. */

/* store/'s rows of the command table. */
extern const struct command_row catalog_commands[];
extern const size_t catalog_commands_n;

#endif
