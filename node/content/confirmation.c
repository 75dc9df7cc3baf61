/* A holder checks its own file (node/content/copy_check.h).
 *
 * A sample of an object is read and compared with this node's file. The first time, the reader
 * also checks the digest of the whole object (node/content/cold.h).
 *
 *   hash the file's end --> ask the member that reads this object for all --same--> confirmed
 *                                     | anything else
 *                                     v
 *                           ask the bucket --same--> confirmed
 *                                     | other bytes
 *                                     v
 *                           check the whole file: if it is good, the object is wrong */

#include "node/content/confirmation.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/cold.h"
#include "node/content/content.h"
#include "node/content/copy_check.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/blobs/read.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <errno.h>
#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int TARGET_MAX = 128 + DIGEST_TEXT_MAX;
/* The member may have to read the whole object, as one of many on a slow link, and giving up means
 * reading it again. So this allows for 100 kB/s. A member that is down is noticed without this
 * limit, and the member itself notices a bucket that hangs. */
#define OBJECT_READ_MS(bytes) (120000 + (uint64_t)(bytes) / 100)

struct confirmation {
    struct confirmation_options options;
    char digest[DIGEST_TEXT_MAX];
    uint64_t size;
    struct copy_evidence evidence;
    struct copy_evidence unasked; /* Its last holder is asked first, and the object at the end. */
    struct reason why;
    bool is_canceled;
    struct task task;
    /* The question that is under way. */
    uint64_t holder; /* 0: the question is not for a holder. */
    struct peer_request request;
    bool is_requesting;
    struct copy_check check;
    struct cold_sample sample;
    struct pool_work work;
    /* The hash of the sample in this node's file; algorithm 0: it has no file. */
    struct digest own_hash;
    enum error own_error;
};

static void advance(struct confirmation *confirmation);

static void request_start(struct confirmation *confirmation, uint64_t member, const char *target,
                          const struct peer_events *events, uint64_t idle_ms)
{
    struct peers *peers = confirmation->options.worker->peers;

    if (confirmation->is_canceled || peers_is_closing(peers)) {
        confirmation->is_canceled = true;
        advance(confirmation);
        return;
    }
    peer_request_init(&confirmation->request, member, "GET", target, events);
    confirmation->request.idle_ms = idle_ms;
    confirmation->is_requesting = true;
    peer_request_start(peers, &confirmation->request);
}

static struct confirmation *request_end(struct peer_request *request)
{
    struct confirmation *confirmation = container_of(request, struct confirmation, request);

    confirmation->is_requesting = false;
    return confirmation;
}

static bool is_wanted_cb(struct copy_check *check)
{
    return !container_of(check, struct confirmation, check)->is_canceled &&
           !self_is_stopping(check->worker->self);
}

static void check_own_file(struct confirmation *confirmation, bool is_quick,
                           void (*cb)(struct copy_check *check, enum error error))
{
    confirmation->check = (struct copy_check){.worker = confirmation->options.worker,
                                              .digest = confirmation->options.digest,
                                              .quick_size = is_quick ? confirmation->size : 0,
                                              .is_wanted = is_wanted_cb,
                                              .cb = cb};
    copy_check_start(&confirmation->check);
}

/* --- holders ---------------------------------------------------------------------------------- */

static void note_silent(struct confirmation *confirmation, uint64_t holder)
{
    struct silent_members *silent = confirmation->options.silent;

    if (silent != NULL && silent->n < MEMBERS_MAX &&
        !members_contain(silent->ids, silent->n, holder)) {
        silent->ids[silent->n++] = holder;
    }
    reason_set(&confirmation->why, "%s does not respond",
               peers_name(confirmation->options.worker->peers, holder).text);
}

static void holder_answered(struct confirmation *confirmation, bool has_answered, bool is_good)
{
    struct copy_evidence *evidence = &confirmation->evidence;

    if (!has_answered) {
        note_silent(confirmation, confirmation->holder);
    } else if (is_good) {
        evidence->holders[evidence->n_holders++] = confirmation->holder;
    } else {
        reason_set(&confirmation->why, "%s could not read its copy",
                   peers_name(confirmation->options.worker->peers, confirmation->holder).text);
    }
    confirmation->holder = 0;
    advance(confirmation);
}

static void own_copy_cb(struct copy_check *check, enum error error)
{
    holder_answered(container_of(check, struct confirmation, check), true, error == OK);
}

static void check_done_cb(struct peer_request *request, enum error error, const struct reason *)
{
    holder_answered(request_end(request), error == OK, error == OK && peer_status(request) == 204);
}

static void ask_holder(struct confirmation *confirmation, uint64_t holder)
{
    static const struct peer_events events = {.done = check_done_cb};
    const struct confirmation_options *options = &confirmation->options;
    char target[TARGET_MAX];

    confirmation->holder = holder;
    if (options->silent != NULL &&
        members_contain(options->silent->ids, options->silent->n, holder)) {
        holder_answered(confirmation, false, false);
        return;
    }
    if (holder == peers_self(options->worker->peers)) {
        check_own_file(confirmation, options->is_quick, own_copy_cb);
        return;
    }
    snprintf(target, sizeof target, "/internal/v1/blobs/%s/check?quick=%" PRIu64,
             confirmation->digest, options->is_quick ? confirmation->size : 0);
    request_start(confirmation, holder, target, &events, PEER_READ_MS(confirmation->size));
}

/* --- the object ------------------------------------------------------------------------------- */

/* Without a file to compare with, the size of the object is all that can be checked. */
static bool take_sample(struct confirmation *confirmation, const struct digest *hash)
{
    if (confirmation->own_hash.algorithm != 0 && !digest_equal(hash, &confirmation->own_hash)) {
        return false;
    }
    confirmation->evidence.object = confirmation->sample.object;
    advance(confirmation);
    return true;
}

static void difference_cb(struct copy_check *check, enum error error)
{
    struct confirmation *confirmation = container_of(check, struct confirmation, check);
    struct worker *worker = confirmation->options.worker;

    if (error == OK && !confirmation->is_canceled) {
        worker->content->cold->note_wrong(worker, &check->digest, confirmation->sample.object);
    }
    reason_set(&confirmation->why, "its object in the bucket differs from the file of %s",
               peers_name(worker->peers, peers_self(worker->peers)).text);
    advance(confirmation);
}

static void sample_cb(struct cold_sample *sample, enum error error)
{
    struct confirmation *confirmation = container_of(sample, struct confirmation, sample);

    if (error != OK) {
        confirmation->why = sample->why;
        advance(confirmation);
    } else if (!take_sample(confirmation, &sample->hash)) {
        check_own_file(confirmation, false, difference_cb);
    }
}

static void ask_bucket(struct confirmation *confirmation)
{
    struct worker *worker = confirmation->options.worker;

    if (confirmation->is_canceled) {
        advance(confirmation);
    } else {
        worker->content->cold->sample(worker, &confirmation->sample);
    }
}

static void shared_done_cb(struct peer_request *request, enum error error, const struct reason *)
{
    struct confirmation *confirmation = request_end(request);
    struct digest hash;

    if (error != OK || peer_status(request) != 204 ||
        (!confirmation->sample.is_quick &&
         peer_answer_header(request, COLD_CHECKED_HEADER)[0] == '\0') ||
        digest_parse(bytes_of_string(peer_answer_header(request, COLD_SAMPLE_HEADER)), &hash) !=
            OK ||
        !take_sample(confirmation, &hash)) {
        ask_bucket(confirmation);
    }
}

/* The same member for all nodes, so that the bucket gets one request if they evict together. */
static uint64_t reader_of(struct worker *worker, const struct digest *digest)
{
    uint64_t rank[MEMBERS_MAX], self = peers_self(worker->peers);
    struct placement placement;
    size_t n;

    placement_now(worker, &placement);
    n = placement_rank(&placement, placement_slot_of_digest(digest), rank);
    for (size_t i = 0; i < n; i++) {
        if (rank[i] == self || !peers_avoids(worker->peers, rank[i])) {
            return rank[i];
        }
    }
    return self;
}

static void own_sample_work(struct pool_work *work)
{
    struct confirmation *confirmation = container_of(work, struct confirmation, work);
    struct blob_store *blobs = confirmation->options.worker->content->blobs;
    const struct digest *digest = &confirmation->options.digest;
    uint64_t offset = cold_sample_offset(confirmation->size), size;
    uint8_t *bytes;
    size_t n;
    int fd;
    enum error error = blob_open(blobs, digest, &fd, &size, NULL);

    if (error == OK) {
        bytes = memory_alloc(COLD_SAMPLE_SIZE);
        if (durable_read_at(fd, bytes, COLD_SAMPLE_SIZE, offset, &n, NULL) == OK) {
            digest_of(DIGEST_SHA256, bytes_of(bytes, n), &confirmation->own_hash);
        } else {
            error = blob_unread(blobs, digest, fd, errno, NULL);
        }
        free(bytes);
        close(fd);
    }
    confirmation->own_error = error == ERROR_NOT_FOUND || error == ERROR_CORRUPT ? OK : error;
}

static void own_sample_work_cb(struct pool_work *work)
{
    static const struct peer_events events = {.done = shared_done_cb};
    struct confirmation *confirmation = container_of(work, struct confirmation, work);
    const struct cold_sample *sample = &confirmation->sample;
    uint64_t reader = reader_of(confirmation->options.worker, &sample->digest);
    char target[TARGET_MAX];

    if (confirmation->own_error != OK) {
        reason_set(&confirmation->why, "its file could not be compared with its object: %s",
                   error_text(confirmation->own_error));
        advance(confirmation);
    } else if (reader == sample->member) {
        ask_bucket(confirmation);
    } else {
        snprintf(target, sizeof target,
                 COLD_SAMPLE_PATH "%s?object=%" PRIu64 "&member=%" PRIu64 "%s",
                 confirmation->digest, sample->object, sample->member,
                 sample->is_quick ? "&quick=1" : "");
        request_start(confirmation, reader, target, &events, OBJECT_READ_MS(sample->size));
    }
}

static void ask_object(struct confirmation *confirmation)
{
    struct worker *worker = confirmation->options.worker;

    confirmation->sample = (struct cold_sample){.digest = confirmation->options.digest,
                                                .object = confirmation->unasked.object,
                                                .size = confirmation->size,
                                                .member = peers_self(worker->peers),
                                                .is_quick = confirmation->options.is_quick,
                                                .cb = sample_cb};
    confirmation->unasked.object = 0;
    pool_start(&worker->loop, &confirmation->work, own_sample_work, own_sample_work_cb);
}

/* --- what comes next -------------------------------------------------------------------------- */

/* The evidence if all copies that were not asked for yet turn out to be good. */
static struct copy_evidence best_case(const struct confirmation *confirmation)
{
    struct copy_evidence best = confirmation->evidence;

    best.object = best.object != 0 ? best.object : confirmation->unasked.object;
    for (size_t i = 0; i < confirmation->unasked.n_holders; i++) {
        best.holders[best.n_holders++] = confirmation->unasked.holders[i];
    }
    return best;
}

static bool meets_goal(const struct confirmation_options *options, struct catalog_txn *txn,
                       const struct copy_evidence *evidence)
{
    struct blob_record blob;

    if (options->goal != CONFIRM_EXIT) {
        return evidence->n_holders > 0 || evidence->object != 0;
    }
    return catalog_blob(txn, &options->digest, &blob) != OK || /* It was collected. */
           copy_may_go(txn, &blob, options->member, options->exit, evidence);
}

static void step(struct task *task)
{
    struct confirmation *confirmation = container_of(task, struct confirmation, task);
    const struct confirmation_options *options = &confirmation->options;
    const struct copy_evidence best = best_case(confirmation);
    struct copy_evidence *unasked = &confirmation->unasked;
    struct catalog_txn txn;
    bool is_met, has_hope;

    catalog_read(options->worker->catalog, &txn);
    is_met = meets_goal(options, &txn, &confirmation->evidence);
    has_hope = !is_met && meets_goal(options, &txn, &best);
    catalog_read_end(&txn);
    if (confirmation->is_canceled || !has_hope) {
        options->cb(options->data,
                    is_met && !confirmation->is_canceled ? &confirmation->evidence : NULL,
                    &confirmation->why);
        free(confirmation);
    } else if (unasked->n_holders > 0) {
        ask_holder(confirmation, unasked->holders[--unasked->n_holders]);
    } else {
        ask_object(confirmation);
    }
}

static void advance(struct confirmation *confirmation)
{
    confirmation->task.run = step;
    mailbox_post(&confirmation->options.worker->mailbox, &confirmation->task);
}

/* A release does not wait for members that seem to be down, since it is tried again. Otherwise
 * they are the last to be asked. */
static void plan_holders(struct confirmation *confirmation, const struct copy_evidence *all)
{
    struct copy_evidence *unasked = &confirmation->unasked;
    uint64_t up[HOLDERS_MAX];
    size_t n_up = 0;

    for (size_t i = 0; i < all->n_holders; i++) {
        if (!peers_avoids(confirmation->options.worker->peers, all->holders[i])) {
            up[n_up++] = all->holders[i];
        } else if (confirmation->options.goal != CONFIRM_EXIT ||
                   confirmation->options.exit != COPY_RELEASE) {
            unasked->holders[unasked->n_holders++] = all->holders[i];
        } else {
            note_silent(confirmation, all->holders[i]);
        }
    }
    while (n_up > 0) {
        unasked->holders[unasked->n_holders++] = up[--n_up];
    }
}

/* The copies that are worth reading. For CONFIRM_FILE this node comes first, so that it reports its
 * own bad copy. */
static void find_copies(const struct confirmation_options *options, struct catalog_txn *txn,
                        const struct blob_record *blob, struct copy_evidence *all)
{
    uint64_t self = peers_self(options->worker->peers);

    switch (options->goal) {
    case CONFIRM_EXIT:
        copies_to_confirm(txn, blob, options->member, options->exit, all);
        break;
    case CONFIRM_FILE:
        all->n_holders = catalog_live_holders(txn, blob, all->holders);
        peers_near_first(options->worker->peers, all->holders, all->n_holders);
        for (size_t i = 1; i < all->n_holders; i++) {
            if (all->holders[i] == self) {
                all->holders[i] = all->holders[0];
                all->holders[0] = self;
            }
        }
        break;
    case CONFIRM_OBJECT:
        all->object = blob->has_object ? blob->object : 0;
        break;
    }
}

struct confirmation *confirmation_start(const struct confirmation_options *options)
{
    struct confirmation *confirmation = memory_zero(sizeof *confirmation);
    struct copy_evidence all = {};
    struct blob_record blob;
    struct catalog_txn txn;

    confirmation->options = *options;
    confirmation->why = (struct reason){"too few other copies are known"};
    digest_format(&options->digest, confirmation->digest);
    catalog_read(options->worker->catalog, &txn);
    if (catalog_blob(&txn, &options->digest, &blob) == OK) {
        confirmation->size = blob.size;
        find_copies(options, &txn, &blob, &all);
    }
    catalog_read_end(&txn);
    confirmation->unasked.object = options->worker->content->cold != NULL ? all.object : 0;
    plan_holders(confirmation, &all);
    advance(confirmation);
    return confirmation;
}

uint64_t confirmation_awaited(const struct confirmation *confirmation)
{
    return confirmation->holder;
}

void confirmation_cancel(struct confirmation *confirmation)
{
    confirmation->is_canceled = true;
    if (confirmation->is_requesting) {
        peer_cancel(&confirmation->request);
    }
}
