#ifndef RAFT_LINKS_SNAPSHOT_RECEIVE_H
#define RAFT_LINKS_SNAPSHOT_RECEIVE_H

#include "base/error.h"

struct frame;
struct link;
struct transport;

/* Take the announcement of a snapshot, and then its pieces. An error ends the link. */
enum error snapshot_receive_offer(struct transport *transport, struct link *link,
                                  const struct frame *frame, struct reason *why);
enum error snapshot_receive_piece(struct link *link, const struct frame *frame, struct reason *why);
/* The link goes down: discard the snapshot under way. */
void snapshot_receive_abandon(struct link *link);

#endif
