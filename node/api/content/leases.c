/* Leases on running images: they keep the manifest, whatever happens to its tags. */

#include "store/catalog/content/leases.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/access/decision.h"
#include "node/api/content/gc.h"
#include "node/api/content/lease_holders.h"
#include "node/api/image_digest.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/handler/naming.h"
#include "node/http/remote_name.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/lease_holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/untagged_lifetime.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdio.h>

static const char place[] = "the lease";

constexpr unsigned NAMING_MAX =
    500000; /* Manifests and references that the search for a config may read. */

/* Holders are names that anybody can claim. So the action lease alone, which jobs in clusters have,
 * never takes protection away: it neither shortens a lease nor ends one before its time. */
static bool may_end(const struct api_call *call, struct bytes repository)
{
    return exchange_may_in(call->exchange, call->txn, ACTION_PUSH, repository) ||
           exchange_may_in(call->exchange, call->txn, ACTION_APPROVE, repository);
}

static enum error refuse_end(struct api_call *call, struct bytes repository)
{
    return fail(call->why, ERROR_DENIED,
                "releasing or shortening a lease requires permission to push to " BYTES_FMT
                " or to approve for it",
                BYTES_ARG(repository));
}

static json_t *lease_json(const struct lease *lease)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "repository", json_of_text(lease->repository),
                     "digest", json_of_digest(&lease->digest), "holder",
                     json_of_text(lease->holder), "until", json_of_time(lease->until_ms));
}

/* For a lease from LEASE_FOR_EACH. */
static json_t *listed_json(struct catalog_txn *txn, const struct lease *lease)
{
    json_t *json = lease_json(lease);

    json_object_set_new(json, "updated", json_of_time(lease->time_ms));
    if (catalog_lease_accounts(txn, lease).size > 0) {
        json_object_set_new(json, "synced", json_true());
        json_object_set_new(
            json, "overdue",
            json_boolean(lease->until_ms == 0 && catalog_lease_end(txn, lease) != UINT64_MAX));
    }
    return json;
}

/* The name of a position is "DIGEST/HOLDER". */
constexpr int POSITION_MAX = DIGEST_TEXT_MAX + LEASE_HOLDER_MAX;

/* False: the position is malformed. */
static bool lease_of(const struct list_position *position, struct lease *out)
{
    ptrdiff_t slash = bytes_find(position->name, '/');

    *out = (struct lease){.repository = position->repository};
    if (slash < 0) {
        return position->repository.size == 0;
    }
    out->holder = bytes_slice(position->name, (size_t)slash + 1, position->name.size);
    return out->holder.size <= LEASE_HOLDER_MAX &&
           digest_parse(bytes_slice(position->name, 0, (size_t)slash), &out->digest) == OK;
}

static enum error leases_list(struct api_call *call)
{
    struct bytes repository = api_query(call, "repository");
    struct access_view access;
    struct list_page page;
    struct lease after, lease;
    json_t *list;
    enum error error = list_page_begin(call, UINT64_MAX, POSITION_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (!lease_of(&page.after, &after)) {
        return list_page_invalid(call);
    }
    if (repository.size > 0 && !repository_name_is_valid(repository)) {
        return fail(call->why, ERROR_INVALID, "repository must be a valid repository name");
    }
    repository = exchange_repository(call->exchange, repository);
    exchange_view_access(call->exchange, call->txn, &access);
    list = json_array();
    LEASE_FOR_EACH_AFTER(lease, call->txn, repository, &after, agreed_time_ms(call->worker))
    {
        char digest[DIGEST_TEXT_MAX], name[POSITION_MAX + 1];

        if (!access_view_may(&access, ACTION_PULL, lease.repository)) {
            continue;
        }
        digest_format(&lease.digest, digest);
        snprintf(name, sizeof name, "%s/" BYTES_FMT, digest, BYTES_ARG(lease.holder));
        if (!list_page_take(&page,
                            &(struct list_position){0, lease.repository, bytes_of_string(name)})) {
            break;
        }
        json_array_append_new(list, listed_json(call->txn, &lease));
    }
    list_page_end(call, &page, json_pack("{s:o}", "leases", list));
    return OK;
}

/* --- requests --------------------------------------------------------------------------------- */

struct request {
    const char *repository, *digest, *tag, *holder; /* "": not given. */
    uint64_t for_ms;                                /* 0: no end. */
    bool is_sync, is_preview;
};

static enum error read_request(const json_t *body, struct request *out, struct reason *why)
{
    static const char *const allowed[] = {"repository", "digest", "tag",     "holder",
                                          "for",        "sync",   "preview", NULL};
    const char **const texts[] = {&out->repository, &out->digest, &out->tag, &out->holder};
    enum error error = document_check_members(body, place, allowed, NULL, why);

    *out = (struct request){.repository = "", .digest = "", .tag = "", .holder = ""};
    for (size_t i = 0; i < sizeof texts / sizeof texts[0] && error == OK; i++) {
        error = document_string(body, place, allowed[i], texts[i], why);
    }
    error = error != OK ? error : document_bool(body, place, "sync", &out->is_sync, why);
    error = error != OK ? error : document_bool(body, place, "preview", &out->is_preview, why);
    if (error == OK) {
        error = document_duration(body, place, "for", &out->for_ms, why);
        error = error == ERROR_NOT_FOUND ? OK : error;
    }
    if (error == OK && (out->is_sync ? out->for_ms == 0 : out->is_preview || out->tag[0] != '\0')) {
        error = fail(why, ERROR_INVALID, "tag and preview require sync, and sync requires \"for\"");
    }
    return error;
}

/* A runtime knows the image by the name used for the pull, which may be an old name of the
 * repository, or one in a virtual repository. A tag can stand for the digest. */
static enum error lease_check(struct api_call *call, struct lease *lease, struct bytes digest,
                              struct bytes tag)
{
    bool names_image = tag.size > 0 ? digest.size == 0 && tag_is_valid(tag)
                                    : digest_parse(digest, &lease->digest) == OK;

    lease->repository = exchange_repository(call->exchange, lease->repository);
    if (!repository_name_is_valid(lease->repository) || !names_image || lease->holder.size == 0 ||
        lease->holder.size > LEASE_HOLDER_MAX) {
        return fail(call->why, ERROR_INVALID,
                    "a lease needs repository, digest (of a manifest) and holder (who runs it, at "
                    "most %d bytes)",
                    LEASE_HOLDER_MAX);
    }
    return OK;
}

static enum error check_right(struct api_call *call, struct bytes repository)
{
    return exchange_may_in(call->exchange, call->txn, ACTION_LEASE, repository)
               ? OK
               : fail(call->why, ERROR_DENIED,
                      "a lease requires the lease permission on " BYTES_FMT
                      ", or permission to push to it or approve for it",
                      BYTES_ARG(repository));
}

/* --- an image as a runtime names it ----------------------------------------------------------- */

/* Does the repository have the image? The digest of a config becomes that of its newest image. */
static bool find_digest(struct catalog_txn *txn, struct bytes repository, struct digest *digest)
{
    struct naming naming = {.digest = digest, .left = NAMING_MAX};
    struct manifest_record manifest;
    struct digest each, newest = {};
    uint64_t since_ms = 0;

    if (catalog_manifest(txn, repository, digest, &manifest) == OK) {
        return true;
    }
    if (!catalog_is_referred(txn, repository, digest)) {
        return false;
    }
    NAMING_FOR_EACH (each, manifest, txn, repository, &naming) {
        if (manifest.since_ms >= since_ms) {
            newest = each;
            since_ms = manifest.since_ms;
        }
    }
    if (newest.algorithm != 0) {
        *digest = newest;
    }
    return newest.algorithm != 0;
}

/* By digest, a pull gets an image from any member of a virtual repository. True: lease is in the
 * member whose name is now in `member`. */
static bool find_in_members(struct api_call *call, struct bytes named, struct lease *lease,
                            struct buffer *member)
{
    struct virtual_record record;
    struct bytes name;

    if (!virtual_of_repository(call->txn, named, &record, &name)) {
        return false;
    }
    for (size_t i = 0; i < record.n_members; i++) {
        buffer_clear(member);
        virtual_repository(call->txn, &record.members[i], name, member);
        if (buffer_status(member) == OK &&
            exchange_may_in(call->exchange, call->txn, ACTION_LEASE, buffer_view(member)) &&
            find_digest(call->txn, buffer_view(member), &lease->digest)) {
            lease->repository = buffer_view(member);
            return true;
        }
    }
    return false;
}

static bool find_image(struct api_call *call, const struct request *request, struct lease *lease,
                       struct buffer *member)
{
    struct tag_record tag;

    if (request->tag[0] == '\0') {
        return find_digest(call->txn, lease->repository, &lease->digest) ||
               find_in_members(call, bytes_of_string(request->repository), lease, member);
    }
    if (catalog_tag(call->txn, lease->repository, bytes_of_string(request->tag), &tag) != OK) {
        return false;
    }
    lease->digest = tag.digest;
    return true;
}

/* Write only if the lease is missing or half over, or if there is news about its holder, so that
 * frequent runs leave the log alone. */
static void sync_found(struct api_call *call, const struct request *request, struct lease *lease)
{
    const struct lease_sync sync = {lease, request->for_ms,
                                    bytes_equal_string(api_query(call, "finishes"), "true")};
    uint64_t now_ms = lease->until_ms - request->for_ms,
             end_ms = catalog_lease_end(call->txn, lease);
    bool is_due = end_ms <= now_ms + request->for_ms / 2,
         is_live = end_ms > now_ms || catalog_lease_accounts(call->txn, lease).size > 0;

    if (!is_due && end_ms < lease->until_ms) {
        lease->until_ms = end_ms;
    }
    if (!request->is_preview &&
        (is_due || lease_sync_is_news(call->txn, call->actor, &sync, now_ms))) {
        command_lease_sync(call->command, call->id, call->actor, &sync);
    }
    if (!is_due) {
        lease->until_ms = end_ms == UINT64_MAX ? 0 : end_ms;
    }
    call->answer = lease_json(lease);
    json_object_set_new(call->answer, "result",
                        json_string(!is_due   ? "unchanged"
                                    : is_live ? "renewed"
                                              : "taken"));
    if (sync.will_finish) {
        json_object_set_new(call->answer, "started_ms", json_integer((json_int_t)now_ms));
    }
}

static enum error sync_image(struct api_call *call, const struct request *request,
                             struct lease *lease)
{
    struct remote_record remote;
    struct buffer member;
    enum error error = OK;

    buffer_init(&member, NAME_MAX_SIZE);
    if (find_image(call, request, lease, &member)) {
        sync_found(call, request, lease);
    } else if (remote_of_repository(call->txn, lease->repository, &remote)) {
        call->answer = json_pack("{s:s}", "result", "uncached");
    } else {
        error =
            fail(call->why, ERROR_MANIFEST_UNKNOWN, "%s has no such image", request->repository);
    }
    buffer_release(&member);
    return error;
}

/* --- changes ---------------------------------------------------------------------------------- */

static enum error put_exactly(struct api_call *call, const struct lease *lease)
{
    enum error error =
        image_digest_check(call->exchange, call->txn, lease->repository, &lease->digest, call->why);

    if (error != OK) {
        return error;
    }
    if (may_end(call, lease->repository)) {
        command_lease_put(call->command, call->id, call->actor, lease);
    } else if (lease->until_ms == 0 || lease->until_ms >= catalog_lease_end(call->txn, lease)) {
        /* Extending in apply leaves no moment in which a longer lease could be lost. */
        command_lease_extend(call->command, call->id, call->actor, lease);
    } else {
        return refuse_end(call, lease->repository);
    }
    call->answer = lease_json(lease);
    return OK;
}

static enum error lease_put(struct api_call *call)
{
    struct request request;
    struct lease lease;
    enum error error = read_request(call->body, &request, call->why);

    if (error != OK) {
        return error;
    }
    lease = (struct lease){
        .repository = bytes_of_string(request.repository),
        .holder = bytes_of_string(request.holder),
        .until_ms = request.for_ms == 0 ? 0 : agreed_time_ms(call->worker) + request.for_ms};
    error =
        lease_check(call, &lease, bytes_of_string(request.digest), bytes_of_string(request.tag));
    error = error != OK ? error : check_right(call, lease.repository);
    if (error != OK) {
        return error;
    }
    return request.is_sync ? sync_image(call, &request, &lease) : put_exactly(call, &lease);
}

static enum error lease_delete(struct api_call *call)
{
    struct lease lease = {.repository = api_query(call, "repository"),
                          .holder = api_query(call, "holder")};
    enum error error = lease_check(call, &lease, api_query(call, "digest"), BYTES_NONE);

    error = error != OK ? error : check_right(call, lease.repository);
    if (error == OK && !may_end(call, lease.repository)) {
        error = refuse_end(call, lease.repository);
    }
    if (error == OK) {
        command_lease_delete(call->command, call->id, call->actor, &lease);
    }
    return error;
}

const struct route routes_leases[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/leases", ACCESS_LOGIN, .view = leases_list, .is_long = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/leases", ACCESS_LOGIN, .body = API_BODY_JSON, .reads_first = true,
              .change = lease_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/leases", ACCESS_LOGIN, .reads_first = true,
              .change = lease_delete),
    API_ROUTE(HTTP_POST_, "/api/v1/lease-syncs", ACCESS_LOGIN, .body = API_BODY_JSON,
              .change = lease_sync_finish),
    API_ROUTE(HTTP_GET_, "/api/v1/lease-holders", ACCESS_ADMIN, .view = lease_holders_list),
    API_ROUTE(HTTP_DELETE_, "/api/v1/lease-holders", ACCESS_ADMIN, .reads_first = true,
              .change = lease_holder_forget),
    {},
};
