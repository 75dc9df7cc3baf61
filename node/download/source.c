/* A source asks a list of members one after the other, each for the bytes that are still missing:
 *
 *   holders in the log --> the fetch owner, then its substitutes --> after a recent start: the
 *   others, only for what they hold --> this node, which asks the origin
 *
 * One request runs at a time, and the list always ends with this node. The caller owns
 * the source; the event done ends it, exactly once. */

#include "node/download/source.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/escape.h"
#include "base/json.h"
#include "base/log.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/fetch_owner.h"
#include "node/download/origin.h"
#include "node/download/private.h"
#include "node/http/error_reason.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

#define ERROR_BODY_MAX 4096u
/* The other member may itself wait for the origin. */
#define MEMBER_IDLE_MS 60000u
/* For this time after its start, this node may not know which content other members have, and they
 * may still be downloading content in its place. */
#define RETURNED_MS (10u * 60 * 1000)

static void source_next(struct source *source);

static void source_over(struct source *source, enum error error, const struct reason *why)
{
    PRE(source->state == SOURCE_CHOOSING || source->state == SOURCE_AT_ORIGIN);
    source->state = SOURCE_OVER;
    buffer_release(&source->error_body);
    source->events->done(source, error, why);
}

void source_take(struct source *source, struct bytes piece)
{
    PRE(source->state == SOURCE_AT_MEMBER || source->state == SOURCE_AT_ORIGIN);
    PRE(piece.size <= source->size - source->offset);
    if (piece.size > 0) {
        source->offset += piece.size;
        source->events->piece(source, piece);
    }
}

/* --- from the origin -------------------------------------------------------------------------- */

void source_end(struct source *source, enum error error, const struct reason *why)
{
    PRE(source->state == SOURCE_AT_ORIGIN && (error != OK || source->offset == source->size));
    source_over(source, error, why);
}

static void ask_origin(struct source *source)
{
    source->is_upstream = true;
    source->state = SOURCE_AT_ORIGIN;
    source->retry_s = DOWNLOAD_RETRY_S;
    source->downloads->origin->ask(source);
}

/* --- from another member ---------------------------------------------------------------------- */

static bool member_is_sending(const struct source *source)
{
    return peer_status(&source->peer) == (source->begun_at > 0 ? 206 : 200);
}

static void member_piece(struct peer_request *request, struct bytes piece)
{
    struct source *source = container_of(request, struct source, peer);
    uint64_t left = source->size - source->offset;

    if (source->state != SOURCE_AT_MEMBER) {
        return;
    }
    if (member_is_sending(source)) {
        source->is_relayed = true;
        source_take(source, bytes_slice(piece, 0, piece.size < left ? piece.size : (size_t)left));
    } else {
        buffer_append(&source->error_body, piece);
    }
}

/* True if the member that was asked last should only send content that it has. */
static bool asks_for_held_only(const struct source *source)
{
    return source->next > source->first_held_only;
}

/* Read the message and the reason of an error answer (node/http/error.h). */
static void read_refusal(const struct source *source, struct reason *why)
{
    json_t *body = NULL;
    const json_t *error = NULL;
    enum reason_code reason;
    const char *text;

    if (json_parse(buffer_view(&source->error_body), ERROR_BODY_MAX, &body, NULL) == OK) {
        error = json_array_get(json_object_get(body, "errors"), 0);
    }
    text = json_member_string(error, "message");
    (void)fail(why, ERROR_PEER, "%s",
               text != NULL ? text : "the node that downloads this blob cannot get it");
    reason = error_reason_of(peer_status(&source->peer), error);
    /* A general reason follows from the error with which this node answers. */
    if (reason != reason_code_parse(json_member_bytes(error, "code"))) {
        why->code = reason;
    }
    json_decref(body);
}

/* Should the same member be asked for the rest? Yes if it made progress before it broke off;
 * otherwise once more, since a member that is only busy may have the download that others share. */
static bool may_go_on(struct source *source, enum error error)
{
    bool is_first = !source->is_second;

    if (source->offset > source->begun_at) {
        source->is_second = false;
        return !member_is_away(source->downloads->home, source->peer.member);
    }
    source->is_second = is_first && error != OK;
    return source->is_second;
}

static bool is_refused_for_all(struct source *source, struct reason *refusal)
{
    const struct origin *origin = source->downloads->origin;

    if (origin->takes_refusal == NULL) {
        return false;
    }
    read_refusal(source, refusal);
    return origin->takes_refusal(source, refusal);
}

static void member_done(struct peer_request *request, enum error error, const struct reason *why)
{
    struct source *source = container_of(request, struct source, peer);
    unsigned status = error == OK ? peer_status(request) : 0;
    enum source_state state = source->state;
    struct reason refusal;

    PRE(state == SOURCE_AT_MEMBER || state == SOURCE_MOVING || state == SOURCE_CANCELING);
    source->state = SOURCE_CHOOSING;
    if (state == SOURCE_CANCELING) {
        source_over(source, ERROR_CANCELED, &(struct reason){"canceled"});
    } else if (source->offset == source->size) {
        source_over(source, OK, NULL);
    } else if (state == SOURCE_MOVING) {
        source_next(source);
    } else if (status == 503 && is_refused_for_all(source, &refusal)) {
        source->retry_s = DOWNLOAD_RETRY_S;
        source_over(source, ERROR_UNAVAILABLE, &refusal);
    } else if (asks_for_held_only(source) &&
               source->offset == source->begun_at) { /* It has nothing. */
        source_next(source);
    } else if (source->downloads->origin->is_tried_by_each && (status == 404 || status == 503)) {
        source_next(source);
    } else if (status == 404) { /* The origin's answer, not only that member's. */
        read_refusal(source, &refusal);
        source_over(source, ERROR_BLOB_UNKNOWN, &refusal);
    } else if (status == DOWNLOAD_WRONG_STATUS) {
        read_refusal(source, &refusal);
        source_over(source, ERROR_DIGEST, &refusal);
    } else if (status == 503 && buffer_status(&source->error_body) == OK) {
        /* It has asked the origin for the whole cluster. */
        read_refusal(source, &refusal);
        source->retry_s = DOWNLOAD_RETRY_S;
        source_over(source, ERROR_UNAVAILABLE, &refusal);
    } else {
        LOG_INFO("%s: %s did not return a blob: %s", source->repository, peer_name_of(request).text,
                 error != OK ? why->text : "it sent an unexpected response");
        source->next -= may_go_on(source, error);
        source_next(source);
    }
}

static void ask_member(struct source *source, uint64_t member)
{
    static const struct peer_events events = {.piece = member_piece, .done = member_done};
    char digest[DIGEST_TEXT_MAX], range[40];
    struct buffer target;

    digest_format(&source->digest, digest);
    buffer_init(&target, 4096);
    buffer_print(&target, "%s%s?size=%" PRIu64 "&repository=", source->downloads->origin->peer_path,
                 digest, source->size);
    escape_append(&target, bytes_of_string(source->repository));
    if (asks_for_held_only(source)) {
        buffer_append_string(&target, "&held=1");
    }
    buffer_clear(&source->error_body);
    source->begun_at = source->offset;
    source->state = SOURCE_AT_MEMBER;
    peer_request_init(&source->peer, member, "GET", buffer_string(&target), &events);
    source->peer.idle_ms = MEMBER_IDLE_MS;
    if (source->offset > 0) {
        snprintf(range, sizeof range, "bytes=%" PRIu64 "-", source->offset);
        peer_request_header(&source->peer, "Range", bytes_of_string(range));
    }
    peer_request_start(source->downloads->home->peers, &source->peer);
    if (source->is_paused) {
        peer_pause(&source->peer);
    }
    buffer_release(&target);
}

/* --- the source ------------------------------------------------------------------------------- */

static void source_next(struct source *source)
{
    uint64_t member;

    PRE(source->state == SOURCE_CHOOSING && source->next < source->n);
    member = source->members[source->next++];
    if (member == peers_self(source->downloads->home->peers)) {
        ask_origin(source);
    } else {
        ask_member(source, member);
    }
}

/* Add the members that have the blob according to the log, if they may be used. */
static void add_holders(struct source *source)
{
    const struct origin *origin = source->downloads->origin;
    struct worker *home = source->downloads->home;
    uint64_t live[HOLDERS_MAX];
    struct blob_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(home->catalog, &txn);
    if ((origin->may_use_copies == NULL || origin->may_use_copies(&txn, source)) &&
        catalog_blob(&txn, &source->digest, &record) == OK) {
        n = catalog_live_holders(&txn, &record, live);
    }
    catalog_read_end(&txn);
    peers_near_first(home->peers, live, n);
    for (size_t i = 0; i < n; i++) {
        if (live[i] != peers_self(home->peers) && !member_is_away(home, live[i])) {
            source->members[source->n++] = live[i];
        }
    }
}

static void add(struct source *source, uint64_t member)
{
    if (!members_contain(source->members, source->n, member)) {
        source->members[source->n++] = member;
    }
}

/* Add this node, which asks the origin. If it started recently, it first asks the others for the
 * content that they have. */
static void add_self(struct source *source)
{
    struct worker *home = source->downloads->home;
    uint64_t self = peers_self(home->peers), ids[MEMBERS_MAX];
    size_t n = 0;

    if (clock_monotonic_ms() - source->downloads->opened_ms < RETURNED_MS) {
        n = members_for(home, placement_slot_of_digest(&source->digest), ids);
    }
    source->first_held_only = source->n;
    for (size_t i = 0; i < n; i++) {
        if (ids[i] != self && !member_is_away(home, ids[i])) {
            add(source, ids[i]);
        }
    }
    add(source, self);
}

/* Add the member that contacts the origin, and its substitutes. */
static void add_fetch_owners(struct source *source)
{
    uint64_t members[MEMBERS_MAX];
    size_t n = fetch_owners_of_blob(source->downloads->home, &source->digest, members);

    for (size_t i = 0; i + 1 < n; i++) { /* The last one is this node. */
        add(source, members[i]);
    }
}

void source_start(struct source *source, struct downloads *downloads,
                  const struct source_blob *blob, bool is_direct,
                  const struct source_events *events)
{
    PRE(blob->offset < blob->size);
    *source = (struct source){.downloads = downloads,
                              .events = events,
                              .repository = blob->repository,
                              .digest = blob->digest,
                              .size = blob->size,
                              .offset = blob->offset};
    buffer_init(&source->error_body, ERROR_BODY_MAX);
    if (downloads->origin->peer_path == NULL) {
        ask_origin(source);
        return;
    }
    if (!is_direct) {
        add_holders(source);
    }
    if (!is_direct && !blob->is_unshared) {
        add_fetch_owners(source);
    }
    add_self(source);
    source_next(source);
}

void source_go_upstream(struct source *source)
{
    if (source->state == SOURCE_AT_MEMBER && !asks_for_held_only(source)) {
        source->state = SOURCE_MOVING;
        source->n = source->next = 0;
        add_self(source);
        peer_cancel(&source->peer);
    }
}

void source_pause(struct source *source, bool is_paused)
{
    source->is_paused = is_paused;
    if (source->state == SOURCE_AT_ORIGIN) {
        source->downloads->origin->pause(source, is_paused);
    } else if (source->state == SOURCE_AT_MEMBER) {
        (is_paused ? peer_pause : peer_resume)(&source->peer);
    }
}

void source_cancel(struct source *source)
{
    PRE(source->state != SOURCE_CHOOSING && source->state != SOURCE_OVER);
    if (source->state == SOURCE_AT_ORIGIN) {
        source->downloads->origin->cancel(source);
        source_over(source, ERROR_CANCELED, &(struct reason){"canceled"});
    } else {
        source->state = SOURCE_CANCELING;
        peer_cancel(&source->peer);
    }
}
