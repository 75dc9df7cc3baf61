/* The file is read part by part in the pool, for its digest, its chunk sums and the part's MD5. The
 * client reads each part again to send it, and the bucket accepts only bytes with that MD5. The
 * last part is sent only if the digest is right, so a bad copy never becomes an object.
 *
 *   one part:  PARTS --> ENDING
 *   more:      BEGIN --> PARTS --> COMPLETE --> HEAD --> SUMS --> ENDING
 *
 * Every event notes what it learnt, and calls advance(). */

#include "node/bucket/put.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/s3/md5.h"
#include "node/s3/s3.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/read.h"

#include <errno.h>
#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr unsigned PARTS_AT_ONCE = 4;
constexpr unsigned PART_TRIES =
    6; /* More than usual: if a part fails, all others were sent in vain. */
constexpr unsigned READ_SIZE = 256 * 1024;

enum put_step { PUT_BEGIN, PUT_PARTS, PUT_COMPLETE, PUT_HEAD, PUT_SUMS, PUT_ENDING };

struct lane {
    struct s3_request request;
    unsigned part; /* From 0. */
    bool is_busy;
};

struct put {
    struct put_options options;
    struct digest digest;
    char key[S3_KEY_MAX + 1], sums_key[S3_KEY_MAX + 1], upload[S3_UPLOAD_MAX + 1];
    struct periodic job; /* Never ticks: it waits for the pool, and ends the put from the loop. */
    enum put_step step;
    uint64_t part_size;
    unsigned n_parts, n_read, n_sent, n_stored;
    struct s3_etag *etags;
    struct lane lanes[PARTS_AT_ONCE]; /* The first also sends what is not a part. */
    enum error error;
    struct reason why; /* Before the end: why the completion failed, if it did. */
    bool is_stopping;
    atomic_bool is_ending;
    /* The pool's while the job is busy. */
    uv_work_t work;
    int fd;
    struct hasher hasher;
    struct chunk_sums sums;
    uint8_t md5[S3_MD5_SIZE]; /* The MD5 of the part that was read last. */
    enum error read_error;
    struct reason read_why;
};

static void advance(struct put *put);

static uint64_t size_of_part(const struct put *put, unsigned part)
{
    uint64_t left = put->options.size - part * put->part_size;

    return left < put->part_size ? left : put->part_size;
}

/* --- the end ---------------------------------------------------------------------------------- */

static void ended_cb(void *data)
{
    struct put *put = data;

    put->options.done(put->options.data, put->error, &put->why);
    if (put->fd >= 0) {
        close(put->fd);
    }
    chunk_sums_release(&put->sums);
    free(put->etags);
    free(put);
}

static void end(struct put *put, enum error error, const struct reason *why)
{
    if (put->step == PUT_ENDING) {
        return;
    }
    put->step = PUT_ENDING;
    put->is_ending = true;
    put->error = error;
    put->why = *why;
    for (unsigned i = 0; i < PARTS_AT_ONCE; i++) {
        s3_cancel(&put->lanes[i].request);
    }
    periodic_close(&put->job, ended_cb, put);
}

/* --- reading, in the pool --------------------------------------------------------------------- */

static enum error hash_part(struct put *put, struct md5 *md5, uint8_t *piece, struct reason *why)
{
    struct blob_store *blobs = put->options.worker->content->blobs;
    uint64_t offset = put->n_read * put->part_size, left = size_of_part(put, put->n_read);

    while (left > 0) {
        size_t size = left < READ_SIZE ? (size_t)left : READ_SIZE, n;

        if (put->is_ending) {
            return ERROR_CANCELED;
        }
        if (durable_read_at(put->fd, piece, size, offset, &n, why) != OK) {
            return blob_unread(blobs, &put->digest, put->fd, errno, why);
        }
        if (n < size) {
            return blob_damaged(blobs, &put->digest, put->fd, why);
        }
        hasher_update(&put->hasher, bytes_of(piece, n));
        md5_add(md5, bytes_of(piece, n));
        if (put->n_parts > 1) {
            chunk_sums_update(&put->sums, bytes_of(piece, n));
        }
        offset += n;
        left -= n;
    }
    return OK;
}

static enum error read_part(struct put *put, struct reason *why)
{
    struct blob_store *blobs = put->options.worker->content->blobs;
    struct digest actual;
    struct md5 *md5;
    uint8_t *piece;
    uint64_t size;
    enum error error = put->fd >= 0 ? OK : blob_open(blobs, &put->digest, &put->fd, &size, why);

    if (error != OK) {
        return error == ERROR_NOT_FOUND ? ERROR_CORRUPT : error;
    }
    piece = memory_alloc(READ_SIZE);
    md5 = md5_begin();
    error = hash_part(put, md5, piece, why);
    md5_end(md5, put->md5);
    free(piece);
    if (error != OK || put->n_read + 1 < put->n_parts) {
        return error;
    }
    hasher_peek(&put->hasher, &actual);
    return digest_equal(&actual, &put->digest) ? OK
                                               : blob_damaged(blobs, &put->digest, put->fd, why);
}

static void read_work(uv_work_t *work)
{
    struct put *put = container_of(work, struct put, work);

    put->read_error = read_part(put, &put->read_why);
}

static void read_work_cb(uv_work_t *work, int result)
{
    struct put *put = container_of(work, struct put, work);

    CHECK(result == 0);
    if (!periodic_end(&put->job)) {
        return;
    }
    if (put->read_error != OK) {
        end(put, put->read_error, &put->read_why);
        return;
    }
    put->n_read++;
    advance(put);
}

/* --- answers ---------------------------------------------------------------------------------- */

/* Whatever the completion was answered, this decides. */
static void head_answered(struct put *put, const struct s3_request *request, enum error error,
                          const struct reason *why)
{
    struct reason wrong;

    if (error != OK) {
        end(put, error, put->why.text[0] != '\0' ? &put->why : why);
    } else if (request->size != put->options.size) {
        end(put,
            fail(&wrong, ERROR_PEER,
                 "the bucket stored an object of %" PRIu64 " bytes, but %" PRIu64 " were sent",
                 request->size, put->options.size),
            &wrong);
    } else {
        put->step = PUT_SUMS;
    }
}

static void answered_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct lane *lane = container_of(request, struct lane, request);
    struct put *put = request->data;

    lane->is_busy = false;
    if (put->step == PUT_COMPLETE) {
        if (error != OK) {
            put->why = *why;
        }
        put->step = PUT_HEAD;
    } else if (put->step == PUT_HEAD) {
        head_answered(put, request, error, why);
    } else if (error != OK) {
        end(put, error, why);
    } else if (put->step == PUT_SUMS || put->n_parts == 1) {
        end(put, OK, &(struct reason){""});
    } else if (put->step == PUT_BEGIN) {
        snprintf(put->upload, sizeof put->upload, "%s", request->upload);
        put->step = PUT_PARTS;
    } else {
        put->etags[lane->part] = request->etag;
        put->step = ++put->n_stored == put->n_parts ? PUT_COMPLETE : PUT_PARTS;
    }
    advance(put);
}

/* --- requests --------------------------------------------------------------------------------- */

static void send_on(struct put *put, struct lane *lane, const struct s3_ask *ask)
{
    static const struct s3_events events = {.done = answered_cb};

    lane->is_busy = true;
    lane->request.data = put;
    s3_send(put->options.s3, &lane->request, ask, &events);
}

/* Send the part that was read, if it can go now. */
static void send_part(struct put *put)
{
    struct lane *lane = NULL;
    uint64_t size = size_of_part(put, put->n_sent);

    for (unsigned i = 0; i < PARTS_AT_ONCE; i++) {
        lane = put->lanes[i].is_busy ? lane : &put->lanes[i];
    }
    if (lane == NULL || !put->options.may_send(put->options.data, size)) {
        return;
    }
    lane->part = put->n_sent++;
    send_on(put, lane,
            &(struct s3_ask){.operation = put->n_parts > 1 ? S3_PART : S3_PUT,
                             .key = put->key,
                             .is_file = true,
                             .fd = put->fd,
                             .offset = lane->part * put->part_size,
                             .size = size,
                             .md5 = put->md5,
                             .upload = put->n_parts > 1 ? put->upload : NULL,
                             .part = put->n_parts > 1 ? lane->part + 1 : 0,
                             .tries = put->n_parts > 1 ? PART_TRIES : 0});
}

static void send_step(struct put *put)
{
    struct s3_ask ask = {.operation = S3_HEAD, .key = put->key, .tries = PART_TRIES};
    struct buffer sums;

    buffer_init(&sums, chunk_sums_file_size(put->options.size));
    if (put->step == PUT_BEGIN) {
        ask.operation = S3_BEGIN;
        ask.tries = 1; /* A second try could leave an upload open under a name that lives. */
    } else if (put->step == PUT_COMPLETE) {
        ask.operation = S3_COMPLETE;
        ask.upload = put->upload;
        ask.etags = put->etags;
        ask.n_etags = put->n_parts;
    } else if (put->step == PUT_SUMS) {
        chunk_sums_pack(&put->sums, &put->digest, &sums);
        CHECK(buffer_status(&sums) == OK);
        ask.operation = S3_PUT;
        ask.key = put->sums_key;
        ask.body = buffer_view(&sums);
    }
    send_on(put, &put->lanes[0], &ask);
    buffer_release(&sums);
}

static bool is_sending(const struct put *put)
{
    for (unsigned i = 0; i < PARTS_AT_ONCE; i++) {
        if (put->lanes[i].is_busy) {
            return true;
        }
    }
    return false;
}

static void advance(struct put *put)
{
    if (put->is_stopping && !is_sending(put)) {
        put_cancel(put);
    }
    if (put->is_stopping || put->step == PUT_ENDING) {
        return;
    }
    if (put->step != PUT_PARTS) {
        if (!is_sending(put) && put->options.may_send(put->options.data, 0)) {
            send_step(put);
        }
        return;
    }
    if (put->n_sent < put->n_read) {
        send_part(put);
    }
    if (put->n_sent == put->n_read && put->n_read < put->n_parts && !periodic_is_busy(&put->job)) {
        periodic_begin(&put->job);
        CHECK(uv_queue_work(&put->options.worker->loop, &put->work, read_work, read_work_cb) == 0);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void never(struct periodic *)
{
    IMPOSSIBLE("a put plans no tick");
}

struct put *put_start(const struct put_options *options)
{
    struct put *put = memory_zero(sizeof *put);

    PRE(options->size > 0);
    put->options = *options;
    put->digest = *options->digest;
    snprintf(put->key, sizeof put->key, "%s", options->key);
    snprintf(put->sums_key, sizeof put->sums_key, "%s", options->sums_key);
    /* Equal parts: some services take no others. */
    put->part_size = PUT_PART_SIZE * ((options->size - 1) / (PUT_PART_SIZE * S3_PARTS_MAX) + 1);
    put->n_parts = (unsigned)((options->size - 1) / put->part_size + 1);
    put->etags = memory_zero_array(put->n_parts, sizeof *put->etags);
    put->step = put->n_parts > 1 ? PUT_BEGIN : PUT_PARTS;
    put->fd = -1;
    hasher_init(&put->hasher, put->digest.algorithm);
    chunk_sums_init(&put->sums);
    periodic_init(&put->job, &options->worker->loop, never, NULL);
    advance(put);
    return put;
}

void put_continue(struct put *put)
{
    advance(put);
}

void put_stop(struct put *put)
{
    put->is_stopping = true;
    advance(put);
}

void put_cancel(struct put *put)
{
    end(put, ERROR_CANCELED, &(struct reason){"canceled"});
}
