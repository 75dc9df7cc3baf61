#include "cli/backup/repair_send.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/json.h"
#include "cli/backup/contents.h"
#include "cli/progress.h"
#include "cli/report.h"
#include "cli/transfer/endpoint.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"

#include <errno.h>
#include <stdatomic.h>
#include <sys/stat.h>
#include <uv.h>

constexpr unsigned TRIES_MAX = 5; /* While the cluster does not answer, as in an election. */
constexpr unsigned FIRST_WAIT_MS = 500;
constexpr unsigned ROOM_POLL_MS = 1000;
/* How long to wait for room without a sign of progress: while layers are being written to the
 * bucket, and while the nodes only have to drop their copies. */
constexpr uint64_t WRITING_MS = 30 * 60 * 1000;
constexpr uint64_t EVICTING_MS = 15000;

struct sender {
    const struct contents *lost;
    struct target *target;
    enum repair_state *states;
    /* The cluster was short of room. From then on only one item is sent at a time, because
     * uploads that each need most of the room would cancel each other. */
    atomic_bool is_tight;
    uv_mutex_t turn;   /* Held for that item. Guards the member below. */
    bool has_given_up; /* Waiting for room did not help the last item. */
};

/* --- one attempt ------------------------------------------------------------------------------ */

struct file_stream {
    struct source_stream stream;
    int fd;
    struct progress_item *progress; /* Its position is that in the file. */
};

static enum error read_file(struct source_stream *stream, void *data, size_t size, size_t *n,
                            struct reason *why)
{
    struct file_stream *self = container_of(stream, struct file_stream, stream);
    enum error error = durable_read_at(self->fd, data, size, self->progress->at, n, why);

    if (error != OK) { /* An unreadable sector is damage, too. */
        return errno == EIO ? ERROR_DIGEST : error;
    }
    progress_item_add(self->progress, *n);
    return OK;
}

/* The cluster compares the digest. */
static enum error send_once(const struct sender *sender, const struct content_item *item,
                            struct file_stream *file, struct reason *why)
{
    enum error error = ERROR_UNAVAILABLE;

    for (unsigned i = 0; i < TRIES_MAX && error == ERROR_UNAVAILABLE; i++) {
        uv_sleep(i == 0 ? 0 : FIRST_WAIT_MS << i);
        progress_item_seek(file->progress, 0);
        error = target_repair(sender->target, &item->digest, item->size, &file->stream, why);
    }
    return error;
}

/* --- full disks ------------------------------------------------------------------------------- */

struct room_wait {
    int64_t waiting; /* Bytes that were still to be written to the bucket at the last look. */
    uint64_t since_ms;
};

/* Wait a moment if the bucket may yet make room on the disks. False: it will not. */
static bool wait_for_room(const struct sender *sender, struct room_wait *wait)
{
    const struct endpoint_ask ask = {.method = "GET", .path = "/api/v1/bucket"};
    struct endpoint_answer answer;
    json_t *bucket = NULL;
    struct reason why;
    bool may_help = endpoint_ask(target_endpoint(sender->target), &ask, &answer, &why) == OK &&
                    answer.status == 200 &&
                    json_parse(buffer_view(&answer.body), answer.body.size, &bucket, NULL) == OK;

    if (may_help) {
        const json_t *state = json_object_get(bucket, "state");
        int64_t waiting = json_member_int(json_object_get(state, "waiting"), "bytes", 0);
        bool is_writing = waiting > 0 && json_is_null(json_object_get(state, "why_no_writes")) &&
                          json_is_null(json_object_get(state, "write_failure"));

        if (waiting < wait->waiting) {
            wait->since_ms = clock_monotonic_ms();
        }
        wait->waiting = waiting;
        may_help = clock_monotonic_ms() - wait->since_ms < (is_writing ? WRITING_MS : EVICTING_MS);
    }
    json_decref(bucket);
    endpoint_answer_release(&answer);
    uv_sleep(may_help ? ROOM_POLL_MS : 0);
    return may_help;
}

/* ERROR_DENIED is also the answer if a user's unfinished uploads take too much of a disk. */
static bool may_lack_room(enum error error)
{
    return error == ERROR_FULL || error == ERROR_DENIED;
}

static enum error send_item(struct sender *sender, const struct content_item *item,
                            struct file_stream *file, struct reason *why)
{
    enum error error = sender->is_tight ? ERROR_FULL : send_once(sender, item, file, why);
    struct room_wait wait = {};

    if (!may_lack_room(error)) {
        return error;
    }
    if (!atomic_exchange(&sender->is_tight, true)) {
        cli_note("%s; the rest is sent one by one, as space becomes available", why->text);
    }
    uv_mutex_lock(&sender->turn);
    wait.since_ms = clock_monotonic_ms();
    do {
        error = send_once(sender, item, file, why);
    } while (may_lack_room(error) && !sender->has_given_up && wait_for_room(sender, &wait));
    sender->has_given_up = may_lack_room(error);
    uv_mutex_unlock(&sender->turn);
    return error;
}

/* --- all items -------------------------------------------------------------------------------- */

static enum error take_item(void *data, const struct content_item *item, int fd,
                            struct progress_item *progress, struct reason *why)
{
    struct sender *sender = data;
    enum repair_state *state = &sender->states[item - sender->lost->items];
    struct file_stream file = {{.read = read_file}, fd, progress};
    struct stat status;
    enum error error;

    if (fd < 0) {
        *state = REPAIR_ABSENT;
        return OK;
    }
    if (fstat(fd, &status) != 0) {
        return fail_errno(why, errno, "read the backup");
    }
    error = (uint64_t)status.st_size != item->size ? ERROR_DIGEST
            : target_pretends(sender->target)      ? content_check(item, fd, progress, why)
                                                   : send_item(sender, item, &file, why);
    *state = error == OK             ? REPAIR_SENT
             : error == ERROR_DIGEST ? REPAIR_DAMAGED
             : may_lack_room(error)  ? REPAIR_NO_ROOM
                                     : REPAIR_NOT_SENT;
    /* ERROR_NOT_FOUND: it was collected meanwhile. */
    return *state != REPAIR_NOT_SENT || error == ERROR_NOT_FOUND ? OK : error;
}

enum error repair_send(const struct contents *lost, struct backup_store *store,
                       struct target *target, enum repair_state *states, struct reason *why)
{
    struct sender sender = {.lost = lost, .target = target};
    enum error error;

    sender.states = states;
    CHECK(uv_mutex_init(&sender.turn) == 0);
    error = contents_read(lost, store, target_pretends(target) ? "Checking" : "Repairing",
                          take_item, &sender, why);
    uv_mutex_destroy(&sender.turn);
    return error;
}
