#include "node/download/from_holders.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_fetch.h"
#include "node/content/content.h"
#include "node/content/holder_read.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "node/download/follow.h"
#include "node/download/private.h"
#include "node/download/source.h"
#include "store/catalog/catalog_read.h"

#include <stdlib.h>

struct holder_request {
    struct holder_read read;
    struct source *source; /* NULL once it is canceled. */
};

static void piece_cb(struct holder_read *read, struct bytes piece)
{
    struct source *source = container_of(read, struct holder_request, read)->source;

    if (source != NULL) {
        source_take(source, piece);
    }
}

static void done_cb(struct holder_read *read, enum error error, const struct reason *why)
{
    struct holder_request *request = container_of(read, struct holder_request, read);

    if (request->source != NULL) {
        source_end(request->source, error == OK ? OK : ERROR_UNAVAILABLE, why);
    }
    free(request);
}

static void ask(struct source *source)
{
    struct holder_request *request = memory_alloc(sizeof *request);
    struct worker *home = source->downloads->home;
    struct blob_record record;
    struct catalog_txn txn;

    request->source = source;
    request->read = (struct holder_read){
        .peers = home->peers,
        .digest = source->digest,
        .range = {source->offset, source->end - source->offset, source_is_partial(source)},
        .piece = piece_cb,
        .done = done_cb};
    catalog_read(home->catalog, &txn);
    if (catalog_blob(&txn, &source->digest, &record) == OK) {
        request->read.record.n_holders =
            catalog_live_holders(&txn, &record, request->read.record.holders);
    }
    catalog_read_end(&txn);
    source->request = request;
    holder_read_start(&request->read);
}

static void pause_read(struct source *source, bool is_paused)
{
    holder_read_pause(&((struct holder_request *)source->request)->read, is_paused);
}

static void cancel(struct source *source)
{
    struct holder_request *request = source->request;

    request->source = NULL;
    holder_read_pause(&request->read, false);
    holder_read_cancel(&request->read);
}

static bool sets_pace(const struct source *)
{
    return true;
}

const struct origin holders_origin = {
    .noun = "holder", .sets_pace = sets_pace, .ask = ask, .pause = pause_read, .cancel = cancel};

static void followed_cb(void *answer, enum error error, const struct reason *why)
{
    if (error == OK) {
        blob_answer_over(answer);
    } else if (error == ERROR_UNAVAILABLE) { /* All holders were asked. */
        blob_answer_fail(answer, error, why);
    } else {
        blob_fetch_start(answer);
    }
}

/* A range must not wait for the bytes before it, and a backup reads each blob only once. */
void from_holders_serve(struct blob_answer *answer)
{
    uint64_t size = answer->record.size;
    const struct follow_options options = {.repository = "this cluster",
                                           .digest = answer->digest,
                                           .size = size,
                                           .range = answer->range,
                                           .need = size <= BLOB_CHECKED_MAX ? FOLLOW_FILE
                                                                            : FOLLOW_SHARED,
                                           .over = followed_cb,
                                           .data = answer};
    struct consensus_status log;

    control_status(answer->worker->control, &log);
    if (size > 0 && answer->range.length == size && answer->parts == NULL && !answer->is_uncached &&
        answer->record.n_holders > 0 && !health_has_bad_disk(log.health)) {
        follow_start(answer->worker->content->from_holders, answer->exchange, &options);
    } else {
        blob_fetch_start(answer);
    }
}
