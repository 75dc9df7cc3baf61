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
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/growing_file.h"
#include "node/download/origin.h"
#include "node/download/private.h"
#include "node/download/wrong.h"
#include "store/blobs/blob_store.h"

#include <stdlib.h>
#include <string.h>

/* Without clients: how long a small download continues, how long the file of a stopped one is kept,
 * and how long a complete one. */
#define GOES_ON_MS  30000u
#define RESTS_MS    (10u * 60 * 1000)
#define COMPLETE_MS 60000u
#define UNKEPT_MS   3000u /* Instead of these, for an origin whose blobs are never stored. */
/* Limits the memory that slow clients can hold in downloads that pass through. */
#define PASSING_MAX  256u
#define EXCERPTS_MAX 16u /* More would take the origin's bandwidth from the shared downloads. */

/* --- the table -------------------------------------------------------------------------------- */

static void reap(struct downloads *downloads, struct download *download)
{
    if (download->state == DOWNLOAD_OVER && download->followers == 0 &&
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

/* Would this much more, and the rest of the running downloads, leave room for uploads? */
static bool has_room(struct downloads *downloads, uint64_t size)
{
    uint64_t wanted = size + UPLOADS_ROOM(downloads->free_min);

    LIST_FOR_EACH (item, &downloads->items) {
        wanted += download_room(container_of(item, struct download, link));
    }
    return blob_store_has_room(downloads->home->content->blobs, downloads->free_min, wanted,
                               NULL) == OK;
}

static bool may_pass(const struct downloads *downloads, const struct follower *follower)
{
    size_t n = 0, n_excerpts = 0;

    LIST_FOR_EACH (item, &downloads->items) {
        n += container_of(item, struct download, link)->is_passing;
        n_excerpts += container_of(item, struct download, link)->first > 0;
    }
    return follower->need == FOLLOW_EXCERPT ? n_excerpts < EXCERPTS_MAX : n < PASSING_MAX;
}

/* NULL: the disk has no room, and the content cannot pass through. */
static struct download *make(struct downloads *downloads, const struct follower *follower)
{
    bool is_excerpt = follower->need == FOLLOW_EXCERPT;
    bool is_passing = (is_excerpt || follower->need == FOLLOW_PASSING) &&
                      may_pass(downloads, follower);
    struct download *download;

    if (is_excerpt && !is_passing) {
        return NULL;
    }
    if (!is_passing && !has_room(downloads, follower->size)) {
        if (downloads->origin->want_room != NULL) {
            downloads->origin->want_room(downloads->data, &follower->digest, follower->size);
        }
        if (follower->need != FOLLOW_BYTES || !may_pass(downloads, follower)) {
            return NULL;
        }
        is_passing = true;
    }
    if (list_is_empty(&downloads->items)) {
        periodic_every(&downloads->job, DOWNLOADS_TICK_MS);
    }
    download = download_make(downloads, follower, is_passing);
    list_append(&downloads->items, &download->link);
    atomic_fetch_add(&downloads->n_items, 1);
    return download;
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

static void refuse(struct follower *follower, enum error error, unsigned retry_s, const char *text)
{
    follower->error = fail(&follower->why, error, "%s", text);
    follower->retry_s = retry_s;
    answer(follower);
}

static void connect_to(struct follower *follower, struct download *download)
{
    follower->download = download;
    follower->growing = download->growing;
    follower->is_passing = download->is_passing;
    growing_file_hold(download->growing);
    if (download->is_passing) {
        growing_file_consume(download->growing, follower->offset); /* It skips the bytes before. */
    }
    download->followers++;
    atomic_fetch_add(&follower->downloads->n_followers, 1);
    answer(follower);
}

static void join_run(struct task *task)
{
    struct follower *follower = container_of(task, struct follower, task);
    struct downloads *downloads = follower->downloads;
    struct download *download;

    if (periodic_is_closing(&downloads->job)) {
        refuse(follower, ERROR_UNAVAILABLE, 1, "this node is stopping: try another node");
        return;
    }
    if (!wrong_allows(&downloads->wrong, &follower->digest, follower->offset,
                      clock_monotonic_ms())) {
        struct reason why;

        fail(&why, ERROR_DIGEST,
             "the %s sent the wrong content for this digest: start the download again",
             downloads->origin->noun);
        refuse(follower, ERROR_DIGEST, WRONG_MS / 1000, why.text);
        return;
    }
    download = follower->need == FOLLOW_EXCERPT ? NULL : find(downloads, follower);
    if (follower->only_held && (download == NULL || !download_is_first_hand(download))) {
        refuse(follower, ERROR_BLOB_UNKNOWN, 0, "this node does not have the blob");
        return;
    }
    if (download == NULL) {
        download = downloads->n_items < downloads->items_max ? make(downloads, follower) : NULL;
    } else {
        download_join(download, follower);
    }
    if (download == NULL) {
        refuse(follower, ERROR_UNAVAILABLE, DOWNLOAD_RETRY_S,
               "this node's disk has no room for the blob");
        return;
    }
    if (download->growing == NULL) {
        refuse(follower, download->error, DOWNLOAD_RETRY_S, download->why.text);
        reap(downloads, download);
        return;
    }
    connect_to(follower, download);
}

void follower_join(struct downloads *downloads, struct worker *worker,
                   const struct follower_options *options, void *data,
                   void (*cb)(struct follower *follower))
{
    struct follower *follower = memory_zero(sizeof *follower);

    PRE(options->offset < options->size);
    follower->data = data;
    follower->downloads = downloads;
    follower->worker = worker;
    follower->need = options->need;
    follower->repository = bytes_to_string(options->repository);
    follower->digest = options->digest;
    follower->size = options->size;
    follower->offset = options->offset;
    follower->is_direct = options->is_direct;
    follower->only_held = options->only_held;
    follower->cb = cb;
    follower->task.run = join_run;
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
        atomic_fetch_sub(&follower->downloads->n_followers, 1);
    }
    if (download != NULL && !follower->downloads->is_closed) {
        CHECK(download->followers > 0);
        download->followers--;
        download->idle_ms = clock_monotonic_ms();
        if (download->is_passing) {
            download_end(download);
        }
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

static void tick(struct periodic *job)
{
    struct downloads *downloads = container_of(job, struct downloads, job);
    uint64_t now = clock_monotonic_ms();
    bool is_full = !list_is_empty(&downloads->items) && !has_room(downloads, 0);

    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        download_tick(download);
        if (download->followers == 0) {
            poll_idle(download, now - download->idle_ms, is_full);
        }
        reap(downloads, download);
    }
    if (list_is_empty(&downloads->items)) {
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
    list_init(&downloads->items);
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
    periodic_end(&downloads->job);
}

void downloads_release(struct downloads *downloads)
{
    free(downloads);
}
