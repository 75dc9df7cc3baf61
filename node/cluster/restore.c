#include "node/cluster/restore.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/cluster/damaged_member.h"
#include "node/cluster/data_path.h"
#include "node/cluster/data_state.h"
#include "node/cluster/init.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/level_file.h"
#include "raft/surviving_state.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/read.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <dirent.h>
#include <errno.h>
#include <stdlib.h>
#include <unistd.h>

/* Changes the catalog by commands, as the log would. The result is written as the snapshot that the
 * new log begins with. */

constexpr unsigned BATCH = 1000; /* Blobs in one command. */

/* --- the directory ---------------------------------------------------------------------------- */

/* Create the directory, or remove its files; it has no subdirectories. */
static enum error empty(const struct cluster_restore *restore, const char *name, struct reason *why)
{
    char path[DATA_PATH_SIZE];
    struct dirent *entry;
    enum error error;
    DIR *directory;

    data_path_join(restore->files.directory, name, path);
    error = durable_make_directory(path, why);
    if (error != OK) {
        return error;
    }
    directory = opendir(path);
    if (directory == NULL) {
        return fail_errno(why, errno, "open directory %s", path);
    }
    while ((entry = readdir(directory)) != NULL && error == OK) {
        if (strcmp(entry->d_name, ".") != 0 && strcmp(entry->d_name, "..") != 0 &&
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): it is open. */
            unlinkat(dirfd(directory), entry->d_name, 0) != 0) {
            error = fail_errno(why, errno, "remove %s/%.255s", path, entry->d_name);
        }
    }
    closedir(directory);
    return error;
}

enum error cluster_restore_check_directory(const char *directory, struct reason *why)
{
    struct data_state data_state;
    enum error error;

    data_state_read(directory, &data_state);
    error = data_state.kind == DATA_RESTORING ? OK : data_state_check_vacant(&data_state, "", why);
    return error != ERROR_EXISTS
               ? error
               : fail(why, error, "%s already contains a node: restore into an empty directory",
                      directory);
}

/* Lock the directory and mark it. Only content of an earlier try, or of a member that was given up,
 * stays. */
static enum error claim(struct cluster_restore *restore, struct reason *why)
{
    static const char *const names[] = {"log", "snapshots", "meta"};
    const char *directory = restore->files.directory;
    /* In a directory that does not belong to a node, not even the lock file is created. */
    enum error error = cluster_restore_check_directory(directory, why);

    error = error != OK && error != ERROR_EXISTS ? error : cluster_files_lock(&restore->files, why);
    error = error != OK ? error : cluster_restore_check_directory(directory, why);
    error = error != OK ? error : damaged_member_clear(directory, why);
    if (error == OK) {
        error = durable_write(directory, RESTORING_FILE, 0600,
                              BYTES_LITERAL("caisson backup restore\n"), why);
    }
    error = error != OK ? error : damaged_member_finish(directory, why);
    for (size_t i = 0; i < sizeof names / sizeof names[0] && error == OK; i++) {
        error = empty(restore, names[i], why);
    }
    return error;
}

/* --- the catalog ------------------------------------------------------------------------------ */

/* The program's commands, but with another meaning for the one that creates a cluster. */
static size_t fill_rows(struct cluster_restore *restore)
{
    size_t n = command_tables(restore->rows, COMMAND_ROWS_MAX);

    for (size_t i = 0; i < n; i++) {
        if (restore->rows[i]->kind == adoption_row.kind) {
            restore->rows[i] = &adoption_row;
        }
    }
    return n;
}

enum error cluster_restore_begin(struct cluster_restore *restore, const struct restore_state *state,
                                 struct reason *why)
{
    size_t n_rows = fill_rows(restore);
    char path[DATA_PATH_SIZE];
    enum error error = claim(restore, why);

    if (error == OK) {
        data_path_join(restore->files.directory, "meta", path);
        error = catalog_open(path, restore->rows, n_rows, &restore->catalog, why);
    }
    if (error == OK) {
        error = catalog_restore(restore->catalog, state->index, state->read, state->data, why);
    }
    if (error == OK) {
        restore->term = catalog_last_term(restore->catalog) + 1;
        error = blob_store_open(restore->files.directory, &restore->blobs, why);
    }
    return error;
}

/* Apply a command, and clear it. */
static enum error apply(struct cluster_restore *restore, struct buffer *command, struct reason *why)
{
    struct bytes view = buffer_view(command);
    const struct catalog_entry entry = {.index = catalog_applied_index(restore->catalog) + 1,
                                        .term = restore->term,
                                        .time_ms = clock_wall_ms(),
                                        .commands = &view,
                                        .n = 1};
    struct command_result result;
    struct buffer answer;
    enum error error;

    CHECK(buffer_status(command) == OK);
    buffer_init(&answer, RESULT_SIZE_MAX);
    catalog_apply(restore->catalog, &entry, &answer);
    error = command_result_read(buffer_view(&answer), &result);
    CHECK(error == OK);
    if (result.error != OK) {
        error = fail(why, result.error, "the backup's state cannot be loaded: %s", result.why.text);
    }
    buffer_release(&answer);
    memory_wipe(command->data, command->size);
    buffer_clear(command);
    return error;
}

static enum error adopt(struct cluster_restore *restore, struct reason *why)
{
    struct buffer ca_key, command;
    enum error error;

    buffer_init(&ca_key, CLUSTER_PEM_MAX);
    buffer_init(&command, COMMAND_SIZE_MAX);
    error = cluster_make_identity(&restore->files, &ca_key, why);
    if (error == OK) {
        cluster_pack_create(&restore->files, buffer_view(&ca_key), restore->admin_password,
                            LEVEL_FIRST, &command);
        error = apply(restore, &command, why);
    }
    if (ca_key.data != NULL) {
        memory_wipe(ca_key.data, ca_key.size);
    }
    buffer_release(&ca_key);
    buffer_release(&command);
    return error;
}

struct batch {
    struct digest digests[BATCH];
    bool needs_no_file[BATCH], has_object[BATCH];
    uint64_t sizes[BATCH];
    size_t n;
};

static void batch_fill(struct batch *batch, struct catalog_txn *txn, const struct digest *after)
{
    struct blob_record blob;
    struct digest digest;

    batch->n = 0;
    BLOB_FOR_EACH (digest, blob, txn, after) {
        batch->needs_no_file[batch->n] = blob.is_replaceable || blob.is_unfiled;
        batch->has_object[batch->n] = blob.has_object;
        batch->sizes[batch->n] = blob.size;
        batch->digests[batch->n++] = digest;
        if (batch->n == BATCH) {
            return;
        }
    }
}

/* Keep blobs that are here; returns the number of missing ones, except those that another registry,
 * the catalog or the bucket has. */
static size_t keep_present(struct cluster_restore *restore, struct batch *batch)
{
    size_t kept = 0, missing = 0, n = batch->n;

    for (size_t i = 0; i < n; i++) {
        if (blob_exists(restore->blobs, &batch->digests[i])) {
            batch->digests[kept++] = batch->digests[i];
        } else if (batch->has_object[i]) {
            restore->bytes_in_bucket += batch->sizes[i];
        } else {
            missing += !batch->needs_no_file[i];
        }
    }
    batch->n = kept;
    return missing;
}

/* Record the new node's content in the catalog. */
static enum error claim_content(struct cluster_restore *restore, uint64_t *n_missing,
                                struct reason *why)
{
    struct batch *batch = memory_zero(sizeof *batch);
    struct digest after = {};
    struct buffer command;
    enum error error = OK;
    bool goes_on = true;

    *n_missing = 0;
    buffer_init(&command, COMMAND_SIZE_MAX);
    while (goes_on && error == OK) {
        struct command_id id;
        struct catalog_txn txn;
        uint64_t as_of_ms;

        catalog_read(restore->catalog, &txn);
        batch_fill(batch, &txn, &after);
        as_of_ms = catalog_last_stamp(&txn);
        catalog_read_end(&txn);
        goes_on = batch->n == BATCH;
        if (batch->n > 0) {
            after = batch->digests[batch->n - 1];
            *n_missing += keep_present(restore, batch);
        }
        if (batch->n > 0) {
            command_id_make(&id);
            command_blob_holders(&command, &id, restore->files.identity.member, batch->digests,
                                 batch->n, true, as_of_ms);
            error = apply(restore, &command, why);
        }
    }
    buffer_release(&command);
    free(batch);
    return error;
}

/* --- the end ---------------------------------------------------------------------------------- */

static enum error write_log(const struct cluster_restore *restore, struct reason *why)
{
    const struct surviving_state_founder founder = {.directory = restore->files.directory,
                                                    .cluster = restore->files.identity.cluster,
                                                    .id = restore->files.identity.member,
                                                    .address = restore->files.identity.raft_address,
                                                    .machine = catalog_machine(restore->catalog),
                                                    .term = restore->term};

    return surviving_state_bootstrap(&founder, why);
}

static void close_stores(struct cluster_restore *restore)
{
    if (restore->catalog != NULL) {
        catalog_close(restore->catalog);
        restore->catalog = NULL;
    }
    if (restore->blobs != NULL) {
        blob_store_close(restore->blobs);
        restore->blobs = NULL;
    }
}

static enum error remove_mark(const struct cluster_restore *restore, struct reason *why)
{
    char path[DATA_PATH_SIZE];

    data_path_join(restore->files.directory, RESTORING_FILE, path);
    if (unlink(path) != 0 && errno != ENOENT) {
        return fail_errno(why, errno, "remove %s", path);
    }
    return durable_sync_directory(restore->files.directory, why);
}

enum error cluster_restore_finish(struct cluster_restore *restore, uint64_t *n_missing,
                                  struct reason *why)
{
    enum error error = adopt(restore, why);

    if (error == OK) {
        struct catalog_txn txn;

        catalog_read(restore->catalog, &txn);
        restore->paused_webhooks = webhooks_count_recovered(&txn);
        restore->has_bucket = catalog_has_bucket(&txn);
        catalog_read_end(&txn);
        error = claim_content(restore, n_missing, why);
    }
    if (error == OK) {
        level_file_update(restore->files.directory, restore->catalog, &(unsigned){0});
        error = write_log(restore, why);
    }
    close_stores(restore);
    if (error == OK) {
        restore->files.is_restored = true;
        error = cluster_files_create(&restore->files, BYTES_NONE, why);
    }
    if (error == OK) {
        error = cluster_add_labels(&restore->files, why);
    }
    if (error == OK) {
        error = cluster_add_token(&restore->files, restore->token_ttl_ms, restore->token, why);
    }
    return error == OK ? remove_mark(restore, why) : error;
}

void cluster_restore_release(struct cluster_restore *restore)
{
    close_stores(restore);
    cluster_files_release(&restore->files);
}
