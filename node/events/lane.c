#include "node/events/lane.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text/letters.h"
#include "node/events/chat_batch.h"
#include "node/events/event.h"
#include "node/events/formats.h"
#include "node/events/post.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* A chat seldom dislikes one event, and its pace leaves time to come back between two probes. */
constexpr unsigned CHAT_PROBES_FROM = 4;
constexpr unsigned CHAT_PROBES_MAX = 2;
/* The position is also stored after this many unwanted audit records, because each scrape of the
 * metrics reads the events after the stored position again. */
constexpr unsigned UNSTORED_RECORDS_MAX = 16;

static void drop_next(struct lane *lane)
{
    event_release(&lane->other);
    while (lane->n_next > 0) {
        event_release(&lane->next[--lane->n_next]);
    }
}

void lane_forget(struct lane *lane)
{
    drop_next(lane);
    *lane = (struct lane){};
}

static void load(struct lane *lane, const struct webhook_state *stored)
{
    lane_forget(lane);
    lane->is_loaded = true;
    lane->generation = stored->generation;
    lane->position = stored->position;
    lane->dropped = stored->dropped;
    lane->failing_since_ms = stored->failing_since_ms;
    if (stored->error.size > 0) {
        snprintf(lane->error, sizeof lane->error, BYTES_FMT, BYTES_ARG(stored->error));
    }
}

bool lane_follow(struct lane *lane, const struct webhook_record *webhook,
                 const struct webhook_state *stored)
{
    /* The stored position is ahead if the last progress of an earlier leader came late. */
    if (!lane->is_loaded || lane->generation != stored->generation ||
        lane->position < stored->position) {
        load(lane, stored);
    } else if (lane->revision == webhook->revision) {
        return false;
    }
    drop_next(lane);
    lane->revision = webhook->revision;
    /* The new filter may want events that the old one let pass, so that position is stored now. */
    lane->examined = lane->to_store = lane->position;
    lane->failures = 0;
    lane->format = webhook->format;
    lane->search = (struct lane_search){};
    lane->taken = 0;
    lane->due_ms = lane->paced_ms;
    return true;
}

/* --- events ----------------------------------------------------------------------------------- */

static bool is_gap(const struct event *event)
{
    return strcmp(event->type, EVENT_DROPPED) == 0;
}

static void stop_failing(struct lane *lane)
{
    lane->error[0] = '\0';
    lane->failing_since_ms = 0;
    lane->failures = 0;
    lane->search = (struct lane_search){};
}

static bool is_chat(const struct lane *lane)
{
    return lane->format == WEBHOOK_SLACK || lane->format == WEBHOOK_TEAMS;
}

static uint64_t later_of(uint64_t a, uint64_t b)
{
    return a > b ? a : b;
}

static const struct event *next_in_order(struct lane *lane, struct catalog_txn *txn,
                                         const struct webhook_record *webhook, size_t *work)
{
    const uint64_t haste = (table_count(txn, TABLE_WEBHOOKS) + LANE_FEW_WEBHOOKS - 1) /
                           LANE_FEW_WEBHOOKS;
    struct event_walk walk = {
        .after = lane->examined, .filter = event_filter_of(txn, webhook), .left = *work};

    /* The event after a gap is the oldest of the log, and is taken along. Otherwise it would be
     * gone too when the gap has been reported, and a busy cluster would report nothing but gaps. */
    while ((lane->n_next == 0 || (lane->n_next == 1 && is_gap(&lane->next[0]))) &&
           event_walk_next(txn, &walk, &lane->next[lane->n_next])) {
        lane->n_next++;
    }
    lane->examined = walk.after;
    *work = walk.left;
    if (lane->n_next > 0) {
        return &lane->next[0];
    }
    lane->position = lane->examined;
    lane->n_records += walk.n_records;
    if (lane->n_records * haste >= UNSTORED_RECORDS_MAX ||
        (haste > 1 && lane->position >= lane->to_store + LANE_UNSTORED_MAX / haste)) {
        lane->to_store = lane->position;
        lane->n_records = 0;
    }
    if (walk.left > 0) {
        stop_failing(lane); /* What failed is no longer wanted. */
    }
    return NULL;
}

/* The first event after those that were probed; the caller releases it. */
static bool find_probe(struct lane *lane, struct catalog_txn *txn,
                       const struct webhook_record *webhook, size_t *work, struct event *out)
{
    struct event_walk walk = {
        .after = lane->search.probed, .filter = event_filter_of(txn, webhook), .left = *work};
    bool is_found = false;

    while (!is_found && event_walk_next(txn, &walk, out)) {
        is_found = !is_gap(out) && webhook_format_takes(webhook->format, out->type);
        if (!is_found) {
            event_release(out);
        }
    }
    lane->search.probed = is_found ? out->number - 1 : walk.after;
    *work = walk.left;
    return is_found;
}

static const struct event *next_probe(struct lane *lane, struct catalog_txn *txn,
                                      const struct webhook_record *webhook, size_t *work)
{
    if (find_probe(lane, txn, webhook, work, &lane->other)) {
        return &lane->other;
    }
    if (*work > 0) {
        lane->search.probes_left = 0;
        lane->search.is_at_end = true;
        lane->due_ms = lane->search.retry_ms;
    }
    return NULL;
}

void lane_look_for_news(struct lane *lane, struct catalog_txn *txn,
                        const struct webhook_record *webhook, size_t *work)
{
    struct event event;

    if (lane->search.is_at_end && find_probe(lane, txn, webhook, work, &event)) {
        event_release(&event);
        lane->search.is_at_end = false;
        lane->due_ms = later_of(lane->paced_ms,
                                lane->search.retry_ms - lane->search.pause_ms + LANE_PAUSE_MIN_MS);
    }
}

const struct event *lane_next(struct lane *lane, struct catalog_txn *txn,
                              const struct webhook_record *webhook, size_t *work)
{
    const struct event *event;

    event_release(&lane->other);
    if (lane->search.probes_left > 0) {
        return next_probe(lane, txn, webhook, work);
    }
    while ((event = next_in_order(lane, txn, webhook, work)) != NULL &&
           event->number == lane->taken && !lane->owes_repeat && !is_gap(event)) {
        lane_pass(lane);
    }
    /* After a refusal, events go alone: a batch may have been too much, or have one bad line. */
    if (event == NULL || !is_chat(lane) || lane->n_next > 1 || lane->search.refusals > 0 ||
        event->number <= lane->taken) {
        return event;
    }
    if (strcmp(event->type, EVENT_VULNERABILITY) == 0 && lane->due_ms < lane->summary_ms) {
        lane->due_ms = lane->summary_ms;
        return NULL;
    }
    return chat_batch_gather(txn, webhook, event, &lane->other) ? &lane->other : event;
}

void lane_pass(struct lane *lane)
{
    struct event *event = &lane->next[0];

    PRE(lane->n_next > 0);
    if (is_gap(event)) {
        lane->dropped += (uint64_t)json_integer_value(json_object_get(event->data, "count"));
    }
    lane->position = lane->to_store = event->number;
    event_release(event);
    lane->next[0] = lane->next[1];
    lane->n_next--;
}

/* --- outcomes --------------------------------------------------------------------------------- */

static void copy_reason(char out[WEBHOOK_ERROR_MAX + 1], const struct reason *why)
{
    letters_copy(out, WEBHOOK_ERROR_MAX + 1, why->text, strlen(why->text));
}

static void note_skip(struct lane *lane, const struct reason *why, uint64_t time_ms)
{
    struct lane_skip *skip;

    if (lane->n_skips == WEBHOOK_SKIPPED_MAX) {
        memmove(lane->skips, lane->skips + 1, --lane->n_skips * sizeof *lane->skips);
    }
    skip = &lane->skips[lane->n_skips++];
    skip->number = lane->next[0].number;
    skip->time_ms = time_ms;
    copy_reason(skip->why, why);
}

static uint64_t pause_ms(unsigned failures, uint64_t asked_ms)
{
    uint64_t own_ms = (uint64_t)LANE_PAUSE_MIN_MS << (failures < 16 ? failures : 16);

    own_ms = own_ms < LANE_PAUSE_MAX_MS ? own_ms : LANE_PAUSE_MAX_MS;
    asked_ms = asked_ms < LANE_ASKED_MAX_MS ? asked_ms : LANE_ASKED_MAX_MS;
    return own_ms > asked_ms ? own_ms : asked_ms;
}

static bool is_probing(const struct lane *lane)
{
    return lane->search.probes_left > 0;
}

bool lane_skips_if_refused(const struct lane *lane)
{
    return !is_probing(lane) && lane->next[0].number < lane->taken;
}

/* Call it before the lane moves on. */
static void keep_pace(struct lane *lane, bool is_delivered, uint64_t steady_ms)
{
    const uint64_t burst_ms = (uint64_t)(LANE_TEAMS_BURST - 1) * LANE_TEAMS_EVERY_MS;
    const struct event *sent = lane->other.data != NULL ? &lane->other : &lane->next[0];

    if (!is_chat(lane)) {
        return;
    }
    lane->paced_ms = steady_ms + LANE_CHAT_GAP_MS;
    if (is_delivered && lane->format == WEBHOOK_TEAMS) {
        lane->spent_ms = later_of(lane->spent_ms, steady_ms) + LANE_TEAMS_EVERY_MS;
        lane->paced_ms = later_of(lane->paced_ms + burst_ms, lane->spent_ms) - burst_ms;
    }
    if (is_delivered && (strcmp(sent->type, EVENT_VULNERABILITY) == 0 ||
                         json_is_true(json_object_get(sent->data, "has_vulnerabilities")))) {
        lane->summary_ms = steady_ms + LANE_SUMMARY_GAP_MS;
    }
}

/* They begin with the second refusal, and grow slowly: a receiver that comes back in the middle of
 * them gets one event too early. */
static unsigned probes_allowed(const struct lane *lane)
{
    unsigned refusals = lane->search.refusals;

    if (is_chat(lane)) {
        return refusals >= CHAT_PROBES_FROM ? CHAT_PROBES_MAX : 0;
    }
    if (lane->has_skipped || refusals > 4) {
        return LANE_PROBES_MAX;
    }
    return (1u << (2 * refusals)) / 8;
}

static void settle_failure(struct lane *lane, const struct post_outcome *outcome,
                           uint64_t steady_ms, uint64_t time_ms)
{
    struct lane_search *search = &lane->search;
    const bool is_refused = outcome->result == POST_REFUSED;

    copy_reason(lane->error, &outcome->why);
    lane->failing_since_ms = lane->failing_since_ms > 0 ? lane->failing_since_ms : time_ms;
    if (is_refused && is_probing(lane)) {
        search->probed = lane->other.number;
        search->probes_left--;
    } else {
        search->pause_ms = pause_ms(lane->failures++, outcome->pause_ms);
        search->refusals += is_refused;
        search->probes_left = is_refused ? probes_allowed(lane) : 0;
        /* At the end, begin again: the receiver may have been off when it refused the others. */
        if (search->is_at_end || search->probed == 0) {
            search->probed = lane->next[0].number;
        }
        search->is_at_end = false;
    }
    search->retry_ms = steady_ms + search->pause_ms;
    lane->due_ms = is_probing(lane) ? 0 : search->retry_ms;
}

/* The event whose turn it is, or its batch, is done. */
static void move_on(struct lane *lane)
{
    stop_failing(lane);
    lane_pass(lane);
    if (lane->other.data != NULL) {
        lane->position = lane->to_store = lane->examined = lane->other.number;
    }
}

bool lane_settle(struct lane *lane, const struct post_outcome *outcome, uint64_t steady_ms,
                 uint64_t time_ms)
{
    const bool is_delivered = outcome->result == POST_DELIVERED;
    const bool is_skipped = outcome->result == POST_REFUSED && lane_skips_if_refused(lane);
    char before[sizeof lane->error];

    PRE(lane->n_next > 0);
    memcpy(before, lane->error, sizeof before);
    keep_pace(lane, is_delivered, steady_ms);
    if (is_delivered && is_probing(lane)) {
        lane->taken = lane->other.number;
        lane->owes_repeat = false;
        lane->search.probes_left = 0;
    } else if (is_delivered) {
        lane->owes_repeat = true;
        move_on(lane);
    } else if (is_skipped) {
        note_skip(lane, &outcome->why, time_ms);
        lane->has_skipped = true;
        move_on(lane);
    } else {
        settle_failure(lane, outcome, steady_ms, time_ms);
    }
    event_release(&lane->other);
    lane->due_ms = later_of(lane->due_ms, lane->paced_ms);
    return is_skipped || strcmp(before, lane->error) != 0;
}

/* --- progress --------------------------------------------------------------------------------- */

bool lane_progress(const struct lane *lane, const struct webhook_state *stored,
                   struct webhook_state *out)
{
    PRE(lane->is_loaded && lane->position >= stored->position);
    if (lane->to_store <= stored->position && bytes_equal_string(stored->error, lane->error) &&
        lane->position - stored->position < LANE_UNSTORED_MAX) {
        return false;
    }
    *out = (struct webhook_state){.generation = lane->generation,
                                  .position = lane->position,
                                  .dropped = lane->dropped,
                                  .error = bytes_of_string(lane->error),
                                  .failing_since_ms = lane->failing_since_ms};
    for (const struct lane_skip *skip = lane->skips; skip < lane->skips + lane->n_skips; skip++) {
        if (skip->number > stored->position) {
            out->skipped[out->n_skipped++] =
                (struct webhook_skip){skip->number, skip->time_ms, bytes_of_string(skip->why)};
        }
    }
    return true;
}
