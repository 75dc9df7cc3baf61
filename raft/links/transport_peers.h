#ifndef RAFT_LINKS_TRANSPORT_PEERS_H
#define RAFT_LINKS_TRANSPORT_PEERS_H

#include <stdint.h>

struct peer;
struct transport;

/* Keep a link to a peer, or move its link to a new address. Sending to an unknown id does this too,
 * and so does a peer's hello. If the peer does not answer at this address, the one in its last
 * hello is tried too: the configuration may be older than the peer's last move. */
void transport_connect(struct transport *transport, uint64_t id, const char *address);
/* Close the links to and from a removed member, and refuse it from now on (its certificate is still
 * valid; ids are never reused). */
void transport_forget(struct transport *transport, uint64_t id);

struct peer *transport_find(const struct transport *transport, uint64_t id);

/* Find or add a peer; NULL: a forgotten member, this member, or too many peers. */
struct peer *transport_reach(struct transport *transport, uint64_t id, const char *address);

/* Free a peer that has no link and no snapshot on its way. */
void peer_free(struct transport *transport, struct peer *peer);
/* The address of its link, or the next one to try, which changes if there are several. */
const char *peer_address(const struct peer *peer);
void peer_try_other_address(const struct transport *transport, struct peer *peer);
/* is_lost: this member has heard no majority or no leader for long, perhaps because all have moved
 * at once. Until it does, peers that answer nowhere else are also tried at
 * transport_options.places; the certificates tell which peer answers. */
void transport_set_lost(struct transport *transport, bool is_lost);
/* The peer's hello named its address. */
void peer_has_told(struct peer *peer, const char *address);
void peer_connect(struct transport *transport, struct peer *peer);
void peer_retry_later(struct peer *peer);
/* Remember why its link is down, and log a new reason. */
void peer_note_error(const struct transport *transport, struct peer *peer, const char *text);
bool transport_is_forgotten(const struct transport *transport, uint64_t id);

#endif
