/* POST /imports, and POST /imports/check, which the command asks before it copies anything. */

#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "node/access/decision.h"
#include "node/access/explain.h"
#include "node/api/operation.h"
#include "node/api/promotion/excerpts.h"
#include "node/core/config.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/hidden_names.h"
#include "node/http/remote_name.h"
#include "promotion/changes/import.h"
#include "promotion/lifecycle/commands.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/reserved_names.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/untagged.h"
#include "store/catalog/level.h"
#include "store/catalog/matching.h"
#include "store/catalog/name.h"
#include "store/catalog/stage_rules.h"

#include <stdio.h>
#include <stdlib.h>

static enum error take_name(const json_t *body, const char *key, struct bytes *out,
                            struct reason *why)
{
    enum error error = document_text(body, "the import", key, out, why);

    return error != OK || repository_name_is_valid(*out)
               ? error
               : fail(why, ERROR_INVALID,
                      "the import needs \"%s\": the name of a repository of this cluster", key);
}

/* --- the import ------------------------------------------------------------------------------- */

/* The caller frees *out in any case. */
static enum error take_untagged(struct api_call *call, struct digest **out, size_t *n)
{
    const json_t *list = json_object_get(call->body, "untagged");
    bool is_valid = list == NULL ||
                    (json_is_array(list) && json_array_size(list) <= IMPORT_UNTAGGED_MAX);

    *n = is_valid ? json_array_size(list) : 0;
    *out = memory_alloc_array(*n + 1, sizeof **out);
    for (size_t i = 0; i < *n && is_valid; i++) {
        is_valid = digest_parse(json_bytes(json_array_get(list, i)), &(*out)[i]) == OK;
    }
    if (!is_valid) {
        return fail(call->why, ERROR_INVALID, "\"untagged\" must be a list of at most %u digests",
                    IMPORT_UNTAGGED_MAX);
    }
    return *n == 0 || catalog_level(call->txn) >= LEVEL_12
               ? OK
               : fail(call->why, ERROR_UNSUPPORTED,
                      "a stage accepts untagged images once all nodes run 0.12: finish the "
                      "upgrade, or skip them with --tagged-only");
}

static void propose(struct api_call *call, const struct import_request *request)
{
    char promotion[PROMOTION_ID_SIZE + 1];

    if (!excerpts_prepare_import(call, request)) {
        promotion_id_make(agreed_stamp_ms(call->worker), promotion);
        command_stage_import(call->command, call->id, call->actor, bytes_of_string(promotion),
                             request);
        call->answer = json_pack("{s:s}", "promotion", promotion);
    }
}

enum error stage_import_post(struct api_call *call)
{
    static const char *const allowed[] = {"from", "repository", "untagged", NULL};
    struct import_request request = {};
    struct digest *untagged = NULL;
    enum error error = api_check_members(call, "the import", allowed);

    error = error != OK ? error : take_name(call->body, "from", &request.source, call->why);
    error = error != OK ? error : take_name(call->body, "repository", &request.target, call->why);
    error = error != OK ? error : take_untagged(call, &untagged, &request.n_untagged);
    if (error == OK) {
        request.source = exchange_repository(call->exchange, request.source);
        request.untagged = untagged;
        propose(call, &request);
    }
    free(untagged);
    return error;
}

/* An import that brings nothing new makes no revision. */
enum error stage_import_answer(struct api_call *call)
{
    enum promotion_kind kind;

    if (promotion_read_kind(call->txn, json_member_bytes(call->answer, "promotion"), &kind) != OK) {
        json_object_clear(call->answer);
        call->status = 200;
    }
    return OK;
}

/* --- the check -------------------------------------------------------------------------------- */

struct check {
    struct api_call *call;
    struct bytes repository;
    struct import_image *images;
    size_t n;
    bool wants_release, is_release, needs_release, needs_vote;
    struct reason refusal; /* Empty: the cluster would take the images. */
};

static bool add_image(struct check *check, const char *tag, const json_t *digest)
{
    struct import_image *image = &check->images[check->n++];

    snprintf(image->tag, sizeof image->tag, "%s", tag);
    return digest_parse(json_bytes(digest), &image->digest) == OK;
}

/* The caller frees check->images in any case. */
static enum error take_images(struct check *check)
{
    json_t *tags = json_object_get(check->call->body, "tags"), *digest;
    json_t *digests = json_object_get(check->call->body, "digests");
    bool is_valid = (tags == NULL || json_is_object(tags)) &&
                    (digests == NULL || json_is_array(digests));
    const char *tag;
    size_t i;

    check->images = memory_alloc_array(json_object_size(tags) + json_array_size(digests) + 1,
                                       sizeof *check->images);
    json_object_foreach(tags, tag, digest)
    {
        is_valid = is_valid && tag_is_valid(bytes_of_string(tag)) && add_image(check, tag, digest);
    }
    json_array_foreach(digests, i, digest)
    {
        is_valid = is_valid && add_image(check, "", digest);
    }
    return is_valid ? OK
                    : fail(check->call->why, ERROR_INVALID,
                           "\"tags\" must map tags to digests, and \"digests\" must list digests");
}

static void judge_push(struct check *check, enum action action, const char *verb)
{
    struct api_call *call = check->call;
    struct access_view access;
    struct decision decision = {.view = &access,
                                .action = action,
                                .repository = check->repository,
                                .now_ms = agreed_time_ms(call->worker)};
    const char *way_out;
    json_t *answer;

    exchange_view_access(call->exchange, call->txn, &access);
    answer = decision_explain(&decision, verb);
    if (!exchange_may_know(call->exchange, check->repository)) {
        names_hide_in(call->exchange, answer);
    }
    way_out = json_member_string(answer, "way_out");
    if (!json_is_true(json_object_get(answer, "allowed"))) {
        reason_set(&check->refusal, "%s%s%s", json_member_string(answer, "because"),
                   way_out != NULL ? ": " : "", way_out != NULL ? way_out : "");
    }
    json_decref(answer);
}

static void judge_pushes(struct check *check)
{
    bool adds = false, moves = false;
    struct tag_record record;

    /* The pushes of digests are for the content of the tags, if there are any. */
    for (size_t i = 0; i < check->n && (i == 0 || check->images[i].tag[0] != '\0'); i++) {
        const struct import_image *image = &check->images[i];
        bool is_moved = image->tag[0] != '\0' &&
                        catalog_tag(check->call->txn, check->repository,
                                    bytes_of_string(image->tag), &record) == OK &&
                        !digest_equal(&record.digest, &image->digest);

        moves |= is_moved;
        adds |= !is_moved;
    }
    if (moves) {
        judge_push(check, ACTION_RETAG, "retag");
    }
    if (adds) {
        judge_push(check, ACTION_ADD, "add");
    }
}

/* A reserved name can be kept, if it gets a stage of its own. */
static void refuse_reserved(struct check *check, const struct stage_rule *stage)
{
    struct bytes start = repository_glob_prefix(stage->pattern), folder = check->repository;
    struct reason keep = {"add a promotion-only stage for it"};

    if (start.size + 1 == stage->pattern.size) { /* Its only wildcard is a final '*'. */
        while (folder.data[folder.size - 1] != '/') {
            folder.size--;
        }
        reason_set(&keep,
                   "apply a copy of that pipeline that has " BYTES_FMT
                   "* in place of * in every stage",
                   BYTES_ARG(bytes_slice(folder, start.size, folder.size)));
    }
    reason_set(&check->refusal,
               "names below " BYTES_FMT " are reserved for the stage " BYTES_FMT
               " of pipeline " BYTES_FMT ". To keep this name, %s, and import with --as-release. "
               "Or choose another name with --map",
               BYTES_ARG(stage->pattern), BYTES_ARG(stage->stage), BYTES_ARG(stage->pipeline),
               keep.text);
}

/* If the name itself takes no pushes, say how to import it. The advice for a push is to promote,
 * which would close the repository to imports. */
static void judge_name(struct check *check, const struct write_rule *rule)
{
    struct catalog_txn *txn = check->call->txn;
    struct stage_rule stage;
    struct reason why;

    if (name_is_reserved(txn, check->repository, &stage)) {
        refuse_reserved(check, &stage);
    } else if (rule->mode == WRITE_PROMOTION_ONLY && rule->stage.size > 0) {
        check->needs_release = import_check_unpromoted(txn, check->repository, &why) == OK;
        if (check->needs_release) {
            reason_set(&why,
                       "it is in the promotion-only stage " BYTES_FMT " of pipeline " BYTES_FMT,
                       BYTES_ARG(rule->stage), BYTES_ARG(rule->pipeline));
        }
        check->refusal = why;
    }
}

static void judge_plain(struct check *check, const struct write_rule *rule)
{
    struct api_call *call = check->call;
    struct bytes name = check->repository;

    check->repository = exchange_repository(call->exchange, name);
    judge_pushes(check);
    if ((check->n == 0 || check->refusal.text[0] != '\0') && bytes_equal(name, check->repository) &&
        exchange_may_in(call->exchange, call->txn, ACTION_PULL | ACTIONS_UPLOAD, name)) {
        judge_name(check, rule);
    }
}

static void judge(struct check *check)
{
    struct api_call *call = check->call;
    struct write_rule rule;
    struct reason why;

    if (check->wants_release &&
        !exchange_may_in(call->exchange, call->txn, ACTION_ADMIN, BYTES_NONE)) {
        check->is_release = true;
        reason_set(&check->refusal, "only an administrator of the cluster may use --as-release");
        return;
    }
    catalog_write_rule(call->txn, check->repository, &rule);
    check->is_release = check->wants_release && rule.mode == WRITE_PROMOTION_ONLY;
    if (!check->is_release) {
        judge_plain(check, &rule);
    } else if (import_check(call->txn, check->repository, check->images, check->n,
                            agreed_time_ms(call->worker), &check->needs_vote, &why) != OK) {
        check->refusal = why;
    }
}

static json_t *check_json(const struct check *check)
{
    const struct api_call *call = check->call;
    uint64_t limit_ms =
        exchange_may_in(call->exchange, call->txn, ACTIONS_UPLOAD, check->repository)
            ? untagged_limit(call->txn, check->repository, NULL)
            : 0;
    char limit[DURATION_TEXT_MAX];

    duration_format(limit_ms, limit);
    return json_pack("{s:b, s:b, s:o, s:b, s:b, s:s?}", "is_release", (int)check->is_release,
                     "needs_release", (int)check->needs_release, "refusal",
                     json_of_text_or_null(bytes_of_string(check->refusal.text)), "needs_vote",
                     (int)check->needs_vote, "allows_sparse",
                     (int)(call->worker->self->config->allow_sparse && !check->is_release),
                     "untagged_limit", limit_ms > 0 ? limit : NULL);
}

enum error import_check_post(struct api_call *call)
{
    static const char *const allowed[] = {"repository", "as_release", "tags", "digests", NULL};
    struct check check = {.call = call};
    enum error error = api_check_members(call, "the import", allowed);

    error = error != OK ? error : take_name(call->body, "repository", &check.repository, call->why);
    error = error != OK ? error
                        : document_bool(call->body, "the import", "as_release",
                                        &check.wants_release, call->why);
    error = error != OK ? error : take_images(&check);
    if (error == OK) {
        judge(&check);
        call->answer = check_json(&check);
    }
    free(check.images);
    return error;
}
