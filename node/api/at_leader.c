#include "node/api/at_leader.h"

#include "node/api/operation.h"
#include "node/http/handler/at_leader.h"

void api_run_at_leader(struct exchange *exchange)
{
    if (!goes_to_leader(exchange)) {
        api_run(exchange);
    }
}
