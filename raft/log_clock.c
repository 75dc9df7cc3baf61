#include "raft/log_clock.h"

#include "base/assert.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/gossip.h"

#include <stdlib.h>

/* Ignore members that have been silent for longer. */
constexpr unsigned LOG_CLOCK_HEARD_MS = 10000;

static int compare(const void *a, const void *b)
{
    int64_t x = *(const int64_t *)a, y = *(const int64_t *)b;

    return (x > y) - (x < y);
}

/* If only two members respond, the earlier of their two times is used. */
int64_t log_clock_median(int64_t *offsets, size_t n)
{
    PRE(n > 0);
    qsort(offsets, n, sizeof *offsets, compare);
    return offsets[(n - 1) / 2];
}

uint64_t log_clock_ms(const struct consensus *consensus)
{
    const struct raft_configuration *configuration = &consensus->raft.configuration;
    int64_t offsets[CONSENSUS_MEMBERS_MAX + 1] = {consensus->gossip.clock_offset_ms};
    uint64_t now = core_now(consensus);
    size_t n = 1;

    for (unsigned i = 0; i < configuration->n && n < CONSENSUS_MEMBERS_MAX; i++) {
        const struct raft_server *server = &configuration->servers[i];
        const struct gossip_state *told = gossip_of(consensus, server->id);

        if (server->id != consensus->id && server->role == RAFT_VOTER && told != NULL &&
            told->heard_ms != 0 && now - told->heard_ms < LOG_CLOCK_HEARD_MS) {
            offsets[n++] = told->clock_offset_ms;
        }
    }
    return (uint64_t)((int64_t)now + log_clock_median(offsets, n));
}
