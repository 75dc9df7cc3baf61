#include "node/http/handler/job_origin.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "store/catalog/command.h"
#include "store/catalog/origins.h"

void job_origin_add(struct exchange *exchange, struct buffer *command)
{
    const json_t *job = exchange_job(exchange);
    struct buffer origin;

    if (job == NULL || buffer_status(command) != OK) {
        return;
    }
    buffer_init(&origin, ORIGIN_SIZE_MAX);
    origin_pack(&origin, job, exchange_actor(exchange));
    command_add_origin(command, buffer_view(&origin));
    buffer_release(&origin);
}
