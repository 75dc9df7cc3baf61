#include "node/access/issuers/preset.h"

#include "base/bytes.h"
#include "promotion/evidence/ci_event.h"

#include <stdio.h>
#include <string.h>

/* Buildkite's tokens name no user, and their build_source is "webhook" for a push and for a pull
 * request alike. CircleCI's name no event. */
static const struct issuer_preset presets[] = {
    {"github",
     "https://token.actions.githubusercontent.com",
     {"repository_owner_id", "enterprise_id"},
     {[FROM_REPOSITORY] = "repository",
      [FROM_REPOSITORY_ID] = "repository_id",
      [FROM_RUN] = "run_id",
      [FROM_COMMIT] = "sha",
      [FROM_REF] = "ref"},
     .starter = "actor_id",
     .event = "event_name"},
    {"gitlab",
     "https://gitlab.com",
     {"project_id", "namespace_id"},
     {[FROM_REPOSITORY] = "project_path",
      [FROM_REPOSITORY_ID] = "project_id",
      [FROM_RUN] = "pipeline_id",
      [FROM_COMMIT] = "sha",
      [FROM_REF] = "ref"},
     .starter = "user_id",
     .event = "pipeline_source"},
    {"kubernetes",
     NULL,
     {"sub", "kubernetes.io.namespace", "kubernetes.io.serviceaccount.uid"},
     {[FROM_RUN] = "kubernetes.io.pod.name"}},
    {"buildkite",
     "https://agent.buildkite.com",
     {"organization_id", "pipeline_id"},
     {[FROM_REPOSITORY] = "pipeline_slug",
      [FROM_REPOSITORY_ID] = "pipeline_id",
      [FROM_RUN] = "build_number",
      [FROM_COMMIT] = "build_commit",
      [FROM_REF] = "build_branch"}},
    {"circleci",
     NULL, /* https://oidc.circleci.com/org/ORGANISATION */
     {"oidc.circleci.com/project-id"},
     {[FROM_REPOSITORY] = "oidc.circleci.com/vcs-origin",
      [FROM_REPOSITORY_ID] = "oidc.circleci.com/project-id",
      [FROM_RUN] = "oidc.circleci.com/workflow-id",
      [FROM_REF] = "oidc.circleci.com/vcs-ref"},
     .starter = "sub", /* org/ID/project/ID/user/ID, which may go on with the source. */
     .starter_after = "/user/"},
    {"google", "https://accounts.google.com", {"sub"}, {NULL}},
    {"entra", NULL, {NULL}, {NULL}},
    {"okta", NULL, {NULL}, {NULL}},
    {"keycloak", NULL, {NULL}, {NULL}},
};

const struct issuer_preset *issuer_preset(struct bytes name)
{
    for (size_t i = 0; i < sizeof presets / sizeof presets[0]; i++) {
        if (bytes_equal_string(name, presets[i].name)) {
            return &presets[i];
        }
    }
    return NULL;
}

const struct issuer_preset *issuer_preset_at(const char *url)
{
    for (size_t i = 0; i < sizeof presets / sizeof presets[0]; i++) {
        if (presets[i].url != NULL && strcmp(presets[i].url, url) == 0) {
            return &presets[i];
        }
    }
    return NULL;
}

void issuer_preset_names(struct buffer *out)
{
    for (size_t i = 0; i < sizeof presets / sizeof presets[0]; i++) {
        buffer_print(out, "%s%s", i > 0 ? ", " : "", presets[i].name);
    }
}

bool issuer_preset_starter(const struct issuer_preset *preset, const json_t *claims,
                           char out[CLAIM_TEXT_MAX])
{
    const char *id;
    size_t size;

    if (preset->starter == NULL || !claim_text(claims, preset->starter, out)) {
        return false;
    }
    if (preset->starter_after == NULL) {
        return true;
    }
    id = strstr(out, preset->starter_after);
    if (id == NULL) {
        return false;
    }
    id += strlen(preset->starter_after);
    size = strcspn(id, "/");
    memmove(out, id, size);
    out[size] = '\0';
    return true;
}

bool issuer_preset_outside_event(const struct issuer_preset *preset, const json_t *claims,
                                 char out[CLAIM_TEXT_MAX])
{
    return preset->event != NULL && claim_text(claims, preset->event, out) &&
           ci_event_cause(out) != CI_EVENT_OF_WRITERS;
}

const json_t *claim_find(const json_t *claims, const char *name)
{
    const json_t *found = json_object_get(claims, name);
    char first[CLAIM_TEXT_MAX];

    for (const char *dot = strchr(name, '.'); found == NULL && dot != NULL;
         dot = strchr(dot + 1, '.')) {
        const json_t *inner;

        snprintf(first, sizeof first, "%.*s", (int)(dot - name), name);
        inner = json_object_get(claims, first);
        if (json_is_object(inner)) {
            found = claim_find(inner, dot + 1);
        }
    }
    return found;
}

bool claim_text(const json_t *claims, const char *name, char out[CLAIM_TEXT_MAX])
{
    const json_t *claim = claim_find(claims, name);
    int size = -1;

    if (json_is_string(claim) && strlen(json_string_value(claim)) == json_string_length(claim)) {
        size = snprintf(out, CLAIM_TEXT_MAX, "%s", json_string_value(claim));
    } else if (json_is_integer(claim)) {
        size = snprintf(out, CLAIM_TEXT_MAX, "%lld", (long long)json_integer_value(claim));
    } else if (json_is_boolean(claim)) {
        size = snprintf(out, CLAIM_TEXT_MAX, "%s", json_is_true(claim) ? "true" : "false");
    }
    return size >= 0 && size < CLAIM_TEXT_MAX;
}
