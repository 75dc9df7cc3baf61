#ifndef RAFT_DISK_STORAGE_H
#define RAFT_DISK_STORAGE_H

#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/numbers.h"
#include "raft/disk/snapshot_file.h"

#include <raft.h>
#include <uv.h>

/* The durable half of struct raft_io: term and vote, the log, snapshots. raft/io.c maps libraft's
 * calls to these one to one and adds the network. Files, in the directory of the options:
 *
 *   log/vote                              term and vote, two redundant copies (vote_file.h)
 *   log/committed                         a lower bound of the commit index (commit_mark.h)
 *   log/segment-<number>                  the log, preallocated (segment.h)
 *   log/spare-<number>                    the next segment, ready before it is needed
 *   snapshots/snapshot-<index>-<term>     the last two (snapshot_file.h)
 *   snapshots/incoming-<index>-<term>     on its way from a peer; removed at open
 *
 * Threads: make every call on the loop's thread. Every callback runs there too, never inside the
 * call that started it. One thread writes the log, a second one prepares and removes segments;
 * libuv's pool writes snapshots.
 *
 * Failure: a failed write, sync or rename of the term, the vote or the log stops the process
 * (fail_stop), so libraft never sees an error from them. If the disk has no room for a snapshot, it
 * ends with ERROR_FULL and leaves no file; any other failure to write one stops the process too. */

struct storage;
struct storage_snapshot;

/* See snapshot_check in struct machine (raft/consensus.h). */
typedef enum error (*snapshot_content_check)(uint64_t index,
                                             enum error (*source)(void *source_data, void *out,
                                                                  size_t size, size_t *n),
                                             void *source_data, struct reason *why);

struct storage_options {
    uv_loop_t *loop;
    const char *directory;
    const char *cluster;   /* 32 hex digits. */
    uint64_t id;           /* This member; never 0. */
    uint64_t segment_size; /* 0: LOG_SEGMENT_DEFAULT. At least 4 * entry_max. */
    size_t entry_max;      /* 0: STORAGE_ENTRY_MAX. The longest entry for storage_append(). */
    /* The next segment cannot be allocated (true), or can again (false): hand leadership over, take
     * no new commands. The rest of the current segment stays usable; after that, appends wait for
     * space. On the loop; may be NULL. */
    void (*low_space)(void *data, bool is_low);
    /* storage_vote_is_durable() has become true again. On the loop, and not after storage_close();
     * may be NULL. */
    void (*vote_stored)(void *data);
    snapshot_content_check check_content; /* May be NULL. */
    void *data;
};

constexpr unsigned STORAGE_ENTRY_MAX = 2 * 1024 * 1024;

/* --- life ------------------------------------------------------------------------------------ */

/* Lock the directory (created if missing), check every file, repair a torn tail, start the threads.
 * ERROR_BUSY: another process. ERROR_FOREIGN: of another cluster or member. ERROR_CORRUPT: damage
 * other than a torn tail. The node may have acknowledged the lost entries, so it must not vote; why
 * names the file and the offset, and says to replace the member. ERROR_IO, ERROR_FULL. */
enum error storage_open(const struct storage_options *options, struct storage **out,
                        struct reason *why);
/* Write and sync the queue (its callbacks still run), wait for snapshot work, release files and
 * lock. storage ends with the callback. */
void storage_close(struct storage *storage, void (*closed_cb)(void *data), void *data);

/* raft_io.load. Once, after open (and bootstrap). *snapshot is NULL or raft_malloc'd, with its
 * configuration and a single buffer: a token (raft/disk/snapshot_file.h) that names the file.
 * entries is one raft_malloc'd array (NULL when n is 0) whose batches are raft_malloc'd, one per
 * segment: libraft frees all of it as raft.h says. start_index is the index of entries[0], or of
 * the next entry when there is none. */
void storage_load(struct storage *storage, raft_term *term, raft_id *voted_for,
                  struct raft_snapshot **snapshot, raft_index *start_index,
                  struct raft_entry **entries, size_t *n_entries);
/* False if there is a term above 1, a vote, an entry or a snapshot. */
bool storage_is_empty(const struct storage *storage);
/* raft_io.bootstrap: term 1 and the configuration as entry 1, synced on return. Before load.
 * ERROR_EXISTS unless empty. */
enum error storage_bootstrap(struct storage *storage, const struct raft_configuration *conf,
                             struct reason *why);

/* --- term and vote, after load ---------------------------------------------------------------- */

/* These change only the memory, so that a term and its vote take one update of two syncs. They
 * reach the disk before any later entry or installed snapshot, and at a close. */
void storage_set_term(struct storage *storage, raft_term term); /* Forgets the vote. */
void storage_set_vote(struct storage *storage, raft_id id);
/* Begin to write them, if they have changed. */
void storage_write_vote(struct storage *storage);
/* While this is false, no other member may learn of them. */
bool storage_vote_is_durable(const struct storage *storage);

/* --- the log --------------------------------------------------------------------------------- */

/* Record on disk that the entry with this index and term, which is stored, is committed. Written in
 * the background and not synced; skipped while an earlier record is being written. */
void storage_note_committed(struct storage *storage, uint64_t index, uint64_t term);
/* The last such record from before open. The log may not have this entry (any more): compare the
 * term. index 0: there is none. */
void storage_committed(const struct storage *storage, uint64_t *index, uint64_t *term);

/* raft_io.append. Entries continue the log as append, load, truncate or an installed snapshot left
 * it. entries and their data stay valid and unchanged until the callback (libraft holds
 * references). cb with status 0 once all of them are synced; callbacks keep the order of the calls.
 * All waiting entries go into one write and one sync. */
void storage_append(struct storage *storage, struct raft_io_append *req,
                    const struct raft_entry entries[], unsigned n, raft_io_append_cb cb);
/* raft_io.truncate: drop entries from index on. Keeps its order among appends, and becomes durable
 * with the next one. */
void storage_truncate(struct storage *storage, raft_index index);
/* Continues the log in a new segment, so that all entries so far can be deleted. */
void storage_roll(struct storage *storage);
/* Deletes the entries up to index, which was the last one at a call of storage_roll(). Both
 * snapshots must contain them. */
void storage_forget(struct storage *storage, uint64_t index);

/* --- snapshots ------------------------------------------------------------------------------- */

/* The source of a local snapshot's content: struct machine's snapshot_write and its view. Called on
 * a pool thread. */
struct snapshot_content {
    enum error (*write)(void *view, enum error (*sink)(void *sink_data, struct bytes piece),
                        void *sink_data, struct reason *why);
    void *view;
};
typedef void (*storage_snapshot_cb)(struct storage_snapshot *request, enum error error,
                                    const char *why);

/* One piece of snapshot work; embedded in its owner, which keeps it until the callback. */
struct storage_snapshot {
    void *data; /* The owner's. */
    /* Private. */
    struct storage *storage;
    uv_work_t work;
    storage_snapshot_cb cb;
    struct snapshot_about about;
    struct snapshot_content content;
    uint64_t keep_from;
    /* The index and term of the damaged snapshot that this one replaces; 0: none. */
    uint64_t damaged_index, damaged_term;
    bool checks_content;
    enum error status;
    struct reason why;
};

/* --- status ---------------------------------------------------------------------------------- */

struct storage_status {
    uint64_t first_index;    /* The disk has no earlier entry. It may lack later ones, too. */
    uint64_t last_index;     /* The last one appended, synced or not. */
    uint64_t snapshot_index; /* 0: none. */
    uint64_t log_bytes;      /* Segments and spare on disk. */
    uint64_t snapshot_bytes; /* The newest. */
    uint64_t syncs;          /* The number of log syncs since the storage was opened. */
    uint64_t sync_p50_us, sync_p99_us; /* Percentiles of the last 1,024 sync times. */
    uint64_t sync_sum_us, sync_classes[FSYNC_CLASSES_N];
    bool is_low_space;
    uint64_t repaired; /* Records that open restored from their second copy. */
};

void storage_status(struct storage *storage, struct storage_status *out);
/* How long the log's write under way has waited for the disk, in milliseconds. After load. */
uint64_t storage_wait_ms(struct storage *storage);

/* Asks the log thread to look for files that were deleted or truncated since the start, and to
 * replace what it can (raft/disk/log_thread.h). It does not wait for the result. After load. */
void storage_check_files(struct storage *storage);

enum storage_files {
    STORAGE_FILES_WHOLE,
    STORAGE_FILES_NEED_SNAPSHOT, /* Only a new snapshot can replace the lost files. */
    STORAGE_FILES_NEED_CHECK,    /* There is a new snapshot, but no check has seen it yet. */
    STORAGE_FILES_BLOCKED,       /* Lost files cannot be replaced, so nothing is stored. */
};

/* The result of the last check. After load. */
enum storage_files storage_files(struct storage *storage);

/* Work on the pool has ended; continue closing if that waited for it. */
void storage_job_done(struct storage *storage);

/* Ask the log thread to remove segments with nothing at or above index. */
void storage_trim(struct storage *storage, uint64_t index);

#endif
