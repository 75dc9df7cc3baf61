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
#include "cli/report.h"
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

#define ABOUT_MAX     ((size_t)16 << 20)
#define ABOUT_VERSION 1
#define AHEAD_MS      (UINT64_C(3600) * 1000)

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
    points->names = memory_resize(points->names, (points->n + 1) * sizeof *points->names);
    memcpy(points->names[points->n], name, length - ending);
    points->names[points->n++][length - ending] = '\0';
}

static int compare_newest(const void *a, const void *b)
{
    return strcmp(b, a);
}

/* Move a name to an earlier position. */
static void move_up(struct restore_points *points, size_t from, size_t to)
{
    char name[RESTORE_POINT_NAME_MAX];

    memcpy(name, points->names[from], sizeof name);
    memmove(points->names + to + 1, points->names + to, (from - to) * sizeof name);
    memcpy(points->names[to], name, sizeof name);
}

/* Go through the backups from the highest name to the lowest, and put each before all that it
 * follows. Those have higher names, so they are in their order already. */
static void put_in_order(struct restore_points *points, const struct backup_store_batch *batch)
{
    for (size_t i = 0; i < points->n; i++) {
        struct reason ignored;
        json_t *about = NULL;
        const json_t *follows;
        size_t to = 0;

        if (restore_point_about_in(batch, points->names[i], &about, &ignored) ==
            ERROR_UNSUPPORTED) {
            memcpy(points->unknown, points->names[i], sizeof points->unknown);
        }
        follows = json_object_get(about, ABOUT_FOLLOWS);
        while (to < i && !json_list_has(follows, bytes_of_string(points->names[to]))) {
            to++;
        }
        move_up(points, i, to);
        json_decref(about);
    }
}

enum error restore_points_list(struct backup_store *store, struct restore_points *out,
                               struct reason *why)
{
    struct backup_store_batch batch;
    enum error error;

    *out = (struct restore_points){0};
    error = backup_store_list(store, "moments", list_visit, out, why);
    if (error != OK || out->n == 0) {
        return error;
    }
    qsort(out->names, out->n, sizeof *out->names, compare_newest);
    error = restore_points_read_begin(store, out, 0, out->n, RESTORE_POINT_ABOUT, &batch, why);
    if (error == OK) {
        put_in_order(out, &batch);
        backup_store_read_end(&batch);
    }
    return error;
}

/* The position of the name; points->n: it is not there. */
static size_t position_of(const struct restore_points *points, const char *name)
{
    size_t i = 0;

    while (i < points->n && strcmp(points->names[i], name) != 0) {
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
    } while (position_of(points, name) < points->n);
    for (size_t i = 0; i < points->n; i++) {
        if (strcmp(points->names[i], name) > 0) {
            follows = follows != NULL ? follows : json_array();
            json_array_append_new(follows, json_string(points->names[i]));
        }
    }
    return follows;
}

void restore_points_put_first(struct restore_points *points, const char *name)
{
    size_t i = position_of(points, name);

    if (i < points->n) {
        move_up(points, i, 0);
    }
}

void restore_points_release(struct restore_points *points)
{
    free(points->names);
    *points = (struct restore_points){0};
}

/* This machine's clock may be the wrong one, so it does not change the choice. */
static void warn_if_ahead(const char *name)
{
    char limit[RESTORE_POINT_NAME_MAX];

    restore_point_name(clock_wall_ms() + AHEAD_MS, limit);
    if (strcmp(name, limit) > 0) {
        cli_note("backup %s counts as the newest, but it is dated in the future by this machine's "
                 "clock: check `caisson backup list`",
                 name);
    }
}

enum error restore_point_find(struct backup_store *store, const char *wanted,
                              char name[RESTORE_POINT_NAME_MAX], struct reason *why)
{
    struct restore_points points;
    enum error error = restore_points_list(store, &points, why);
    size_t n = 0;

    for (size_t i = 0; error == OK && i < points.n && (wanted != NULL || i == 0); i++) {
        if (wanted == NULL ||
            (wanted[0] != '\0' && strncmp(points.names[i], wanted, strlen(wanted)) == 0)) {
            memcpy(name, points.names[i], RESTORE_POINT_NAME_MAX);
            n++;
        }
    }
    if (error == OK && points.n == 0) {
        error = fail(why, ERROR_NOT_FOUND, "there is no complete backup");
    } else if (error == OK && n == 0) {
        error = fail(why, ERROR_NOT_FOUND, "there is no backup %.40s: see `caisson backup list`",
                     wanted);
    } else if (error == OK && n > 1) {
        error = fail(why, ERROR_INVALID, "%.40s matches several backups: see `caisson backup list`",
                     wanted);
    } else if (error == OK && wanted == NULL) {
        warn_if_ahead(name);
    }
    restore_points_release(&points);
    return error;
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
    char(*paths)[BACKUP_STORE_PATH_MAX] = memory_alloc((to - from) * sizeof *paths);
    enum error error;

    for (size_t i = from; i < to; i++) {
        restore_point_path(points->names[i], ending, paths[i - from]);
    }
    error = backup_store_read_begin(store, (const char(*)[BACKUP_STORE_PATH_MAX])paths, to - from,
                                    out, why);
    free(paths);
    return error;
}

static enum error read_begin(struct backup_store *store, const char *name, const char *ending,
                             struct backup_store_batch *out, struct reason *why)
{
    char paths[1][BACKUP_STORE_PATH_MAX];

    restore_point_path(name, ending, paths[0]);
    return backup_store_read_begin(store, (const char(*)[BACKUP_STORE_PATH_MAX])paths, 1, out, why);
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
    } else if (error != OK) {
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

/* One whose description cannot be read counts as complete. */
static bool lacks_bucket(const struct backup_store_batch *batch, const char *name)
{
    struct reason ignored;
    json_t *about = NULL;
    bool lacks = restore_point_about_in(batch, name, &about, &ignored) == OK &&
                 json_object_get(about, ABOUT_WITHOUT_BUCKET) != NULL;

    json_decref(about);
    return lacks;
}

enum error restore_points_keep(struct backup_store *store, struct restore_points *points,
                               bool is_without_bucket, uint64_t n_kept, size_t *n_staying,
                               struct reason *why)
{
    struct backup_store_batch batch;
    uint64_t n_of_kind = 0;
    enum error error;
    size_t n = 0;

    *n_staying = points->n;
    if (points->n <= n_kept) {
        return OK;
    }
    error =
        restore_points_read_begin(store, points, 0, points->n, RESTORE_POINT_ABOUT, &batch, why);
    if (error != OK) {
        return error;
    }
    for (size_t i = 0; i < points->n; i++) {
        if (lacks_bucket(&batch, points->names[i]) != is_without_bucket || ++n_of_kind <= n_kept) {
            move_up(points, i, n++);
        }
    }
    backup_store_read_end(&batch);
    *n_staying = n;
    return OK;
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

enum error restore_point_state_open(int fd, struct restore_point_state *out, struct reason *why)
{
    uint64_t index = 0;
    size_t n_rows;
    enum error error = restore_point_index(fd, &index, why);

    out->rows = memory_alloc(COMMAND_ROWS_MAX * sizeof *out->rows);
    n_rows = command_tables(out->rows, COMMAND_ROWS_MAX);
    if (error == OK) {
        error = scratch_make(out->directory, why);
    }
    if (error == OK) {
        error = catalog_open(out->directory, out->rows, n_rows, &out->catalog, why);
    }
    return error == OK ? catalog_restore(out->catalog, index, restore_point_read, &fd, why) : error;
}

static enum error open_state(void *data, int fd, struct reason *why)
{
    return restore_point_state_open(fd, data, why);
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
