#ifndef RAFT_BUSY_H
#define RAFT_BUSY_H

#include <stdint.h>

/* A member is busy when the machine's work, such as one large entry, has kept the loop in the same
 * turn for longer than a heartbeat interval. It then neither sends heartbeats nor reads its links.
 * consensus_note_progress() prevents both from being taken for a failure:
 *
 * - The member sends signs of life (transport_send_busy()), at most one per heartbeat interval.
 *   They come only from the work itself, so they end as soon as the work hangs.
 * - The next ticks wait until the loop has polled, so that the member reads what has arrived before
 *   it decides that another one was silent. */

struct consensus;

/* A turn that takes longer sends no more signs of life, because it may be an endless loop. */
constexpr unsigned BUSY_LIMIT_MS = 30000;

struct busy {
    uint64_t limit_ms; /* BUSY_LIMIT_MS, except in tests. */
    bool is_this_turn; /* The current turn of the loop is busy. */
    /* Private. Times are on the monotonic clock. */
    bool is_tick_due;  /* The timer has expired, and its work waits for the next poll. */
    uint64_t since_ms; /* The start of the busy turn, or 0 if the loop has polled since its end. */
    uint64_t sign_ms, report_ms; /* When the last sign of life and the last report were due. */
};

/* Call this when the timer expires. Returns true if its tick must wait for the next poll. */
bool busy_puts_off_tick(struct consensus *consensus);
/* Call this after each poll of the loop. Returns true if the tick that was put off must run now,
 * followed by libraft's, whose timer is held meanwhile. */
bool busy_after_poll(struct consensus *consensus);
/* Call this at the end of each turn. */
void busy_end_turn(struct consensus *consensus);

#endif
