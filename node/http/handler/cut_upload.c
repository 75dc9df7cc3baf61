#include "node/http/handler/cut_upload.h"

#include "node/core/config.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"

void cut_upload_answer(struct exchange *exchange, enum error cause)
{
    if (cause == ERROR_TIMEOUT) {
        exchange_fail_as(exchange, 408, "BLOB_UPLOAD_INVALID", NULL,
                         "the upload stalled: no data arrived for %u s (upload_stall_seconds). The "
                         "bytes of this request were discarded; send it again",
                         exchange_worker(exchange)->self->config->upload_stall_seconds);
    } else {
        exchange_fail(
            exchange, ERROR_INVALID,
            &(struct reason){
                "the request's body ended early, so its bytes were discarded; send it again"});
    }
}
