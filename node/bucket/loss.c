/* Objects that a read finds missing, or wrong for the second time:
 *
 *   read owner.json --it is as expected--> if missing: ask again --still so--> bucket.lost
 *
 * An empty bucket, a wrong prefix or a proxy that answers anything must make nothing count as lost.
 * The second question is for such a fault that ends between the read and that of owner.json.
 * Nothing is tried again here: the next read finds the same. */

#include "node/bucket/loss.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/bucket/bucket.h"
#include "node/bucket/owner.h"
#include "node/bucket/reads.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/periodic.h"
#include "node/core/worker.h"
#include "node/download/private.h"
#include "node/s3/s3.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <stdlib.h>

#define LOSSES_MAX 64u

struct loss {
    struct list link;
    struct reads *reads;
    struct object_name name;
    bool is_missing; /* Otherwise wrong. */
    enum { LOSS_OWNER, LOSS_ASKING, LOSS_PROPOSING } step;
    struct owner_wait wait;
    struct s3_request request;
    struct control_propose propose;
};

static bool is_same(const struct object_name *a, const struct object_name *b)
{
    return a->number == b->number && digest_equal(&a->digest, &b->digest);
}

static void loss_over(struct loss *loss)
{
    list_remove(&loss->link);
    periodic_end(&loss->reads->downloads->job);
    free(loss);
}

static void proposed_cb(struct control_propose *propose, enum error error,
                        const struct command_result *result)
{
    struct loss *loss = container_of(propose, struct loss, propose);
    char digest[DIGEST_TEXT_MAX];

    if (error == OK && result->error == OK) {
        digest_format(&loss->name.digest, digest);
        LOG_ERROR("the bucket's object of %s %s, and counts as lost", digest,
                  loss->is_missing ? "is missing" : "had wrong content twice");
    }
    loss_over(loss);
}

static void propose(struct loss *loss)
{
    struct worker *home = loss->reads->home;
    struct command_id id;

    loss->step = LOSS_PROPOSING;
    command_id_make(&id);
    buffer_init(&loss->propose.bytes, COMMAND_SIZE_MAX);
    command_bucket_lost(&loss->propose.bytes, &id, peers_self(home->peers), &loss->name, 1);
    control_propose(home, &loss->propose, proposed_cb);
}

static void asked_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct loss *loss = container_of(request, struct loss, request);

    (void)why;
    if (error != OK && request->result == S3_NO_KEY) {
        propose(loss);
    } else {
        loss_over(loss);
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
    s3_send(bucket_s3(bucket), &loss->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .size = 1}, &events);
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
    if (!is_expected) {
        loss_over(loss);
    } else if (loss->is_missing) {
        ask_again(loss);
    } else {
        propose(loss);
    }
}

static void loss_begin(struct reads *reads, const struct object_name *name, bool is_missing)
{
    struct loss *loss;
    size_t n = 0;

    if (periodic_is_closing(&reads->downloads->job)) {
        return;
    }
    LIST_FOR_EACH (item, &reads->losses) {
        if (++n == LOSSES_MAX || is_same(&container_of(item, struct loss, link)->name, name)) {
            return;
        }
    }
    loss = memory_zero(sizeof *loss);
    loss->reads = reads;
    loss->name = *name;
    loss->is_missing = is_missing;
    list_append(&reads->losses, &loss->link);
    periodic_begin(&reads->downloads->job);
    owner_read(reads->home->bucket, &loss->wait, owner_cb);
}

void loss_note_missing(struct reads *reads, const struct object_name *name)
{
    loss_begin(reads, name, true);
}

void loss_note_wrong(struct reads *reads, const struct object_name *name)
{
    for (size_t i = 0; i < SUSPECTS_MAX; i++) {
        if (is_same(&reads->suspects[i], name)) {
            reads->suspects[i].number = 0;
            loss_begin(reads, name, false);
            return;
        }
    }
    reads->suspects[reads->next_suspect++ % SUSPECTS_MAX] = *name;
}

void loss_cancel_all(struct reads *reads)
{
    LIST_FOR_EACH (item, &reads->losses) {
        struct loss *loss = container_of(item, struct loss, link);

        if (loss->step == LOSS_OWNER) {
            owner_cancel(&loss->wait);
            loss_over(loss);
        } else if (loss->step == LOSS_ASKING) {
            s3_cancel(&loss->request);
            loss_over(loss);
        }
    }
}
