#include "promotion/pipelines/pipeline_parse.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/name.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_override.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/policy/stage_tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

#include <stdio.h>

static bool has_gate(const struct stage *stage, const char *id)
{
    size_t i;

    for (i = 0; i < stage->n_gates; i++) {
        if (strcmp(stage->gates[i].id, id) == 0) {
            return true;
        }
    }
    return false;
}

static size_t count_webhooks(const struct gate *gate, const char *id)
{
    size_t n = strcmp(gate_type_name(gate), "webhook") == 0 && strcmp(gate->id, id) == 0, i;

    for (i = 0; i < gate->n_parts; i++) {
        n += count_webhooks(&gate->parts[i], id);
    }
    return n;
}

/* True if the last gate, or a part of it, is a webhook whose id another one has. Answers are stored
 * by the gate's id, and one webhook's answer must not count for another. */
static bool repeats_webhook(const struct stage *stage, const struct gate *last)
{
    size_t i, k, n;

    for (k = 0; k <= last->n_parts; k++) {
        const char *id = k == 0 ? last->id : last->parts[k - 1].id;

        for (n = 0, i = 0; &stage->gates[i] <= last; i++) {
            n += count_webhooks(&stage->gates[i], id);
        }
        if (n > 1) {
            return true;
        }
    }
    return false;
}

static enum error stage_gates(const json_t *gates, const struct pipeline *pipeline,
                              struct stage *out, struct reason *why)
{
    char place[PIPELINE_NAME_MAX + 16];

    if (gates == NULL) {
        return OK;
    }
    if (!json_is_array(gates) || json_array_size(gates) > GATES_MAX) {
        return fail(why, ERROR_INVALID, "stage %s: gates must be a list of at most %d", out->name,
                    GATES_MAX);
    }
    snprintf(place, sizeof place, "stage %s", out->name);
    for (; out->n_gates < json_array_size(gates); out->n_gates++) {
        struct gate *gate = &out->gates[out->n_gates];
        enum error error = gate_parse(json_array_get(gates, out->n_gates), place,
                                      pipeline->document, pipeline->level, gate, why);

        if (error != OK) {
            return error;
        }
        if (has_gate(out, gate->id)) {
            gate_release(gate);
            return fail(why, ERROR_INVALID, "stage %s has two gates with the id %s", out->name,
                        gate->id);
        }
        if (repeats_webhook(out, gate)) {
            error = fail(why, ERROR_INVALID,
                         "stage %s, gate %s: two webhooks have the same id, so the response of one "
                         "would apply to both",
                         out->name, gate->id);
            gate_release(gate);
            return error;
        }
    }
    return OK;
}

/* Parse {"gates": [id, ...]}, the gates for rollbacks or for later attachments. The list may be
 * empty. */
static enum error stage_some_gates(const json_t *object, const char *key, const struct stage *stage,
                                   const json_t **out, struct reason *why)
{
    static const char *const allowed[] = {"gates", NULL};
    char place[PIPELINE_NAME_MAX + 32];
    enum error error;
    size_t i;

    if (object == NULL) {
        return OK;
    }
    snprintf(place, sizeof place, "stage %s, %s", stage->name, key);
    error = document_check_members(object, place, allowed, NULL, why);
    if (error != OK) {
        return error;
    }
    *out = json_object_get(object, "gates");
    if (!json_is_array(*out)) {
        return fail(why, ERROR_INVALID, "%s: gates must be a list of ids, which may be empty",
                    place);
    }
    for (i = 0; i < json_array_size(*out); i++) {
        const char *id = json_string_value(json_array_get(*out, i));

        if (id == NULL || !has_gate(stage, id)) {
            return fail(why, ERROR_INVALID, "%s: the stage has no gate \"%.64s\"", place,
                        id != NULL ? id : "");
        }
    }
    return OK;
}

static enum error stage_automatic(const json_t *value, struct stage *out, struct reason *why)
{
    if (value != NULL &&
        !(json_is_string(value) && strcmp(json_string_value(value), "newest") == 0)) {
        return fail(why, ERROR_INVALID,
                    "stage %s: auto must be newest; omit it to turn off automatic promotions",
                    out->name);
    }
    out->is_automatic = value != NULL;
    return OK;
}

static enum error stage_late_referrers(const json_t *object, struct stage *out, struct reason *why)
{
    static const char *const rules[] = {"reevaluate", "include", NULL};
    char place[PIPELINE_NAME_MAX + 16];
    size_t rule = 0;
    enum error error;

    snprintf(place, sizeof place, "stage %s", out->name);
    error = document_choice(object, place, "lateReferrers", rules, &rule, why);
    out->includes_late = rule == 1;
    return error;
}

static enum error stage_write_mode(const json_t *object, const struct pipeline *pipeline,
                                   struct stage *out, struct reason *why)
{
    const json_t *stages = json_object_get(pipeline->document, "stages");
    const char *mode = stage_document_write(stages, (size_t)(out - pipeline->stages));

    if (json_object_get(object, "write") == NULL && pipeline->level < LEVEL_12) {
        return fail(why, ERROR_INVALID,
                    "stage %s: write can be omitted only after all nodes are upgraded: set it to "
                    "open, promotion-only or remote",
                    out->name);
    }
    out->is_promotion_only = mode != NULL && strcmp(mode, "promotion-only") == 0;
    out->is_remote = mode != NULL && strcmp(mode, "remote") == 0;
    if (!out->is_promotion_only && !out->is_remote && (mode == NULL || strcmp(mode, "open") != 0)) {
        return fail(why, ERROR_INVALID, "stage %s: write must be open, promotion-only or remote",
                    out->name);
    }
    return OK;
}

static enum error stage_receipts(const json_t *value, struct stage *out, struct reason *why)
{
    if (value == NULL) {
        return OK;
    }
    if (!repository_name_is_valid(json_bytes(value))) {
        return fail(why, ERROR_INVALID,
                    "stage %s: receipts must be the name of one repository, such as "
                    "receipts/shop/prod",
                    out->name);
    }
    if (!out->is_promotion_only) {
        return fail(why, ERROR_INVALID,
                    "stage %s has receipts, but images can enter it without a promotion: set write "
                    "to promotion-only",
                    out->name);
    }
    out->receipts = json_bytes(value);
    return OK;
}

/* All members but the name and the repositories. */
static enum error stage_rules(const json_t *object, const struct pipeline *pipeline,
                              struct stage *out, struct reason *why)
{
    enum error error = stage_write_mode(object, pipeline, out, why);

    if (error == OK) {
        error = stage_receipts(json_object_get(object, "receipts"), out, why);
    }
    if (error == OK) {
        error = stage_gates(json_object_get(object, "gates"), pipeline, out, why);
    }
    if (error == OK) {
        error = stage_some_gates(json_object_get(object, "rollback"), "rollback", out,
                                 &out->rollback_gates, why);
    }
    if (error == OK) {
        error =
            stage_some_gates(json_object_get(object, "sync"), "sync", out, &out->sync_gates, why);
    }
    if (error == OK) {
        error = stage_automatic(json_object_get(object, "auto"), out, why);
    }
    if (error == OK) {
        error = stage_late_referrers(object, out, why);
    }
    if (error == OK) {
        error = stage_override_parse(json_object_get(object, "override"), pipeline->document,
                                     pipeline->level, out, why);
    }
    if (error == OK) {
        error = stage_tags_parse(json_object_get(object, "tags"), out, why);
    }
    if (error == OK) {
        error = stage_channel_parse(json_object_get(object, "channel"), pipeline->level, out, why);
    }
    return error != OK ? error
                       : stage_supersede_parse(json_object_get(object, "supersede"), out, why);
}

static enum error stage_parse(const json_t *object, size_t number, const struct pipeline *pipeline,
                              struct stage *out, struct reason *why)
{
    static const char *const allowed[] = {
        "name", "repos",     "write", "from", "gates",         "rollback", "override",
        "tags", "supersede", "auto",  "sync", "lateReferrers", NULL};
    static const char *const newer[] = {"receipts", "channel", NULL};
    const json_t *repos = json_object_get(object, "repos");
    const char *name = json_string_value(json_object_get(object, "name"));
    char place[128];
    enum error error;

    snprintf(place, sizeof place, "stage %zu", number + 1);
    if (name == NULL || !pipeline_name_is_valid(bytes_of_string(name))) {
        return fail(why, ERROR_INVALID, "%s needs a name of " PIPELINE_NAME_CHARACTERS, place);
    }
    *out = (struct stage){
        .name = name, .trust = pipeline->trust_revision, .keep_revisions = KEEP_REVISIONS_DEFAULT};
    snprintf(place, sizeof place, "stage %s", name);
    error = document_check_members(object, place, allowed,
                                   pipeline->level >= LEVEL_7 ? newer : NULL, why);
    if (error != OK) {
        return error;
    }
    if (!json_is_string(repos)) {
        return fail(why, ERROR_INVALID, "stage %s: %s %s", name, field_name("repos"),
                    repos == NULL ? "is missing" : "must be one pattern, such as prod/shop/*");
    }
    error = repository_pattern_parse(json_bytes(repos), &out->repos, why);
    if (error != OK) {
        reason_prefix(why, "stage %s", name);
        return error;
    }
    return stage_rules(object, pipeline, out, why);
}

static enum error add_source(const struct pipeline *pipeline, struct stage *stage,
                             const json_t *name, struct reason *why)
{
    const struct stage *other, *source = NULL;
    char names[512];

    if (json_is_string(name)) {
        source = pipeline_stage(pipeline, bytes_of_string(json_string_value(name)));
    }
    if (source == NULL) {
        pipeline_stage_names(pipeline, names, sizeof names);
        return fail(why, ERROR_INVALID, "stage %s: from must be one of the pipeline's stages: %s",
                    stage->name, names);
    }
    for (size_t i = 0; (other = stage_source_at(stage, i)) != NULL; i++) {
        if (other == source) {
            return fail(why, ERROR_INVALID, "stage %s: from lists the stage %s twice", stage->name,
                        source->name);
        }
    }
    if (stage->from == NULL) {
        stage->from = source;
    } else if (source->is_remote) {
        return fail(why, ERROR_INVALID,
                    "stage %s: the remote stage %s can only be the first in from, because any pull "
                    "adds an image to it",
                    stage->name, source->name);
    } else {
        stage->also_from[stage->n_also_from++] = source;
    }
    return OK;
}

static enum error resolve_from(const struct pipeline *pipeline, struct stage *stage,
                               struct reason *why)
{
    const json_t *stages = json_object_get(pipeline->document, "stages");
    size_t number = (size_t)(stage - pipeline->stages);
    const json_t *from = stage_document_sources(stages, number);
    enum error error = OK;

    if (from != json_object_get(json_array_get(stages, number), "from") &&
        pipeline->level < LEVEL_12) {
        return fail(why, ERROR_INVALID,
                    "stage %s is promotion-only, but has no source stage: set from, which can be "
                    "omitted only after all nodes are upgraded",
                    stage->name);
    }
    if (!json_is_array(from)) {
        return from != NULL ? add_source(pipeline, stage, from, why) : OK;
    }
    if (pipeline->level < LEVEL_8) {
        return fail(why, ERROR_INVALID,
                    "stage %s: from must be one stage, not a list, until all nodes are upgraded",
                    stage->name);
    }
    if (json_array_size(from) == 0) {
        return fail(why, ERROR_INVALID, "stage %s: from is an empty list: add a stage, or omit it",
                    stage->name);
    }
    for (size_t i = 0; i < json_array_size(from) && error == OK; i++) {
        error = add_source(pipeline, stage, json_array_get(from, i), why);
    }
    return error;
}

static bool is_open_by_default(const struct pipeline *pipeline, const struct stage *stage)
{
    const json_t *first = json_array_get(json_object_get(pipeline->document, "stages"), 0);

    return stage == pipeline->stages && stage->from == NULL &&
           json_object_get(first, "write") == NULL;
}

/* Check a stage against the others. */
static enum error lint_stage(const struct pipeline *pipeline, const struct stage *stage,
                             struct reason *why)
{
    const struct stage *source;
    size_t i;

    if (stage_comes_after(stage, stage)) {
        return fail(why, ERROR_INVALID, "stage %s is its own source: from must not form a cycle",
                    stage->name);
    }
    if (stage->is_remote && (stage->from != NULL || stage->n_gates > 0)) {
        return fail(why, ERROR_INVALID,
                    "stage %s holds the images that a remote caches from another registry, so it "
                    "cannot have from or gates. Put the gates on the next stage",
                    stage->name);
    }
    if (stage->n_gates > 0 && !stage->is_promotion_only && is_open_by_default(pipeline, stage)) {
        return fail(why, ERROR_INVALID,
                    "stage %s has gates, but it is the first stage, so a push would bypass them: "
                    "put the stage for pushes before it",
                    stage->name);
    }
    if (stage->n_gates > 0 && !stage->is_promotion_only) {
        return fail(why, ERROR_INVALID,
                    "stage %s has gates, but write is open, so a push would bypass them: set write "
                    "to promotion-only",
                    stage->name);
    }
    if (stage->from == NULL && stage->is_promotion_only) {
        return fail(why, ERROR_INVALID,
                    "stage %s is promotion-only, but has no source stage: set from", stage->name);
    }
    if (stage->from == NULL && (stage->is_automatic || stage->channel != NULL)) {
        return fail(why, ERROR_INVALID, "stage %s has %s, but no source stage: set from",
                    stage->name, stage->is_automatic ? "auto" : "channel");
    }
    for (i = 0; (source = stage_source_at(stage, i)) != NULL; i++) {
        if (source->repos.wildcard != stage->repos.wildcard) {
            return fail(why, ERROR_INVALID,
                        "stages %s and %s need the same wildcard in %s, so that repository names "
                        "can be mapped between them",
                        source->name, stage->name, field_name("repos"));
        }
    }
    for (i = 0; &pipeline->stages[i] != stage; i++) {
        const struct stage *other = &pipeline->stages[i];

        if (strcmp(other->name, stage->name) == 0) {
            return fail(why, ERROR_INVALID, "there are two stages with the name %s", stage->name);
        }
        if (repository_pattern_overlap(&other->repos, &stage->repos)) {
            return fail(
                why, ERROR_INVALID,
                "%s of the stages %s and %s overlap: a repository can belong to only one stage",
                field_name("repos"), other->name, stage->name);
        }
    }
    return pipeline_check_receipts(pipeline, stage, why);
}

static enum error parse_groups(const json_t *groups, struct reason *why)
{
    void *iterator = json_object_iter((json_t *)(uintptr_t)groups);
    enum error error;
    char place[128];

    if (groups != NULL && !json_is_object(groups)) {
        return fail(why, ERROR_INVALID, "groups must be an object: {\"name\": [\"user\", ...]}");
    }
    for (; iterator != NULL;
         iterator = json_object_iter_next((json_t *)(uintptr_t)groups, iterator)) {
        const char *name = json_object_iter_key(iterator);

        if (!pipeline_name_is_valid(bytes_of_string(name))) {
            return fail(why, ERROR_INVALID,
                        "a group name must consist of " PIPELINE_NAME_CHARACTERS
                        ", unlike \"%.64s\"",
                        name);
        }
        snprintf(place, sizeof place, "group %s", name);
        error = document_names(json_object_iter_value(iterator), place, "user names", why);
        if (error != OK) {
            return error;
        }
    }
    return OK;
}

/* Copy the members that name trusted signers into a document of their own. */
static enum error parse_trust(struct pipeline *out, struct reason *why)
{
    struct buffer canonical;
    enum error error;
    size_t i;

    out->trust = json_object();
    for (i = 0; trust_members[i] != NULL; i++) {
        json_t *member = json_object_get(out->document, trust_members[i]);

        if (member != NULL) {
            json_object_set(out->trust, trust_members[i], member);
        }
    }
    if (json_object_size(out->trust) == 0) {
        json_decref(out->trust);
        out->trust = NULL;
        /* Findings about unsigned SBOMs are stored under this revision. */
        digest_of(DIGEST_SHA256, BYTES_LITERAL("no keys"), &out->trust_revision);
        return OK;
    }
    error = trust_check(out->trust, "pipeline", why);
    if (error == OK) {
        buffer_init(&canonical, (size_t)PIPELINE_SIZE_MAX * 6);
        json_write(&canonical, out->trust);
        digest_of(DIGEST_SHA256, buffer_view(&canonical), &out->trust_revision);
        buffer_release(&canonical);
    }
    return error;
}

static enum error parse_stages(struct pipeline *out, struct reason *why)
{
    const json_t *stages = json_object_get(out->document, "stages");
    const json_t *groups = json_object_get(out->document, "groups");
    size_t n = json_array_size(stages), i;
    enum error error = parse_groups(groups, why);

    if (error == OK) {
        error = parse_trust(out, why);
    }
    if (error == OK) {
        error = policy_changes_parse(json_object_get(out->document, "changes"), out, why);
    }
    if (error != OK) {
        return error;
    }
    if (!json_is_array(stages) || n == 0 || n > STAGES_MAX) {
        return fail(why, ERROR_INVALID, "stages must be a list of 1 to %d stages", STAGES_MAX);
    }
    for (i = 0; i < n && error == OK; i++) {
        error = stage_parse(json_array_get(stages, i), i, out, &out->stages[i], why);
    }
    if (error != OK) {
        return error;
    }
    out->n_stages = n;
    for (i = 0; i < n && error == OK; i++) {
        error = resolve_from(out, &out->stages[i], why);
    }
    for (i = 0; i < n && error == OK; i++) {
        error = lint_stage(out, &out->stages[i], why);
    }
    return error;
}

static enum error parse_forward_only(struct pipeline *out, struct reason *why)
{
    bool is_set = false;
    enum error error = document_bool(out->document, "pipeline", "forwardOnly", &is_set, why);

    if (error == OK && json_object_get(out->document, "forwardOnly") != NULL &&
        out->level < LEVEL_10) {
        return fail(why, ERROR_INVALID, "%s can be set only after all nodes are upgraded",
                    field_name("forwardOnly"));
    }
    for (size_t i = 0; i < out->n_stages; i++) {
        out->stages[i].says_forward_only = is_set;
        out->stages[i].states_forward_only = json_object_get(out->document, "forwardOnly") != NULL;
    }
    return error;
}

static enum error parse_name(struct pipeline *out, struct bytes expected, struct reason *why)
{
    json_t *name = json_object_get(out->document, "pipeline");

    if (name == NULL && expected.size > 0) {
        name = json_stringn((const char *)expected.data, expected.size);
        if (name == NULL || json_object_set_new(out->document, "pipeline", name) != 0) {
            return fail(why, ERROR_INVALID, "the pipeline's name is not UTF-8");
        }
    }
    if (!json_is_string(name) ||
        !pipeline_name_is_valid(bytes_of_string(json_string_value(name)))) {
        return fail(why, ERROR_INVALID,
                    "\"pipeline\" must be a name of at most %d " PIPELINE_NAME_CHARACTERS,
                    PIPELINE_NAME_MAX);
    }
    out->name = json_string_value(name);
    if (expected.size > 0 && !bytes_equal_string(expected, out->name)) {
        return fail(
            why, ERROR_INVALID,
            "the document describes pipeline %s, but the request is for pipeline " BYTES_FMT,
            out->name, BYTES_ARG(expected));
    }
    return OK;
}

enum error pipeline_parse_at(unsigned level, struct bytes json, struct bytes expected_name,
                             struct pipeline **out, struct reason *why)
{
    static const char *const allowed[] = {"pipeline",    "groups", "changes",
                                          "forwardOnly", "stages", NULL};
    struct pipeline *pipeline;
    json_t *document;
    size_t n_stages;
    struct buffer canonical;
    enum error error = json_parse(json, PIPELINE_SIZE_MAX, &document, why);

    if (error != OK) {
        return error;
    }
    n_stages = json_array_size(json_object_get(document, "stages"));
    pipeline = pipeline_new(document, n_stages <= STAGES_MAX ? n_stages : 0);
    pipeline->level = level;
    error = document_check_members(document, "pipeline", allowed, trust_members, why);
    if (error == OK) {
        error = parse_name(pipeline, expected_name, why);
    }
    if (error == OK) {
        error = parse_stages(pipeline, why);
    }
    if (error == OK) {
        error = parse_forward_only(pipeline, why);
    }
    if (error != OK) {
        pipeline_release(pipeline);
        return error;
    }
    /* The canonical text is stored and must be readable again: its name and escapes may have made
     * it longer. */
    buffer_init(&canonical, PIPELINE_SIZE_MAX);
    pipeline_write(pipeline, &canonical);
    if (buffer_status(&canonical) != OK) {
        error = fail(why, ERROR_TOO_LARGE,
                     "the stored form of the pipeline is over the limit of %u bytes",
                     PIPELINE_SIZE_MAX);
        pipeline_release(pipeline);
    } else {
        digest_of(DIGEST_SHA256, buffer_view(&canonical), &pipeline->revision);
        *out = pipeline;
    }
    buffer_release(&canonical);
    return error;
}

enum error pipeline_parse(struct bytes json, struct bytes expected_name, struct pipeline **out,
                          struct reason *why)
{
    return pipeline_parse_at(LEVEL_MAX, json, expected_name, out, why);
}
