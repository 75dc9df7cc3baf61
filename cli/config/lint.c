#include "cli/config/lint.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/config/files.h"
#include "cli/report.h"
#include "node/api/bucket/settings.h"
#include "node/api/events/webhooks.h"
#include "node/api/forms/form.h"
#include "node/api/promotion/zone_rules.h"
#include "node/api/retention/rule_body.h"
#include "node/api/scans/exceptions.h"
#include "node/api/scans/scanners.h"
#include "node/api/setting_patterns.h"
#include "promotion/gates/approvals.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/pipelines/pipeline_parse.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"

#include <stdio.h>
#include <string.h>

#define WARN(warnings, ...) json_array_append_new(warnings, json_sprintf(__VA_ARGS__))

/* --- pipelines -------------------------------------------------------------------------------- */

static void warn_rules(const struct stage *stage, const struct gate *gate, json_t *warnings)
{
    for (size_t i = 0; i < gate->n_parts; i++) {
        warn_rules(stage, &gate->parts[i], warnings);
    }
    if (approvals_may_count_twice(gate, gate)) {
        WARN(warnings,
             "stage %s, gate %s: one person can satisfy several of its rules; set distinct: true, "
             "or distinct: false if this is intended",
             stage->name, gate->id);
    }
}

/* Compare the gate with the gates before it. */
static void warn_shared_approvals(const struct stage *stage, const struct gate *gate,
                                  json_t *warnings)
{
    for (const struct gate *other = stage->gates; other < gate; other++) {
        if (approvals_may_count_twice(other, gate)) {
            WARN(warnings,
                 "stage %s, gates %s and %s: one person can satisfy both; put their rules into one "
                 "gate with distinct: true, or set distinct: false if this is intended",
                 stage->name, other->id, gate->id);
            return;
        }
    }
}

static void warn_stage(const struct pipeline *pipeline, const struct stage *stage, json_t *warnings)
{
    bool has_people = false;
    size_t i;

    for (i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        has_people = has_people || strcmp(gate_type_name(gate), "approvals") == 0;
        warn_rules(stage, gate, warnings);
        warn_shared_approvals(stage, gate, warnings);
        if (gate->mode != GATE_ENFORCE) {
            WARN(warnings, "stage %s, gate %s: its mode does not block promotions", stage->name,
                 gate->id);
        }
        if (gate->is_mandatory && gate->mode != GATE_ENFORCE) {
            WARN(warnings, "stage %s, gate %s: mandatory, but its mode does not block promotions",
                 stage->name, gate->id);
        }
    }
    if (stage->from != NULL && stage_is_final(pipeline, stage) && !has_people) {
        WARN(warnings, "stage %s is the final stage, but requires no approval", stage->name);
    }
    if (stage->from != NULL && !stage->is_promotion_only) {
        WARN(warnings, "stage %s also accepts pushes, because write is open", stage->name);
    }
}

/* Warn of each "until" and "notAfter" at any depth that has passed. */
static void warn_times(const json_t *value, const char *place, json_t *warnings)
{
    size_t i;
    json_t *member;
    const char *key;
    char inner[300];

    json_object_foreach((json_t *)(uintptr_t)value, key, member)
    {
        const char *text = json_string_value(member);
        uint64_t until;

        if (text != NULL && (strcmp(key, "until") == 0 || strcmp(key, "notAfter") == 0) &&
            clock_parse(bytes_of_string(text), &until) == OK && until <= clock_wall_ms()) {
            WARN(warnings, "%s: \"%s\": %s is in the past", place, field_name(key), text);
        }
        snprintf(inner, sizeof inner, "%.200s%s%.64s", place, place[0] != '\0' ? "." : "", key);
        warn_times(member, inner, warnings);
    }
    json_array_foreach((json_t *)(uintptr_t)value, i, member)
    {
        const char *name = json_member_string(member, "name");

        name = name != NULL ? name : json_member_string(member, "id");
        name = name != NULL ? name : json_member_string(member, "cve");
        snprintf(inner, sizeof inner, "%.200s.%.64s", place, name != NULL ? name : "");
        warn_times(member, name != NULL ? inner : place, warnings);
    }
}

enum error config_lint_pipeline(const json_t *document, json_t *warnings, struct reason *why)
{
    json_t *with_zones = json_deep_copy(document);
    struct pipeline *pipeline = NULL;
    struct buffer text;
    enum error error = zone_rules_add(with_zones, why);

    buffer_init(&text, (size_t)PIPELINE_SIZE_MAX * 6);
    json_write(&text, with_zones);
    error = error != OK ? error : pipeline_parse(buffer_view(&text), BYTES_NONE, &pipeline, why);
    error = error != OK ? error : pipeline_check_keys(pipeline, why);
    if (error == OK) {
        warn_times(document, "", warnings);
        if (pipeline->changes.min == 1) {
            WARN(warnings, "changes: the author's own vote counts, so one listed administrator can "
                           "change the pipeline alone; set min to 2 or more");
        }
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            warn_stage(pipeline, &pipeline->stages[i], warnings);
        }
    }
    pipeline_release(pipeline);
    buffer_release(&text);
    json_decref(with_zones);
    return error;
}

bool config_lacks_forward_only(const json_t *document)
{
    const json_t *stages = json_object_get(document, "stages");
    bool has_promotions = false;

    for (size_t i = 0; i < json_array_size(stages); i++) {
        has_promotions |= json_object_get(json_array_get(stages, i), "from") != NULL;
    }
    return has_promotions && json_object_get(document, "forwardOnly") == NULL;
}

json_t *config_lint_notes(const struct config_files *files)
{
    const json_t *list = json_object_get(files->settings, form_kind_find("pipeline")->list);
    json_t *notes = json_array();

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *document = json_array_get(list, i);

        if (config_lacks_forward_only(document)) {
            WARN(notes,
                 "note: pipeline %s, " CONFIG_BACKWARD_RISK
                 "; set forward_only: true once all nodes are upgraded, or forward_only: false if "
                 "this is intended",
                 cli_text(document, "pipeline"));
        }
    }
    return notes;
}

/* --- all files -------------------------------------------------------------------------------- */

static enum error lint_rule(const json_t *rule, json_t *warnings, struct reason *why)
{
    json_t *whole = json_deep_copy(rule);
    struct rule_body body;
    enum error error;

    (void)warnings;
    rule_body_expand(whole);
    error = rule_body_read(json_member_bytes(whole, "retention"), whole, &body, why);
    rule_body_release(&body);
    json_decref(whole);
    return error;
}

static enum error lint_webhook(const json_t *webhook, json_t *warnings, struct reason *why)
{
    (void)warnings;
    return webhook_lint(webhook, why);
}

static enum error lint_bucket(const json_t *bucket, json_t *warnings, struct reason *why)
{
    struct bucket_settings settings;

    (void)warnings;
    return bucket_settings_read(bucket, &settings, why);
}

static enum error lint_scanner(const json_t *scanner, json_t *warnings, struct reason *why)
{
    (void)warnings;
    return scanner_lint(scanner, why);
}

static enum error lint_exception(const json_t *exception, json_t *warnings, struct reason *why)
{
    (void)warnings;
    return exception_lint(exception, why);
}

static int lint_kind(const struct config_files *files, const char *noun,
                     enum error (*lint)(const json_t *object, json_t *warnings, struct reason *why),
                     json_t *warnings)
{
    const struct form_kind *kind = form_kind_find(noun);
    const json_t *list = json_object_get(files->settings, kind->list);
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const char *name = cli_text(json_array_get(list, i), form_api_name(kind->fields));
        json_t *own = json_array();
        struct reason why;

        if (lint(json_array_get(list, i), own, &why) != OK) {
            code = cli_fail(CLI_USAGE, "%s: %s %s: %s",
                            cli_text(json_object_get(files->places, kind->list), name), noun, name,
                            why.text);
        }
        for (size_t k = 0; k < json_array_size(own); k++) {
            WARN(warnings, "warning: %s %s, %s", noun, name,
                 json_string_value(json_array_get(own, k)));
        }
        json_decref(own);
    }
    field_spelling_use(previous);
    return code;
}

int config_lint(const struct config_files *files, json_t *warnings)
{
    int pipelines = lint_kind(files, "pipeline", config_lint_pipeline, warnings);
    int rules = lint_kind(files, "retention", lint_rule, warnings);
    int webhooks = lint_kind(files, "webhook", lint_webhook, warnings);
    int buckets = lint_kind(files, "bucket", lint_bucket, warnings);
    int scanners = lint_kind(files, "scanner", lint_scanner, warnings);
    int exceptions = lint_kind(files, "exception", lint_exception, warnings);

    return pipelines != CLI_OK  ? pipelines
           : rules != CLI_OK    ? rules
           : webhooks != CLI_OK ? webhooks
           : buckets != CLI_OK  ? buckets
           : scanners != CLI_OK ? scanners
                                : exceptions;
}

static int lint_patterns(const struct config_files *files, const struct form_kind *kind,
                         json_t *warnings)
{
    const struct pattern_scope scope = {.files = files->settings};
    const json_t *list = json_object_get(files->settings, kind->list);
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *setting = json_array_get(list, i);
        const char *name = cli_text(setting, form_api_name(kind->fields)), *glob;
        json_t *seen = json_object(), *problem;
        struct reason why;

        if (setting_patterns_check(&scope, kind->list, setting, NULL, seen, &why) != OK) {
            code = cli_fail(CLI_USAGE, "%s: %s %s: %s",
                            cli_text(json_object_get(files->places, kind->list), name), kind->noun,
                            name, why.text);
        }
        json_object_foreach(seen, glob, problem)
        {
            if (json_is_string(problem)) {
                WARN(warnings, "warning: %s %s, %s", kind->noun, name, json_string_value(problem));
            }
        }
        json_decref(seen);
    }
    return code;
}

int config_lint_patterns(const struct config_files *files, json_t *warnings)
{
    int code = CLI_OK;

    FORM_KIND_FOR_EACH (kind) {
        int own = lint_patterns(files, kind, warnings);

        code = code != CLI_OK ? code : own;
    }
    return code;
}
