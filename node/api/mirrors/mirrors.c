#include "node/api/mirrors/mirrors.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/mirrors/settings.h"
#include "node/api/operation.h"
#include "node/api/setting.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "promotion/holds/followed_holds.h"
#include "promotion/views/view.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/level.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/known_settings.h"
#include "store/catalog/remotes/mirror_settings.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* --- showing ---------------------------------------------------------------------------------- */

struct showing {
    struct catalog_txn *txn;
    struct mirror_progress progress[MIRRORS_MAX]; /* The progress of all mirrors, by name. */
    size_t n;
    uint64_t now_ms;
};

/* The caller frees it. */
static struct showing *showing_create(const struct api_call *call)
{
    struct showing *showing = memory_zero(sizeof *showing);

    showing->txn = call->txn;
    showing->now_ms = agreed_stamp_ms(call->worker);
    showing->n = catalog_mirror_progress(call->txn, showing->progress, MIRRORS_MAX);
    return showing;
}

/* The state of its remote that keeps the mirror from looking for news; NULL: none. */
static const char *cause_of_wait(struct catalog_txn *txn, const struct mirror_record *mirror)
{
    const struct remote_settings *of_remote;
    struct mirror_settings settings;
    struct remote_record remote;
    const char *cause = NULL;
    struct reason why;

    if (mirror_settings_read(mirror->settings, &settings, &why) != OK) {
        return NULL;
    }
    if (catalog_remote(txn, settings.remote, &remote) == OK) {
        of_remote = known_settings(remote.settings, NULL);
        cause = remote.frozen_ms > 0                         ? "frozen"
                : of_remote != NULL && of_remote->is_offline ? "offline"
                                                             : NULL;
    }
    mirror_settings_release(&settings);
    return cause;
}

static json_t *state_json(struct showing *showing, const struct mirror_record *mirror)
{
    const struct mirror_progress *progress;
    struct bytes name = mirror->name;
    struct mirror_state state;
    size_t i = 0;

    while (i < showing->n && !bytes_equal_string(name, showing->progress[i].name)) {
        i++;
    }
    if (i == showing->n) {
        return json_object();
    }
    progress = &showing->progress[i];
    catalog_mirror_state(showing->txn, name, &state);
    return json_pack("{s:I, s:I, s:I, s:b, s:o, s:I, s:I, s:s*}", "repositories",
                     (json_int_t)progress->repositories, "tags", (json_int_t)progress->tags,
                     "failed", (json_int_t)progress->failed, "is_empty", (int)progress->is_empty,
                     "complete", stamp_json(showing->txn, progress->good_ms), "lag_seconds",
                     (json_int_t)mirror_lag_s(progress, showing->now_ms), "pulls",
                     (json_int_t)state.pulls, "waits", cause_of_wait(showing->txn, mirror));
}

static json_t *mirror_json(struct showing *showing, const struct mirror_record *mirror)
{
    json_t *object = mirror_body_write(showing->txn, mirror);

    json_object_set_new(object, "state", state_json(showing, mirror));
    return object;
}

static enum error mirror_show(struct api_call *call)
{
    struct mirror_record mirror;
    struct showing *showing;

    if (catalog_mirror(call->txn, call->name, &mirror) != OK) {
        return api_not_found(call, "mirror", "mirror");
    }
    showing = showing_create(call);
    call->answer = mirror_json(showing, &mirror);
    free(showing);
    return OK;
}

static enum error mirror_list(struct api_call *call)
{
    struct showing *showing = showing_create(call);
    json_t *list = json_array();
    struct mirror_record mirror;

    MIRROR_FOR_EACH (mirror, call->txn) {
        json_array_append_new(list, mirror_json(showing, &mirror));
    }
    free(showing);
    call->answer = json_pack("{s:o}", "mirrors", list);
    return OK;
}

static json_t *mirrors_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct mirror_record mirror;

    MIRROR_FOR_EACH (mirror, txn) {
        json_array_append_new(list, mirror_body_write(txn, &mirror));
    }
    return list;
}

/* --- status ----------------------------------------------------------------------------------- */

static json_t *sync_json(struct catalog_txn *txn, const struct mirrored *record)
{
    return json_pack(
        "{s:o, s:I, s:I, s:o, s:o, s:o}", "repository",
        bytes_equal_string(record->repository, MIRROR_LIST) ? json_null()
                                                            : json_of_text(record->repository),
        "tags", (json_int_t)mirrored_tags_count(record), "images", (json_int_t)record->images,
        "time", stamp_json(txn, record->synced_ms), "complete", stamp_json(txn, record->good_ms),
        "trouble", json_of_text_or_null(record->trouble));
}

static enum error mirror_status(struct api_call *call)
{
    json_t *syncs, *quarantines;
    struct mirror_record mirror;
    struct showing *showing;
    struct mirrored record;
    struct hold hold;

    if (catalog_mirror(call->txn, call->name, &mirror) != OK) {
        return api_not_found(call, "mirror", "mirror");
    }
    showing = showing_create(call);
    syncs = json_array();
    MIRRORED_FOR_EACH (record, call->txn) {
        if (bytes_equal(record.mirror, call->name)) {
            json_array_append_new(syncs, sync_json(call->txn, &record));
        }
    }
    quarantines = json_array();
    HOLD_FOR_EACH (hold, call->txn, showing->now_ms) {
        if (hold_is_of_mirror(&hold, call->name)) {
            json_array_append_new(quarantines, view_hold(call->txn, &hold));
        }
    }
    call->answer = json_pack("{s:o, s:o, s:o, s:o}", "mirror", json_of_text(call->name), "state",
                             state_json(showing, &mirror), "looks", syncs, "quarantines",
                             quarantines);
    free(showing);
    return OK;
}

/* --- changing --------------------------------------------------------------------------------- */

json_t *mirrors_with_remotes(struct catalog_txn *txn, const json_t *settings)
{
    const json_t *mirrors = json_object_get(settings, "mirrors");
    json_t *all = json_copy((json_t *)(uintptr_t)settings), *remotes = json_array();
    const struct api_call files = {.together = settings};

    (void)json_array_extend(remotes, json_object_get(settings, "remotes"));
    for (size_t i = 0; i < json_array_size(mirrors) && i < MIRRORS_MAX; i++) {
        const json_t *mirror = json_array_get(mirrors, i);
        struct bytes name = json_member_bytes(mirror, "name");
        json_t *remote = NULL;
        struct reason unused; /* mirror_put() reports it. */

        if (name.size > 0 && json_member_bytes(mirror, "follow").size > 0 &&
            api_in_same_files(&files, "remotes", name) == NULL &&
            mirror_followed_remote(txn, name, mirror, &remote, &unused) == OK) {
            json_array_append(remotes, remote);
            json_object_set(all, "remotes", remotes);
        }
        json_decref(remote);
    }
    json_decref(remotes);
    return all;
}

/* A mirror that follows a cluster has a remote of its own. For files, mirrors_with_remotes() has
 * added it; a request makes it first, in place of the mirror's command. */
static enum error put_remote_first(struct api_call *call, const struct mirror_body *body)
{
    enum error error;

    if (call->exchange == NULL) {
        return api_in_same_files(call, "remotes", call->name) != NULL
                   ? OK
                   : fail(call->why, ERROR_INVALID, "there are more than %u mirrors",
                          (unsigned)MIRRORS_MAX);
    }
    /* No remote for a mirror that some members do not support. */
    error = catalog_may_propose(call->worker->catalog, buffer_view(call->command), call->why);
    buffer_clear(call->command);
    command_remote_put(call->command, call->id, call->actor, call->name,
                       buffer_view(&body->remote));
    call->has_more = true;
    return error;
}

static enum error mirror_put(struct api_call *call)
{
    const json_t *remote =
        api_in_same_files(call, "remotes", json_member_bytes(call->body, "remote"));
    struct mirror_body body;
    enum error error =
        mirror_body_read(call->txn, call->name, call->body, remote, &body, call->why);

    if (error == OK) {
        command_mirror_put(call->command, call->id, call->actor, call->name,
                           buffer_view(&body.settings));
    }
    if (error == OK && body.remote.size > 0 && call->result == NULL) {
        error = put_remote_first(call, &body);
    }
    mirror_body_release(&body);
    return error;
}

static enum error mirror_delete(struct api_call *call)
{
    command_mirror_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

static enum error mirror_run(struct api_call *call)
{
    command_mirror_run(call->command, call->id, call->actor, call->name);
    return OK;
}

const struct setting_handler mirror_handler = {&form_kinds[KIND_MIRROR], mirrors_export, mirror_put,
                                               mirror_delete};

const struct route routes_mirrors[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/mirrors", ACCESS_AUDIT, .view = mirror_list),
    API_ROUTE(HTTP_GET_, "/api/v1/mirrors/{mirror}", ACCESS_AUDIT, .view = mirror_show),
    API_ROUTE(HTTP_PUT_, "/api/v1/mirrors/{mirror}", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &mirror_handler, .change = mirror_put, .waits_for_all = true,
              .view = mirror_show),
    API_ROUTE(HTTP_DELETE_, "/api/v1/mirrors/{mirror}", ACCESS_ADMIN, .change = mirror_delete,
              .waits_for_all = true),
    API_ROUTE(HTTP_POST_, "/api/v1/mirrors/{mirror}/run", ACCESS_ADMIN, .change = mirror_run,
              .waits_for_all = true),
    API_ROUTE(HTTP_GET_, "/api/v1/mirrors/{mirror}/status", ACCESS_AUDIT, .view = mirror_status,
              .is_long = true),
    {},
};
