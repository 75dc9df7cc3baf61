#include "cli/drill/repository.h"

#include "base/bytes.h"
#include "base/json.h"
#include "cli/client.h"
#include "cli/drill/drill.h"
#include "cli/drill/http.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "store/catalog/name.h"

#include <stdio.h>

constexpr int REQUEST_MS = 30000;
constexpr int RESOLVED_MAX = 2 * NAME_MAX_SIZE + 1;

/* False only if the stage's "tags" (promotion/policy/stage_tags.h) rule out the drill's. Those end
 * in a random id, so they are no channel, and only the start of a pattern can be compared. */
static bool may_take_canary(const json_t *stage)
{
    const json_t *tags = json_object_get(stage, "tags");
    const char *version = json_member_string(tags, "version");
    size_t fixed, known = strlen(DRILL_TAG_PREFIX);

    if (version == NULL) {
        return json_object_get(tags, "channels") == NULL;
    }
    fixed = strcspn(version, "*");
    return strcmp(version, "any") == 0 ||
           strncmp(version, DRILL_TAG_PREFIX, fixed < known ? fixed : known) == 0;
}

static bool stage_has(const json_t *stages, struct bytes name, const char *repository)
{
    for (size_t i = 0; i < json_array_size(stages); i++) {
        const json_t *stage = json_array_get(stages, i);
        struct repository_pattern pattern;
        struct bytes capture;
        struct reason why;

        if (bytes_equal(json_member_bytes(stage, "name"), name)) {
            return repository_pattern_parse(json_member_bytes(stage, "repos"), &pattern, &why) ==
                       OK &&
                   repository_pattern_match(&pattern, bytes_of_string(repository), &capture);
        }
    }
    return false;
}

static enum error check_pipeline(const json_t *pipeline, const char *repository, struct reason *why)
{
    const json_t *stages = json_object_get(json_object_get(pipeline, "document"), "stages");

    for (size_t i = 0; i < json_array_size(stages); i++) {
        const json_t *stage = json_array_get(stages, i);
        struct bytes name = json_member_bytes(pipeline, "name"),
                     to = json_member_bytes(stage, "name");
        const char *from = stage_document_from(stages, i);

        if (json_object_get(stage, "auto") != NULL && may_take_canary(stage) && from != NULL &&
            stage_has(stages, bytes_of_string(from), repository)) {
            return fail(why, ERROR_UNSUPPORTED,
                        "the pipeline %.*s would automatically promote the drill's test images "
                        "from %s to the stage %.*s: specify a --repository outside that pipeline",
                        BYTES_ARG(name), repository, BYTES_ARG(to));
        }
    }
    return OK;
}

/* *list: the array "name" of GET /api/v1/NAME, which the caller releases. It stays NULL if only
 * administrators may read it, and the user is none. */
static enum error read_list(struct drill_http *http, const char *name, json_t **list,
                            struct reason *why)
{
    char path[64];
    const struct drill_call call = {.method = "GET", .path = path, .timeout_ms = REQUEST_MS};
    struct reason said;
    json_t *body = NULL;
    long status;

    snprintf(path, sizeof path, "/api/v1/%s", name);
    status = drill_http_call(http, &call);
    if (status == 200 && json_parse(buffer_view(&http->body), CLI_REPLY_MAX, &body, NULL) == OK) {
        *list = json_incref(json_object_get(body, name));
        json_decref(body);
    }
    /* 404: a version without this feature. */
    if (json_is_array(*list) || status == 404 ||
        (status == 403 && strcmp(name, "pipelines") != 0)) {
        return OK;
    }
    return fail(why, ERROR_UNAVAILABLE,
                "cannot read the %s to check that nothing is promoted from %s: %s", name,
                http->setup->repository,
                status == 200 ? "the response is not a list" : drill_http_reason(http, &said));
}

/* The repository that a push to name reaches (store/catalog/repositories/resolution.h). */
static void resolve(const char *name, const json_t *virtuals, const json_t *aliases,
                    char out[RESOLVED_MAX])
{
    snprintf(out, RESOLVED_MAX, "%s", name);
    for (size_t i = 0; i < json_array_size(virtuals); i++) {
        const json_t *virtual = json_array_get(virtuals, i);
        const char *prefix = json_member_string(virtual, "name"),
                   *member = json_member_string(virtual, "push");

        if (prefix != NULL && member != NULL && strncmp(name, prefix, strlen(prefix)) == 0 &&
            name[strlen(prefix)] == '/') {
            snprintf(out, RESOLVED_MAX, "%s%s", member, name + strlen(prefix));
        }
    }
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        const json_t *alias = json_array_get(aliases, i);
        const char *repository = json_member_string(alias, "repository");

        if (repository != NULL && bytes_equal_string(json_member_bytes(alias, "name"), out)) {
            snprintf(out, RESOLVED_MAX, "%s", repository);
            return;
        }
    }
}

enum error drill_repository_check(const struct drill_setup *setup, struct reason *why)
{
    json_t *pipelines = NULL, *virtuals = NULL, *aliases = NULL;
    char repository[RESOLVED_MAX];
    struct drill_http http;
    enum error error;

    drill_http_open(&http, setup);
    error = read_list(&http, "pipelines", &pipelines, why);
    if (error == OK && json_array_size(pipelines) > 0) {
        error = read_list(&http, "virtuals", &virtuals, why);
        error = error == OK ? read_list(&http, "aliases", &aliases, why) : error;
    }
    drill_http_close(&http);
    resolve(setup->repository, virtuals, aliases, repository);
    for (size_t i = 0; error == OK && i < json_array_size(pipelines); i++) {
        error = check_pipeline(json_array_get(pipelines, i), repository, why);
    }
    json_decref(pipelines);
    json_decref(virtuals);
    json_decref(aliases);
    return error;
}
