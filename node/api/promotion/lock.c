#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/lockfile.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"

#include <stdlib.h>

/* GET /environments/{stage}/lock: the images of a stage by digest, from one view of the state, so
 * that a deployment gets all images of one revision. It has one image for each repository
 * (promotion/releases/lockfile.h). */

constexpr int N_MAX = 10000;    /* For ?n=. Without it, no image may be left out. */
constexpr size_t NAMED_MAX = 4; /* Further services in a refusal. */
constexpr int REGISTRY_MAX = 255;
constexpr size_t LOCK_SIZE_MAX = 16 << 20;

enum lock_format { LOCK_JSON, LOCK_ENV, LOCK_KUSTOMIZE, LOCK_HELM };

struct locked {
    struct bytes repository; /* Borrowed from the transaction. */
    /* The text that matches the stage's wildcard, or the last component. */
    struct bytes name;
    struct lockfile_choice choice;
};

struct lock {
    struct environment_part part;
    enum lock_format format;
    struct lockfile_rules rules;
    struct bytes registry;
    struct locked *images;
    size_t n, capacity;
    uint64_t max;
    bool lists_quarantined; /* For readers of the past, to which today's quarantines do not belong.
                             */
    json_t *problems;       /* The services that cannot be pinned, as the API shows them. */
};

static struct bytes short_name(const struct stage *stage, struct bytes repository)
{
    struct bytes capture = BYTES_NONE;
    size_t i = repository.size;

    if (repository_pattern_match(&stage->repos, repository, &capture) && capture.size > 0) {
        return capture;
    }
    while (i > 0 && repository.data[i - 1] != '/') {
        i--;
    }
    return bytes_slice(repository, i, repository.size);
}

static void add_problem(struct lock *lock, struct bytes repository, enum lockfile_outcome outcome,
                        const struct lockfile_choice *choice)
{
    static const char *const codes[] = {[LOCKFILE_NO_TAG] = "NO_TAG",
                                        [LOCKFILE_WITHDRAWN] = "WITHDRAWN",
                                        [LOCKFILE_QUARANTINED] = "QUARANTINED"};
    struct bytes tag = lock->rules.tag;
    json_t *message;

    if (outcome == LOCKFILE_NO_TAG) {
        tag = tag.size > 0 ? tag : bytes_of_string(lock->part.stage->channel);
        message = json_sprintf(BYTES_FMT " has no tag " BYTES_FMT
                                         ": promote a release with --tag " BYTES_FMT
                                         ", or add --partial",
                               BYTES_ARG(repository), BYTES_ARG(tag), BYTES_ARG(tag));
    } else if (outcome == LOCKFILE_QUARANTINED) {
        message = json_sprintf(BYTES_FMT ":" BYTES_FMT
                                         " is in quarantine: roll it back, or promote a fix",
                               BYTES_ARG(repository), BYTES_ARG(choice->tag));
    } else if (tag.size > 0) {
        message = json_sprintf(
            BYTES_FMT ":" BYTES_FMT " is withdrawn: promote another release with --tag " BYTES_FMT
                      ", or add --partial",
            BYTES_ARG(repository), BYTES_ARG(tag), BYTES_ARG(tag));
    } else {
        message = json_sprintf(
            BYTES_FMT " has no release that is not withdrawn: promote one, add --partial, or "
                      "retire the service with caisson image withdraw " BYTES_FMT " --delete-tags",
            BYTES_ARG(repository), BYTES_ARG(repository));
    }
    json_array_append_new(lock->problems,
                          json_pack("{s:o, s:s, s:o}", "repository", json_of_text(repository),
                                    "code", codes[outcome], "message", message));
}

static void find_images(struct api_call *call, struct lock *lock)
{
    struct environment_part part = lock->part;
    struct bytes repository = environment_next_repository(call->txn, &lock->part, BYTES_NONE);

    for (; repository.size > 0 && lock->n < lock->max;
         repository = environment_next_repository(call->txn, &lock->part, repository)) {
        struct locked image = {repository, short_name(part.stage, repository)};
        enum lockfile_outcome outcome;

        part.only = repository;
        outcome = exchange_may(call->exchange, ACTION_PULL, repository)
                      ? lockfile_choose(call->txn, &part, &lock->rules, &image.choice)
                      : LOCKFILE_OMITTED;
        if (outcome == LOCKFILE_PINNED ||
            (outcome == LOCKFILE_QUARANTINED && lock->lists_quarantined)) {
            lock->images = array_grow(lock->images, lock->n, &lock->capacity, sizeof *lock->images);
            lock->images[lock->n++] = image;
        } else if (outcome != LOCKFILE_OMITTED) {
            add_problem(lock, repository, outcome, &image.choice);
        }
    }
}

/* A service that is missing from a lockfile would be deployed without a digest. */
static enum error check_complete(struct api_call *call, const struct lock *lock)
{
    size_t n = json_array_size(lock->problems);
    struct buffer others;
    enum error error;

    if (n == 0 || query_is(call->exchange, "partial", "true")) {
        return OK;
    }
    buffer_init(&others, (NAMED_MAX + 1) * (size_t)(NAME_MAX_SIZE + 2));
    for (size_t i = 1; i < n && i <= NAMED_MAX; i++) {
        buffer_print(&others, ", %s",
                     json_member_string(json_array_get(lock->problems, i), "repository"));
    }
    error = fail(call->why, ERROR_CONFLICT, "the lockfile cannot pin %s%s%s, because %s",
                 json_member_string(json_array_get(lock->problems, 0), "repository"),
                 buffer_string(&others), n > NAMED_MAX + 1 ? " and others" : "",
                 json_member_string(json_array_get(lock->problems, 0), "message"));
    buffer_release(&others);
    return error;
}

static void write_env_name(struct buffer *out, struct bytes name)
{
    size_t i;

    if (name.data[0] >= '0' && name.data[0] <= '9') {
        buffer_append_byte(out, '_');
    }
    for (i = 0; i < name.size; i++) {
        uint8_t c = name.data[i];

        if (c >= 'a' && c <= 'z') {
            c = (uint8_t)(c - 'a' + 'A');
        }
        buffer_append_byte(out, (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9') ? c : '_');
    }
}

/* Names, tags and digests contain no characters that are special to YAML or a shell within double
 * quotes. */
static void write_image(struct buffer *out, const struct lock *lock, const struct locked *image)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&image->choice.digest, digest);
    if (lock->format == LOCK_ENV) {
        write_env_name(out, image->name);
        buffer_print(out, "_IMAGE=\"%.*s/%.*s@%s\"\n", BYTES_ARG(lock->registry),
                     BYTES_ARG(image->repository), digest);
    } else if (lock->format == LOCK_KUSTOMIZE) {
        buffer_print(out, "- name: \"%.*s\"\n  newName: \"%.*s/%.*s\"\n  digest: \"%s\"\n",
                     BYTES_ARG(image->name), BYTES_ARG(lock->registry),
                     BYTES_ARG(image->repository), digest);
    } else {
        buffer_print(out,
                     "  \"%.*s\":\n    repository: \"%.*s/%.*s\"\n    tag: \"%.*s\"\n"
                     "    digest: \"%s\"\n",
                     BYTES_ARG(image->name), BYTES_ARG(lock->registry),
                     BYTES_ARG(image->repository), BYTES_ARG(image->choice.tag), digest);
    }
}

static enum error write_text(struct api_call *call, const struct lock *lock)
{
    struct buffer *out = &call->content;

    call->content_type = lock->format == LOCK_ENV ? "text/plain; charset=utf-8"
                                                  : "application/yaml";
    buffer_init(out, LOCK_SIZE_MAX);
    if (lock->format != LOCK_ENV) {
        buffer_print(out, "images:%s\n",
                     lock->n > 0                      ? ""
                     : lock->format == LOCK_KUSTOMIZE ? " []"
                                                      : " {}");
    }
    for (size_t i = 0; i < lock->n; i++) {
        write_image(out, lock, &lock->images[i]);
    }
    return buffer_status(out) == OK ? OK : ERROR_TOO_LARGE;
}

/* Adds "since" and "by", and the "promotion" with its "approvers" if the history has it. */
static void add_arrival(struct api_call *call, const struct lockfile_choice *choice, json_t *entry)
{
    struct promotion promotion;
    json_t *approvers;

    json_object_update_new(entry,
                           json_pack("{s:o, s:o}", "since", stamp_json(call->txn, choice->since_ms),
                                     "by", json_of_text(choice->actor)));
    if (promotion_load(call->txn, choice->promotion, &promotion) != OK) {
        return;
    }
    approvers = json_array();
    for (size_t i = 0; i < promotion.n_approvals; i++) {
        const struct approval *approval = &promotion.approvals[i];

        if (approval->is_approval && digest_equal(&approval->plan_hash, &promotion.plan_hash)) {
            json_array_append_new(approvers, json_of_text(approval->actor));
        }
    }
    json_object_update_new(entry, json_pack("{s:o, s:o}", "promotion", json_of_text(promotion.id),
                                            "approvers", approvers));
    promotion_destroy(&promotion);
}

static json_t *lock_json(struct api_call *call, const struct lock *lock,
                         const struct pipeline *pipeline)
{
    uint64_t revision =
        environment_revision(call->txn, pipeline, lock->part.stage, &lock->part.instant);
    /* Only on request: later tags may change them, unlike the rest of an earlier lock. */
    bool has_versions = query_is(call->exchange, "versions", "true");
    json_t *images = json_array();
    struct access_view access;
    size_t i;

    exchange_view_access(call->exchange, call->txn, &access);
    for (i = 0; i < lock->n; i++) {
        const struct locked *image = &lock->images[i];
        json_t *entry = json_pack("{s:o, s:o, s:o, s:o}", "name", json_of_text(image->name),
                                  "repository", json_of_text(image->repository), "tag",
                                  json_of_text(image->choice.tag), "digest",
                                  json_of_digest(&image->choice.digest));

        if (has_versions) {
            struct version_choice choice = {.in = {call->txn, &access, image->repository},
                                            .digest = &image->choice.digest};

            version_choice_add(&choice, image->choice.tag);
            json_object_set_new(entry, "version", version_choice_json(&choice));
            add_arrival(call, &image->choice, entry);
        }
        json_array_append_new(images, entry);
    }
    return json_pack(
        "{s:s, s:s, s:o, s:I, s:o, s:o, s:b, s:b, s:O}", "pipeline", pipeline->name, "stage",
        lock->part.stage->name, "revision",
        revision != ENVIRONMENT_REVISION_UNKNOWN ? json_integer((json_int_t)revision) : json_null(),
        "raft_index", (json_int_t)catalog_txn_index(call->txn), "registry",
        json_of_text(lock->registry), "images", images, "leading", (int)(lock->rules.tag.size == 0),
        "is_complete", (int)(json_array_size(lock->problems) == 0), "warnings", lock->problems);
}

/* The cluster's address: host, host:port, or with a path. */
static bool registry_is_valid(struct bytes text)
{
    size_t i;

    for (i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];
        bool is_word = (c >= 'a' && c <= 'z') || (c >= 'A' && c <= 'Z') || (c >= '0' && c <= '9');

        if (!is_word && (c == '\0' || strchr(".:-[]_/", c) == NULL)) {
            return false;
        }
    }
    return text.size > 0 && text.size <= REGISTRY_MAX;
}

static enum error read_query(struct api_call *call, struct lock *lock)
{
    static const char *const formats[] = {"json", "env", "kustomize", "helm"};
    struct bytes value;
    size_t i = 0;

    if (exchange_query(call->exchange, "format", 0, &value)) {
        while (i <= LOCK_HELM && !bytes_equal_string(value, formats[i])) {
            i++;
        }
    }
    if (i > LOCK_HELM) {
        return fail(call->why, ERROR_INVALID, "format must be json, env, kustomize or helm");
    }
    lock->format = (enum lock_format)i;
    /* The Helm format is a file of values for a chart, which is not one of its own images. */
    lock->rules.omits_charts = lock->format == LOCK_HELM ||
                               query_is(call->exchange, "charts", "false");
    if (!exchange_query(call->exchange, "registry", 0, &lock->registry)) {
        lock->registry = exchange_header(call->exchange, "Host");
    }
    if (!registry_is_valid(lock->registry)) {
        return fail(call->why, ERROR_INVALID,
                    "registry must be where images are pulled from: a host, and a port");
    }
    lock->lists_quarantined = query_is(call->exchange, "quarantined", "true");
    lock->rules.tag = api_query(call, "tag");
    lock->rules.now_ms = agreed_time_ms(call->worker);
    return api_query_uint(call, "n", UINT64_MAX, N_MAX, &lock->max);
}

enum error environment_lock(struct api_call *call)
{
    struct pipeline *pipeline = NULL;
    struct lock lock = {.problems = json_array()};
    enum error error = read_query(call, &lock);

    error = error != OK ? error : query_stage(call, &pipeline, &lock.part.stage);
    error = error != OK ? error
                        : query_instant(call, pipeline, lock.part.stage, &lock.part.instant);
    /* Clients name the index of their last answer, and the present is much cheaper to read. */
    lock.part.instant.is_now |= lock.part.instant.time_ms == 0 &&
                                lock.part.instant.index >= catalog_txn_index(call->txn);
    error = error != OK ? error : environment_check_kept(call->txn, &lock.part, call->why);
    if (error == OK) {
        find_images(call, &lock);
        error = check_complete(call, &lock);
    }
    if (error == OK) {
        if (lock.format == LOCK_JSON) {
            call->answer = lock_json(call, &lock, pipeline);
        } else {
            error = write_text(call, &lock);
        }
    }
    json_decref(lock.problems);
    free(lock.images);
    pipeline_release(pipeline);
    return error;
}
