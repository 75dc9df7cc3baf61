#include "node/bucket/samples.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/loss.h"
#include "node/bucket/owner.h"
#include "node/bucket/private.h"
#include "node/bucket/reads.h"
#include "node/content/cold.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/response.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* How long a sample counts as fresh. Each member gets it only once: if it asks again, then for a
 * copy that it has made since. */
constexpr unsigned SHARED_MS = 5000;
constexpr unsigned SHARED_MAX = 4096;
constexpr unsigned CHECKED_MAX = 16384;
/* A longer read that is cut goes on where it was, because starting again would cost too much. */
constexpr uint64_t ONE_TRY_MAX = 64 * 1024 * 1024;

/* An object that was read whole and had the right digest. */
struct checked_object {
    struct object_name name; /* Number 0: the slot is empty. */
    uint64_t moves;
};

struct object_read {
    struct list link;
    struct samples *samples;
    struct object_name name;
    uint64_t size;
    uint64_t moves;  /* The bucket's: the place that was asked. */
    uint64_t offset; /* Where the read begins: at 0, or at the sample. */
    bool is_checked; /* The object's digest is checked by this read, or was by an earlier one. */
    uint64_t members[MEMBERS_MAX];
    size_t n_members;
    /* While it is under way. */
    struct s3_request request;
    struct hasher hasher; /* Hashes the sample. */
    struct hasher whole;  /* Hashes all that is read, with the blob's algorithm. */
    uint64_t n_received;
    struct list waiting;
    /* After its success. */
    struct digest hash;
    uint64_t ended_ms;
};

struct samples {
    struct bucket *bucket;
    struct list running;
    struct list shared; /* The oldest first. */
    size_t n_shared;
    /* By digest; a newer one takes the place of another, which then has to be read whole again. */
    struct checked_object checked[CHECKED_MAX];
};

struct wrong_note {
    struct task task;
    struct reads *reads;
    struct object_name name;
};

struct peer_sample {
    struct cold_sample sample;
    struct exchange *exchange;
};

static void answer_run(struct task *task)
{
    struct cold_sample *sample = container_of(task, struct cold_sample, task);

    sample->cb(sample, sample->error);
}

static void answer(struct cold_sample *sample, enum error error)
{
    sample->error = error;
    sample->task.run = answer_run;
    mailbox_post(&sample->worker->mailbox, &sample->task);
}

/* --- objects whose digest was checked --------------------------------------------------------- */

static struct checked_object *slot_of(struct samples *samples, const struct digest *digest)
{
    uint64_t start;

    memcpy(&start, digest->raw, sizeof start);
    return &samples->checked[start % CHECKED_MAX];
}

static bool was_checked(struct samples *samples, const struct object_name *name)
{
    const struct checked_object *slot = slot_of(samples, &name->digest);

    return slot->name.number == name->number && slot->moves == samples->bucket->moves &&
           digest_equal(&slot->name.digest, &name->digest);
}

/* --- reading ---------------------------------------------------------------------------------- */

static bool is_stale(const struct object_read *read)
{
    return read->ended_ms != 0 &&
           uv_now(&read->samples->bucket->home->loop) - read->ended_ms > SHARED_MS;
}

/* Forget the reads that are stale, and the oldest ones beyond n_kept. */
static void forget(struct samples *samples, size_t n_kept)
{
    LIST_FOR_EACH (link, &samples->shared) {
        struct object_read *read = container_of(link, struct object_read, link);

        if (samples->n_shared <= n_kept && !is_stale(read)) {
            break;
        }
        list_remove(link);
        samples->n_shared--;
        free(read);
    }
}

/* failure NULL: the sample was read. */
static void read_end(struct object_read *read, const struct reason *failure)
{
    struct samples *samples = read->samples;

    s3_cancel(&read->request);
    hasher_peek(&read->hasher, &read->hash);
    list_remove(&read->link);
    LIST_FOR_EACH (link, &read->waiting) {
        struct cold_sample *sample = container_of(link, struct cold_sample, link);

        list_remove(link);
        sample->hash = read->hash;
        answer(sample, failure == NULL ? OK
                                       : fail(&sample->why, ERROR_UNAVAILABLE,
                                              "its object in the bucket could not be read: %.400s",
                                              failure->text));
    }
    if (failure != NULL) {
        free(read);
        return;
    }
    read->ended_ms = uv_now(&samples->bucket->home->loop);
    list_append(&samples->shared, &read->link);
    samples->n_shared++;
    forget(samples, SHARED_MAX);
}

static void refuse(struct object_read *read, const struct reason *why)
{
    if (was_checked(read->samples, &read->name)) {
        slot_of(read->samples, &read->name.digest)->name.number = 0;
    }
    loss_note_wrong(reads_of(read->samples->bucket->home), &read->name);
    read_end(read, why);
}

static void refuse_size(struct object_read *read)
{
    refuse(read, &(struct reason){"the size of the response does not match the blob"});
}

/* All bytes that were asked for have come. */
static void read_complete(struct object_read *read)
{
    struct digest found;

    if (read->offset == 0) {
        hasher_peek(&read->whole, &found);
        if (!digest_equal(&found, &read->name.digest)) {
            refuse(read, &(struct reason){"the digest of the response does not match the blob"});
            return;
        }
        if (read->size > COLD_SAMPLE_SIZE) {
            *slot_of(read->samples, &found) = (struct checked_object){read->name, read->moves};
        }
    }
    read_end(read, NULL);
}

static void get_piece(struct s3_request *request, struct bytes piece)
{
    struct object_read *read = container_of(request, struct object_read, request);
    uint64_t at = read->offset + read->n_received, sample_at = cold_sample_offset(read->size);

    read->n_received += piece.size;
    if (read->offset == 0) {
        hasher_update(&read->whole, piece);
    }
    if (at + piece.size > sample_at) {
        hasher_update(&read->hasher,
                      bytes_slice(piece, at < sample_at ? sample_at - at : 0, SIZE_MAX));
    }
    if (at + piece.size > read->size) {
        refuse_size(read);
    } else if (self_is_stopping(read->samples->bucket->home->self)) {
        read_end(read, &(struct reason){"the node is stopping"});
    }
}

static void get_done(struct s3_request *request, enum error error, const struct reason *why)
{
    struct object_read *read = container_of(request, struct object_read, request);
    struct bucket *bucket = read->samples->bucket;

    if (bucket_current(bucket) == NULL || read->moves != bucket->moves) {
        read_end(read, &(struct reason){"the bucket has moved"});
    } else if (error == OK && request->size == read->size &&
               read->n_received == read->size - read->offset) {
        read_complete(read);
    } else if (error == OK || request->result == S3_WRONG_RANGE) {
        refuse_size(read);
    } else if (request->result == S3_NO_KEY) {
        loss_note_missing(reads_of(bucket->home), &read->name);
        read_end(read, why);
    } else {
        owner_soon(bucket, 0); /* One object does not tell whether the bucket is down. */
        loss_note_unreadable_at(reads_of(bucket->home), &read->name,
                                read->n_received < read->size - read->offset
                                    ? read->offset + read->n_received
                                    : read->offset,
                                request, why);
        read_end(read, why);
    }
}

static struct object_read *read_start(struct samples *samples, const struct cold_sample *sample)
{
    static const struct s3_events events = {.piece = get_piece, .done = get_done};
    struct object_read *read = memory_zero(sizeof *read);
    struct bucket *bucket = samples->bucket;
    char key[OBJECT_KEY_MAX];

    read->samples = samples;
    read->name = (struct object_name){sample->digest, sample->object};
    read->size = sample->size;
    read->moves = bucket->moves;
    read->members[read->n_members++] = sample->member;
    read->is_checked = was_checked(samples, &read->name);
    read->offset = read->is_checked || sample->is_quick ? cold_sample_offset(sample->size) : 0;
    read->is_checked |= read->offset == 0;
    hasher_init(&read->hasher, DIGEST_SHA256);
    hasher_init(&read->whole, sample->digest.algorithm);
    list_init(&read->waiting);
    list_append(&samples->running, &read->link);
    object_key(&bucket->kept.record, &read->name, key);
    s3_send(bucket->s3, &read->request,
            &(struct s3_ask){.operation = S3_GET,
                             .key = key,
                             .offset = read->offset,
                             .size = read->size - read->offset,
                             .tries = read->size - read->offset > ONE_TRY_MAX ? 3 : 1},
            &events);
    return read;
}

/* --- sharing ---------------------------------------------------------------------------------- */

/* Find a read of the object that the member has not used yet, and note that it has now. */
static struct object_read *share(struct list *reads, const struct cold_sample *sample)
{
    LIST_FOR_EACH (link, reads) {
        struct object_read *read = container_of(link, struct object_read, link);

        if (read->name.number == sample->object && !is_stale(read) &&
            (read->is_checked || sample->is_quick) &&
            digest_equal(&read->name.digest, &sample->digest) &&
            read->moves == read->samples->bucket->moves && read->n_members < MEMBERS_MAX &&
            !members_contain(read->members, read->n_members, sample->member)) {
            read->members[read->n_members++] = sample->member;
            return read;
        }
    }
    return NULL;
}

static void sample_run(struct task *task)
{
    struct cold_sample *sample = container_of(task, struct cold_sample, task);
    struct bucket *bucket = sample->worker->bucket;
    enum error error = bucket_check_up(bucket, &sample->why);
    struct object_read *read;

    if (error != OK) {
        answer(sample, error);
        return;
    }
    read = share(&bucket->samples->shared, sample);
    if (read != NULL) {
        sample->hash = read->hash;
        answer(sample, OK);
        return;
    }
    read = share(&bucket->samples->running, sample);
    read = read != NULL ? read : read_start(bucket->samples, sample);
    list_append(&read->waiting, &sample->link);
}

void sample_read(struct worker *worker, struct cold_sample *sample)
{
    sample->worker = worker;
    sample->task.run = sample_run;
    mailbox_post(&reads_of(worker)->home->mailbox, &sample->task);
}

static void wrong_note_run(struct task *task)
{
    struct wrong_note *note = container_of(task, struct wrong_note, task);

    loss_note_wrong(note->reads, &note->name);
    free(note);
}

void sample_note_wrong(struct worker *worker, const struct digest *digest, uint64_t object)
{
    struct wrong_note *note = memory_zero(sizeof *note);

    note->reads = reads_of(worker);
    note->name = (struct object_name){*digest, object};
    note->task.run = wrong_note_run;
    mailbox_post(&note->reads->home->mailbox, &note->task);
}

/* --- other members ---------------------------------------------------------------------------- */

static void peer_sample_cb(struct cold_sample *sample, enum error error)
{
    struct peer_sample *asked = container_of(sample, struct peer_sample, sample);
    char hash[DIGEST_TEXT_MAX];

    if (error == OK) {
        digest_format(&sample->hash, hash);
        exchange_set_header(asked->exchange, COLD_SAMPLE_HEADER, "%s", hash);
        if (!sample->is_quick) {
            exchange_set_header(asked->exchange, COLD_CHECKED_HEADER, "yes");
        }
    }
    exchange_answer(asked->exchange, error == OK ? 204 : 410, NULL, BYTES_NONE);
    exchange_release(asked->exchange);
    free(asked);
}

static bool query_number(struct exchange *exchange, const char *key, uint64_t *out)
{
    struct bytes text;

    return exchange_query(exchange, key, 0, &text) && bytes_to_uint(text, out) == OK && *out != 0;
}

/* The number comes from the member, because this node's catalog may be behind. */
void sample_get_for_peer(struct exchange *exchange)
{
    struct cold_sample sample = {.cb = peer_sample_cb};
    struct peer_sample *asked;
    struct blob_record blob;
    struct catalog_txn txn;
    uint64_t quick;
    bool is_known;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    is_known = digest_parse(exchange_parameter(exchange, "digest"), &sample.digest) == OK &&
               catalog_blob(&txn, &sample.digest, &blob) == OK && blob.size > 0;
    catalog_read_end(&txn);
    if (!is_known || !query_number(exchange, "object", &sample.object) ||
        !query_number(exchange, "member", &sample.member)) {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN, NULL);
        return;
    }
    sample.size = blob.size;
    sample.is_quick = query_number(exchange, "quick", &quick);
    asked = memory_zero(sizeof *asked);
    *asked = (struct peer_sample){sample, exchange};
    exchange_hold(exchange);
    sample_read(exchange_worker(exchange), &asked->sample);
}

/* --- life ------------------------------------------------------------------------------------- */

struct samples *samples_open(struct bucket *bucket)
{
    struct samples *samples = memory_zero(sizeof *samples);

    samples->bucket = bucket;
    list_init(&samples->running);
    list_init(&samples->shared);
    return samples;
}

void samples_close(struct samples *samples)
{
    LIST_FOR_EACH (link, &samples->running) {
        read_end(container_of(link, struct object_read, link),
                 &(struct reason){"the node is stopping"});
    }
    forget(samples, 0);
    free(samples);
}
