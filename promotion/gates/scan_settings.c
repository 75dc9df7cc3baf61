#include "promotion/gates/scan_settings.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/gates/denials.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/reports/scan_gaps.h"
#include "store/catalog/level.h"
#include "store/catalog/scans/scanners.h"

#include <ctype.h>
#include <string.h>

constexpr size_t PLACES_MAX = (size_t)1 + GATE_PARTS_MAX;

/* The gate itself for place 0, then its parts. NULL if that one is no scan gate. */
static const struct gate *scan_gate_at(const struct stage *stage, size_t place)
{
    const struct gate *gate = &stage->gates[place / PLACES_MAX];
    size_t part = place % PLACES_MAX;

    if (part > gate->n_parts) {
        return NULL;
    }
    gate = part == 0 ? gate : &gate->parts[part - 1];
    return gate->kind == &gate_kind_vulnerabilities ? gate : NULL;
}

/* The name that the list lacks for the scanner's results to count; NULL if they do. A scanner that
 * does not exist yet may get any tool. */
static const char *lacking_name(struct catalog_txn *txn, const json_t *scanners, const char *name)
{
    struct scanner_record record;
    const char *lacking = NULL;

    if (catalog_scanner(txn, bytes_of_string(name), &record) != OK) {
        record.tool = SCANNER_NO_TOOL;
    }
    for (enum scanner_tool tool = SCANNER_TRIVY; tool < SCANNER_TOOL_N; tool++) {
        const char *uri = scan_tool_uri(scanner_tool_names[tool]);

        if (record.tool != SCANNER_NO_TOOL && record.tool != tool) {
            continue;
        }
        if (vulnerabilities_accepts_name(scanners, uri)) {
            return NULL;
        }
        lacking = lacking != NULL ? lacking : uri;
    }
    return lacking;
}

/* True if a gate of that stage and id has the same list and names the scanner. */
static bool is_in_force(const struct pipeline *in_force, const char *stage_name,
                        const struct gate *gate, const char *scanner)
{
    const struct vulnerabilities_settings *settings = gate->settings, *stored;
    const struct stage *stage =
        in_force != NULL ? pipeline_stage(in_force, bytes_of_string(stage_name)) : NULL;

    for (size_t i = 0; stage != NULL && i < stage->n_gates * PLACES_MAX; i++) {
        const struct gate *other = scan_gate_at(stage, i);

        if (other == NULL || strcmp(other->id, gate->id) != 0) {
            continue;
        }
        stored = other->settings;
        for (size_t k = 0; k < stored->n_registry; k++) {
            if (strcmp(stored->registry[k], scanner) == 0 &&
                json_equal(stored->scanners, settings->scanners)) {
                return true;
            }
        }
    }
    return false;
}

static enum error check_stage(struct catalog_txn *txn, const struct stage *stage,
                              const struct pipeline *in_force, struct reason *why)
{
    for (size_t i = 0; i < stage->n_gates * PLACES_MAX; i++) {
        const struct gate *gate = scan_gate_at(stage, i);
        const struct vulnerabilities_settings *settings = gate != NULL ? gate->settings : NULL;

        for (size_t k = 0; settings != NULL && k < settings->n_registry; k++) {
            const char *name = settings->registry[k];
            const char *lacking = lacking_name(txn, settings->scanners, name);

            if (lacking != NULL && !is_in_force(in_force, stage->name, gate, name)) {
                return fail(why, ERROR_INVALID,
                            "stage %s, gate %s: scanners excludes the results of %s: add \"%s\" to "
                            "it, or leave that scanner out of the gate's signers",
                            stage->name, gate->id, name, lacking);
            }
        }
    }
    return OK;
}

enum error scan_settings_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                               const struct pipeline *in_force, struct reason *why)
{
    enum error error = denials_check(pipeline, in_force, catalog_level(txn), why);

    for (size_t i = 0; i < pipeline->n_stages && error == OK; i++) {
        error = check_stage(txn, &pipeline->stages[i], in_force, why);
    }
    return error;
}

/* --- for caisson doctor ----------------------------------------------------------------------- */

static bool needs_gaps_of(const struct gate *gate, struct bytes scanner)
{
    const struct vulnerabilities_settings *settings = gate->settings;

    for (size_t i = 0; i < settings->n_registry; i++) {
        if (bytes_equal_string(scanner, settings->registry[i])) {
            return (settings->allowed_gaps & SCAN_GAP_BIT(SCAN_GAP_OLD_WORKER)) == 0;
        }
    }
    return false;
}

bool scan_settings_refuse_old_workers(const struct pipeline *pipeline, struct bytes scanner)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        for (size_t k = 0; k < stage->n_gates * PLACES_MAX; k++) {
            const struct gate *gate = scan_gate_at(stage, k);

            if (gate != NULL && stage->gates[k / PLACES_MAX].mode == GATE_ENFORCE &&
                needs_gaps_of(gate, scanner)) {
                return true;
            }
        }
    }
    return false;
}

struct review {
    struct catalog_txn *txn;
    const struct pipeline *pipeline;
    const struct stage *stage;
    const struct gate *gate;
    uint64_t now_ms;
    json_t *list;
};

static void add(const struct review *review, json_t *because, json_t *remedy)
{
    json_array_append_new(
        review->list,
        json_pack("{s:s, s:o, s:o, s:o}", "pipeline", review->pipeline->name, "what",
                  json_sprintf("the gate %s of stage %s", review->gate->id, review->stage->name),
                  "because", because, "remedy", remedy));
}

static void review_scanner(const struct review *review, const char *name)
{
    const struct vulnerabilities_settings *settings = review->gate->settings;
    const char *lacking = lacking_name(review->txn, settings->scanners, name);
    struct scanner_record record;

    if (lacking != NULL) {
        add(review, json_sprintf("its list of scanners excludes the results of %s", name),
            json_sprintf("Add \"%s\" to scanners, or leave the scanner out of signers", lacking));
    }
    if (settings->db_max_age_ms == 0 &&
        catalog_scanner(review->txn, bytes_of_string(name), &record) == OK &&
        record.newest_database_ms != 0 &&
        review->now_ms > record.newest_database_ms + record.database_max_age_ms) {
        add(review,
            json_sprintf("the database of %s is older than the scanner's database_max_age, which "
                         "is the limit of a gate without db_max_age",
                         name),
            json_string("Load a newer database, or raise one of these limits"));
    }
}

static void review_denial(const struct pipeline *pipeline, const json_t *futile, json_t *list)
{
    const char *remedy = json_member_string(futile, "remedy");
    bool is_spaced = denial_is_spaced(futile);

    json_array_append_new(
        list,
        json_pack("{s:s, s:o, s:o, s:o, s:s*}", "pipeline", pipeline->name, "what",
                  json_sprintf("the gate %s of stage %s", json_member_string(futile, "gate"),
                               json_member_string(futile, "stage")),
                  "because",
                  json_sprintf("\"%s\" in %s %s", json_member_string(futile, "entry"),
                               json_member_string(futile, "key"),
                               is_spaced
                                   ? "has spaces around it, and matched nothing below that level"
                                   : "can never match"),
                  "remedy", json_sprintf("%c%s", toupper((unsigned char)remedy[0]), remedy + 1),
                  "effect", is_spaced ? NULL : "may pass images that it is meant to block"));
}

static void review_gate(const struct review *review)
{
    const struct vulnerabilities_settings *settings = review->gate->settings;

    if (settings->n_registry > 0 && settings->rule.on_missing != EVIDENCE_MISSING_FAILS) {
        add(review,
            json_string(
                "on_missing has no effect, because the gate uses a scanner of this registry"),
            json_string("Replace on_missing with applies_to: [image], and make sure that the "
                        "scanner covers the source stage"));
    }
    for (size_t i = 0; i < settings->n_registry; i++) {
        review_scanner(review, settings->registry[i]);
    }
}

void scan_settings_list_outdated(struct catalog_txn *txn, const struct pipeline *pipeline,
                                 uint64_t now_ms, json_t *list)
{
    struct review review = {.txn = txn, .pipeline = pipeline, .now_ms = now_ms, .list = list};
    json_t *futile = denials_find_futile(pipeline, LEVEL_12);

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        review.stage = &pipeline->stages[i];
        for (size_t k = 0; k < review.stage->n_gates * PLACES_MAX; k++) {
            review.gate = scan_gate_at(review.stage, k);
            if (review.gate != NULL) {
                review_gate(&review);
            }
        }
    }
    for (size_t i = 0; i < json_array_size(futile); i++) {
        review_denial(pipeline, json_array_get(futile, i), list);
    }
    json_decref(futile);
}
