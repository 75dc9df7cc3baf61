#ifndef STORE_CATALOG_EVENTS_WEBHOOK_STATES_H
#define STORE_CATALOG_EVENTS_WEBHOOK_STATES_H

#include "base/bytes.h"

#include <stddef.h>
#include <stdint.h>

/* How far each webhook (webhooks.h) has got in the event log. The leader writes it as it delivers.
 * Every webhook has a state, and no state is without one. */

struct catalog_txn;
struct command_id;

constexpr unsigned WEBHOOK_ERROR_MAX = 300; /* Longer texts are cut. */
constexpr unsigned WEBHOOK_SKIPPED_MAX = 20;
constexpr size_t WEBHOOK_PROGRESS_SIZE = 512 * 1024; /* Room for any webhook.progress. */

/* An event that the receiver refused for good. */
struct webhook_skip {
    uint64_t number, time_ms; /* The event's number; when it was refused. */
    struct bytes why;
};

struct webhook_state {
    /* Differs after a resend, and for a new webhook of the same name. */
    uint64_t generation;
    uint64_t position;  /* Events up to this number are done: delivered, skipped or not wanted. */
    uint64_t dropped;   /* Events that left the log before their turn, in total. */
    struct bytes error; /* Why the next event is not delivered; empty: nothing fails. */
    uint64_t failing_since_ms; /* 0: nothing fails. */
    size_t n_skipped;
    struct webhook_skip skipped[WEBHOOK_SKIPPED_MAX]; /* The newest ones, oldest first. */
};

/* The state of a webhook that exists. Borrowed from the transaction. */
void catalog_webhook_state(struct catalog_txn *txn, struct bytes name, struct webhook_state *out);

/* Go on with the event that follows number `after`, be that backwards or forwards. ERROR_NOT_FOUND.
 * ERROR_INVALID: that event has left the log, or `after` is yet to come. */
void command_webhook_resend(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes name, uint64_t after);

struct webhook_progress {
    struct bytes name;
    /* The new state. Its skipped events are added to the stored ones, except those up to the stored
     * position: it need only have the new ones, and may be sent twice. */
    struct webhook_state state;
};

/* Store how far n webhooks have got. Only if they have skipped many events, the last ones do not
 * fit in WEBHOOK_PROGRESS_SIZE, and are left for the next command. It never fails: the progress of
 * a webhook that is gone, has another generation, or has got further is ignored. It makes no event
 * and no audit record, and is no change of settings. */
void command_webhook_progress(struct buffer *out, const struct command_id *id,
                              const struct webhook_progress *progress, size_t n);

/* --- for the catalog's own files -------------------------------------------------------------- */

struct command_context;
struct outcome;

/* Read a record of TABLE_WEBHOOK_STATES. */
void webhook_state_unpack(struct bytes value, struct webhook_state *out);
/* Give a new webhook its state, at the end of the event log. */
void webhook_state_begin(const struct command_context *context, struct bytes name);
/* Fails the outcome unless there is a webhook of this name. */
bool webhook_state_exists(struct catalog_txn *txn, struct bytes name, struct outcome *outcome);

#endif
