#ifndef RAFT_LINKS_DUPLICATE_MEMBER_H
#define RAFT_LINKS_DUPLICATE_MEMBER_H

#include "base/error.h"

#include <stdint.h>

struct link;
struct peer;
struct transport;

/* After the hello of an incoming link: true if another process of that member is alive. */
bool duplicate_member_has_other(const struct transport *transport, const struct link *link);
/* Has a second process of the member been refused again and again in the last seconds? */
bool duplicate_member_is_running(const struct transport *transport, uint64_t id);
/* Tell the link's process about the other one, and ignore it from then on. */
void duplicate_member_refuse(struct transport *transport, struct link *link);
/* The link's process answers at the member's address: refuse all others. */
void duplicate_member_outgoing_up(struct transport *transport, const struct link *link);
/* FRAME_TWIN: the peer ignores this process. If that lasts, it calls the event `superseded`. */
enum error duplicate_member_refused(struct transport *transport, struct peer *peer,
                                    struct reason *why);

#endif
