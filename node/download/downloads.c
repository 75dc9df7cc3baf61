/* The table of downloads (download.c has the states of one), and the clients that follow them.
 *
 * The table owns a download until it is over, idle and without followers (reap()). A follower
 * belongs to its client's worker, and talks to the home worker by tasks: join, then consume any
 * number of times, then leave, which frees it. It holds the growing file in between. */

#include "node/download/downloads.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/content/pace.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/growing_file.h"
#include "node/download/origin.h"
#include "node/download/owner_order.h"
#include "node/download/private.h"
#include "node/download/ranges.h"
#include "node/download/room.h"
#include "node/download/wrong.h"

#include <stdlib.h>
#include <string.h>

/* Without clients: how long a small download continues, how long the file of a stopped one is kept,
 * and how long a complete one. */
constexpr unsigned GOES_ON_MS = 30000;
constexpr unsigned RESTS_MS = 10 * 60 * 1000;
constexpr unsigned COMPLETE_MS = 60000;
constexpr unsigned UNKEPT_MS =
    3000; /* Instead of these, for an origin whose blobs are never stored. */

/* --- the table -------------------------------------------------------------------------------- */

static void reap(struct downloads *downloads, struct download *download)
{
    if (download->state == DOWNLOAD_OVER && list_is_empty(&download->followers) &&
        download_is_idle(download)) {
        download_free(download);
        atomic_fetch_sub(&downloads->n_items, 1);
    }
}

/* The length of "hub" in "hub/library/nginx". */
static size_t remote_size(const char *repository)
{
    return strcspn(repository, "/");
}

/* Only repositories of the same remote share a download: content that another remote fetched with
 * its login is not for everybody. */
static struct download *find(const struct downloads *downloads, const struct follower *follower)
{
    size_t size = remote_size(follower->repository);

    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        if (!download->is_passing && !download->is_closing && download->state != DOWNLOAD_OVER &&
            download->size == follower->size &&
            digest_equal(&download->digest, &follower->digest) &&
            remote_size(download->repository) == size &&
            memcmp(download->repository, follower->repository, size) == 0) {
            return download;
        }
    }
    return NULL;
}

static bool is_quiet(const struct downloads *downloads)
{
    return list_is_empty(&downloads->items) && list_is_empty(&downloads->waiting);
}

/* Call before one of the lists gets an item. */
static void wake(struct downloads *downloads)
{
    if (is_quiet(downloads)) {
        periodic_every(&downloads->job, DOWNLOADS_TICK_MS);
    }
}

/* --- followers -------------------------------------------------------------------------------- */

static void answer_run(struct task *task)
{
    struct follower *follower = container_of(task, struct follower, task);

    follower->cb(follower);
}

static void answer(struct follower *follower)
{
    follower->task.run = answer_run;
    mailbox_post(&follower->worker->mailbox, &follower->task);
}

/* follower->why is set. */
static void refuse(struct follower *follower, enum error error, unsigned retry_s)
{
    follower->error = error;
    follower->retry_s = retry_s;
    answer(follower);
}

static void connect_to(struct follower *follower, struct download *download)
{
    download_join(download, follower);
    if (download->growing == NULL) {
        download_leave(download, follower);
        follower->why = download->why;
        refuse(follower, download->error, DOWNLOAD_RETRY_S);
        reap(download->downloads, download);
        return;
    }
    follower->download = download;
    follower->growing = download->growing;
    follower->is_passing = download->is_passing;
    follower->patience_ms = ranges_patience_ms(download);
    growing_file_hold(download->growing);
    answer(follower);
}

/* Makes a download for the follower, or lets it wait for room. shared: the download of the whole
 * blob if the follower asks for an excerpt, or else NULL. */
static void make(struct follower *follower, struct download *shared)
{
    struct downloads *downloads = follower->downloads;
    struct room room = {.kind = ROOM_NONE};
    struct download *download;

    if (downloads->n_items < downloads->items_max) {
        room = room_find(downloads, follower);
    }
    if (room.kind == ROOM_NONE) {
        refuse(follower, room_fail(downloads, &follower->why), DOWNLOAD_RETRY_S);
        return;
    }
    wake(downloads);
    if (room.kind == ROOM_LATER) {
        list_append(&downloads->waiting, &follower->link);
        return;
    }
    if (shared != NULL) {
        shared->excerpt_bytes += follower->end - follower->offset;
    }
    download = download_make(downloads, follower, &room);
    list_append(&downloads->items, &download->link);
    atomic_fetch_add(&downloads->n_items, 1);
    connect_to(follower, download);
}

/* May the follower join this download, or start one if that is NULL? */
static enum error check(const struct follower *follower, const struct download *download,
                        struct reason *why)
{
    if (follower->only_held && (download == NULL || !download_is_first_hand(download))) {
        return fail(why, ERROR_BLOB_UNKNOWN, "this node does not have the blob");
    }
    if (follower->need == FOLLOW_EXCERPT) {
        return download != NULL && range_needs_excerpt(download, follower)
                   ? OK
                   : fail(why, ERROR_BUSY, "the range must wait for the download");
    }
    if (download == NULL) {
        return OK;
    }
    if (download->transit.size > 0 && room_is_required(follower) &&
        room_check(follower->downloads, follower->size, why) != OK) {
        return ERROR_FULL;
    }
    return follower->is_direct ? download_check_relied_on(download, why) : OK;
}

/* A follower gets only what the origin has in its own repository. A download may go on in the
 * repository of any follower, so that must be known for all before two repositories share it. Its
 * first bytes prove it for those that it has. False: the follower will be admitted again. */
static bool may_share(struct follower *follower, const struct download *download)
{
    struct downloads *downloads = follower->downloads;

    if (downloads->origin->confirm == NULL ||
        strcmp(download->repository, follower->repository) == 0 ||
        (download->state == DOWNLOAD_RESTING && download->received == 0)) {
        return true;
    }
    if (download->received == 0) {
        list_append(&downloads->waiting, &follower->link);
        return false;
    }
    if (!follower->is_confirmed) {
        downloads->origin->confirm(follower);
    }
    return follower->is_confirmed;
}

static void admit(struct follower *follower)
{
    struct downloads *downloads = follower->downloads;
    struct download *download = find(downloads, follower);
    enum error error;

    if (periodic_is_closing(&downloads->job)) {
        refuse(follower, fail(&follower->why, ERROR_IO, "this node is stopping: try another node"),
               1);
        return;
    }
    if (!wrong_allows(&downloads->wrong, &follower->digest, follower->offset,
                      clock_monotonic_ms())) {
        reason_set(&follower->why,
                   "the %s sent the wrong content for this digest: start the download again",
                   downloads->origin->noun);
        refuse(follower, ERROR_DIGEST, WRONG_MS / 1000);
        return;
    }
    error = check(follower, download, &follower->why);
    if (error != OK) {
        refuse(follower, error, DOWNLOAD_RETRY_S);
    } else if (download == NULL || follower->need == FOLLOW_EXCERPT) {
        make(follower, download);
    } else if (may_share(follower, download)) {
        connect_to(follower, download);
    }
}

void follower_confirmed(void *data, enum error error, const struct reason *why, unsigned retry_s)
{
    struct follower *follower = data;

    if (error != OK) {
        follower->why = *why;
        refuse(follower, error == ERROR_DENIED ? ERROR_BLOB_UNKNOWN : error, retry_s);
        return;
    }
    follower->is_confirmed = true;
    admit(follower);
}

static void admit_waiting(struct downloads *downloads)
{
    struct list waiting;

    list_move(&downloads->waiting, &waiting);
    LIST_FOR_EACH (item, &waiting) {
        list_remove(item);
        admit(container_of(item, struct follower, link));
    }
}

static void join_run(struct task *task)
{
    admit(container_of(task, struct follower, task));
}

void follower_join(struct downloads *downloads, struct worker *worker,
                   const struct follower_options *options, void *data,
                   void (*cb)(struct follower *follower))
{
    struct follower *follower = memory_zero(sizeof *follower);

    PRE(options->offset < options->size && options->length <= options->size - options->offset);
    follower->data = data;
    follower->downloads = downloads;
    follower->worker = worker;
    follower->need = options->need;
    follower->repository = bytes_to_string(options->repository);
    follower->digest = options->digest;
    follower->size = options->size;
    follower->offset = options->offset;
    follower->end = options->length > 0 ? options->offset + options->length : options->size;
    follower->joined_ms = clock_monotonic_ms();
    follower->client = options->client;
    list_init(&follower->link);
    follower->is_direct = options->is_direct;
    follower->only_held = options->only_held;
    follower->cb = cb;
    follower->task.run = join_run;
    atomic_fetch_add(&downloads->n_followers, 1);
    mailbox_post(&downloads->home->mailbox, &follower->task);
}

/* Runs before leave_run(), since a mailbox keeps the order. */
static void consume_run(struct task *task)
{
    struct follower *follower = container_of(task, struct follower, consume_task);

    atomic_store(&follower->is_consume_posted, false);
    if (!follower->downloads->is_closed) {
        download_consumed(follower->download);
    }
}

void follower_consume(struct follower *follower, uint64_t offset)
{
    PRE(follower->is_passing);
    growing_file_consume(follower->growing, offset);
    if (!atomic_exchange(&follower->is_consume_posted, true)) {
        follower->consume_task.run = consume_run;
        mailbox_post(&follower->downloads->home->mailbox, &follower->consume_task);
    }
}

static void leave_run(struct task *task)
{
    struct follower *follower = container_of(task, struct follower, task);
    struct download *download = follower->download;

    if (follower->growing != NULL) {
        growing_file_release(follower->growing);
    }
    atomic_fetch_sub(&follower->downloads->n_followers, 1);
    if (download != NULL && !follower->downloads->is_closed) {
        download_leave(download, follower);
        reap(follower->downloads, download);
    }
    free(follower->repository);
    free(follower);
}

void follower_leave(struct follower *follower)
{
    follower->task.run = leave_run;
    mailbox_post(&follower->downloads->home->mailbox, &follower->task);
}

/* --- upkeep ----------------------------------------------------------------------------------- */

/* is_full: pushes need the space of unused files. */
static void poll_idle(struct download *download, uint64_t idle_ms, bool is_full)
{
    if (download->downloads->origin->is_kept == NULL && idle_ms >= UNKEPT_MS) {
        download_end(download);
    } else if (download->state == DOWNLOAD_RUNNING && idle_ms >= GOES_ON_MS &&
               !download_is_worth_its_end(download)) {
        download_rest(download);
    } else if ((download->state == DOWNLOAD_RESTING && (is_full || idle_ms >= RESTS_MS)) ||
               (download->state == DOWNLOAD_COMPLETE && (is_full || idle_ms >= COMPLETE_MS))) {
        download_end(download);
    }
}

static uint64_t rate_of(const struct download *download, uint64_t now_ms)
{
    return download->is_sourcing ? transfer_rate_of(&download->rate, now_ms) : 0;
}

static void tick_all(struct downloads *downloads, uint64_t now_ms)
{
    uint64_t rate = 0;
    size_t n = 0;

    LIST_FOR_EACH (item, &downloads->items) {
        const struct download *download = container_of(item, struct download, link);

        n += download->is_sourcing;
        rate += rate_of(download, now_ms);
    }
    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        download_tick(download,
                      n > 1 && pace_is_congested(n - 1, rate - rate_of(download, now_ms)));
    }
}

static void tick(struct periodic *job)
{
    struct downloads *downloads = container_of(job, struct downloads, job);
    uint64_t now = clock_monotonic_ms();
    bool is_full = room_check(downloads, 0, NULL) != OK;

    room_tick(downloads);
    tick_all(downloads, now);
    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        if (list_is_empty(&download->followers)) {
            poll_idle(download, now - download->idle_ms,
                      download->transit.size > 0 ? room_is_overdrawn(downloads) : is_full);
        }
        reap(downloads, download);
    }
    admit_waiting(downloads);
    if (is_quiet(downloads)) {
        periodic_pause(job);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void closed(struct periodic *job)
{
    struct downloads *downloads = container_of(job, struct downloads, job);

    LIST_FOR_EACH (item, &downloads->items) {
        download_free(container_of(item, struct download, link));
    }
    downloads->is_closed = true;
}

struct downloads *downloads_open(struct worker *home, const struct origin *origin, void *data,
                                 uint64_t free_min, size_t items_max)
{
    struct downloads *downloads = memory_zero(sizeof *downloads);

    downloads->home = home;
    downloads->origin = origin;
    downloads->data = data;
    downloads->free_min = free_min;
    downloads->items_max = items_max;
    downloads->opened_ms = clock_monotonic_ms();
    downloads->order = owner_order_open(home);
    list_init(&downloads->items);
    list_init(&downloads->waiting);
    periodic_init(&downloads->job, &home->loop, tick, closed);
    return downloads;
}

void downloads_close(struct downloads *downloads, void (*closed_cb)(void *data), void *data)
{
    periodic_begin(&downloads->job); /* Keeps the close from ending before all were told. */
    periodic_close(&downloads->job, closed_cb, data);
    LIST_FOR_EACH (item, &downloads->items) {
        download_end(container_of(item, struct download, link));
    }
    admit_waiting(downloads); /* Refuses them. */
    periodic_end(&downloads->job);
}

void downloads_release(struct downloads *downloads)
{
    owner_order_close(downloads->order);
    free(downloads);
}
