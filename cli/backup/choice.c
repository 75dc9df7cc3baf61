#include "cli/backup/choice.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/report.h"
#include "store/catalog/backup/lineage.h"

#include <stdlib.h>
#include <string.h>

constexpr uint64_t AHEAD_MS = 3600 * 1000;
constexpr unsigned ID_PREFIX_MIN = 8; /* Fewer digits would too often be a mistyped date. */
constexpr unsigned TOLD_MAX = 4;      /* Clusters in one message. */
constexpr uint64_t INDEX_UNKNOWN = UINT64_MAX;

/* A cluster that has backups in the backup store. */
struct owner {
    struct lineage lineage;
    char newest[RESTORE_POINT_NAME_MAX];
    uint64_t index; /* The log index of that backup's state. No lineage includes INDEX_UNKNOWN. */
};

struct owners {
    struct owner *items; /* By their newest backups, newest first. */
    size_t n;
};

/* --- clusters --------------------------------------------------------------------------------- */

/* The only test of whether two clusters are related. It is true for a cluster and itself. */
static bool succeeds(const struct lineage *lineage, const struct owner *earlier)
{
    return lineage_includes(lineage, earlier->lineage.cluster, earlier->index);
}

/* NULL: it is not listed yet, or the backup's description is unreadable. */
static struct owner *owner_of(const struct owners *owners, const struct restore_point *point)
{
    struct bytes cluster = json_member_bytes(point->about, "cluster");

    for (size_t i = 0; i < owners->n; i++) {
        if (bytes_equal_string(cluster, owners->items[i].lineage.cluster)) {
            return &owners->items[i];
        }
    }
    return NULL;
}

/* Call owners_release() afterwards. */
static struct owners owners_list(const struct restore_points *points)
{
    struct owners owners = {.n = 0};

    for (size_t i = 0; i < points->n; i++) {
        struct owner *known = owner_of(&owners, &points->items[i]);
        struct owner found = {.index = INDEX_UNKNOWN};

        lineage_read(points->items[i].about, &found.lineage);
        if (known == NULL && found.lineage.cluster[0] != '\0') {
            memcpy(found.newest, points->items[i].name, sizeof found.newest);
            owners.items = memory_resize_array(owners.items, owners.n + 1, sizeof *owners.items);
            owners.items[owners.n++] = found;
        } else if (known != NULL && found.lineage.n_ancestors > known->lineage.n_ancestors) {
            /* The newer backup is from an earlier version, or from after the audit trail was
             * pruned. */
            known->lineage = found.lineage;
        }
    }
    return owners;
}

static void owners_release(struct owners *owners)
{
    free(owners->items);
    *owners = (struct owners){.n = 0};
}

static bool is_ancestor(const struct owner *owner, const struct lineage *of)
{
    return strcmp(owner->lineage.cluster, of->cluster) != 0 &&
           lineage_includes(of, owner->lineage.cluster, 0);
}

static enum error read_index(void *data, int fd, struct reason *why)
{
    uint64_t index;
    enum error error = restore_point_index(fd, &index, why);

    *(uint64_t *)data = error == OK ? index : INDEX_UNKNOWN;
    return error;
}

/* Read the indexes only of ancestors, because rclone fetches a whole state for each. One with a
 * damaged state has no successor. caller may be NULL. */
static enum error owners_read_indexes(struct owners *owners, struct backup_store *store,
                                      const struct lineage *caller, struct reason *why)
{
    for (size_t i = 0; i < owners->n; i++) {
        struct owner *owner = &owners->items[i];
        bool is_needed = caller != NULL && is_ancestor(owner, caller);
        enum error error = OK;

        for (size_t j = 0; j < owners->n; j++) {
            is_needed |= is_ancestor(owner, &owners->items[j].lineage);
        }
        if (is_needed) {
            error = restore_point_with_file(store, owner->newest, RESTORE_POINT_STATE, read_index,
                                            &owner->index, why);
        }
        if (error != OK && error != ERROR_CORRUPT) {
            return error;
        }
    }
    return OK;
}

/* True if another cluster succeeds this one. Those that except succeeds do not count, unless it is
 * NULL. */
static bool has_successor(const struct owners *owners, const struct owner *owner,
                          const struct lineage *except)
{
    for (size_t i = 0; i < owners->n; i++) {
        const struct owner *other = &owners->items[i];

        if (other != owner && succeeds(&other->lineage, owner) &&
            (except == NULL || !succeeds(except, other))) {
            return true;
        }
    }
    return false;
}

/* --- the backup to read ----------------------------------------------------------------------- */

static enum error check_one_line(const struct owners *owners, struct reason *why)
{
    enum error error = OK;
    struct buffer told;
    size_t n = 0;

    buffer_init(&told, sizeof why->text);
    for (size_t i = 0; i < owners->n; i++) {
        const struct owner *owner = &owners->items[i];

        if (!has_successor(owners, owner, NULL) && n++ < TOLD_MAX) {
            buffer_print(&told, "%s%s (newest backup %s)", n > 1 ? ", " : "",
                         owner->lineage.cluster, owner->newest);
        }
    }
    if (n > 1) {
        error = fail(why, ERROR_INVALID,
                     "this location has backups of %zu separate clusters: %s%s. Choose one with "
                     "--backup and the cluster's ID, or a name from `caisson backup list`",
                     n, buffer_string(&told), n > TOLD_MAX ? ", and more" : "");
    }
    buffer_release(&told);
    return error;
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

static enum error find_newest(struct backup_store *store, const struct restore_points *points,
                              char name[RESTORE_POINT_NAME_MAX], struct reason *why)
{
    struct owners owners = owners_list(points);
    enum error error = owners_read_indexes(&owners, store, NULL, why);

    error = error != OK ? error : check_one_line(&owners, why);
    if (error == OK) {
        memcpy(name, points->items[0].name, RESTORE_POINT_NAME_MAX);
        warn_if_ahead(name);
    }
    owners_release(&owners);
    return error;
}

static bool begins_with(const char *text, const char *beginning)
{
    return beginning[0] != '\0' && strncmp(text, beginning, strlen(beginning)) == 0;
}

/* Both return the number of matches, and set name to one of them. */
static size_t match_names(const struct restore_points *points, const char *wanted,
                          char name[RESTORE_POINT_NAME_MAX])
{
    size_t n = 0;

    for (size_t i = 0; i < points->n; i++) {
        if (begins_with(points->items[i].name, wanted)) {
            memcpy(name, points->items[i].name, RESTORE_POINT_NAME_MAX);
            n++;
        }
    }
    return n;
}

static size_t match_clusters(const struct restore_points *points, const char *wanted,
                             char name[RESTORE_POINT_NAME_MAX])
{
    struct owners owners = owners_list(points);
    size_t n = 0;

    for (size_t i = 0; i < owners.n && strlen(wanted) >= ID_PREFIX_MIN; i++) {
        if (begins_with(owners.items[i].lineage.cluster, wanted)) {
            memcpy(name, owners.items[i].newest, RESTORE_POINT_NAME_MAX);
            n++;
        }
    }
    owners_release(&owners);
    return n;
}

static enum error check_matches(size_t n, const char *wanted, struct reason *why)
{
    if (n == 0) {
        return fail(why, ERROR_NOT_FOUND, "there is no backup %.40s: see `caisson backup list`",
                    wanted);
    }
    return n == 1 ? OK
                  : fail(why, ERROR_INVALID,
                         "%.40s matches several backups: see `caisson backup list`", wanted);
}

enum error choice_find(struct backup_store *store, const char *wanted,
                       char name[RESTORE_POINT_NAME_MAX], struct reason *why)
{
    struct restore_points points;
    enum error error = restore_points_list_some(store, &points, why);

    if (error == OK && wanted == NULL) {
        error = find_newest(store, &points, name, why);
    } else if (error == OK) {
        size_t n = match_names(&points, wanted, name);

        error = check_matches(n > 0 ? n : match_clusters(&points, wanted, name), wanted, why);
    }
    restore_points_release(&points);
    return error;
}

enum error choice_find_named(struct backup_store *store, const char *wanted,
                             char name[RESTORE_POINT_NAME_MAX], struct reason *why)
{
    struct restore_points points;
    enum error error = restore_points_list_some(store, &points, why);

    error = error != OK ? error : check_matches(match_names(&points, wanted, name), wanted, why);
    restore_points_release(&points);
    return error;
}

/* --- the backups to keep ---------------------------------------------------------------------- */

/* An ancestor's backups may be all that another of its successors can go back to. */
static bool belongs_to(const struct lineage *caller, const struct owner *owner,
                       const struct owners *owners)
{
    return owner != NULL && succeeds(caller, owner) &&
           !(is_ancestor(owner, caller) && has_successor(owners, owner, caller));
}

enum error choice_keep(struct backup_store *store, struct restore_points *points,
                       const struct keep_rule *rule, size_t *n_staying, struct reason *why)
{
    struct owners owners = owners_list(points);
    enum error error = owners_read_indexes(&owners, store, rule->caller, why);
    size_t n_counted = 0, n_foreign = 0;

    *n_staying = error == OK ? 0 : points->n;
    for (size_t i = 0; i < points->n && error == OK; i++) {
        const struct restore_point *point = &points->items[i];
        bool is_own = belongs_to(rule->caller, owner_of(&owners, point), &owners);
        bool is_without_bucket = json_object_get(point->about, ABOUT_WITHOUT_BUCKET) != NULL;

        n_foreign += !is_own;
        if (!is_own || is_without_bucket != rule->is_without_bucket ||
            ++n_counted <= rule->n_kept) {
            restore_points_move_up(points, i, (*n_staying)++);
        }
    }
    if (n_foreign > 0) {
        cli_note("--keep leaves %zu backup%s of other or unknown clusters in this location: see "
                 "`caisson backup list`, and remove unneeded ones with `caisson backup delete`",
                 n_foreign, cli_plural((int64_t)n_foreign));
    }
    owners_release(&owners);
    return error;
}
