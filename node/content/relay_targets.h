#ifndef NODE_CONTENT_RELAY_TARGETS_H
#define NODE_CONTENT_RELAY_TARGETS_H

/* The members that get a copy of an upload while it arrives (node/content/relay.h). */

struct session;
struct worker;

/* Choose the targets of a new session: as many members as a write quorum needs in addition to this
 * node, so that it sends only one stream while a client waits. The other copies follow after the
 * answer. is_for_all: all members that should have the content. Members that are down are left out;
 * one in a second zone comes first, and those that recently delayed uploads come last. */
void relay_choose(struct worker *worker, struct session *session, bool is_for_all);
/* Add targets for the session's vacant places, if there are suitable members. */
void relay_choose_more(struct worker *worker, struct session *session);
/* Like session_checkin(); if that ends the upload, also tells its targets to forget it. */
void relay_checkin(struct worker *worker, struct session *session);

#endif
