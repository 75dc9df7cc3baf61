/* Each object is an item:
 *
 *   FREE --bucket.begin--> QUEUED --> SENDING --> SENT --bucket.stored--> TOLD --> FREE
 *                                                  ^------ no answer -------'
 *
 * To give up, the writer just forgets the item. Whatever the log has as begun by this member, and
 * is no item, gets abandoned: that covers failures, unclear proposals and restarts alike. One
 * proposal runs at a time. */

#include "node/bucket/writer.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/bucket/private.h"
#include "node/bucket/put.h"
#include "node/content/content.h"
#include "node/content/fetch_call.h"
#include "node/content/repair.h"
#include "node/content/transfer_rate.h"
#include "node/content/uploads.h"
#include "node/core/control/control.h"
#include "node/core/log_time.h"
#include "node/core/peers/peers.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/members.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned ITEMS_MAX = OBJECTS_BATCH_MAX;
constexpr unsigned PUTS_AT_ONCE = 4;
/* No more names are begun than can soon be sent: they expire, and others leave them alone. */
constexpr uint64_t BATCH_BYTES = 1024 * 1024 * 1024;
constexpr size_t RIVALS_MAX = (size_t)MEMBERS_MAX * OBJECTS_BATCH_MAX;
constexpr unsigned BUSY_MS = TRANSFER_AHEAD_MS / 2;
constexpr unsigned RETRY_MS = 1000;
/* How long items wait for a bucket that may not be written. */
constexpr unsigned PATIENCE_MS = 60000;
/* How often this node looks for what others should write: one may lack the right to write. */
constexpr unsigned HELP_EVERY_MS = 300000;

enum item_state { ITEM_FREE, ITEM_QUEUED, ITEM_SENDING, ITEM_SENT, ITEM_TOLD };

struct item {
    struct writer *writer;
    enum item_state state;
    struct object_name name;
    uint64_t size;
    uint64_t moves; /* The bucket's: the place that it is meant for. */
    struct put *put;
};

struct writer {
    struct bucket *bucket;
    struct worker *home;
    struct periodic job; /* Ticks only while there are items. */
    struct item items[ITEMS_MAX];
    unsigned n_puts;
    struct transfer_limit limit;
    struct periodic_proposal propose;
    uint64_t retry_ms;    /* No proposal before this time. */
    uint64_t writable_ms; /* When the bucket could last be written. */
    /* Finding content. */
    bool is_due;
    struct table_key place;
    uint64_t idle_index; /* The catalog's index when there was nothing to write, */
    size_t idle_away;    /* and how many members were away. */
    uint64_t helped_ms;
    /* The start of each digest that a member has begun and can finish. */
    uint64_t rivals[RIVALS_MAX];
    size_t n_rivals;
};

static void item_enter(struct item *item, enum item_state state)
{
    PRE(item->state != ITEM_FREE && item->put == NULL);
    PRE(state == ITEM_FREE || state == item->state + 1 ||
        (state == ITEM_SENT && item->state == ITEM_TOLD));
    item->writer->n_puts -= item->state == ITEM_SENDING;
    item->writer->n_puts += state == ITEM_SENDING;
    item->state = state;
    POST(item->writer->n_puts <= PUTS_AT_ONCE);
}

static size_t count_items(struct writer *writer, enum item_state state)
{
    size_t n = 0;

    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        n += item->state == state;
    }
    return n;
}

static const struct item *find_item(struct writer *writer, const struct digest *digest)
{
    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        if (item->state != ITEM_FREE && digest_equal(&item->name.digest, digest)) {
            return item;
        }
    }
    return NULL;
}

static uint64_t start_of(const struct digest *digest)
{
    uint64_t start;

    memcpy(&start, digest->raw, sizeof start);
    return start;
}

/* Can the member be expected to write its share, and to finish what it has begun? */
static bool can_write(const struct writer *writer, const struct consensus_status *log,
                      uint64_t member)
{
    const struct member_status *told = consensus_find_member(log, member);

    return told != NULL && told->connected && !health_is_sick(told->health) &&
           (told->signs & BUCKET_SIGN_DOWN) == 0 && !peers_avoids(writer->home->peers, member);
}

/* Two writers of the same content would do no harm, but one would work in vain. */
static bool has_rival(const struct writer *writer, const struct digest *digest)
{
    for (size_t i = 0; i < writer->n_rivals; i++) {
        if (writer->rivals[i] == start_of(digest)) {
            return true;
        }
    }
    return false;
}

/* --- proposals -------------------------------------------------------------------------------- */

static void proposed_cb(struct periodic_proposal *propose, enum error error,
                        const struct command_result *result)
{
    struct writer *writer = container_of(propose, struct writer, propose);
    bool is_applied = error == OK && result->error == OK;

    if (periodic_is_closing(&writer->job)) {
        return;
    }
    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        if (item->state == ITEM_TOLD) {
            item_enter(item, error == OK ? ITEM_FREE : ITEM_SENT);
        }
    }
    writer->retry_ms = is_applied ? 0 : uv_now(&writer->home->loop) + RETRY_MS;
    periodic_soon(&writer->job, 0);
}

static void propose(struct writer *writer,
                    void (*encode)(struct buffer *out, const struct command_id *id, uint64_t member,
                                   const struct object_name *names, size_t n),
                    const struct object_name *names, size_t n)
{
    if (n == 0 || writer->propose.is_pending) {
        return;
    }
    encode(periodic_command(&writer->propose), &writer->propose.id, writer->home->self->id, names,
           n);
    periodic_propose(&writer->job, &writer->propose, "record objects of the bucket", proposed_cb);
}

static void tell_stored(struct writer *writer)
{
    struct object_name names[OBJECTS_BATCH_MAX];
    size_t n = 0;

    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        if (item->state == ITEM_SENT) {
            item_enter(item, ITEM_TOLD);
            names[n++] = item->name;
        }
    }
    propose(writer, command_bucket_stored, names, n);
}

/* Go through the begun names: note the rivals, and list those that nobody will finish. */
static size_t survey(struct writer *writer, struct catalog_txn *txn,
                     const struct consensus_status *log, struct object_name out[OBJECTS_BATCH_MAX])
{
    uint64_t now_ms = log_time_now(writer->home->log_time);
    bool is_leader = periodic_leads(&writer->job);
    struct object_record object;
    size_t n = 0;

    writer->n_rivals = 0;
    OBJECT_BEGUN_FOR_EACH(object, txn)
    {
        bool is_left = is_leader && (object.since_ms + OBJECT_BEGUN_MAX_MS < now_ms ||
                                     !catalog_holder_is_live(txn, object.writer));

        if (object.writer == log->id) {
            const struct item *item = find_item(writer, &object.name.digest);

            is_left = is_left || item == NULL || item->name.number != object.name.number;
        } else if (can_write(writer, log, object.writer) && writer->n_rivals < RIVALS_MAX) {
            writer->rivals[writer->n_rivals++] = start_of(&object.name.digest);
        }
        if (is_left && n < OBJECTS_BATCH_MAX) {
            out[n++] = object.name;
        }
    }
    return n;
}

/* --- finding content -------------------------------------------------------------------------- */

/* Make items for what this member should write if these others do not. Returns their number. */
static size_t find(struct writer *writer, struct catalog_txn *txn, const uint64_t *away,
                   size_t n_away, struct object_name out[OBJECTS_BATCH_MAX])
{
    size_t room = count_items(writer, ITEM_FREE), n = 0;
    struct item *item = writer->items;
    struct blob_record blob;
    struct digest digest;
    uint64_t bytes = 0;

    OBJECT_WANTED_FOR_EACH(digest, txn, writer->home->self->id, away, n_away, &writer->place)
    {
        if (find_item(writer, &digest) != NULL || has_rival(writer, &digest) ||
            catalog_blob(txn, &digest, &blob) != OK) {
            continue;
        }
        while (item->state != ITEM_FREE) {
            item++;
        }
        *item = (struct item){.writer = writer,
                              .state = ITEM_QUEUED,
                              .name.digest = digest,
                              .size = blob.size,
                              .moves = writer->bucket->moves};
        item->name.number = object_number_make(writer->home->self->cluster, random_u64());
        out[n++] = item->name;
        bytes += blob.size;
        if (n == room || bytes >= BATCH_BYTES) {
            writer->is_due = true;
            return n;
        }
    }
    writer->place.size = 0;
    return n;
}

static void begin_more(struct writer *writer, struct catalog_txn *txn,
                       const struct consensus_status *log)
{
    uint64_t now_ms = uv_now(&writer->home->loop), away[CONSENSUS_MEMBERS_MAX];
    bool helps = now_ms - writer->helped_ms >= bucket_time_ms(HELP_EVERY_MS);
    bool is_whole = writer->place.size == 0;
    struct object_name names[OBJECTS_BATCH_MAX];
    size_t n_away = 0, n = 0;

    writer->is_due = false;
    for (size_t i = 0; i < log->n_members; i++) {
        uint64_t other = log->members[i].member.id;

        if (other != log->id && (helps || !can_write(writer, log, other))) {
            away[n_away++] = other;
        }
    }
    if (!helps && writer->idle_index == catalog_txn_index(txn) && writer->idle_away == n_away) {
        return;
    }
    n = find(writer, txn, away, n_away, names);
    writer->idle_index = n == 0 && is_whole && !helps ? catalog_txn_index(txn) : 0;
    writer->idle_away = n_away;
    if (helps && writer->place.size == 0) {
        writer->helped_ms = now_ms;
    }
    if (n == 0 && is_whole && count_items(writer, ITEM_FREE) == ITEMS_MAX) {
        writer->bucket->writes = (struct setback){}; /* Nothing is left of what failed. */
    }
    propose(writer, command_bucket_begin, names, n);
}

/* --- sending ---------------------------------------------------------------------------------- */

static bool may_send_cb(void *data, uint64_t bytes)
{
    const struct item *item = data;
    struct writer *writer = item->writer;
    uint64_t now_ms = uv_now(&writer->home->loop);

    if (!bucket_may_write(writer->bucket, NULL) || item->moves != writer->bucket->moves ||
        (bytes > 0 && transfer_limit_is_reached(&writer->limit, now_ms))) {
        return false;
    }
    transfer_limit_take(&writer->limit, now_ms, bytes);
    return true;
}

static void sent_cb(void *data, enum error error, const struct reason *why)
{
    struct item *item = data;
    struct writer *writer = item->writer;

    PRE(item->state == ITEM_SENDING);
    item->put = NULL;
    item_enter(item, error == OK ? ITEM_SENT : ITEM_FREE);
    if (!periodic_end(&writer->job)) {
        return;
    }
    if (error == OK) {
        writer->bucket->writes = (struct setback){};
    } else if (error != ERROR_CANCELED) {
        setback_note(writer->bucket, &writer->bucket->writes, "writing to", why);
    }
    if (error == ERROR_CORRUPT && writer->home->content->repair != NULL) {
        repair_request(writer->home->content->repair, &item->name.digest);
    }
    periodic_soon(&writer->job, 0);
}

static void send_item(struct writer *writer, struct item *item)
{
    char key[OBJECT_KEY_MAX], sums_key[OBJECT_KEY_MAX + sizeof OBJECT_SUMS_SUFFIX];

    object_key(&writer->bucket->kept.record, &item->name, key);
    snprintf(sums_key, sizeof sums_key, "%s" OBJECT_SUMS_SUFFIX, key);
    item_enter(item, ITEM_SENDING);
    periodic_begin(&writer->job);
    item->put = put_start(&(struct put_options){.worker = writer->home,
                                                .s3 = writer->bucket->s3,
                                                .digest = &item->name.digest,
                                                .size = item->size,
                                                .key = key,
                                                .sums_key = sums_key,
                                                .may_send = may_send_cb,
                                                .done = sent_cb,
                                                .data = item});
}

/* --- each step -------------------------------------------------------------------------------- */

static void give_up(struct item *item)
{
    if (item->state == ITEM_SENDING) {
        put_stop(item->put);
    } else {
        item_enter(item, ITEM_FREE);
    }
}

static bool is_wanted(struct catalog_txn *txn, const struct item *item, struct blob_record *blob)
{
    return catalog_object_state(txn, &item->name) == OBJECT_BEGUN &&
           catalog_blob(txn, &item->name.digest, blob) == OK && blob->store != STORE_DISK &&
           !blob->has_object;
}

/* A put begins by hashing the whole file, which would take CPU time from a push. */
static bool yields_to_uploads(struct worker *worker, const struct blob_record *blob)
{
    return blob_is_just_pushed(worker, blob) && uploads_are_streaming(worker->content->uploads);
}

/* Give up what is no longer wanted, and start what can go. No proposal runs, so the catalog has
 * every name that was begun. */
static void move_items(struct writer *writer, struct catalog_txn *txn, bool may_start)
{
    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        bool is_next = item->state == ITEM_QUEUED && may_start && writer->n_puts < PUTS_AT_ONCE;
        struct blob_record blob;

        if (!is_next && item->state != ITEM_SENDING) {
            continue;
        }
        if (!is_wanted(txn, item, &blob) || (is_next && has_rival(writer, &item->name.digest))) {
            give_up(item);
        } else if (is_next && !yields_to_uploads(writer->home, &blob)) {
            send_item(writer, item);
        }
    }
}

static void work(struct writer *writer, bool may_write)
{
    bool may_start = may_write && setback_is_over(writer->bucket, &writer->bucket->writes);
    struct object_name left[OBJECTS_BATCH_MAX];
    struct consensus_status log;
    struct catalog_txn txn;
    size_t n_left;

    control_status(writer->home->control, &log);
    catalog_read(writer->home->catalog, &txn);
    n_left = survey(writer, &txn, &log, left);
    move_items(writer, &txn, may_start);
    if (uv_now(&writer->home->loop) >= writer->retry_ms && log.has_quorum) {
        tell_stored(writer);
        propose(writer, command_bucket_abandon, left, n_left);
        if (!writer->propose.is_pending && may_start && writer->is_due &&
            writer->n_puts < PUTS_AT_ONCE && count_items(writer, ITEM_QUEUED) == 0 &&
            count_items(writer, ITEM_FREE) > 0) {
            begin_more(writer, &txn, &log);
        }
    }
    catalog_read_end(&txn);
}

static void step(struct periodic *job)
{
    struct writer *writer = container_of(job, struct writer, job);
    struct bucket *bucket = writer->bucket;
    uint64_t now_ms = uv_now(&writer->home->loop);
    bool may_write = bucket_may_write(bucket, NULL);
    /* The objects of a read-only bucket may be being copied to another place. */
    bool is_over = !bucket->exists || bucket->kept.record.is_read_only ||
                   (!may_write && now_ms - writer->writable_ms > bucket_time_ms(PATIENCE_MS));

    writer->writable_ms = may_write ? now_ms : writer->writable_ms;
    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        if (item->state != ITEM_FREE && (is_over || item->moves != bucket->moves)) {
            give_up(item);
        } else if (item->state == ITEM_SENDING) {
            put_continue(item->put);
        }
    }
    if (bucket->exists && !writer->propose.is_pending && !self_is_stopping(writer->home->self)) {
        work(writer, may_write);
    }
    if (count_items(writer, ITEM_FREE) < ITEMS_MAX) {
        periodic_soon(job, BUSY_MS);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

void writer_tick(struct writer *writer)
{
    writer->is_due = true;
    step(&writer->job);
}

void writer_set_rate(struct writer *writer, uint64_t bytes_per_second)
{
    if (bytes_per_second != writer->limit.bytes_per_second) {
        writer->limit = (struct transfer_limit){.bytes_per_second = bytes_per_second};
    }
}

static void release(struct periodic *job)
{
    free(container_of(job, struct writer, job));
}

struct writer *writer_open(struct bucket *bucket)
{
    struct writer *writer = memory_zero(sizeof *writer);

    writer->bucket = bucket;
    writer->home = bucket->home;
    writer->helped_ms = uv_now(&writer->home->loop);
    periodic_open(&writer->job, JOB_BUCKET_WRITES, writer->home, step, release);
    return writer;
}

void writer_close(struct writer *writer, void (*closed_cb)(void *data), void *data)
{
    periodic_close(&writer->job, closed_cb, data);
    for (struct item *item = writer->items; item < writer->items + ITEMS_MAX; item++) {
        if (item->state == ITEM_SENDING) {
            put_cancel(item->put);
        }
    }
}
