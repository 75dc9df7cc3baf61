/* How long the collection leaves content alone: the grace period on new blobs, the lifetime of
 * manifests without a tag, and those of the history. One route sets any one; in files, they are
 * three kinds. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/api/content/gc.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/setting.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/table.h"

/* A client can pause for longer between a blob and its manifest. */
constexpr unsigned USUAL_MIN_MS = 10 * 60 * 1000;

/* "30d", or "forever", which is 0. ERROR_NOT_FOUND: the member is missing. */
static enum error read_lifetime(struct api_call *call, const char *place, const char *key,
                                uint64_t *ms)
{
    *ms = 0;
    return bytes_equal_string(json_member_bytes(call->body, key), GC_FOREVER)
               ? OK
               : document_duration(call->body, place, key, ms, call->why);
}

static enum error write_grace(struct api_call *call, const char *place, uint64_t ms)
{
    struct reason warning = {""};
    enum error error;

    if (ms < USUAL_MIN_MS) {
        reason_set(&warning,
                   "with a lease of less than 10m, a push that pauses loses its blobs before "
                   "their manifest arrives: set at least 10m");
    }
    error = json_body_check_force(call, place, &warning, "gc update");
    if (error == OK) {
        command_collection_put(call->command, call->id, call->actor,
                               &(struct collection_setting){.grace_ms = ms});
    }
    return error;
}

static enum error write_lifetime(struct api_call *call, const char *place, struct bytes glob,
                                 uint64_t ms)
{
    struct reason warning = {""};
    enum error error;

    if (ms > 0 && ms < USUAL_MIN_MS) {
        reason_set(&warning,
                   "if untagged manifests are kept for less than 10m, images can be deleted while "
                   "they are pushed or pulled by digest: set at least 10m");
    }
    error = json_body_check_force(call, place, &warning, "gc update");
    if (error == OK) {
        command_untagged_lifetime_put(call->command, call->id, call->actor, glob, ms);
    }
    return error;
}

/* A part that the body does not name keeps its time. */
static enum error write_history(struct api_call *call, const char *place)
{
    struct history_lifetimes change;

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        enum error error = read_lifetime(call, place, history_part_names[i], &change.ms[i]);

        if (error == ERROR_NOT_FOUND) {
            change.ms[i] = HISTORY_UNCHANGED;
        } else if (error != OK) {
            return error;
        }
    }
    command_history_lifetimes_put(call->command, call->id, call->actor, &change);
    return OK;
}

static bool names_any(const json_t *body, const char *const *keys)
{
    while (*keys != NULL && json_object_get(body, *keys) == NULL) {
        keys++;
    }
    return *keys != NULL;
}

static enum error put_history(struct api_call *call, const char *place)
{
    static const char *const others[] = {"lease", "untagged", "repositories", NULL};

    if (names_any(call->body, others)) {
        return fail(call->why, ERROR_INVALID,
                    "audit, tag_history and promotions apply to the whole cluster: set them "
                    "without lease, untagged and repositories");
    }
    call->answer = json_incref(call->body);
    return write_history(call, place);
}

enum error gc_settings_put(struct api_call *call)
{
    static const char *const allowed[] = {"lease",       "untagged",   "repositories", "audit",
                                          "tag_history", "promotions", "force",        NULL};
    static const char place[] = "the garbage collection settings";
    struct bytes glob = BYTES_NONE;
    uint64_t grace_ms = 0, kept_ms;
    enum error untagged, grace, error = api_check_members(call, place, allowed);

    error = error != OK ? error : repositories_read(call, place, &glob);
    if (error != OK) {
        return error;
    }
    if (names_any(call->body, history_part_names)) {
        return put_history(call, place);
    }
    untagged = read_lifetime(call, place, "untagged", &kept_ms);
    grace = document_duration(call->body, place, "lease", &grace_ms, call->why);
    if ((untagged != OK && untagged != ERROR_NOT_FOUND) ||
        (grace != OK && grace != ERROR_NOT_FOUND)) {
        return ERROR_INVALID;
    }
    if ((untagged == OK) == (grace == OK) || (grace == OK && glob.size > 0)) {
        return fail(call->why, ERROR_INVALID,
                    "specify lease (\"1h\", for the whole cluster) or untagged (\"30d\" or "
                    "\"forever\", for the cluster or for repositories such as dev/**), or audit, "
                    "tag_history or promotions (\"365d\" or \"forever\")");
    }
    call->answer = json_incref(call->body);
    return grace == OK ? write_grace(call, place, grace_ms)
                       : write_lifetime(call, place, glob, kept_ms);
}

enum error gc_untagged_delete(struct api_call *call)
{
    struct bytes glob = repositories_named(call);
    enum error error = repositories_check(glob, call->why);

    if (error == OK) {
        command_untagged_lifetime_delete(call->command, call->id, call->actor, glob);
    }
    return error;
}

/* --- files ------------------------------------------------------------------------------------ */

static json_t *exact_json(uint64_t ms)
{
    char text[DURATION_TEXT_MAX];

    duration_format_exact(ms, text);
    return json_string(ms == 0 ? GC_FOREVER : text);
}

static json_t *gc_grace_export(struct catalog_txn *txn)
{
    struct collection_setting setting;

    catalog_collection_setting(txn, &setting);
    return json_pack("[{s:o}]", "lease", exact_json(setting.grace_ms));
}

static enum error gc_grace_put(struct api_call *call)
{
    static const char place[] = "the lease";
    uint64_t ms = 0;
    enum error error = setting_check_call(KIND_GC_GRACE, call, place);

    error = error != OK ? error : document_duration(call->body, place, "lease", &ms, call->why);
    if (error == ERROR_NOT_FOUND) {
        return fail(call->why, ERROR_INVALID, "%s: it must be a duration such as 1h", place);
    }
    return error != OK ? error : write_grace(call, place, ms);
}

static json_t *gc_untagged_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct bytes glob;
    uint64_t kept_ms;

    UNTAGGED_LIFETIME_FOR_EACH (glob, kept_ms, txn) {
        json_t *entry = repositories_entry(glob);

        json_object_set_new(entry, "kept", exact_json(kept_ms));
        json_array_append_new(list, entry);
    }
    return list;
}

/* The entry that applies to all repositories while none is stored; NULL for a pattern. */
static json_t *gc_untagged_default(struct catalog_txn *, struct bytes glob)
{
    return glob.size == 0 ? json_pack("{s:s}", "kept", GC_FOREVER) : NULL;
}

static enum error gc_untagged_put(struct api_call *call)
{
    static const char place[] = "the time for untagged images";
    uint64_t ms = 0;
    enum error error = setting_check_call(KIND_GC_UNTAGGED, call, place);

    error = error != OK ? error : repositories_check(call->name, call->why);
    error = error != OK ? error : read_lifetime(call, place, "kept", &ms);
    if (error == ERROR_NOT_FOUND) {
        return fail(call->why, ERROR_INVALID,
                    "%s: kept must be a duration such as 30d, or " GC_FOREVER, place);
    }
    return error != OK ? error : write_lifetime(call, place, call->name, ms);
}

json_t *gc_history_json(struct history_lifetimes lifetimes)
{
    json_t *object = json_object();

    for (size_t i = 0; i < HISTORY_PARTS; i++) {
        json_object_set_new(object, history_part_names[i], exact_json(lifetimes.ms[i]));
    }
    return object;
}

static json_t *gc_history_export(struct catalog_txn *txn)
{
    return json_pack("[o]", gc_history_json(catalog_history_lifetimes(txn)));
}

static enum error gc_history_put(struct api_call *call)
{
    static const char place[] = "the times for the history";
    enum error error = setting_check_call(KIND_GC_HISTORY, call, place);

    return error != OK ? error : write_history(call, place);
}

const struct setting_handler gc_grace_handler = {&form_kinds[KIND_GC_GRACE], gc_grace_export,
                                                 gc_grace_put};

const struct setting_handler gc_untagged_handler = {
    &form_kinds[KIND_GC_UNTAGGED], gc_untagged_export, gc_untagged_put, gc_untagged_delete,
    .hidden = gc_untagged_default};

const struct setting_handler gc_history_handler = {&form_kinds[KIND_GC_HISTORY], gc_history_export,
                                                   gc_history_put};
