#ifndef CLI_BACKUP_RESTORE_POINT_H
#define CLI_BACKUP_RESTORE_POINT_H

#include "base/error.h"
#include "cli/backup/backup_store.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* A restore point, which users know as a backup, is the state of a cluster at one moment, with the
 * content that it refers to. A backup store has several, which share their content:
 *
 * moments/<name>.state      the catalog (store/catalog/snapshot_stream.h)
 * moments/<name>.inventory  what it needs (store/catalog/machine/inventory.h), since version 0.9
 * moments/<name>.blobs      the digests of its content (cli/backup/blob_list.h)
 * moments/<name>.json       a description. It is written last, and makes the backup valid:
 * {"version": 1, "taken", "cluster", "program", "level", "blobs", "bytes",
 * "missing": [digest, ...], "ancestors" (store/catalog/backup/lineage.h)}, and if it leaves
 * content to the cluster's bucket: "without_bucket": {"blobs", "bytes", "good_until"}
 *
 * Names are the cluster's times, so they sort by age: "20261224T180000123Z". After a wrong clock
 * they do not. A backup that finds others with later names records them as "follows": [name, ...],
 * and counts as newer than they are. */

struct catalog;
struct command_row;

constexpr int RESTORE_POINT_NAME_MAX = 24;
#define RESTORE_POINTS          "moments/" /* The directory of their files. */
#define RESTORE_POINT_STATE     ".state"
#define RESTORE_POINT_INVENTORY ".inventory"
#define RESTORE_POINT_BLOBS     ".blobs"
#define RESTORE_POINT_ABOUT     ".json"
#define ABOUT_WITHOUT_BUCKET    "without_bucket"
#define ABOUT_FOLLOWS           "follows"

struct restore_point {
    char name[RESTORE_POINT_NAME_MAX];
    json_t *about; /* Its description; NULL: it is unreadable. */
};

struct restore_points {
    struct restore_point *items; /* Newest first. */
    size_t n;
    char unknown[RESTORE_POINT_NAME_MAX]; /* One of them that has a later format; "": none. */
};

/* List the complete backups. Call restore_points_release() in any case. */
enum error restore_points_list(struct backup_store *store, struct restore_points *out,
                               struct reason *why);
/* The same, and keeps their descriptions for restore_point_about_in(). Also call
 * backup_store_read_end() in any case. */
enum error restore_points_list_abouts(struct backup_store *store, struct restore_points *out,
                                      struct backup_store_batch *abouts, struct reason *why);
/* Like restore_points_list(), but ERROR_NOT_FOUND if there is none. */
enum error restore_points_list_some(struct backup_store *store, struct restore_points *out,
                                    struct reason *why);
void restore_points_release(struct restore_points *points);
/* Name a new backup of this time, differently from all the points. Returns those that it follows,
 * which the caller owns; NULL: none. */
json_t *restore_points_name_new(const struct restore_points *points, uint64_t time_ms,
                                char name[RESTORE_POINT_NAME_MAX]);
/* The position of the backup with this name; points->n: it is not there. */
size_t restore_points_position(const struct restore_points *points, const char *name);
/* Move a backup to an earlier position. The others keep their order. */
void restore_points_move_up(struct restore_points *points, size_t from, size_t to);

void restore_point_name(uint64_t wall_ms, char name[RESTORE_POINT_NAME_MAX]);
void restore_point_path(const char *name, const char *ending, char path[BACKUP_STORE_PATH_MAX]);
/* The content of the .json, which the caller releases (json_decref). ERROR_CORRUPT;
 * ERROR_UNSUPPORTED: a newer program wrote it. */
enum error restore_point_about(struct backup_store *store, const char *name, json_t **out,
                               struct reason *why);

enum restore_point_kind {
    RESTORE_POINT_COMPLETE,
    RESTORE_POINT_PARTIAL, /* It leaves content to the cluster's bucket. */
    RESTORE_POINT_EXPIRED  /* The same, and the bucket may have deleted some of it by now. */
};
/* The kind of the backup with this description, now; and its name: "complete". */
enum restore_point_kind restore_point_kind(const json_t *about);
const char *restore_point_kind_name(const json_t *about);
/* The time at which a partial backup expires, in milliseconds since 1970; 0: none, or unknown. */
uint64_t restore_point_good_until(const json_t *about);

/* Begin to read the files with this ending of the restore points [from, to) at once, because each
 * call of rclone takes a second. Archived files count as missing, so that one old backup does not
 * block all others. Return them with backup_store_read_end(). */
enum error restore_points_read_begin(struct backup_store *store,
                                     const struct restore_points *points, size_t from, size_t to,
                                     const char *ending, struct backup_store_batch *out,
                                     struct reason *why);
/* As restore_point_about() and restore_point_with_file(), for the files of a batch. */
enum error restore_point_about_in(const struct backup_store_batch *batch, const char *name,
                                  json_t **out, struct reason *why);
enum error restore_point_with_file_in(const struct backup_store_batch *batch, const char *name,
                                      const char *ending,
                                      enum error (*use)(void *data, int fd, struct reason *why),
                                      void *data, struct reason *why);

/* Reads a state file for struct restore_state (node/cluster/restore.h); data points to the
 * descriptor. */
enum error restore_point_read(void *data, void *out, size_t size, size_t *n);
/* The index of the state's last log entry. Rewinds the file. ERROR_CORRUPT. */
enum error restore_point_index(int fd, uint64_t *index, struct reason *why);

/* The state as a read-only catalog in a temporary directory. */
struct restore_point_state {
    struct catalog *catalog;
    /* Private. */
    const struct command_row **rows;
    char directory[PATH_MAX];
};

/* *out must be zeroed before; call restore_point_state_close() in any case. ERROR_CORRUPT: the
 * state is damaged; ERROR_UNSUPPORTED: a newer program wrote it. */
enum error restore_point_state_open_named(struct backup_store *store, const char *name,
                                          struct restore_point_state *out, struct reason *why);
void restore_point_state_close(struct restore_point_state *state);
/* Return error. For ERROR_CORRUPT and ERROR_UNSUPPORTED, let the reason give a remedy. */
enum error restore_point_refused(const char *name, enum error error, struct reason *why);

/* Call use with the open file of this backup and ending. ERROR_CORRUPT: the file is missing. */
enum error restore_point_with_file(struct backup_store *store, const char *name, const char *ending,
                                   enum error (*use)(void *data, int fd, struct reason *why),
                                   void *data, struct reason *why);

#endif
