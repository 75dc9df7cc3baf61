#include "cli/backup/restore_point.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/backup/scratch.h"
#include "cli/quantity.h"
#include "node/core/control/command_tables.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/machine/catalog_restore.h"
#include "store/catalog/machine/catalog_snapshot.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t ABOUT_MAX = 16 << 20;
constexpr int ABOUT_VERSION = 1;

/* --- names ------------------------------------------------------------------------------------ */

/* 2026-12-24T18:00:00.123Z becomes 20261224T180000123Z. */
void restore_point_name(uint64_t wall_ms, char name[RESTORE_POINT_NAME_MAX])
{
    char text[CLOCK_TEXT_MAX];
    size_t n = 0;

    clock_format(wall_ms, text);
    for (const char *at = text; *at != '\0' && n < RESTORE_POINT_NAME_MAX - 1; at++) {
        if (*at != '-' && *at != ':' && *at != '.') {
            name[n++] = *at;
        }
    }
    name[n] = '\0';
}

void restore_point_path(const char *name, const char *ending, char path[BACKUP_STORE_PATH_MAX])
{
    snprintf(path, BACKUP_STORE_PATH_MAX, RESTORE_POINTS "%.*s%s", RESTORE_POINT_NAME_MAX, name,
             ending);
}

static void list_visit(void *data, const char *path, uint64_t size)
{
    struct restore_points *points = data;
    const char *name = path + sizeof RESTORE_POINTS - 1;
    size_t length = strlen(name), ending = sizeof RESTORE_POINT_ABOUT - 1;

    (void)size;
    if (length <= ending || length - ending >= RESTORE_POINT_NAME_MAX ||
        strcmp(name + length - ending, RESTORE_POINT_ABOUT) != 0) {
        return;
    }
    points->items = memory_resize_array(points->items, points->n + 1, sizeof *points->items);
    points->items[points->n] = (struct restore_point){.about = NULL};
    memcpy(points->items[points->n++].name, name, length - ending);
}

static int compare_newest(const void *a, const void *b)
{
    const struct restore_point *x = a, *y = b;

    return strcmp(y->name, x->name);
}

void restore_points_move_up(struct restore_points *points, size_t from, size_t to)
{
    struct restore_point point;

    PRE(to <= from && from < points->n);
    point = points->items[from];
    memmove(points->items + to + 1, points->items + to, (from - to) * sizeof point);
    points->items[to] = point;
}

/* Read the descriptions from the highest name to the lowest, and put each backup before all that it
 * follows. Those have higher names, so they are in their order already. */
static void put_in_order(struct restore_points *points, const struct backup_store_batch *batch)
{
    for (size_t i = 0; i < points->n; i++) {
        struct restore_point *point = &points->items[i];
        struct reason ignored;
        const json_t *follows;
        size_t to = 0;

        if (restore_point_about_in(batch, point->name, &point->about, &ignored) ==
            ERROR_UNSUPPORTED) {
            memcpy(points->unknown, point->name, sizeof points->unknown);
        }
        follows = json_object_get(point->about, ABOUT_FOLLOWS);
        while (to < i && !json_list_has(follows, bytes_of_string(points->items[to].name))) {
            to++;
        }
        restore_points_move_up(points, i, to);
    }
}

enum error restore_points_list_abouts(struct backup_store *store, struct restore_points *out,
                                      struct backup_store_batch *abouts, struct reason *why)
{
    enum error error;

    *out = (struct restore_points){};
    *abouts = (struct backup_store_batch){.is_copy = false};
    error = backup_store_list(store, "moments", list_visit, out, why);
    if (error != OK || out->n == 0) {
        return error;
    }
    qsort(out->items, out->n, sizeof *out->items, compare_newest);
    error = restore_points_read_begin(store, out, 0, out->n, RESTORE_POINT_ABOUT, abouts, why);
    if (error == OK) {
        put_in_order(out, abouts);
    }
    return error;
}

enum error restore_points_list(struct backup_store *store, struct restore_points *out,
                               struct reason *why)
{
    struct backup_store_batch abouts;
    enum error error = restore_points_list_abouts(store, out, &abouts, why);

    backup_store_read_end(&abouts);
    return error;
}

enum error restore_points_list_some(struct backup_store *store, struct restore_points *out,
                                    struct reason *why)
{
    enum error error = restore_points_list(store, out, why);

    return error == OK && out->n == 0 ? fail(why, ERROR_NOT_FOUND, "there is no complete backup")
                                      : error;
}

size_t restore_points_position(const struct restore_points *points, const char *name)
{
    size_t i = 0;

    while (i < points->n && strcmp(points->items[i].name, name) != 0) {
        i++;
    }
    return i;
}

json_t *restore_points_name_new(const struct restore_points *points, uint64_t time_ms,
                                char name[RESTORE_POINT_NAME_MAX])
{
    json_t *follows = NULL;

    do {
        restore_point_name(time_ms++, name);
    } while (restore_points_position(points, name) < points->n);
    for (size_t i = 0; i < points->n; i++) {
        if (strcmp(points->items[i].name, name) > 0) {
            follows = follows != NULL ? follows : json_array();
            json_array_append_new(follows, json_string(points->items[i].name));
        }
    }
    return follows;
}

void restore_points_release(struct restore_points *points)
{
    for (size_t i = 0; i < points->n; i++) {
        json_decref(points->items[i].about);
    }
    free(points->items);
    *points = (struct restore_points){};
}

/* --- kinds ------------------------------------------------------------------------------------ */

uint64_t restore_point_good_until(const json_t *about)
{
    return cli_time_of(json_object_get(json_object_get(about, ABOUT_WITHOUT_BUCKET), "good_until"));
}

enum restore_point_kind restore_point_kind(const json_t *about)
{
    const json_t *left_out = json_object_get(about, ABOUT_WITHOUT_BUCKET);

    if (left_out == NULL) {
        return RESTORE_POINT_COMPLETE;
    }
    /* A backup that found the bucket empty needs nothing of it. */
    return json_member_int(left_out, "blobs", 1) == 0 ||
                   clock_wall_ms() < restore_point_good_until(about)
               ? RESTORE_POINT_PARTIAL
               : RESTORE_POINT_EXPIRED;
}

const char *restore_point_kind_name(const json_t *about)
{
    static const char *const names[] = {[RESTORE_POINT_COMPLETE] = "complete",
                                        [RESTORE_POINT_PARTIAL] = "partial",
                                        [RESTORE_POINT_EXPIRED] = "expired"};

    return names[restore_point_kind(about)];
}

/* --- files ------------------------------------------------------------------------------------ */

enum error restore_points_read_begin(struct backup_store *store,
                                     const struct restore_points *points, size_t from, size_t to,
                                     const char *ending, struct backup_store_batch *out,
                                     struct reason *why)
{
    char (*paths)[BACKUP_STORE_PATH_MAX] = memory_alloc_array(to - from, sizeof *paths);
    enum error error;

    for (size_t i = from; i < to; i++) {
        restore_point_path(points->items[i].name, ending, paths[i - from]);
    }
    error = backup_store_read_begin(store, (const char (*)[BACKUP_STORE_PATH_MAX])paths, to - from,
                                    ARCHIVED_IS_MISSING, out, why);
    free(paths);
    return error;
}

static enum error read_begin(struct backup_store *store, const char *name, const char *ending,
                             struct backup_store_batch *out, struct reason *why)
{
    char paths[1][BACKUP_STORE_PATH_MAX];

    restore_point_path(name, ending, paths[0]);
    return backup_store_read_begin(store, (const char (*)[BACKUP_STORE_PATH_MAX])paths, 1,
                                   ARCHIVED_FAILS, out, why);
}

static enum error lent_path(const struct backup_store_batch *batch, const char *name,
                            const char *ending, char path[PATH_MAX], struct reason *why)
{
    char file[BACKUP_STORE_PATH_MAX];

    restore_point_path(name, ending, file);
    return snprintf(path, PATH_MAX, "%s/%s", batch->directory, file) < PATH_MAX
               ? OK
               : fail(why, ERROR_INVALID, "the path of the backup is too long");
}

enum error restore_point_about_in(const struct backup_store_batch *batch, const char *name,
                                  json_t **out, struct reason *why)
{
    struct buffer text;
    char path[PATH_MAX];
    enum error error = lent_path(batch, name, RESTORE_POINT_ABOUT, path, why);

    *out = NULL;
    if (error != OK) {
        return error;
    }
    error = durable_read("", path, ABOUT_MAX, &text, why);
    if (error == OK) {
        error = json_parse_foreign(buffer_view(&text), ABOUT_MAX, ABOUT_MAX, out, why);
    }
    buffer_release(&text);
    if (error == OK && json_member_int(*out, "version", 0) != ABOUT_VERSION) {
        error = fail(why, ERROR_UNSUPPORTED,
                     "backup %s is from a newer version of Caisson: restore it with that version",
                     name);
        json_decref(*out);
        *out = NULL;
    } else if (error != OK && error != ERROR_DENIED) {
        error = fail(why, ERROR_CORRUPT, "moments/%s" RESTORE_POINT_ABOUT " is damaged", name);
    }
    return error;
}

enum error restore_point_about(struct backup_store *store, const char *name, json_t **out,
                               struct reason *why)
{
    struct backup_store_batch batch;
    enum error error = read_begin(store, name, RESTORE_POINT_ABOUT, &batch, why);

    *out = NULL;
    if (error == OK) {
        error = restore_point_about_in(&batch, name, out, why);
        backup_store_read_end(&batch);
    }
    return error;
}

enum error restore_point_with_file_in(const struct backup_store_batch *batch, const char *name,
                                      const char *ending,
                                      enum error (*use)(void *data, int fd, struct reason *why),
                                      void *data, struct reason *why)
{
    char path[PATH_MAX];
    enum error error = lent_path(batch, name, ending, path, why);
    int fd;

    if (error != OK) {
        return error;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        error = errno == ENOENT ? fail(why, ERROR_CORRUPT, "moments/%s%s is missing", name, ending)
                                : fail_errno(why, errno, "%s", path);
    } else {
        error = use(data, fd, why);
        close(fd);
    }
    return error;
}

enum error restore_point_with_file(struct backup_store *store, const char *name, const char *ending,
                                   enum error (*use)(void *data, int fd, struct reason *why),
                                   void *data, struct reason *why)
{
    struct backup_store_batch batch;
    enum error error = read_begin(store, name, ending, &batch, why);

    if (error == OK) {
        error = restore_point_with_file_in(&batch, name, ending, use, data, why);
        backup_store_read_end(&batch);
    }
    return error;
}

/* --- the state -------------------------------------------------------------------------------- */

enum error restore_point_read(void *data, void *out, size_t size, size_t *n)
{
    const int *fd = data;
    ssize_t got;

    do {
        got = read(*fd, out, size);
    } while (got < 0 && errno == EINTR);
    *n = got < 0 ? 0 : (size_t)got;
    return got < 0 ? ERROR_IO : OK;
}

enum error restore_point_index(int fd, uint64_t *index, struct reason *why)
{
    uint8_t head[SNAPSHOT_HEAD_MAX];
    size_t n;
    enum error error = durable_read_at(fd, head, sizeof head, 0, &n, why);

    if (error == OK &&
        (catalog_snapshot_index(bytes_of(head, n), index) != OK || lseek(fd, 0, SEEK_SET) != 0)) {
        error = fail(why, ERROR_CORRUPT, "the header of the backup's metadata snapshot is damaged");
    }
    return error;
}

static enum error open_state(void *data, int fd, struct reason *why)
{
    struct restore_point_state *out = data;
    uint64_t index = 0;
    size_t n_rows;
    enum error error = restore_point_index(fd, &index, why);

    out->rows = memory_alloc_array(COMMAND_ROWS_MAX, sizeof *out->rows);
    n_rows = command_tables(out->rows, COMMAND_ROWS_MAX);
    if (error == OK) {
        error = scratch_make(out->directory, why);
    }
    if (error == OK) {
        error = catalog_open(out->directory, out->rows, n_rows, &out->catalog, why);
    }
    return error == OK ? catalog_restore(out->catalog, index, restore_point_read, &fd, why) : error;
}

enum error restore_point_state_open_named(struct backup_store *store, const char *name,
                                          struct restore_point_state *out, struct reason *why)
{
    return restore_point_refused(
        name, restore_point_with_file(store, name, RESTORE_POINT_STATE, open_state, out, why), why);
}

enum error restore_point_refused(const char *name, enum error error, struct reason *why)
{
    const struct reason found = *why;

    if (error == ERROR_UNSUPPORTED) {
        return fail(why, error,
                    "backup %s is from a cluster of a newer version of Caisson: use that version "
                    "for this command (%s)",
                    name, found.text);
    }
    return error != ERROR_CORRUPT ? error
                                  : fail(why, error,
                                         "backup %s is damaged: choose an earlier one with "
                                         "--backup; `caisson backup list` shows them (%s)",
                                         name, found.text);
}

void restore_point_state_close(struct restore_point_state *state)
{
    if (state->catalog != NULL) {
        catalog_close(state->catalog);
    }
    scratch_remove(state->directory);
    free(state->rows);
    *state = (struct restore_point_state){.catalog = NULL};
}
