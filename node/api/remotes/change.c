
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/operation.h"
#include "node/api/remotes/remotes.h"
#include "node/api/remotes/settings.h"
#include "node/api/setting.h"
#include "node/http/exchange.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/remote_commands.h"
#include "store/catalog/remotes/remotes.h"

/* The member "reason", for people. */
static enum error take_reason(struct api_call *call, struct bytes *out)
{
    enum error error = document_text(call->body, "the request", "reason", out, call->why);

    if (error == OK && out->size > REMOTE_REASON_MAX) {
        return fail(call->why, ERROR_INVALID, "the reason is longer than %u bytes",
                    REMOTE_REASON_MAX);
    }
    return error;
}

/* --- settings --------------------------------------------------------------------------------- */

enum error remote_put(struct api_call *call)
{
    struct buffer settings;
    enum error error;

    buffer_init(&settings, REMOTE_SETTINGS_SIZE_MAX);
    error = remote_body_read(call->txn, call->name, call->body, &settings, call->why);
    if (error == OK) {
        command_remote_put(call->command, call->id, call->actor, call->name,
                           buffer_view(&settings));
    }
    buffer_release(&settings);
    return error;
}

enum error remote_delete(struct api_call *call)
{
    command_remote_delete(call->command, call->id, call->actor, call->name);
    return OK;
}

static json_t *remotes_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct remote_record remote;

    REMOTE_FOR_EACH (remote, txn) {
        if (!remote.is_ending) {
            json_array_append_new(list, remote_body_write(&remote));
        }
    }
    return list;
}

/* --- freezing --------------------------------------------------------------------------------- */

enum error remote_freeze(struct api_call *call)
{
    static const char *const allowed[] = {"reason", NULL};
    struct bytes reason = BYTES_NONE;
    enum error error = api_check_members(call, "the freeze", allowed);

    error = error != OK ? error : take_reason(call, &reason);
    if (error == OK) {
        command_remote_freeze(call->command, call->id, call->actor, call->name, true, reason);
    }
    return error;
}

enum error remote_thaw(struct api_call *call)
{
    command_remote_freeze(call->command, call->id, call->actor, call->name, false, BYTES_NONE);
    return OK;
}

/* --- blocked digests -------------------------------------------------------------------------- */

static enum error write_drop(struct api_call *call, struct bytes digest, bool is_allowed)
{
    struct remote_drop drop = {.remote = call->name, .is_allowed = is_allowed};
    enum error error;

    if (digest_parse(digest, &drop.digest) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "the digest must be sha256: and 64 lower-case hex digits");
    }
    error = take_reason(call, &drop.why);
    if (error == OK) {
        command_remote_drop(call->command, call->id, call->actor, &drop);
    }
    return error;
}

enum error remote_block(struct api_call *call)
{
    static const char *const allowed[] = {"digest", "reason", NULL};
    enum error error = api_check_members(call, "the drop", allowed);

    return error != OK ? error : write_drop(call, json_member_bytes(call->body, "digest"), false);
}

enum error remote_unblock(struct api_call *call)
{
    return write_drop(call, exchange_parameter(call->exchange, "digest"), true);
}

const struct setting_handler remote_handler = {&form_kinds[KIND_REMOTE], remotes_export, remote_put,
                                               remote_delete, .has_more = remote_delete_has_more};
