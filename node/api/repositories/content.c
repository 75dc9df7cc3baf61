#include "node/api/repositories/repositories.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/api/operation.h"
#include "node/core/config.h"
#include "node/core/deletion_time.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "promotion/retention/deletion.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/manifest_commands.h"
#include "store/catalog/repositories/removal.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>

/* Setting and deleting tags, images and repositories. The routes have the access classes of /v2,
 * so names are resolved as for a push, and the same commands judge the change. */

/* A request deletes for this long; its caller then asks again. */
constexpr unsigned REMOVAL_MS = 3000;

/* --- tags ------------------------------------------------------------------------------------- */

static enum error check_tag(struct api_call *call, struct bytes tag)
{
    return tag_is_valid(tag)
               ? OK
               : fail(call->why, ERROR_INVALID, "tag must be a valid tag, such as 1.0");
}

static enum error read_digest(struct api_call *call, const char *key, struct bytes text,
                              struct digest *out)
{
    return digest_parse(text, out) == OK
               ? OK
               : fail(call->why, ERROR_INVALID, "%s must be \"sha256:\" and 64 hex digits", key);
}

/* A push of the manifest that the repository has. It names no holders: those in the log count. */
static void write_push(struct api_call *call, const struct manifest_record *manifest,
                       struct manifest_put *put)
{
    struct reference *references, reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        put->n_references++;
    }
    references = memory_alloc_array(put->n_references + 1, sizeof *references);
    put->n_references = 0;
    REFERENCE_FOR_EACH (reference, manifest) {
        references[put->n_references++] = reference;
    }
    put->references = references;
    put->size = manifest->size;
    put->media_type = manifest->media_type;
    put->artifact_type = manifest->artifact_type;
    put->annotations = manifest->annotations;
    put->subject = manifest->subject;
    put->as_of_ms = catalog_last_stamp(call->txn);
    put->allow_missing = call->worker->self->config->allow_sparse;
    command_manifest_put(call->command, call->id, call->actor, put);
    put->references = NULL;
    free(references);
}

static enum error read_tagging(struct api_call *call, struct manifest_put *put)
{
    static const char *const allowed[] = {"tag", "digest", "replaces", NULL};
    enum error error = api_check_members(call, "the tag", allowed);

    error = error != OK ? error : check_tag(call, put->tags[0]);
    if (error == OK) {
        error = read_digest(call, "digest", json_member_bytes(call->body, "digest"), &put->digest);
    }
    if (error == OK && json_object_get(call->body, "replaces") != NULL) {
        put->condition = CONDITION_MATCH;
        error = read_digest(call, "replaces", json_member_bytes(call->body, "replaces"),
                            &put->expected);
    }
    return error;
}

/* The condition makes sure that the right which is checked here is the one that the effect needs.
 * A push would prove that its sender has the manifest; here the right to pull stands for that. */
static enum error tag_put(struct api_call *call)
{
    const struct bytes tag = json_member_bytes(call->body, "tag");
    struct manifest_put put = {
        .repository = call->name, .tags = &tag, .n_tags = 1, .condition = CONDITION_ABSENT};
    enum error error = read_tagging(call, &put);
    unsigned action = put.condition == CONDITION_MATCH ? ACTION_RETAG : ACTION_ADD;
    struct manifest_record manifest;

    if (error == OK) {
        error = exchange_check_action(call->exchange, action, call->name, call->why);
    }
    if (error == OK) {
        error = exchange_check_action(call->exchange, ACTION_PULL, call->name, call->why);
    }
    if (error != OK) {
        return error;
    }
    if (catalog_manifest(call->txn, call->name, &put.digest, &manifest) != OK) {
        return fail(call->why, ERROR_MANIFEST_UNKNOWN,
                    BYTES_FMT " does not have this image, and a tag can only point to an image in "
                              "its own repository: push or promote the image there",
                    BYTES_ARG(call->name));
    }
    write_push(call, &manifest, &put);
    call->answer = json_pack("{s:o, s:o, s:o}", "repository", json_of_text(call->name), "tag",
                             json_of_text(tag), "digest", json_of_digest(&put.digest));
    return OK;
}

static enum error tag_delete(struct api_call *call)
{
    struct bytes tag = api_query(call, "tag"), text = api_query(call, "digest");
    struct digest expected = {};
    enum error error = check_tag(call, tag);

    if (error == OK && text.data != NULL) {
        error = read_digest(call, "digest", text, &expected);
    }
    if (error == OK) {
        command_tag_delete(call->command, call->id, call->actor, call->name, tag, &expected);
    }
    return error;
}

/* --- images and repositories ------------------------------------------------------------------ */

struct deletion_request {
    uint64_t since_ms; /* In the log's time: nothing was deleted before. */
    uint64_t until_ms; /* Monotonic. */
    struct removal_result sum;
};

static json_t *deletion_json(const struct api_call *call)
{
    const struct deletion_request *deletion = call->state;
    uint64_t until_ms =
        catalog_level(call->txn) >= LEVEL_12 ? agreed_time_ms(call->worker) + UNDO_PERIOD_MS : 0;

    return json_pack("{s:o, s:I, s:I, s:o, s:o, s:b}", "repository", json_of_text(call->name),
                     "tags", (json_int_t)deletion->sum.tags, "manifests",
                     (json_int_t)deletion->sum.manifests, "since",
                     stamp_json(call->txn, deletion->since_ms), "until", json_of_time(until_ms),
                     "is_done", (int)deletion->sum.is_done);
}

/* Delete the image only if nothing uses it. Apply checks its tags, leases and indexes again. */
static enum error unused_delete(struct api_call *call, const struct digest *digest)
{
    struct deletion_request *request = call->state;
    struct deletion question = {.txn = call->txn,
                                .deleter = DELETER_UNTAGGED,
                                .now_ms = deletion_time_preview_ms(call->worker),
                                .ignores_limit = true};
    uint64_t untagged_ms = untagged_since(call->txn, call->name, digest);

    request->since_ms = catalog_last_stamp(call->txn) + 1;
    request->sum = (struct removal_result){.is_done = true};
    if (untagged_ms != 0 &&
        deletion_decide(&question, call->name, BYTES_NONE, digest, NULL).reason ==
            KEEP_REASON_NONE) {
        request->sum.manifests = 1;
        command_manifest_delete_untagged(call->command, call->id, call->actor, call->name, digest,
                                         untagged_ms);
    }
    deletion_release(&question);
    call->answer = deletion_json(call);
    return OK;
}

static enum error image_delete(struct api_call *call)
{
    struct deletion_request *deletion = call->state;
    struct digest digest;
    enum error error = read_digest(call, "digest", api_query(call, "digest"), &digest);

    if (error != OK) {
        return error;
    }
    if (api_query(call, "only").size > 0) {
        if (!bytes_equal_string(api_query(call, "only"), "unused")) {
            return fail(call->why, ERROR_INVALID, "only must be unused");
        }
        return unused_delete(call, &digest);
    }
    if (call->result == NULL) {
        deletion->since_ms = catalog_last_stamp(call->txn) + 1;
        deletion->sum = (struct removal_result){
            catalog_count_tags(call->txn, call->name, &digest, SIZE_MAX), 1, true};
    }
    command_manifest_delete(call->command, call->id, call->actor, call->name, &digest);
    call->answer = deletion_json(call);
    return OK;
}

static enum error repository_delete(struct api_call *call)
{
    struct deletion_request *deletion = call->state;
    struct removal_result last = {.is_done = false};
    bool is_searching;

    if (call->result == NULL) {
        deletion->since_ms = catalog_last_stamp(call->txn) + 1;
        deletion->until_ms = clock_monotonic_ms() + REMOVAL_MS;
    } else if (removal_result_read(call->result->body, &last) != OK) {
        return fail(call->why, ERROR_INVALID, "the result of repository.delete does not decode");
    }
    deletion->sum.tags += last.tags;
    deletion->sum.manifests += last.manifests;
    deletion->sum.is_done = last.is_done;
    /* The next request begins at the first manifest again, so none ends in a search. */
    is_searching = last.tags + last.manifests == 0 && last.next.algorithm != 0;
    call->has_more = !last.is_done && (call->result == NULL || is_searching ||
                                       clock_monotonic_ms() < deletion->until_ms);
    if (call->has_more) {
        command_repository_delete(call->command, call->id, call->actor, call->name, &last.next);
    }
    call->answer = deletion_json(call);
    return OK;
}

/* The command's own reason tells how to get an image in. */
static enum error deletion_refused(struct api_call *call, const struct command_result *result)
{
    if (result->error != ERROR_PROMOTION_ONLY) {
        return result->error;
    }
    return fail(
        call->why, result->error,
        "repository " BYTES_FMT
        " is promotion-only, so you cannot delete from it directly: use `caisson stage rollback` "
        "to undo a release, or `caisson retention create --stage` to remove old releases",
        BYTES_ARG(call->name));
}

static enum error image_refused(struct api_call *call, const struct command_result *result)
{
    /* An unused image has come into use, so it stays. */
    if (api_query(call, "only").size > 0 &&
        (result->error == ERROR_CONFLICT || result->error == ERROR_BUSY)) {
        json_object_set_new(call->answer, "manifests", json_integer(0));
        return OK;
    }
    return deletion_refused(call, result);
}

/* Deletions wait for all members, as on /v2: pulls by digest are answered without a quorum. */
const struct route routes_repository_content[] = {
    API_ROUTE(HTTP_PUT_, "/api/v1/repositories/{name}/tags", ACCESS_PUSH, .body = API_BODY_JSON,
              .reads_first = true, .change = tag_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/repositories/{name}/tags", ACCESS_DELETE, .reads_first = true,
              .change = tag_delete, .refused = deletion_refused, .waits_for_all = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/repositories/{name}/images", ACCESS_DELETE,
              .state_size = sizeof(struct deletion_request), .reads_first = true,
              .change = image_delete, .refused = image_refused,
              .has_more = manifest_delete_has_more, .waits_for_all = true,
              .as_conflict = ERROR_BUSY),
    API_ROUTE(HTTP_DELETE_, "/api/v1/repositories/{name}/content", ACCESS_DELETE,
              .state_size = sizeof(struct deletion_request), .reads_first = true,
              .change = repository_delete, .refused = deletion_refused, .waits_for_all = true),
    {},
};
