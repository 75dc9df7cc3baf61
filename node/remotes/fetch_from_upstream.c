/* One lookup to the upstream, and the effects of its answer:
 *
 *   settings --offline, fixed, frozen--> the cached answer
 *       |
 *       v                +-- exists ----> valid for `fresh`; log: the tag, the manifest
 *   upstream_start() ----+-- missing ---> the cached one as long as it is kept, else unknown
 *                        +-- no answer -> the cached one with a warning, else unavailable
 *
 * A tag only becomes unknown if the upstream says so. */

#include "node/remotes/fetch_from_upstream.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/reason_code.h"
#include "base/text/wildcard.h"
#include "node/content/manifest_load.h"
#include "node/content/manifest_parse.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "node/remotes/answer.h"
#include "node/remotes/cached.h"
#include "node/remotes/known.h"
#include "node/remotes/lookups.h"
#include "node/remotes/private.h"
#include "node/remotes/records.h"
#include "node/remotes/stale.h"
#include "node/remotes/tag_answer.h"
#include "node/remotes/upstream/upstream.h"
#include "promotion/record/attachment.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned UNKNOWN_MS = 60 * 1000;   /* How long "not found" is valid. */
constexpr unsigned LIST_MS = 10 * 60 * 1000; /* How long a list is valid at most. */
constexpr unsigned UNKEPT_MS = 10000; /* Retry after this if a manifest could not be stored. */

struct upstream_fetch {
    struct lookup *lookup;
    struct upstream_request request;
    bool is_asking, is_canceled;
    /* The second request about a tag, because the first answer was incomplete. */
    bool is_by_content;
    struct remote_answer *found; /* A manifest being written to the log. */
    struct manifest_load load;
    char remote[REMOTE_NAME_MAX + 1];
    /* The remote's settings when the upstream was asked. */
    uint64_t fresh_ms, gone_ms;
};

static void fetch_over(struct upstream_fetch *fetch, struct remote_answer *answer_taken)
{
    struct lookup *lookup = fetch->lookup;

    free(fetch);
    lookup_answer(lookup, answer_taken);
}

static void fetch_fail(struct upstream_fetch *fetch, enum error error, const struct reason *why,
                       unsigned retry_s, uint64_t fresh_for_ms)
{
    struct remote_answer *answer = remote_answer_fail(error, why, retry_s);

    answer->fresh_for_ms = fresh_for_ms;
    fetch_over(fetch, answer);
}

/* --- unconfirmed answers ---------------------------------------------------------------------- */

/* is_local: see struct remote_answer. */
static void answer_unconfirmed(struct upstream_fetch *fetch, const struct reason *why,
                               bool is_local)
{
    uint64_t retry_ms = fetch->request.answer.retry_ms;
    char cause[REMOTE_WARNING_MAX];
    struct remote_answer *answer;

    snprintf(cause, sizeof cause, " (%.200s)", why->text);
    answer = lookup_stale_answer(fetch->lookup, cause);
    if (answer == NULL) {
        answer =
            remote_answer_fail(ERROR_UNAVAILABLE, why,
                               retry_ms > 0 ? (unsigned)((retry_ms + 999) / 1000) : REMOTE_RETRY_S);
    }
    answer->is_local = is_local;
    fetch_over(fetch, answer);
}

/* The upstream's answer is of no use, to any node. */
static void answer_mark_stale(struct upstream_fetch *fetch, const struct reason *why)
{
    answer_unconfirmed(fetch, why, false);
}

static void answer_stopping(struct upstream_fetch *fetch)
{
    answer_unconfirmed(fetch, &(struct reason){"this node is stopping"}, true);
}

/* --- missing in the upstream ------------------------------------------------------------------ */

static bool is_about_blob(const struct lookup *lookup)
{
    return lookup->kind == REMOTE_ASK_BLOB || lookup->kind == REMOTE_ASK_CONFIRMATION;
}

static void answer_unknown(struct upstream_fetch *fetch)
{
    const struct lookup *lookup = fetch->lookup;
    struct reason why;
    enum error error = lookup->kind == REMOTE_ASK_TAGS ? ERROR_REPOSITORY_UNKNOWN
                                                       : ERROR_MANIFEST_UNKNOWN;

    reason_set(&why, "%s: its registry has no such %s", fetch->remote,
               fetch->request.answer.is_hidden   ? "repository, or hides it from the remote"
               : lookup->kind == REMOTE_ASK_TAGS ? "repository"
               : lookup->kind == REMOTE_ASK_TAG  ? "tag"
               : is_about_blob(lookup)           ? "blob"
                                                 : "manifest");
    why.code = fetch->request.answer.is_hidden ? REASON_UNKNOWN_OR_HIDDEN : REASON_NONE;
    fetch_fail(fetch, error, &why, 0, UNKNOWN_MS);
}

/* The tag stays for a while, so that a deletion elsewhere stops nobody, unless it is meant to. */
static void tag_is_gone(struct upstream_fetch *fetch, struct remote_answer *cached)
{
    const struct lookup *lookup = fetch->lookup;
    struct remotes *remotes = lookup->remotes;
    struct bytes in = bytes_of_string(lookup->repository), tag = bytes_of_string(lookup->reference);
    uint64_t now_ms = agreed_time_ms(remotes->home), since_ms, kept_ms;
    char since[CLOCK_TEXT_MAX];
    struct catalog_txn txn;

    catalog_read(remotes->home->catalog, &txn);
    kept_ms = attachment_is_receipt(&txn, in, tag) ? 0 : fetch->gone_ms;
    since_ms = stamp_time(&txn, catalog_tag_gone(&txn, in, tag));
    catalog_read_end(&txn);
    if (kept_ms == 0 || (since_ms > 0 && now_ms > since_ms && now_ms - since_ms >= kept_ms)) {
        record_gone(remotes, lookup->repository, lookup->reference, 0);
        remote_answer_release(cached);
        answer_unknown(fetch);
        return;
    }
    if (since_ms == 0) {
        since_ms = now_ms;
        record_gone(remotes, lookup->repository, lookup->reference, agreed_stamp_ms(remotes->home));
    }
    clock_format(since_ms, since);
    remote_answer_warn(cached, "%s: its registry has had no tag %s since %s", lookup->repository,
                       lookup->reference, since);
    cached->is_gone = true;
    cached->fresh_for_ms = fetch->fresh_ms;
    fetch_over(fetch, cached);
}

static void answer_not_found(struct upstream_fetch *fetch)
{
    struct remote_answer *cached = lookup_cached_answer(fetch->lookup);

    if (cached == NULL && fetch->lookup->kind == REMOTE_ASK_REFERRERS) {
        cached = remote_answer_make(); /* The upstream confirmed that there are none. */
        buffer_append_string(&cached->content, "[]");
        cached->fresh_for_ms = LIST_MS;
        fetch_over(fetch, cached);
    } else if (cached == NULL) {
        answer_unknown(fetch);
    } else if (fetch->lookup->kind == REMOTE_ASK_TAG) {
        tag_is_gone(fetch, cached);
    } else {
        remote_answer_warn(cached, "%s: its registry no longer has it", fetch->lookup->repository);
        cached->is_gone = true;
        cached->fresh_for_ms = fetch->fresh_ms;
        fetch_over(fetch, cached);
    }
}

/* --- tags ------------------------------------------------------------------------------------- */

static void ask_upstream(struct upstream_fetch *fetch, enum upstream_kind kind,
                         const char *reference);

/* Set type and size from a cached manifest: some upstreams omit them. */
static bool complete_from_catalog(struct remotes *remotes, const struct lookup *lookup,
                                  struct remote_answer *answer)
{
    struct manifest_record manifest;
    struct catalog_txn txn;
    bool is_here;

    catalog_read(remotes->home->catalog, &txn);
    is_here = catalog_manifest(&txn, bytes_of_string(lookup->repository), &answer->digest,
                               &manifest) == OK;
    if (is_here) {
        answer->size = manifest.size;
        snprintf(answer->media_type, sizeof answer->media_type, BYTES_FMT,
                 BYTES_ARG(manifest.media_type));
    }
    catalog_read_end(&txn);
    return is_here;
}

static bool is_blocked(struct upstream_fetch *fetch, const struct digest *digest)
{
    struct catalog_txn txn;
    bool is_blocked;

    catalog_read(fetch->lookup->remotes->home->catalog, &txn);
    is_blocked = catalog_remote_blocks(&txn, bytes_of_string(fetch->remote), digest, NULL);
    catalog_read_end(&txn);
    return is_blocked;
}

/* The answer has the digest, so that it becomes invalid once the image is allowed again. */
static void answer_blocked(struct upstream_fetch *fetch, const struct digest *digest)
{
    struct remote_answer *answer;
    char text[DIGEST_TEXT_MAX];
    struct reason why;

    digest_format(digest, text);
    reason_set(&why, "%s must not have %s: `caisson remote show %s` shows why", fetch->remote, text,
               fetch->remote);
    answer = remote_answer_fail(ERROR_DENIED, &why, 0);
    answer->digest = *digest;
    answer->fresh_for_ms = STALE_MS;
    fetch_over(fetch, answer);
}

/* Set the type without parameters, which some upstreams add. False: not the type of a manifest. */
static bool take_type(struct remote_answer *answer, const char *type)
{
    snprintf(answer->media_type, sizeof answer->media_type, "%.*s", (int)strcspn(type, "; "), type);
    return media_type_is_manifest(bytes_of_string(answer->media_type));
}

/* Some upstreams omit digest, type or size: get the manifest itself then. */
static void tag_read_content(struct upstream_fetch *fetch, const char *reference)
{
    if (fetch->is_by_content) {
        answer_mark_stale(fetch, &(struct reason){"its registry did not report the tag's digest"});
        return;
    }
    fetch->is_by_content = true;
    ask_upstream(fetch, UPSTREAM_MANIFEST, reference);
}

static void tag_is_there(struct upstream_fetch *fetch)
{
    const struct upstream_answer *said = &fetch->request.answer;
    struct lookup *lookup = fetch->lookup;
    const struct remote_answer *failure;
    struct remote_answer *answer;
    char digest[DIGEST_TEXT_MAX];

    if (said->digest.algorithm == 0) {
        tag_read_content(fetch, lookup->reference);
        return;
    }
    if (is_blocked(fetch, &said->digest)) {
        answer_blocked(fetch, &said->digest);
        return;
    }
    failure = lookups_recent_failure(lookup->remotes->lookups, lookup->repository, &said->digest);
    if (failure != NULL) {
        answer = lookup_stale_answer(lookup, ": its registry does not return the newer image");
        if (answer != NULL) {
            answer->is_local = failure->is_local;
            fetch_over(fetch, answer);
            return;
        }
    }
    answer = remote_answer_make();
    answer->digest = said->digest;
    answer->size = said->size > 0 ? (uint64_t)said->size : said->body.size;
    answer->fresh_for_ms = fetch->fresh_ms;
    if ((!take_type(answer, said->type) || answer->size == 0) &&
        !complete_from_catalog(lookup->remotes, lookup, answer) && !fetch->is_by_content) {
        digest_format(&answer->digest, digest);
        remote_answer_release(answer);
        tag_read_content(fetch, digest);
        return;
    }
    lookup->confirmed_ms = agreed_time_ms(lookup->remotes->home);
    tag_answer_note(lookup, &answer->digest);
    fetch_over(fetch, answer);
}

/* --- manifests -------------------------------------------------------------------------------- */

static void manifest_recorded(void *data, enum error error, const struct reason *why)
{
    struct upstream_fetch *fetch = data;
    struct remote_answer *answer = fetch->found;

    fetch->found = NULL;
    if (error == ERROR_MANIFEST_INVALID || error == ERROR_NOT_FOUND) {
        struct reason refused;

        remote_answer_release(answer);
        reason_set(&refused, "%s: its registry sent a manifest that cannot be served: %.300s",
                   fetch->remote, why->text);
        fetch_fail(fetch, ERROR_UNAVAILABLE, &refused, REMOTE_RETRY_S, STALE_MS);
        return;
    }
    /* A manifest that could not be stored is still served, and stays in memory to provide the sizes
     * of its blobs. */
    answer->fresh_for_ms = error == OK ? 0 : UNKEPT_MS;
    fetch_over(fetch, answer);
}

/* Some upstreams send no type, or the general one of JSON; the manifest also contains it. */
static void set_type(struct remote_answer *answer, const char *type)
{
    struct manifest manifest;

    if (!take_type(answer, type) &&
        manifest_parse(buffer_view(&answer->content), BYTES_NONE, &manifest, NULL) == OK) {
        snprintf(answer->media_type, sizeof answer->media_type, "%s", manifest.media_type);
        manifest_release(&manifest);
    }
}

static void manifest_is_there(struct upstream_fetch *fetch)
{
    const struct upstream_answer *said = &fetch->request.answer;
    struct lookup *lookup = fetch->lookup;
    struct remote_answer *answer = remote_answer_make();

    answer->digest = said->digest;
    answer->size = said->body.size;
    buffer_append(&answer->content, said->body);
    set_type(answer, said->type);
    fetch->found = answer;
    record_manifest(lookup->remotes, lookup->repository, &answer->digest, answer->media_type,
                    buffer_view(&answer->content), manifest_recorded, fetch);
}

/* The asking member's catalog may be behind this one's. */
static void manifest_loaded(struct manifest_load *load, enum error error, struct bytes content)
{
    struct upstream_fetch *fetch = container_of(load, struct upstream_fetch, load);
    struct remote_answer *answer = fetch->found;

    remotes_end(fetch->lookup->remotes);
    fetch->found = NULL;
    if (error == OK) {
        buffer_append(&answer->content, content);
        fetch_over(fetch, answer);
        return;
    }
    remote_answer_release(answer);
    if (fetch->is_canceled) {
        answer_stopping(fetch);
    } else {
        ask_upstream(fetch, UPSTREAM_MANIFEST, fetch->lookup->reference);
    }
}

/* True: the manifest is cached, and being read. */
static bool manifest_look_up(struct upstream_fetch *fetch, const struct digest *digest)
{
    struct lookup *lookup = fetch->lookup;
    struct remotes *remotes = lookup->remotes;
    struct remote_answer *answer = remote_answer_make();
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_held;

    answer->digest = *digest;
    catalog_read(remotes->home->catalog, &txn);
    is_held = catalog_blob(&txn, digest, &blob) == OK &&
              catalog_durable_copies(&txn, &blob) + catalog_site_copies(&txn, &blob, true, NULL) >
                  0;
    catalog_read_end(&txn);
    if (!is_held || !complete_from_catalog(remotes, lookup, answer)) {
        remote_answer_release(answer);
        return false;
    }
    fetch->found = answer;
    remotes_begin(remotes);
    manifest_load_start(remotes->home, &fetch->load, bytes_of_string(lookup->repository), digest,
                        manifest_loaded);
    return true;
}

/* --- lists ------------------------------------------------------------------------------------ */

/* Is the upstream's tag list the whole answer? Then a cached tag that it lacks is unlisted here
 * too, so that a rollback reaches the tools that deploy from this cluster. A freeze keeps all tags.
 */
static bool replaces_cached_tags(const struct upstream_fetch *fetch, struct catalog_txn *txn)
{
    struct remote_record remote;

    return fetch->lookup->kind == REMOTE_ASK_TAGS && !fetch->request.answer.is_cut &&
           catalog_level(txn) >= LEVEL_12 &&
           remote_of_repository(txn, bytes_of_string(fetch->lookup->repository), &remote) &&
           remote.frozen_ms == 0;
}

static void list_is_there(struct upstream_fetch *fetch)
{
    struct lookup *lookup = fetch->lookup;
    struct remote_answer *answer = remote_answer_make();
    const json_t *list = fetch->request.answer.list;
    struct catalog_txn txn;
    bool is_whole;

    catalog_read(lookup->remotes->home->catalog, &txn);
    if (replaces_cached_tags(fetch, &txn)) {
        record_listed(lookup->remotes, &txn, lookup->repository, list);
        is_whole = upstream_tags_write(list, answer);
    } else {
        is_whole = cached_list_merge(&txn, lookup->kind, lookup->repository, lookup->reference,
                                     list, answer);
    }
    catalog_read_end(&txn);
    if (!is_whole) {
        remote_answer_release(answer);
        answer_mark_stale(fetch, &(struct reason){"the registry's list is too long"});
        return;
    }
    if (fetch->request.answer.is_cut) {
        remote_answer_warn(answer, "%s: its registry has more than is listed", lookup->repository);
    }
    /* A rollback changes a tag and the tag list, and both should arrive at about the same time. */
    answer->fresh_for_ms =
        lookup->kind == REMOTE_ASK_TAGS && fetch->fresh_ms < LIST_MS ? fetch->fresh_ms : LIST_MS;
    lookup->confirmed_ms = agreed_time_ms(lookup->remotes->home);
    fetch_over(fetch, answer);
}

/* --- the whole remote ------------------------------------------------------------------------- */

static void answer_unchanged(struct upstream_fetch *fetch, enum error error,
                             const struct reason *why)
{
    const struct upstream_answer *said = &fetch->request.answer;
    struct remote_answer *answer = remote_answer_make();

    if (error != OK) {
        answer->error = error;
        answer->why = *why;
        answer->is_local = !said->is_final;
    } else if (said->list != NULL) {
        json_write(&answer->content, said->list);
    } else {
        buffer_append(&answer->content, said->body);
    }
    if (buffer_status(&answer->content) != OK) {
        remote_answer_release(answer);
        answer_mark_stale(fetch, &(struct reason){"the registry's list is too long"});
        return;
    }
    if (said->is_cut) {
        remote_answer_warn(answer, "the registry has more than is listed");
    }
    fetch_over(fetch, answer);
}

/* --- asking ----------------------------------------------------------------------------------- */

static void answer_blob_size(struct upstream_fetch *fetch, uint64_t size)
{
    struct remote_answer *answer = remote_answer_make();

    answer->size = size;
    answer->fresh_for_ms = LIST_MS;
    fetch_over(fetch, answer);
}

static void asked_cb(struct upstream_request *request, enum error error, const struct reason *why)
{
    struct upstream_fetch *fetch = container_of(request, struct upstream_fetch, request);

    fetch->is_asking = false;
    if (!remote_lookup_is_shared(fetch->lookup->kind)) {
        answer_unchanged(fetch, error, why);
    } else if (error == ERROR_NOT_FOUND && request->answer.is_final &&
               !(request->answer.is_hidden && lookup_had_access(fetch->lookup))) {
        answer_not_found(fetch);
    } else if (error != OK && request->answer.is_quarantined) { /* The cached image is no answer. */
        fetch_fail(fetch, ERROR_DENIED, why, 0, fetch->fresh_ms);
    } else if (error != OK) {
        /* If a repository has become hidden, another node's login may still see it. */
        answer_unconfirmed(fetch, why, !request->answer.is_final || request->answer.is_hidden);
    } else if (fetch->lookup->kind == REMOTE_ASK_TAG) {
        tag_is_there(fetch);
    } else if (fetch->lookup->kind == REMOTE_ASK_MANIFEST) {
        manifest_is_there(fetch);
    } else if (!is_about_blob(fetch->lookup)) {
        list_is_there(fetch);
    } else if (request->answer.size < 0 && fetch->lookup->kind == REMOTE_ASK_BLOB) {
        answer_mark_stale(fetch, &(struct reason){"its registry does not report the size"});
    } else {
        answer_blob_size(fetch, request->answer.size < 0 ? 0 : (uint64_t)request->answer.size);
    }
}

/* Only the blob's size is needed. */
static void ignore_piece(struct upstream_request *, struct bytes piece)
{
    (void)piece;
}

static void ask_upstream(struct upstream_fetch *fetch, enum upstream_kind kind,
                         const char *reference)
{
    static const struct upstream_events events = {.done = asked_cb};
    static const struct upstream_events blob_events = {.piece = ignore_piece, .done = asked_cb};
    struct lookup *lookup = fetch->lookup;
    struct remotes *remotes = lookup->remotes;
    char *name = bytes_to_string(remote_upstream_name(bytes_of_string(lookup->repository)));
    const struct upstream_ask ask = {.kind = kind,
                                     .repository = name,
                                     .reference = reference[0] != '\0' ? reference : NULL,
                                     .length = kind == UPSTREAM_BLOB ? 1 : 0,
                                     .is_background = !remote_lookup_is_shared(lookup->kind)};
    struct remote_record remote;
    struct catalog_txn txn;
    bool is_silent = false;

    catalog_read(remotes->home->catalog, &txn);
    if (remote_of_repository(&txn, bytes_of_string(lookup->repository), &remote)) {
        is_silent = upstream_is_silent(remotes->home, &remote, false);
        fetch->is_asking = true;
        upstream_start(remotes->home, &remote, &fetch->request, &ask,
                       kind == UPSTREAM_BLOB ? &blob_events : &events);
    }
    catalog_read_end(&txn);
    free(name);
    if (!fetch->is_asking) { /* The remote was deleted since the first request. */
        answer_unknown(fetch);
    } else if (is_silent) { /* Only the first pulls wait for an upstream that does not respond. */
        lookup_serve_stale(lookup);
    }
}

/* --- beginning -------------------------------------------------------------------------------- */

static bool tag_is_fixed(const struct remote_settings *settings, const char *tag)
{
    for (size_t i = 0; i < settings->fixed.n; i++) {
        if (pattern_match(settings->fixed.items[i], bytes_of_string(tag))) {
            return true;
        }
    }
    return false;
}

static void answer_offline(struct upstream_fetch *fetch)
{
    struct reason why;

    reason_set(&why,
               "%s is offline and does not have this: `caisson remote show %s` shows its settings",
               fetch->remote, fetch->remote);
    fetch_fail(fetch,
               fetch->lookup->kind == REMOTE_ASK_TAGS ? ERROR_REPOSITORY_UNKNOWN
                                                      : ERROR_MANIFEST_UNKNOWN,
               &why, 0, UNKNOWN_MS);
}

/* True: answered without the upstream. */
static bool answer_by_settings(struct upstream_fetch *fetch, const struct known_remote *remote)
{
    const struct lookup *lookup = fetch->lookup;
    const struct remote_settings *settings = remote->settings;
    bool is_tag = lookup->kind == REMOTE_ASK_TAG;
    bool is_still =
        settings->is_offline || (is_tag && remote->record.frozen_ms > 0) ||
        (is_tag && !lookup->must_revalidate && tag_is_fixed(settings, lookup->reference));
    struct remote_answer *cached = is_still ? lookup_cached_answer(lookup) : NULL;

    if (cached != NULL) {
        cached->fresh_for_ms = fetch->fresh_ms;
        fetch_over(fetch, cached);
        return true;
    }
    if (settings->is_offline) {
        answer_offline(fetch);
        return true;
    }
    return false;
}

static void begin(struct upstream_fetch *fetch, const struct known_remote *remote)
{
    static const enum upstream_kind kinds[] = {
        [REMOTE_ASK_TAG] = UPSTREAM_TAG,   [REMOTE_ASK_MANIFEST] = UPSTREAM_MANIFEST,
        [REMOTE_ASK_TAGS] = UPSTREAM_TAGS, [REMOTE_ASK_REFERRERS] = UPSTREAM_REFERRERS,
        [REMOTE_ASK_BLOB] = UPSTREAM_BLOB, [REMOTE_ASK_CONFIRMATION] = UPSTREAM_BLOB};
    const struct lookup *lookup = fetch->lookup;
    struct digest digest;
    uint64_t size;

    if ((lookup->kind == REMOTE_ASK_MANIFEST || is_about_blob(lookup)) &&
        digest_parse(bytes_of_string(lookup->reference), &digest) != OK) {
        answer_unknown(fetch);
        return;
    }
    if (lookup->kind == REMOTE_ASK_BLOB &&
        lookups_blob_size(lookup->remotes->lookups, lookup->repository, &digest, &size)) {
        answer_blob_size(fetch, size);
        return;
    }
    if (lookup->kind == REMOTE_ASK_MANIFEST) {
        if (is_blocked(fetch, &digest)) {
            answer_blocked(fetch, &digest);
            return;
        }
        if (manifest_look_up(fetch, &digest)) {
            return;
        }
    }
    if (!answer_by_settings(fetch, remote)) {
        ask_upstream(fetch, kinds[lookup->kind], lookup->reference);
    }
}

void fetch_from_upstream(struct lookup *lookup)
{
    struct upstream_fetch *fetch = memory_zero(sizeof *fetch);
    struct remotes *remotes = lookup->remotes;
    struct known_remote remote;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    fetch->lookup = lookup;
    lookup->fetch = fetch;
    if (!remote_lookup_is_shared(lookup->kind)) {
        ask_upstream(
            fetch, lookup->kind == REMOTE_ASK_DOCUMENT ? UPSTREAM_DOCUMENT : UPSTREAM_REPOSITORIES,
            lookup->reference);
        return;
    }
    catalog_read(remotes->home->catalog, &txn);
    error = known_remote(&txn, bytes_of_string(lookup->repository), &remote, &why);
    if (error == OK) {
        snprintf(fetch->remote, sizeof fetch->remote, BYTES_FMT, BYTES_ARG(remote.record.name));
        fetch->fresh_ms = remote.settings->fresh_ms;
        fetch->gone_ms = remote.settings->gone_ms;
    }
    /* begin() uses only numbers and settings of the record, no borrowed texts. */
    catalog_read_end(&txn);
    if (error == OK) {
        begin(fetch, &remote);
    } else if (error == ERROR_UNAVAILABLE) { /* A node of a newer version can read the settings. */
        struct remote_answer *answer = remote_answer_fail(error, &why, 0);

        answer->is_local = true;
        fetch_over(fetch, answer);
    } else {
        fetch_fail(fetch, error, &why, 0, UNKNOWN_MS);
    }
}

void fetch_from_upstream_cancel(struct lookup *lookup)
{
    struct upstream_fetch *fetch = lookup->fetch;

    fetch->is_canceled = true;
    if (fetch->is_asking) { /* Otherwise the log or the disk answers soon. */
        upstream_cancel(&fetch->request);
        fetch->is_asking = false;
        answer_stopping(fetch);
    }
}
