#include "node/content/copy_time.h"

#include "base/bytes.h"
#include "node/content/content.h"
#include "node/core/peers/request.h"
#include "node/core/worker.h"
#include "store/blobs/marks.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdio.h>

uint64_t copy_time_begin(struct worker *worker)
{
    struct catalog_txn txn;
    uint64_t time_ms;

    catalog_read(worker->catalog, &txn);
    time_ms = catalog_last_stamp(&txn);
    catalog_read_end(&txn);
    blob_store_set_log_time(worker->content->blobs, time_ms);
    return time_ms;
}

void copy_time_caught_up(struct worker *worker)
{
    blob_store_set_start_time(worker->content->blobs, copy_time_begin(worker));
}

void copy_time_send(struct worker *worker, struct peer_request *request)
{
    char text[24];

    snprintf(text, sizeof text, "%" PRIu64, copy_time_begin(worker));
    peer_request_header(request, LOG_TIME_HEADER, bytes_of_string(text));
}
