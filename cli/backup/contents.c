#include "cli/backup/contents.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/grow.h"
#include "base/memory.h"
#include "cli/parallel.h"
#include "cli/progress.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/inventory.h"
#include "store/catalog/table.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr size_t PIECE_SIZE = 1 << 20;
constexpr unsigned BATCH_FILES = 64;
constexpr uint64_t BATCH_BYTES = 256 << 20; /* Batches may be copies, which need space. */

/* --- the list --------------------------------------------------------------------------------- */

/* The catalog's order: algorithm, then bytes. */
static int compare(const void *key, const void *item)
{
    const struct digest *a = key, *b = &((const struct content_item *)item)->digest;

    if (a->algorithm != b->algorithm) {
        return a->algorithm < b->algorithm ? -1 : 1;
    }
    return memcmp(a->raw, b->raw, a->size);
}

struct gathering {
    enum contents_scope scope;
    struct contents *out;
    size_t capacity;
};

static void gather_item(void *data, const struct inventory_item *item)
{
    struct gathering *gathering = data;
    struct contents *out = gathering->out;

    if ((gathering->scope == CONTENTS_FOR_DISKS && item->is_cold) ||
        (gathering->scope == CONTENTS_WITHOUT_BUCKET && item->is_in_bucket)) {
        out->n_in_bucket++;
        out->bytes_in_bucket += item->size;
        return;
    }
    out->items = array_grow(out->items, out->n, &gathering->capacity, sizeof *out->items);
    out->items[out->n++] = (struct content_item){item->digest, item->size, item->is_replaceable};
    out->bytes += item->size;
}

static void sort(struct contents *contents)
{
    if (contents->n > 0) { /* An item begins with its digest, so it can stand for the key. */
        qsort(contents->items, contents->n, sizeof *contents->items, compare);
    }
}

void contents_of(struct catalog *catalog, enum contents_scope scope, struct contents *out)
{
    struct catalog_txn txn;

    *out = (struct contents){};
    catalog_read(catalog, &txn);
    inventory_list(&txn, gather_item, &(struct gathering){scope, out});
    catalog_read_end(&txn);
    sort(out);
}

enum error contents_of_inventory(struct bytes text, enum contents_scope scope,
                                 struct inventory_head *head, struct contents *out,
                                 struct reason *why)
{
    enum error error;

    PRE(scope != CONTENTS_FOR_DISKS);
    *out = (struct contents){};
    error = inventory_read(text, head, gather_item, &(struct gathering){scope, out}, why);
    sort(out);
    return error;
}

void contents_release(struct contents *contents)
{
    free(contents->items);
    *contents = (struct contents){};
}

const struct content_item *contents_find(const struct contents *contents,
                                         const struct digest *digest)
{
    return contents->n == 0
               ? NULL
               : bsearch(digest, contents->items, contents->n, sizeof *contents->items, compare);
}

/* --- paths ------------------------------------------------------------------------------------ */

void content_path(const struct digest *digest, char path[BACKUP_STORE_PATH_MAX])
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(digest, hex);
    snprintf(path, BACKUP_STORE_PATH_MAX, "blobs/%s/%.2s/%s",
             digest_algorithm_name(digest->algorithm), hex, hex);
}

bool content_path_digest(const char *path, struct digest *out)
{
    const char *hex = strrchr(path, '/');
    char text[DIGEST_TEXT_MAX], again[BACKUP_STORE_PATH_MAX];
    size_t algorithm;

    if (strncmp(path, "blobs/", 6) != 0 || hex == NULL) {
        return false;
    }
    algorithm = strcspn(path + 6, "/");
    if (snprintf(text, sizeof text, "%.*s:%s", (int)algorithm, path + 6, hex + 1) >=
            (int)sizeof text ||
        digest_parse(bytes_of_string(text), out) != OK) {
        return false;
    }
    content_path(out, again);
    return strcmp(path, again) == 0;
}

/* --- what a backup store lacks ---------------------------------------------------------------- */

struct search {
    const struct contents *contents;
    bool *is_there;
};

/* Files get their names when they are complete, so comparing the size is enough. */
static void visit_file(void *data, const char *path, uint64_t size)
{
    const struct search *search = data;
    struct digest digest;
    const struct content_item *item =
        content_path_digest(path, &digest) ? contents_find(search->contents, &digest) : NULL;

    if (item != NULL && item->size == size) {
        search->is_there[item - search->contents->items] = true;
    }
}

enum error contents_lacking(const struct contents *contents, struct backup_store *store,
                            size_t *numbers, size_t *n, uint64_t *bytes, struct reason *why)
{
    struct search search = {contents, memory_zero_array(contents->n + 1, sizeof(bool))};
    enum error error =
        store != NULL ? backup_store_list_readable(store, "blobs", visit_file, &search, why) : OK;

    *n = 0;
    *bytes = 0;
    for (size_t i = 0; i < contents->n && error == OK; i++) {
        if (!search.is_there[i]) {
            numbers[(*n)++] = i;
            *bytes += contents->items[i].size;
        }
    }
    free(search.is_there);
    return error;
}

/* --- reading ---------------------------------------------------------------------------------- */

enum error content_check(const struct content_item *item, int fd, struct progress_item *progress,
                         struct reason *why)
{
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    struct hasher hasher;
    struct digest found;
    enum error error = OK;
    ssize_t n = 1;

    hasher_init(&hasher, item->digest.algorithm);
    while (n > 0) {
        n = read(fd, piece, PIECE_SIZE);
        if (n > 0) {
            hasher_update(&hasher, bytes_of(piece, (size_t)n));
            progress_item_add(progress, (uint64_t)n);
        } else if (n < 0 && errno == EINTR) {
            n = 1;
        }
    }
    if (n < 0) { /* An unreadable sector is damage, too. */
        error = errno == EIO ? ERROR_DIGEST : fail_errno(why, errno, "read the backup");
    }
    hasher_peek(&hasher, &found);
    free(piece);
    return error == OK && !digest_equal(&found, &item->digest) ? ERROR_DIGEST : error;
}

struct reading {
    struct progress progress;
    const struct contents *contents;
    struct backup_store *store;
    content_take take;
    void *data;
};

static enum error read_one(struct reading *reading, const struct backup_store_batch *batch,
                           const char *path, const struct content_item *item, struct reason *why)
{
    struct progress_item progress = {.progress = &reading->progress};
    char whole[PATH_MAX];
    enum error error;
    int fd;

    if (snprintf(whole, sizeof whole, "%s/%s", batch->directory, path) >= (int)sizeof whole) {
        return fail(why, ERROR_INVALID, "the path of the backup is too long");
    }
    fd = open(whole, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0 && errno != ENOENT) {
        return fail_errno(why, errno, "%s", whole);
    }
    error = reading->take(reading->data, item, fd, &progress, why);
    progress_item_seek(&progress, item->size);
    if (fd >= 0) {
        close(fd);
    }
    return error;
}

/* Read some items in one batch. */
static enum error read_batch(struct reading *reading, size_t from, size_t to, struct reason *why)
{
    char (*paths)[BACKUP_STORE_PATH_MAX] = memory_alloc_array(to - from, sizeof *paths);
    struct backup_store_batch batch;
    enum error error;

    for (size_t i = from; i < to; i++) {
        content_path(&reading->contents->items[i].digest, paths[i - from]);
    }
    error = backup_store_read_begin(reading->store, (const char (*)[BACKUP_STORE_PATH_MAX])paths,
                                    to - from, ARCHIVED_FAILS, &batch, why);
    if (error == OK) {
        for (size_t i = from; i < to && error == OK; i++) {
            error = read_one(reading, &batch, paths[i - from], &reading->contents->items[i], why);
        }
        backup_store_read_end(&batch);
    }
    free(paths);
    return error;
}

static enum error read_range(void *data, size_t range, struct reason *why)
{
    struct reading *reading = data;
    size_t from = range * BATCH_FILES, n = reading->contents->n;
    size_t to = n - from < BATCH_FILES ? n : from + BATCH_FILES;
    enum error error = OK;

    while (from < to && error == OK) {
        uint64_t bytes = reading->contents->items[from].size;
        size_t end = from + 1;

        while (end < to && bytes + reading->contents->items[end].size <= BATCH_BYTES) {
            bytes += reading->contents->items[end++].size;
        }
        error = read_batch(reading, from, end, why);
        from = end;
    }
    return error;
}

enum error contents_read(const struct contents *contents, struct backup_store *store,
                         const char *what, content_take take, void *data, struct reason *why)
{
    struct reading reading = {.contents = contents, .store = store, .take = take, .data = data};
    enum error error;

    progress_begin(&reading.progress, what, contents->bytes);
    error = parallel_run((contents->n + BATCH_FILES - 1) / BATCH_FILES, read_range, &reading, why);
    progress_end(&reading.progress);
    return error;
}
