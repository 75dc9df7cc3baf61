#ifndef RAFT_DISK_STORAGE_SNAPSHOT_H
#define RAFT_DISK_STORAGE_SNAPSHOT_H

#include "base/bytes.h"
#include "base/error.h"
#include "raft/disk/storage.h"

struct storage;

/* raft_io.snapshot_put of our own machine (trailing > 0): reads index, term, configuration and its
 * index from snapshot during the call, and ignores bufs. Once the file is durable, removes all but
 * the last two snapshots, and segments with nothing above index - trailing. One at a time. Status:
 * OK, ERROR_FULL, or the result of content.write. */
void storage_snapshot_put(struct storage *storage, struct storage_snapshot *request,
                          unsigned trailing, const struct raft_snapshot *snapshot,
                          struct snapshot_content content, storage_snapshot_cb cb);

/* A snapshot from a peer. begin: an empty incoming file (another unfinished one is dropped). write:
 * the raw bytes of the peer's file (snapshot_reader_raw()) in order. finish: check on a pool thread
 * that every byte is right, that it is the snapshot of (index, term), and that the machine could
 * restore it; otherwise ERROR_CORRUPT. It is not installed yet: the next begin, or close, drops it.
 * ERROR_FULL if the disk is full. */
enum error storage_incoming_begin(struct storage *storage, uint64_t index, uint64_t term,
                                  struct reason *why);
enum error storage_incoming_write(struct storage *storage, struct bytes piece, struct reason *why);
void storage_incoming_finish(struct storage *storage, struct storage_snapshot *request,
                             storage_snapshot_cb cb);
void storage_incoming_drop(struct storage *storage);
/* Drops a finished snapshot whose index is at most this one. */
void storage_incoming_drop_up_to(struct storage *storage, uint64_t index);

/* raft_io.snapshot_put for an InstallSnapshot (trailing 0): make the finished incoming snapshot of
 * snapshot->index and term the newest, durably, then restart the log after it. Appends continue at
 * index + 1 after the callback, and are not allowed before. ERROR_NOT_FOUND: no such incoming
 * snapshot; nothing changed. */
void storage_snapshot_install(struct storage *storage, struct storage_snapshot *request,
                              const struct raft_snapshot *snapshot, storage_snapshot_cb cb);

/* raft_io.snapshot_get: the newest snapshot as storage_load() gives it; NULL when there is none.
 * For raft_io_snapshot_get_cb: libraft frees it. Answers from memory, so the caller defers the
 * callback. */
struct raft_snapshot *storage_snapshot_get(struct storage *storage);
/* Open a snapshot to restore from or to send. ERROR_NOT_FOUND if it was replaced meanwhile; an open
 * one stays readable. */
enum error storage_snapshot_open(struct storage *storage, uint64_t index, uint64_t term,
                                 struct snapshot_reader **out, struct reason *why);

/* Verifies the checksums of the newest snapshot on a pool thread, and with checks_content also that
 * the machine could restore it. There must be a snapshot. ERROR_CORRUPT: it is damaged or
 * unreadable, and a new one should be written. ERROR_NOT_FOUND: see storage_check_files(). */
void storage_snapshot_verify(struct storage *storage, struct storage_snapshot *request,
                             bool checks_content, storage_snapshot_cb cb);
/* True if that has found the newest snapshot to be damaged. */
bool storage_snapshot_is_damaged(const struct storage *storage);
/* Returns true if the last storage_check_files() found the newest snapshot deleted or truncated. */
bool storage_snapshot_is_lost(struct storage *storage);
/* For a snapshot that the machine has refused to restore. If a second reading confirms the damage,
 * the next storage_open() treats the file like one with a wrong checksum. This blocks. */
void storage_snapshot_reject(struct storage *storage, uint64_t index, uint64_t term);

/* Remove the incoming file and forget it. */
void storage_incoming_forget(struct storage *storage);
/* Check the loaded log against the snapshots; at open. */
enum error storage_reconcile(struct storage *storage, struct reason *why);

/* Term and vote are durable: begin the installation that waited for them, if any. */
void storage_install_resume(struct storage *storage);

#endif
