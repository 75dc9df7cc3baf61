#include "node/core/control/batch_pause.h"

#include "node/core/control/control.h"
#include "node/core/worker.h"

#include <uv.h>

/* A command that was slow for another reason, such as an election, must not delay the next much. */
constexpr unsigned PAUSE_MAX_MS = 250;

unsigned batch_pause_ms(const struct control_propose *request)
{
    /* The followers apply the command during the first half of the pause. */
    uint64_t pause_ms = 2 * (uv_now(&request->worker->loop) - request->begun_ms);

    if (pause_ms < BATCH_PAUSE_MIN_MS) {
        return BATCH_PAUSE_MIN_MS;
    }
    return pause_ms < PAUSE_MAX_MS ? (unsigned)pause_ms : PAUSE_MAX_MS;
}
