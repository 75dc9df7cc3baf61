#include "cli/config/lint.h"

#include "base/bytes.h"
#include "base/json.h"
#include "base/text/field_name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/config/files.h"
#include "cli/report.h"
#include "node/api/bucket/settings.h"
#include "node/api/events/webhooks.h"
#include "node/api/forms/form.h"
#include "node/api/lint.h"
#include "node/api/retention/rule_body.h"
#include "node/api/scans/exceptions.h"
#include "node/api/scans/scanners.h"
#include "node/api/setting_patterns.h"

#define WARN(warnings, ...) json_array_append_new(warnings, json_sprintf(__VA_ARGS__))

static enum error check_pipeline(const json_t *document, struct reason *why)
{
    return lint_pipeline(document, NULL, why);
}

static enum error check_rule(const json_t *rule, struct reason *why)
{
    json_t *whole = json_deep_copy(rule);
    struct rule_body body;
    enum error error;

    rule_body_expand(whole);
    error = rule_body_read(json_member_bytes(whole, "retention"), whole, &body, why);
    rule_body_release(&body);
    json_decref(whole);
    return error;
}

static enum error check_bucket(const json_t *bucket, struct reason *why)
{
    return bucket_settings_read(bucket, &(struct bucket_settings){}, why);
}

int config_check_files(const struct config_files *files)
{
    static const struct {
        const char *noun;
        enum error (*check)(const json_t *object, struct reason *why);
    } checks[] = {{"pipeline", check_pipeline}, {"retention", check_rule},
                  {"webhook", webhook_lint},    {"bucket", check_bucket},
                  {"scanner", scanner_lint},    {"exception", exception_lint}};
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    int code = CLI_OK;

    for (size_t k = 0; k < sizeof checks / sizeof checks[0]; k++) {
        const struct form_kind *kind = form_kind_find(checks[k].noun);
        const json_t *list = json_object_get(files->settings, kind->list);

        for (size_t i = 0; i < json_array_size(list); i++) {
            const char *name = cli_text(json_array_get(list, i), form_api_name(kind->fields));
            struct reason why;

            if (checks[k].check(json_array_get(list, i), &why) != OK) {
                code = cli_fail(CLI_USAGE, "%s: %s %s: %s",
                                cli_text(json_object_get(files->places, kind->list), name),
                                kind->noun, name, why.text);
            }
        }
    }
    field_spelling_use(previous);
    return code;
}

static int lint_kind(const struct config_files *files, const struct form_kind *kind,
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
        lint_setting(&scope, kind->list, bytes_of_string(name), setting, warnings);
    }
    return code;
}

/* `caisson apply` leaves these checks to the cluster, which accepts what is already in force. */
static int check_as_new(const struct config_files *files)
{
    const struct form_kind *kind = form_kind_find("pipeline");
    field_spelling previous = field_spelling_use(form_pipeline_spelling);
    const json_t *pipeline;
    int code = CLI_OK;
    size_t i;

    json_array_foreach(json_object_get(files->settings, kind->list), i, pipeline)
    {
        const char *name = cli_text(pipeline, form_api_name(kind->fields));
        struct reason why;

        if (lint_new_pipeline(pipeline, &why) != OK) {
            code = cli_fail(CLI_USAGE, "%s: %s %s: %s",
                            cli_text(json_object_get(files->places, kind->list), name), kind->noun,
                            name, why.text);
        }
    }
    field_spelling_use(previous);
    return code;
}

int config_lint(const struct config_files *files, json_t *warnings)
{
    int code = CLI_OK;

    FORM_KIND_FOR_EACH (kind) {
        int own = lint_kind(files, kind, warnings);

        code = code != CLI_OK ? code : own;
    }
    code = code != CLI_OK ? code : config_check_files(files);
    return code != CLI_OK ? code : check_as_new(files);
}
