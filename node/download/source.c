/* A source asks a list of members one after the other, each for the bytes that are still missing:
 *
 *   holders in the log --> the fetch owner, then its substitutes --> after a recent start: the
 *   others, only for what they hold --> this node, which asks the origin --> if that fails without
 *   an answer, and not only other members wait: the members that were not asked yet
 *
 * Requests cannot form a circle. A member that is relied on asks the origin, and once it has failed
 * there, it refuses to be relied on. One request runs at a time. The caller owns the source; the
 * event done ends it, exactly once. */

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
#include "node/download/owner_order.h"
#include "node/download/private.h"
#include "node/download/room.h"
#include "node/http/error_reason.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

constexpr unsigned ERROR_BODY_MAX = 4096;
/* The other member may itself wait for the origin. */
constexpr unsigned MEMBER_IDLE_MS = 60000;
/* For this time after its start, this node may not know which content other members have, and they
 * may still be downloading content in its place. */
constexpr unsigned RETURNED_MS = 10 * 60 * 1000;

static void source_next(struct source *source);

static void source_over(struct source *source, enum error error, const struct reason *why)
{
    PRE(source->state == SOURCE_CHOOSING || source->state == SOURCE_AT_ORIGIN);
    if (error == OK && source->next > source->n_holders) {
        owner_order_note_answer(source->downloads->order, source->repository,
                                source->members[source->next - 1]);
    }
    source->state = SOURCE_OVER;
    buffer_release(&source->error_body);
    source->events->done(source, error, why);
}

static struct peer_name name_of(const struct source *source, uint64_t member)
{
    return peers_name(source->downloads->home->peers, member);
}

/* The member that was asked last, or this node, could not get the blob from the origin. */
static void note_trouble(const struct source *source)
{
    owner_order_note_trouble(source->downloads->order, source->repository,
                             source->members[source->next - 1],
                             clock_monotonic_ms() - source->asked_ms);
}

void source_count(struct source *source, size_t size)
{
    if (!source->is_paused) {
        pace_count(&source->pace, clock_monotonic_ms(), size);
    }
}

void source_take(struct source *source, struct bytes piece)
{
    PRE(source->state == SOURCE_AT_MEMBER || source->state == SOURCE_AT_ORIGIN);
    PRE(piece.size <= source->end - source->offset);
    if (piece.size > 0) {
        source_count(source, piece.size);
        source->offset += piece.size;
        source->events->piece(source, piece);
    }
}

bool source_is_partial(const struct source *source)
{
    return source->end - source->offset < source->size;
}

/* --- from the origin -------------------------------------------------------------------------- */

static void add_substitutes(struct source *source);

/* This node cannot do its part. */
static void pass_on(struct source *source, enum error error, const struct reason *why)
{
    source->trouble_error = error;
    source->trouble = *why;
    source->state = SOURCE_CHOOSING;
    source->pace = (struct pace){};
    if (source->demand.is_own && !periodic_is_closing(&source->downloads->job)) {
        add_substitutes(source);
    }
    source_next(source);
}

void source_end(struct source *source, enum error error, const struct reason *why)
{
    PRE(source->state == SOURCE_AT_ORIGIN && (error != OK || source->offset == source->end));
    if (error == ERROR_IO) {
        note_trouble(source);
        pass_on(source, error, why);
    } else {
        source_over(source, error, why);
    }
}

static void ask_origin(struct source *source)
{
    struct reason why;

    if (source->is_elsewhere) {
        pass_on(source, room_fail(source->downloads, &why), &why);
        return;
    }
    source->is_upstream = true;
    source->state = SOURCE_AT_ORIGIN;
    source->downloads->origin->ask(source);
}

/* The cause on this node, and the other nodes that were tried. */
static enum error explain_trouble(const struct source *source, struct reason *why)
{
    struct buffer others;

    buffer_init(&others, sizeof why->text);
    for (size_t i = 0; i < source->next; i++) {
        if (i < source->first_held_only || i > source->self) {
            buffer_print(&others, "%s%s", others.size > 0 ? ", " : "; also tried on ",
                         name_of(source, source->members[i]).text);
        }
    }
    reason_set(why, "%.380s (on %s%s)", source->trouble.text,
               name_of(source, source->members[source->self]).text, buffer_string(&others));
    why->code = source->trouble.code;
    buffer_release(&others);
    return source->trouble_error;
}

/* --- from another member ---------------------------------------------------------------------- */

static bool member_is_sending(const struct source *source)
{
    return peer_status(&source->peer) ==
           (source->end - source->begun_at < source->size ? 206 : 200);
}

static void member_piece(struct peer_request *request, struct bytes piece)
{
    struct source *source = container_of(request, struct source, peer);
    uint64_t left = source->end - source->offset;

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
    return source->next > source->first_held_only && source->next <= source->self;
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
    reason_set(why, "%s", text != NULL ? text : "the node that downloads this blob cannot get it");
    reason = error_reason_of(error);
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
    } else if (source->offset == source->end) {
        source_over(source, OK, NULL);
    } else if (state == SOURCE_MOVING) {
        source_next(source);
    } else if (status == 503 && is_refused_for_all(source, &refusal)) {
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
        /* The origin has refused. */
        read_refusal(source, &refusal);
        source_over(source, ERROR_UNAVAILABLE, &refusal);
    } else {
        read_refusal(source, &refusal);
        LOG_INFO("%s: %s did not return a blob: %s", source->repository, peer_name_of(request).text,
                 error != OK ? why->text : refusal.text);
        if (status == DOWNLOAD_TROUBLE_STATUS) {
            note_trouble(source);
        }
        source->next -= may_go_on(source, error);
        source_next(source);
    }
}

static void ask_member(struct source *source, uint64_t member)
{
    static const struct peer_events events = {.piece = member_piece, .done = member_done};
    char digest[DIGEST_TEXT_MAX], range[64];
    struct buffer target;

    digest_format(&source->digest, digest);
    buffer_init(&target, 4096);
    buffer_print(&target, "%s%s?size=%" PRIu64 "&repository=", source->downloads->origin->peer_path,
                 digest, source->size);
    escape_append(&target, bytes_of_string(source->repository));
    if (asks_for_held_only(source)) {
        buffer_append_string(&target, "&held=1");
    } else if (source->demand.must_be_stored) {
        buffer_append_string(&target, "&store=1");
    }
    buffer_clear(&source->error_body);
    source->begun_at = source->offset;
    source->state = SOURCE_AT_MEMBER;
    peer_request_init(&source->peer, member, "GET", buffer_string(&target), &events);
    source->peer.idle_ms = MEMBER_IDLE_MS;
    if (source_is_partial(source)) {
        snprintf(range, sizeof range, "bytes=%" PRIu64 "-%" PRIu64, source->offset,
                 source->end - 1);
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
    const struct log_origin before = log_origin();
    struct reason why;

    PRE(source->state == SOURCE_CHOOSING && source->next <= source->n);
    if (source->next == source->n) {
        source_over(source, explain_trouble(source, &why), &why);
        return;
    }
    pace_reconnect(&source->pace);
    source->asked_ms = clock_monotonic_ms();
    log_origin_set(&source->demand.client);
    if (source->next++ == source->self) {
        ask_origin(source);
    } else {
        ask_member(source, source->members[source->next - 1]);
    }
    log_origin_set(&before);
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
    source->n_holders = source->n;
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

    if (source->downloads->origin->peer_path != NULL &&
        clock_monotonic_ms() - source->downloads->opened_ms < RETURNED_MS) {
        n = members_for(home, placement_slot_of_digest(&source->digest), ids);
    }
    source->first_held_only = source->n;
    for (size_t i = 0; i < n; i++) {
        if (ids[i] != self && !member_is_away(home, ids[i])) {
            add(source, ids[i]);
        }
    }
    source->self = source->n;
    source->members[source->n++] = self;
}

static size_t rank(const struct source *source, bool is_trial, uint64_t out[MEMBERS_MAX])
{
    const struct owner_request request = {.repository = source->repository,
                                          .slot = placement_slot_of_digest(&source->digest),
                                          .is_no_trial = !is_trial};

    return owner_order_of(source->downloads->order, &request, out);
}

/* Add the members that come before this node in contacting the origin. */
static void add_fetch_owners(struct source *source)
{
    uint64_t ids[MEMBERS_MAX], self = peers_self(source->downloads->home->peers);
    size_t n = rank(source, true, ids);

    for (size_t i = 0; i < n && ids[i] != self; i++) {
        add(source, ids[i]);
    }
}

/* Add the members that may have a way to the origin, after this node has found none. */
static void add_substitutes(struct source *source)
{
    uint64_t ids[MEMBERS_MAX], self = peers_self(source->downloads->home->peers);
    size_t n = rank(source, false, ids);

    PRE(source->n == source->self + 1);
    for (size_t i = 0; i < n; i++) {
        if (ids[i] != self && !members_contain(source->members, source->first_held_only, ids[i])) {
            source->members[source->n++] = ids[i];
        }
    }
}

void source_start(struct source *source, struct downloads *downloads,
                  const struct source_blob *blob, const struct source_demand *demand,
                  const struct source_events *events)
{
    bool asks_members = downloads->origin->peer_path != NULL && !demand->is_direct;

    PRE(blob->offset < blob->end && blob->end <= blob->size);
    *source = (struct source){.demand = *demand,
                              .downloads = downloads,
                              .events = events,
                              .repository = blob->repository,
                              .digest = blob->digest,
                              .size = blob->size,
                              .offset = blob->offset,
                              .end = blob->end,
                              .is_elsewhere = blob->is_elsewhere};
    buffer_init(&source->error_body, ERROR_BODY_MAX);
    if (asks_members) {
        add_holders(source);
    }
    if (asks_members && !blob->is_unshared) {
        add_fetch_owners(source);
    }
    add_self(source);
    source_next(source);
}

void source_go_upstream(struct source *source)
{
    if (source->state == SOURCE_MOVING ||
        (source->state == SOURCE_AT_MEMBER && !asks_for_held_only(source))) {
        source->state = SOURCE_MOVING;
        source->n = source->next = source->n_holders = 0;
        add_self(source);
        peer_cancel(&source->peer);
    }
}

enum error source_check_relied_on(const struct source *source, struct reason *why)
{
    return source->n > source->self + 1 ? explain_trouble(source, why) : OK;
}

/* Holders take turns. Any other member passes on the origin's bytes, and gives up itself if they
 * crawl, so it only gets a new connection. */
static void leave_slow_member(struct source *source, enum pace_verdict verdict)
{
    size_t at = source->next - 1;
    uint64_t slow = source->members[at];

    source->state = SOURCE_MOVING;
    peer_cancel(&source->peer);
    if (verdict == PACE_GIVE_UP && at < source->n_holders) {
        source->pace = (struct pace){};
        return;
    }
    source->next = at;
    for (; at + 1 < source->n_holders; at++) {
        source->members[at] = source->members[at + 1];
    }
    source->members[at] = slow;
}

void source_tick(struct source *source, bool is_congested)
{
    const struct origin *origin = source->downloads->origin;
    bool is_at_origin = source->state == SOURCE_AT_ORIGIN;
    enum pace_verdict verdict;
    struct peer_name member;
    struct reason why;

    if (!is_at_origin && source->state != SOURCE_AT_MEMBER) {
        return;
    }
    if (is_congested || source->is_paused ||
        (is_at_origin && origin->sets_pace != NULL && origin->sets_pace(source))) {
        pace_interrupt(&source->pace, clock_monotonic_ms());
        return;
    }
    verdict = pace_judge(&source->pace, clock_monotonic_ms(), source->end - source->offset,
                         source->next < source->n_holders ? PACE_OTHER_SOURCE : PACE_SAME_SOURCE);
    if (verdict == PACE_GO_ON) {
        return;
    }
    member = name_of(source, source->members[source->next - 1]);
    reason_set(&why, "%s: %s" PACE_TEXT, source->repository, is_at_origin ? "its " : "",
               is_at_origin ? origin->noun : member.text, source->pace.rate);
    LOG_INFO("%s, so the rest of a blob is requested again", why.text);
    if (!is_at_origin) {
        leave_slow_member(source, verdict);
        return;
    }
    origin->cancel(source);
    if (verdict == PACE_GIVE_UP) {
        source_end(source, ERROR_IO, &why);
    } else {
        ask_origin(source);
    }
}

void source_pause(struct source *source, bool is_paused)
{
    source->is_paused = is_paused;
    pace_interrupt(&source->pace, clock_monotonic_ms());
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
