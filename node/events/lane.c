#include "node/events/lane.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/text/letters.h"
#include "node/events/event.h"
#include "node/events/post.h"
#include "store/catalog/events/webhooks.h"

#include <stdio.h>

static void drop_next(struct lane *lane)
{
    while (lane->n_next > 0) {
        event_release(&lane->next[--lane->n_next]);
    }
}

void lane_forget(struct lane *lane)
{
    drop_next(lane);
    *lane = (struct lane){0};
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
    lane->due_ms = 0;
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
}

const struct event *lane_next(struct lane *lane, struct catalog_txn *txn,
                              const struct webhook_record *webhook, size_t *work)
{
    struct event_walk walk = {
        .after = lane->examined, .filter = {webhook->events, webhook->repositories}, .left = *work};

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
    if (walk.left > 0) {
        stop_failing(lane); /* What failed is no longer wanted. */
    }
    return NULL;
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

bool lane_settle(struct lane *lane, const struct post_outcome *outcome, uint64_t steady_ms,
                 uint64_t time_ms)
{
    char before[sizeof lane->error];

    PRE(lane->n_next > 0);
    memcpy(before, lane->error, sizeof before);
    if (outcome->result == POST_FAILED) {
        copy_reason(lane->error, &outcome->why);
        lane->failing_since_ms = lane->failing_since_ms > 0 ? lane->failing_since_ms : time_ms;
        lane->due_ms = steady_ms + pause_ms(lane->failures++, outcome->pause_ms);
    } else {
        if (outcome->result == POST_SKIPPED) {
            note_skip(lane, &outcome->why, time_ms);
        }
        stop_failing(lane);
        lane_pass(lane);
    }
    return outcome->result == POST_SKIPPED || strcmp(before, lane->error) != 0;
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
