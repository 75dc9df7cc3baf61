#include "store/catalog/recovery/catalog_copy.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/table_walk.h"

#include <limits.h>
#include <stdio.h>
#include <string.h>

constexpr int MARKER_LIMIT = 256;

static enum error copy_if_clean(const char *from, const char *to, struct reason *why)
{
    char name[64] = "", path[PATH_MAX];
    struct buffer marker;
    enum error error = durable_read(from, CATALOG_MARKER, MARKER_LIMIT, &marker, NULL);
    bool is_clean = error == OK &&
                    sscanf(buffer_string(&marker), "caisson catalog 2 %63s", name) == 1 &&
                    strncmp(name, TABLE_FILE_PREFIX, sizeof TABLE_FILE_PREFIX - 1) == 0 &&
                    strchr(name, '/') == NULL &&
                    snprintf(path, sizeof path, "%s/%s", from, name) < (int)sizeof path;

    /* The marker last, as a clean stop writes it; opening compares its sum with the file. */
    error = is_clean ? durable_copy(path, to, name, why) : OK;
    if (error == ERROR_NOT_FOUND) {
        LOG_WARN("%s is missing; using the snapshot and the log instead", path);
        error = OK;
    } else if (error == OK && is_clean) {
        error = durable_write(to, CATALOG_MARKER, 0600, buffer_view(&marker), why);
    }
    buffer_release(&marker);
    return error;
}

static bool is_intact(struct catalog *catalog)
{
    struct catalog_txn txn;
    enum error error;

    catalog_read(catalog, &txn);
    error = table_walk_all(&txn, NULL);
    catalog_read_end(&txn);
    return error == OK;
}

enum error catalog_open_copy(const char *from, const char *to,
                             const struct command_row *const *rows, size_t n_rows,
                             struct catalog **out, struct reason *why)
{
    enum error error = copy_if_clean(from, to, why);

    error = error == OK ? catalog_open(to, rows, n_rows, out, why) : error;
    /* Earlier versions wrote the marker without verifying the records. */
    if (error != OK || is_intact(*out)) {
        return error;
    }
    LOG_WARN("the metadata database in %s is damaged; using the snapshot and the log instead",
             from);
    return catalog_empty_copy(to, out, why);
}

enum error catalog_empty_copy(const char *directory, struct catalog **copy, struct reason *why)
{
    const struct command_row *const *rows = (*copy)->rows;
    size_t n_rows = (*copy)->n_rows;
    enum error error;

    catalog_close(*copy);
    *copy = NULL;
    /* Without a valid marker, the catalog starts empty. */
    error = durable_write(directory, CATALOG_MARKER, 0600, BYTES_NONE, why);
    return error == OK ? catalog_open(directory, rows, n_rows, copy, why) : error;
}

uint64_t catalog_applied_term(const struct catalog *catalog)
{
    return catalog->state.term;
}
