#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "node/access/decision.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/api/version_tags.h"
#include "node/http/exchange.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/releases/environment.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>

/* GET /environments/{stage}/lock: the images of a stage by digest, from one view of the state, so
 * that a deployment gets all images of one revision. One image per repository: that of the tag in
 * the query, or of the newest tag. */

#define N_MAX         10000 /* For ?n=. Without it, no image may be left out. */
#define REGISTRY_MAX  255
#define LOCK_SIZE_MAX ((size_t)16 << 20)

enum lock_format { LOCK_JSON, LOCK_ENV, LOCK_KUSTOMIZE, LOCK_HELM };

struct locked {
    struct bytes repository, tag; /* Borrowed from the transaction. */
    /* The text that matches the stage's wildcard, or the last component. */
    struct bytes name;
    struct digest digest;
    uint64_t from_ms;
};

struct lock {
    struct environment_part part;
    enum lock_format format;
    struct bytes wanted; /* A tag; empty: the newest. */
    struct bytes registry;
    bool omits_charts;
    struct locked *images;
    size_t n, capacity;
    uint64_t max;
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

static bool is_chart(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct manifest_record manifest;

    return catalog_manifest(txn, repository, digest, &manifest) == OK &&
           artifact_is_taken_as(&manifest, BYTES_LITERAL("chart")) && !artifact_may_run(&manifest);
}

static void find_images(struct api_call *call, struct lock *lock)
{
    struct bytes repository = BYTES_NONE;
    bool is_visible = false, is_listed = false;
    struct environment_tag tag;

    ENVIRONMENT_FOR_EACH (tag, call->txn, &lock->part) {
        const struct tag_interval *interval = &tag.interval;

        if (!bytes_equal(tag.repository, repository)) {
            repository = tag.repository;
            is_visible = exchange_may(call->exchange, ACTION_PULL, repository);
            is_listed = false;
        }
        if (!is_visible || (lock->wanted.size > 0 && !bytes_equal(lock->wanted, interval->tag)) ||
            (is_listed && lock->images[lock->n - 1].from_ms >= interval->from_ms) ||
            (lock->omits_charts && is_chart(call->txn, repository, &interval->digest))) {
            continue;
        }
        if (!is_listed && lock->n == lock->max) {
            return;
        }
        if (lock->n == lock->capacity) {
            lock->capacity = 2 * lock->capacity + 64;
            lock->images = memory_resize(lock->images, lock->capacity * sizeof *lock->images);
        }
        lock->n += !is_listed;
        is_listed = true;
        lock->images[lock->n - 1] =
            (struct locked){.repository = repository,
                            .tag = interval->tag,
                            .name = short_name(lock->part.stage, repository),
                            .digest = interval->digest,
                            .from_ms = interval->from_ms};
    }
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

    digest_format(&image->digest, digest);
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
                     BYTES_ARG(image->repository), BYTES_ARG(image->tag), digest);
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
                                  json_of_text(image->tag), "digest",
                                  json_of_digest(&image->digest));

        if (has_versions) {
            struct version_choice choice = {.in = {call->txn, &access, image->repository},
                                            .digest = &image->digest};

            version_choice_add(&choice, image->tag);
            json_object_set_new(entry, "version", version_choice_json(&choice));
        }
        json_array_append_new(images, entry);
    }
    return json_pack("{s:s, s:s, s:o, s:I, s:o, s:o}", "pipeline", pipeline->name, "stage",
                     lock->part.stage->name, "revision",
                     revision != ENVIRONMENT_REVISION_UNKNOWN ? json_integer((json_int_t)revision)
                                                              : json_null(),
                     "raft_index", (json_int_t)catalog_txn_index(call->txn), "registry",
                     json_of_text(lock->registry), "images", images);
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
    lock->omits_charts = lock->format == LOCK_HELM || query_is(call->exchange, "charts", "false");
    if (!exchange_query(call->exchange, "registry", 0, &lock->registry)) {
        lock->registry = exchange_header(call->exchange, "Host");
    }
    if (!registry_is_valid(lock->registry)) {
        return fail(call->why, ERROR_INVALID,
                    "registry must be where images are pulled from: a host, and a port");
    }
    lock->wanted = api_query(call, "tag");
    return api_query_uint(call, "n", UINT64_MAX, N_MAX, &lock->max);
}

enum error environment_lock(struct api_call *call)
{
    struct pipeline *pipeline = NULL;
    struct lock lock = {.n = 0};
    enum error error = read_query(call, &lock);

    error = error != OK ? error : query_stage(call, &pipeline, &lock.part.stage);
    if (error == OK && query_instant(call, pipeline, lock.part.stage, &lock.part.instant) != OK) {
        error = ERROR_INVALID; /* Also for an unknown revision. */
    }
    error = error != OK ? error : environment_check_kept(call->txn, &lock.part, call->why);
    if (error == OK) {
        find_images(call, &lock);
        if (lock.format == LOCK_JSON) {
            call->answer = lock_json(call, &lock, pipeline);
        } else {
            error = write_text(call, &lock);
        }
    }
    free(lock.images);
    pipeline_release(pipeline);
    return error;
}
