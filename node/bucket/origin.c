#include "node/bucket/origin.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/piece.h"
#include "node/bucket/bucket.h"
#include "node/bucket/loss.h"
#include "node/bucket/private.h"
#include "node/bucket/reads.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/downloads.h"
#include "node/download/private.h"
#include "node/download/source.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/command.h"
#include "store/catalog/repositories/blob_commands.h"

#include <stdlib.h>
#include <string.h>

struct object_get {
    struct source *source;
    struct reads *reads;
    struct object_name name;
    uint64_t begun_at;
    uint64_t moves; /* The bucket's: the place that was asked. */
    struct s3_request request;
};

struct copy_note {
    struct control_propose propose;
    struct download *download;
    origin_record_cb cb;
};

/* --- the bytes -------------------------------------------------------------------------------- */

static void ask(struct source *source);

static void get_over(struct object_get *get, enum error error, const struct reason *why)
{
    struct source *source = get->source;

    s3_cancel(&get->request);
    free(get);
    source_end(source, error, why);
}

static void refuse_size(struct object_get *get)
{
    loss_note_wrong(get->reads, &get->name);
    get_over(get, ERROR_UNAVAILABLE,
             &(struct reason){"the bucket's object for this blob has the wrong size"});
}

static void get_begin(struct s3_request *request)
{
    struct object_get *get = container_of(request, struct object_get, request);

    if (request->size != get->source->size) {
        refuse_size(get);
    }
}

static void get_piece(struct s3_request *request, struct bytes piece)
{
    struct object_get *get = container_of(request, struct object_get, request);

    if (piece.size > get->source->end - get->source->offset) {
        refuse_size(get);
    } else {
        source_take(get->source, piece);
    }
}

/* A large object may be cut more often than it is tried; and what a former place says, which may be
 * empty by now, says nothing about the object. */
static bool is_worth_another_try(const struct object_get *get)
{
    struct bucket *bucket = get->reads->home->bucket;
    const struct source *source = get->source;

    return source->offset < source->end &&
           ((get->request.result == S3_UNAVAILABLE &&
             source->offset - get->begun_at >= PIECE_SIZE) ||
            bucket_current(bucket) == NULL || get->moves != bucket->moves);
}

/* Any other failure may come from this node's network, clock or credentials. */
static bool is_about_object(const struct s3_request *request)
{
    return request->result == S3_NO_KEY || request->is_archived;
}

static void get_done(struct s3_request *request, enum error error, const struct reason *why)
{
    struct object_get *get = container_of(request, struct object_get, request);
    struct source *source = get->source;
    struct reason refusal;

    if (is_worth_another_try(get)) {
        free(get);
        ask(source);
        return;
    }
    reads_note(get->reads, request, why, &refusal);
    if (source->offset == source->end) {
        get_over(get, OK, NULL);
    } else if (error == OK || request->result == S3_WRONG_RANGE) {
        refuse_size(get);
    } else {
        if (request->result == S3_NO_KEY) {
            loss_note_missing(get->reads, &get->name);
        } else {
            loss_note_unreadable_at(get->reads, &get->name, source->offset, request, why);
        }
        if (loss_is_hanging(get->reads, &get->name)) {
            get_over(get, ERROR_UNAVAILABLE, &(struct reason){READS_HANGING});
        } else {
            get_over(get, is_about_object(request) ? ERROR_UNAVAILABLE : ERROR_IO, &refusal);
        }
    }
}

static void pause_get(struct source *source, bool is_paused)
{
    struct object_get *get = source->request;

    if (is_paused) {
        s3_pause(&get->request);
    } else {
        s3_resume(&get->request);
    }
}

static void ask(struct source *source)
{
    static const struct s3_events events = {
        .begin = get_begin, .piece = get_piece, .done = get_done};
    struct object_get *get = memory_zero(sizeof *get);
    char key[OBJECT_KEY_MAX];
    struct reason why;

    source->request = get;
    get->source = source;
    get->reads = source->downloads->data;
    get->begun_at = source->offset;
    if (reads_find(get->reads, &source->digest, &get->name, key, &why) != OK) {
        bool is_up = bucket_check_up(get->reads->home->bucket, NULL) == OK;

        get_over(get, is_up ? ERROR_UNAVAILABLE : ERROR_IO, &why);
        return;
    }
    get->moves = get->reads->home->bucket->moves;
    s3_send(bucket_s3(get->reads->home->bucket), &get->request,
            &(struct s3_ask){.operation = S3_GET,
                             .key = key,
                             .offset = source->offset,
                             .size = source->end < source->size ? source->end - source->offset : 0,
                             .is_urgent = true},
            &events);
    if (source->is_paused) {
        s3_pause(&get->request);
    }
}

static void cancel(struct source *source)
{
    struct object_get *get = source->request;

    s3_cancel(&get->request);
    free(get);
}

static void sent_wrong(const struct download *download)
{
    struct object_name name;

    if (reads_name(download->downloads->data, &download->digest, &name)) {
        loss_note_wrong(download->downloads->data, &name);
    }
}

/* Each further member would wait just as long for a key that hangs. */
static bool takes_refusal(struct source *source, const struct reason *why)
{
    struct object_name name;

    if (strcmp(why->text, READS_HANGING) != 0) {
        return false;
    }
    if (reads_name(source->downloads->data, &source->digest, &name)) {
        loss_note_hanging(source->downloads->data, &name);
    }
    return true;
}

/* --- the copy --------------------------------------------------------------------------------- */

static bool is_kept(const struct download *download)
{
    return reads_may_keep(download->downloads->data, download->size);
}

static bool is_wanted(struct downloads *downloads, const struct follower *follower)
{
    return reads_may_keep(downloads->data, follower->size);
}

static void noted_cb(struct control_propose *propose, enum error error,
                     const struct command_result *result)
{
    struct copy_note *note = container_of(propose, struct copy_note, propose);

    if (error == OK) {
        note->cb(note->download, result->error, &result->why);
    } else {
        note->cb(note->download, error, &(struct reason){"the Raft log is not accepting entries"});
    }
    free(note);
}

static void record(struct download *download, origin_record_cb cb)
{
    struct copy_note *note = memory_zero(sizeof *note);
    struct worker *home = download->downloads->home;
    struct command_id id;

    note->download = download;
    note->cb = cb;
    command_id_make(&id);
    buffer_init(&note->propose.bytes, COMMAND_SIZE_MAX);
    command_blob_holders(&note->propose.bytes, &id, peers_self(home->peers), &download->digest, 1,
                         true, download->as_of_ms);
    control_propose(home, &note->propose, noted_cb);
}

const struct origin bucket_origin = {.noun = "server",
                                     .peer_path = READS_PEER_PATH,
                                     .is_tried_by_each = true,
                                     .takes_refusal = takes_refusal,
                                     .ask = ask,
                                     .pause = pause_get,
                                     .cancel = cancel,
                                     .is_kept = is_kept,
                                     .record = record,
                                     .is_wanted = is_wanted,
                                     .sent_wrong = sent_wrong};
