#include "promotion/record/statuses.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/image_digest.h"
#include "node/api/operation.h"
#include "node/api/promotion/promotion.h"
#include "node/api/readable.h"
#include "node/api/result_visibility.h"
#include "node/core/route.h"
#include "node/http/remote_name.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/name.h"

#include <string.h>
#include <strings.h>

/* Status checks: results that CI reports about a digest. */

struct report {
    struct digest digest;
    struct bytes context, url, description;
    enum status_state state;
    uint64_t ttl_ms;
};

/* Other people click on the URL: only web pages are allowed, no scripts or local files. */
static bool is_web_address(struct bytes url)
{
    const char *text = (const char *)url.data;
    size_t scheme = url.size > 8 && strncasecmp(text, "https://", 8) == 0  ? 8
                    : url.size > 7 && strncasecmp(text, "http://", 7) == 0 ? 7
                                                                           : 0;

    for (size_t i = 0; i < url.size; i++) {
        if (url.data[i] <= ' ' || url.data[i] == 0x7f) {
            return false;
        }
    }
    return scheme > 0 && strchr("/?#", text[scheme]) == NULL;
}

static enum error read_report(const json_t *body, struct report *out, struct reason *why)
{
    static const char *const allowed[] = {"digest",      "context", "state", "url",
                                          "description", "ttl",     NULL};
    static const char place[] = "the report";
    enum error error = document_check_members(body, place, allowed, NULL, why);

    if (error == OK) {
        error = document_text(body, place, "url", &out->url, why);
    }
    if (error == OK) {
        error = document_text(body, place, "description", &out->description, why);
    }
    if (error != OK) {
        return error;
    }
    out->context = json_member_bytes(body, "context");
    if (digest_parse(json_member_bytes(body, "digest"), &out->digest) != OK) {
        return fail(why, ERROR_INVALID, "digest must be \"sha256:\" and 64 hex digits");
    }
    if (!status_context_is_valid(out->context)) {
        return fail(why, ERROR_INVALID,
                    "context must be the check's name: letters, digits and \"._-/ \", at most %d",
                    STATUS_CONTEXT_MAX);
    }
    if (!status_state_parse(json_member_bytes(body, "state"), &out->state)) {
        return fail(why, ERROR_INVALID, "state must be pending, success, failure or error");
    }
    if (out->url.size > STATUS_URL_MAX) {
        return fail(why, ERROR_INVALID, "url must be at most %d bytes", STATUS_URL_MAX);
    }
    if (out->description.size > STATUS_TEXT_MAX) {
        return fail(why, ERROR_INVALID, "description must be at most %d bytes", STATUS_TEXT_MAX);
    }
    if (out->url.size > 0 && !is_web_address(out->url)) {
        return fail(why, ERROR_INVALID,
                    "url must be the address of a web page, such as \"https://ci.example/7\"");
    }
    error = document_duration(body, place, "ttl", &out->ttl_ms, why);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* *out is the full name of the repository in the query, or empty if there is none. */
static enum error read_repository(struct api_call *call, struct bytes *out)
{
    *out = exchange_repository(call->exchange, api_query(call, "repository"));
    return out->size == 0 || repository_name_is_valid(*out)
               ? OK
               : fail(call->why, ERROR_INVALID, "repository must be a name such as dev/web");
}

/* A report under a misspelled name would count nowhere, and a failure would go unnoticed. */
static enum error check_scope(struct api_call *call, const struct result_scope *scope,
                              const struct digest *digest)
{
    struct manifest_record manifest;

    if (result_is_visible(call->exchange, call->txn, scope, digest) &&
        (result_scope_pipeline(scope).size > 0 ||
         catalog_manifest(call->txn, scope->repository, digest, &manifest) == OK)) {
        return OK;
    }
    return fail(call->why, ERROR_MANIFEST_UNKNOWN,
                BYTES_FMT
                " does not have this image, or you may neither pull from it nor push to it",
                BYTES_ARG(scope->repository));
}

static enum error propose_report(struct api_call *call, const struct report *report,
                                 struct bytes repository)
{
    struct result_scope scope = {.renames = 0};
    struct buffer memory = {};
    enum error error = OK;

    if (repository.size > 0) {
        scope = result_scope_of(call->txn, repository, &memory);
        error = check_scope(call, &scope, &report->digest);
    }
    if (error == OK) {
        command_status_put_in(call->command, call->id, call->actor, scope.repository,
                              &report->digest, report->context, report->state, report->url,
                              report->description, report->ttl_ms);
        call->answer = json_pack("{s:o, s:o, s:s}", "digest", json_of_digest(&report->digest),
                                 "context", json_of_text(report->context), "state",
                                 status_state_name(report->state));
        result_show_scope(&scope, call->answer);
    }
    buffer_release(&memory);
    return error;
}

static enum error status_post(struct api_call *call)
{
    struct report report = {};
    struct bytes repository;
    enum error error = read_report(call->body, &report, call->why);

    if (error == OK) {
        error = read_repository(call, &repository);
    }
    if (error != OK) {
        return error;
    }
    if (!digest_is_readable(call->exchange, call->txn, &report.digest)) {
        return fail(call->why, ERROR_MANIFEST_UNKNOWN,
                    "no repository that you may pull from or push to has this digest");
    }
    error = image_digest_check(call->exchange, call->txn, BYTES_NONE, &report.digest, call->why);
    return error != OK ? error : propose_report(call, &report, repository);
}

static enum error statuses_list(struct api_call *call)
{
    struct bytes repository;
    struct digest digest;
    enum error error = read_repository(call, &repository);

    if (error != OK) {
        return error;
    }
    if (digest_parse(api_query(call, "digest"), &digest) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "specify the digest: ?digest=sha256:... with 64 hex digits");
    }
    call->answer =
        json_pack("{s:o, s:o}", "digest", json_of_digest(&digest), "statuses",
                  digest_is_readable(call->exchange, call->txn, &digest)
                      ? result_checks_json(call->exchange, call->txn, &digest, repository)
                      : json_array());
    result_show_platform_checks(call->exchange, call->txn, &digest, repository, call->answer);
    return OK;
}

const struct route routes_statuses[] = {
    API_ROUTE(HTTP_POST_, "/api/v1/statuses", ACCESS_LOGIN, .body = API_BODY_JSON,
              .reads_first = true, .change = status_post, .status = 201),
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/statuses", ACCESS_LOGIN, .view = statuses_list,
              .is_long = true),
    {},
};
