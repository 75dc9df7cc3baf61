#include "node/registry/cached.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/access/next_stage.h"
#include "node/access/wanted.h"
#include "node/content/blob_range.h"
#include "node/content/upkeep/reporter.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/caller.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/login.h"
#include "node/http/remote_name.h"
#include "node/http/response.h"
#include "node/registry/manifest_answer.h"
#include "node/registry/public_pull.h"
#include "node/registry/pull_use.h"
#include "node/registry/request.h"
#include "node/registry/stored.h"
#include "node/registry/unconfirmed.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/blobs.h"
#include "node/remotes/images/attestations.h"
#include "node/remotes/lists.h"
#include "node/remotes/manifests.h"
#include "node/remotes/tags.h"
#include "node/remotes/uses.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/statistics/statistics.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>

/* By tag:    get the tag's current digest --> answer HEAD, or load the manifest
 * By digest: load the manifest
 *
 * Whatever the upstream answers, clients get 404 only for content that does not exist, and never
 * another registry's 401 or 429. */

static struct bytes name_of(const struct exchange *exchange)
{
    return exchange_parameter(exchange, "name");
}

static void fail_remote(struct exchange *exchange, enum error error, const struct reason *why,
                        unsigned retry_s)
{
    if (error == ERROR_UNAVAILABLE) {
        exchange_fail_later(exchange, retry_s, why);
    } else {
        exchange_fail(exchange, error, why);
    }
}

static void warn(struct exchange *exchange, const char *warning)
{
    if (warning[0] != '\0') {
        exchange_set_header(exchange, "Warning", "%s", warning);
    }
}

static void refuse_direct_use(struct exchange *exchange)
{
    struct bytes name = name_of(exchange);
    struct catalog_txn txn;
    struct buffer target;

    buffer_init(&target, NAME_MAX_SIZE);
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    if (last_stage_repository(&txn, name, &target)) {
        exchange_fail_as(exchange, 403, "DENIED", NULL,
                         BYTES_FMT " is not for direct use (direct: false): pull %s, where its "
                                   "images are after a promotion (`caisson promote`)",
                         BYTES_ARG(name), buffer_string(&target));
    } else {
        exchange_fail_as(exchange, 403, "DENIED", NULL,
                         BYTES_FMT " is not for direct use (direct: false), and no stage receives "
                                   "its images yet: create one with `caisson apply -f FILE`",
                         BYTES_ARG(name));
    }
    catalog_read_end(&txn);
    buffer_release(&target);
}

/* False: an error was answered, since people get the remote's images only by promotions. reference:
 * the requested tag or digest, to be counted; empty: a part of an image. */
static bool is_open(struct exchange *exchange, struct bytes reference)
{
    struct worker *worker = exchange_worker(exchange);
    struct bytes name = name_of(exchange);

    if (exchange_remote(exchange) != REMOTE_CLOSED || exchange_has_image_key(exchange)) {
        return true;
    }
    if (reference.size > 0) {
        wanted_add(access_wanted(worker->access), name, reference, exchange_actor(exchange),
                   agreed_time_ms(worker));
    }
    refuse_direct_use(exchange);
    return false;
}

/* True: an error was answered, since the tag's image is quarantined. */
static bool is_held(struct exchange *exchange, const struct digest *digest)
{
    struct worker *worker = exchange_worker(exchange);
    struct pullable found;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    catalog_read(worker->catalog, &txn);
    error = pullable_find(worker, &txn, name_of(exchange), PULLABLE_MANIFEST, digest, &found, &why);
    catalog_read_end(&txn);
    if (error == ERROR_DENIED) {
        exchange_fail(exchange, error, &why);
    }
    return error == ERROR_DENIED;
}

/* --- answers without the upstream (node/registry/unconfirmed.h) ------------------------------- */

/* A little longer than a lookup waits before it gives its own cached answer. */
constexpr unsigned FALLBACK_MS = 3200;

/* Answers a request if its lookup fails or is slow. It is embedded in the exchange's data. */
struct fallback {
    struct exchange *exchange; /* NULL: the request must not be answered in this way. */
    cached_list_answer answer; /* NULL: the request is for the fallback tag. */
    struct digest subject;
    bool has_answered;
    uv_timer_t timer;
};

/* When Docker 29 pulls an image with a BuildKit attestation, it also requests the attestation's
 * referrers, through the referrers API or the fallback tag sha256-HEX. Any error other than 404
 * makes the whole pull fail. During an upstream outage, Caisson therefore answers the API request
 * with the cached referrers, and the request for the tag with 404. Caisson adds a Warning header.
 * Promotions do not rely on these responses. */
static void fallback_answer(struct fallback *fallback)
{
    struct exchange *exchange = fallback->exchange;
    json_t *list;

    fallback->has_answered = true;
    exchange_set_header(exchange, "Warning",
                        "299 - \"the upstream registry has not confirmed this answer\"");
    if (fallback->answer == NULL) {
        exchange_fail(exchange, ERROR_MANIFEST_UNKNOWN, NULL);
        return;
    }
    list = unconfirmed_referrers(exchange, &fallback->subject);
    fallback->answer(exchange, list);
    json_decref(list);
}

static void fallback_timer_cb(uv_timer_t *timer)
{
    fallback_answer(timer->data);
}

static void fallback_closed_cb(uv_handle_t *timer)
{
    exchange_release(timer->data);
}

static void fallback_start(struct fallback *fallback, struct exchange *exchange,
                           cached_list_answer answer)
{
    if (!unconfirmed_is_allowed(exchange, &fallback->subject)) {
        return;
    }
    fallback->exchange = exchange;
    fallback->answer = answer;
    exchange_hold(exchange);
    CHECK(uv_timer_init(&exchange_worker(exchange)->loop, &fallback->timer) == 0);
    fallback->timer.data = fallback;
    CHECK(uv_timer_start(&fallback->timer, fallback_timer_cb, FALLBACK_MS, 0) == 0);
}

/* Call this when the lookup has ended. Returns true if the request is answered. */
static bool fallback_end(struct fallback *fallback, bool has_failed)
{
    if (fallback->exchange != NULL) {
        if (has_failed && !fallback->has_answered) {
            fallback_answer(fallback);
        }
        fallback->timer.data = fallback->exchange;
        fallback->exchange = NULL;
        uv_close((uv_handle_t *)&fallback->timer, fallback_closed_cb);
    }
    return fallback->has_answered;
}

/* For what a stale right does not cover. Docker's requests above still get their answer. */
static void refuse_uncovered(struct exchange *exchange, cached_list_answer answer)
{
    struct fallback fallback = {.exchange = exchange, .answer = answer};

    if (unconfirmed_is_allowed(exchange, &fallback.subject)) {
        fallback_answer(&fallback);
    } else {
        exchange_refuse_stale_right(exchange);
    }
}

/* --- manifests -------------------------------------------------------------------------------- */

struct cached_pull {
    struct exchange *exchange;
    bool is_tag, is_second, is_confirmed;
    struct digest digest;
    struct remote_tag_request tag;
    struct remote_manifest manifest;
    struct remote_ask confirmation;
    struct fallback fallback;
};

static void tag_cb(struct remote_tag_request *request);

static void ask_tag(struct cached_pull *pull, struct bytes tag)
{
    pull->tag.data = pull;
    remote_tag(exchange_worker(pull->exchange), &pull->tag, name_of(pull->exchange), tag, tag_cb);
}

/* False: it is no use. */
static bool note_use(const struct cached_pull *pull)
{
    struct worker *worker = exchange_worker(pull->exchange);
    struct catalog_txn txn;
    bool is_use;

    catalog_read(worker->catalog, &txn);
    is_use = pull_is_use(pull->exchange, &txn);
    catalog_read_end(&txn);
    if (is_use) {
        remote_used(worker, name_of(pull->exchange), &pull->digest);
    }
    if (is_use && !exchange_has_stale_right(pull->exchange)) {
        attestations_want(worker, name_of(pull->exchange), &pull->digest);
    }
    return is_use;
}

static void load_manifest(struct cached_pull *pull);

static void confirmed_cb(struct remote_ask *ask, const struct remote_answer *answer, uint64_t)
{
    struct cached_pull *pull = container_of(ask, struct cached_pull, confirmation);

    if (answer->error == OK) {
        pull->is_confirmed = true;
        load_manifest(pull);
        return;
    }
    exchange_refuse_stale_right(pull->exchange);
    exchange_release(pull->exchange);
}

/* True: the pull waits. The caller may only have public images, and this one was fetched with
 * credentials after the upstream's last answer. */
static bool asks_confirmation(struct cached_pull *pull)
{
    struct exchange *exchange = pull->exchange;
    char digest[DIGEST_TEXT_MAX];

    if (pull->is_confirmed || !exchange_has_asked_upstream(exchange) ||
        public_pull_covers_manifest(exchange, &pull->digest)) {
        return false;
    }
    digest_format(&pull->digest, digest);
    remote_ask(exchange_worker(exchange), &pull->confirmation, REMOTE_ASK_PUBLIC, name_of(exchange),
               bytes_of_string(digest), REMOTE_ASK_REVALIDATE | REMOTE_ASK_FRESH, confirmed_cb);
    return true;
}

static void manifest_cb(struct remote_manifest *load, struct bytes content)
{
    struct cached_pull *pull = load->data;
    struct exchange *exchange = pull->exchange;

    if (load->error == ERROR_UNAVAILABLE && pull->is_tag && !pull->is_second) {
        pull->is_second = true; /* The tag's previous image may be available. */
        ask_tag(pull, exchange_parameter(exchange, "reference"));
        return;
    }
    if (load->error == OK && asks_confirmation(pull)) {
        return;
    }
    if (load->error != OK) {
        fail_remote(exchange, load->error, &load->why, load->retry_s);
    } else {
        bool is_use = note_use(pull);

        warn(exchange, pull->is_tag ? pull->tag.warning : "");
        if (manifest_answer_open(exchange, &pull->digest, !pull->is_tag)) {
            if (!pull->is_tag) {
                exchange_set_lasting(exchange);
            }
            exchange_answer(exchange, 200, load->media_type, content);
        }
        if (is_use && exchange_method(exchange) == HTTP_GET_) {
            pull_count(exchange, &pull->digest, load->media_type);
        }
    }
    exchange_release(exchange); /* Must be last: it may free the pull. */
}

static void load_manifest(struct cached_pull *pull)
{
    pull->manifest.data = pull;
    remote_manifest_load(exchange_worker(pull->exchange), &pull->manifest, name_of(pull->exchange),
                         &pull->digest, manifest_cb);
}

/* Does the client need no content, because of HEAD or its ETag? */
static bool is_enough(struct exchange *exchange, const struct digest *digest)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    return exchange_method(exchange) == HTTP_HEAD_ ||
           etag_list_names(exchange_header(exchange, "If-None-Match"), text);
}

static void tag_cb(struct remote_tag_request *request)
{
    struct cached_pull *pull = request->data;
    struct exchange *exchange = pull->exchange;
    bool is_same = pull->is_second && digest_equal(&pull->digest, &request->digest);

    pull->digest = request->digest;
    if (fallback_end(&pull->fallback, request->error == ERROR_UNAVAILABLE)) {
        /* The client has its answer. */
    } else if (is_same) {
        fail_remote(exchange, pull->manifest.error, &pull->manifest.why, pull->manifest.retry_s);
    } else if (request->error != OK) {
        fail_remote(exchange, request->error, &request->why, request->retry_s);
    } else if (!exchange_is_gone(exchange) && !is_held(exchange, &pull->digest)) {
        if (!is_enough(exchange, &pull->digest)) {
            load_manifest(pull);
            return;
        }
        (void)note_use(pull); /* A restarted pod sends no other request. */
        warn(exchange, request->warning);
        if (manifest_answer_open(exchange, &pull->digest, false)) {
            exchange_start(exchange, 200, request->media_type, (int64_t)request->size);
            exchange_end(exchange);
        }
    }
    exchange_release(exchange);
}

/* Like ask_tag(), for a caller with a stale right: the upstream's tag may name a private image. */
static void use_cached_tag(struct cached_pull *pull, struct bytes tag)
{
    struct exchange *exchange = pull->exchange;
    struct remote_answer *answer = public_pull_cached(exchange, REMOTE_ASK_TAG, tag);

    if (answer == NULL) {
        refuse_uncovered(exchange, NULL);
        exchange_release(exchange);
        return;
    }
    pull->is_second = true; /* So the upstream is not asked if the manifest cannot be read. */
    pull->tag.data = pull;
    pull->tag.digest = answer->digest;
    pull->tag.size = answer->size;
    snprintf(pull->tag.media_type, sizeof pull->tag.media_type, "%s", answer->media_type);
    snprintf(pull->tag.warning, sizeof pull->tag.warning, "%s", answer->warning);
    remote_answer_release(answer);
    tag_cb(&pull->tag);
}

bool cached_manifest_get(struct exchange *exchange, const struct reference_name *reference)
{
    struct cached_pull *pull;

    if (exchange_remote(exchange) == REMOTE_NONE) {
        return false;
    }
    if (stored_refuses_remote(exchange) ||
        !is_open(exchange, exchange_parameter(exchange, "reference"))) {
        return true;
    }
    if (!reference->is_tag && exchange_has_stale_right(exchange) &&
        !public_pull_covers_manifest(exchange, &reference->digest)) {
        exchange_refuse_stale_right(exchange);
        return true;
    }
    pull = memory_zero(sizeof *pull);
    exchange_set_data(exchange, pull, free);
    pull->exchange = exchange;
    pull->is_tag = reference->is_tag;
    pull->digest = reference->is_tag ? (struct digest){} : reference->digest;
    exchange_hold(exchange);
    if (reference->is_tag && exchange_has_stale_right(exchange)) {
        use_cached_tag(pull, reference->tag);
    } else if (reference->is_tag) {
        fallback_start(&pull->fallback, exchange, NULL);
        ask_tag(pull, reference->tag);
    } else {
        load_manifest(pull);
    }
    return true;
}

/* --- blobs ------------------------------------------------------------------------------------ */

/* A hit is a blob that the repository has already. */
static void count_blob(struct exchange *exchange, const struct digest *digest)
{
    struct worker *worker = exchange_worker(exchange);
    struct remote_record remote;
    struct blob_record blob;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    if (remote_of_repository(&txn, name_of(exchange), &remote)) {
        bool is_hit = catalog_linked_blob(&txn, name_of(exchange), digest, &blob) == OK;

        reporter_count(worker, is_hit ? STATISTIC_HITS : STATISTIC_MISSES, remote.name, 1);
    }
    catalog_read_end(&txn);
}

bool cached_blob_get(struct exchange *exchange, const struct digest *digest)
{
    if (exchange_remote(exchange) == REMOTE_NONE) {
        return false;
    }
    if (exchange_has_stale_right(exchange) && !public_pull_covers_blob(exchange, digest)) {
        exchange_refuse_stale_right(exchange);
    } else if (!stored_refuses_remote(exchange) && is_open(exchange, BYTES_NONE)) {
        if (exchange_method(exchange) == HTTP_GET_) {
            count_blob(exchange, digest);
        }
        remote_blob_serve(exchange, name_of(exchange), digest);
    }
    return true;
}

/* --- lists ------------------------------------------------------------------------------------ */

struct cached_list {
    struct exchange *exchange;
    cached_list_answer answer;
    struct remote_list list;
    struct fallback fallback;
};

static void list_cb(struct remote_list *request)
{
    struct cached_list *cached = request->data;
    struct exchange *exchange = cached->exchange;
    /* An old list may name referrers that were never cached. */
    bool is_unconfirmed = request->error == ERROR_UNAVAILABLE || request->warning[0] != '\0';

    if (fallback_end(&cached->fallback, is_unconfirmed)) {
        /* The client has its answer. */
    } else if (request->error != OK) {
        fail_remote(exchange, request->error, &request->why, request->retry_s);
    } else {
        warn(exchange, request->warning);
        cached->answer(exchange, request->list);
    }
    exchange_release(exchange);
}

/* Lists may be read even if images may not: they show candidates for promotion. */
static struct cached_list *list_open(struct exchange *exchange, cached_list_answer answer)
{
    struct cached_list *cached = memory_zero(sizeof *cached);

    exchange_set_data(exchange, cached, free);
    cached->exchange = exchange;
    cached->answer = answer;
    cached->list.data = cached;
    exchange_hold(exchange);
    return cached;
}

/* For a caller with a stale right. subject: of the referrers; empty: list the tags. */
static void list_cached(struct exchange *exchange, struct bytes subject, cached_list_answer answer)
{
    struct remote_answer *cached = public_pull_cached(
        exchange, subject.size > 0 ? REMOTE_ASK_REFERRERS : REMOTE_ASK_TAGS, subject);
    struct digest attestation;
    json_t *list;

    if (cached == NULL && subject.size == 0) {
        exchange_refuse_stale_right(exchange);
    } else if (cached == NULL ||
               (subject.size > 0 && unconfirmed_is_allowed(exchange, &attestation))) {
        refuse_uncovered(exchange, answer);
    } else {
        list = json_loadb((const char *)cached->content.data, cached->content.size, 0, NULL);
        warn(exchange, cached->warning);
        answer(exchange, list);
        json_decref(list);
    }
    remote_answer_release(cached);
}

bool cached_tags_get(struct exchange *exchange, cached_list_answer answer)
{
    struct cached_list *cached;

    if (exchange_remote(exchange) == REMOTE_NONE) {
        return false;
    }
    if (exchange_has_stale_right(exchange)) {
        list_cached(exchange, BYTES_NONE, answer);
        return true;
    }
    cached = list_open(exchange, answer);
    remote_tags(exchange_worker(exchange), &cached->list, name_of(exchange), list_cb);
    return true;
}

bool cached_referrers_get(struct exchange *exchange, const struct digest *subject,
                          cached_list_answer answer)
{
    struct cached_list *cached;

    if (exchange_remote(exchange) == REMOTE_NONE) {
        return false;
    }
    if (exchange_has_stale_right(exchange)) {
        list_cached(exchange, exchange_parameter(exchange, "digest"), answer);
        return true;
    }
    cached = list_open(exchange, answer);
    fallback_start(&cached->fallback, exchange, answer);
    remote_referrers(exchange_worker(exchange), &cached->list, name_of(exchange), subject, list_cb);
    return true;
}
