/* The list, in msgpack: [version, member, [session, ...]], with a session as [uuid, state,
 * repository, actor, begun, size, digest, is own, file, [target, ...], [holder, ...], as of]. An
 * open session has no digest, and a file once it has data; the others have a digest and no file. */

#include "node/content/uploads_left.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/pack.h"
#include "base/piece.h"
#include "node/content/upload_table.h"
#include "node/content/uploads.h"
#include "store/blobs/left.h"
#include "store/blobs/upload.h"
#include "store/catalog/content/holders.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned LIST_VERSION = 1;
constexpr unsigned LIST_SIZE_MAX = 32 * 1024 * 1024;
constexpr unsigned SESSION_FIELDS = 12;
constexpr unsigned TEXT_MAX = 4096;

/* --- saving ----------------------------------------------------------------------------------- */

/* Write all its bytes to its file, and name that; "": there is no file. */
static enum error leave_file(struct session *session, char name[UPLOAD_LEFT_MAX],
                             struct reason *why)
{
    struct upload *upload = session->upload;
    enum error error = OK;

    name[0] = '\0';
    while (error == OK && session->kept.size > 0) {
        struct bytes piece = piece_queue_first(&session->kept);

        error = upload_append_now(upload, piece, why);
        piece_queue_skip(&session->kept, piece.size);
    }
    if (error != OK || upload_size(upload) == 0) {
        return error;
    }
    session->upload = NULL;
    return upload_leave(upload, name, why);
}

/* Packs the targets that have all size bytes of an open session, under its own id. */
static void pack_targets(struct buffer *out, const struct session *session, uint64_t size)
{
    uint64_t members[UPLOAD_TARGETS_MAX];
    size_t n = 0;

    for (size_t i = 0; session->state == SESSION_OPEN && i < session->n_targets; i++) {
        if (session->targets[i].is_alive && session->targets[i].size == size &&
            strcmp(session->targets[i].id.text, session->uuid) == 0) {
            members[n++] = session->targets[i].member;
        }
    }
    pack_array(out, n);
    for (size_t i = 0; i < n; i++) {
        pack_uint(out, members[i]);
    }
}

static enum error leave_session(struct session *session, struct buffer *out, struct reason *why)
{
    static const struct digest none = {};
    bool is_open = session->state == SESSION_OPEN;
    uint64_t size = is_open ? session_size(session) : session->size;
    char name[UPLOAD_LEFT_MAX] = "";
    enum error error = is_open ? leave_file(session, name, why) : OK;

    if (error != OK) {
        return error;
    }
    pack_array(out, SESSION_FIELDS);
    pack_text(out, session->uuid);
    pack_uint(out, session->state);
    pack_text(out, session->repository);
    pack_text(out, session->actor);
    pack_uint(out, session->begun_ms);
    pack_uint(out, size);
    pack_digest(out, is_open ? &none : &session->digest);
    pack_bool(out, session->is_own);
    pack_text(out, name);
    pack_targets(out, session, size);
    pack_array(out, is_open ? 0 : session->n_holders);
    for (size_t i = 0; !is_open && i < session->n_holders; i++) {
        pack_uint(out, session->holders[i]);
    }
    pack_uint(out, session->as_of_ms);
    return OK;
}

/* Returns the number of added sessions. */
static size_t leave_all(struct list *sessions, struct buffer *out)
{
    struct reason why;
    size_t n = 0;

    LIST_FOR_EACH (item, sessions) {
        struct session *session = container_of(item, struct session, link);

        if (!session_is_begun_here(session) || session->is_canceled) {
            continue;
        }
        if (leave_session(session, out, &why) == OK) {
            n++;
        } else {
            LOG_WARN("upload %s cannot be resumed after the restart: %s", session->uuid, why.text);
        }
    }
    return n;
}

void uploads_leave(struct uploads *uploads)
{
    struct buffer sessions, list;
    struct reason why;
    enum error error;
    size_t n;

    buffer_init(&sessions, LIST_SIZE_MAX);
    buffer_init(&list, LIST_SIZE_MAX);
    n = leave_all(&uploads->sessions, &sessions);
    n += leave_all(&uploads->finished, &sessions);
    pack_array(&list, 3);
    pack_uint(&list, LIST_VERSION);
    pack_uint(&list, uploads->self);
    pack_array(&list, n);
    buffer_append(&list, buffer_view(&sessions));
    error = buffer_status(&sessions) != OK || buffer_status(&list) != OK
                ? fail(&why, ERROR_TOO_LARGE, "there are too many")
                : OK;
    if (error == OK && n > 0) {
        error = left_write(uploads->blobs, buffer_view(&list), &why);
    }
    if (error != OK) {
        LOG_WARN("unfinished uploads cannot be resumed after the restart: %s", why.text);
    }
    buffer_release(&sessions);
    buffer_release(&list);
}

/* --- loading ---------------------------------------------------------------------------------- */

struct left_session {
    struct bytes uuid, repository, actor, file;
    enum session_state state;
    uint64_t begun_ms, size, as_of_ms;
    struct digest digest;
    bool is_own;
    uint64_t targets[UPLOAD_TARGETS_MAX], holders[HOLDERS_MAX];
    size_t n_targets, n_holders;
};

/* Skips ids after the first most. */
static size_t read_members(struct unpacker *in, uint64_t *out, size_t most)
{
    size_t n = unpack_array(in), kept = 0;

    for (size_t i = 0; i < n && unpack_status(in) == OK; i++) {
        uint64_t id = unpack_uint(in);

        if (kept < most) {
            out[kept++] = id;
        }
    }
    return kept;
}

static bool read_session(struct unpacker *in, struct left_session *out)
{
    uint64_t state;

    *out = (struct left_session){.size = 0};
    unpack_array_of(in, SESSION_FIELDS);
    out->uuid = unpack_string(in, UPLOAD_UUID_SIZE);
    state = unpack_uint(in);
    out->repository = unpack_string(in, TEXT_MAX);
    out->actor = unpack_string(in, TEXT_MAX);
    out->begun_ms = unpack_uint(in);
    out->size = unpack_uint(in);
    unpack_digest(in, &out->digest);
    out->is_own = unpack_bool(in);
    out->file = unpack_string(in, UPLOAD_LEFT_MAX - 1);
    out->n_targets = read_members(in, out->targets, UPLOAD_TARGETS_MAX);
    out->n_holders = read_members(in, out->holders, HOLDERS_MAX);
    out->as_of_ms = unpack_uint(in);
    out->state = (enum session_state)state;
    return unpack_status(in) == OK && out->uuid.size == UPLOAD_UUID_SIZE &&
           out->repository.size > 0 &&
           (state == SESSION_OPEN ||
            ((state == SESSION_STORED || state == SESSION_FINISHED) && out->digest.algorithm != 0));
}

/* NULL: its file has changed. */
static struct upload *return_file(struct uploads *uploads, const struct left_session *left)
{
    char name[UPLOAD_LEFT_MAX];
    struct upload *upload;
    struct reason why;

    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(left->file));
    if (upload_return(uploads->blobs, name, left->size, &upload, &why) != OK) {
        LOG_WARN("upload " BYTES_FMT " cannot be resumed: %s", BYTES_ARG(left->uuid), why.text);
    }
    return upload;
}

static void return_open(struct session *session, const struct left_session *left,
                        struct upload *upload)
{
    if (upload != NULL) {
        upload_discard(session->upload, NULL); /* There is no file. */
        session->upload = upload;
    }
    for (size_t i = 0; i < left->n_targets; i++) {
        struct session_target *target = &session->targets[session->n_targets++];

        *target = (struct session_target){left->targets[i], true, left->size};
        memcpy(target->id.text, session->uuid, sizeof target->id.text);
    }
    session->n_vacant = left->n_targets == 0;
    session_link(session);
    session->is_busy = false;
    session_open_account(session, left->actor);
    session_charge(session, left->size);
    session->told_size = left->size;
}

/* Its content is stored; only the entry in the log, or the answer to the client, is missing. */
static void return_stored(struct session *session, const struct left_session *left)
{
    struct uploads *uploads = session->uploads;

    upload_discard(session->upload, NULL);
    session->upload = NULL;
    session->digest = left->digest;
    session->size = left->size;
    session->as_of_ms = left->as_of_ms;
    session->n_holders = left->n_holders;
    memcpy(session->holders, left->holders, sizeof session->holders);
    session->is_filed = true;
    list_append(&uploads->finished, &session->link);
    uploads->n_finished++;
}

static void return_session(struct uploads *uploads, const struct left_session *left)
{
    struct upload *upload = left->file.size > 0 ? return_file(uploads, left) : NULL;
    char uuid[UPLOAD_UUID_SIZE + 1];
    struct session *session;

    if (upload == NULL && left->state == SESSION_OPEN && left->size > 0) {
        return;
    }
    snprintf(uuid, sizeof uuid, BYTES_FMT, BYTES_ARG(left->uuid));
    session = session_make(uploads, uuid, left->repository, left->actor);
    session->state = left->state;
    session->begun_ms = left->begun_ms;
    session->is_own = left->is_own;
    if (left->state == SESSION_OPEN) {
        return_open(session, left, upload);
    } else {
        return_stored(session, left);
    }
}

static enum error return_all(struct uploads *uploads, struct bytes list)
{
    struct left_session left;
    struct unpacker in;
    size_t n;

    unpack_start(&in, list);
    unpack_array_of(&in, 3);
    if (unpack_uint(&in) != LIST_VERSION || unpack_uint(&in) != uploads->self) {
        return ERROR_UNSUPPORTED; /* From another version, or from before this node joined again. */
    }
    n = unpack_array(&in);
    for (size_t i = 0; i < n && unpack_status(&in) == OK; i++) {
        if (read_session(&in, &left)) {
            return_session(uploads, &left);
        }
    }
    return unpack_end(&in);
}

void uploads_return(struct uploads *uploads)
{
    struct buffer list;
    struct reason why;
    enum error error = left_take(uploads->blobs, LIST_SIZE_MAX, &list, &why);

    if (error == OK && return_all(uploads, buffer_view(&list)) != OK) {
        LOG_WARN(
            "some uploads from before the restart cannot be resumed: their list cannot be read");
    } else if (error == OK && uploads->n > 0) {
        LOG_INFO("unfinished uploads from before the restart that can be resumed: %zu", uploads->n);
    } else if (error != OK && error != ERROR_NOT_FOUND) {
        LOG_WARN("no upload from before the restart can be resumed: %s", why.text);
    }
    if (error != ERROR_NOT_FOUND) {
        left_drop(uploads->blobs);
    }
    buffer_release(&list);
}

/* --- waiting for active uploads --------------------------------------------------------------- */

/* Clients send the next request of an upload at once. A longer pause would let every abandoned
 * upload delay the stop. */
constexpr unsigned NEXT_REQUEST_MS = 2000;

void uploads_await(struct uploads *uploads)
{
    uv_mutex_lock(&uploads->lock);
    uploads->is_inviting = true;
    LIST_FOR_EACH (item, &uploads->sessions) {
        struct session *session = container_of(item, struct session, link);

        session->is_awaited = session->account != NULL;
    }
    uv_mutex_unlock(&uploads->lock);
}

struct awaited_uploads uploads_count_awaited(struct uploads *uploads)
{
    struct awaited_uploads count = {};
    uint64_t now_ms = clock_monotonic_ms();

    uv_mutex_lock(&uploads->lock);
    LIST_FOR_EACH (item, &uploads->sessions) {
        const struct session *session = container_of(item, struct session, link);

        if (session->is_awaited && session->is_busy) {
            count.n_busy++;
        } else if (session->is_awaited && !session->is_cut) {
            count.n_paused += now_ms < session->used_ms + NEXT_REQUEST_MS;
        }
    }
    uv_mutex_unlock(&uploads->lock);
    return count;
}

bool uploads_invite(struct uploads *uploads)
{
    bool is_inviting;

    uv_mutex_lock(&uploads->lock);
    is_inviting = uploads->is_inviting;
    uploads->has_invited |= is_inviting;
    uv_mutex_unlock(&uploads->lock);
    return is_inviting;
}

bool uploads_end_invitation(struct uploads *uploads)
{
    bool has_invited;

    uv_mutex_lock(&uploads->lock);
    uploads->is_inviting = false;
    has_invited = uploads->has_invited;
    uv_mutex_unlock(&uploads->lock);
    return has_invited;
}
