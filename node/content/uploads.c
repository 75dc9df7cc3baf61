/* Upload sessions, as used by requests. Nothing is durable: after a crash of the owner, clients get
 * 404 and start their blob again, unless another member continues from its copy
 * (node/content/upload_takeover.h). After a clean stop they can continue
 * (node/content/uploads_left.h). */

#include "node/content/uploads.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/content.h"
#include "node/content/upload_accounts.h"
#include "node/content/upload_id.h"
#include "node/content/upload_table.h"
#include "node/content/uploads_left.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/upload.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr int SWEEP_MS = 10000;
constexpr int UPLOADS_TOTAL_MAX = 10000;
constexpr int FINISHED_MAX = 1000; /* Clients repeat a PUT soon or never. */
constexpr int STREAMING_MS = 250;  /* Longer than a client's pause between two layers. */

/* Call with the lock held. The session is no longer open: move it to the finished ones. If there
 * are too many, the oldest is unlinked and returned, to be freed. */
static struct session *session_file(struct session *session)
{
    struct uploads *uploads = session->uploads;
    struct session *oldest;

    session_unlink(session);
    session->is_filed = true;
    list_append(&uploads->finished, &session->link);
    if (++uploads->n_finished <= FINISHED_MAX) {
        return NULL;
    }
    oldest = container_of(uploads->finished.next, struct session, link);
    if (oldest->is_busy) {
        return NULL;
    }
    session_unlink(oldest);
    return oldest;
}

static void sweep_tick(struct periodic *job)
{
    struct uploads *uploads = container_of(job, struct uploads, sweep);
    bool is_full = blob_store_has_room(uploads->blobs, uploads->free_min, 0, NULL) != OK;
    struct list old;

    list_init(&old);
    uv_mutex_lock(&uploads->lock);
    uploads_take_old(uploads, is_full, &old);
    uv_mutex_unlock(&uploads->lock);
    LIST_FOR_EACH (item, &old) {
        struct session *session = container_of(item, struct session, link);

        if (session->state == SESSION_OPEN) {
            LOG_INFO("upload %s was abandoned and is deleted", session->uuid);
        }
        list_remove(item);
        session_free(session, uploads->loop);
    }
}

static void release(struct periodic *job)
{
    struct uploads *uploads = container_of(job, struct uploads, sweep);

    uv_mutex_destroy(&uploads->lock);
    free(uploads);
}

struct uploads *uploads_open(const struct uploads_options *options)
{
    struct uploads *uploads = memory_zero(sizeof *uploads);

    PRE(options->self != 0);
    uploads->blobs = options->blobs;
    uploads->loop = options->loop;
    uploads->self = options->self;
    uploads->idle_ms = options->idle_ms > 0 ? options->idle_ms : UPLOADS_IDLE_MS;
    uploads->abandoned_ms = options->abandoned_ms > 0 ? options->abandoned_ms
                                                      : UPLOADS_ABANDONED_MS;
    uploads->free_min = options->free_min > 0 ? options->free_min : UPLOADS_FREE_MIN;
    uploads->per_actor = options->per_actor > 0 ? options->per_actor : UPLOADS_PER_ACTOR;
    uploads->is_per_actor_stated = options->per_actor > 0;
    uploads->bytes_per_actor = options->bytes_per_actor;
    uploads->total_max = options->total > 0 ? options->total : UPLOADS_TOTAL_MAX;
    snprintf(uploads->name, sizeof uploads->name, "%s", options->name);
    list_init(&uploads->sessions);
    list_init(&uploads->finished);
    list_init(&uploads->dropped);
    list_init(&uploads->accounts);
    CHECK(uv_mutex_init(&uploads->lock) == 0);
    periodic_init(&uploads->sweep, options->loop, sweep_tick, release);
    periodic_identify(&uploads->sweep, JOB_UPLOADS, NULL);
    periodic_every(&uploads->sweep, uploads->idle_ms < SWEEP_MS ? uploads->idle_ms : SWEEP_MS);
    uv_unref((uv_handle_t *)&uploads->sweep.timer);
    uploads_return(uploads);
    return uploads;
}

static void sessions_drop(struct list *sessions)
{
    LIST_FOR_EACH (item, sessions) {
        struct session *session = container_of(item, struct session, link);

        session_unlink(session);
        session_free(session, NULL);
    }
}

void uploads_close(struct uploads *uploads, void (*closed_cb)(void *data), void *data)
{
    uploads_leave(uploads);
    sessions_drop(&uploads->sessions);
    sessions_drop(&uploads->finished);
    LIST_FOR_EACH (item, &uploads->dropped) {
        list_remove(item);
        session_free(container_of(item, struct session, link), NULL);
    }
    periodic_close(&uploads->sweep, closed_cb, data);
}

/* --- space ------------------------------------------------------------------------------------ */

void uploads_set_note(struct uploads *uploads, const char *note)
{
    uv_mutex_lock(&uploads->lock);
    snprintf(uploads->note, sizeof uploads->note, "%s", note);
    uv_mutex_unlock(&uploads->lock);
}

void uploads_add_note(struct uploads *uploads, struct reason *why)
{
    uv_mutex_lock(&uploads->lock);
    if (uploads->note[0] != '\0' && why != NULL) {
        const struct reason first = *why;

        reason_set(why, "%.220s; %s", first.text, uploads->note);
    }
    uv_mutex_unlock(&uploads->lock);
}

static enum error check_space(struct uploads *uploads, uint64_t kept, struct reason *why)
{
    struct reason found;
    enum error error = blob_store_has_room(uploads->blobs, kept, 0, &found);

    if (error != OK) {
        reason_set(why,
                   "%s is not accepting uploads: %.300s; free up space on that node "
                   "(`caisson gc run` shows how)",
                   uploads->name, found.text);
        uploads_add_note(uploads, why);
    }
    return error;
}

uint64_t uploads_kept_free(const struct uploads *uploads)
{
    return uploads->free_min;
}

enum error uploads_check_space(struct uploads *uploads, struct reason *why)
{
    return check_space(uploads, uploads->free_min, why);
}

static uint64_t last_space(const struct uploads *uploads)
{
    return uploads->free_min / 2;
}

enum error uploads_check_last_space(struct uploads *uploads, struct reason *why)
{
    return check_space(uploads, last_space(uploads), why);
}

/* The limit for the user's unfinished uploads here; bytes: their current size. */
static uint64_t bytes_limit(struct uploads *uploads, uint64_t bytes)
{
    struct blob_store_space space;
    uint64_t room;

    if (uploads->bytes_per_actor > 0) {
        return uploads->bytes_per_actor;
    }
    blob_store_space(uploads->blobs, &space);
    room = space.free_bytes > uploads->free_min ? space.free_bytes - uploads->free_min : 0;
    return (room + bytes) / 4 * 3;
}

enum error upload_fail_unknown(struct reason *why)
{
    return fail(why, ERROR_UPLOAD_UNKNOWN,
                "there is no such upload here: it was finished, cancelled or idle for too long, or "
                "its node has failed; upload the blob again");
}

enum error session_take_room(struct session *session, uint64_t more, struct reason *why)
{
    struct uploads *uploads = session->uploads;
    uint64_t limit, bytes;
    enum error error = check_space(uploads, session->kept_free, why);

    PRE(session->is_busy);
    if (error != OK || session->account == NULL) {
        return error;
    }
    uv_mutex_lock(&uploads->lock);
    limit = bytes_limit(uploads, session->account->bytes);
    if (session->account->bytes + more > limit) {
        uploads_drop_bytes(session, limit > more ? limit - more : 0);
    }
    bytes = session->account->bytes;
    if (session->is_canceled) {
        error = upload_fail_unknown(why);
    } else if (bytes + more > limit && uploads->bytes_per_actor == 0) {
        error = fail(why, ERROR_FULL,
                     "the disk of %s is too full for this upload: it has room for %" PRIu64
                     " bytes of one user's unfinished uploads; free up space on that node "
                     "(`caisson gc run` shows how)",
                     uploads->name, limit);
    } else if (bytes + more > limit) {
        error = fail(why, ERROR_DENIED,
                     "your unfinished uploads use %" PRIu64
                     " bytes on %s, and the limit is %" PRIu64
                     ": finish or cancel some, push through another node, or ask an administrator "
                     "to raise upload_bytes_per_user",
                     bytes, uploads->name, limit);
    } else {
        session_charge(session, session->charged + more);
    }
    if (more >= PIECE_SIZE) {
        uploads->streaming_until_ms = clock_monotonic_ms() + STREAMING_MS;
    }
    uv_mutex_unlock(&uploads->lock);
    if (error == ERROR_FULL) {
        uploads_add_note(uploads, why);
    }
    return error;
}

bool uploads_are_streaming(struct uploads *uploads)
{
    uint64_t until_ms;

    uv_mutex_lock(&uploads->lock);
    until_ms = uploads->streaming_until_ms;
    uv_mutex_unlock(&uploads->lock);
    return clock_monotonic_ms() < until_ms;
}

uint64_t session_size(const struct session *session)
{
    return session->kept.size > 0 ? session->kept.size : upload_size(session->upload);
}

bool session_reserve(struct session *session, size_t bytes)
{
    struct uploads *uploads = session->uploads;
    bool has_room;

    PRE(session->is_busy);
    uv_mutex_lock(&uploads->lock);
    has_room = bytes <= session->reserved ||
               (bytes <= UPLOAD_KEPT_MAX &&
                uploads->reserved - session->reserved + bytes <= UPLOADS_KEPT_MAX);
    if (has_room) {
        uploads->reserved = uploads->reserved - session->reserved + bytes;
        session->reserved = bytes;
    }
    uv_mutex_unlock(&uploads->lock);
    return has_room;
}

void session_drop_kept(struct session *session)
{
    piece_queue_clear(&session->kept);
    CHECK(session_reserve(session, 0));
}

/* --- sessions --------------------------------------------------------------------------------- */

/* Call with the lock held. A session of another repository or actor counts as unknown. */
static struct session *session_find(struct uploads *uploads, struct bytes uuid,
                                    struct bytes repository, struct bytes actor)
{
    struct session *session = session_named(uploads, uuid, repository.size == 0);

    return session != NULL && bytes_equal_string(repository, session->repository) &&
                   bytes_equal_string(actor, session->actor)
               ? session
               : NULL;
}

enum error upload_fail_busy(struct reason *why)
{
    return fail(why, ERROR_BUSY, "another request is writing to this upload");
}

/* Call with the lock held. Adds a new session to the table, if the limits allow it. */
static enum error session_enter(struct session *session, struct reason *why)
{
    struct uploads *uploads = session->uploads;
    enum error error = OK;

    if (session->is_tentative &&
        session_named(uploads, bytes_of_string(session->uuid), false) != NULL) {
        return upload_fail_busy(why);
    }
    session_link(session);
    if (session_is_begun_here(session)) {
        session_open_account(session, bytes_of_string(session->actor));
    }
    if (!uploads_make_place(session)) {
        error =
            fail(why, ERROR_TOO_LARGE,
                 "too many uploads are open on %s (%u of yours): finish or cancel some (caisson "
                 "upload list), or push through another node",
                 uploads->name, session->account != NULL ? session->account->begun - 1 : 0);
        session->is_busy = false;
        session_unlink(session);
    }
    return error;
}

/* Takes a session from session_make(), and frees it after an error. */
static enum error session_begin(struct session *session, struct session **out, struct reason *why)
{
    struct uploads *uploads = session->uploads;
    enum error error = check_space(uploads, session->kept_free, why);

    if (error == OK) {
        uv_mutex_lock(&uploads->lock);
        error = session_enter(session, why);
        uv_mutex_unlock(&uploads->lock);
    }
    if (error != OK) {
        session_free(session, NULL);
        return error;
    }
    *out = session;
    return OK;
}

enum error session_create(struct uploads *uploads, const struct upload_id *id,
                          struct bytes repository, struct bytes actor, struct session **out,
                          struct reason *why)
{
    PRE(repository.size > 0);
    return session_begin(session_make(uploads, id->text, repository, actor), out, why);
}

enum error session_create_tentative(struct uploads *uploads, struct bytes uuid,
                                    struct bytes repository, struct bytes actor,
                                    struct session **out, struct reason *why)
{
    const struct upload_id id = upload_id_fixed(uuid, uploads->self);
    struct session *session = session_make(uploads, id.text, repository, actor);

    PRE(repository.size > 0);
    session->is_tentative = true;
    return session_begin(session, out, why);
}

void session_confirm(struct session *session)
{
    PRE(session->is_busy);
    uv_mutex_lock(&session->uploads->lock);
    session->is_tentative = false;
    uv_mutex_unlock(&session->uploads->lock);
}

enum error session_create_copy(struct uploads *uploads, struct bytes node, bool ends_push,
                               struct session **out, struct reason *why)
{
    const struct upload_id id = upload_id_random(uploads->self);
    struct session *session = session_make(uploads, id.text, BYTES_NONE, node);

    if (ends_push) {
        session->kept_free = last_space(uploads);
    }
    return session_begin(session, out, why);
}

enum error session_checkout(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                            struct bytes actor, struct session **out, struct reason *why)
{
    struct session *session;
    enum error error = OK;

    uv_mutex_lock(&uploads->lock);
    session = session_find(uploads, uuid, repository, actor);
    if (session == NULL) {
        error = upload_fail_unknown(why);
    } else if (session->is_busy) {
        error = upload_fail_busy(why);
    } else {
        session->is_busy = true;
        session->is_cut = false;
        *out = session;
    }
    uv_mutex_unlock(&uploads->lock);
    return error;
}

enum error session_adopt(struct uploads *uploads, struct bytes uuid, struct bytes actor,
                         struct bytes user, struct bytes repository, struct session **out,
                         struct reason *why)
{
    char text[UPLOAD_UUID_SIZE + 1];
    uint64_t owner;
    enum error error = session_checkout(uploads, uuid, BYTES_NONE, actor, out, why);

    if (error != ERROR_UPLOAD_UNKNOWN) {
        return error;
    }
    if (upload_uuid_owner(uuid, &owner) != OK || owner == uploads->self) {
        return fail(why, ERROR_INVALID, "not an upload id of another node");
    }
    error = uploads_check_space(uploads, why);
    if (error != OK) {
        return error;
    }
    snprintf(text, sizeof text, BYTES_FMT, BYTES_ARG(uuid));
    uv_mutex_lock(&uploads->lock);
    if ((uploads->n >= uploads->total_max && !uploads_drop_copy(uploads)) ||
        session_find(uploads, uuid, BYTES_NONE, actor) != NULL) {
        error = fail(why, ERROR_BUSY, "too many uploads, or the same one twice");
    } else if (uploads_has_forgotten(uploads, uuid)) {
        error = upload_fail_unknown(why);
    } else {
        *out = session_make(uploads, text, BYTES_NONE, actor);
        (*out)->copied_repository = bytes_to_string(repository);
        session_link(*out);
        session_open_account(*out, user);
    }
    uv_mutex_unlock(&uploads->lock);
    return error;
}

enum error session_peek(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                        struct bytes actor, struct upload_progress *out, struct reason *why)
{
    struct session *session;
    enum error error = OK;

    uv_mutex_lock(&uploads->lock);
    session = session_find(uploads, uuid, repository, actor);
    if (session == NULL || session->state != SESSION_OPEN || session->is_tentative) {
        error = upload_fail_unknown(why);
    } else {
        memcpy(out->id.text, session->uuid, sizeof out->id.text);
        out->size = session->told_size;
        session->asked_ms = clock_monotonic_ms(); /* The client intends to continue. */
        if (!session->is_busy) {
            session->is_cut = false;
        }
    }
    uv_mutex_unlock(&uploads->lock);
    return error;
}

void session_cancel(struct uploads *uploads, struct bytes uuid, struct bytes actor, uv_loop_t *loop)
{
    struct session *session;

    uv_mutex_lock(&uploads->lock);
    uploads_note_forgotten(uploads, uuid);
    session = session_find(uploads, uuid, BYTES_NONE, actor);
    if (session != NULL && session->is_busy) {
        session->is_canceled = true;
        session = NULL;
    } else if (session != NULL) {
        session_unlink(session);
    }
    uv_mutex_unlock(&uploads->lock);
    if (session != NULL) {
        session_free(session, loop);
    }
}

enum error session_check(struct session *session, struct reason *why)
{
    bool is_canceled;

    PRE(session->is_busy);
    uv_mutex_lock(&session->uploads->lock);
    is_canceled = session->is_canceled;
    uv_mutex_unlock(&session->uploads->lock);
    return is_canceled ? upload_fail_unknown(why) : OK;
}

bool session_checkin(struct session *session, uv_loop_t *loop)
{
    struct uploads *uploads = session->uploads;
    struct session *over = NULL;
    bool is_dropped;

    PRE(session->is_busy);
    if (session->upload != NULL && session->state != SESSION_OPEN) {
        upload_discard(session->upload, loop);
        session->upload = NULL;
        session_drop_kept(session);
    }
    uv_mutex_lock(&uploads->lock);
    session->is_busy = false;
    session->is_wanted = false;
    session->used_ms = session->asked_ms = clock_monotonic_ms();
    is_dropped = session->state == SESSION_SPENT || session->is_canceled || session->is_tentative;
    if (is_dropped) {
        if (session_is_begun_here(session) && !session->is_tentative) {
            uploads_note_forgotten(uploads, bytes_of_string(session->uuid));
        }
        session_unlink(session);
        over = session;
    } else if (session->state == SESSION_OPEN) {
        session->told_size = session_size(session);
        session_charge(session, session->told_size);
    } else if (!session->is_filed) { /* Stored or finished: no unfinished bytes are left here. */
        over = session_file(session);
    }
    uv_mutex_unlock(&uploads->lock);
    if (over != NULL) {
        session_free(over, loop);
    }
    return is_dropped;
}

/* --- uploads that move ------------------------------------------------------------------------ */

/* Call with the lock held. Did a request complete whose bytes were copied to this node, or does
 * this node remember the end of the upload or of such a copy? */
static bool has_trace(struct uploads *uploads, struct bytes uuid)
{
    LIST_FOR_EACH (item, &uploads->sessions) {
        const struct session *session = container_of(item, struct session, link);

        if (upload_ids_match(uuid, session->uuid) && session->charged > 0 && !session->is_busy) {
            return true;
        }
    }
    for (size_t i = 0; i < UPLOADS_FORGOTTEN; i++) {
        if (upload_ids_match(uuid, uploads->forgotten[i])) {
            return true;
        }
    }
    return false;
}

enum upload_presence uploads_presence(struct worker *worker, struct bytes uuid)
{
    struct uploads *uploads = worker->content->uploads;
    enum upload_presence presence;
    const struct session *session;

    uv_mutex_lock(&uploads->lock);
    session = session_named(uploads, uuid, false);
    if (session != NULL && !session->is_tentative) {
        presence = UPLOAD_HERE;
    } else if (uploads_largest_copy(uploads, uuid) != NULL) {
        presence = UPLOAD_COPIED;
    } else if (has_trace(uploads, uuid)) {
        presence = UPLOAD_USED;
    } else {
        presence = session != NULL ? UPLOAD_TENTATIVE : UPLOAD_UNKNOWN;
    }
    uv_mutex_unlock(&uploads->lock);
    return presence == UPLOAD_UNKNOWN && upload_id_precedes_crash(worker, uuid) ? UPLOAD_LOST
                                                                                : presence;
}

bool uploads_hand_over(struct uploads *uploads, struct bytes uuid, struct bytes repository,
                       struct bytes actor, uv_loop_t *loop, enum digest_algorithm *algorithm)
{
    struct session *session;
    bool is_empty;

    uv_mutex_lock(&uploads->lock);
    session = repository.size > 0 ? session_find(uploads, uuid, repository, actor) : NULL;
    /* After an interrupted request, its targets may have a copy that must be removed with it. */
    is_empty = session != NULL && !session->is_busy && session->state == SESSION_OPEN &&
               session->told_size == 0 && !session->is_cut;
    if (is_empty) {
        session_unlink(session);
    }
    uv_mutex_unlock(&uploads->lock);
    if (is_empty) {
        *algorithm = upload_algorithm(session->upload);
        session_free(session, loop);
    }
    return is_empty;
}

/* --- for people ------------------------------------------------------------------------------- */

static bool is_upload_of(const struct session *session, struct bytes user)
{
    return session_is_begun_here(session) && !session->is_tentative &&
           (user.size == 0 || bytes_equal_string(user, session->actor));
}

void uploads_list(struct uploads *uploads, struct bytes user, uploads_visit visit, void *data)
{
    uint64_t now;

    uv_mutex_lock(&uploads->lock);
    now = clock_monotonic_ms(); /* Read under the lock, so that no session was used later. */
    LIST_FOR_EACH (item, &uploads->sessions) {
        const struct session *session = container_of(item, struct session, link);
        struct upload_view view = {.uuid = session->uuid,
                                   .repository = session->repository,
                                   .user = session->actor,
                                   .bytes = session->charged,
                                   .begun_ms = session->begun_ms,
                                   .idle_ms = session->is_busy ? 0 : now - session->used_ms};

        if (is_upload_of(session, user)) {
            visit(data, &view);
        }
    }
    uv_mutex_unlock(&uploads->lock);
}

enum error uploads_cancel(struct uploads *uploads, struct bytes uuid, struct bytes user,
                          struct session **out, struct reason *why)
{
    struct session *session;
    enum error error = OK;

    *out = NULL;
    uv_mutex_lock(&uploads->lock);
    session = session_in(&uploads->sessions, uuid, false);
    if (session == NULL || !is_upload_of(session, user)) {
        error = upload_fail_unknown(why);
    } else if (session->is_busy) {
        session->is_canceled = true;
    } else {
        session->is_busy = true;
        *out = session;
    }
    uv_mutex_unlock(&uploads->lock);
    return error;
}
