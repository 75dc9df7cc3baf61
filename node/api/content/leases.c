/* Leases on running images: they keep the manifest, whatever happens to its tags. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/access/decision.h"
#include "node/api/content/gc.h"
#include "node/api/image_digest.h"
#include "node/api/list_page.h"
#include "node/api/operation.h"
#include "node/core/log_time.h"
#include "node/core/route.h"
#include "node/http/exchange.h"
#include "node/http/handler/naming.h"
#include "node/http/remote_name.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/untagged_lifetime.h"
#include "store/catalog/virtuals/owners.h"
#include "store/catalog/virtuals/virtuals.h"

#include <stdio.h>

static const char place[] = "the lease";

#define NAMING_MAX 500000u /* Manifests and references that the search for a config may read. */

/* Holders are names that anybody can claim. So the action lease alone, which jobs in clusters have,
 * never takes protection away: it neither ends nor shortens a lease. */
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

static json_t *pin_json(const struct pin *pin)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "repository", json_of_text(pin->repository), "digest",
                     json_of_digest(&pin->digest), "holder", json_of_text(pin->holder), "until",
                     json_of_time(pin->until_ms));
}

/* The name of a position is "DIGEST/HOLDER". */
#define POSITION_MAX (DIGEST_TEXT_MAX + PIN_HOLDER_MAX)

/* False: the position is malformed. */
static bool pin_of(const struct list_position *position, struct pin *out)
{
    ptrdiff_t slash = bytes_find(position->name, '/');

    *out = (struct pin){.repository = position->repository};
    if (slash < 0) {
        return position->repository.size == 0;
    }
    out->holder = bytes_slice(position->name, (size_t)slash + 1, position->name.size);
    return out->holder.size <= PIN_HOLDER_MAX &&
           digest_parse(bytes_slice(position->name, 0, (size_t)slash), &out->digest) == OK;
}

static enum error leases_list(struct api_call *call)
{
    struct bytes repository = api_query(call, "repository");
    struct access_view access;
    struct list_page page;
    struct pin after, pin;
    json_t *list;
    enum error error = list_page_begin(call, UINT64_MAX, POSITION_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (!pin_of(&page.after, &after)) {
        return list_page_invalid(call);
    }
    if (repository.size > 0 && !repository_name_is_valid(repository)) {
        return fail(call->why, ERROR_INVALID, "repository must be a valid repository name");
    }
    repository = exchange_repository(call->exchange, repository);
    exchange_view_access(call->exchange, call->txn, &access);
    list = json_array();
    PIN_FOR_EACH_AFTER (pin, call->txn, repository, &after, agreed_time_ms(call->worker)) {
        char digest[DIGEST_TEXT_MAX], name[POSITION_MAX + 1];

        if (!access_view_may(&access, ACTION_PULL, pin.repository)) {
            continue;
        }
        digest_format(&pin.digest, digest);
        snprintf(name, sizeof name, "%s/" BYTES_FMT, digest, BYTES_ARG(pin.holder));
        if (!list_page_take(&page,
                            &(struct list_position){0, pin.repository, bytes_of_string(name)})) {
            break;
        }
        json_array_append_new(list, pin_json(&pin));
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
static enum error pin_check(struct api_call *call, struct pin *pin, struct bytes digest,
                            struct bytes tag)
{
    bool names_image = tag.size > 0 ? digest.size == 0 && tag_is_valid(tag)
                                    : digest_parse(digest, &pin->digest) == OK;

    pin->repository = exchange_repository(call->exchange, pin->repository);
    if (!repository_name_is_valid(pin->repository) || !names_image || pin->holder.size == 0 ||
        pin->holder.size > PIN_HOLDER_MAX) {
        return fail(call->why, ERROR_INVALID,
                    "a lease needs repository, digest (of a manifest) and holder (who runs it, at "
                    "most %d bytes)",
                    PIN_HOLDER_MAX);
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

/* Extending in apply leaves no moment in which a longer lease of somebody else could be lost. */
static void extend(struct api_call *call, const struct pin *pin)
{
    (catalog_level(call->txn) >= LEVEL_GUARANTEES ? command_pin_extend : command_pin_put)(
        call->command, call->id, call->actor, pin);
}

/* --- an image as a runtime names it ----------------------------------------------------------- */

/* Does the repository have the image? The digest of a config becomes that of its newest image. */
static bool find_digest(struct catalog_txn *txn, struct bytes repository, struct digest *digest)
{
    struct naming naming = {.digest = digest, .left = NAMING_MAX};
    struct manifest_record manifest;
    struct digest each, newest = {0};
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

/* By digest, a pull gets an image from any member of a virtual repository. True: pin is in the
 * member whose name is now in `member`. */
static bool find_in_members(struct api_call *call, struct bytes named, struct pin *pin,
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
            find_digest(call->txn, buffer_view(member), &pin->digest)) {
            pin->repository = buffer_view(member);
            return true;
        }
    }
    return false;
}

static bool find_image(struct api_call *call, const struct request *request, struct pin *pin,
                       struct buffer *member)
{
    struct tag_record tag;

    if (request->tag[0] == '\0') {
        return find_digest(call->txn, pin->repository, &pin->digest) ||
               find_in_members(call, bytes_of_string(request->repository), pin, member);
    }
    if (catalog_tag(call->txn, pin->repository, bytes_of_string(request->tag), &tag) != OK) {
        return false;
    }
    pin->digest = tag.digest;
    return true;
}

/* Write only if the lease is missing or half over, so that frequent runs leave the log alone. */
static void sync_found(struct api_call *call, const struct request *request, struct pin *pin)
{
    uint64_t now_ms = pin->until_ms - request->for_ms, end_ms = catalog_pin_end(call->txn, pin);
    const char *result = end_ms > now_ms ? "renewed" : "taken";

    if (end_ms > now_ms + request->for_ms / 2) {
        result = "unchanged";
        pin->until_ms = end_ms == UINT64_MAX ? 0 : end_ms;
    } else if (!request->is_preview) {
        extend(call, pin);
    }
    call->answer = pin_json(pin);
    json_object_set_new(call->answer, "result", json_string(result));
}

static enum error sync_image(struct api_call *call, const struct request *request, struct pin *pin)
{
    struct remote_record remote;
    struct buffer member;
    enum error error = OK;

    buffer_init(&member, NAME_MAX_SIZE);
    if (find_image(call, request, pin, &member)) {
        sync_found(call, request, pin);
    } else if (remote_of_repository(call->txn, pin->repository, &remote)) {
        call->answer = json_pack("{s:s}", "result", "uncached");
    } else {
        error =
            fail(call->why, ERROR_MANIFEST_UNKNOWN, "%s has no such image", request->repository);
    }
    buffer_release(&member);
    return error;
}

/* --- changes ---------------------------------------------------------------------------------- */

static enum error put_exactly(struct api_call *call, const struct pin *pin)
{
    enum error error =
        image_digest_check(call->exchange, call->txn, pin->repository, &pin->digest, call->why);

    if (error != OK) {
        return error;
    }
    if (may_end(call, pin->repository)) {
        command_pin_put(call->command, call->id, call->actor, pin);
    } else if (pin->until_ms == 0 || pin->until_ms >= catalog_pin_end(call->txn, pin)) {
        extend(call, pin);
    } else {
        return refuse_end(call, pin->repository);
    }
    call->answer = pin_json(pin);
    return OK;
}

static enum error lease_put(struct api_call *call)
{
    struct request request;
    struct pin pin;
    enum error error = read_request(call->body, &request, call->why);

    if (error != OK) {
        return error;
    }
    pin = (struct pin){
        .repository = bytes_of_string(request.repository),
        .holder = bytes_of_string(request.holder),
        .until_ms = request.for_ms == 0 ? 0 : agreed_time_ms(call->worker) + request.for_ms};
    error = pin_check(call, &pin, bytes_of_string(request.digest), bytes_of_string(request.tag));
    error = error != OK ? error : check_right(call, pin.repository);
    if (error != OK) {
        return error;
    }
    return request.is_sync ? sync_image(call, &request, &pin) : put_exactly(call, &pin);
}

static enum error lease_delete(struct api_call *call)
{
    struct pin pin = {.repository = api_query(call, "repository"),
                      .holder = api_query(call, "holder")};
    enum error error = pin_check(call, &pin, api_query(call, "digest"), BYTES_NONE);

    error = error != OK ? error : check_right(call, pin.repository);
    if (error == OK && !may_end(call, pin.repository)) {
        error = refuse_end(call, pin.repository);
    }
    if (error == OK) {
        command_pin_delete(call->command, call->id, call->actor, &pin);
    }
    return error;
}

const struct route routes_leases[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/leases", ACCESS_LOGIN, .view = leases_list, .is_long = true),
    API_ROUTE(HTTP_PUT_, "/api/v1/leases", ACCESS_LOGIN, .body = API_BODY_JSON, .reads_first = true,
              .change = lease_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/leases", ACCESS_LOGIN, .reads_first = true,
              .change = lease_delete),
    {0},
};
