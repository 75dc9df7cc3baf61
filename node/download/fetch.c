#include "node/download/fetch.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/cold.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/growing_file.h"

#include <stdlib.h>

constexpr unsigned READ_SIZE = 256 * 1024;

struct fetch {
    struct cold_fetch *request;
    struct worker *worker;
    struct follower *follower;
    struct growing_file_reader reader;
    uint64_t offset;       /* The offset of the next byte to wait for. */
    struct pool_work work; /* While it runs, the following fields belong to the pool. */
    uint8_t *piece;
    size_t piece_size;
    int failure; /* errno; 0: none. */
};

static void fetch_next(struct fetch *fetch);

static void fetch_over(struct fetch *fetch, enum error error)
{
    struct cold_fetch *request = fetch->request;

    follower_leave(fetch->follower);
    free(fetch);
    request->cb(request, error);
}

static void read_work(struct pool_work *work)
{
    struct fetch *fetch = container_of(work, struct fetch, work);

    fetch->failure =
        growing_file_read(fetch->follower->growing, fetch->offset, fetch->piece, fetch->piece_size);
}

static void read_cb(struct pool_work *work)
{
    struct fetch *fetch = container_of(work, struct fetch, work);

    if (fetch->failure != 0) {
        free(fetch->piece);
        fetch_over(fetch, ERROR_IO);
        return;
    }
    buffer_append(fetch->request->content, bytes_of(fetch->piece, fetch->piece_size));
    free(fetch->piece);
    fetch->offset += fetch->piece_size;
    if (fetch->follower->is_passing) {
        follower_consume(fetch->follower, fetch->offset);
    }
    fetch_next(fetch);
}

static void reader_cb(struct growing_file_reader *reader)
{
    fetch_next(container_of(reader, struct fetch, reader));
}

/* The last byte only becomes readable once the digest is known to be right. */
static void fetch_next(struct fetch *fetch)
{
    struct growing_file *growing = fetch->follower->growing;
    uint64_t readable;
    enum error error = growing_file_poll(growing, &readable, NULL);

    if (error != OK || fetch->offset == fetch->request->size) {
        fetch_over(fetch, error);
    } else if (readable <= fetch->offset) {
        growing_file_wait(growing, &fetch->reader, fetch->offset, &fetch->worker->mailbox,
                          reader_cb);
    } else if (fetch->request->content == NULL) {
        fetch_over(fetch, OK);
    } else {
        fetch->piece_size =
            readable - fetch->offset < READ_SIZE ? (size_t)(readable - fetch->offset) : READ_SIZE;
        fetch->piece = memory_alloc(fetch->piece_size);
        pool_start(&fetch->worker->loop, &fetch->work, read_work, read_cb);
    }
}

static void joined_cb(struct follower *follower)
{
    struct fetch *fetch = follower->data;

    fetch->follower = follower;
    if (follower->error != OK) {
        fetch_over(fetch, follower->error);
    } else {
        fetch_next(fetch);
    }
}

void download_fetch(struct downloads *downloads, struct worker *worker, const char *repository,
                    struct cold_fetch *request)
{
    const struct follower_options options = {.repository = bytes_of_string(repository),
                                             .digest = request->digest,
                                             .size = request->size,
                                             .need = request->content != NULL ? FOLLOW_BYTES
                                                                              : FOLLOW_COPY};
    struct fetch *fetch = memory_zero(sizeof *fetch);

    fetch->request = request;
    fetch->worker = worker;
    fetch->offset = request->content != NULL ? 0 : request->size - 1;
    follower_join(downloads, worker, &options, fetch, joined_cb);
}
