#include "node/api/lists/stage_state.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "node/access/decision.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_state_image.h"
#include "node/api/lists/tagged.h"
#include "node/core/log_time.h"
#include "promotion/evaluation/regate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/release_tags.h"
#include "promotion/releases/releases.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* A step begins no further image after this time: on a loop, and on a background thread. */
constexpr unsigned STEP_NS = 2000000;
constexpr unsigned BACKGROUND_STEP_NS = 500000000;
constexpr unsigned AHEAD_MAX = 32; /* Repositories. */
/* Tags of one repository, for the images that are not checked. */
constexpr unsigned COUNTED_MAX = 10000;

struct walking {
    struct stage_walk *walk;
    const struct stage_step *step;
    uint64_t now_ms, end_ns;
    struct bytes repository; /* The one that is being visited. */
};

/* --- the current images of a repository ------------------------------------------------------- */

static void add_current(struct current_images *current, const struct digest *digest)
{
    current->digests = array_grow(current->digests, current->n, &current->room, sizeof *digest);
    current->digests[current->n++] = *digest;
}

static void sort_current(struct current_images *current)
{
    if (current->n > 0) {
        qsort(current->digests, current->n, sizeof *current->digests, digest_compare);
    }
}

static bool is_current(const struct current_images *current, const struct digest *digest)
{
    return current->n > 0 &&
           bsearch(digest, current->digests, current->n, sizeof *digest, digest_compare) != NULL;
}

static void forget_current(struct current_images *current)
{
    free(current->digests);
    *current = (struct current_images){.n = 0};
}

static void find_current(const struct walking *walking, struct current_images *out)
{
    struct catalog_txn *txn = walking->step->txn;
    struct releases releases;
    struct digest highest;
    struct lease lease;

    forget_current(out);
    snprintf(out->repository, sizeof out->repository, BYTES_FMT, BYTES_ARG(walking->repository));
    releases_open(txn, walking->step->stage, walking->repository, &ENVIRONMENT_NOW, &releases);
    for (size_t i = 0; i < releases.list.n; i++) {
        add_current(out, &releases.list.releases[i].digest);
    }
    /* A withdrawn release is still deployed for as long as a channel points to it. */
    for (size_t i = 0; i < releases.list.n_channels; i++) {
        add_current(out, &releases.list.channels[i].digest);
    }
    if (releases_find_highest(&releases, &highest)) {
        add_current(out, &highest);
    }
    out->is_incomplete = releases.list.is_incomplete;
    releases_close(&releases);
    LEASE_FOR_EACH (lease, txn, walking->repository, NULL, walking->now_ms) {
        if (!lease_is_reserved(lease.holder)) {
            add_current(out, &lease.digest);
        }
    }
    sort_current(out);
}

/* Count the tagged images that are not current. */
static void count_others(const struct walking *walking)
{
    struct current_images others = {.n = 0};
    struct tag_record record;
    struct bytes tag;
    unsigned n = 0;

    TAG_RECORD_FOR_EACH (tag, record, walking->step->txn, walking->repository) {
        if (!attachment_tag_is(tag) && !is_current(&walking->walk->current, &record.digest)) {
            add_current(&others, &record.digest);
        }
        if (++n == COUNTED_MAX) {
            break;
        }
    }
    sort_current(&others);
    for (size_t i = 0; i < others.n; i++) {
        walking->walk->totals.not_checked +=
            i == 0 || !digest_equal(&others.digests[i], &others.digests[i - 1]);
    }
    forget_current(&others);
}

/* --- reading ahead ---------------------------------------------------------------------------- */

/* If the findings of one image are not cached, those of the next ones are probably not either. */
static void read_ahead(struct walking *walking)
{
    const struct stage_step *step = walking->step;
    uint64_t end_ns = clock_monotonic_ns() + STEP_NS;
    /* Without a list, only gates need findings, and mostly if one of them is critical. */
    size_t n_worst = walking->walk->n_listed > 0 ? walking->walk->n_listed : 1;
    struct bytes name, capture;
    struct digest newest;

    walking->walk->n_ahead = 1; /* The current one. */
    REPOSITORY_FOR_EACH (name, step->txn, walking->repository) {
        if (!bytes_starts_with(name, step->stage->repos.prefix) ||
            walking->walk->n_ahead == AHEAD_MAX || clock_monotonic_ns() > end_ns) {
            break;
        }
        walking->walk->n_ahead++;
        if (repository_pattern_match(&step->stage->repos, name, &capture) &&
            (step->access == NULL || access_view_may(step->access, ACTION_PULL, name)) &&
            newest_digest(step->txn, name, &newest)) {
            struct image_scan scan = {.txn = step->txn,
                                      .pipeline = step->pipeline,
                                      .repository = name,
                                      .now_ms = walking->now_ms};

            scan_reader_expect(walking->walk->reader, &scan, &newest, n_worst);
        }
    }
}

/* --- the walk --------------------------------------------------------------------------------- */

static void move_to(struct walking *walking, const struct digest *digest)
{
    struct stage_walk *walk = walking->walk;

    snprintf(walk->repository, sizeof walk->repository, BYTES_FMT, BYTES_ARG(walking->repository));
    walk->digest = *digest;
}

static enum stage_progress pause_if_late(const struct walking *walking)
{
    return clock_monotonic_ns() > walking->end_ns || background_is_canceled() ? STAGE_PAUSED
                                                                              : STAGE_DONE;
}

static void count(struct stage_totals *totals, const struct image_state *state)
{
    totals->images++;
    totals->failing += state->result == REGATE_FAIL;
    totals->warned += image_state_has_warning(state);
    totals->unknown += state->unknown != NULL;
    totals->unreadable += state->unknown != NULL && strcmp(state->unknown, "unreadable") == 0;
    for (size_t i = 0; i < SEVERITIES; i++) {
        totals->with[i] += state->counts[i] > 0;
    }
}

/* STAGE_DONE: the step can go on. */
static enum stage_progress visit_image(struct walking *walking, const struct digest *digest)
{
    const struct stage_step *step = walking->step;
    struct stage_walk *walk = walking->walk;
    const struct image_question question = {
        {step->txn, step->stage, walking->repository, digest, walking->now_ms, NULL},
        step->pipeline,
        scan_reader_source(walk->reader),
        walk->n_listed};
    struct image_state state;
    bool goes_on;

    if (walk->examine != NULL) {
        if (!walk->examine(walk, &question)) {
            return STAGE_STOPPED;
        }
        move_to(walking, digest);
        return pause_if_late(walking);
    }
    image_state_find(&question, &state);
    if (scan_reader_lacks(walk->reader)) {
        image_state_release(&state);
        if (walk->n_ahead == 0) {
            read_ahead(walking);
        }
        return STAGE_PAUSED;
    }
    move_to(walking, digest);
    count(&walk->totals, &state);
    goes_on = walk->visit == NULL || walk->visit(walk, &question, &state);
    image_state_release(&state);
    scan_reader_forget(walk->reader);
    return goes_on ? pause_if_late(walking) : STAGE_STOPPED;
}

static enum stage_progress visit_tagged(struct walking *walking, struct digest after)
{
    struct manifest_record manifest;
    struct digest digest;

    MANIFEST_FOR_EACH_FROM(digest, manifest, walking->step->txn, walking->repository, &after)
    {
        enum stage_progress progress;

        if (digest_equal(&digest, &after)) {
            continue;
        }
        if (image_has_tag(walking->step->txn, walking->repository, &digest) ||
            is_current(&walking->walk->current, &digest)) {
            progress = visit_image(walking, &digest);
        } else {
            move_to(walking, &digest);
            progress = pause_if_late(walking);
        }
        if (progress != STAGE_DONE) {
            return progress;
        }
    }
    return STAGE_DONE;
}

static enum stage_progress visit_current(struct walking *walking, struct digest after)
{
    const struct current_images *current = &walking->walk->current;
    enum stage_progress progress = STAGE_DONE;
    struct manifest_record manifest;

    for (size_t i = 0; i < current->n && progress == STAGE_DONE; i++) {
        /* The image may have been deleted since an earlier step found it. */
        if (digest_compare(&current->digests[i], &after) > 0 &&
            catalog_manifest(walking->step->txn, walking->repository, &current->digests[i],
                             &manifest) == OK) {
            after = current->digests[i];
            progress = visit_image(walking, &after);
        }
    }
    if (progress == STAGE_DONE && walking->walk->counts_others) {
        count_others(walking);
    }
    return progress;
}

static enum stage_progress visit_images(struct walking *walking, struct digest after)
{
    struct stage_walk *walk = walking->walk;
    enum stage_progress progress;

    if (!bytes_equal_string(walking->repository, walk->current.repository)) {
        find_current(walking, &walk->current);
    }
    /* Listing too many images is better than omitting one that is in use. */
    progress = walk->is_all || walk->current.is_incomplete ? visit_tagged(walking, after)
                                                           : visit_current(walking, after);
    if (progress == STAGE_DONE) {
        walk->totals.incomplete += walk->current.is_incomplete;
    }
    return progress;
}

static enum stage_progress visit_repository(struct walking *walking, struct bytes repository,
                                            struct digest after)
{
    const struct stage_step *step = walking->step;
    enum stage_progress progress = STAGE_DONE;
    struct bytes capture;

    walking->repository = repository;
    if (repository_pattern_match(&step->stage->repos, repository, &capture)) {
        if (step->access == NULL || access_view_may(step->access, ACTION_PULL, repository)) {
            progress = visit_images(walking, after);
        } else {
            walking->walk->totals.has_hidden = true;
        }
    }
    if (progress != STAGE_DONE) {
        return progress;
    }
    move_to(walking, &(struct digest){});
    walking->walk->n_ahead -= walking->walk->n_ahead > 0;
    return pause_if_late(walking);
}

static enum stage_progress visit_repositories(struct walking *walking, struct bytes last)
{
    const struct repository_pattern *repos = &walking->step->stage->repos;
    enum stage_progress progress = STAGE_DONE;
    struct bytes name;

    if (repos->wildcard == WILDCARD_NONE) {
        return last.size == 0 ? visit_repository(walking, repos->text, (struct digest){})
                              : STAGE_DONE;
    }
    /* A name equal to the prefix would leave nothing for the wildcard. */
    REPOSITORY_FOR_EACH (name, walking->step->txn,
                         bytes_compare(last, repos->prefix) > 0 ? last : repos->prefix) {
        if (!bytes_starts_with(name, repos->prefix)) {
            break;
        }
        progress = visit_repository(walking, name, (struct digest){});
        if (progress != STAGE_DONE) {
            break;
        }
    }
    return progress;
}

enum stage_progress stage_walk_step(struct stage_walk *walk, const struct stage_step *step)
{
    struct walking walking = {.walk = walk,
                              .step = step,
                              .now_ms = agreed_time_ms(step->worker),
                              .end_ns = clock_monotonic_ns() + (background_is_this_thread()
                                                                    ? BACKGROUND_STEP_NS
                                                                    : STEP_NS)};
    enum stage_progress progress = STAGE_DONE;
    char last[sizeof walk->repository];

    memcpy(last, walk->repository, sizeof last);
    if (walk->reader == NULL) {
        walk->reader = scan_reader_open(step->worker);
    }
    if (walk->digest.algorithm != 0) {
        progress = visit_repository(&walking, bytes_of_string(last), walk->digest);
    }
    if (progress == STAGE_DONE) {
        progress = visit_repositories(&walking, bytes_of_string(last));
    }
    if (progress == STAGE_DONE) {
        forget_current(&walk->current);
    }
    return progress;
}

void stage_walk_release(struct stage_walk *walk)
{
    scan_reader_close(walk->reader);
    walk->reader = NULL;
    forget_current(&walk->current);
}
