#include "raft/disk/storage_snapshot.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "raft/disk/log_thread.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/snapshot_reader.h"
#include "raft/disk/storage.h"
#include "raft/disk/storage_private.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Snapshots: at open, from our own machine, from a peer. The states of a peer's snapshot:
 *
 *   NONE --begin--> OPEN --finish--> CHECKING --intact--> FINISHED --install--> INSTALLING
 *     ^                                                                             |
 *     +------------------------------- log restarted -------------------------------+
 *
 * A full disk, a failed check or a drop removes the file and leads back to NONE. A new begin
 * replaces the file, but is refused (ERROR_BUSY) during a check or an installation. A drop during
 * the check takes effect after it; an installation is not dropped. The caller keeps its request
 * until the callback.
 *
 * Order of an installation: the snapshot is renamed and the directory synced; only then does the
 * log restart after it. A crash between the two leaves a log that ends before the snapshot or
 * contradicts it, and storage_reconcile() restarts it then. */

constexpr int SNAPSHOTS_KEPT = 2;

/* --- at open --------------------------------------------------------------------------------- */

/* Term of the log's entry at index; 0: there is none. */
static uint64_t term_at(const struct log_loaded *loaded, uint64_t index)
{
    if (index < loaded->start_index || index - loaded->start_index >= loaded->n) {
        return 0;
    }
    return loaded->entries[index - loaded->start_index].term;
}

static enum error reconcile_without(struct storage *storage, size_t n_damaged, struct reason *why)
{
    if (storage->loaded.start_index == 1) {
        return OK; /* The log is complete from its first entry on. */
    }
    return fail(why, ERROR_CORRUPT, "%s: %s, and the log begins at index %llu",
                storage->snapshot_directory,
                n_damaged == 0 ? "there is no snapshot" : "no snapshot is intact",
                (unsigned long long)storage->loaded.start_index);
}

static enum error reconcile_with(struct storage *storage, size_t n_damaged, struct reason *why)
{
    struct log_loaded *loaded = &storage->loaded;
    uint64_t index = storage->newest.index;
    uint64_t last = loaded->start_index + loaded->n - 1;
    bool is_before = index + 1 == loaded->start_index;

    if (index + 1 < loaded->start_index) {
        return fail(why, ERROR_CORRUPT,
                    "%s: the newest intact snapshot has index %llu, and the log begins at %llu",
                    storage->snapshot_directory, (unsigned long long)index,
                    (unsigned long long)loaded->start_index);
    }
    if (is_before || (index <= last && term_at(loaded, index) == storage->newest.term)) {
        return OK;
    }
    if (n_damaged > 0) {
        return fail(why, ERROR_CORRUPT,
                    "%s: a snapshot is damaged, and the log does not continue from the previous "
                    "one, of index %llu",
                    storage->snapshot_directory, (unsigned long long)index);
    }
    LOG_WARN("the log restarts after the snapshot of index %llu, which was being installed",
             (unsigned long long)index);
    storage->needs_restart = true;
    for (size_t i = 0; i < loaded->n; i++) {
        if (i + 1 == loaded->n || loaded->entries[i + 1].batch != loaded->entries[i].batch) {
            raft_free(loaded->entries[i].batch);
        }
    }
    raft_free(loaded->entries);
    loaded->entries = NULL;
    loaded->n = 0;
    loaded->start_index = index + 1;
    return OK;
}

/* Remove damaged snapshots that are not needed, so that they do not count when the last two are
 * kept. */
static enum error remove_damaged(const struct storage *storage, size_t n, struct reason *why)
{
    struct snapshot_names names;
    enum error error = snapshot_names_read(storage->snapshot_directory, &names, why);

    for (size_t i = 0; i < n && i < names.n && error == OK; i++) {
        char path[PATH_MAX];

        snapshot_path(storage->snapshot_directory, "snapshot", names.items[i].index,
                      names.items[i].term, path);
        LOG_WARN(
            "%s was damaged and has been removed; the previous snapshot and the log replace it",
            path);
        if (unlink(path) != 0) {
            error = fail_errno(why, errno, "remove %s", path);
        }
    }
    snapshot_names_release(&names);
    return error;
}

enum error storage_reconcile(struct storage *storage, struct reason *why)
{
    struct reason damage = {.text = ""};
    size_t n_damaged;
    bool found;
    enum error error = snapshot_list_newest(storage->snapshot_directory, storage->cluster,
                                            &storage->newest, &found, &n_damaged, &damage);

    if (error != OK) {
        storage->newest = (struct snapshot_about){};
        return fail(why, error, "%s", damage.text);
    }
    if (!found) {
        storage->newest = (struct snapshot_about){};
    }
    error = found ? reconcile_with(storage, n_damaged, why)
                  : reconcile_without(storage, n_damaged, why);
    if (n_damaged > 0 && error != OK) {
        reason_prefix(why, "%s", damage.text);
    }
    return error == OK && n_damaged > 0 ? remove_damaged(storage, n_damaged, why) : error;
}

/* --- reading --------------------------------------------------------------------------------- */

struct raft_snapshot *storage_snapshot_get(struct storage *storage)
{
    struct raft_snapshot *out;
    struct reason why;

    if (storage->newest.index == 0) {
        return NULL;
    }
    out = raft_calloc(1, sizeof *out);
    CHECK(out != NULL);
    out->index = storage->newest.index;
    out->term = storage->newest.term;
    out->configuration_index = storage->newest.configuration_index;
    out->bufs = raft_malloc(sizeof *out->bufs);
    CHECK(out->bufs != NULL);
    out->n_bufs = 1;
    snapshot_token_make(out->index, out->term, out->bufs);
    CHECK(configuration_decode(buffer_view(&storage->newest.configuration), &out->configuration,
                               &why) == OK);
    return out;
}

enum error storage_snapshot_open(struct storage *storage, uint64_t index, uint64_t term,
                                 struct snapshot_reader **out, struct reason *why)
{
    char path[PATH_MAX];

    snapshot_path(storage->snapshot_directory, "snapshot", index, term, path);
    return snapshot_reader_open(path, storage->cluster, out, why);
}

/* Checks that the machine could restore the snapshot. One that needs a newer version is not
 * damaged; its restore tells the operator to upgrade. */
static enum error check_content(const struct storage *storage, const char *path, uint64_t index,
                                struct reason *why)
{
    struct snapshot_reader *file;
    enum error error;

    if (storage->check_content == NULL) {
        return OK;
    }
    error = snapshot_reader_open(path, storage->cluster, &file, why);
    if (error == OK) {
        error = storage->check_content(index, snapshot_reader_read, file, why);
        snapshot_reader_close(file);
    }
    return error == ERROR_UNSUPPORTED ? OK : error;
}

/* If a node loads a snapshot whose hash is wrong, it appends a byte to the file and stops. The next
 * start then finds a byte after the trailer and skips the file, instead of failing in the same way
 * forever. */
void storage_snapshot_reject(struct storage *storage, uint64_t index, uint64_t term)
{
    char path[PATH_MAX];
    struct reason why;
    int fd;

    snapshot_path(storage->snapshot_directory, "snapshot", index, term, path);
    if (check_content(storage, path, index, &why) != ERROR_CORRUPT) {
        return;
    }
    /* A byte after the trailer makes every reader refuse the file, and destroys nothing in it. If a
     * power cut loses the byte, the restore fails again and repeats this. */
    fd = open(path, O_WRONLY | O_APPEND | O_NOFOLLOW | O_CLOEXEC);
    if (fd < 0 || write(fd, "", 1) != 1) {
        LOG_ERROR("cannot mark %s as damaged: %s", path, strerror(errno));
    }
    if (fd >= 0) {
        close(fd);
    }
}

/* --- our own --------------------------------------------------------------------------------- */

static void about_move(struct snapshot_about *to, struct snapshot_about *from)
{
    snapshot_about_release(to);
    *to = *from;
    *from = (struct snapshot_about){};
}

static void start_job(struct storage *storage, struct storage_snapshot *request,
                      storage_snapshot_cb cb, uv_work_cb work, uv_after_work_cb after)
{
    request->storage = storage;
    request->cb = cb;
    request->why.text[0] = '\0';
    request->damaged_index = storage_snapshot_is_damaged(storage) ? storage->newest.index : 0;
    request->damaged_term = storage->newest.term;
    storage->jobs++;
    CHECK(uv_queue_work(storage->loop, &request->work, work, after) == 0);
}

static void end_job(struct storage_snapshot *request)
{
    struct storage *storage = request->storage;

    snapshot_about_release(&request->about);
    request->cb(request, request->status, request->why.text);
    storage_job_done(storage);
}

/* Renames a finished file into place durably, and removes all but the last two. It runs in the
 * pool. Returns ERROR_NOT_FOUND if somebody deletes the files meanwhile, and stops the process for
 * any other failure. */
static enum error publish(struct storage_snapshot *request, const char *from)
{
    const char *directory = request->storage->snapshot_directory;
    struct reason *why = &request->why;
    char to[PATH_MAX];
    uint64_t previous = 0;
    enum error error;

    snapshot_path(directory, "snapshot", request->about.index, request->about.term, to);
    FAILPOINT("snapshot.before_rename");
    error = rename(from, to) == 0 ? OK : fail_errno(why, errno, "rename %s to %s", from, to);
    FAILPOINT("snapshot.after_rename");
    error = error != OK ? error : durable_sync_directory(directory, why);
    FAILPOINT("snapshot.before_prune");
    if (error == OK && request->damaged_index != 0 &&
        request->damaged_index < request->about.index) {
        /* A member keeps only its last two snapshots, so without this deletion it would keep the
         * damaged snapshot and discard the older, intact one. */
        snapshot_path(directory, "snapshot", request->damaged_index, request->damaged_term, to);
        (void)unlink(to);
    }
    error = error != OK ? error : snapshot_list_prune(directory, SNAPSHOTS_KEPT, &previous, why);
    if (error != OK && error != ERROR_NOT_FOUND) {
        fail_stop("%s", why->text);
    }
    /* Keep the entries that the previous snapshot needs to replace this one. */
    if (request->keep_from > previous + 1) {
        request->keep_from = previous + 1;
    }
    return error;
}

/* Write the content to a new file; ends the writer either way. */
static enum error write_content(struct storage_snapshot *request, const char *path)
{
    struct snapshot_writer writer;
    enum error error = snapshot_writer_open(&writer, path, request->storage->cluster,
                                            &request->about, &request->why);

    if (error == OK) {
        error = request->content.write(request->content.view, snapshot_writer_sink, &writer,
                                       &request->why);
        if (error != OK && writer.error == OK) {
            snapshot_writer_abort(&writer);
            return error;
        }
        error = snapshot_writer_finish(&writer, &request->about.content_size,
                                       &request->about.file_size, &request->why);
    }
    if (error != OK && error != ERROR_FULL && error != ERROR_NOT_FOUND) {
        fail_stop("snapshot %s: %s", path, request->why.text);
    }
    return error;
}

static void put_work(uv_work_t *work)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    char path[PATH_MAX];

    snapshot_path(request->storage->snapshot_directory, "writing", request->about.index,
                  request->about.term, path);
    request->status = write_content(request, path);
    if (request->status == OK) {
        request->status = publish(request, path);
    } else {
        unlink(path);
    }
}

static void put_after(uv_work_t *work, int status)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    struct storage *storage = request->storage;

    CHECK(status == 0);
    if (request->status == OK && request->about.index >= storage->newest.index) {
        storage->damaged_index = 0;
        about_move(&storage->newest, &request->about);
        storage_trim(storage, request->keep_from);
    }
    end_job(request);
}

void storage_snapshot_put(struct storage *storage, struct storage_snapshot *request,
                          unsigned trailing, const struct raft_snapshot *snapshot,
                          struct snapshot_content content, storage_snapshot_cb cb)
{
    struct raft_buffer encoded;

    PRE(storage->is_loaded && !storage->is_closing && snapshot->index > 0);
    request->about = (struct snapshot_about){.index = snapshot->index,
                                             .term = snapshot->term,
                                             .configuration_index = snapshot->configuration_index};
    buffer_init(&request->about.configuration, SNAPSHOT_CONFIGURATION_MAX);
    CHECK(raft_configuration_encode(&snapshot->configuration, &encoded) == 0);
    buffer_append(&request->about.configuration, bytes_of(encoded.base, encoded.len));
    raft_free(encoded.base);
    CHECK(buffer_status(&request->about.configuration) == OK);
    request->content = content;
    request->keep_from = snapshot->index > trailing ? snapshot->index - trailing + 1 : 0;
    start_job(storage, request, cb, put_work, put_after);
}

/* --- verifying the newest -------------------------------------------------------------------- */

static void verify_work(uv_work_t *work)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    const struct storage *storage = request->storage;
    struct snapshot_reader *file;
    char path[PATH_MAX];
    enum error error;

    snapshot_path(storage->snapshot_directory, "snapshot", request->about.index,
                  request->about.term, path);
    error = snapshot_reader_open(path, storage->cluster, &file, &request->why);
    if (error == OK) {
        error = snapshot_reader_verify(file, &request->why) == OK ? OK : ERROR_CORRUPT;
        snapshot_reader_close(file);
    }
    if (error == OK && request->checks_content) {
        error = check_content(storage, path, request->about.index, &request->why);
    }
    request->status = error == ERROR_FOREIGN ? ERROR_CORRUPT : error;
}

static void verify_after(uv_work_t *work, int status)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    struct storage *storage = request->storage;

    CHECK(status == 0);
    if (request->about.index != storage->newest.index) {
        request->status = ERROR_CANCELED; /* It was replaced meanwhile. */
    } else if (request->status == ERROR_CORRUPT) {
        storage->damaged_index = request->about.index;
    }
    end_job(request);
}

void storage_snapshot_verify(struct storage *storage, struct storage_snapshot *request,
                             bool checks_content, storage_snapshot_cb cb)
{
    PRE(!storage->is_closing && storage->newest.index > 0);
    request->about =
        (struct snapshot_about){.index = storage->newest.index, .term = storage->newest.term};
    request->checks_content = checks_content;
    start_job(storage, request, cb, verify_work, verify_after);
}

bool storage_snapshot_is_damaged(const struct storage *storage)
{
    return storage->damaged_index != 0 && storage->damaged_index == storage->newest.index;
}

bool storage_snapshot_is_lost(struct storage *storage)
{
    struct log_losses losses = log_thread_losses(&storage->log);

    return losses.is_base_lost && losses.base_index == storage->newest.index;
}

/* --- from a peer ----------------------------------------------------------------------------- */

static void incoming_path(const struct storage *storage, char path[PATH_MAX])
{
    snapshot_path(storage->snapshot_directory, "incoming", storage->incoming.index,
                  storage->incoming.term, path);
}

void storage_incoming_forget(struct storage *storage)
{
    struct incoming *incoming = &storage->incoming;
    char path[PATH_MAX];

    if (incoming->fd >= 0) {
        close(incoming->fd);
    }
    if (incoming->state != INCOMING_NONE) {
        incoming_path(storage, path);
        unlink(path);
    }
    snapshot_about_release(&incoming->about);
    *incoming = (struct incoming){.fd = -1};
}

void storage_incoming_drop(struct storage *storage)
{
    if (storage->incoming.state == INCOMING_CHECKING) {
        storage->incoming.is_dropped = true;
    } else if (storage->incoming.state != INCOMING_INSTALLING) {
        storage_incoming_forget(storage);
    }
}

void storage_incoming_drop_up_to(struct storage *storage, uint64_t index)
{
    if (storage->incoming.state == INCOMING_FINISHED && storage->incoming.index <= index) {
        storage_incoming_forget(storage);
    }
}

enum error storage_incoming_begin(struct storage *storage, uint64_t index, uint64_t term,
                                  struct reason *why)
{
    struct incoming *incoming = &storage->incoming;
    char path[PATH_MAX];

    PRE(index > 0 && !storage->is_closing);
    if (incoming->state == INCOMING_CHECKING || incoming->state == INCOMING_INSTALLING) {
        return fail(why, ERROR_BUSY, "another snapshot is being installed");
    }
    storage_incoming_forget(storage);
    incoming->index = index;
    incoming->term = term;
    incoming_path(storage, path);
    incoming->fd = open(path, O_RDWR | O_CREAT | O_EXCL | O_NOFOLLOW | O_CLOEXEC, 0600);
    if (incoming->fd < 0) {
        return fail_errno(why, errno, "create %s", path);
    }
    incoming->state = INCOMING_OPEN;
    return OK;
}

enum error storage_incoming_write(struct storage *storage, struct bytes piece, struct reason *why)
{
    struct incoming *incoming = &storage->incoming;
    enum error error;

    if (incoming->state != INCOMING_OPEN) {
        return fail(why, ERROR_CANCELED, "no snapshot is being received");
    }
    error = durable_write_at(incoming->fd, piece, incoming->size, why);
    incoming->size += piece.size;
    if (error != OK && error != ERROR_FULL) {
        fail_stop("incoming snapshot: %s", why == NULL ? error_text(error) : why->text);
    }
    if (error != OK) {
        storage_incoming_forget(storage);
    }
    return error;
}

static enum error check_incoming(struct storage_snapshot *request, const char *path)
{
    struct snapshot_name name = {.index = request->about.index, .term = request->about.term};
    enum error error;

    snapshot_about_release(&request->about);
    error = snapshot_check(path, request->storage->cluster, &name, &request->about, &request->why);
    /* An installation drops the log, so a snapshot that cannot be restored must not get so far. */
    return error == OK ? check_content(request->storage, path, name.index, &request->why) : error;
}

static void finish_work(uv_work_t *work)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    char path[PATH_MAX];

    if (request->status != OK) {
        return;
    }
    incoming_path(request->storage, path);
    FAILPOINT("incoming.before_sync");
    if (FAILPOINT_FAILS("incoming.sync") || fdatasync(request->storage->incoming.fd) != 0) {
        fail_stop("sync %s: %s", path, strerror(errno));
    }
    FAILPOINT("incoming.after_sync");
    request->status = check_incoming(request, path);
}

static void finish_after(uv_work_t *work, int status)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    struct storage *storage = request->storage;

    CHECK(status == 0);
    if (request->status == OK && storage->incoming.is_dropped) {
        request->status = ERROR_CANCELED;
    }
    if (request->status == OK) {
        storage->incoming.state = INCOMING_FINISHED;
        about_move(&storage->incoming.about, &request->about);
    } else if (storage->incoming.state == INCOMING_CHECKING) {
        storage_incoming_forget(storage);
    }
    end_job(request);
}

void storage_incoming_finish(struct storage *storage, struct storage_snapshot *request,
                             storage_snapshot_cb cb)
{
    PRE(!storage->is_closing && storage->incoming.state != INCOMING_CHECKING);
    request->status = storage->incoming.state == INCOMING_OPEN ? OK : ERROR_NOT_FOUND;
    request->about =
        (struct snapshot_about){.index = storage->incoming.index, .term = storage->incoming.term};
    if (request->status == OK) {
        storage->incoming.state = INCOMING_CHECKING;
    }
    start_job(storage, request, cb, finish_work, finish_after);
}

static void install_work(uv_work_t *work)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    char path[PATH_MAX];

    if (request->status == OK) {
        incoming_path(request->storage, path);
        FAILPOINT("install.before_publish");
        request->status = publish(request, path);
        FAILPOINT("install.after_publish");
    }
}

static void restart_done(struct log_request *log_request)
{
    struct incoming *incoming = container_of(log_request, struct incoming, restart);
    struct storage *storage = container_of(incoming, struct storage, incoming);
    struct storage_snapshot *request = incoming->request;

    FAILPOINT("install.after_restart");
    storage_trim(storage, storage->next_index);
    close(incoming->fd);
    *incoming = (struct incoming){.fd = -1};
    end_job(request);
}

static void install_after(uv_work_t *work, int status)
{
    struct storage_snapshot *request = container_of(work, struct storage_snapshot, work);
    struct storage *storage = request->storage;
    struct incoming *incoming = &storage->incoming;

    CHECK(status == 0);
    if (request->status != OK) {
        end_job(request);
        return;
    }
    about_move(&storage->newest, &incoming->about);
    storage->first_index = storage->next_index = storage->newest.index + 1;
    incoming->request = request;
    incoming->restart =
        (struct log_request){.kind = LOG_RESTART, .index = storage->next_index, .cb = restart_done};
    log_thread_queue(&storage->log, &incoming->restart);
}

void storage_snapshot_install(struct storage *storage, struct storage_snapshot *request,
                              const struct raft_snapshot *snapshot, storage_snapshot_cb cb)
{
    struct incoming *incoming = &storage->incoming;

    PRE(storage->is_loaded && !storage->is_closing);
    request->about = (struct snapshot_about){.index = snapshot->index, .term = snapshot->term};
    request->keep_from = 0;
    request->status = ERROR_NOT_FOUND;
    if (incoming->state == INCOMING_FINISHED && incoming->index == snapshot->index &&
        incoming->term == snapshot->term) {
        incoming->state = INCOMING_INSTALLING;
        request->status = OK;
    }
    if (storage_vote_is_durable(storage)) {
        start_job(storage, request, cb, install_work, install_after);
        return;
    }
    /* No snapshot on the disk may have a newer term than the vote file. */
    storage_write_vote(storage);
    request->cb = cb;
    storage->awaits_vote = request;
    storage->jobs++;
}

void storage_install_resume(struct storage *storage)
{
    struct storage_snapshot *request = storage->awaits_vote;

    if (request != NULL) {
        storage->awaits_vote = NULL;
        start_job(storage, request, request->cb, install_work, install_after);
        storage_job_done(storage);
    }
}
