#include "raft/core.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "raft/consensus.h"
#include "raft/guard.h"
#include "raft/links/frame.h"
#include "raft/links/transport.h"
#include "raft/pace.h"
#include "raft/peer_message.h"

#include <stdlib.h>

static void idle_cb(uv_idle_t *idle)
{
    (void)idle; /* An active idle handle keeps the loop from sleeping. */
}

void core_schedule(struct consensus *consensus)
{
    if (consensus->life != LIFE_CLOSED) {
        uv_idle_start(&consensus->idle, idle_cb);
    }
}

bool core_leads(const struct consensus *consensus)
{
    return consensus->raft.state == RAFT_LEADER && guard_is_ready(&consensus->guard) &&
           consensus->raft.transfer == NULL && !consensus->membership.is_transferring;
}

uint64_t core_leader(const struct consensus *consensus)
{
    raft_id id = 0;
    const char *address = NULL;

    if (consensus->raft.state == RAFT_LEADER) {
        return consensus->id;
    }
    if (consensus->raft.state == RAFT_FOLLOWER) {
        raft_leader((struct raft *)(uintptr_t)&consensus->raft, &id, &address);
    }
    return id;
}

uint64_t core_now(const struct consensus *consensus)
{
    return uv_now(consensus->loop);
}

bool core_gather(struct consensus *consensus, uint64_t to, unsigned kind,
                 const struct peer_message *message)
{
    struct buffer body;
    bool is_sent = false;

    if (kind == FRAME_PROPOSE_RESULT || kind == FRAME_READ_INDEX_RESULT) {
        pace_want(consensus, message->index);
    }
    buffer_init(&body, COMMAND_SIZE_MAX + 1024u);
    peer_message_encode(&body, message);
    if (buffer_status(&body) == OK && consensus->io.transport != NULL) {
        is_sent = transport_gather_frame(consensus->io.transport, to, kind, buffer_view(&body));
    }
    buffer_release(&body);
    return is_sent;
}

void core_flush(struct consensus *consensus)
{
    if (consensus->io.transport != NULL) {
        transport_flush(consensus->io.transport);
    }
}

bool core_send(struct consensus *consensus, uint64_t to, unsigned kind,
               const struct peer_message *message)
{
    bool is_sent = core_gather(consensus, to, kind, message);

    core_flush(consensus);
    return is_sent;
}

const struct raft_server *core_server(const struct consensus *consensus, uint64_t id)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;

    for (unsigned i = 0; i < configuration->n; i++) {
        if (configuration->servers[i].id == id) {
            return &configuration->servers[i];
        }
    }
    return NULL;
}

size_t core_voters(const struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    size_t n = 0;

    for (unsigned i = 0; i < configuration->n; i++) {
        n += configuration->servers[i].role == RAFT_VOTER;
    }
    return n;
}

bool core_is_voter(const struct consensus *consensus, uint64_t id)
{
    const struct raft_server *server = core_server(consensus, id);

    return server != NULL && server->role == RAFT_VOTER;
}

static void barrier_cb(struct raft_barrier *request, int status)
{
    (void)status;
    free(request);
}

bool core_barrier(struct consensus *consensus)
{
    struct raft_barrier *barrier = memory_zero(sizeof *barrier);

    if (raft_barrier(&consensus->raft, barrier, barrier_cb) != 0) {
        free(barrier);
        return false;
    }
    return true;
}
