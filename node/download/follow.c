/*   join --> wait for the first bytes --> headers --> read --> write --> (wait) --> read ...
 *                     |                                          |
 *                     +-- failed: an error                       +-- failed: the client is cut
 *
 * Only one step runs at a time, and each ends in follow_next(). The bytes are sent from the file
 * like any blob (node/http/file.h), unless they only pass through memory. */

#include "node/download/follow.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/blob_answer.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/growing_file.h"
#include "node/http/exchange.h"
#include "node/http/file.h"
#include "node/http/response.h"

#include <inttypes.h>
#include <stdlib.h>

/* Memory used by a client that does not read. Data that the kernel accepts at once needs none. */
constexpr unsigned READ_SIZE = 128 * 1024;
/* A range that begins so far ahead of the download asks for an excerpt, at this interval. */
constexpr uint64_t AHEAD_SIZE = 4 * 1024 * 1024;
constexpr int AHEAD_MS = 1000;

struct follow {
    struct exchange *exchange;
    struct worker *worker;
    struct downloads *downloads;
    struct follow_options options;
    char *repository;
    struct log_origin client;
    uint64_t offset, end; /* offset: of the next byte to read. */
    uint64_t excerpt_ms;  /* When to ask for an excerpt (uv_now()); UINT64_MAX: never. */
    bool has_begun, is_second, is_excerpt;
    struct follower *follower; /* NULL: none yet. */
    struct growing_file_reader reader;
    struct pool_work work; /* While it runs, the following fields belong to the pool. */
    uint8_t *piece;
    size_t piece_size;
    int failure; /* errno; 0: none. */
};

static void follow_next(struct follow *follow);
static void joined_cb(struct follower *follower);
static void join(struct follow *follow, enum follow_need need,
                 void (*cb)(struct follower *follower));

static void leave(struct follow *follow)
{
    if (follow->follower != NULL) {
        follower_leave(follow->follower);
        follow->follower = NULL;
    }
}

static void follow_over(struct follow *follow, enum error error, const struct reason *why)
{
    struct exchange *exchange = follow->exchange;

    leave(follow);
    exchange_set_data(exchange, NULL, NULL);
    if (follow->options.over != NULL) {
        follow->options.over(follow->options.data, error, why);
    }
    free(follow->repository);
    free(follow);
    exchange_release(exchange);
}

static void follow_fail(struct follow *follow, enum error error, const struct reason *why,
                        unsigned retry_s)
{
    if (follow->has_begun) {
        LOG_WARN("reading a blob of %s failed after %" PRIu64 " of %" PRIu64
                 " bytes, so the client was disconnected: %s",
                 follow->repository, follow->offset, follow->options.size, why->text);
        exchange_abort(follow->exchange);
    } else if (follow->options.over != NULL) {
        follow_over(follow, follow->follower->error != OK ? ERROR_BUSY : error, why);
        return;
    } else if (error == ERROR_BLOB_UNKNOWN || error == ERROR_FULL ||
               (follow->options.is_direct && (error == ERROR_DIGEST || error == ERROR_IO))) {
        exchange_fail(follow->exchange, error, why);
    } else {
        exchange_fail_later(follow->exchange, retry_s, why);
    }
    follow_over(follow, OK, NULL);
}

/* --- steps ------------------------------------------------------------------------------------ */

static void reader_cb(struct growing_file_reader *reader)
{
    follow_next(container_of(reader, struct follow, reader));
}

static void drained_cb(struct exchange *exchange)
{
    follow_next(exchange_data(exchange));
}

/* False: an error was answered. */
static bool begin(struct follow *follow)
{
    struct blob_answer answer = {.exchange = follow->exchange,
                                 .digest = follow->options.digest,
                                 .range = follow->options.range};

    answer.record.size = follow->options.size;
    if (follow->follower->is_passing && !exchange_make_room(follow->exchange, READ_SIZE)) {
        return false;
    }
    blob_answer_begin(&answer, NULL);
    follow->has_begun = true;
    return true;
}

static void read_work(struct pool_work *work)
{
    struct follow *follow = container_of(work, struct follow, work);

    follow->failure = growing_file_read(follow->follower->growing, follow->offset, follow->piece,
                                        follow->piece_size);
}

static void read_cb(struct pool_work *work)
{
    struct follow *follow = container_of(work, struct follow, work);
    struct reason why;

    if (follow->failure == 0) {
        exchange_write(follow->exchange, bytes_of(follow->piece, follow->piece_size));
        follow->offset += follow->piece_size;
    }
    free(follow->piece);
    if (follow->failure != 0) {
        enum error error = fail_errno(&why, follow->failure, "read a download");

        follow_fail(follow, error, &why, 0);
        return;
    }
    if (follow->follower->is_passing) {
        follower_consume(follow->follower, follow->offset);
    }
    follow_next(follow);
}

static void read_more(struct follow *follow, uint64_t readable)
{
    uint64_t end = readable < follow->end ? readable : follow->end;

    follow->piece_size = end - follow->offset < READ_SIZE ? (size_t)(end - follow->offset)
                                                          : READ_SIZE;
    follow->piece = memory_alloc(follow->piece_size);
    pool_start(&follow->worker->loop, &follow->work, read_work, read_cb);
}

static void sent_cb(void *follow)
{
    follow_next(follow);
}

static void send_more(struct follow *follow, uint64_t readable)
{
    const struct file_check part = {.data = follow, .release = sent_cb, .is_part = true};
    uint64_t from = follow->offset;

    follow->offset = readable < follow->end ? readable : follow->end;
    exchange_send_file(follow->exchange, growing_file_fd(follow->follower->growing), from,
                       follow->offset - from, &part);
}

/* After a failed excerpt, the shared download may still succeed. After a wrong digest, a client
 * that has received nothing gets one more try. */
static bool join_again(struct follow *follow, enum error error)
{
    bool is_retried = error == ERROR_DIGEST && !follow->has_begun && !follow->is_second &&
                      (follow->options.range.first == 0 || follow->options.need == FOLLOW_FILE);

    if (!is_retried && !follow->is_excerpt) {
        return false;
    }
    follow->is_second = true;
    follow->is_excerpt = false;
    leave(follow);
    join(follow, follow->options.need, joined_cb);
    return true;
}

static void excerpt_cb(struct follower *excerpt)
{
    struct follow *follow = excerpt->data;

    if (excerpt->error == OK) {
        leave(follow);
        follow->follower = excerpt;
        follow->is_excerpt = true;
        follow->excerpt_ms = UINT64_MAX;
    } else {
        follower_leave(excerpt);
        follow->excerpt_ms = uv_now(&follow->worker->loop) + AHEAD_MS;
    }
    follow_next(follow);
}

/* Must the digest of the whole be checked before the first byte is sent? A client cannot check a
 * range, but a member checks the whole itself. */
static bool waits_for_digest(const struct follow *follow)
{
    const struct follow_options *options = &follow->options;

    if (options->need == FOLLOW_FILE) {
        return true;
    }
    return options->range.length < options->size && !options->is_direct && !follow->has_begun &&
           clock_monotonic_ms() < follow->follower->patience_ms;
}

static void follow_next(struct follow *follow)
{
    struct growing_file *growing = follow->follower->growing;
    uint64_t readable, before = waits_for_digest(follow) ? follow->options.size - 1 : 0;
    struct reason why;
    enum error error = growing_file_poll(growing, &readable, &why);

    if (exchange_is_gone(follow->exchange)) {
        follow_over(follow, OK, NULL);
    } else if (follow->offset == follow->end) {
        exchange_end(follow->exchange);
        follow_over(follow, OK, NULL);
    } else if (error != OK) {
        if (!join_again(follow, error)) {
            follow_fail(follow, error, &why, DOWNLOAD_RETRY_S);
        }
    } else if (readable <= before) {
        growing_file_wait(growing, &follow->reader, before, &follow->worker->mailbox, reader_cb);
    } else if (!follow->has_begun && !begin(follow)) {
        follow_over(follow, OK, NULL);
    } else if (exchange_queued(follow->exchange) > 0) {
        exchange_on_drained(follow->exchange, drained_cb);
    } else if (readable + AHEAD_SIZE < follow->offset && !follow->follower->is_passing &&
               uv_now(&follow->worker->loop) >= follow->excerpt_ms) {
        join(follow, FOLLOW_EXCERPT, excerpt_cb);
    } else if (readable <= follow->offset) {
        growing_file_wait(growing, &follow->reader, follow->offset, &follow->worker->mailbox,
                          reader_cb);
    } else if (follow->follower->is_passing) { /* Its file loses pages that a socket would need. */
        read_more(follow, readable);
    } else {
        send_more(follow, readable);
    }
}

/* --- beginning -------------------------------------------------------------------------------- */

static void joined_cb(struct follower *follower)
{
    struct follow *follow = follower->data;

    follow->follower = follower;
    if (exchange_is_gone(follow->exchange)) {
        follow_over(follow, OK, NULL);
    } else if (follower->error != OK) {
        struct reason why = follower->why;

        follow_fail(follow, follower->error, &why, follower->retry_s);
    } else {
        follow_next(follow);
    }
}

static void join(struct follow *follow, enum follow_need need,
                 void (*cb)(struct follower *follower))
{
    uint64_t offset = need == FOLLOW_FILE ? 0 : follow->offset;
    const struct follower_options options = {.repository = bytes_of_string(follow->repository),
                                             .digest = follow->options.digest,
                                             .size = follow->options.size,
                                             .offset = offset,
                                             .length = follow->end - offset,
                                             .client = follow->client,
                                             .need = need,
                                             .is_direct = follow->options.is_direct,
                                             .only_held = follow->options.only_held};

    follower_join(follow->downloads, follow->worker, &options, follow, cb);
}

void follow_start(struct downloads *downloads, struct exchange *exchange,
                  const struct follow_options *options)
{
    struct follow *follow = memory_zero(sizeof *follow);

    PRE(options->range.length > 0 && options->range.first + options->range.length <= options->size);
    follow->downloads = downloads;
    follow->options = *options;
    follow->exchange = exchange;
    follow->worker = exchange_worker(exchange);
    follow->repository = memory_string(options->repository);
    follow->offset = options->range.first;
    follow->end = options->range.first + options->range.length;
    follow->client = log_origin();
    follow->excerpt_ms = options->only_held ? UINT64_MAX : 0;
    follow->reader.is_stirred = true; /* The client may disconnect while no data arrives. */
    exchange_hold(exchange);
    exchange_set_data(exchange, follow, NULL);
    join(follow, options->need, joined_cb);
}
