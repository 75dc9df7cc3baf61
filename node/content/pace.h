#ifndef NODE_CONTENT_PACE_H
#define NODE_CONTENT_PACE_H

#include <inttypes.h>
#include <stddef.h>
#include <stdint.h>

/* Decides whether an incoming transfer crawls, so that its rest should come over a new connection
 * or from another source. A link may simply be slow. So after two changes, the rate counts as
 * normal until it falls to a quarter. The wait for a first byte is left to timeouts. Pure. */

constexpr unsigned PACE_WINDOW_MS = 5000;
constexpr unsigned PACE_SILENT_MS = 10000;
/* In bytes per second: the rate below which another source is tried, the one below which a new
 * connection to the same source is, and the one that is useless. */
constexpr unsigned PACE_OTHER_SOURCE = 1024 * 1024;
constexpr unsigned PACE_SAME_SOURCE = 16 * 1024;
constexpr unsigned PACE_USELESS = 1024;
/* A format for the name of the source and the rate. */
#define PACE_TEXT "%s sends only %" PRIu64 " bytes per second"

enum pace_verdict {
    PACE_GO_ON,
    PACE_CHANGE,
    PACE_GIVE_UP, /* Three connections in a row were useless. */
};

/* All zeros are a transfer that has not begun. */
struct pace {
    uint64_t rate; /* After a verdict other than PACE_GO_ON: what caused it, in bytes per second. */
    /* Private. */
    uint64_t since_ms, bytes; /* The open window, which begins with its first byte. */
    uint64_t heard_ms; /* When the silence of this connection began; 0: nothing has arrived. */
    unsigned n_changes, n_useless;
};

void pace_count(struct pace *pace, uint64_t now_ms, uint64_t bytes);
/* The time until now says nothing about the source, because the receiver has slowed it down. */
void pace_interrupt(struct pace *pace, uint64_t now_ms);
/* Call when the transfer gets a new connection. */
void pace_reconnect(struct pace *pace);
/* Returns true if n other transfers, with this rate together, show that the link is the limit. A
 * new connection would then only add to the congestion. */
bool pace_is_congested(size_t n, uint64_t rate);
/* Call this at any time. left: the missing bytes. wanted: PACE_OTHER_SOURCE or PACE_SAME_SOURCE. */
enum pace_verdict pace_judge(struct pace *pace, uint64_t now_ms, uint64_t left, uint64_t wanted);

#endif
