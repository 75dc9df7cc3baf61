#include "node/bucket/owner.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/log.h"
#include "node/bucket/private.h"
#include "node/core/self.h"
#include "node/core/worker.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned READ_EVERY_MS = 60000;
constexpr unsigned PROBE_MS = 2000; /* After a failure, or while the file is missing. */

void owner_format(const char *cluster, struct buffer *out)
{
    buffer_print(out, "{\"cluster\":\"%s\"}\n", cluster);
}

enum error owner_parse(struct bytes file, char cluster[OWNER_ID_SIZE])
{
    json_t *document;
    struct bytes id;
    bool is_id;

    if (json_parse(file, OWNER_FILE_MAX, &document, NULL) != OK) {
        return ERROR_INVALID;
    }
    id = json_member_bytes(document, "cluster");
    is_id = id.size == OWNER_ID_SIZE - 1 &&
            strspn((const char *)id.data, "0123456789abcdef") == id.size;
    if (is_id) {
        memcpy(cluster, id.data, OWNER_ID_SIZE);
    }
    json_decref(document);
    return is_id ? OK : ERROR_INVALID;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* A callback may cancel other waits, or wait again. */
static void answer(struct list *waits, enum bucket_owner owner)
{
    struct list due;

    list_move(waits, &due);
    while (!list_is_empty(&due)) {
        struct owner_wait *wait = container_of(due.next, struct owner_wait, link);

        list_remove(&wait->link);
        wait->cb(wait, owner);
    }
}

/* What the bucket's answer means; why, unless it is this cluster. */
static enum bucket_owner judge(const struct bucket *bucket, struct reason *why)
{
    const struct owner_watch *watch = &bucket->watch;
    char cluster[OWNER_ID_SIZE];

    if (watch->request.result == S3_NO_KEY) {
        reason_set(why,
                   "the bucket has no " OWNER_FILE ": if it is the right one, run `caisson bucket "
                   "take-over`");
        return BUCKET_OWNER_MISSING;
    }
    if (owner_parse(buffer_view(&watch->file), cluster) != OK) {
        reason_set(why, "the bucket's " OWNER_FILE
                        " specifies no cluster: `caisson bucket take-over` rewrites it");
        return BUCKET_OWNER_OTHER;
    }
    if (strcmp(cluster, bucket->home->self->cluster) != 0) {
        reason_set(why, "the bucket's " OWNER_FILE " specifies another cluster, %s", cluster);
        return BUCKET_OWNER_OTHER;
    }
    return BUCKET_OWNER_SELF;
}

static void learn(struct bucket *bucket)
{
    struct owner_watch *watch = &bucket->watch;
    enum bucket_owner owner = judge(bucket, &watch->why);

    if (owner != watch->owner && owner != BUCKET_OWNER_SELF) {
        LOG_WARN("this node does not write, delete or evict: %s", watch->why.text);
    } else if (owner != watch->owner && watch->owner != BUCKET_OWNER_UNKNOWN) {
        LOG_INFO("the bucket's " OWNER_FILE " now specifies this cluster");
    }
    watch->owner = owner;
    watch->known_ms = watch->asked_ms;
    bucket_note_answer(bucket);
}

static void piece_cb(struct s3_request *request, struct bytes piece)
{
    buffer_append(&container_of(request, struct owner_watch, request)->file, piece);
}

static void read_cb(struct s3_request *request, enum error error, const struct reason *why)
{
    struct bucket *bucket = container_of(request, struct bucket, watch.request);
    struct owner_watch *watch = &bucket->watch;
    /* An empty file has no range. */
    bool is_answer = error == OK || request->result == S3_NO_KEY ||
                     request->result == S3_WRONG_RANGE;
    bool was_known = watch->owner != BUCKET_OWNER_UNKNOWN;

    watch->is_reading = false;
    if (is_answer) {
        learn(bucket);
    } else {
        bucket_note_failure(bucket, request, why);
    }
    if (!is_answer && !was_known) {
        reason_set(&watch->why, OWNER_FILE " cannot be read: %s", why->text);
    }
    if (!is_answer || watch->owner == BUCKET_OWNER_MISSING) {
        owner_soon(bucket, PROBE_MS);
    }
    if ((is_answer && !was_known) || !list_is_empty(&watch->waiting)) {
        periodic_soon(&bucket->job, 0);
    }
    answer(&watch->served, is_answer ? watch->owner : BUCKET_OWNER_UNKNOWN);
}

/* --- asking ----------------------------------------------------------------------------------- */

void owner_tick(struct bucket *bucket)
{
    static const struct s3_events events = {.piece = piece_cb, .done = read_cb};
    const struct bucket_record *record = bucket_current(bucket);
    struct owner_watch *watch = &bucket->watch;
    uint64_t now_ms = uv_now(&bucket->home->loop);
    char key[BUCKET_PREFIX_MAX + sizeof "/" OWNER_FILE];

    if (watch->is_reading) {
        return;
    }
    answer(&watch->served, BUCKET_OWNER_UNKNOWN); /* See owner_forget(). */
    if (record == NULL) {
        answer(&watch->waiting, BUCKET_OWNER_UNKNOWN);
        return;
    }
    if (now_ms < watch->due_ms && list_is_empty(&watch->waiting) &&
        now_ms - watch->asked_ms < bucket_time_ms(READ_EVERY_MS)) {
        return;
    }
    watch->is_reading = true;
    watch->asked_ms = now_ms;
    watch->due_ms = UINT64_MAX;
    list_move(&watch->waiting, &watch->served);
    buffer_clear(&watch->file);
    snprintf(key, sizeof key, BYTES_FMT "%s" OWNER_FILE, BYTES_ARG(record->prefix),
             record->prefix.size > 0 ? "/" : "");
    s3_send(bucket->s3, &watch->request,
            &(struct s3_ask){.operation = S3_GET, .key = key, .size = OWNER_FILE_MAX, .tries = 1},
            &events);
}

void owner_soon(struct bucket *bucket, uint64_t ms)
{
    uint64_t due_ms = uv_now(&bucket->home->loop) + ms;

    bucket->watch.due_ms = due_ms < bucket->watch.due_ms ? due_ms : bucket->watch.due_ms;
    periodic_soon(&bucket->job, ms);
}

void owner_read(struct bucket *bucket, struct owner_wait *wait,
                void (*cb)(struct owner_wait *wait, enum bucket_owner owner))
{
    PRE(!periodic_is_closing(&bucket->job));
    wait->cb = cb;
    list_append(&bucket->watch.waiting, &wait->link);
    periodic_soon(&bucket->job, 0);
}

bool owner_is_named(const struct bucket *bucket)
{
    char cluster[OWNER_ID_SIZE];

    return owner_parse(buffer_view(&bucket->watch.file), cluster) == OK;
}

void owner_cancel(struct owner_wait *wait)
{
    list_remove(&wait->link);
}

/* --- life ------------------------------------------------------------------------------------- */

/* The next tick answers those who waited: this runs inside calls of theirs. */
void owner_forget(struct bucket *bucket)
{
    struct owner_watch *watch = &bucket->watch;

    s3_cancel(&watch->request);
    watch->is_reading = false;
    watch->owner = BUCKET_OWNER_UNKNOWN;
    reason_set(&watch->why, OWNER_FILE " was not read yet");
}

void owner_open(struct bucket *bucket)
{
    buffer_init(&bucket->watch.file, OWNER_FILE_MAX);
    list_init(&bucket->watch.waiting);
    list_init(&bucket->watch.served);
}

void owner_close(struct bucket *bucket)
{
    owner_forget(bucket);
    answer(&bucket->watch.served, BUCKET_OWNER_UNKNOWN);
    answer(&bucket->watch.waiting, BUCKET_OWNER_UNKNOWN);
}
