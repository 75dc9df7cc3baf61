/* The peers of a transport: their ids and addresses, and when to try a lost link again. A removed
 * member stays in the list of forgotten ones, because its certificate is still valid. */

#include "raft/links/transport_peers.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "base/resolver.h"
#include "raft/links/frame.h"
#include "raft/links/link.h"
#include "raft/links/member_name.h"
#include "raft/links/snapshot_send.h"
#include "raft/links/transport_state.h"

#include <stdio.h>
#include <stdlib.h>

struct peer *transport_find(const struct transport *transport, uint64_t id)
{
    LIST_FOR_EACH (item, &transport->peers) {
        struct peer *peer = container_of(item, struct peer, item);

        if (peer->id == id && !peer->forgotten) {
            return peer;
        }
    }
    return NULL;
}

bool transport_is_forgotten(const struct transport *transport, uint64_t id)
{
    for (unsigned i = 0; i < TRANSPORT_FORGOTTEN_MAX; i++) {
        if (transport->forgotten[i] == id) {
            return true;
        }
    }
    return false;
}

const char *peer_address(const struct peer *peer)
{
    return peer->place == PEER_AS_TOLD      ? peer->told
           : peer->place == PEER_AS_GUESSED ? peer->guess
                                            : peer->address;
}

/* True if the address is this member's, or that of a peer with a link. */
static bool is_taken(const struct transport *transport, const char *address)
{
    LIST_FOR_EACH (item, &transport->peers) {
        const struct peer *peer = container_of(item, struct peer, item);

        if (peer->link != NULL && peer->link->up && strcmp(peer_address(peer), address) == 0) {
            return true;
        }
    }
    return strcmp(transport->self.address, address) == 0;
}

/* Try the next place, with the peer's port. */
static bool guess_next(const struct transport *transport, struct peer *peer)
{
    const char *port = strrchr(peer->address, ':');

    while (transport->is_lost && port != NULL && peer->n_guesses < transport->options.n_places) {
        const char *place = transport->options.places[peer->n_guesses++];
        const char *end = strrchr(place, ':');

        if (end != NULL &&
            snprintf(peer->guess, sizeof peer->guess, "%.*s%s", (int)(end - place), place, port) <
                (int)sizeof peer->guess &&
            strcmp(peer->guess, peer->address) != 0 && !is_taken(transport, peer->guess)) {
            return true;
        }
    }
    peer->n_guesses = 0;
    return false;
}

void peer_try_other_address(const struct transport *transport, struct peer *peer)
{
    if (peer->place == PEER_AS_CONFIGURED && peer->told[0] != '\0') {
        peer->place = PEER_AS_TOLD;
    } else {
        peer->place = guess_next(transport, peer) ? PEER_AS_GUESSED : PEER_AS_CONFIGURED;
    }
}

void transport_set_lost(struct transport *transport, bool is_lost)
{
    transport->is_lost = is_lost;
}

/* With back-off and jitter. */
void peer_retry_later(struct peer *peer)
{
    peer->retry_ms = clock_monotonic_ms() + peer->backoff_ms / 2 +
                     random_u64() % (peer->backoff_ms / 2 + 1);
    peer->backoff_ms = peer->backoff_ms * 2 < TRANSPORT_BACKOFF_MS_MAX ? peer->backoff_ms * 2
                                                                       : TRANSPORT_BACKOFF_MS_MAX;
}

void peer_note_error(const struct transport *transport, struct peer *peer, const char *text)
{
    if (peer->place == PEER_AS_GUESSED && peer->error[0] != '\0') {
        return; /* The error at its own address is more useful. */
    }
    if (strcmp(peer->error, text) != 0) {
        LOG_WARN("link to %s at %s is down: %s",
                 member_name(transport->options.names, peer->id).text, peer_address(peer), text);
    }
    snprintf(peer->error, sizeof peer->error, "%s", text);
}

void peer_connect(struct transport *transport, struct peer *peer)
{
    char address[RESOLVED_MAX];
    struct reason why;
    enum error error = resolver_get(peer_address(peer), address, &why);

    CHECK(peer->link == NULL);
    if (error == ERROR_BUSY || (error == OK && resolver_is_asking(peer_address(peer)))) {
        peer->retry_ms = 0; /* At the next tick. */
        return;
    }
    if (error == OK) {
        peer->link = link_connect(transport->options.loop, address, peer->id,
                                  transport->options.tls, &transport->self, &transport_link_events,
                                  transport, &why);
    }
    if (peer->link == NULL) {
        peer_note_error(transport, peer, why.text);
        peer_try_other_address(transport, peer);
        peer_retry_later(peer);
        return;
    }
    transport->n_links++;
}

struct peer *transport_reach(struct transport *transport, uint64_t id, const char *address)
{
    struct peer *peer = transport_find(transport, id);

    if (peer != NULL || transport->closing || id == 0 || id == transport->self.id ||
        address == NULL || strlen(address) > HELLO_ADDRESS_MAX ||
        transport_is_forgotten(transport, id) || transport->n_peers == TRANSPORT_PEERS_MAX) {
        return peer;
    }
    peer = memory_zero(sizeof *peer);
    peer->id = id;
    peer->backoff_ms = TRANSPORT_BACKOFF_MS_MIN;
    snprintf(peer->address, sizeof peer->address, "%s", address);
    list_append(&transport->peers, &peer->item);
    transport->n_peers++;
    peer_connect(transport, peer);
    return peer;
}

/* A removal may be undone if its entry was never committed. */
static void remember(struct transport *transport, uint64_t id)
{
    for (unsigned i = 0; i < TRANSPORT_FORGOTTEN_MAX; i++) {
        if (transport->forgotten[i] == id) {
            transport->forgotten[i] = 0;
        }
    }
}

/* Try the current address at once. */
static void peer_connect_now(struct peer *peer)
{
    peer->backoff_ms = TRANSPORT_BACKOFF_MS_MIN;
    peer->retry_ms = 0;
    if (peer->link != NULL) {
        link_close(peer->link, ERROR_CANCELED, "the peer moved to another address");
    }
}

void transport_connect(struct transport *transport, uint64_t id, const char *address)
{
    struct peer *peer;
    bool is_there;

    remember(transport, id);
    peer = transport_reach(transport, id, address);
    if (peer == NULL || strcmp(peer->address, address) == 0 ||
        strlen(address) > HELLO_ADDRESS_MAX) {
        return;
    }
    is_there = strcmp(peer_address(peer), address) == 0;
    snprintf(peer->address, sizeof peer->address, "%s", address);
    peer->place = PEER_AS_CONFIGURED;
    if (!is_there) {
        peer_connect_now(peer);
    }
}

/* The address is from the peer's hello. A new member receives the log from its beginning, and the
 * addresses in early entries may be outdated. The new member therefore learns the leader's current
 * address from the leader's hello. */
void peer_has_told(struct peer *peer, const char *address)
{
    bool is_there = strcmp(peer_address(peer), address) == 0;

    snprintf(peer->told, sizeof peer->told, "%s", address);
    if (!is_there && (peer->link == NULL || !peer->link->up)) {
        peer->place = PEER_AS_TOLD;
        peer_connect_now(peer);
    } else if (peer->link == NULL) { /* It has started again. */
        peer_connect_now(peer);
    }
}

void peer_free(struct transport *transport, struct peer *peer)
{
    CHECK(peer->link == NULL && peer->sending == NULL);
    list_remove(&peer->item);
    transport->n_peers--;
    free(peer);
}

void transport_forget(struct transport *transport, uint64_t id)
{
    struct peer *peer = transport_find(transport, id);

    if (!transport_is_forgotten(transport, id)) {
        transport->forgotten[transport->n_forgotten++ % TRANSPORT_FORGOTTEN_MAX] = id;
    }
    LIST_FOR_EACH (item, &transport->incoming) {
        struct link *link = container_of(item, struct link, item);

        if (link->id == id) {
            link_close(link, ERROR_DENIED, "the node was removed from the cluster");
        }
    }
    if (peer == NULL) {
        return;
    }
    peer->forgotten = true;
    if (peer->link != NULL) {
        link_close(peer->link, ERROR_DENIED, "the node was removed from the cluster");
    } else {
        snapshot_send_abort(peer, ERROR_CANCELED);
        peer_free(transport, peer);
    }
}
