/* Quotas: limits on the bytes and tags of the repositories that a pattern matches. */

#include "store/catalog/content/quota.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/content/settings.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/readable.h"
#include "node/api/setting.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/table.h"

#define PLACE "the quota"
constexpr unsigned IMAGE_MIN = 1024; /* Bytes; real images are hardly smaller. */

/* --- showing ---------------------------------------------------------------------------------- */

static json_t *maximum(uint64_t number)
{
    return number == QUOTA_NONE ? json_null() : json_integer((json_int_t)number);
}

static bool is_used(uint64_t used, uint64_t max, uint64_t percent)
{
    return max != QUOTA_NONE && (max == 0 || (double)used * 100 >= (double)max * (double)percent);
}

static enum error quota_list(struct api_call *call)
{
    struct quota quota;
    struct bytes glob;
    struct settings_viewer viewer;
    uint64_t percent;
    json_t *list;
    enum error error = api_query_uint(call, "used", 0, 100, &percent);

    if (error != OK) {
        return error;
    }
    list = json_array();
    settings_viewer_init(&viewer, call->exchange, call->txn);
    QUOTA_FOR_EACH (glob, quota, call->txn) {
        if ((percent == 0 || is_used(quota.used.bytes, quota.max_bytes, percent) ||
             is_used(quota.used.tags, quota.max_tags, percent)) &&
            setting_is_visible(&viewer, ACTIONS_PUSH, glob)) {
            json_array_append_new(
                list, json_pack("{s:o, s:o, s:o, s:I, s:I, s:b}", "repositories",
                                json_of_text(glob), "max_bytes", maximum(quota.max_bytes),
                                "max_tags", maximum(quota.max_tags), "bytes",
                                (json_int_t)quota.used.bytes, "tags", (json_int_t)quota.used.tags,
                                "is_cache", catalog_has_cache(call->txn, glob)));
        }
    }
    call->answer = json_pack("{s:o, s:b}", "quotas", list, "is_complete", !viewer.is_cut);
    return OK;
}

/* Without the sizes of caches, which are listed with the caches. */
static json_t *quotas_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct quota quota;
    struct bytes glob;

    QUOTA_FOR_EACH (glob, quota, txn) {
        bool is_cache = catalog_has_cache(txn, glob);
        json_t *entry;

        if (is_cache && quota.max_tags == QUOTA_NONE) {
            continue;
        }
        entry = repositories_entry(glob);
        if (!is_cache && quota.max_bytes != QUOTA_NONE) {
            json_object_set_new(entry, "max_bytes", maximum(quota.max_bytes));
        }
        if (quota.max_tags != QUOTA_NONE) {
            json_object_set_new(entry, "max_tags", maximum(quota.max_tags));
        }
        json_array_append_new(list, entry);
    }
    return list;
}

/* --- changing --------------------------------------------------------------------------------- */

/* The present limits may always be set again, or raised. */
static void find_warning(struct catalog_txn *txn, struct bytes glob, const struct quota *quota,
                         struct reason *warning)
{
    struct quota before;

    if (catalog_quota(txn, glob, &before) == OK && quota->max_bytes >= before.max_bytes &&
        quota->max_tags >= before.max_tags) {
        return;
    }
    if (quota->max_bytes < IMAGE_MIN) {
        reason_set(warning,
                   "no image fits into %llu bytes, so every push would be refused: give --bytes a "
                   "unit, such as 500GiB",
                   (unsigned long long)quota->max_bytes);
    } else if (quota->max_tags == 0) {
        reason_set(warning, "with a limit of 0 tags, every push would be refused");
    }
}

/* For files. A cache's size and the max_bytes of its quota are the same limit: take the size from
 * the cache in the files, or else in the cluster. */
static enum error take_cache_size(struct api_call *call, int64_t *max_bytes)
{
    int64_t size = -1;
    struct quota quota;

    /* A bad size is reported with the cache. */
    (void)!document_size(repositories_together(call, "caches"), "", "max_bytes", 0, &size, NULL);
    if (size >= 0 && *max_bytes >= 0 && size != *max_bytes) {
        return fail(call->why, ERROR_INVALID,
                    "a cache for the same repositories has a different max_bytes, and the two "
                    "share one limit: omit max_bytes here");
    }
    if (size < 0 && *max_bytes < 0 && catalog_has_cache(call->txn, call->name) &&
        catalog_quota(call->txn, call->name, &quota) == OK) {
        size = (int64_t)quota.max_bytes;
    }
    *max_bytes = size >= 0 ? size : *max_bytes;
    return OK;
}

static enum error read_quota(struct api_call *call, struct bytes *glob, struct quota *out)
{
    int64_t max_bytes = -1, max_tags = -1;
    enum error error = setting_check_call(KIND_QUOTA, call, PLACE);

    error = error != OK ? error : repositories_read(call, PLACE, glob);
    error = error != OK ? error
                        : document_size(call->body, PLACE, "max_bytes", 0, &max_bytes, call->why);
    error = error != OK
                ? error
                : document_int(call->body, PLACE, "max_tags", 0, INT64_MAX, &max_tags, call->why);
    if (error == OK && (glob->size == 0 || (max_bytes < 0 && max_tags < 0))) {
        error = fail(call->why, ERROR_INVALID,
                     "a quota needs repositories (a pattern such as dev/**) and max_bytes, "
                     "max_tags or both");
    }
    if (error == OK && call->exchange == NULL) {
        error = take_cache_size(call, &max_bytes);
    }
    *out = (struct quota){.max_bytes = max_bytes < 0 ? QUOTA_NONE : (uint64_t)max_bytes,
                          .max_tags = max_tags < 0 ? QUOTA_NONE : (uint64_t)max_tags};
    return error;
}

static enum error quota_put(struct api_call *call)
{
    struct reason warning = {""};
    struct bytes glob = BYTES_NONE;
    struct quota quota;
    enum error error = read_quota(call, &glob, &quota);

    if (error == OK) {
        find_warning(call->txn, glob, &quota, &warning);
        error = json_body_check_force(call, PLACE, &warning,
                                      catalog_quota(call->txn, glob, &(struct quota){}) == OK
                                          ? "quota update"
                                          : "quota create");
    }
    if (error == OK) {
        command_quota_put(call->command, call->id, call->actor, glob, &quota);
        call->answer = json_pack("{s:o, s:o, s:o}", "repositories", json_of_text(glob), "max_bytes",
                                 maximum(quota.max_bytes), "max_tags", maximum(quota.max_tags));
    }
    return error;
}

static enum error quota_delete(struct api_call *call)
{
    struct bytes glob;
    enum error error = repositories_required(call, &glob);

    /* In files, a cache's quota goes with the cache. */
    if (error == OK && (call->exchange != NULL || !catalog_has_cache(call->txn, glob))) {
        command_quota_delete(call->command, call->id, call->actor, glob);
    }
    return error;
}

const struct setting_handler quota_handler = {&form_kinds[KIND_QUOTA], quotas_export, quota_put,
                                              quota_delete};

const struct route routes_quotas[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/quotas", ACCESS_LOGIN, .view = quota_list,
              .is_long = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/quotas", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &quota_handler, .change = quota_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/quotas", ACCESS_ADMIN, .change = quota_delete),
    {},
};
