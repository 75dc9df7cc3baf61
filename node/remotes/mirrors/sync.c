/* The steps of a sync. Each has one request under way, so they share a union:
 *
 *   (quarantines -->) list the tags --> (protect) --> for each: digest --> image --> date
 *                                                                                       |
 *   list the repositories (MIRROR_LIST) --------> report to the log <---- (receipts) <--+
 *
 * A tag that fails does not stop the others, but several in a row do, since the registry is
 * probably down. In case it is not, the next sync starts with another tag. A sync frees itself
 * after its callback; one that is canceled first waits for its request. */

#include "node/remotes/mirrors/sync.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/reason_code.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/remotes/answer.h"
#include "node/remotes/cached.h"
#include "node/remotes/images/image_fetch.h"
#include "node/remotes/lists.h"
#include "node/remotes/mirrors/choose.h"
#include "node/remotes/mirrors/dating.h"
#include "node/remotes/mirrors/kept_tags.h"
#include "node/remotes/mirrors/known.h"
#include "node/remotes/mirrors/quarantines.h"
#include "node/remotes/mirrors/receipts.h"
#include "node/remotes/tags.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned FAILURES_MAX = 3; /* In a row. */
constexpr int BACKOFF_MS =
    60000; /* After the log refused a report, or the sync would start again. */

enum step {
    STEP_LIST,
    STEP_QUARANTINES,
    STEP_PROTECT,
    STEP_TAG,
    STEP_IMAGE,
    STEP_DATE,
    STEP_RECEIPTS,
    STEP_LOG,
    STEP_WAIT
};

struct sync {
    struct list link;
    struct worker *worker;
    struct sync_plan plan;
    struct mirror_settings settings;
    uint64_t fresh_ms; /* The time that the remote trusts a cached tag. */
    sync_cb cb;
    void *data;
    enum step step;
    bool is_canceled;
    json_t *kept; /* Tag -> digest of the last completely fetched image. */
    json_t *list; /* From the registry; NULL: there is none. */
    struct tag_choice choice;
    size_t first, next; /* The tag to start with, and the number done. */
    bool had_trouble;   /* In the previous sync. */
    /* The report to the log. */
    uint64_t images, pulls;
    unsigned n_failed, n_in_a_row;
    struct reason trouble; /* The first failure. */
    /* The requests under way. */
    union {
        struct remote_list repositories;
        struct quarantines_fetch quarantines;
        struct remote_list tags;
        struct remote_tag_request tag;
        struct image_fetch image;
        struct dating dating;
        struct receipts_fetch receipts;
        struct control_propose propose;
    } request;
    struct digest digest; /* The current tag's. */
    bool is_asked_again;  /* The current tag was requested again. */
    uv_timer_t backoff;
};

static void tag_next(struct sync *sync);

/* --- the end ---------------------------------------------------------------------------------- */

static void sync_over(struct sync *sync)
{
    list_remove(&sync->link);
    sync->cb(sync, sync->data);
    json_decref(sync->kept);
    json_decref(sync->list);
    mirror_settings_release(&sync->settings);
    free(sync);
}

static void backoff_closed_cb(uv_handle_t *timer)
{
    sync_over(timer->data);
}

static void backoff_cb(uv_timer_t *timer)
{
    uv_close((uv_handle_t *)timer, backoff_closed_cb);
}

/* Keep the slot for a while, so that this node does not start another sync. */
static void sync_back_off(struct sync *sync)
{
    sync->step = STEP_WAIT;
    CHECK(uv_timer_init(&sync->worker->loop, &sync->backoff) == 0);
    sync->backoff.data = sync;
    uv_timer_start(&sync->backoff, backoff_cb, BACKOFF_MS, 0);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct sync *sync = request->data;
    bool is_taken = error == OK && result->error == OK;

    if (error == OK && !is_taken) {
        LOG_INFO("mirror %s, %s: %s", sync->plan.mirror, sync->plan.repository, result->why.text);
    }
    if (is_taken && sync->step == STEP_PROTECT) {
        tag_next(sync);
    } else if (is_taken || sync->is_canceled || (error == OK && result->error == ERROR_NOT_FOUND)) {
        sync_over(sync);
    } else {
        sync_back_off(sync);
    }
}

static void propose(struct sync *sync, enum step step, struct mirror_sync *report)
{
    struct command_id id;

    sync->step = step;
    report->mirror = bytes_of_string(sync->plan.mirror);
    report->repository = bytes_of_string(sync->plan.repository);
    report->revision = sync->plan.revision;
    command_id_make(&id);
    sync->request.propose = (struct control_propose){.data = sync};
    buffer_init(&sync->request.propose.bytes, COMMAND_SIZE_MAX);
    command_mirror_synced(&sync->request.propose.bytes, &id, BYTES_LITERAL("caisson"), report);
    control_propose(sync->worker, &sync->request.propose, proposed_cb);
}

static void propose_report(struct sync *sync, struct mirror_sync *report)
{
    report->began_ms = sync->plan.now_ms;
    report->as_of_ms = sync->plan.now_ms > sync->fresh_ms ? sync->plan.now_ms - sync->fresh_ms : 0;
    report->is_whole = sync->plan.is_whole && sync->list != NULL;
    report->images = sync->images;
    report->pulls = sync->pulls;
    report->trouble = bytes_of_string(sync->trouble.text);
    propose(sync, STEP_LOG, report);
}

static void note_trouble(struct sync *sync, const char *what, const struct reason *why)
{
    if (sync->n_failed++ == 0) {
        sync->trouble = *why;
        if (what[0] != '\0') {
            reason_prefix(&sync->trouble, "%s", what);
        }
    }
    LOG_DEBUG("mirror %s, %s %s: %s", sync->plan.mirror, sync->plan.repository, what, why->text);
}

/* --- repositories ----------------------------------------------------------------------------- */

static void report_repositories(struct sync *sync, const json_t *list)
{
    struct bytes *names = memory_zero_array(MIRROR_REPOSITORIES_MAX, sizeof *names);
    struct mirror_sync report = {.repositories = names};
    const struct remote_settings *remote;
    struct buffer text;
    struct reason why;

    buffer_init(&text, MIRROR_REPOSITORIES_MAX * (NAME_MAX_SIZE + 1));
    remote = known_mirror_remote(sync->worker, sync->settings.remote, &why);
    if (remote == NULL || choose_repositories(&sync->settings, remote, list, &text,
                                              &report.n_repositories, &why) != OK) {
        note_trouble(sync, "", &why);
    }
    for (size_t i = 0, at = 0; i < report.n_repositories; i++, at += names[i - 1].size + 1) {
        names[i] = bytes_of_string((const char *)text.data + at);
    }
    propose_report(sync, &report);
    buffer_release(&text);
    free(names);
}

static void repositories_cb(struct remote_list *request)
{
    struct sync *sync = request->data;

    if (sync->is_canceled) {
        sync_over(sync);
        return;
    }
    if (request->error != OK) {
        note_trouble(sync, "the registry does not list its repositories", &request->why);
    } else if (request->warning[0] != '\0') {
        note_trouble(sync, "",
                     &(struct reason){"the registry has more repositories than can be listed: "
                                      "list them without a pattern"});
    }
    report_repositories(sync, request->list);
}

/* --- tags ------------------------------------------------------------------------------------- */

static struct bytes tag_at(const struct sync *sync, size_t at)
{
    PRE(at < sync->choice.n);
    return sync->choice.tags[(sync->first + at) % sync->choice.n];
}

static struct bytes current(const struct sync *sync)
{
    return tag_at(sync, sync->next);
}

/* Report the tags that the mirror includes now; without a list, the previous ones. */
static void report_tags(struct sync *sync)
{
    struct mirrored_tag *tags = memory_zero_array(MIRROR_TAGS_MAX, sizeof *tags);
    struct mirror_sync report = {.tags = tags};

    report.n_tags = kept_list(sync->kept, sync->list != NULL ? &sync->choice : NULL, tags);
    if (sync->n_failed == 0 && known_lacks_platforms(sync->worker, &sync->settings,
                                                     sync->plan.repository, tags, report.n_tags)) {
        note_trouble(sync, "",
                     &(struct reason){"no tag is selected: no tag has one of `platforms`"});
    }
    if (sync->n_failed > 1) {
        reason_prefix(&sync->trouble, "%u failures, the first", sync->n_failed);
    }
    propose_report(sync, &report);
    free(tags);
}

static void tag_done(struct sync *sync)
{
    sync->n_in_a_row = 0;
    sync->next++;
    tag_next(sync);
}

/* Make the next sync fetch this image again, with all attachments, which costs little. */
static void ask_again(struct sync *sync, size_t at)
{
    remember_digest(sync->kept, tag_at(sync, at), &(struct digest){});
}

/* Skip n tags. If this sync includes all attachments, the next one requests theirs. */
static void skip_tags(struct sync *sync, size_t n)
{
    for (; n > 0; n--, sync->next++) {
        if (sync->plan.is_whole) {
            ask_again(sync, sync->next);
        }
    }
    tag_next(sync);
}

static void tag_fail(struct sync *sync, const struct reason *why)
{
    char name[TAG_MAX_SIZE + 1];

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(current(sync)));
    note_trouble(sync, name, why);
    skip_tags(sync, ++sync->n_in_a_row == FAILURES_MAX ? sync->choice.n - sync->next : 1);
}

/* --- images ----------------------------------------------------------------------------------- */

static void receipts_cb(struct receipts_fetch *fetch)
{
    struct sync *sync = fetch->data;
    struct reason why = fetch->why;

    if (fetch->error == OK) {
        tag_done(sync);
        return;
    }
    ask_again(sync, sync->next);
    reason_prefix(&why, "its receipts");
    tag_fail(sync, &why);
}

static void dated_cb(struct dating *dating)
{
    struct sync *sync = dating->data;
    char remote[REMOTE_NAME_MAX + 1];

    if (!sync->settings.is_followed || sync->is_canceled) {
        tag_done(sync);
        return;
    }
    snprintf(remote, sizeof remote, BYTES_FMT, BYTES_ARG(sync->settings.remote));
    sync->step = STEP_RECEIPTS;
    sync->request.receipts = (struct receipts_fetch){.data = sync};
    receipts_fetch_start(sync->worker, &sync->request.receipts, remote, &sync->digest, receipts_cb);
}

/* The tag's image is complete. pulls: the number it took; 0 if it was already here. */
static void keep_image(struct sync *sync, uint64_t pulls)
{
    struct digest old = kept_digest(sync->kept, current(sync));

    sync->images += pulls > 0 && !digest_equal(&old, &sync->digest);
    remember_digest(sync->kept, current(sync), &sync->digest);
    sync->step = STEP_DATE;
    sync->request.dating = (struct dating){.data = sync,
                                           .repository = bytes_of_string(sync->plan.repository),
                                           .tag = current(sync),
                                           .digest = sync->digest};
    if (old.algorithm == 0 && !sync->is_canceled) {
        dating_start(sync->worker, &sync->request.dating, dated_cb);
    } else {
        dated_cb(&sync->request.dating);
    }
}

/* The number of pulls that this sync may still make; 0: why gives the reason. */
static uint64_t pulls_left(const struct sync *sync, struct reason *why)
{
    uint64_t left = sync->plan.pulls > sync->pulls ? sync->plan.pulls - sync->pulls : 0;

    return known_pulls_left(sync->worker, &sync->settings, left, why);
}

static void image_cb(struct image_fetch *fetch)
{
    struct sync *sync = fetch->data;
    struct reason why = fetch->why;

    sync->pulls += fetch->pulls;
    if (fetch->is_spent) {
        (void)pulls_left(sync, &why);
        note_trouble(sync, "", &why);
        skip_tags(sync, 1); /* Other tags may need no pulls. */
        return;
    }
    if (fetch->error == ERROR_DENIED) { /* Such as by a quarantine: the registry is not down. */
        sync->n_in_a_row = 0;
    }
    if (fetch->error != OK) {
        tag_fail(sync, &why);
        return;
    }
    if (!digest_equal(&fetch->root, &sync->digest)) {
        /* Or the registry was so slow that the fetch still got the older image. */
        tag_fail(sync, &(struct reason){"the tag was moved in the meantime"});
        return;
    }
    keep_image(sync, fetch->pulls);
}

static void fetch_image(struct sync *sync)
{
    struct reason why;

    sync->step = STEP_IMAGE;
    sync->request.image = (struct image_fetch){.data = sync};
    image_fetch_start_slowly(sync->worker, &sync->request.image,
                             bytes_of_string(sync->plan.repository), current(sync),
                             &sync->settings.platforms, pulls_left(sync, &why), image_cb);
}

/* --- the digest of a tag ---------------------------------------------------------------------- */

static void tag_cb(struct remote_tag_request *request);

static void ask_tag(struct sync *sync, bool is_again)
{
    sync->step = STEP_TAG;
    sync->is_asked_again = is_again;
    sync->request.tag = (struct remote_tag_request){.data = sync};
    (is_again ? remote_tag_again : remote_tag_fresh)(sync->worker, &sync->request.tag,
                                                     bytes_of_string(sync->plan.repository),
                                                     current(sync), tag_cb);
}

static void tag_cb(struct remote_tag_request *request)
{
    struct sync *sync = request->data;
    struct reason why = request->why;
    struct digest kept = kept_digest(sync->kept, current(sync));

    /* The registry has just listed the tag, but a cached response says that it does not exist. */
    if (request->error == ERROR_MANIFEST_UNKNOWN && !sync->is_asked_again && !sync->is_canceled) {
        ask_tag(sync, true);
        return;
    }
    /* An image that the registry has deleted is not a failure, and our copy stays. Nor is an image
     * that an administrator has blocked. */
    if (sync->is_canceled || request->is_gone || request->error == ERROR_MANIFEST_UNKNOWN ||
        request->error == ERROR_DENIED) {
        tag_done(sync);
        return;
    }
    if (request->error != OK || request->warning[0] != '\0') {
        if (request->error == OK) {
            remote_warning_read(request->warning, &why);
        }
        tag_fail(sync, &why);
        return;
    }
    sync->digest = request->digest;
    if (digest_equal(&kept, &sync->digest) && !sync->plan.is_whole) {
        tag_done(sync);
    } else {
        fetch_image(sync);
    }
}

static void tag_next(struct sync *sync)
{
    /* If the mirror's settings have changed, only the number of pulls matters. */
    bool is_over = sync->is_canceled ||
                   !known_mirror_is(sync->worker, sync->plan.mirror, sync->plan.revision);

    if (is_over && (sync->is_canceled || sync->pulls == 0)) {
        sync_over(sync);
    } else if (is_over || sync->next == sync->choice.n) {
        report_tags(sync);
    } else {
        ask_tag(sync, false);
    }
}

/* Eviction spares only the tags that the log knows, and a sync can take hours. Report new tags
 * before fetching them, with the result of the previous sync, which holds until this one ends.
 * Returns false if nothing is reported. */
static bool protect_new_tags(struct sync *sync)
{
    struct mirrored_tag *tags = memory_zero_array(MIRROR_TAGS_MAX, sizeof *tags);
    size_t n = kept_list_with_new(sync->kept, &sync->choice, tags);
    struct mirrored previous;
    struct catalog_txn txn;
    bool is_needed;

    catalog_read(sync->worker->catalog, &txn);
    is_needed = n > 0 && catalog_mirrored_one(&txn, bytes_of_string(sync->plan.repository),
                                              bytes_of_string(sync->plan.mirror), &previous) == OK;
    if (is_needed) {
        propose(sync, STEP_PROTECT,
                &(struct mirror_sync){.began_ms = previous.synced_ms,
                                      .as_of_ms = previous.good_ms,
                                      .images = previous.images,
                                      .trouble = previous.trouble,
                                      .tags = tags,
                                      .n_tags = n});
    }
    catalog_read_end(&txn);
    free(tags);
    return is_needed;
}

/* A cached tag that the registry does not list may be a withdrawn release, which pods still run.
 * The mirror keeps it, but it does not take the place of a listed one among the `newest`. */
static void choose_from(struct sync *sync, json_t *listed)
{
    struct catalog_txn txn;
    json_t *unlisted, *value;
    const char *name;

    catalog_read(sync->worker->catalog, &txn);
    unlisted = cached_tags_missing_in(&txn, bytes_of_string(sync->plan.repository), listed);
    catalog_read_end(&txn);
    sync->list = json_copy(listed); /* It shares the names, which the choice borrows. */
    choose_tags(&sync->settings, sync->list, &sync->choice);
    json_object_foreach(unlisted, name, value)
    {
        json_array_append_new(sync->list, json_string(name));
    }
    if (json_object_size(unlisted) > 0) {
        choose_more_tags(&sync->settings, sync->list, &sync->choice);
    }
    json_decref(unlisted);
}

static void tags_cb(struct remote_list *request)
{
    struct sync *sync = request->data;
    struct reason why = request->why;

    if (request->error == ERROR_REPOSITORY_UNKNOWN && why.code != REASON_UNKNOWN_OR_HIDDEN &&
        !is_named_itself(&sync->settings, bytes_of_string(sync->plan.repository))) {
        sync->list = json_array(); /* Some registries list repositories without any tags, too. */
    } else if (request->error != OK || request->list == NULL) {
        note_trouble(sync, "its tags", &why);
    } else {
        choose_from(sync, request->list);
        if (sync->had_trouble && sync->choice.n > 0) {
            sync->first = sync->plan.now_ms % sync->choice.n;
        }
        if (request->warning[0] != '\0' && !request->is_gone) {
            remote_warning_read(request->warning, &why);
            note_trouble(sync, "its tags", &why);
        }
    }
    if (sync->list != NULL && choice_check(&sync->settings, bytes_of_string(sync->plan.repository),
                                           sync->list, &sync->choice, &why) != OK) {
        note_trouble(sync, "its tags", &why);
    }
    if (sync->is_canceled || !protect_new_tags(sync)) {
        tag_next(sync);
    }
}

/* --- the start -------------------------------------------------------------------------------- */

static void list_tags(struct sync *sync)
{
    sync->step = STEP_LIST;
    sync->request.tags = (struct remote_list){.data = sync};
    remote_tags_again(sync->worker, &sync->request.tags, bytes_of_string(sync->plan.repository),
                      tags_cb);
}

static void quarantines_cb(struct quarantines_fetch *fetch)
{
    struct sync *sync = fetch->data;

    if (sync->is_canceled) {
        sync_over(sync);
        return;
    }
    if (fetch->error != OK) {
        note_trouble(sync, "its quarantines", &fetch->why);
    }
    list_tags(sync);
}

/* Read the mirror, and start the first request. Returns false if there is nothing to sync. */
static bool begin(struct sync *sync)
{
    char namespace[REMOTE_TEXT_MAX + 1];
    struct bytes name = bytes_of_string(sync->plan.mirror);
    const struct remote_settings *settings = NULL;
    struct remote_record remote;
    struct mirror_record mirror;
    struct mirrored record;
    struct catalog_txn txn;
    struct reason why;
    bool is_there;

    catalog_read(sync->worker->catalog, &txn);
    is_there =
        catalog_mirror(&txn, name, &mirror) == OK && mirror.revision == sync->plan.revision &&
        catalog_mirrored_one(&txn, bytes_of_string(sync->plan.repository), name, &record) == OK &&
        mirror_settings_read(mirror.settings, &sync->settings, &why) == OK;
    if (is_there) {
        struct mirrored_tag tag;

        MIRRORED_TAG_FOR_EACH (tag, record.tags) {
            remember_digest(sync->kept, tag.name, &tag.digest);
        }
        sync->had_trouble = record.trouble.size > 0;
        is_there = catalog_remote(&txn, sync->settings.remote, &remote) == OK &&
                   !remote.is_ending && (settings = known_settings(remote.settings, NULL)) != NULL;
        sync->fresh_ms = is_there ? settings->fresh_ms : 0;
    }
    if (is_there && strcmp(sync->plan.repository, MIRROR_LIST) == 0) {
        sync->request.repositories = (struct remote_list){.data = sync};
        remote_repositories(sync->worker, &sync->request.repositories, remote.name,
                            choose_namespace(&sync->settings, namespace), repositories_cb);
    } else if (is_there && sync->settings.is_followed) {
        const struct hold_follower follower = {sync->plan.mirror, sync->plan.repository,
                                               sync->plan.now_ms};

        sync->step = STEP_QUARANTINES;
        sync->request.quarantines.data = sync;
        quarantines_fetch_start(sync->worker, &sync->request.quarantines, remote.name, &follower,
                                quarantines_cb);
    } else if (is_there) {
        list_tags(sync);
    }
    catalog_read_end(&txn);
    return is_there;
}

struct sync *sync_start(struct worker *worker, const struct sync_plan *plan, sync_cb cb, void *data)
{
    struct sync *sync = memory_zero(sizeof *sync);

    sync->worker = worker;
    sync->plan = *plan;
    sync->cb = cb;
    sync->data = data;
    sync->kept = json_object();
    list_init(&sync->link);
    if (begin(sync)) {
        return sync;
    }
    json_decref(sync->kept);
    mirror_settings_release(&sync->settings);
    free(sync);
    return NULL;
}

void sync_cancel(struct sync *sync)
{
    sync->is_canceled = true;
    if (sync->step == STEP_IMAGE) {
        image_fetch_give_up(&sync->request.image);
    } else if (sync->step == STEP_QUARANTINES) {
        quarantines_fetch_cancel(&sync->request.quarantines);
    } else if (sync->step == STEP_RECEIPTS) {
        receipts_fetch_cancel(&sync->request.receipts);
    } else if (sync->step == STEP_WAIT && !uv_is_closing((uv_handle_t *)&sync->backoff)) {
        backoff_cb(&sync->backoff);
    }
}

const struct sync_plan *sync_plan_of(const struct sync *sync)
{
    return &sync->plan;
}

struct bytes sync_remote(const struct sync *sync)
{
    return sync->settings.remote;
}

struct list *sync_link(struct sync *sync)
{
    return &sync->link;
}

struct sync *sync_of_link(struct list *link)
{
    return container_of(link, struct sync, link);
}
