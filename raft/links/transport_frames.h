#ifndef RAFT_LINKS_TRANSPORT_FRAMES_H
#define RAFT_LINKS_TRANSPORT_FRAMES_H

#include "base/error.h"

#include <stdint.h>

struct frame;
struct link;

/* Handle a peer's frame (link_events.frame). An error ends the link. */
enum error transport_take_frame(struct link *link, const struct frame *frame, struct reason *why);
/* On an incoming link. number: that of the ping, or PONG_PROGRESS. */
void transport_send_pong(struct link *link, uint64_t number);

#endif
