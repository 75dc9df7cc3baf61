/* The sessions are a linear list: there are at most a few thousand, and the disk writes of each
 * cost more than a search. */

#include "node/content/upload_table.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/piece.h"
#include "base/shares.h"
#include "node/content/upload_accounts.h"
#include "node/content/upload_id.h"
#include "node/content/uploads.h"
#include "store/blobs/upload.h"

#include <stdio.h>
#include <stdlib.h>

/* Dropped for each new upload, so that no request has to drop all of them. */
constexpr int DROPPED_AT_ONCE = 2;
/* Each user may have this multiple of uploads->per_actor unfinished. */
constexpr unsigned OPEN_FACTOR = 10;

struct session *session_make(struct uploads *uploads, const char *uuid, struct bytes repository,
                             struct bytes actor)
{
    struct session *session = memory_zero(sizeof *session);

    snprintf(session->uuid, sizeof session->uuid, "%s", uuid);
    session->uploads = uploads;
    session->repository = bytes_to_string(repository);
    session->actor = bytes_to_string(actor);
    session->upload = upload_create(uploads->blobs);
    piece_queue_init(&session->kept);
    session->kept_free = uploads->free_min;
    session->used_ms = session->asked_ms = clock_monotonic_ms();
    session->begun_ms = clock_wall_ms();
    return session;
}

void session_free(struct session *session, uv_loop_t *loop)
{
    PRE(!session->is_busy);
    if (session->upload != NULL) {
        upload_discard(session->upload, loop);
    }
    piece_queue_clear(&session->kept);
    free(session->repository);
    free(session->actor);
    free(session->copied_repository);
    free(session);
}

/* --- accounts --------------------------------------------------------------------------------- */

bool session_is_begun_here(const struct session *session)
{
    return session->repository[0] != '\0';
}

void session_open_account(struct session *session, struct bytes user)
{
    session->account = upload_account_enter(&session->uploads->accounts, user);
    session->account->begun += session_is_begun_here(session);
}

void session_charge(struct session *session, uint64_t bytes)
{
    if (session->account != NULL) {
        session->account->bytes = session->account->bytes - session->charged + bytes;
        session->charged = bytes;
    }
}

/* The upload is no longer unfinished: it is in the log, or was dropped. */
static void session_close_account(struct session *session)
{
    struct upload_account *account = session->account;

    if (account != NULL) {
        session_charge(session, 0);
        account->begun -= session_is_begun_here(session);
        session->account = NULL;
        upload_account_leave(account);
    }
}

/* --- the table -------------------------------------------------------------------------------- */

void session_link(struct session *session)
{
    session->is_busy = true;
    list_append(&session->uploads->sessions, &session->link);
    session->uploads->n++;
}

void session_unlink(struct session *session)
{
    size_t *n = session->is_filed ? &session->uploads->n_finished : &session->uploads->n;

    CHECK(*n > 0);
    --*n;
    session->uploads->reserved -= session->reserved;
    session->reserved = 0;
    session_close_account(session);
    list_remove(&session->link);
}

struct session *session_in(struct list *sessions, struct bytes uuid, bool is_copy)
{
    LIST_FOR_EACH (item, sessions) {
        struct session *session = container_of(item, struct session, link);

        if (upload_ids_match(uuid, session->uuid) && session_is_begun_here(session) != is_copy &&
            (!is_copy || bytes_equal_string(uuid, session->uuid))) {
            return session;
        }
    }
    return NULL;
}

struct session *session_named(struct uploads *uploads, struct bytes uuid, bool is_copy)
{
    struct session *session = session_in(&uploads->sessions, uuid, is_copy);

    return session != NULL ? session : session_in(&uploads->finished, uuid, is_copy);
}

struct session *uploads_largest_copy(struct uploads *uploads, struct bytes uuid)
{
    struct session *largest = NULL;

    LIST_FOR_EACH (item, &uploads->sessions) {
        struct session *session = container_of(item, struct session, link);

        if (session->copied_repository != NULL && upload_ids_match(uuid, session->uuid) &&
            !session->is_canceled &&
            session->told_size >= (largest != NULL ? largest->told_size : UPLOAD_LARGE)) {
            largest = session;
        }
    }
    return largest;
}

void uploads_note_forgotten(struct uploads *uploads, struct bytes uuid)
{
    char *place = uploads->forgotten[uploads->next_forgotten];

    if (uuid.size == UPLOAD_UUID_SIZE && !uploads_has_forgotten(uploads, uuid)) {
        memcpy(place, uuid.data, uuid.size);
        uploads->next_forgotten = (uploads->next_forgotten + 1) % UPLOADS_FORGOTTEN;
    }
}

bool uploads_has_forgotten(const struct uploads *uploads, struct bytes uuid)
{
    for (size_t i = 0; i < UPLOADS_FORGOTTEN; i++) {
        if (bytes_equal_string(uuid, uploads->forgotten[i])) {
            return uuid.size > 0;
        }
    }
    return false;
}

/* --- dropping uploads ------------------------------------------------------------------------- */

/* idle_ms: time without data. Status requests only keep an upload from being abandoned, so that a
 * client cannot keep it forever by asking. */
static void take_old(struct list *sessions, uint64_t idle_ms, uint64_t abandoned_ms,
                     struct list *old)
{
    uint64_t now = clock_monotonic_ms();

    LIST_FOR_EACH (item, sessions) {
        struct session *session = container_of(item, struct session, link);
        uint64_t limit = session->state == SESSION_FINISHED ? UPLOADS_FINISHED_MS : idle_ms;

        if (!session->is_busy &&
            (now - session->used_ms > limit || now - session->asked_ms > abandoned_ms)) {
            session_unlink(session);
            list_append(old, &session->link);
        }
    }
}

void uploads_take_old(struct uploads *uploads, bool is_full, struct list *old)
{
    bool is_sooner = is_full && uploads->abandoned_ms < uploads->idle_ms;

    take_old(&uploads->sessions, uploads->idle_ms, is_sooner ? uploads->abandoned_ms : UINT64_MAX,
             old);
    take_old(&uploads->finished, uploads->idle_ms, UINT64_MAX, old);
    LIST_FOR_EACH (item, &uploads->dropped) {
        list_remove(item);
        list_append(old, item);
    }
    uploads->n_dropped = 0;
}

/* Dropped uploads have their files open until the sweep, so limit them to the size of the table. */
static bool may_drop(const struct uploads *uploads)
{
    return uploads->n_dropped < uploads->total_max;
}

/* The user's upload that has been idle longest, if for more than idle_ms; has_bytes: one that takes
 * space, which may be the copy of another node's upload. */
static struct session *longest_idle(struct uploads *uploads, const struct upload_account *account,
                                    uint64_t idle_ms, bool has_bytes)
{
    uint64_t now = clock_monotonic_ms();
    struct session *found = NULL;

    if (!may_drop(uploads)) {
        return NULL;
    }
    LIST_FOR_EACH (item, &uploads->sessions) {
        struct session *session = container_of(item, struct session, link);
        bool is_asked = has_bytes ? session->charged > 0 : session_is_begun_here(session);

        if (session->account == account && is_asked && !session->is_busy &&
            (session->is_cut || now - session->asked_ms >= idle_ms) &&
            (found == NULL || session->asked_ms < found->asked_ms)) {
            found = session;
        }
    }
    return found;
}

static void session_drop(struct session *session)
{
    session_unlink(session);
    piece_queue_clear(&session->kept); /* This memory no longer counts. */
    list_append(&session->uploads->dropped, &session->link);
    session->uploads->n_dropped++;
}

bool uploads_drop_copy(struct uploads *uploads)
{
    uint64_t now = clock_monotonic_ms();

    if (!may_drop(uploads)) {
        return false;
    }
    LIST_FOR_EACH (item, &uploads->sessions) {
        struct session *session = container_of(item, struct session, link);

        if (!session->is_busy && !session_is_begun_here(session) &&
            (session->is_cut || now - session->asked_ms >= uploads->abandoned_ms)) {
            session_drop(session);
            return true;
        }
    }
    return false;
}

static const struct upload_account *largest_account(const struct uploads *uploads)
{
    const struct upload_account *largest = NULL;

    LIST_FOR_EACH (item, &uploads->accounts) {
        const struct upload_account *account = container_of(item, struct upload_account, link);

        if (largest == NULL || account->begun > largest->begun) {
            largest = account;
        }
    }
    return largest;
}

/* All jobs of a company may share one account, so by default it may use what the others leave. */
static bool has_too_many(const struct uploads *uploads, const struct upload_account *account)
{
    return account->begun > OPEN_FACTOR * uploads->per_actor &&
           (uploads->is_per_actor_stated ||
            !share_fits(uploads->total_max, uploads->n - 1, account->begun - 1, 1));
}

bool uploads_make_place(const struct session *session)
{
    struct uploads *uploads = session->uploads;
    const struct upload_account *account = session->account;
    struct session *idle = NULL;

    for (unsigned i = 0;
         i < DROPPED_AT_ONCE && account != NULL && account->begun > uploads->per_actor; i++) {
        idle = longest_idle(uploads, account, uploads->abandoned_ms, false);
        if (idle == NULL) {
            break;
        }
        session_drop(idle);
    }
    if (account != NULL && has_too_many(uploads, account)) {
        return false;
    }
    if (uploads->n <= uploads->total_max || uploads_drop_copy(uploads)) {
        return true;
    }
    account = largest_account(uploads);
    idle = account != NULL ? longest_idle(uploads, account, 0, false) : NULL;
    if (idle != NULL) {
        session_drop(idle);
    }
    return idle != NULL;
}

void uploads_drop_bytes(const struct session *session, uint64_t most)
{
    struct uploads *uploads = session->uploads;

    while (session->account->bytes > most) {
        struct session *idle = longest_idle(uploads, session->account, uploads->abandoned_ms, true);

        if (idle == NULL) {
            return;
        }
        session_drop(idle);
    }
}
