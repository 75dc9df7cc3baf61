#include "node/access/activity.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/map.h"
#include "base/memory.h"
#include "node/access/access.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr unsigned BUCKETS = 512;
/* Workers have different queues of uses, so that their requests do not wait for each other. */
constexpr unsigned USE_QUEUES = 8;
/* How long wrong passwords add up. This limits the entries of the log that strangers can cause. */
constexpr unsigned FIRST_WRONG_MS = 5000;
constexpr unsigned HELD_WRONG_MS = 60000;

enum {
    QUEUE_LOGINS = USE_QUEUES,
    QUEUE_FIRST_WRONG, /* These will have an audit record at once. */
    QUEUE_HELD_WRONG,  /* These wait for the end of their hour anyway. */
    QUEUES
};

struct queued {
    struct map_link link;
    struct list age;
    struct activity_note note;
};

struct queue {
    uint64_t wait_ms; /* From the first note until the queue is emptied. */
    uv_mutex_t lock;  /* Protects the fields below. */
    struct map map;
    struct list ages; /* Oldest first. */
    size_t n;
    uint64_t due_ms; /* Steady clock. */
};

struct activity {
    struct queue queues[QUEUES];
};

/* --- queues ----------------------------------------------------------------------------------- */

static struct queued *queue_find(const struct queue *queue, uint64_t hash, uint8_t kind,
                                 struct bytes name)
{
    MAP_FOR_EACH (link, &queue->map, hash) {
        struct queued *entry = container_of(link, struct queued, link);

        if (entry->note.kind == kind &&
            bytes_equal(bytes_of(entry->note.name, entry->note.size), name)) {
            return entry;
        }
    }
    return NULL;
}

static struct queued *queue_append(struct queue *queue, uint64_t hash, uint8_t kind,
                                   struct bytes name)
{
    struct queued *entry = memory_zero(sizeof *entry);

    entry->note.kind = kind;
    entry->note.size = name.size;
    memcpy(entry->note.name, name.data, name.size);
    map_add(&queue->map, &entry->link, hash);
    list_append(&queue->ages, &entry->age);
    if (queue->n++ == 0) {
        queue->due_ms = clock_monotonic_ms() + queue->wait_ms;
    }
    return entry;
}

/* Equal notes become one, except for logins. address: NULL if it does not matter. */
static void add(struct worker *worker, unsigned number, uint8_t kind, struct bytes name,
                const char *address)
{
    struct queue *queue = &access_activity(worker->access)->queues[number];
    uint64_t hash = map_hash(&queue->map, name, BYTES_NONE), now_ms = agreed_time_ms(worker);
    struct queued *entry;

    PRE(name.size > 0 && name.size <= ACTOR_MAX);
    uv_mutex_lock(&queue->lock);
    entry = number == QUEUE_LOGINS ? NULL : queue_find(queue, hash, kind, name);
    if (entry == NULL && queue->n < ACTIVITY_QUEUE_MAX) {
        entry = queue_append(queue, hash, kind, name);
    }
    if (entry != NULL) {
        entry->note.n += entry->note.n < UINT32_MAX;
        entry->note.time_ms = now_ms;
        if (address != NULL) {
            snprintf(entry->note.address, sizeof entry->note.address, "%s", address);
        }
    }
    uv_mutex_unlock(&queue->lock);
}

static bool take(struct queue *queue, bool is_stopping, struct activity_note *out)
{
    struct queued *entry = NULL;

    uv_mutex_lock(&queue->lock);
    if (queue->n > 0 && (is_stopping || clock_monotonic_ms() >= queue->due_ms)) {
        entry = container_of(queue->ages.next, struct queued, age);
        map_remove(&entry->link);
        list_remove(&entry->age);
        queue->n--;
    }
    uv_mutex_unlock(&queue->lock);
    if (entry == NULL) {
        return false;
    }
    *out = entry->note;
    free(entry);
    return true;
}

struct activity *activity_open(void)
{
    struct activity *activity = memory_zero(sizeof *activity);

    for (unsigned i = 0; i < QUEUES; i++) {
        CHECK(uv_mutex_init(&activity->queues[i].lock) == 0);
        map_init(&activity->queues[i].map, BUCKETS);
        list_init(&activity->queues[i].ages);
    }
    activity->queues[QUEUE_FIRST_WRONG].wait_ms = FIRST_WRONG_MS;
    activity->queues[QUEUE_HELD_WRONG].wait_ms = HELD_WRONG_MS;
    return activity;
}

void activity_close(struct activity *activity)
{
    for (unsigned i = 0; i < QUEUES; i++) {
        struct queue *queue = &activity->queues[i];
        struct activity_note note;

        while (take(queue, true, &note)) {
        }
        map_release(&queue->map);
        uv_mutex_destroy(&queue->lock);
    }
    free(activity);
}

/* --- notes ------------------------------------------------------------------------------------ */

void activity_note_use(struct worker *worker, enum used_kind kind, struct bytes name)
{
    add(worker, worker->number % USE_QUEUES, kind, name, NULL);
}

void activity_note_login(struct worker *worker, enum login_event event, struct bytes user,
                         const char *address)
{
    PRE(event != LOGIN_WRONG_PASSWORD);
    activity_note_use(worker, USED_ACCOUNT, user);
    add(worker, QUEUE_LOGINS, event, user, address);
}

/* Made-up names must not fill the queue, and may be passwords that were typed in the wrong field.
 */
void activity_note_wrong_password(struct worker *worker, struct bytes typed, const char *address)
{
    char mapped[ACCOUNT_NAME_MAX + 1];
    struct user_record user;
    struct catalog_txn txn;

    catalog_read(worker->catalog, &txn);
    if (catalog_user(&txn, typed, &user) == OK ||
        (typed.size <= ACCOUNT_TYPED_MAX &&
         catalog_user(&txn, account_name_of_person(&txn, typed, mapped), &user) == OK)) {
        add(worker,
            wrong_passwords_are_held(&txn, user.name, agreed_time_ms(worker)) ? QUEUE_HELD_WRONG
                                                                              : QUEUE_FIRST_WRONG,
            LOGIN_WRONG_PASSWORD, user.name, address);
    }
    catalog_read_end(&txn);
}

bool activity_take_use(struct activity *activity, struct activity_note *out)
{
    for (unsigned i = 0; i < USE_QUEUES; i++) {
        if (take(&activity->queues[i], false, out)) {
            return true;
        }
    }
    return false;
}

bool activity_take_login(struct activity *activity, bool is_stopping, struct activity_note *out)
{
    for (unsigned i = QUEUE_LOGINS; i < QUEUES; i++) {
        if (take(&activity->queues[i], is_stopping, out)) {
            return true;
        }
    }
    return false;
}
