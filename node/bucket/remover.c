/* One batch at a time:
 *
 *   IDLE --dead names are due--> ASKING --owner.json names this cluster--> DELETING --> TELLING
 *
 * and for each name, in one of the lanes: list and abort its open uploads, delete its object,
 * delete its sums. No dead name ever lives again, so it does no harm if a former leader goes on, or
 * if a request arrives late. */

#include "node/bucket/remover.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/bucket/owner.h"
#include "node/bucket/private.h"
#include "node/bucket/put.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"

#include <stdio.h>
#include <stdlib.h>

constexpr unsigned LANES = 16;      /* Also the failures that end a batch. */
constexpr unsigned ABORTS_MAX = 16; /* For one name at a time; it should have one upload at most. */

enum remover_state { REMOVER_IDLE, REMOVER_ASKING, REMOVER_DELETING, REMOVER_TELLING };
enum lane_step { LANE_LIST, LANE_ABORT, LANE_OBJECT, LANE_SUMS };

struct lane {
    struct s3_request request;
    const struct object_record *object; /* NULL: the lane is free. */
    enum lane_step step;
    unsigned n_aborts;
};

struct remover {
    struct bucket *bucket;
    struct periodic job;
    enum remover_state state;
    struct owner_wait wait;
    struct periodic_proposal propose;
    struct lane lanes[LANES];
    struct object_record batch[OBJECTS_BATCH_MAX];
    struct object_name gone[OBJECTS_BATCH_MAX];
    size_t n, n_started, n_ended, n_gone, n_failed;
    uint64_t moves; /* The bucket's, when the batch was chosen. */
    size_t skip;    /* Names that failed, so that they do not hold up the others. */
    struct reason why;
};

static void fill_lanes(struct remover *remover);

static bool may_delete(struct remover *remover)
{
    return bucket_may_write(remover->bucket, NULL) && remover->moves == remover->bucket->moves;
}

static bool has_parts(const struct object_record *object)
{
    return object->size > PUT_PART_SIZE && object->name.number != OBJECT_ADOPTED;
}

/* --- the end of a batch ----------------------------------------------------------------------- */

static void told_cb(struct periodic_proposal *propose, enum error error,
                    const struct command_result *result)
{
    struct remover *remover = container_of(propose, struct remover, propose);

    remover->state = REMOVER_IDLE;
    if (!periodic_is_closing(&remover->job) && error == OK && result->error == OK &&
        remover->n == OBJECTS_BATCH_MAX) {
        periodic_after(&remover->job, 0);
    }
}

static void end_batch(struct remover *remover)
{
    struct bucket *bucket = remover->bucket;

    remover->state = REMOVER_IDLE;
    remover->skip += remover->n_failed;
    if (remover->n_gone == 0) {
        if (remover->n_failed > 0) {
            setback_note(bucket, &bucket->deletes, "deleting from", &remover->why);
        }
        return;
    }
    bucket->deletes = (struct setback){};
    command_bucket_gone(periodic_command(&remover->propose), &remover->propose.id,
                        bucket->home->self->id, remover->gone, remover->n_gone);
    remover->state = REMOVER_TELLING;
    periodic_propose(&remover->job, &remover->propose, "record deleted objects", told_cb);
}

/* --- one name --------------------------------------------------------------------------------- */

static void answered_cb(struct s3_request *request, enum error error, const struct reason *why);

static void send_step(struct remover *remover, struct lane *lane, enum lane_step step,
                      const char *upload)
{
    static const struct s3_events events = {.done = answered_cb};
    static const enum s3_operation operations[] = {[LANE_LIST] = S3_UPLOADS,
                                                   [LANE_ABORT] = S3_ABORT,
                                                   [LANE_OBJECT] = S3_DELETE,
                                                   [LANE_SUMS] = S3_DELETE};
    char object[OBJECT_KEY_MAX], key[OBJECT_KEY_MAX + sizeof OBJECT_SUMS_SUFFIX];

    object_key(&remover->bucket->kept.record, &lane->object->name, object);
    snprintf(key, sizeof key, "%s%s", object, step == LANE_SUMS ? OBJECT_SUMS_SUFFIX : "");
    lane->step = step;
    lane->request.data = remover;
    s3_send(remover->bucket->s3, &lane->request,
            &(struct s3_ask){.operation = operations[step], .key = key, .upload = upload}, &events);
}

static void free_lane(struct remover *remover, struct lane *lane)
{
    lane->object = NULL;
    remover->n_ended++;
    fill_lanes(remover);
}

static void answered_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct lane *lane = container_of(request, struct lane, request);
    struct remover *remover = request->data;
    bool has_upload = error == OK && lane->step == LANE_LIST && request->n_entries > 0;

    if (error != OK || (has_upload && lane->n_aborts++ == ABORTS_MAX)) {
        remover->why = error != OK ? *why : (struct reason){"it still lists an aborted upload"};
        remover->n_failed++;
        free_lane(remover, lane);
    } else if (lane->step == LANE_SUMS || (lane->step == LANE_OBJECT && !has_parts(lane->object))) {
        remover->gone[remover->n_gone++] = lane->object->name;
        free_lane(remover, lane);
    } else if (!may_delete(remover)) {
        free_lane(remover, lane);
    } else if (has_upload) {
        send_step(remover, lane, LANE_ABORT, request->entries[0].upload);
    } else if (lane->step == LANE_ABORT) {
        send_step(remover, lane, LANE_LIST, NULL);
    } else {
        send_step(remover, lane, lane->step == LANE_LIST ? LANE_OBJECT : LANE_SUMS, NULL);
    }
}

static void fill_lanes(struct remover *remover)
{
    for (struct lane *lane = remover->lanes; lane < remover->lanes + LANES; lane++) {
        if (lane->object == NULL && remover->n_started < remover->n && remover->n_failed < LANES &&
            may_delete(remover)) {
            const struct object_record *object = &remover->batch[remover->n_started++];

            lane->object = object;
            lane->n_aborts = 0;
            send_step(remover, lane,
                      has_parts(object) && !object->was_stored ? LANE_LIST : LANE_OBJECT, NULL);
        }
    }
    if (remover->n_ended == remover->n_started) {
        end_batch(remover);
    }
}

/* --- choosing a batch ------------------------------------------------------------------------- */

static void choose(struct remover *remover)
{
    struct worker *home = remover->bucket->home;
    struct catalog_txn txn;

    catalog_read(home->catalog, &txn);
    remover->n = catalog_objects_due(&txn, log_time_now(home->log_time), remover->skip,
                                     remover->batch, OBJECTS_BATCH_MAX);
    catalog_read_end(&txn);
}

static void asked_cb(struct owner_wait *wait, enum bucket_owner owner)
{
    struct remover *remover = container_of(wait, struct remover, wait);

    if (owner != BUCKET_OWNER_SELF) {
        remover->state = REMOVER_IDLE;
        return;
    }
    remover->state = REMOVER_DELETING;
    remover->n_started = remover->n_ended = remover->n_gone = remover->n_failed = 0;
    choose(remover); /* Again: the answer may have taken long, and keep_deleted may have grown. */
    fill_lanes(remover);
}

void remover_tick(struct remover *remover)
{
    struct bucket *bucket = remover->bucket;

    if (remover->state != REMOVER_IDLE || !setback_is_over(bucket, &bucket->deletes) ||
        self_is_stopping(bucket->home->self) || !bucket_may_write(bucket, NULL)) {
        return;
    }
    remover->n = 0;
    if (bucket_is_on_duty(bucket, &remover->job, BUCKET_SIGN_DOWN | BUCKET_SIGN_NO_DELETE)) {
        choose(remover);
    }
    if (remover->n == 0) {
        if (remover->skip == 0) {
            bucket->deletes = (struct setback){}; /* Nothing is left of what failed. */
        }
        remover->skip = 0;
        return;
    }
    remover->state = REMOVER_ASKING;
    remover->moves = bucket->moves;
    owner_read(bucket, &remover->wait, asked_cb);
}

/* --- life ------------------------------------------------------------------------------------- */

static void go_on(struct periodic *job)
{
    remover_tick(container_of(job, struct remover, job));
}

static void release(struct periodic *job)
{
    free(container_of(job, struct remover, job));
}

struct remover *remover_open(struct bucket *bucket)
{
    struct remover *remover = memory_zero(sizeof *remover);

    remover->bucket = bucket;
    periodic_open(&remover->job, JOB_BUCKET_DELETION, bucket->home, go_on, release);
    return remover;
}

void remover_close(struct remover *remover, void (*closed_cb)(void *data), void *data)
{
    if (remover->state == REMOVER_ASKING) {
        owner_cancel(&remover->wait);
    }
    for (unsigned i = 0; i < LANES; i++) {
        s3_cancel(&remover->lanes[i].request);
    }
    periodic_close(&remover->job, closed_cb, data);
}
