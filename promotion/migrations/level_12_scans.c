#include "promotion/migrations/level_12_scans.h"

#include "base/text/name.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/sbom.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/reports/severity.h"

#include <stdio.h>

constexpr size_t KEY_SIZE = 4 * (size_t)PIPELINE_NAME_MAX;

struct place {
    char name[KEY_SIZE]; /* "prod.scan" */
    json_t *before, *after;
};

static void change(const struct place *place, const char *setting, const char *before,
                   const char *after)
{
    char key[2 * KEY_SIZE];

    snprintf(key, sizeof key, "%s.%s", place->name, setting);
    json_object_set_new(place->before, key, json_string(before));
    json_object_set_new(place->after, key, json_string(after));
}

static void add_vulnerabilities(const struct place *place,
                                const struct vulnerabilities_settings *settings)
{
    static const char *const kinds[FIX_KINDS] = {
        [FIXABLE] = "max_fixable", [UNFIXABLE] = "max_unfixable", [ANY_FIX] = "max"};
    char setting[32];

    for (size_t kind = 0; kind < FIX_KINDS; kind++) {
        for (size_t i = 0; i < SEVERITIES; i++) {
            if (settings->implied.max[kind][i] != settings->stated.max[kind][i]) {
                snprintf(setting, sizeof setting, "%s.%s", kinds[kind], severity_names[i]);
                change(place, setting, UNLIMITED, "0");
            }
        }
    }
    if (!settings->states_scanned_within) {
        change(place, "scanned_within", UNLIMITED, "7d");
    } else if (settings->scanned_within_ms > 0) {
        change(place, "findings_of_outdated_reports", "ignored", "counted");
    }
    if (settings->rule.level == EVIDENCE_OF_ROOT) {
        change(place, "findings_of_platforms", "may-be-outweighed", "counted");
    }
    if (!settings->states_db_max_age) {
        change(place, "db_max_age", UNLIMITED, "7d-before-the-report");
    }
}

static void add_sbom(const struct place *place, const struct sbom_settings *settings)
{
    if (sbom_denies(settings) && !settings->states_per_platform) {
        change(place, "per_platform", "false", "true");
    }
    if (sbom_denies(settings) && (settings->rule.max_age_ms != 0 || settings->rule.min > 1)) {
        change(place, "denials", "may-be-outweighed", "always-block");
    }
    if (settings->n_packages > 0) {
        change(place, "deny_packages", "as-spelled", "any-spelling");
    }
    if (settings->licenses != NULL) {
        change(place, "deny_licenses", "as-spelled", "any-spelling");
    }
}

static void add_gate(struct place *place, const struct stage *stage, const struct gate *gate)
{
    snprintf(place->name, sizeof place->name, "%s.%s", stage->name, gate->id);
    if (gate->kind == &gate_kind_vulnerabilities) {
        add_vulnerabilities(place, gate->settings);
    } else if (gate->kind == &gate_kind_sbom) {
        add_sbom(place, gate->settings);
    }
    for (size_t i = 0; i < gate->n_parts; i++) {
        add_gate(place, stage, &gate->parts[i]);
    }
}

void level_12_scans_changes(struct catalog_txn *, const struct pipeline *pipeline, json_t *before,
                            json_t *after)
{
    struct place place = {.before = before, .after = after};

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (stage->is_promotion_only &&
            !(stage->repos.wildcard == WILDCARD_PATH && stage->repos.suffix.size == 0)) {
            snprintf(place.name, sizeof place.name, "%s", stage->name);
            change(&place, "names_below", "open", "reserved");
        }
        for (size_t k = 0; k < stage->n_gates; k++) {
            add_gate(&place, stage, &stage->gates[k]);
        }
    }
}
