#include "node/content/open_blobs.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/map.h"
#include "base/memory.h"
#include "base/shares.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/read.h"
#include "store/blobs/read_times.h"
#include "store/blobs/scan.h"

#include <stdatomic.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

/* A cache of open files, by digest, with counted references:
 *
 *   made --shared--> held <--found-- idle --second tick, or its place is needed--> freed
 *                      | `--released--^
 *                      `--changed or damaged--> unshared --its last reader--> freed
 *
 * The table and the counts belong to one worker's loop. Threads of the pool check chunks of a blob
 * that its reader holds: they write only is_bad and checked_ms. */

constexpr int TICK_MS = 1000; /* An idle blob is closed at the second tick. */

struct open_blobs {
    uv_timer_t timer; /* Runs while blobs are idle. */
    struct map map;   /* The shared blobs, by digest. */
    struct list idle; /* Longest idle first. */
    unsigned n, max;  /* Including those being opened. */
};

struct open_blob {
    struct open_blobs *blobs; /* The table that counts it; NULL: none. */
    bool is_shared;           /* In the table, so that other readers find it. */
    struct map_link link;
    struct list idle;
    unsigned references;
    bool was_idle; /* At the last tick. */
    struct digest digest;
    int fd;
    uint64_t size;
    struct timespec changed; /* ctime when it was opened. */
    struct blob_check *check;
    atomic_bool is_bad;
    _Atomic uint64_t checked_ms[]; /* Time of each chunk's last successful check. */
};

/* --- opening and checking --------------------------------------------------------------------- */

static bool is_untouched(const struct open_blob *blob)
{
    struct stat now;

    return fstat(blob->fd, &now) == 0 && (uint64_t)now.st_size == blob->size &&
           now.st_ctim.tv_sec == blob->changed.tv_sec &&
           now.st_ctim.tv_nsec == blob->changed.tv_nsec;
}

static void blob_free(struct open_blob *blob)
{
    if (blob->blobs != NULL) {
        blob->blobs->n--;
    }
    if (blob->check != NULL) {
        blob_check_close(blob->check);
    }
    close(blob->fd);
    free(blob);
}

/* The size differs: either the file is damaged, or the record is wrong. Only the digest can
 * tell. */
static enum error report_wrong_size(struct blob_store *store, const struct digest *digest,
                                    struct reason *why)
{
    enum error error = blob_verify(store, digest, why);

    return error == OK ? fail(why, ERROR_CORRUPT, "the size of this content is uncertain") : error;
}

enum error open_blob_make(struct blob_store *store, const struct digest *digest, uint64_t size,
                          struct open_blob **out, struct reason *why)
{
    size_t n_chunks = (size_t)((size + CHUNK_SIZE - 1) / CHUNK_SIZE);
    struct open_blob *blob;
    struct stat info;
    uint64_t actual;
    enum error error;
    int fd;

    *out = NULL;
    error = blob_open(store, digest, &fd, &actual, why);
    if (error != OK) {
        return error;
    }
    blob_note_read(store, fd);
    if (actual != size || fstat(fd, &info) != 0) {
        close(fd);
        return report_wrong_size(store, digest, why);
    }
    blob = memory_zero(sizeof *blob + n_chunks * sizeof blob->checked_ms[0]);
    list_init(&blob->idle);
    blob->references = 1;
    blob->digest = *digest;
    blob->fd = fd;
    blob->size = size;
    blob->changed = info.st_ctim;
    error = blob_check_open(store, digest, fd, size, &blob->check, why);
    if (error != OK) {
        blob_free(blob);
        return error;
    }
    *out = blob;
    return OK;
}

/* Did any reader check the chunk a moment ago? */
static bool chunk_was_checked(const struct open_blob *blob, uint64_t number, uint64_t now_ms)
{
    uint64_t then_ms = atomic_load_explicit(&blob->checked_ms[number], memory_order_acquire);

    return then_ms != 0 && now_ms - then_ms < OPEN_BLOB_TRUST_MS;
}

static enum error chunk_check(struct open_blob *blob, uint64_t number, struct reason *why)
{
    uint64_t now_ms = clock_monotonic_ms(); /* Must be read before the first byte. */
    uint64_t offset = number * CHUNK_SIZE, left = blob->size - offset;
    enum error error =
        blob_check_range(blob->check, offset, left < CHUNK_SIZE ? left : CHUNK_SIZE, why);

    if (error == OK) {
        atomic_store_explicit(&blob->checked_ms[number], now_ms, memory_order_release);
    } else if (error == ERROR_CORRUPT) {
        atomic_store(&blob->is_bad, true);
    }
    return error;
}

enum error open_blob_check(struct open_blob *blob, uint64_t offset, uint64_t length,
                           struct reason *why)
{
    /* Many readers at the same position request the same chunks at once. */
    bool may_skip = !atomic_load(&blob->is_bad) && is_untouched(blob);
    enum error error = OK;

    PRE(offset <= blob->size && length <= blob->size - offset);
    for (uint64_t i = offset / CHUNK_SIZE; error == OK && i * CHUNK_SIZE < offset + length; i++) {
        if (!may_skip || !chunk_was_checked(blob, i, clock_monotonic_ms())) {
            error = chunk_check(blob, i, why);
        }
    }
    return error;
}

bool open_blob_is_checked(const struct open_blob *blob, uint64_t offset, uint64_t length)
{
    uint64_t now_ms = clock_monotonic_ms();

    PRE(offset <= blob->size && length <= blob->size - offset);
    if (atomic_load(&blob->is_bad)) {
        return false;
    }
    for (uint64_t i = offset / CHUNK_SIZE; i * CHUNK_SIZE < offset + length; i++) {
        if (!chunk_was_checked(blob, i, now_ms)) {
            return false;
        }
    }
    return is_untouched(blob); /* Must be last, to see all earlier writes. */
}

int open_blob_fd(const struct open_blob *blob)
{
    return blob->fd;
}

uint64_t open_blob_size(const struct open_blob *blob)
{
    return blob->size;
}

/* --- sharing ---------------------------------------------------------------------------------- */

static uint64_t hash_of(const struct open_blobs *blobs, const struct digest *digest)
{
    return map_hash(&blobs->map, bytes_of(digest->raw, digest->size), BYTES_NONE);
}

/* Remove the blob from the table; its last reader frees it. */
static void forget(struct open_blob *blob)
{
    PRE(blob->is_shared);
    map_remove(&blob->link);
    list_remove(&blob->idle);
    blob->is_shared = false;
    if (blob->references == 0) {
        blob_free(blob);
    }
}

static void tick_cb(uv_timer_t *timer)
{
    struct open_blobs *blobs = container_of(timer, struct open_blobs, timer);

    LIST_FOR_EACH (item, &blobs->idle) {
        struct open_blob *blob = container_of(item, struct open_blob, idle);

        if (blob->was_idle) {
            forget(blob);
        } else {
            blob->was_idle = true;
        }
    }
    if (list_is_empty(&blobs->idle)) {
        CHECK(uv_timer_stop(timer) == 0);
    }
}

struct open_blobs *open_blobs_open(uv_loop_t *loop, unsigned max)
{
    struct open_blobs *blobs = memory_zero(sizeof *blobs);

    PRE(max > 0);
    map_init(&blobs->map, 256);
    list_init(&blobs->idle);
    blobs->max = max;
    CHECK(uv_timer_init(loop, &blobs->timer) == 0);
    return blobs;
}

static void closed_cb(uv_handle_t *timer)
{
    free(container_of(timer, struct open_blobs, timer));
}

void open_blobs_close(struct open_blobs *blobs)
{
    LIST_FOR_EACH (item, &blobs->idle) {
        forget(container_of(item, struct open_blob, idle));
    }
    CHECK(blobs->n == 0);
    map_release(&blobs->map);
    uv_close((uv_handle_t *)&blobs->timer, closed_cb);
}

static void hold(struct open_blob *blob)
{
    blob->references++;
    list_remove(&blob->idle);
}

struct open_blob *open_blobs_find(struct open_blobs *blobs, const struct digest *digest)
{
    if (blobs == NULL) {
        return NULL;
    }
    MAP_FOR_EACH (link, &blobs->map, hash_of(blobs, digest)) {
        struct open_blob *blob = container_of(link, struct open_blob, link);

        if (!digest_equal(&blob->digest, digest)) {
            continue;
        }
        if (atomic_load(&blob->is_bad) || !is_untouched(blob)) {
            forget(blob);
            return NULL;
        }
        hold(blob);
        return blob;
    }
    return NULL;
}

static bool has_room(const struct open_blobs *blobs, size_t n_requests, size_t n)
{
    return share_fits(blobs->max, blobs->n, n_requests < blobs->n ? n_requests : blobs->n, n);
}

bool open_blobs_make_room(struct open_blobs *blobs, size_t n_requests, size_t n)
{
    LIST_FOR_EACH (item, &blobs->idle) {
        if (has_room(blobs, n_requests, n)) {
            return true;
        }
        forget(container_of(item, struct open_blob, idle));
    }
    return has_room(blobs, n_requests, n);
}

bool open_blobs_reserve(struct open_blobs *blobs, size_t n_requests)
{
    if (blobs == NULL) {
        return true;
    }
    if (!open_blobs_make_room(blobs, n_requests, 1)) {
        return false;
    }
    blobs->n++;
    return true;
}

struct open_blob *open_blobs_share(struct open_blobs *blobs, struct open_blob *made)
{
    struct open_blob *found;

    if (blobs == NULL) {
        return made;
    }
    PRE(blobs->n > 0); /* open_blobs_reserve() counted it. */
    if (made == NULL) {
        blobs->n--;
        return NULL;
    }
    found = open_blobs_find(blobs, &made->digest);
    made->blobs = blobs;
    if (found != NULL) {
        open_blob_release(made);
        return found;
    }
    made->is_shared = true;
    map_add(&blobs->map, &made->link, hash_of(blobs, &made->digest));
    return made;
}

void open_blob_release(struct open_blob *blob)
{
    PRE(blob->references > 0);
    if (--blob->references > 0) {
        return;
    }
    if (!blob->is_shared) {
        blob_free(blob);
        return;
    }
    blob->was_idle = false;
    list_append(&blob->blobs->idle, &blob->idle);
    if (!uv_is_active((const uv_handle_t *)&blob->blobs->timer)) {
        CHECK(uv_timer_start(&blob->blobs->timer, tick_cb, TICK_MS, TICK_MS) == 0);
    }
}
