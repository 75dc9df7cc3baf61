#include "node/remotes/upstream/answers.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/core/peers/content_range.h"
#include "node/core/peers/hop.h"
#include "node/core/peers/reply.h"
#include "node/remotes/upstream/api.h"
#include "node/remotes/upstream/lists.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/refusals.h"
#include "node/remotes/upstream/registry.h"
#include "node/remotes/upstream/transfer.h"
#include "node/remotes/upstream/transfer_url.h"
#include "node/remotes/upstream/upstream.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr int RETRY_MS = 5000; /* After a failure without a hint when to retry. */
constexpr uint64_t NO_REFERRERS_MS = 3600 * 1000;

/* --- the beginning ---------------------------------------------------------------------------- */

static size_t body_limit(const struct upstream_transfer *transfer, unsigned status)
{
    if (status != 200 || transfer->kind == UPSTREAM_BLOB || transfer->kind == UPSTREAM_TAGS) {
        return REPLY_BODY_MAX;
    }
    if (transfer->is_api) {
        return API_PAGE_MAX;
    }
    return transfer->kind == UPSTREAM_REFERRERS ? UPSTREAM_LIST_MAX : UPSTREAM_MANIFEST_MAX;
}

/* Is this the blob, starting at a usable byte? Some servers ignore a Range. */
static bool is_blob_content(struct upstream_transfer *transfer, unsigned status)
{
    struct content_range range = {0, -1};
    int64_t *size = &transfer->request->answer.size;

    if (status == 206) {
        if (!content_range_read(hop_header(transfer->hop, "Content-Range", 0), &range)) {
            return false;
        }
    } else {
        range.size = hop_length(transfer->hop);
    }
    if (range.first > transfer->position ||
        (*size >= 0 && range.size >= 0 && *size != range.size)) {
        return false;
    }
    transfer->skip = transfer->position - range.first;
    *size = range.size >= 0 ? range.size : *size;
    return true;
}

void answer_begins(struct upstream_transfer *transfer)
{
    unsigned status = hop_status(transfer->hop);
    const char *remaining = hop_header(transfer->hop, "RateLimit-Remaining", 0);

    registry_answered(transfer->registry);
    if (remaining[0] != '\0') {
        registry_note_limit(transfer->registry, remaining,
                            hop_header(transfer->hop, "RateLimit-Limit", 0));
    }
    transfer->is_content = transfer->proof == PROOF_NONE && transfer->kind == UPSTREAM_BLOB &&
                           (status == 200 || status == 206) && is_blob_content(transfer, status);
    transfer->is_tag_page = transfer->proof == PROOF_NONE && transfer->kind == UPSTREAM_TAGS &&
                            status == 200;
    transfer->tag_page = (struct tag_page){};
    transfer->page_bytes = transfer->page_tags = 0;
    buffer_release(&transfer->body);
    transfer->body_max = body_limit(transfer, status);
    buffer_init(&transfer->body, transfer->body_max);
    transfer->is_cut = false;
}

/* --- failures --------------------------------------------------------------------------------- */

/* Did all requested bytes arrive? */
static bool is_complete(const struct upstream_transfer *transfer)
{
    int64_t size = transfer->request->answer.size;

    return transfer->has_header && (transfer->position >= transfer->end ||
                                    (size >= 0 && transfer->position >= (uint64_t)size));
}

void answer_broke(struct upstream_transfer *transfer, enum error error, const struct reason *why)
{
    uint64_t wait_ms = transfer->upstream->times.again_ms;

    if (is_complete(transfer)) {
        transfer_end(transfer, OK, 0, NULL);
        return;
    }
    if (!transfer_has_progress(transfer) || error == ERROR_DENIED ||
        transfer->n_tries == TRANSFER_TRIES) {
        transfer_end(transfer, error, RETRY_MS, why);
        return;
    }
    /* Downloads resume at the registry, not at the target of a redirect, because signed URLs
     * expire. The first retry is immediate. */
    wait_ms = transfer->n_tries == 0 ? 0 : wait_ms << (transfer->n_tries - 1);
    transfer->n_tries++;
    transfer_restart(transfer);
    transfer_wait(transfer, wait_ms);
}

void answer_explain(const struct upstream_transfer *transfer, const char *what, struct reason *why)
{
    const char *who = registry_who(transfer->registry);
    char host[LOCATION_HOST_MAX], subject[sizeof why->text], text[REPLY_LINE_MAX];

    location_host(transfer->url, host);
    reply_line(buffer_view(&transfer->body), text);
    if (transfer_is_home(transfer)) {
        snprintf(subject, sizeof subject, "%s", who);
    } else {
        snprintf(subject, sizeof subject, "%s, to which %s redirects,", host, who);
    }
    reason_set(why, "%s %s (%u)%s%s", subject, what, hop_status(transfer->hop),
               text[0] != '\0' ? ": " : "", text);
}

void answer_refuse(struct upstream_transfer *transfer, enum error error, const char *what)
{
    struct reason why;

    answer_explain(transfer, what, &why);
    if (error == ERROR_UNAVAILABLE) {
        answer_broke(transfer, error, &why);
    } else {
        transfer_end(transfer, error, 0, &why);
    }
}

static void judge_limit(struct upstream_transfer *transfer)
{
    uint64_t wait_ms =
        registry_limited(transfer->registry, transfer->kind, hop_retry_after_ms(transfer->hop));
    struct reason why;

    answer_explain(transfer, "limits requests", &why);
    transfer_restart(transfer);
    transfer_limited(transfer, wait_ms, &why);
}

/* --- redirects -------------------------------------------------------------------------------- */

static void follow(struct upstream_transfer *transfer)
{
    struct buffer url;
    struct reason why;
    enum error error;

    buffer_init(&url, LOCATION_MAX);
    error = transfer->n_hops == TRANSFER_HOPS
                ? fail(&why, ERROR_DENIED, "%s redirects more than %u times",
                       registry_who(transfer->registry), TRANSFER_HOPS)
                : location_follow(transfer->url,
                                  bytes_of_string(hop_header(transfer->hop, "Location", 0)), &url,
                                  &why);
    if (error == OK) {
        transfer->n_hops++;
        transfer_restart(transfer);
        transfer->url = bytes_to_string(buffer_view(&url));
        transfer_go_on(transfer);
    } else {
        transfer_end(transfer, ERROR_DENIED, RETRY_MS, &why);
    }
    buffer_release(&url);
}

/* --- manifests -------------------------------------------------------------------------------- */

static void take_type(struct upstream_transfer *transfer)
{
    struct upstream_answer *answer = &transfer->request->answer;
    struct bytes type = bytes_of_string(hop_header(transfer->hop, "Content-Type", 0));
    ptrdiff_t end = bytes_find(type, ';');

    type = bytes_trim(end >= 0 ? bytes_slice(type, 0, (size_t)end) : type);
    snprintf(answer->type, sizeof answer->type, "%.*s", BYTES_ARG(type));
}

/* The expected digest, from the reference or the upstream's header. False: unknown. */
static bool find_digest(const struct upstream_transfer *transfer, struct digest *out)
{
    const char *header = hop_header(transfer->hop, "Docker-Content-Digest", 0);

    return digest_parse(bytes_of_string(transfer->reference), out) == OK ||
           digest_parse(bytes_trim(bytes_of_string(header)), out) == OK;
}

/* Ends the request for a manifest that has answer.digest. GitLab reads the tag "sha256-HEX" as the
 * digest "sha256:HEX". A manifest cannot list its own referrers, so that tag counts as absent.
 * Commands ask only for tags that the registry lists or the user names, and must copy those. */
static void end_found(struct upstream_transfer *transfer)
{
    struct reason why;

    if (transfer->upstream->command == NULL &&
        transfer_url_is_tag_of(transfer, &transfer->request->answer.digest)) {
        reason_set(&why,
                   "%s resolves this referrers tag to the image itself: use the image's digest",
                   registry_who(transfer->registry));
        transfer_end(transfer, ERROR_NOT_FOUND, 0, &why);
    } else {
        transfer_end(transfer, OK, 0, NULL);
    }
}

static void take_head(struct upstream_transfer *transfer)
{
    struct upstream_answer *answer = &transfer->request->answer;

    if (find_digest(transfer, &answer->digest)) {
        take_type(transfer);
        answer->size = hop_length(transfer->hop);
        end_found(transfer);
    } else {
        transfer_ask_by_get(transfer);
    }
}

static bool is_object(struct bytes body)
{
    size_t i = bytes_starts_with(body, BYTES_LITERAL("\xef\xbb\xbf")) ? 3 : 0;

    while (i < body.size && strchr(" \t\r\n", body.data[i]) != NULL && body.data[i] != '\0') {
        i++;
    }
    return i < body.size && body.data[i] == '{';
}

static void take_manifest(struct upstream_transfer *transfer)
{
    struct upstream_answer *answer = &transfer->request->answer;
    struct bytes body = buffer_view(&transfer->body);
    struct digest wanted;
    bool is_told = find_digest(transfer, &wanted);
    struct reason why;

    if (transfer->is_cut) {
        reason_set(&why, "%s's manifest has more than %zu bytes", registry_who(transfer->registry),
                   UPSTREAM_MANIFEST_MAX);
        transfer_end(transfer, ERROR_TOO_LARGE, 0, &why);
        return;
    }
    if (!is_object(body)) {
        answer_refuse(transfer, ERROR_UNAVAILABLE, "sent a response that is not a manifest");
        return;
    }
    digest_of(is_told ? wanted.algorithm : DIGEST_SHA256, body, &answer->digest);
    if (is_told && !digest_equal(&wanted, &answer->digest)) {
        reason_set(&why, "%s's manifest does not match the expected digest",
                   registry_who(transfer->registry));
        transfer_end(transfer, ERROR_DIGEST, 0, &why);
        return;
    }
    take_type(transfer);
    answer->size = (int64_t)body.size;
    end_found(transfer);
}

static void take_document(struct upstream_transfer *transfer)
{
    if (!transfer->is_api && !transfer->is_cut && is_object(buffer_view(&transfer->body))) {
        transfer_end(transfer, OK, 0, NULL);
    } else if (!transfer->is_api || !api_take_page(transfer)) {
        answer_refuse(transfer, ERROR_UNAVAILABLE, "sent a response that is not an API document");
    }
}

/* --- referrers -------------------------------------------------------------------------------- */

/* Is the answer about this repository or digest? Quay has 400 MANIFEST_INVALID for unknown ones. */
static bool is_about_subject(const struct upstream_transfer *transfer)
{
    return reply_has_code(buffer_view(&transfer->body),
                          "NAME_UNKNOWN NAME_INVALID MANIFEST_UNKNOWN MANIFEST_INVALID "
                          "DIGEST_INVALID");
}

/* Is the answer a reason to try the referrers tag? Temporary failures are none. */
static bool needs_fallback(const struct upstream_transfer *transfer, unsigned status)
{
    if (transfer->kind != UPSTREAM_REFERRERS || transfer->is_fallback || transfer->n_pages > 0) {
        return false;
    }
    if (transfer->registry->has_referrers) {
        return status == 404 || (status == 400 && is_about_subject(transfer));
    }
    return status == 200 || status == 303 || status == 400 || status == 404 || status == 405 ||
           status == 406 || status == 501;
}

/* Does the answer show that the whole registry lacks the API? A mistake hides all signatures, and
 * doubt only costs requests. */
static bool lacks_referrers(const struct upstream_transfer *transfer, unsigned status)
{
    struct bytes body = buffer_view(&transfer->body);

    if (transfer->registry->has_referrers) {
        return false;
    }
    return (status != 400 && status != 404) || reply_has_code(body, "UNSUPPORTED") ||
           (body.size > 0 && !is_object(body));
}

static void fall_back(struct upstream_transfer *transfer, unsigned status)
{
    if (lacks_referrers(transfer, status)) {
        transfer->registry->no_referrers_ms = clock_monotonic_ms() + NO_REFERRERS_MS;
    }
    transfer->is_fallback = true;
    transfer_restart(transfer);
    transfer_go_on(transfer);
}

/* --- all answers ------------------------------------------------------------------------------ */

static void judge_content(struct upstream_transfer *transfer)
{
    bool has_size = transfer->request->answer.size >= 0 || transfer->end != UINT64_MAX;
    struct reason why;

    if (!has_size || is_complete(transfer)) {
        transfer_end(transfer, OK, 0, NULL);
    } else {
        reason_set(&why, "%s's content ended after %" PRIu64 " bytes",
                   registry_who(transfer->registry), transfer->position);
        answer_broke(transfer, ERROR_UNAVAILABLE, &why);
    }
}

static void judge_good(struct upstream_transfer *transfer)
{
    switch (transfer->kind) {
    case UPSTREAM_TAG:
        if (transfer->is_get) {
            take_manifest(transfer);
        } else {
            take_head(transfer);
        }
        return;
    case UPSTREAM_MANIFEST:
        take_manifest(transfer);
        return;
    case UPSTREAM_DOCUMENT:
        take_document(transfer);
        return;
    case UPSTREAM_TAGS:
    case UPSTREAM_REFERRERS:
        if (list_take_page(transfer)) {
            return;
        }
        if (needs_fallback(transfer, 200)) {
            fall_back(transfer, 200);
            return;
        }
        answer_refuse(transfer, ERROR_UNAVAILABLE, "sent a response that is not a list");
        return;
    case UPSTREAM_BLOB:
    case UPSTREAM_REPOSITORIES:
    case UPSTREAM_KINDS:
        answer_refuse(transfer, ERROR_UNAVAILABLE,
                      "sent a response that is not the rest of the blob");
        return;
    }
}

static void judge_missing(struct upstream_transfer *transfer)
{
    if (transfer->is_fallback) { /* Without the tag, there are no referrers. */
        transfer_end(transfer, OK, 0, NULL);
    } else if (transfer->n_pages > 0) {
        transfer->n_tries = TRANSFER_TRIES; /* list_recover() has tried enough. */
        answer_refuse(transfer, ERROR_UNAVAILABLE, "lacks the next page of its list");
    } else if (transfer->kind == UPSTREAM_BLOB && !transfer_is_home(transfer)) {
        answer_refuse(transfer, ERROR_UNAVAILABLE, "lacks the content");
    } else {
        answer_refuse(transfer, ERROR_NOT_FOUND, "has no such image");
    }
}

/* Does the registry refuse this image on purpose? Harbor has 412 for its policies. */
static bool is_policy(unsigned status)
{
    return status == 402 || status == 409 || status == 410 || status == 412 || status == 423 ||
           status == 451;
}

static void judge_failure(struct upstream_transfer *transfer, unsigned status)
{
    struct bytes body = buffer_view(&transfer->body);

    if (list_recover(transfer, status)) {
        return;
    }
    if (status == 429 || reply_has_code(body, "TOOMANYREQUESTS")) {
        judge_limit(transfer);
    } else if (status == 401 || status == 403) {
        refusal_judge(transfer);
    } else if (status == 404 || (status == 400 && reply_denies_name(body))) {
        judge_missing(transfer);
    } else if (transfer_is_head(transfer) && (status / 100 == 4 || status == 501)) {
        transfer_ask_by_get(transfer);
    } else if (is_policy(status)) {
        transfer->is_well = true;
        answer_refuse(transfer, ERROR_DENIED, "refuses it");
    } else {
        transfer->patience.asked_ms = hop_retry_after_ms(transfer->hop);
        answer_refuse(transfer, ERROR_UNAVAILABLE, "answered");
    }
}

void answer_judge(struct upstream_transfer *transfer)
{
    unsigned status = hop_status(transfer->hop);

    if (transfer->proof != PROOF_NONE && status != 429) {
        refusal_judge_proof(transfer);
        return;
    }
    if (status == 200 || status == 206 || status == 404) {
        registry_unlimited(transfer->registry, transfer->kind);
    }
    if (transfer->is_content) {
        judge_content(transfer);
    } else if (status == 200 || status == 206) {
        judge_good(transfer);
    } else if (needs_fallback(transfer, status)) {
        fall_back(transfer, status);
    } else if (location_is_redirect(status)) {
        follow(transfer);
    } else {
        judge_failure(transfer, status);
    }
}
