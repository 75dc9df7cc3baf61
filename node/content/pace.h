#ifndef NODE_CONTENT_PACE_H
#define NODE_CONTENT_PACE_H

#include <inttypes.h>
#include <stdint.h>

/* Decides whether an incoming transfer crawls, so that its rest should come over a new connection
 * or from another source. A link may simply be slow. So after two changes, the rate counts as
 * normal until it falls to a quarter. Complete silence is left to timeouts. Pure. */

#define PACE_WINDOW_MS 5000u
/* In bytes per second: the rate below which another source is tried, the one below which a new
 * connection to the same source is, and the one that is useless. */
#define PACE_OTHER_SOURCE (1024u * 1024)
#define PACE_SAME_SOURCE  (16u * 1024)
#define PACE_USELESS      1024u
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
    unsigned n_changes, n_useless;
};

void pace_count(struct pace *pace, uint64_t now_ms, uint64_t bytes);
/* The receiver pauses or resumes the transfer, so the last seconds say nothing about the source. */
void pace_interrupt(struct pace *pace);
/* Call this at any time. left: the missing bytes. wanted: PACE_OTHER_SOURCE or PACE_SAME_SOURCE. */
enum pace_verdict pace_judge(struct pace *pace, uint64_t now_ms, uint64_t left, uint64_t wanted);

#endif
