#ifndef NODE_CONTENT_UPLOADS_LEFT_H
#define NODE_CONTENT_UPLOADS_LEFT_H

/* Keeps uploads across a clean stop, so that no client has to repeat a push because of an upgrade:
 * the node waits for those that are active. It saves a list of the others (store/blobs/left.h), and
 * continues them at its next start. While it is away, the other nodes delay requests for them
 * (node/http/handler/restart_wait.h).
 *
 * Copies of other nodes' uploads are not kept: those nodes send the whole content again. */

struct uploads;

struct awaited_uploads {
    unsigned n_busy;   /* A request is working on them. */
    unsigned n_paused; /* A request has just ended, so the next one is expected. */
};

/* Begin to wait for the clients' uploads that exist now, and for copies of those on other nodes. */
void uploads_await(struct uploads *uploads);
/* Counts those of them that are still active. */
struct awaited_uploads uploads_count_awaited(struct uploads *uploads);
/* Returns true between uploads_await() and uploads_end_invitation(). The caller then tells a member
 * that it may forward a request, although this node has announced that it is leaving. */
bool uploads_invite(struct uploads *uploads);
/* Returns true if a member was invited, whose request may still be on its way. */
bool uploads_end_invitation(struct uploads *uploads);

/* Save the list when the node stops and no session is checked out. The table is empty
 * afterwards. */
void uploads_leave(struct uploads *uploads);
/* Load it at the start, before the sessions are used. */
void uploads_return(struct uploads *uploads);

#endif
