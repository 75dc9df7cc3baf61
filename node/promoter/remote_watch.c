#include "node/promoter/remote_watch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/promoter/remote_lanes.h"
#include "node/remotes/images/image_fetch.h"
#include "node/remotes/tags.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

/* Polls the tags that automatic stages follow. Each remote has a lane (remote_lanes.h), which the
 * watch owns:
 *
 *   IDLE --a turn lists its tags--> DUE --fewer than BUSY_MAX are busy--> BUSY --> IDLE
 *
 *   BUSY, for each tag: get its digest --> fetch the image --> propose its promotion
 *
 * A busy lane has one operation in flight, and closing waits for that.
 *
 * A registry that is down, or sends a large image, keeps only its own lane busy. Most turns only
 * read the catalog; every ASK_TURNS, they ask the registries, too. Proposals are remembered here,
 * and by the promotion's key in the log, so that a new leader proposes nothing twice. */

constexpr int TURN_MS = 15000;
constexpr int BUSY_MAX = 8;        /* Lanes at a time; the others wait. */
constexpr int INTERVALS_MAX = 100; /* Intervals of a tag's history to read. */
constexpr int TRIED_MAX = 4096;
#define KEY_PREFIX "remote-"

struct remote_watch {
    struct worker *worker;
    struct periodic job;
    struct list lanes;
    unsigned n_busy;
    struct digest tried[TRIED_MAX]; /* Keys of proposals; the oldest are overwritten. */
    size_t n_tried;
    uint64_t term; /* At the last turn. */
    bool is_leading, is_beginning;
};

/* --- one image -------------------------------------------------------------------------------- */

static void tag_next(struct lane *lane);

static struct watched_tag *current(struct lane *lane)
{
    PRE(lane->state == LANE_BUSY && lane->next < lane->n_tags);
    return &lane->tags[lane->next];
}

static void tag_done(struct lane *lane)
{
    lane->next++;
    tag_next(lane);
}

/* The log entry that moved the tag to this image; 0: the tag names another one here. An image that
 * was evicted and came back counts as present all the time. */
static uint64_t arrived_at(const struct remote_watch *watch, const struct watched_tag *tag,
                           const struct digest *image)
{
    struct tag_interval interval;
    struct catalog_txn txn;
    uint64_t index = 0;

    catalog_read(watch->worker->catalog, &txn);
    INTERVAL_FOR_EACH_BACK (interval, &txn, bytes_of_string(tag->repository),
                            bytes_of_string(tag->tag), INTERVALS_MAX) {
        if (!digest_equal(&interval.digest, image)) {
            break;
        }
        index = interval.from_index;
    }
    catalog_read_end(&txn);
    return index;
}

/* The request's idempotency key is a hash of the stage, the tag, the image and the log entry that
 * moved the tag. Every leader makes the same key for the same move of the tag: if a registry
 * returns to an earlier image, that is promoted again, but a rollback here lasts until the registry
 * has another image. */
static void make_key(const struct remote_watch *watch, const struct watched_tag *tag,
                     const struct digest *image, struct digest *out)
{
    char digest[DIGEST_TEXT_MAX];
    struct buffer text;

    digest_format(image, digest);
    buffer_init(&text, 4096);
    buffer_print(&text, "%s %s %s:%s@%s %" PRIu64, tag->pipeline, tag->stage, tag->repository,
                 tag->tag, digest, arrived_at(watch, tag, image));
    digest_of(DIGEST_SHA256, buffer_view(&text), out);
    buffer_release(&text);
}

static bool was_tried(const struct remote_watch *watch, const struct digest *key)
{
    size_t n = watch->n_tried < TRIED_MAX ? watch->n_tried : TRIED_MAX;

    for (size_t i = 0; i < n; i++) {
        if (digest_equal(&watch->tried[i], key)) {
            return true;
        }
    }
    return false;
}

static void log_request(const struct watched_tag *tag, struct bytes promotion)
{
    if (promotion.size == 0) {
        LOG_INFO("%s:%s is not promoted to %s automatically: the image is withdrawn",
                 tag->repository, tag->tag, tag->stage);
    } else {
        LOG_INFO("promotion " BYTES_FMT ": %s:%s to %s, requested automatically",
                 BYTES_ARG(promotion), tag->repository, tag->tag, tag->stage);
    }
}

static void proposed_cb(struct periodic_proposal *request, enum error error,
                        const struct command_result *result)
{
    struct lane *lane = container_of(request, struct lane, propose);
    const struct watched_tag *tag = current(lane);
    struct promotion_result created;
    struct digest key;

    if (error == OK) {
        make_key(lane->watch, tag, &lane->fetch.root, &key);
        lane->watch->tried[lane->watch->n_tried++ % TRIED_MAX] = key;
    }
    if (error == OK && result->error != OK) {
        LOG_INFO("%s:%s is not promoted to %s automatically: %s", tag->repository, tag->tag,
                 tag->stage, result->why.text);
    } else if (error == OK && promotion_result_read(result->body, &created) == OK &&
               !created.is_repeat) {
        log_request(tag, created.id);
    }
    tag_done(lane);
}

static void propose(struct lane *lane)
{
    const struct watched_tag *tag = current(lane);
    struct bytes repository = bytes_of_string(tag->repository);
    struct promotion_request_item item = {.source = repository,
                                          .root = lane->fetch.root,
                                          .tags = {bytes_of_string(tag->tag)},
                                          .n_tags = 1};
    const struct promotion_request request = {.kind = KIND_AUTOMATIC,
                                              .pipeline = bytes_of_string(tag->pipeline),
                                              .to = bytes_of_string(tag->stage),
                                              .reason = BYTES_LITERAL("new in its registry"),
                                              .items = &item,
                                              .n_items = 1};
    char promotion[PROMOTION_ID_SIZE + 1], key[sizeof KEY_PREFIX + 64], actor[REMOTE_NAME_MAX + 8];
    struct digest hash;

    make_key(lane->watch, tag, &lane->fetch.root, &hash);
    snprintf(key, sizeof key, KEY_PREFIX);
    hex_format(bytes_of(hash.raw, 32), key + sizeof KEY_PREFIX - 1);
    snprintf(actor, sizeof actor, "remote/%s", lane->remote);
    promotion_id_make(agreed_stamp_ms(lane->watch->worker), promotion);
    command_promotion_create(periodic_command(&lane->propose), &lane->propose.id,
                             bytes_of_string(actor), bytes_of_string(promotion), &request,
                             bytes_of_string(key), &hash);
    lane->propose.may_be_refused = true;
    periodic_propose(&lane->watch->job, &lane->propose, "request a promotion", proposed_cb);
}

static void fetched_cb(struct image_fetch *fetch)
{
    struct lane *lane = fetch->data;
    const struct watched_tag *tag = current(lane);
    struct digest key;

    make_key(lane->watch, tag, &fetch->root, &key);
    if (fetch->error != OK) {
        LOG_DEBUG("%s:%s cannot be fetched: %s", tag->repository, tag->tag, fetch->why.text);
    }
    if (fetch->error != OK || periodic_is_closing(&lane->watch->job) ||
        was_tried(lane->watch, &key)) {
        tag_done(lane);
    } else {
        propose(lane);
    }
}

/* image: the one that the tag names now. */
static void consider(struct lane *lane, const struct digest *image)
{
    const struct watched_tag *tag = current(lane);
    struct digest key;

    make_key(lane->watch, tag, image, &key);
    /* An earlier proposal may be waiting for a signature that the registry now has. */
    if (digest_equal(image, &tag->target) || (was_tried(lane->watch, &key) && !lane->is_asking)) {
        tag_done(lane);
        return;
    }
    lane->fetch.data = lane;
    image_fetch_start(lane->watch->worker, &lane->fetch, bytes_of_string(tag->repository),
                      bytes_of_string(tag->tag), fetched_cb);
}

static void asked_cb(struct remote_tag_request *request)
{
    struct lane *lane = request->data;

    if (request->error != OK) {
        tag_done(lane);
    } else {
        consider(lane, &request->digest);
    }
}

/* --- turns ------------------------------------------------------------------------------------ */

/* A lane that finishes inside this loop leaves its place to the next ones. */
static void lanes_begin(struct remote_watch *watch)
{
    if (watch->is_beginning) {
        return;
    }
    watch->is_beginning = true;
    LIST_FOR_EACH (item, &watch->lanes) {
        struct lane *lane = container_of(item, struct lane, link);

        if (lane->state == LANE_DUE && watch->n_busy < BUSY_MAX &&
            !periodic_is_closing(&watch->job)) {
            lane->state = LANE_BUSY;
            lane->watch = watch;
            watch->n_busy++;
            periodic_begin(&watch->job);
            tag_next(lane);
        }
    }
    watch->is_beginning = false;
}

static void lane_end(struct lane *lane)
{
    struct remote_watch *watch = lane->watch;

    PRE(lane->state == LANE_BUSY && watch->n_busy > 0);
    lane->state = LANE_IDLE;
    free(lane->tags);
    lane->tags = NULL;
    lane->n_tags = lane->capacity = 0;
    watch->n_busy--;
    if (periodic_end(&watch->job)) {
        lanes_begin(watch);
    }
}

/* True if the next tag needs nothing. The caller skips such tags in a loop, so that the stack does
 * not grow with them. */
static bool is_settled(struct lane *lane)
{
    const struct watched_tag *tag = current(lane);
    struct digest key;

    if (lane->is_asking) {
        return false;
    }
    make_key(lane->watch, tag, &tag->here, &key);
    return was_tried(lane->watch, &key);
}

static void tag_next(struct lane *lane)
{
    struct remote_watch *watch = lane->watch;
    bool goes_on = watch->is_leading && !periodic_is_closing(&watch->job);

    while (goes_on && lane->next < lane->n_tags && is_settled(lane)) {
        lane->next++;
    }
    if (!goes_on || lane->next == lane->n_tags) {
        lane_end(lane);
    } else if (lane->is_asking) {
        lane->request.data = lane;
        remote_tag(watch->worker, &lane->request, bytes_of_string(current(lane)->repository),
                   bytes_of_string(current(lane)->tag), asked_cb);
    } else {
        consider(lane, &current(lane)->here);
    }
}

static void tick(struct periodic *job)
{
    struct remote_watch *watch = container_of(job, struct remote_watch, job);
    struct consensus_status status;

    control_status(watch->worker->control, &status);
    watch->is_leading = periodic_leads(job);
    if (status.progress.term != watch->term) {
        /* A new leader first asks all registries, even if it was already the leader at the last
         * turn, in an earlier term. */
        watch->term = status.progress.term;
        LIST_FOR_EACH (item, &watch->lanes) {
            container_of(item, struct lane, link)->turn = 0;
        }
    }
    if (watch->is_leading) {
        lanes_list(&watch->lanes, watch->worker->catalog);
        lanes_begin(watch);
    }
}

static void release(struct periodic *job)
{
    struct remote_watch *watch = container_of(job, struct remote_watch, job);

    LIST_FOR_EACH (item, &watch->lanes) {
        lane_free(container_of(item, struct lane, link));
    }
    free(watch);
}

struct remote_watch *remote_watch_open(struct worker *worker)
{
    struct remote_watch *watch = memory_zero(sizeof *watch);

    watch->worker = worker;
    list_init(&watch->lanes);
    periodic_open(&watch->job, JOB_REMOTE_WATCH, worker, tick, release);
    periodic_every(&watch->job, TURN_MS);
    return watch;
}

void remote_watch_close(struct remote_watch *watch, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&watch->job, closed_cb, data);
    if (watch->n_busy == 0) {
        return;
    }
    LIST_FOR_EACH (item, &watch->lanes) {
        /* Otherwise it would wait for a log that accepts nothing more. */
        image_fetch_give_up(&container_of(item, struct lane, link)->fetch);
    }
}
