#include "node/api/lists/stage_state.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/api/lists/current_release.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_state_image.h"
#include "node/api/lists/tagged.h"
#include "node/core/log_time.h"
#include "promotion/evaluation/regate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/untagged_lifetime.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define STEP_NS 2000000u /* On a loop, a step begins no further image after this time. */
/* Lookups in the search for the channels of one repository. */
#define LOOKUPS_MAX 2000u
#define AHEAD_MAX   32u    /* Repositories. */
#define COUNTED_MAX 10000u /* Tags of one repository, for the images that are not checked. */

struct walking {
    struct stage_walk *walk;
    const struct stage_step *step;
    uint64_t now_ms, end_ns;
    /* The current repository, and its current images. These may repeat. */
    struct bytes repository;
    struct digest *current;
    size_t n_current, room;
};

/* --- the current images of a repository ------------------------------------------------------- */

static void add_current(struct walking *walking, const struct digest *digest)
{
    if (walking->n_current == walking->room) {
        walking->room = 2 * walking->room + 8;
        walking->current = memory_resize(walking->current, walking->room * sizeof *digest);
    }
    walking->current[walking->n_current++] = *digest;
}

static void add_tagged(struct walking *walking, struct bytes name)
{
    struct tag_record tag;

    if (catalog_tag(walking->step->txn, walking->repository, name, &tag) == OK) {
        add_current(walking, &tag.digest);
    }
}

/* Empty: there is none. */
static struct bytes tag_after(const struct walking *walking, struct bytes after)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, walking->step->txn, walking->repository, after) {
        return tag;
    }
    return BYTES_NONE;
}

/* The channels are those that the stage declares, or else the tags without a digit. Unlike
 * channels_json(), this finds all of them, or returns false. */
static bool add_channels(struct walking *walking)
{
    const json_t *declared = walking->step->stage->channels;
    uint8_t after[TAG_MAX_SIZE];
    size_t size = 0;

    for (size_t i = 0; i < json_array_size(declared); i++) {
        add_tagged(walking, bytes_of_string(json_string_value(json_array_get(declared, i))));
    }
    for (unsigned i = 0; declared == NULL && i < LOOKUPS_MAX; i++) {
        struct bytes tag = tag_after(walking, bytes_of(after, size));

        if (tag.size == 0 || tag.size > sizeof after) {
            return tag.size == 0;
        }
        for (size = 0; size < tag.size && !isdigit(tag.data[size]); size++) {
            after[size] = tag.data[size];
        }
        if (size < tag.size) {
            after[size++] = '9' + 1; /* Skips all tags that have a digit here. */
        } else {
            add_tagged(walking, tag);
        }
    }
    return declared != NULL;
}

/* Sorts them. Returns false if some may be missing. */
static bool find_current(struct walking *walking)
{
    struct catalog_txn *txn = walking->step->txn;
    struct current_release release;
    struct pin pin;
    bool is_whole;

    walking->n_current = 0;
    is_whole = add_channels(walking);
    if (current_release_find(txn, walking->repository, &release)) {
        add_current(walking, &release.newest.digest);
        add_current(walking, &release.highest.digest);
    } else {
        is_whole = false; /* The search gives up after many tags of attachments. */
    }
    PIN_FOR_EACH (pin, txn, walking->repository, NULL, walking->now_ms) {
        if (!pin_is_reserved(pin.holder)) {
            add_current(walking, &pin.digest);
        }
    }
    if (walking->n_current > 0) {
        qsort(walking->current, walking->n_current, sizeof *walking->current, digest_compare);
    }
    return is_whole;
}

static bool is_current_or_tagged(const struct walking *walking, const struct digest *digest)
{
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, walking->step->txn, walking->repository, digest) {
        if (!attachment_tag_is(tag)) {
            return true;
        }
    }
    return walking->n_current > 0 && bsearch(digest, walking->current, walking->n_current,
                                             sizeof *digest, digest_compare) != NULL;
}

/* Count the tagged images that are not current. The list of current ones is used up. */
static void count_others(struct walking *walking)
{
    const size_t n_current = walking->n_current;
    struct tag_record record;
    struct bytes tag;
    unsigned n = 0;

    TAG_RECORD_FOR_EACH (tag, record, walking->step->txn, walking->repository) {
        if (!attachment_tag_is(tag) && bsearch(&record.digest, walking->current, n_current,
                                               sizeof record.digest, digest_compare) == NULL) {
            add_current(walking, &record.digest);
        }
        if (++n == COUNTED_MAX) {
            break;
        }
    }
    qsort(walking->current + n_current, walking->n_current - n_current, sizeof record.digest,
          digest_compare);
    for (size_t i = n_current; i < walking->n_current; i++) {
        walking->walk->totals.not_checked +=
            !digest_equal(&walking->current[i], &walking->current[i - 1]);
    }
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
            scan_reader_expect(walking->walk->reader, step->txn, name, &newest, n_worst);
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
    totals->failing += state->verdict == REGATE_FAIL;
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
        if (is_current_or_tagged(walking, &digest)) {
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

static enum stage_progress visit_images(struct walking *walking, struct digest after)
{
    enum stage_progress progress = STAGE_DONE;

    /* Listing too many images is better than omitting one that is in use. */
    if (!find_current(walking) || walking->walk->is_all) {
        return visit_tagged(walking, after);
    }
    for (size_t i = 0; i < walking->n_current && progress == STAGE_DONE; i++) {
        if (digest_compare(&walking->current[i], &after) > 0) {
            after = walking->current[i];
            progress = visit_image(walking, &after);
        }
    }
    if (progress == STAGE_DONE && walking->walk->counts_others) {
        count_others(walking);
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
    move_to(walking, &(struct digest){0});
    walking->walk->n_ahead -= walking->walk->n_ahead > 0;
    return pause_if_late(walking);
}

static enum stage_progress visit_repositories(struct walking *walking, struct bytes last)
{
    const struct repository_pattern *repos = &walking->step->stage->repos;
    enum stage_progress progress = STAGE_DONE;
    struct bytes name;

    if (repos->wildcard == WILDCARD_NONE) {
        return last.size == 0 ? visit_repository(walking, repos->text, (struct digest){0})
                              : STAGE_DONE;
    }
    /* A name equal to the prefix would leave nothing for the wildcard. */
    REPOSITORY_FOR_EACH (name, walking->step->txn,
                         bytes_compare(last, repos->prefix) > 0 ? last : repos->prefix) {
        if (!bytes_starts_with(name, repos->prefix)) {
            break;
        }
        progress = visit_repository(walking, name, (struct digest){0});
        if (progress != STAGE_DONE) {
            break;
        }
    }
    return progress;
}

/* On a background thread, a step ends only when blobs must be loaded. */
enum stage_progress stage_walk_step(struct stage_walk *walk, const struct stage_step *step)
{
    struct walking walking = {
        .walk = walk,
        .step = step,
        .now_ms = agreed_time_ms(step->worker),
        .end_ns = background_is_this_thread() ? UINT64_MAX : clock_monotonic_ns() + STEP_NS};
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
    free(walking.current);
    return progress;
}

void stage_walk_release(struct stage_walk *walk)
{
    scan_reader_close(walk->reader);
    walk->reader = NULL;
}
