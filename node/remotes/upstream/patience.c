#include "node/remotes/upstream/patience.h"

#include "base/clock.h"
#include "base/error.h"
#include "node/remotes/upstream/private.h"
#include "node/remotes/upstream/transfer.h"

constexpr unsigned FAILURES_MAX = 5; /* Waits after failures, each twice as long: 15 s together. */
constexpr uint64_t WAIT_MAX_MS = 15 * 60 * 1000;
/* The limit for all waits together while there is no progress. */
constexpr uint64_t LIMIT_MAX_MS = 60 * 60 * 1000;
constexpr unsigned SAID_MS = 3000; /* Longer waits are announced. */

/* No answer, half of one, or a server's error that may pass. */
static bool is_outage(const struct upstream_transfer *transfer)
{
    const struct upstream_answer *answer = &transfer->request->answer;
    unsigned status = answer->status != 0 ? answer->status : answer->token_status;

    if (transfer->error != ERROR_UNAVAILABLE && transfer->error != ERROR_TIMEOUT) {
        return false;
    }
    if (transfer->is_untrusted || (status == 503 && transfer->is_hasty && !transfer->has_header)) {
        return false;
    }
    return status == 0 || (status >= 500 && status != 501 && status != 507);
}

bool patience_waits(struct upstream_transfer *transfer)
{
    struct upstream *upstream = transfer->upstream;
    bool is_limit = transfer->error == ERROR_BUSY;
    uint64_t now = clock_monotonic_ms(), wait_ms;

    if (transfer->listing != NULL) {
        return false; /* Its requests have waited. */
    }
    if (is_limit) {
        wait_ms = transfer->retry_ms > 0 ? transfer->retry_ms : upstream->times.again_ms;
    } else if (is_outage(transfer) && transfer->patience.n_failures < FAILURES_MAX) {
        wait_ms = upstream->times.again_ms << transfer->patience.n_failures++;
        wait_ms = transfer->patience.asked_ms > wait_ms ? transfer->patience.asked_ms : wait_ms;
        transfer->patience.asked_ms = 0;
    } else {
        return false;
    }
    if (transfer->patience.since_ms == 0) {
        transfer->patience.since_ms = now;
    }
    if (wait_ms > WAIT_MAX_MS || now + wait_ms - transfer->patience.since_ms > LIMIT_MAX_MS) {
        return false;
    }
    if (wait_ms > SAID_MS && now >= upstream->said_until_ms) {
        upstream->said_until_ms = now + wait_ms;
        upstream->command->waits(upstream->command->data, is_limit ? NULL : &transfer->why,
                                 wait_ms);
    }
    transfer_restart(transfer);
    transfer_wait(transfer, wait_ms);
    return true;
}
