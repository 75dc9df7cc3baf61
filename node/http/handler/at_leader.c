#include "node/http/handler/at_leader.h"

#include "base/error.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/forward.h"
#include "node/http/response.h"
#include "raft/consensus.h"

bool goes_to_leader(struct exchange *exchange)
{
    struct consensus_status status;

    control_status(exchange_worker(exchange)->control, &status);
    if (status.role == ROLE_LEADER || exchange_is_internal(exchange)) {
        return false;
    }
    if (status.leader == 0) {
        exchange_fail(exchange, ERROR_UNAVAILABLE, &(struct reason){"there is no leader now"});
    } else {
        proxy_to_member(exchange, status.leader);
    }
    return true;
}
