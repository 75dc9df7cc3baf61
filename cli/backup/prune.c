#include "cli/backup/prune.h"

#include "base/digest_set.h"
#include "base/grow.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/blob_list.h"
#include "cli/backup/contents.h"
#include "cli/backup/notes.h"
#include "cli/backup/restore_point.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned BATCH_LISTS = 8; /* Batches may be copies: 33 bytes for each digest. */

struct pruning {
    struct prune_order *order;
    struct restore_points points; /* The first n_kept are kept. */
    size_t n_kept;
    struct digest_set needed;
    char (*paths)[BACKUP_STORE_PATH_MAX]; /* Files to remove. */
    size_t n, capacity;
};

static void add_path(struct pruning *pruning, const char *path)
{
    pruning->paths =
        array_grow(pruning->paths, pruning->n, &pruning->capacity, sizeof *pruning->paths);
    snprintf(pruning->paths[pruning->n++], BACKUP_STORE_PATH_MAX, "%s", path);
}

static bool is_kept(const struct pruning *pruning, const char *path)
{
    const char *name = path + sizeof RESTORE_POINTS - 1;
    size_t length = strcspn(name, ".");

    for (size_t i = 0; i < pruning->n_kept; i++) {
        if (strlen(pruning->points.items[i].name) == length &&
            strncmp(pruning->points.items[i].name, name, length) == 0) {
            return true;
        }
    }
    return false;
}

/* Select the files of all other restore points, including states of interrupted backups. */
static void visit_restore_point(void *data, const char *path, uint64_t size)
{
    struct pruning *pruning = data;

    if (!is_kept(pruning, path)) {
        add_path(pruning, path);
        pruning->order->bytes += size;
    }
}

static void visit_blob(void *data, const char *path, uint64_t size)
{
    struct pruning *pruning = data;
    struct digest digest;

    if (content_path_digest(path, &digest) && !digest_set_has(&pruning->needed, &digest)) {
        add_path(pruning, path);
        pruning->order->bytes += size;
        pruning->order->n_blobs++;
    }
}

static enum error take_list(void *data, int fd, struct reason *why)
{
    return blob_list_read(fd, data, why);
}

/* Read the digests from the state itself, which takes longer. */
static enum error take_state(struct backup_store *store, const char *name,
                             struct digest_set *needed, struct reason *why)
{
    struct restore_point_state state = {.catalog = NULL};
    struct contents contents;
    enum error error = restore_point_state_open_named(store, name, &state, why);

    if (error == OK) {
        contents_of(state.catalog, CONTENTS_ALL, &contents);
        for (size_t i = 0; i < contents.n; i++) {
            digest_set_add(needed, &contents.items[i].digest);
        }
        contents_release(&contents);
    }
    restore_point_state_close(&state);
    return error;
}

/* Read the lists of some restore points in one batch. */
static enum error take_lists(struct backup_store *store, struct pruning *pruning, size_t from,
                             size_t to, struct reason *why)
{
    struct backup_store_batch batch;
    enum error error = restore_points_read_begin(store, &pruning->points, from, to,
                                                 RESTORE_POINT_BLOBS, &batch, why);

    if (error != OK) {
        return error;
    }
    for (size_t i = from; i < to && error == OK; i++) {
        const char *name = pruning->points.items[i].name;

        error = restore_point_with_file_in(&batch, name, RESTORE_POINT_BLOBS, take_list,
                                           &pruning->needed, why);
        if (error == ERROR_CORRUPT) {
            error = take_state(store, name, &pruning->needed, why);
        }
        if (error == ERROR_CORRUPT) {
            error = fail(why, error, "backup %s is damaged: remove its files in moments/", name);
        }
    }
    backup_store_read_end(&batch);
    return error;
}

static enum error gather_needed(struct backup_store *store, struct pruning *pruning,
                                struct reason *why)
{
    enum error error = OK;

    if (pruning->points.unknown[0] != '\0') {
        return fail(why, ERROR_UNSUPPORTED,
                    "backup %s is from a newer version of Caisson, so only that version can tell "
                    "which content is still needed",
                    pruning->points.unknown);
    }
    for (size_t i = 0; i < pruning->n_kept && error == OK; i += BATCH_LISTS) {
        size_t left = pruning->n_kept - i;

        error = take_lists(store, pruning, i, i + (left < BATCH_LISTS ? left : BATCH_LISTS), why);
    }
    return error;
}

static enum error remove_paths(struct backup_store *store, struct pruning *pruning,
                               struct reason *why)
{
    size_t n = pruning->n;

    pruning->n = 0;
    return n == 0 || pruning->order->is_dry_run
               ? OK
               : backup_store_remove(store, (const char (*)[BACKUP_STORE_PATH_MAX])pruning->paths,
                                     n, why);
}

/* The descriptions go first, and for good, so that after a crash no listed backup lacks a file. */
static enum error remove_all(struct backup_store *store, struct pruning *pruning,
                             struct reason *why)
{
    char path[BACKUP_STORE_PATH_MAX];
    enum error error;

    for (size_t i = pruning->n_kept; i < pruning->points.n; i++) {
        restore_point_path(pruning->points.items[i].name, RESTORE_POINT_ABOUT, path);
        add_path(pruning, path);
    }
    error = remove_paths(store, pruning, why);
    if (error == OK && !pruning->order->is_dry_run) {
        error = backup_store_settle(store, why);
    }
    error = error != OK ? error
                        : backup_store_list(store, "moments", visit_restore_point, pruning, why);
    error = error != OK ? error : backup_store_list(store, "blobs", visit_blob, pruning, why);
    return error != OK ? error : remove_paths(store, pruning, why);
}

/* Put the backups that stay first. */
static enum error choose(struct backup_store *store, struct pruning *pruning, struct reason *why)
{
    const struct prune_order *order = pruning->order;
    struct restore_points *points = &pruning->points;
    size_t at = restore_points_position(points, order->name != NULL ? order->name : order->made);

    if (order->name == NULL) {
        if (at < points->n) {
            restore_points_move_up(points, at, 0);
        }
        return choice_keep(store, points, &order->keep, &pruning->n_kept, why);
    }
    if (at == points->n) {
        return fail(why, ERROR_NOT_FOUND, "there is no backup %s", order->name);
    }
    pruning->n_kept = points->n - 1;
    for (size_t i = at; i < pruning->n_kept; i++) {
        restore_points_move_up(points, i + 1, i);
    }
    return OK;
}

enum error prune(struct backup_store *store, struct prune_order *order, struct reason *why)
{
    struct pruning pruning = {.order = order};
    struct note note = {""};
    enum error error = order->is_dry_run ? OK : note_leave(store, NOTE_REMOVING, &note, why);

    if (error != OK) {
        return error;
    }
    error = restore_points_list(store, &pruning.points, why);
    error = error != OK ? error : choose(store, &pruning, why);
    order->n_left = pruning.n_kept;
    if (error == OK && pruning.n_kept < pruning.points.n) {
        error = gather_needed(store, &pruning, why);
        error = error != OK ? error : remove_all(store, &pruning, why);
    }
    note_take_back(store, &note);
    restore_points_release(&pruning.points);
    digest_set_release(&pruning.needed);
    free(pruning.paths);
    return error;
}
