#include "node/http/handler/job_origin.h"

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

void job_origin_add(struct exchange *exchange, struct buffer *command)
{
    const json_t *job = exchange_job(exchange);
    struct catalog_txn txn;
    struct buffer origin;
    bool is_known;

    if (job == NULL || buffer_status(command) != OK) {
        return;
    }
    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_known = catalog_level(&txn) >= LEVEL_4;
    catalog_read_end(&txn);
    if (is_known) {
        buffer_init(&origin, ORIGIN_SIZE_MAX);
        origin_pack(&origin, job, exchange_actor(exchange));
        command_add_origin(command, buffer_view(&origin));
        buffer_release(&origin);
    }
}
