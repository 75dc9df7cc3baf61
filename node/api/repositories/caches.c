#include "node/api/repositories/caches.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/setting.h"
#include "node/http/dry_run.h"
#include "store/catalog/cached/cache_commands.h"
#include "store/catalog/content/caches.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#define PLACE "the cache"

/* --- showing ---------------------------------------------------------------------------------- */

static enum error cache_list(struct api_call *call)
{
    json_t *list = json_array();
    struct quota quota;
    struct bytes glob;
    uint64_t since_ms;

    CACHE_FOR_EACH (glob, since_ms, call->txn) {
        if (catalog_quota(call->txn, glob, &quota) == OK) {
            json_array_append_new(
                list,
                json_pack("{s:o, s:I, s:o, s:I, s:I, s:o}", "repositories", json_of_text(glob),
                          "max_bytes", (json_int_t)quota.max_bytes, "max_tags",
                          quota.max_tags == QUOTA_NONE ? json_null()
                                                       : json_integer((json_int_t)quota.max_tags),
                          "bytes", (json_int_t)quota.used.bytes, "tags",
                          (json_int_t)quota.used.tags, "since", stamp_json(call->txn, since_ms)));
        }
    }
    call->answer = json_pack("{s:o}", "caches", list);
    return OK;
}

static json_t *caches_export(struct catalog_txn *txn)
{
    json_t *list = json_array();
    struct quota quota;
    struct bytes glob;
    uint64_t since_ms;

    CACHE_FOR_EACH (glob, since_ms, txn) {
        if (catalog_quota(txn, glob, &quota) == OK) {
            json_array_append_new(list, json_pack("{s:o, s:I}", "repositories", json_of_text(glob),
                                                  "max_bytes", (json_int_t)quota.max_bytes));
        }
    }
    return list;
}

/* --- changing --------------------------------------------------------------------------------- */

/* Existing repositories that match the pattern of a new cache. */
struct matches {
    size_t n;
    struct bytes first; /* Borrowed from the transaction. */
};

/* taken: those that would become a cache. exempt: those that cannot be one. */
static void find_matches(struct catalog_txn *txn, struct bytes glob, struct matches *taken,
                         struct matches *exempt)
{
    struct write_rules rules = write_rules_of(txn, glob);
    struct bytes repository;
    struct write_rule rule;

    REPOSITORY_FOR_EACH_MATCH (repository, txn, glob) {
        struct matches *matches;

        write_rules_find(&rules, repository, &rule);
        matches = write_rule_allows_cache(&rule) ? taken : exempt;
        if ((matches == exempt || !cache_pattern_matches(txn, repository)) && matches->n++ == 0) {
            matches->first = repository;
        }
    }
    write_rules_release(&rules);
}

/* Set the warning that requires "force", if there is one, and add all warnings to a dry run. */
static void warn_of_matches(struct api_call *call, struct bytes glob, struct reason *warning)
{
    struct matches taken = {.n = 0}, exempt = {.n = 0};
    json_t *warnings = json_array(), *fields = json_pack("{s:o}", "warnings", warnings);

    find_matches(call->txn, glob, &taken, &exempt);
    if (taken.n > 0) {
        reason_set(
            warning,
            "%zu repositor%s there, such as " BYTES_FMT
            ": their images would have only one copy, and would be evicted when the cache is full",
            taken.n, taken.n == 1 ? "y is" : "ies are", BYTES_ARG(taken.first));
        json_array_append_new(warnings, json_string(warning->text));
    }
    if (exempt.n > 0) {
        json_array_append_new(
            warnings, json_sprintf("repositories of pipelines and remotes, such as " BYTES_FMT
                                   ", do not become a cache, but the size limit applies to them",
                                   BYTES_ARG(exempt.first)));
    }
    if (call->exchange != NULL && json_array_size(warnings) > 0) {
        dry_run_add(call->exchange, fields);
    }
    json_decref(fields);
}

static enum error cache_put(struct api_call *call)
{
    struct reason warning = {""};
    struct bytes glob = BYTES_NONE;
    int64_t max_bytes = 0;
    enum error error = setting_check_call(KIND_CACHE, call, PLACE);

    error = error != OK ? error : repositories_read(call, PLACE, &glob);
    error = error != OK ? error
                        : document_size(call->body, PLACE, "max_bytes", 1, &max_bytes, call->why);
    if (error != OK) {
        return error;
    }
    if (glob.size == 0 || max_bytes == 0) {
        return fail(call->why, ERROR_INVALID,
                    "a cache needs repositories (a pattern such as cache/**) and max_bytes");
    }
    if (!catalog_has_cache(call->txn, glob)) {
        warn_of_matches(call, glob, &warning);
    }
    error = json_body_check_force(call, PLACE, &warning, "cache create");
    if (error == OK) {
        command_cache_put(call->command, call->id, call->actor, glob, (uint64_t)max_bytes);
        call->answer = json_pack("{s:o, s:I}", "repositories", json_of_text(glob), "max_bytes",
                                 (json_int_t)max_bytes);
    }
    return error;
}

static enum error cache_delete(struct api_call *call)
{
    struct bytes glob = repositories_named(call);

    if (glob.size == 0 || glob.size > NAME_MAX_SIZE) {
        return fail(call->why, ERROR_INVALID, "specify the pattern: ?repositories=cache/**");
    }
    if (repositories_together(call, "quotas") != NULL) {
        return fail(call->why, ERROR_CONFLICT,
                    "deleting the cache also deletes its quota, but the files have a quota for the "
                    "same repositories: run `caisson cache delete`, then apply the files");
    }
    command_cache_delete(call->command, call->id, call->actor, glob);
    return OK;
}

const struct setting_handler cache_handler = {&form_kinds[KIND_CACHE], caches_export, cache_put,
                                              cache_delete};

const struct route routes_caches[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/caches", ACCESS_AUDIT, .view = cache_list),
    API_ROUTE(HTTP_PUT_, "/api/v1/caches", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &cache_handler, .change = cache_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/caches", ACCESS_ADMIN, .change = cache_delete),
    {},
};
