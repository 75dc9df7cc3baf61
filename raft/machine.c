/* See machine.h. If an entry or snapshot is unreadable, all checksums have missed the damage, or a
 * newer program wrote it: the process stops instead of skipping it. */

#include "raft/machine.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "raft/catch_up.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_reader.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/divergence.h"
#include "raft/envelope.h"
#include "raft/guard_configuration.h"
#include "raft/io_snapshot.h"
#include "raft/membership.h"
#include "raft/pace.h"
#include "raft/replay.h"

constexpr unsigned SNAPSHOT_REST =
    8; /* Between the starts of two snapshots, in durations of the first. */
constexpr unsigned SNAPSHOT_BUSY = 4; /* So many times the threshold, while the log is busy. */
/* libraft keeps its log in memory, so large entries must leave it sooner than their number says.
 * To limit that memory, a snapshot is also due after 16 MiB of entries, and at most 32 MiB of
 * entries before the snapshot are kept. */
constexpr unsigned SNAPSHOT_DUE_BYTES = 16 * 1024 * 1024;
constexpr unsigned TRAILING_BYTES = 32 * 1024 * 1024;

/* libraft exports this function, but its header does not declare it. */
void logSnapshot(struct raft_log *log, raft_index last_index, unsigned trailing);

/* An entry in libraft's log, a ring whose first entry is offset + 1. */
static const struct raft_entry *entry_at(const struct raft_log *log, raft_index index)
{
    size_t i = (size_t)(index - 1 - log->offset);

    PRE(index > log->offset && log->size > 0);
    return &log->entries[(log->front + i) % log->size];
}

const struct raft_entry *machine_entry(const struct consensus *consensus, uint64_t index)
{
    return entry_at(&consensus->raft.log, index);
}

uint64_t machine_term_of(const struct consensus *consensus, uint64_t index)
{
    return entry_at(&consensus->raft.log, index)->term;
}

/* libraft applies all committed entries in one go. But where the state's hash is recorded, the
 * machine must have published exactly that entry. */
static bool is_followed(const struct raft *raft, raft_index index)
{
    if (index % DIVERGENCE_INTERVAL == 0) {
        return false;
    }
    do {
        index++;
    } while (index <= raft->commit_index && entry_at(&raft->log, index)->type != RAFT_COMMAND);
    return index <= raft->commit_index;
}

/* Entries after the newest snapshot are applied again after a crash. libraft counts entries, which
 * hold one command or many, so count the commands too. Under heavy load, snapshots would follow
 * each other without a pause. A busy node therefore starts the next snapshot only after four times
 * snapshot_threshold commands, which take a second or two to replay. The interval between snapshots
 * is also at least eight times the last one's duration, so that most of the time is left for the
 * load. */
static void count_unsaved(struct consensus *consensus, size_t n, size_t size)
{
    uint64_t rest_ms = SNAPSHOT_REST * consensus->snapshot_took_ms;
    uint64_t threshold = consensus->snapshot_threshold;

    threshold *= consensus->pace.is_busy ? SNAPSHOT_BUSY : 1;
    consensus->n_unsaved += n;
    consensus->unsaved_bytes += size;
    if ((consensus->n_unsaved >= threshold || consensus->unsaved_bytes >= SNAPSHOT_DUE_BYTES) &&
        consensus->view == NULL && core_now(consensus) - consensus->snapshot_began_ms >= rest_ms) {
        raft_set_snapshot_threshold(&consensus->raft, 1);
    }
}

void machine_forget_results(struct consensus *consensus)
{
    for (size_t i = 0; i < consensus->n_results; i++) {
        buffer_release(&consensus->results[i]);
    }
    consensus->n_results = 0;
}

static int apply(struct raft_fsm *fsm, const struct raft_buffer *buf, void **result)
{
    struct consensus *consensus = fsm->data;
    const struct machine *machine = &consensus->machine;
    struct entry entry = {.index = raft_last_applied(&consensus->raft) + 1};
    struct envelope envelope;

    *result = NULL;
    machine_forget_results(consensus);
    if (envelope_decode(bytes_of(buf->base, buf->len), &envelope) != OK) {
        fail_stop("log entry %llu cannot be read: it is damaged, or a newer version wrote it",
                  (unsigned long long)entry.index);
    }
    count_unsaved(consensus, envelope.n, buf->len);
    if (entry.index <= machine->applied_index(machine->data)) {
        return 0;
    }
    entry.term = entry_at(&consensus->raft.log, entry.index)->term;
    entry.time_ms = envelope.time_ms;
    entry.commands = envelope.commands;
    entry.n = envelope.n;
    replay_limit(consensus, entry.index);
    entry.is_followed = pace_holds(consensus, entry.index) ||
                        is_followed(&consensus->raft, entry.index);
    for (size_t i = 0; i < envelope.n; i++) {
        buffer_init(&consensus->results[i], RESULT_SIZE_MAX);
    }
    consensus->n_results = envelope.n;
    consensus->n_commands += envelope.n;
    FAILPOINT("apply.before_entry");
    machine->apply(machine->data, &entry, consensus->results);
    FAILPOINT("apply.after_entry");
    divergence_applied(consensus, entry.index);
    consensus_note_progress(consensus);
    return 0;
}

unsigned machine_trailing(const struct consensus *consensus, uint64_t index, uint64_t bytes_max)
{
    const struct raft_log *log = &consensus->raft.log;
    unsigned n = 0, needed = catch_up_trailing(consensus, index);
    uint64_t bytes = 0;

    while (n < consensus->snapshot_trailing && index > log->offset && bytes < bytes_max) {
        bytes += entry_at(log, index--)->buf.len;
        n++;
    }
    n = n > needed ? n : needed;
    return n > 0 ? n : 1;
}

void machine_note_snapshot(struct consensus *consensus, uint64_t index, unsigned trailing)
{
    logSnapshot(&consensus->raft.log, index, trailing);
}

static int snapshot(struct raft_fsm *fsm, struct raft_buffer **bufs, unsigned *n_bufs)
{
    struct consensus *consensus = fsm->data;
    const struct machine *machine = &consensus->machine;
    uint64_t index = 0;
    void *view;

    /* libraft 0.15 would write the newest configuration into it, committed or not. */
    if (consensus->raft.configuration_uncommitted_index != 0 || consensus->view != NULL ||
        guard_configuration_follows(&consensus->raft, raft_last_applied(&consensus->raft) + 1)) {
        return RAFT_BUSY;
    }
    consensus_publish(consensus);
    view = machine->snapshot_open(machine->data, &index);
    if (view == NULL) {
        return RAFT_BUSY;
    }
    if (index > raft_last_applied(&consensus->raft)) {
        /* The machine is ahead of the replay: its state is newer than the snapshot's index. */
        machine->snapshot_close(view);
        return RAFT_BUSY;
    }
    FAILPOINT("snapshot.begin");
    consensus->view = view;
    consensus->wants_snapshot = false;
    consensus->n_unsaved = consensus->unsaved_bytes = 0;
    raft_set_snapshot_trailing(
        &consensus->raft,
        machine_trailing(consensus, raft_last_applied(&consensus->raft), TRAILING_BYTES));
    consensus->snapshot_began_ms = core_now(consensus);
    raft_set_snapshot_threshold(&consensus->raft, consensus->snapshot_threshold);
    *bufs = raft_malloc(sizeof **bufs);
    if (*bufs == NULL) {
        fail_stop("out of memory for a snapshot");
    }
    io_view_make(view, *bufs);
    *n_bufs = 1;
    LOG_INFO("snapshot at index %llu started",
             (unsigned long long)raft_last_applied(&consensus->raft));
    return 0;
}

static int snapshot_finalize(struct raft_fsm *fsm, struct raft_buffer **bufs, unsigned *n_bufs)
{
    struct consensus *consensus = fsm->data;

    FAILPOINT("snapshot.end");
    consensus->machine.snapshot_close(consensus->view);
    consensus->view = NULL;
    consensus->snapshot_took_ms = core_now(consensus) - consensus->snapshot_began_ms;
    if (*bufs != NULL) {
        raft_free((*bufs)[0].base);
        raft_free(*bufs);
        *bufs = NULL;
        *n_bufs = 0;
    }
    LOG_INFO("snapshot at index %llu finished",
             (unsigned long long)consensus->raft.snapshot.pending.index);
    return 0;
}

static int restore(struct raft_fsm *fsm, struct raft_buffer *buf)
{
    struct consensus *consensus = fsm->data;
    const struct machine *machine = &consensus->machine;
    struct snapshot_reader *file;
    struct reason why;
    uint64_t index, term;

    if (snapshot_token_parse(buf, &index, &term) != OK) {
        fail_stop("snapshot without a file");
    }
    consensus_publish(consensus);
    if (index > machine->applied_index(machine->data)) {
        LOG_INFO("restoring snapshot %llu of term %llu", (unsigned long long)index,
                 (unsigned long long)term);
        if (storage_snapshot_open(consensus->io.storage, index, term, &file, &why) != OK) {
            fail_stop("snapshot %llu cannot be opened: %s", (unsigned long long)index, why.text);
        }
        FAILPOINT("restore.before");
        if (machine->restore(machine->data, index, snapshot_reader_read, file, &why) != OK) {
            storage_snapshot_reject(consensus->io.storage, index, term);
            fail_stop("snapshot %llu cannot be restored: %s", (unsigned long long)index, why.text);
        }
        FAILPOINT("restore.after");
        divergence_forget(consensus);
        snapshot_reader_close(file);
        consensus->n_commands += COMMANDS_REMEMBERED;
        consensus->n_unsaved = 0;
    }
    /* The snapshot's configuration has the addresses as its sender has corrected them. */
    membership_check_links(consensus);
    raft_free(buf->base);
    return 0;
}

struct raft_fsm machine_fsm(struct consensus *consensus)
{
    return (struct raft_fsm){
        .version = 2,
        .data = consensus,
        .apply = apply,
        .snapshot = snapshot,
        .restore = restore,
        .snapshot_finalize = snapshot_finalize,
    };
}
