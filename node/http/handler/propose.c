#include "node/http/handler/propose.h"

#include "base/bytes.h"
#include "node/core/control/control.h"
#include "node/http/caller.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "raft/consensus.h"
#include "store/catalog/command.h"

static void propose(struct exchange *exchange, struct control_propose *request,
                    control_propose_cb cb)
{
    struct buffer auth;

    request->is_dry_run = exchange_is_dry_run(exchange);
    exchange_issue_auth_context(exchange, &auth);
    control_propose_authorized(exchange_worker(exchange), request, &auth, cb);
    buffer_release(&auth);
}

void exchange_propose(struct exchange *exchange, struct control_propose *request,
                      control_propose_cb cb)
{
    request->is_announced = false;
    propose(exchange, request, cb);
}

void exchange_propose_content(struct exchange *exchange, struct control_propose *request,
                              control_propose_cb cb)
{
    request->is_announced = true;
    propose(exchange, request, cb);
}

struct buffer api_command(void)
{
    struct buffer command;

    buffer_init(&command, COMMAND_SIZE_MAX);
    return command;
}
