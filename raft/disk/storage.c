/* Life: storage_open -> storage_load, which starts the log's threads -> storage_close. Closing
 * waits for the work on the pool, then for the queued log requests, and frees storage at the end.
 */

#include "raft/disk/storage.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "raft/disk/commit_mark.h"
#include "raft/disk/log_create.h"
#include "raft/disk/log_load.h"
#include "raft/disk/log_thread.h"
#include "raft/disk/segment.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/storage_private.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/disk/sync_times.h"
#include "raft/disk/vote_file.h"

#include <dirent.h>
#include <errno.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* --- open ------------------------------------------------------------------------------------ */

/* Remove the files whose names begin with prefix. */
static enum error remove_files(const char *directory, const char *prefix, struct reason *why)
{
    DIR *dir = opendir(directory);
    struct dirent *item;
    enum error error = OK;

    if (dir == NULL) {
        return fail_errno(why, errno, "open directory %s", directory);
    }
    while ((item = readdir(dir)) != NULL && error == OK) {
        if (strncmp(item->d_name, prefix, strlen(prefix)) == 0 &&
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dir is open. */
            unlinkat(dirfd(dir), item->d_name, 0) != 0) {
            error = fail_errno(why, errno, "remove %s/%s", directory, item->d_name);
        }
    }
    closedir(dir);
    return error;
}

/* Without a vote file, the directory may contain only the remains of an unfinished creation. */
static enum error check_unused(struct storage *storage, struct reason *why)
{
    struct snapshot_names names;
    struct log_loaded loaded;
    char path[PATH_MAX], name[SEGMENT_NAME_MAX];
    enum error error = snapshot_names_read(storage->snapshot_directory, &names, why);
    bool is_used = names.n > 0;

    snapshot_names_release(&names);
    if (error != OK) {
        return error;
    }
    error = log_load(storage->log_directory, storage->cluster, storage->id, &loaded, why);
    if (error == ERROR_NOT_FOUND && !is_used) {
        return OK;
    }
    if (error != OK && error != ERROR_NOT_FOUND) {
        return error;
    }
    is_used |= error == OK && (loaded.position.sequence != 1 || loaded.open.number != 1);
    log_loaded_release(&loaded);
    if (is_used) {
        return fail(why, ERROR_CORRUPT, "%s/vote is missing", storage->log_directory);
    }
    segment_name("segment", 1, name);
    snprintf(path, sizeof path, "%s/%s", storage->log_directory, name);
    return unlink(path) == 0 ? OK : fail_errno(why, errno, "remove %s", path);
}

static enum error create(struct storage *storage, uint64_t segment_size, struct reason *why)
{
    const struct log_beginning beginning = {.cluster = storage->cluster,
                                            .member = storage->id,
                                            .next_index = 1,
                                            .entry_max = storage->entry_max,
                                            .segment_size = segment_size};
    enum error error = check_unused(storage, why);

    return error == OK ? log_create(storage->log_directory, &beginning, why) : error;
}

static enum error check_terms(const struct storage *storage, struct reason *why)
{
    const struct log_loaded *loaded = &storage->loaded;
    uint64_t term = storage->newest.term;

    if (loaded->n > 0 && loaded->entries[loaded->n - 1].term > term) {
        term = loaded->entries[loaded->n - 1].term;
    }
    if (term > storage->vote.term) {
        return fail(why, ERROR_CORRUPT, "%s/vote has term %llu, though the log reached term %llu",
                    storage->log_directory, (unsigned long long)storage->vote.term,
                    (unsigned long long)term);
    }
    return OK;
}

/* A repeated copy of a data directory, such as `rsync` without --delete, keeps segments that the
 * node has deleted meanwhile. They end too early, but a snapshot has all their entries. */
static bool load_without_obsolete(struct storage *storage)
{
    struct snapshot_about newest;
    struct reason ignored;
    size_t n_damaged;
    bool is_found, is_loaded;

    if (snapshot_list_newest(storage->snapshot_directory, storage->cluster, &newest, &is_found,
                             &n_damaged, &ignored) != OK ||
        !is_found) {
        return false;
    }
    is_loaded = log_load_from(storage->log_directory, storage->cluster, storage->id, newest.index,
                              &storage->loaded);
    snapshot_about_release(&newest);
    if (is_loaded) {
        LOG_WARN("removed incomplete old segments from %s; a snapshot has all their entries",
                 storage->log_directory);
    }
    return is_loaded;
}

static enum error open_files(struct storage *storage, uint64_t segment_size, struct reason *why)
{
    enum error error = durable_make_directory(storage->log_directory, why);

    error = error != OK ? error : durable_make_directory(storage->snapshot_directory, why);
    error = error != OK ? error : durable_lock(storage->log_directory, &storage->lock_fd, why);
    /* Prepared segments may be incomplete: remove them, so that they are made again. */
    error = error != OK ? error : remove_files(storage->log_directory, "spare-", why);
    error = error != OK ? error : remove_files(storage->snapshot_directory, "incoming-", why);
    error = error != OK ? error : remove_files(storage->snapshot_directory, "writing-", why);
    /* Sync renames that an earlier process left unsynced. For example, the previous process may
     * have failed to sync a new snapshot's directory entry. Without the sync at startup, a power
     * cut could remove the snapshot that the node started from. */
    error = error != OK ? error : durable_sync_directory(storage->snapshot_directory, why);
    error = error != OK ? error : durable_sync_directory(storage->log_directory, why);
    if (error != OK) {
        return error;
    }
    error =
        vote_file_open(storage->log_directory, storage->cluster, storage->id, &storage->vote, why);
    if (error == ERROR_NOT_FOUND) {
        error = create(storage, segment_size, why);
        error = error != OK ? error
                            : vote_file_open(storage->log_directory, storage->cluster, storage->id,
                                             &storage->vote, why);
    }
    if (error != OK) {
        return error;
    }
    error = log_load(storage->log_directory, storage->cluster, storage->id, &storage->loaded, why);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_CORRUPT, "%s holds a vote file but no segment",
                    storage->log_directory);
    }
    if (error == ERROR_CORRUPT && load_without_obsolete(storage)) {
        error = OK;
    }
    error = error != OK ? error : storage_reconcile(storage, why);
    return error != OK ? error : check_terms(storage, why);
}

static char *join(const char *directory, const char *name)
{
    size_t size = strlen(directory) + strlen(name) + 2;
    char *path = memory_alloc(size);

    snprintf(path, size, "%s/%s", directory, name);
    return path;
}

static void storage_free(struct storage *storage)
{
    if (!storage->is_loaded) {
        log_loaded_release(&storage->loaded);
    }
    storage_incoming_forget(storage);
    vote_file_close(&storage->vote);
    if (storage->lock_fd >= 0) {
        close(storage->lock_fd);
    }
    snapshot_about_release(&storage->newest);
    free(storage->log_directory);
    free(storage->snapshot_directory);
    free(storage);
}

/* The readers of the files do not say this, because a recovery uses them too. */
static void add_consequence(struct reason *why)
{
    if (why != NULL) {
        const struct reason damage = *why;

        reason_set(why, "%s; this node may have lost what it acknowledged and must not vote",
                   damage.text);
    }
}

enum error storage_open(const struct storage_options *options, struct storage **out,
                        struct reason *why)
{
    struct storage *storage;
    enum error error;

    PRE(options->id != 0 && strlen(options->cluster) == CLUSTER_ID_SIZE);
    *out = NULL;
    /* Leave room for the longest file name. */
    if (strlen(options->directory) > PATH_MAX - 128) {
        return fail(why, ERROR_INVALID, "path %s is too long", options->directory);
    }
    storage = memory_zero(sizeof *storage);
    storage->loop = options->loop;
    storage->log_directory = join(options->directory, "log");
    storage->snapshot_directory = join(options->directory, "snapshots");
    memcpy(storage->cluster, options->cluster, CLUSTER_ID_SIZE);
    storage->id = options->id;
    storage->entry_max = options->entry_max == 0 ? STORAGE_ENTRY_MAX : options->entry_max;
    storage->low_space = options->low_space;
    storage->vote_stored = options->vote_stored;
    storage->check_content = options->check_content;
    storage->data = options->data;
    storage->lock_fd = storage->vote.fd = storage->loaded.fd = storage->incoming.fd = -1;
    error = open_files(
        storage, options->segment_size == 0 ? LOG_SEGMENT_DEFAULT : options->segment_size, why);
    if (error == ERROR_CORRUPT) {
        add_consequence(why);
    }
    if (error != OK) {
        storage_free(storage);
        return error;
    }
    commit_mark_read(storage->log_directory, &storage->mark);
    storage->term = storage->vote.term;
    storage->voted_for = storage->vote.vote;
    storage->repaired = storage->loaded.repaired;
    storage->next_index = storage->loaded.start_index + storage->loaded.n;
    *out = storage;
    return OK;
}

/* --- close ----------------------------------------------------------------------------------- */

static void closed(void *data)
{
    struct storage *storage = data;
    void (*closed_cb)(void *) = storage->closed_cb;
    void *closed_data = storage->closed_data;

    storage_free(storage);
    closed_cb(closed_data);
}

/* No thread has run yet, so there is nothing to wait for, but the callback must not run inside the
 * call. */
static void unloaded_closed(uv_handle_t *handle)
{
    closed(handle->data);
    free(handle);
}

static void close_now(struct storage *storage)
{
    if (storage->is_loaded) {
        log_thread_stop(&storage->log, closed, storage);
    } else {
        uv_timer_t *timer = memory_zero(sizeof *timer);

        CHECK(uv_timer_init(storage->loop, timer) == 0);
        timer->data = storage;
        uv_close((uv_handle_t *)timer, unloaded_closed);
    }
}

void storage_close(struct storage *storage, void (*closed_cb)(void *data), void *data)
{
    PRE(!storage->is_closing);
    storage_write_vote(storage);
    storage->is_closing = true;
    storage->closed_cb = closed_cb;
    storage->closed_data = data;
    if (storage->jobs == 0) {
        close_now(storage);
    }
}

void storage_job_done(struct storage *storage)
{
    PRE(storage->jobs > 0);
    storage->jobs--;
    if (storage->jobs == 0 && storage->is_closing) {
        close_now(storage);
    }
}

/* --- load and bootstrap ---------------------------------------------------------------------- */

static void request_free(struct log_request *request)
{
    free(request);
}

static void queue_simple(struct storage *storage, enum log_request_kind kind, uint64_t index)
{
    struct log_request *request = memory_zero(sizeof *request);

    request->kind = kind;
    request->index = index;
    request->cb = request_free;
    storage_write_vote(storage);
    log_thread_queue(&storage->log, request);
}

void storage_trim(struct storage *storage, uint64_t index)
{
    queue_simple(storage, LOG_TRIM, index);
}

void storage_load(struct storage *storage, raft_term *term, raft_id *voted_for,
                  struct raft_snapshot **snapshot, raft_index *start_index,
                  struct raft_entry **entries, size_t *n_entries)
{
    struct log_loaded *loaded = &storage->loaded;

    PRE(!storage->is_loaded);
    *term = storage->term;
    *voted_for = storage->voted_for;
    *snapshot = storage_snapshot_get(storage);
    *start_index = storage->first_index = loaded->start_index;
    *entries = loaded->entries;
    *n_entries = loaded->n;
    POST(*start_index <= storage->newest.index + 1);
    loaded->entries = NULL;
    log_thread_start(&storage->log, storage->loop, storage->log_directory,
                     storage->snapshot_directory, &storage->vote, loaded, storage->low_space,
                     storage->data);
    storage->is_loaded = true;
    if (storage->needs_restart) {
        queue_simple(storage, LOG_RESTART, storage->next_index);
        storage_trim(storage, storage->next_index);
    }
}

bool storage_is_empty(const struct storage *storage)
{
    return storage->newest.index == 0 && storage->next_index == 1 && storage->term <= 1 &&
           storage->voted_for == 0;
}

static enum error write_first(struct storage *storage, const struct raft_entry *entry,
                              struct reason *why)
{
    struct log_loaded *loaded = &storage->loaded;
    size_t limit = segment_batch_max(&loaded->open);
    struct batch batch;
    enum error error;

    batch_init(&batch, limit);
    batch_start(&batch, &loaded->open, &loaded->position, limit);
    if (!batch_add(&batch, entry->type, 1, entry->term,
                   bytes_of(entry->buf.base, entry->buf.len))) {
        batch_release(&batch);
        return fail(why, ERROR_TOO_LARGE, "the first configuration of %zu bytes is over %zu",
                    entry->buf.len, storage->entry_max);
    }
    batch_close(&batch, &loaded->position);
    error = batch_write(&batch, loaded->fd, &loaded->open, why);
    FAILPOINT("bootstrap.before_sync");
    if (error == OK && fdatasync(loaded->fd) != 0) {
        error = fail_errno(why, errno, "sync the first segment");
    }
    FAILPOINT("bootstrap.after_sync");
    batch_release(&batch);
    if (error != OK) {
        fail_stop("bootstrap: %s", why == NULL ? error_text(error) : why->text);
    }
    loaded->position.next_index = 2;
    return OK;
}

enum error storage_bootstrap(struct storage *storage, const struct raft_configuration *conf,
                             struct reason *why)
{
    struct raft_entry *entry;
    enum error error;

    PRE(!storage->is_loaded);
    if (!storage_is_empty(storage)) {
        return fail(why, ERROR_EXISTS, "%s already belongs to a node", storage->log_directory);
    }
    entry = raft_malloc(sizeof *entry);
    CHECK(entry != NULL);
    *entry = (struct raft_entry){.term = 1, .type = RAFT_CHANGE};
    CHECK(raft_configuration_encode(conf, &entry->buf) == 0);
    entry->batch = entry->buf.base;
    vote_file_set(&storage->vote, 1, 0);
    storage->term = 1;
    error = write_first(storage, entry, why);
    if (error != OK) {
        raft_free(entry->batch);
        raft_free(entry);
        return error;
    }
    storage->loaded.entries = entry;
    storage->loaded.n = 1;
    storage->next_index = 2;
    return OK;
}

/* --- term, vote, log ------------------------------------------------------------------------- */

void storage_set_term(struct storage *storage, raft_term term)
{
    PRE(storage->is_loaded && !storage->is_closing && term >= storage->term);
    storage->term = term;
    storage->voted_for = 0;
    storage->has_new_vote = true;
}

void storage_set_vote(struct storage *storage, raft_id id)
{
    PRE(storage->is_loaded && !storage->is_closing);
    storage->voted_for = id;
    storage->has_new_vote = true;
}

bool storage_vote_is_durable(const struct storage *storage)
{
    return !storage->has_new_vote && storage->n_votes == 0;
}

struct vote_request {
    struct log_request log;
    struct storage *storage;
};

static void vote_done(struct log_request *request)
{
    struct vote_request *vote = container_of(request, struct vote_request, log);
    struct storage *storage = vote->storage;

    free(vote);
    CHECK(storage->n_votes > 0);
    storage->n_votes--;
    if (!storage_vote_is_durable(storage)) {
        return;
    }
    storage_install_resume(storage);
    if (storage->vote_stored != NULL && !storage->is_closing) {
        storage->vote_stored(storage->data);
    }
}

void storage_write_vote(struct storage *storage)
{
    struct vote_request *vote;

    if (!storage->has_new_vote) {
        return;
    }
    vote = memory_zero(sizeof *vote);
    vote->storage = storage;
    vote->log = (struct log_request){
        .kind = LOG_VOTE, .term = storage->term, .vote = storage->voted_for, .cb = vote_done};
    storage->has_new_vote = false;
    storage->n_votes++;
    log_thread_queue(&storage->log, &vote->log);
}

struct append_request {
    struct log_request log;
    struct raft_io_append *req;
};

static void append_done(struct log_request *request)
{
    struct append_request *append = container_of(request, struct append_request, log);
    struct raft_io_append *req = append->req;

    free(append);
    req->cb(req, 0);
}

void storage_append(struct storage *storage, struct raft_io_append *req,
                    const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    struct append_request *append = memory_zero(sizeof *append);

    PRE(storage->is_loaded && !storage->is_closing && n > 0);
    PRE(storage->incoming.state != INCOMING_INSTALLING);
    for (unsigned i = 0; i < n; i++) {
        if (entries[i].buf.len > storage->entry_max) {
            fail_stop("an entry of %zu bytes is over the log's limit of %zu", entries[i].buf.len,
                      storage->entry_max);
        }
    }
    req->cb = cb;
    append->req = req;
    append->log = (struct log_request){.kind = LOG_APPEND,
                                       .index = storage->next_index,
                                       .entries = entries,
                                       .n = n,
                                       .cb = append_done};
    storage->next_index += n;
    storage_write_vote(storage);
    log_thread_queue(&storage->log, &append->log);
}

void storage_truncate(struct storage *storage, raft_index index)
{
    PRE(storage->is_loaded && index > storage->newest.index && index <= storage->next_index);
    storage->next_index = index;
    queue_simple(storage, LOG_TRUNCATE, index);
}

void storage_roll(struct storage *storage)
{
    PRE(storage->is_loaded && !storage->is_closing);
    queue_simple(storage, LOG_ROLL, storage->next_index);
}

void storage_forget(struct storage *storage, uint64_t index)
{
    PRE(storage->is_loaded && !storage->is_closing && index < storage->newest.index);
    if (storage->first_index <= index) {
        storage->first_index = index + 1;
        storage_trim(storage, index + 1);
    }
}

/* --- the commit index ------------------------------------------------------------------------ */

static void mark_work(uv_work_t *work)
{
    const struct storage *storage = container_of(work, struct storage, mark_work);
    struct reason why;

    /* The mark is only a hint: on a full disk the old one stays. */
    if (commit_mark_write(storage->log_directory, &storage->noted, &why) != OK) {
        LOG_DEBUG("%s", why.text);
    }
}

static void mark_after(uv_work_t *work, int status)
{
    struct storage *storage = container_of(work, struct storage, mark_work);

    (void)status;
    storage->is_marking = false;
    storage_job_done(storage);
}

void storage_note_committed(struct storage *storage, uint64_t index, uint64_t term)
{
    if (storage->is_marking || storage->is_closing) {
        return;
    }
    storage->noted = (struct commit_mark){index, term};
    storage->is_marking = true;
    storage->jobs++;
    CHECK(uv_queue_work(storage->loop, &storage->mark_work, mark_work, mark_after) == 0);
}

void storage_committed(const struct storage *storage, uint64_t *index, uint64_t *term)
{
    *index = storage->mark.index;
    *term = storage->mark.term;
}

uint64_t storage_wait_ms(struct storage *storage)
{
    PRE(storage->is_loaded);
    return log_thread_wait_ms(&storage->log);
}

void storage_check_files(struct storage *storage)
{
    const struct log_base base = {storage->newest.index, storage->newest.term,
                                  storage->newest.file_size};

    PRE(storage->is_loaded && !storage->is_closing);
    log_thread_check(&storage->log, &base);
}

enum storage_files storage_files(struct storage *storage)
{
    struct log_losses losses = log_thread_losses(&storage->log);

    if (losses.is_blocked) {
        return STORAGE_FILES_BLOCKED;
    }
    if (!losses.needs_snapshot) {
        return STORAGE_FILES_WHOLE;
    }
    return losses.base_index == storage->newest.index ? STORAGE_FILES_NEED_SNAPSHOT
                                                      : STORAGE_FILES_NEED_CHECK;
}

void storage_status(struct storage *storage, struct storage_status *out)
{
    *out = (struct storage_status){.first_index = storage->first_index,
                                   .last_index = storage->next_index - 1,
                                   .snapshot_index = storage->newest.index,
                                   .snapshot_bytes = storage->newest.file_size,
                                   .repaired = storage->repaired};
    if (storage->is_loaded) {
        struct sync_times times;

        log_thread_times(&storage->log, &times);
        out->syncs = times.count;
        out->sync_sum_us = times.sum_us;
        memcpy(out->sync_classes, times.classes, sizeof out->sync_classes);
        if (storage->sorted.syncs != times.count) {
            storage->sorted.syncs = times.count;
            sync_times_percentiles(&times, &storage->sorted.p50_us, &storage->sorted.p99_us);
        }
        out->sync_p50_us = storage->sorted.p50_us;
        out->sync_p99_us = storage->sorted.p99_us;
        out->log_bytes = log_thread_bytes(&storage->log);
        out->is_low_space = log_thread_is_low(&storage->log);
    }
}
