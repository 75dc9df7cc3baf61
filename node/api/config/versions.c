#include "node/api/config/versions.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/json.h"
#include "node/api/config/config_rights.h"
#include "node/api/config/kinds.h"
#include "node/api/config/proposals.h"
#include "node/api/owned.h"
#include "node/api/setting.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/events/webhooks.h"

#include <stdlib.h>

/* A cache's size is the max_bytes of the quota with the same pattern. */
static bool is_limit(const struct form_kind *kind)
{
    return kind == &form_kinds[KIND_QUOTA] || kind == &form_kinds[KIND_CACHE];
}

/* A value that changes with the parts of a setting that its export lacks. */
static json_t *unexported(struct catalog_txn *txn, const struct form_kind *kind, struct bytes name)
{
    struct webhook_record webhook;
    struct quota quota;

    /* A hash of the URL would let an auditor test guesses. */
    if (kind == &form_kinds[KIND_WEBHOOK] && catalog_webhook(txn, name, &webhook) == OK) {
        return json_integer((json_int_t)webhook.revision);
    }
    if (is_limit(kind) && catalog_quota(txn, name, &quota) == OK) {
        return json_pack("[I, I]", (json_int_t)quota.max_bytes, (json_int_t)quota.max_tags);
    }
    return json_null();
}

struct gathering {
    const struct setting_handler *handler;
    json_t *parts; /* By name: a list of all that the version covers. */
};

/* Takes ownership of the part. */
static void add_part(json_t *parts, struct bytes name, json_t *part)
{
    const char *key = name.size > 0 ? (const char *)name.data : "";

    if (json_object_getn(parts, key, name.size) == NULL) {
        json_object_setn_new(parts, key, name.size, json_array());
    }
    json_array_append_new(json_object_getn(parts, key, name.size), part);
}

static void add_proposal(void *data, const struct setting_proposal *proposal)
{
    const struct gathering *gathering = data;

    if (proposal->handler == gathering->handler) {
        add_part(gathering->parts, proposal->name, json_of_digest(&proposal->revision));
    }
}

static json_t *version_of(const json_t *parts)
{
    char *text = json_dumps(parts, JSON_COMPACT | JSON_SORT_KEYS);
    struct digest digest;

    CHECK(text != NULL);
    digest_of(DIGEST_SHA256, bytes_of_string(text), &digest);
    free(text);
    return json_of_digest(&digest);
}

json_t *versions_of_kind(const struct config_rights *rights, const struct setting_handler *handler,
                         uint64_t now_ms)
{
    json_t *list = owned_list(rights->txn, handler, &rights->reader), *versions = json_object();
    struct gathering gathering = {handler, json_object()};
    const char *key;
    json_t *value;
    size_t i;

    json_array_foreach(list, i, value)
    {
        struct bytes name = json_member_bytes(value, form_api_name(handler->kind->fields));

        add_part(gathering.parts, name, json_incref(value));
        add_part(gathering.parts, name, unexported(rights->txn, handler->kind, name));
    }
    proposals_walk(rights, now_ms, add_proposal, &gathering);
    json_object_foreach(gathering.parts, key, value)
    {
        json_object_set_new(versions, key, version_of(value));
    }
    json_decref(gathering.parts);
    json_decref(list);
    return versions;
}

/* --- checking --------------------------------------------------------------------------------- */

struct checking {
    const struct config_rights *rights;
    const json_t *settings;
    uint64_t now_ms;
    struct reason *why;
};

/* A new quota must not resize a cache, nor a new cache a quota. */
static enum error check_shared_limit(const struct checking *checking, const struct form_kind *kind,
                                     struct bytes name)
{
    const json_t *wanted =
        setting_find(kind, json_object_get(checking->settings, kind->list), name, NULL);
    struct catalog_txn *txn = checking->rights->txn;
    struct quota quota;

    if (!is_limit(kind) || !checking->rights->reader.reads_all ||
        json_object_get(wanted, "max_bytes") == NULL || catalog_quota(txn, name, &quota) != OK ||
        quota.max_bytes == QUOTA_NONE) {
        return OK;
    }
    return fail(checking->why, ERROR_CONFLICT,
                "the %s " BYTES_FMT " already limits the size, and a quota and a cache with the "
                "same pattern share that limit: %s",
                catalog_has_cache(txn, name) ? "cache" : "quota", BYTES_ARG(name),
                catalog_has_cache(txn, name) ? "change the size of the cache instead"
                                             : "remove the quota's size limit first");
}

/* current: NULL if there is no such setting. */
static enum error check_one(const struct checking *checking, const struct setting_handler *handler,
                            struct bytes name, const json_t *expected, const json_t *current)
{
    const char *one = form_kind_one(handler->kind);

    if (json_is_string(expected)) {
        return json_equal(expected, current)
                   ? OK
                   : fail(checking->why, ERROR_CONFLICT,
                          "someone else has %s the %s " BYTES_FMT " since you opened it",
                          current != NULL ? "changed" : "deleted", one, BYTES_ARG(name));
    }
    if (!json_is_null(expected)) {
        return fail(checking->why, ERROR_INVALID, "expect: a version must be a string or null");
    }
    if (current == NULL) {
        return check_shared_limit(checking, handler->kind, name);
    }
    if (handler->owned != OWNED_NONE &&
        !owned_exists(checking->rights->txn, handler->owned, name)) {
        return fail(checking->why, ERROR_CONFLICT,
                    "the %s " BYTES_FMT " is already waiting for approval: choose another name",
                    one, BYTES_ARG(name));
    }
    return fail(checking->why, ERROR_CONFLICT,
                "the %s " BYTES_FMT " already exists: choose another name, or change that one", one,
                BYTES_ARG(name));
}

static enum error check_kind(const struct checking *checking, const struct setting_handler *handler,
                             json_t *expected)
{
    json_t *versions = versions_of_kind(checking->rights, handler, checking->now_ms), *version;
    enum error error = OK;
    const char *name;

    json_object_foreach(expected, name, version)
    {
        error = error != OK ? error
                            : check_one(checking, handler, bytes_of_string(name), version,
                                        json_object_get(versions, name));
    }
    json_decref(versions);
    return error;
}

enum error versions_check(const struct config_rights *rights, const json_t *body, uint64_t now_ms,
                          struct reason *why)
{
    const struct checking checking = {rights, json_object_get(body, "settings"), now_ms, why};
    const json_t *expect = json_object_get(body, "expect");
    enum error error = OK;
    size_t n_checked = 0;

    for (size_t i = 0; i < KINDS && error == OK; i++) {
        json_t *expected = json_object_get(expect, form_kinds[i].list);

        if (json_is_object(expected)) {
            error = check_kind(&checking, setting_handlers[i], expected);
            n_checked++;
        }
    }
    if (error == OK && expect != NULL &&
        (!json_is_object(expect) || n_checked < json_object_size(expect))) {
        return fail(why, ERROR_INVALID,
                    "expect must have versions by list and name, such as "
                    "{\"webhooks\": {\"chat\": null}}");
    }
    return error;
}
