#include "node/api/backup/file_search.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/cluster/cluster.h"
#include "node/api/operation.h"
#include "node/content/content.h"
#include "node/content/missing_files.h"
#include "node/content/repair.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"

static void find_work(void *state)
{
    missing_files_find(state);
}

/* It changes only this node, so it writes no command. */
static enum error search_post(struct api_call *call)
{
    struct repair *repair = call->worker->content->repair;
    struct missing_files *search = call->state;

    if (search->blobs == NULL) {
        struct bytes last = api_query(call, "last");

        if (last.size > 0 && digest_parse(last, &search->cursor) != OK) {
            return fail(call->why, ERROR_INVALID, "last must be a digest");
        }
        search->catalog = call->worker->catalog;
        search->member = peers_self(call->worker->peers);
        search->blobs = call->worker->content->blobs;
        call->work = find_work;
        return OK;
    }
    for (size_t i = 0; i < search->n && repair != NULL && !repair_is_behind(repair); i++) {
        repair_expect_disk(repair, false); /* The caller is about to replace what is lost. */
        repair_request(repair, &search->digests[i]);
    }
    call->answer =
        json_pack("{s:I, s:o}", "missing", (json_int_t)search->n, "last",
                  search->cursor.algorithm != 0 ? json_of_digest(&search->cursor) : json_null());
    return OK;
}

void file_search_handler(struct exchange *exchange)
{
    static const struct api_operation operation = {
        .state_size = sizeof(struct missing_files), .change = search_post, .reads_first = true};

    if (member_route(exchange, exchange_parameter(exchange, "node"))) {
        api_continue(exchange, &operation, NULL, NULL);
    }
}
