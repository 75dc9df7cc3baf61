#include "cli/transfer/target.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/report.h"
#include "cli/transfer/counted.h"
#include "cli/transfer/endpoint.h"
#include "node/http/exchange.h"
#include "node/registry/pushed_at.h"
#include "node/remotes/upstream/reader.h"
#include "store/catalog/bucket/objects.h"

#include <inttypes.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

/* An upload:
 *
 * HEAD --> 200: the blob exists
 * (POST /api/v1/bucket/adopt --> 204: it is in the cluster's bucket)
 * POST ?mount= --> 201: mounted from another repository
 * \-> 202: small blob --> PUT ?digest= with the content
 * large blob --> PATCH with the content --> PUT ?digest=
 *
 * After an interrupted PATCH, GET returns the offset, and another PATCH sends the rest. */

constexpr int PATH_SIZE = 1024;
constexpr size_t URL_MAX = 16 * 1024;
constexpr unsigned TRIES_MAX = 6; /* Attempts without progress. */
constexpr unsigned WAIT_MS = 500;
constexpr uint64_t SMALL_MAX = 8 * 1024 * 1024;
constexpr uint64_t YEAR_10000_MS = 253402300800000; /* RFC 3339 ends here. */
#define STORED "?stored=true"                       /* node/registry/stored.h */
#define ACCEPT                                                                                     \
    "Accept: application/vnd.oci.image.index.v1+json, "                                            \
    "application/vnd.docker.distribution.manifest.list.v2+json, "                                  \
    "application/vnd.oci.image.manifest.v1+json, "                                                 \
    "application/vnd.docker.distribution.manifest.v2+json, "                                       \
    "application/vnd.oci.artifact.manifest.v1+json"

struct target {
    struct endpoint *endpoint;
    bool pretends, adopts, repairs;
    atomic_uint_fast64_t n_adopted, bytes_adopted, n_absent;
};

/* Nothing has begun yet, so a server that is silent fails as fast as in other commands. One that
 * refuses the connection may be starting, and is left to the reader, which tries again. This
 * request also chooses the node. *is_accepted: the server is a registry, and accepts the login. */
static enum error greet(const struct cli_client *client, bool *is_accepted, struct reason *why)
{
    const struct cli_call call = {.method = "GET", .path = "/v2/", .is_quiet = true};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    enum error error = OK;

    if (code == CLI_NO_QUORUM && !reply.is_refused) {
        error = fail(why, ERROR_UNAVAILABLE, "%s", reply.why.text);
    } else if (code == CLI_USAGE) {
        error = fail(why, ERROR_INVALID, "the password cannot be read");
    }
    *is_accepted = reply.status == 200;
    cli_reply_release(&reply);
    return error;
}

enum error target_open(const struct cli_client *client, struct target **out, struct reason *why)
{
    struct target *target = memory_zero(sizeof *target);
    bool is_accepted;
    enum error error = greet(client, &is_accepted, why);

    error = error != OK ? error : endpoint_open(client, &target->endpoint, why);
    /* The reader follows a challenge, and outlasts an election. */
    if (error == OK && !is_accepted) {
        error = reader_pages(endpoint_reader(target->endpoint),
                             &(struct api_ask){.path = "/v2/", .login = API_PLAIN}, NULL, NULL,
                             why);
    }
    if (error != OK) {
        target_close(target);
        return error;
    }
    *out = target;
    return OK;
}

void target_pretend(struct target *target, bool is_on)
{
    target->pretends = is_on;
}

bool target_pretends(const struct target *target)
{
    return target->pretends;
}

struct endpoint *target_endpoint(const struct target *target)
{
    return target->endpoint;
}

void target_close(struct target *target)
{
    if (target != NULL) {
        endpoint_close(target->endpoint);
        free(target);
    }
}

/* --- lost content ----------------------------------------------------------------------------- */

void target_allow_repairs(struct target *target)
{
    target->repairs = true;
}

/* content: the body or the stream of the request. */
static enum error send_repair(struct target *target, const struct digest *digest,
                              const struct endpoint_ask *content, struct reason *why)
{
    char path[PATH_SIZE], text[DIGEST_TEXT_MAX];
    struct endpoint_ask ask = *content;
    struct endpoint_answer answer;
    enum error error;

    digest_format(digest, text);
    snprintf(path, sizeof path, "/api/v1/blobs/%s/repair", text);
    ask.method = "POST";
    ask.path = path;
    ask.headers[0] = "Content-Type: application/octet-stream";
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status != 204) {
        error = endpoint_refused(target->endpoint, &answer, "the repair", why);
        if (answer.status == 400 && strstr(buffer_string(&answer.body), "DIGEST_INVALID") != NULL) {
            error = ERROR_DIGEST;
        }
    }
    endpoint_answer_release(&answer);
    return error;
}

enum error target_repair(struct target *target, const struct digest *digest, uint64_t size,
                         struct source_stream *stream, struct reason *why)
{
    return send_repair(target, digest, &(struct endpoint_ask){.stream = stream, .size = size}, why);
}

/* --- manifests -------------------------------------------------------------------------------- */

enum error target_find(struct target *target, const char *repository, const char *reference,
                       struct target_image *out, struct reason *why)
{
    char path[PATH_SIZE];
    struct endpoint_ask ask = {.method = "HEAD", .path = path, .headers = {ACCEPT}};
    struct endpoint_answer answer;
    enum error error;

    *out = (struct target_image){.is_whole = false};
    snprintf(path, sizeof path, "/v2/%s/manifests/%s" STORED, repository, reference);
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status == 403) { /* Only the answer to a GET has the reason. */
        endpoint_answer_release(&answer);
        ask.method = "GET";
        ask.limit = MANIFEST_SIZE_MAX;
        error = endpoint_ask(target->endpoint, &ask, &answer, why);
    }
    if (error == OK && (answer.status == 200 || answer.status == 206)) {
        *out = (struct target_image){answer.digest, answer.status == 200};
    } else if (error == OK && answer.status != 404) {
        error = endpoint_refused(target->endpoint, &answer, repository, why);
    }
    endpoint_answer_release(&answer);
    return error;
}

enum error target_resolve(struct target *target, const char *repository, const char *reference,
                          struct digest *out, struct reason *why)
{
    struct target_image image;
    enum error error = target_find(target, repository, reference, &image, why);

    *out = image.digest;
    return error == OK && image.digest.algorithm == 0
               ? fail(why, ERROR_NOT_FOUND, "%s has no image %.200s", repository, reference)
               : error;
}

static enum error read_manifest(struct target *target, const char *repository,
                                const struct digest *digest, bool is_hasty, struct buffer *out,
                                struct reason *why)
{
    char path[PATH_SIZE], text[DIGEST_TEXT_MAX];
    const struct endpoint_ask ask = {.method = "GET",
                                     .path = path,
                                     .headers = {ACCEPT},
                                     .limit = MANIFEST_SIZE_MAX,
                                     .is_hasty = is_hasty};
    struct endpoint_answer answer;
    enum error error;

    digest_format(digest, text);
    snprintf(path, sizeof path, "/v2/%s/manifests/%s" STORED, repository, text);
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status != 200) {
        error = endpoint_refused(target->endpoint, &answer, repository, why);
    } else if (error == OK) {
        buffer_append(out, buffer_view(&answer.body));
    }
    endpoint_answer_release(&answer);
    return error;
}

enum error target_manifest(struct target *target, const char *repository,
                           const struct digest *digest, struct buffer *out, struct reason *why)
{
    return read_manifest(target, repository, digest, false, out, why);
}

bool target_can_read(struct target *target, const char *repository, const struct digest *digest,
                     struct buffer *out)
{
    struct reason why;

    return read_manifest(target, repository, digest, true, out, &why) == OK;
}

/* After a refused push by digest: true if the repository names the manifest, and has it again. */
static bool repair_manifest(struct target *target, const char *repository, const char *reference,
                            const struct source_manifest *manifest)
{
    const struct endpoint_ask content = {.body = buffer_view(&manifest->body)};
    struct digest digest;
    struct reason why;

    return target->repairs && digest_parse(bytes_of_string(reference), &digest) == OK &&
           target_resolve(target, repository, reference, &digest, &why) == OK &&
           send_repair(target, &manifest->digest, &content, &why) == OK;
}

enum error target_put_manifest(struct target *target, const char *repository, const char *reference,
                               const struct source_manifest *manifest, const struct digest *expect,
                               struct reason *why)
{
    char path[PATH_SIZE], type[300], condition[DIGEST_TEXT_MAX + 32], digest[DIGEST_TEXT_MAX];
    char when[CLOCK_TEXT_MAX] = PUSHED_UNKNOWN, pushed[CLOCK_TEXT_MAX + 32];
    struct endpoint_ask ask = {.method = "PUT", .path = path, .body = buffer_view(&manifest->body)};
    struct endpoint_answer answer;
    size_t n = 0;
    enum error error;

    if (target->pretends) {
        return OK;
    }
    snprintf(path, sizeof path, "/v2/%s/manifests/%s", repository, reference);
    if (manifest->pushed_ms > 0 && manifest->pushed_ms < YEAR_10000_MS) {
        clock_format(manifest->pushed_ms, when);
    }
    snprintf(pushed, sizeof pushed, PUSHED_HEADER ": %s%s", when,
             manifest->is_restored ? PUSHED_RESTORED : "");
    ask.headers[n++] = pushed;
    if (manifest->media_type[0] != '\0') {
        snprintf(type, sizeof type, "Content-Type: %s", manifest->media_type);
        ask.headers[n++] = type;
    }
    if (expect != NULL && expect->algorithm == 0) {
        ask.headers[n++] = "If-None-Match: *";
    } else if (expect != NULL) {
        digest_format(expect, digest);
        snprintf(condition, sizeof condition, "If-Match: \"%s\"", digest);
        ask.headers[n++] = condition;
    }
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status != 201) {
        error = endpoint_refused(target->endpoint, &answer, repository, why);
    }
    endpoint_answer_release(&answer);
    return error == ERROR_DENIED && repair_manifest(target, repository, reference, manifest)
               ? OK
               : error;
}

void target_remove(struct target *target, const char *repository, const char *reference)
{
    char path[PATH_SIZE];
    const struct endpoint_ask ask = {.method = "DELETE", .path = path};
    struct endpoint_answer answer;
    struct reason why;

    if (target->pretends) {
        return;
    }
    snprintf(path, sizeof path, "/v2/%s/manifests/%s", repository, reference);
    if (endpoint_ask(target->endpoint, &ask, &answer, &why) != OK) {
        cli_note("%s of %s could not be removed: %s", reference, repository, why.text);
    }
    endpoint_answer_release(&answer);
}

/* --- layers that are in the bucket ------------------------------------------------------------ */

enum error target_adopt_layers(struct target *target, struct reason *why)
{
    const struct endpoint_ask ask = {.method = "GET", .path = "/api/v1/bucket"};
    struct endpoint_answer answer;
    enum error error = endpoint_ask(target->endpoint, &ask, &answer, why);

    if (error == OK && answer.status != 200) {
        error = endpoint_refused(target->endpoint, &answer, "--in-place", why);
    }
    endpoint_answer_release(&answer);
    target->adopts = error == OK;
    return error;
}

struct target_adoption target_adopted(const struct target *target)
{
    return (struct target_adoption){target->n_adopted, target->bytes_adopted, target->n_absent};
}

/* ERROR_NOT_FOUND: the blob must be sent. */
static enum error adopt(struct target *target, const struct target_blob *blob, struct reason *why)
{
    char body[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    struct endpoint_ask ask = {.method = "POST",
                               .path = "/api/v1/bucket/adopt",
                               .headers = {"Content-Type: application/json"}};
    struct endpoint_answer answer;
    enum error error;

    if (!target->adopts || blob->size <= OBJECT_SMALL_MAX) {
        return ERROR_NOT_FOUND;
    }
    digest_format(&blob->digest, digest);
    /* A valid name needs no escapes. */
    snprintf(body, sizeof body,
             "{\"repository\": \"%s\", \"digest\": \"%s\", \"size\": %" PRIu64 "}",
             blob->repository, digest, blob->size);
    ask.body = bytes_of_string(body);
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status != 204) {
        error = endpoint_refused(target->endpoint, &answer, "to adopt a layer", why);
    }
    endpoint_answer_release(&answer);
    if (error == OK) {
        target->n_adopted++;
        target->bytes_adopted += blob->size;
    } else if (error == ERROR_NOT_FOUND && target->n_absent++ == 0) {
        /* At once, because a wrong prefix would have all layers copied. */
        cli_note("%s. Such layers are copied; if all are, check the bucket's --adopt-prefix",
                 why->text);
    }
    return error;
}

/* --- blobs ------------------------------------------------------------------------------------ */

/* OK with an empty location: the blob exists. */
static enum error begin(struct target *target, const struct target_blob *blob,
                        struct buffer *location, struct reason *why)
{
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    const struct endpoint_ask ask = {.method = "POST", .path = path};
    struct endpoint_answer answer;
    enum error error;

    digest_format(&blob->digest, digest);
    snprintf(path, sizeof path, "/v2/%s/blobs/uploads/?mount=%s", blob->repository, digest);
    buffer_clear(location);
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (error == OK && answer.status == 202 && answer.location.size > 0) {
        buffer_append(location, buffer_view(&answer.location));
    } else if (error == OK && answer.status != 201) {
        error = endpoint_refused(target->endpoint, &answer, blob->repository, why);
    }
    endpoint_answer_release(&answer);
    return error;
}

static enum error open_blob(const struct target_blob *blob, uint64_t offset,
                            struct source_stream **out, struct reason *why)
{
    enum error error = blob->source->kind->blob(blob->source, blob->source_repository,
                                                &blob->digest, blob->size, offset, out, why);

    if (error == OK && blob->progress != NULL) {
        *out = counted_stream(*out, offset, blob->progress);
    }
    return error;
}

/* Send the rest from *offset on, and update *offset. */
static enum error send_rest(struct target *target, const struct target_blob *blob,
                            struct buffer *location, uint64_t *offset, struct reason *why)
{
    char range[96];
    struct endpoint_ask ask = {.method = "PATCH",
                               .path = buffer_string(location),
                               .headers = {"Content-Type: application/octet-stream", range},
                               .size = blob->size - *offset};
    struct endpoint_answer answer = {};
    struct source_stream *stream;
    enum error error = open_blob(blob, *offset, &stream, why);

    if (error != OK) {
        return error;
    }
    snprintf(range, sizeof range, "Content-Range: %" PRIu64 "-%" PRIu64, *offset, blob->size - 1);
    ask.stream = stream;
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    stream->close(stream);
    if (error == OK && answer.status != 202) {
        error = endpoint_refused(target->endpoint, &answer, blob->repository, why);
        /* The cluster is still writing the bytes of an interrupted request. */
        error = answer.status == 409 || answer.status == 416 ? ERROR_RANGE : error;
    } else if (error == OK) {
        *offset = blob->size;
        if (answer.location.size > 0) {
            buffer_clear(location);
            buffer_append(location, buffer_view(&answer.location));
        }
    }
    endpoint_answer_release(&answer);
    return error;
}

/* Get the offset of an interrupted upload. False: start again. */
static bool find_offset(struct target *target, const struct target_blob *blob,
                        const struct buffer *location, uint64_t *offset)
{
    const struct endpoint_ask ask = {.method = "GET", .path = buffer_string(location)};
    struct endpoint_answer answer;
    struct reason why;
    bool is_there = endpoint_ask(target->endpoint, &ask, &answer, &why) == OK &&
                    answer.status == 204 && answer.range > 0 && answer.range <= blob->size;

    *offset = is_there ? answer.range : 0;
    endpoint_answer_release(&answer);
    return is_there;
}

/* is_whole: send the whole content with the request. */
static enum error finish(struct target *target, const struct target_blob *blob,
                         const struct buffer *location, bool is_whole, struct reason *why)
{
    char digest[DIGEST_TEXT_MAX];
    struct endpoint_ask ask = {
        .method = "PUT", .headers = {"Content-Type: application/octet-stream"}, .size = blob->size};
    struct endpoint_answer answer = {};
    struct buffer url;
    enum error error = OK;

    if (is_whole) {
        error = open_blob(blob, 0, &ask.stream, why);
    }
    if (error != OK) {
        return error;
    }
    digest_format(&blob->digest, digest);
    buffer_init(&url, URL_MAX + 512);
    buffer_print(&url, "%s%sdigest=%s", buffer_string(location),
                 strchr(buffer_string(location), '?') != NULL ? "&" : "?", digest);
    ask.path = buffer_string(&url);
    error = endpoint_ask(target->endpoint, &ask, &answer, why);
    if (ask.stream != NULL) {
        ask.stream->close(ask.stream);
    }
    if (error == OK && answer.status != 201) {
        error = endpoint_refused(target->endpoint, &answer, blob->repository, why);
    }
    endpoint_answer_release(&answer);
    buffer_release(&url);
    return error;
}

/* Is a retry worthwhile? The cluster elects a leader, a connection was cut, or an upload is
 * gone. */
static bool is_short(enum error error)
{
    return error == ERROR_UNAVAILABLE || error == ERROR_RANGE;
}

static bool has_blob(struct target *target, const struct target_blob *blob)
{
    char path[PATH_SIZE], digest[DIGEST_TEXT_MAX];
    const struct endpoint_ask ask = {.method = "HEAD", .path = path};
    struct endpoint_answer answer;
    struct reason why;
    bool is_there;

    digest_format(&blob->digest, digest);
    snprintf(path, sizeof path, "/v2/%s/blobs/%s" STORED, blob->repository, digest);
    is_there = endpoint_ask(target->endpoint, &ask, &answer, &why) == OK && answer.status == 200;
    endpoint_answer_release(&answer);
    return is_there;
}

/* Send the blob in one request. After a failure, start again from the beginning. */
static enum error put_small(struct target *target, const struct target_blob *blob,
                            struct buffer *location, struct reason *why)
{
    enum error error = finish(target, blob, location, true, why);

    for (unsigned tries = 1; is_short(error) && tries < TRIES_MAX; tries++) {
        uv_sleep(WAIT_MS << tries);
        error = begin(target, blob, location, why);
        if (error == OK && location->size > 0) {
            error = finish(target, blob, location, true, why);
        }
    }
    return error;
}

static enum error put_large(struct target *target, const struct target_blob *blob,
                            struct buffer *location, struct reason *why)
{
    uint64_t offset = 0, before;
    unsigned tries = 0;
    enum error error = OK;

    while (error == OK && location->size > 0 && offset < blob->size) {
        before = offset;
        error = send_rest(target, blob, location, &offset, why);
        if (!is_short(error) || ++tries >= TRIES_MAX) {
            continue;
        }
        uv_sleep(WAIT_MS << tries);
        error = OK;
        if (!find_offset(target, blob, location, &offset)) {
            error = begin(target, blob, location, why);
        } else if (offset > before) {
            tries = 0;
        }
    }
    return error == OK && location->size > 0 ? finish(target, blob, location, false, why) : error;
}

/* True if the cluster knows the content, and has no copy of it. */
static bool is_lost(struct target *target, const struct digest *digest)
{
    char path[PATH_SIZE], text[DIGEST_TEXT_MAX];
    const struct endpoint_ask ask = {.method = "GET", .path = path};
    struct endpoint_answer answer;
    json_t *blob = NULL;
    struct reason why;
    bool is_it;

    digest_format(digest, text);
    snprintf(path, sizeof path, "/api/v1/blobs/%s", text);
    is_it = endpoint_ask(target->endpoint, &ask, &answer, &why) == OK && answer.status == 200 &&
            json_parse(buffer_view(&answer.body), answer.body.size, &blob, NULL) == OK &&
            strcmp(cli_text(blob, "state"), "lost") == 0;
    json_decref(blob);
    endpoint_answer_release(&answer);
    return is_it;
}

/* After a refused push. ERROR_DENIED, with the reason unchanged: no repair can replace it. */
static enum error repair_blob(struct target *target, const struct target_blob *blob,
                              struct reason *why)
{
    struct source_stream *stream;
    enum error error;

    if (!is_lost(target, &blob->digest)) {
        return ERROR_DENIED;
    }
    error = open_blob(blob, 0, &stream, why);
    if (error == OK) {
        error = target_repair(target, &blob->digest, blob->size, stream, why);
        stream->close(stream);
    }
    return error;
}

enum error target_put_blob(struct target *target, const struct target_blob *blob, uint64_t *sent,
                           struct reason *why)
{
    struct buffer location;
    enum error error;

    *sent = 0;
    if (has_blob(target, blob)) {
        return OK;
    }
    if (target->pretends) {
        *sent = blob->size;
        return OK;
    }
    error = adopt(target, blob, why);
    if (error != ERROR_NOT_FOUND) {
        return error;
    }
    buffer_init(&location, URL_MAX);
    error = begin(target, blob, &location, why);
    if (error == OK && location.size > 0) {
        *sent = blob->size;
        error = blob->size <= SMALL_MAX ? put_small(target, blob, &location, why)
                                        : put_large(target, blob, &location, why);
    }
    buffer_release(&location);
    if (error == ERROR_DENIED && target->repairs) {
        error = repair_blob(target, blob, why);
        *sent = error == OK ? blob->size : 0;
    }
    /* If the answer to the PUT was lost, the retry finds no upload, but the blob exists. */
    return error == ERROR_NOT_FOUND && has_blob(target, blob) ? OK : error;
}
