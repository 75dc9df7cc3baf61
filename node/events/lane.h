#ifndef NODE_EVENTS_LANE_H
#define NODE_EVENTS_LANE_H

#include "node/events/event.h"
#include "node/events/post.h"
#include "store/catalog/events/webhooks.h"

#include <stddef.h>
#include <stdint.h>

/* What the leader knows of one webhook beyond its stored state: the event whose turn it is, when to
 * try it, and the progress that is yet to be stored. No clock and no network: the sender has those.
 * A lane starts as zeros, and holds three events at most, however far behind it is.
 *
 * An answer such as 400 may be about one event, or the receiver may give it to everything. So a
 * refused event is repeated, and the events after it are offered, in order, as probes. Only when
 * the receiver has taken a probe are the events before it skipped, if it refuses them once more.
 * If it takes one of them after all, the probe is sent again in its place, so that the newest
 * event is the last to arrive. */

struct catalog_txn;

constexpr unsigned LANE_PAUSE_MIN_MS = 1000;
constexpr unsigned LANE_PAUSE_MAX_MS = 300000;
constexpr unsigned LANE_ASKED_MAX_MS =
    3600000; /* The longest pause that Retry-After can request. */
/* A position that only passed unwanted events is stored after this many: seldom, but long before
 * the next leader would think that they were dropped. */
constexpr unsigned LANE_UNSTORED_MAX = 1000;
/* Each scrape of the metrics reads the events after every stored position. So with more webhooks
 * than this, positions are stored that much sooner. */
constexpr unsigned LANE_FEW_WEBHOOKS = 50;

constexpr unsigned LANE_PROBES_MAX = 100; /* After one refusal of the event whose turn it is. */

/* Slack takes one message a second. Teams takes 25 in five minutes: 5 at once, and 20 more. */
constexpr unsigned LANE_CHAT_GAP_MS = 1000;
constexpr unsigned LANE_TEAMS_BURST = 5;
constexpr unsigned LANE_TEAMS_EVERY_MS = 15000;
/* The results for a new database come in over minutes. */
constexpr unsigned LANE_SUMMARY_GAP_MS = 10000;

/* The search for an event that the receiver takes, while it refuses the one whose turn it is. */
struct lane_search {
    unsigned refusals;           /* How often the receiver has refused that event. */
    unsigned probes_left;        /* Before the next pause. */
    uint64_t probed;             /* The events up to this number were refused, or are unwanted. */
    bool is_at_end;              /* No event was left to probe. */
    uint64_t pause_ms, retry_ms; /* The pause after the probes, and its end. */
};

struct lane_skip {
    uint64_t number, time_ms;
    char why[WEBHOOK_ERROR_MAX + 1];
};

struct lane {
    uint64_t due_ms; /* On the steady clock: no attempt before. */
    /* Private. */
    bool is_loaded;
    uint64_t generation, revision;
    uint64_t position; /* As in struct webhook_state, like the next three. */
    uint64_t dropped, failing_since_ms;
    char error[WEBHOOK_ERROR_MAX + 1];
    uint64_t examined; /* The events up to this number are done, unwanted, or in next. */
    uint64_t to_store; /* The stored position must get this far: past all wanted events. */
    size_t n_records;  /* Unwanted audit records that it has passed; many also move to_store. */
    enum webhook_format format;
    struct event next[2];
    size_t n_next;
    struct event other; /* If it has data, it is sent in place of next[0]: a probe, or a batch. */
    struct lane_search search;
    uint64_t taken;      /* The number of the last probe that the receiver took. */
    bool owes_repeat;    /* It has taken an earlier event since. */
    bool has_skipped;    /* Then a refusal is probably about its event, and probes begin at once. */
    uint64_t paced_ms;   /* Even a change or a new event causes no attempt before. */
    uint64_t spent_ms;   /* Teams: when the messages so far are made up for. */
    uint64_t summary_ms; /* No message about vulnerabilities begins before. */
    unsigned failures;   /* In a row. */
    struct lane_skip skips[WEBHOOK_SKIPPED_MAX];
    size_t n_skips;
};

/* Release the lane, which is then as new. */
void lane_forget(struct lane *lane);
/* Call it first in each transaction. True: the lane is new, or the webhook was changed or set to
 * another position, so an attempt that is under way no longer counts, and the next one is due. */
bool lane_follow(struct lane *lane, const struct webhook_record *webhook,
                 const struct webhook_state *stored);

/* What to send now, borrowed until the lane changes: the event whose turn it is, a probe, or a
 * chat's batch (chat_batch.h). NULL: there is nothing, unless *work is used up (see struct
 * event_walk) or due_ms has changed. */
const struct event *lane_next(struct lane *lane, struct catalog_txn *txn,
                              const struct webhook_record *webhook, size_t *work);
/* During a pause: shorten it if a refused event holds up a new one that was not yet offered. */
void lane_look_for_news(struct lane *lane, struct catalog_txn *txn,
                        const struct webhook_record *webhook, size_t *work);
/* Would a refusal of what is being sent skip it? */
bool lane_skips_if_refused(const struct lane *lane);
/* The event from lane_next() needs no request. */
void lane_pass(struct lane *lane);
/* An attempt to send that event has ended. True: this is news, a skip or another error than before,
 * or the end of one. */
bool lane_settle(struct lane *lane, const struct post_outcome *outcome, uint64_t steady_ms,
                 uint64_t time_ms);

/* True if there is progress worth storing, which out then borrows from the lane. */
bool lane_progress(const struct lane *lane, const struct webhook_state *stored,
                   struct webhook_state *out);

#endif
