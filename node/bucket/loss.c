/* Objects that a read finds missing, or wrong for the second time:
 *
 *   read owner.json --it is as expected--> if missing: ask again --still so--> bucket.lost
 *
 * An empty bucket, a wrong prefix or a proxy that answers anything must make nothing count as lost.
 * The second question is for such a fault that ends between the read and that of owner.json.
 * A missing object is not tried again here, because the next read finds the same.
 *
 * Objects that a read fails to get for another reason (node/bucket/fault.h):
 *
 *   read owner.json --it is as expected--> has the fault lasted? --yes--> bucket.unreadable
 *          ^------ it fails ------ ask again <-- wait <--no--'
 *
 * An object that was wrong once is checked: it is read as a whole, and may be wrong again. If a
 * request fails before there is a result, the check is repeated a few times.
 *
 * The log is always told. Only the new objects for lost ones are paced (OBJECT_WANTED_FOR_EACH). */

#include "node/bucket/loss.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/fault.h"
#include "node/bucket/owner.h"
#include "node/bucket/private.h"
#include "node/bucket/reads.h"
#include "node/core/control/control.h"
#include "node/core/control/periodic.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/download/private.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned LOSSES_MAX = 64;
constexpr unsigned RECHECKS_MAX = 3;
constexpr unsigned RECHECK_MS = 1000; /* The pause before the first repetition. It then doubles. */
/* A read of owner.json that takes longer suggests that the whole bucket hangs. */
constexpr unsigned OWNER_SLOW_MS = 1000;

enum loss_kind { LOSS_MISSING, LOSS_WRONG, LOSS_UNREADABLE, LOSS_SUSPECT };

struct loss {
    struct list link;
    struct reads *reads;
    struct object_name name;
    enum loss_kind kind;
    enum { LOSS_OWNER, LOSS_WAITING, LOSS_ASKING, LOSS_PROPOSING, LOSS_CHECKING } step;
    uint64_t moves; /* The bucket's: the place that was asked. */
    struct fault_streak streak;
    bool has_asked; /* The fault of a streak must also show in a request of this file. */
    bool is_silent; /* The last request got no answer. */
    /* The object was wrong, so the end of this needs a result. */
    bool was_wrong;
    unsigned n_rechecks;
    /* The next fields belong to a check of the object. */
    struct hasher hasher;
    uint64_t size, n_read;
    struct periodic pause;
    struct owner_wait wait;
    struct s3_request request;
    struct control_propose propose;
};

static bool is_same(const struct object_name *a, const struct object_name *b)
{
    return a->number == b->number && digest_equal(&a->digest, &b->digest);
}

static void closed_cb(void *data)
{
    struct loss *loss = data;

    periodic_end(&loss->reads->downloads->job);
    free(loss);
}

static void stop_check(struct loss *loss)
{
    if (loss->step == LOSS_CHECKING) {
        s3_cancel(&loss->request);
        loss->step = LOSS_WAITING;
    }
}

static void loss_over(struct loss *loss)
{
    stop_check(loss);
    list_remove(&loss->link);
    periodic_close(&loss->pause, closed_cb, loss);
}

/* A request has failed, or has succeeded without showing that the content is right. */
static void end_without_result(struct loss *loss)
{
    if (!loss->was_wrong || loss->n_rechecks == RECHECKS_MAX ||
        periodic_is_closing(&loss->reads->downloads->job)) {
        loss_over(loss);
        return;
    }
    loss->kind = LOSS_SUSPECT;
    loss->step = LOSS_WAITING;
    periodic_after(&loss->pause, bucket_time_ms(RECHECK_MS << loss->n_rechecks++));
}

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct loss *loss = container_of(propose, struct loss, propose);
    char digest[DIGEST_TEXT_MAX];

    if (error != OK) {
        end_without_result(loss);
        return;
    }
    if (result->error == OK) {
        digest_format(&loss->name.digest, digest);
        if (loss->kind == LOSS_UNREADABLE) {
            LOG_ERROR("the bucket's object of %s is unreadable: %s", digest,
                      loss->streak.last.text);
        } else {
            LOG_ERROR("the bucket's object of %s %s, and is considered lost", digest,
                      loss->kind == LOSS_MISSING ? "is missing" : "had wrong content twice");
        }
    }
    loss_over(loss);
}

static void propose(struct loss *loss)
{
    struct worker *home = loss->reads->home;
    struct command_id id;

    loss->step = LOSS_PROPOSING;
    buffer_init(&loss->propose.bytes, COMMAND_SIZE_MAX);
    if (loss->kind == LOSS_UNREADABLE) {
        fault_command(home, &loss->name, &loss->streak.last, &loss->propose.bytes);
    } else {
        command_id_make(&id);
        command_bucket_lost(&loss->propose.bytes, &id, peers_self(home->peers), &loss->name, 1);
    }
    control_propose(home, &loss->propose, proposed_cb);
}

static void owner_cb(struct owner_wait *wait, enum bucket_owner owner);

static void read_owner(struct loss *loss)
{
    loss->step = LOSS_OWNER;
    owner_read(loss->reads->home->bucket, &loss->wait, owner_cb);
}

static void asked_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct loss *loss = container_of(request, struct loss, request);

    loss->is_silent = error != OK && request->is_silent;
    if (error != OK && request->result == S3_NO_KEY && loss->kind == LOSS_MISSING) {
        propose(loss);
    } else if (error != OK && request->result == S3_NO_KEY) {
        loss->kind = LOSS_MISSING;
        read_owner(loss);
    } else if (loss->kind == LOSS_UNREADABLE &&
               fault_streak_add(&loss->streak, request, why, loss->streak.last.offset,
                                uv_now(&loss->reads->home->loop))) {
        read_owner(loss);
    } else {
        end_without_result(loss);
    }
}

/* With GET, because the answer to a HEAD has no code. */
static void ask_again(struct loss *loss)
{
    static const struct s3_events events = {.done = asked_cb};
    struct bucket *bucket = loss->reads->home->bucket;
    const struct bucket_record *record = bucket_current(bucket);
    char key[OBJECT_KEY_MAX];

    if (record == NULL) {
        loss_over(loss);
        return;
    }
    object_key(record, &loss->name, key);
    loss->step = LOSS_ASKING;
    loss->has_asked = true;
    s3_send(bucket_s3(bucket), &loss->request,
            &(struct s3_ask){.operation = S3_GET,
                             .key = key,
                             .offset = loss->streak.last.offset,
                             .size = 1,
                             .is_urgent = true},
            &events);
}

static void owner_cb(struct owner_wait *wait, enum bucket_owner owner)
{
    struct loss *loss = container_of(wait, struct loss, wait);
    struct worker *home = loss->reads->home;
    struct catalog_txn txn;
    bool is_expected;

    catalog_read(home->catalog, &txn);
    is_expected =
        owner == BUCKET_OWNER_SELF ||
        (owner == BUCKET_OWNER_OTHER && !catalog_owns_bucket(&txn) && owner_is_named(home->bucket));
    catalog_read_end(&txn);
    if (owner == BUCKET_OWNER_UNKNOWN) {
        end_without_result(loss);
    } else if (!is_expected || loss->moves != home->bucket->moves) {
        loss_over(loss);
    } else if (loss->kind == LOSS_MISSING || (loss->kind == LOSS_UNREADABLE && !loss->has_asked)) {
        ask_again(loss);
    } else if (loss->kind == LOSS_WRONG || fault_streak_has_lasted(&loss->streak, UINT64_MAX)) {
        propose(loss);
    } else {
        loss->step = LOSS_WAITING;
        periodic_after(&loss->pause, fault_streak_pause_ms(&loss->streak));
    }
}

/* --- checks ----------------------------------------------------------------------------------- */

/* streak: copied; may be NULL. */
static void restart(struct loss *loss, enum loss_kind kind, const struct fault_streak *streak)
{
    stop_check(loss);
    periodic_pause(&loss->pause);
    loss->kind = kind;
    loss->streak = streak != NULL ? *streak : (struct fault_streak){};
    loss->has_asked = false;
    read_owner(loss);
}

static void check_piece_cb(struct s3_request *request, struct bytes piece)
{
    struct loss *loss = container_of(request, struct loss, request);

    loss->n_read += piece.size;
    hasher_update(&loss->hasher, piece);
    if (loss->n_read > loss->size) {
        restart(loss, LOSS_WRONG, NULL);
    }
}

static void check_done_cb(struct s3_request *request, enum error error, const struct reason *)
{
    struct loss *loss = container_of(request, struct loss, request);
    struct digest digest;

    hasher_peek(&loss->hasher, &digest);
    if (error != OK) {
        restart(loss, request->result == S3_NO_KEY ? LOSS_MISSING : LOSS_UNREADABLE, NULL);
    } else if (!digest_equal(&digest, &loss->name.digest)) {
        restart(loss, LOSS_WRONG, NULL);
    } else {
        loss_over(loss);
    }
}

static void check(struct loss *loss)
{
    static const struct s3_events events = {.piece = check_piece_cb, .done = check_done_cb};
    struct worker *home = loss->reads->home;
    const struct bucket_record *record = bucket_current(home->bucket);
    char key[OBJECT_KEY_MAX];
    struct blob_record blob;
    struct catalog_txn txn;
    bool is_stored;

    catalog_read(home->catalog, &txn);
    is_stored = catalog_blob(&txn, &loss->name.digest, &blob) == OK && blob.has_object &&
                blob.object == loss->name.number;
    catalog_read_end(&txn);
    if (record == NULL || !is_stored || loss->moves != home->bucket->moves) {
        loss_over(loss);
        return;
    }
    object_key(record, &loss->name, key);
    loss->step = LOSS_CHECKING;
    loss->size = blob.size;
    loss->n_read = 0;
    hasher_init(&loss->hasher, loss->name.digest.algorithm);
    s3_send(bucket_s3(home->bucket), &loss->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .is_urgent = true}, &events);
}

static void paused_cb(struct periodic *pause)
{
    struct loss *loss = container_of(pause, struct loss, pause);

    if (loss->kind == LOSS_SUSPECT) {
        check(loss);
    } else {
        ask_again(loss);
    }
}

/* --- notes ------------------------------------------------------------------------------------ */

struct note {
    enum loss_kind kind;
    struct fault_streak streak; /* Only for LOSS_UNREADABLE. */
    bool is_silent;
};

static struct loss *find(struct reads *reads, const struct object_name *name, size_t *n_others)
{
    *n_others = 0;
    LIST_FOR_EACH (item, &reads->losses) {
        struct loss *loss = container_of(item, struct loss, link);

        if (is_same(&loss->name, name)) {
            return loss;
        }
        ++*n_others;
    }
    return NULL;
}

static void loss_begin(struct reads *reads, const struct object_name *name, const struct note *note)
{
    size_t n;
    struct loss *loss = find(reads, name, &n);
    bool is_new = loss == NULL;

    if (periodic_is_closing(&reads->downloads->job) || (is_new && n >= LOSSES_MAX)) {
        return;
    }
    if (is_new) {
        loss = memory_zero(sizeof *loss);
        loss->reads = reads;
        loss->name = *name;
        loss->moves = reads->home->bucket->moves;
        periodic_init(&loss->pause, &reads->home->loop, paused_cb, NULL);
        list_append(&reads->losses, &loss->link);
        periodic_begin(&reads->downloads->job);
    }
    loss->is_silent |= note->is_silent;
    loss->was_wrong |= note->kind == LOSS_SUSPECT || note->kind == LOSS_WRONG;
    if (is_new && note->kind == LOSS_SUSPECT) {
        loss->kind = LOSS_SUSPECT;
        check(loss);
    } else if (is_new || (loss->kind == LOSS_SUSPECT && note->kind != LOSS_SUSPECT)) {
        restart(loss, note->kind, &note->streak);
    }
}

void loss_note_missing(struct reads *reads, const struct object_name *name)
{
    loss_begin(reads, name, &(struct note){.kind = LOSS_MISSING});
}

void loss_watch(struct reads *reads, const struct object_name *name,
                const struct fault_streak *streak)
{
    loss_begin(reads, name, &(struct note){.kind = LOSS_UNREADABLE, .streak = *streak});
}

void loss_note_unreadable_at(struct reads *reads, const struct object_name *name, uint64_t offset,
                             const struct s3_request *request, const struct reason *why)
{
    struct note note = {.kind = LOSS_UNREADABLE, .is_silent = request->is_silent};

    if (fault_streak_add(&note.streak, request, why, offset, uv_now(&reads->home->loop))) {
        loss_begin(reads, name, &note);
    }
}

void loss_note_hanging(struct reads *reads, const struct object_name *name)
{
    loss_begin(reads, name, &(struct note){.kind = LOSS_UNREADABLE, .is_silent = true});
}

bool loss_is_hanging(struct reads *reads, const struct object_name *name)
{
    const struct bucket *bucket = reads->home->bucket;
    size_t n;
    const struct loss *loss = find(reads, name, &n);

    return loss != NULL && loss->is_silent && bucket->failures == 0 &&
           !(bucket->watch.is_reading &&
             uv_now(&reads->home->loop) - bucket->watch.asked_ms > OWNER_SLOW_MS);
}

/* LOSS_WRONG for the second time that the object is wrong. */
static enum loss_kind count_wrong(struct reads *reads, const struct object_name *name)
{
    for (size_t i = 0; i < SUSPECTS_MAX; i++) {
        if (is_same(&reads->suspects[i], name)) {
            reads->suspects[i].number = 0;
            return LOSS_WRONG;
        }
    }
    reads->suspects[reads->next_suspect++ % SUSPECTS_MAX] = *name;
    return LOSS_SUSPECT;
}

void loss_note_wrong(struct reads *reads, const struct object_name *name)
{
    loss_begin(reads, name, &(struct note){.kind = count_wrong(reads, name)});
}

void loss_cancel_all(struct reads *reads)
{
    LIST_FOR_EACH (item, &reads->losses) {
        struct loss *loss = container_of(item, struct loss, link);

        if (loss->step == LOSS_OWNER) {
            owner_cancel(&loss->wait);
            loss_over(loss);
        } else if (loss->step != LOSS_PROPOSING) {
            s3_cancel(&loss->request);
            loss_over(loss);
        }
    }
}
