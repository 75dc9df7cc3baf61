#include "promotion/views/shortfalls.h"

#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/scan_settings.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/pipelines/signer_faults.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "promotion/record/promotion.h"
#include "promotion/views/key_warnings.h"
#include "promotion/views/people_findings.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned EVALUATED_MAX =
    200; /* Open promotions; each is planned again on the caller's thread. */

static void add(json_t *list, const struct pipeline *pipeline, json_t *what,
                const struct reason *why)
{
    json_array_append_new(list, json_pack("{s:s, s:o, s:s}", "pipeline", pipeline->name, "what",
                                          what, "because", why->text));
}

static void find_in_stage(struct account_search *accounts, const struct pipeline *pipeline,
                          const struct stage *stage, json_t *list)
{
    struct reason why;

    for (size_t i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        if (gate->mode == GATE_ENFORCE && gate->kind->lacks_people != NULL &&
            gate->kind->lacks_people(gate, stage, accounts, &why)) {
            add(list, pipeline, json_sprintf("the gate %s of stage %s", gate->id, stage->name),
                &why);
        }
    }
    if (stage->override.min > 0 &&
        account_search_lacks(accounts, &stage->override, &stage->repos, &why)) {
        add(list, pipeline, json_sprintf("an override for stage %s", stage->name), &why);
    }
}

/* JSON's null if looks_max (struct account_search) was not enough. */
static json_t *find_within(struct catalog_txn *txn, size_t looks_max)
{
    struct account_search accounts = {.txn = txn, .looks_max = looks_max};
    struct policy_record policy;
    json_t *list = json_array();

    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;
        struct people_rule voters;
        struct reason why;

        if (policy_load(txn, policy.name, &pipeline, &why) != OK) {
            continue;
        }
        for (size_t i = 0; i < pipeline->n_stages; i++) {
            find_in_stage(&accounts, pipeline, &pipeline->stages[i], list);
        }
        voters = pipeline->changes;
        voters.min = policy_change_quorum(txn, pipeline);
        if (voters.min > 0 && account_search_lacks(&accounts, &voters, NULL, &why)) {
            add(list, pipeline, json_string("the vote on changes"), &why);
        }
        pipeline_release(pipeline);
    }
    account_search_release(&accounts);
    if (accounts.is_cut) {
        json_decref(list);
        return json_null();
    }
    return list;
}

json_t *shortfalls_find(struct catalog_txn *txn)
{
    return find_within(txn, 0);
}

/* named: the gates that the list has already, as keys. */
static void add_incomplete(const struct promotion *promotion, const struct gate_outcome *gate,
                           json_t *named, json_t *list)
{
    json_t *what =
        json_sprintf("the gate %s of stage " BYTES_FMT, gate->id, BYTES_ARG(promotion->to));
    json_t *key =
        json_sprintf(BYTES_FMT " %s", BYTES_ARG(promotion->pipeline), json_string_value(what));

    if (json_object_get(named, json_string_value(key)) == NULL) {
        json_object_set_new(named, json_string_value(key), json_true());
        json_array_append_new(
            list,
            json_pack("{s:o, s:O, s:o, s:o}", "pipeline", json_of_text(promotion->pipeline), "what",
                      what, "because",
                      json_sprintf("an incomplete scan result blocks the promotion " BYTES_FMT,
                                   BYTES_ARG(promotion->id)),
                      "remedy",
                      json_sprintf("Fix the cause that `caisson why " BYTES_FMT
                                   "` reports, or add its reason to allow_incomplete",
                                   BYTES_ARG(promotion->id))));
    }
    json_decref(what);
    json_decref(key);
}

static void list_incomplete(struct catalog_txn *txn, uint64_t now_ms, json_t *list)
{
    const struct promotion_range newest = {.is_open = true, .is_newest_first = true};
    struct evaluation *evaluation = memory_zero(sizeof *evaluation);
    json_t *named = json_object();
    struct promotion promotion;
    struct bytes id;
    unsigned n = 0;

    PROMOTION_FOR_EACH (id, txn, &newest) {
        if (n++ == EVALUATED_MAX) {
            break;
        }
        if (promotion_load(txn, id, &promotion) != OK) {
            continue;
        }
        evaluate_stored(txn, &promotion, now_ms, evaluation);
        for (size_t i = 0; i < evaluation->n_gates; i++) {
            const struct gate_outcome *gate = &evaluation->gates[i];

            if (gate->result == GATE_FAIL && strcmp(gate->code, "SCAN_INCOMPLETE") == 0) {
                add_incomplete(&promotion, gate, named, list);
            }
        }
        promotion_destroy(&promotion);
    }
    json_decref(named);
    free(evaluation);
}

json_t *shortfalls_find_outdated(struct catalog_txn *txn, uint64_t now_ms)
{
    struct policy_record policy;
    json_t *list = json_array();

    list_incomplete(txn, now_ms, list);
    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;

        if (policy_load(txn, policy.name, &pipeline, NULL) == OK) {
            scan_settings_list_outdated(txn, pipeline, now_ms, list);
            signer_faults_list(pipeline->name, pipeline->document, now_ms, list);
            people_findings_add(txn, pipeline, list);
            pipeline_release(pipeline);
        }
    }
    return list;
}

json_t *shortfalls_find_refusing_old_workers(struct catalog_txn *txn, struct bytes scanner)
{
    struct policy_record policy;
    json_t *names = json_array();

    POLICY_FOR_EACH (policy, txn) {
        struct pipeline *pipeline;

        if (policy_load(txn, policy.name, &pipeline, NULL) == OK) {
            if (scan_settings_refuse_old_workers(pipeline, scanner)) {
                json_array_append_new(names, json_string(pipeline->name));
            }
            pipeline_release(pipeline);
        }
    }
    return names;
}

/* --- dry runs --------------------------------------------------------------------------------- */

/* A dry run holds up the thread that applies the log. */
constexpr unsigned DRY_RUN_LOOKS_MAX = 25000;

/* Not a new password, which is also all that people without rights can try on an account. */
static bool may_cause_shortfall(const json_t *change)
{
    static const char *const kinds[] = {"user",      "group",  "robot",   "trust",
                                        "directory", "issuer", "pipeline"};
    const json_t *after = json_object_get(change, "after");

    if (json_object_size(json_object_get(change, "before")) == 0 && json_object_size(after) == 1 &&
        json_object_get(after, "password") != NULL) {
        return false;
    }
    for (size_t i = 0; i < sizeof kinds / sizeof kinds[0]; i++) {
        if (bytes_equal_string(json_member_bytes(change, "kind"), kinds[i])) {
            return true;
        }
    }
    return false;
}

void shortfalls_note(struct catalog_txn *after, json_t *difference)
{
    const json_t *changes = json_object_get(difference, "changes");

    for (size_t i = 0; i < json_array_size(changes); i++) {
        if (may_cause_shortfall(json_array_get(changes, i))) {
            struct account_search accounts = {.txn = after, .looks_max = DRY_RUN_LOOKS_MAX};

            json_object_set_new(difference, "shortfalls", find_within(after, DRY_RUN_LOOKS_MAX));
            key_warnings_note(&accounts, difference);
            account_search_release(&accounts);
            return;
        }
    }
}

static json_t *place_of(const json_t *shortfall)
{
    return json_sprintf("in pipeline %s, %s", json_member_string(shortfall, "pipeline"),
                        json_member_string(shortfall, "what"));
}

/* {PLACE: PLACE} */
static json_t *find_places(struct catalog_txn *txn)
{
    json_t *list = shortfalls_find(txn), *places = json_object();

    for (size_t i = 0; i < json_array_size(list); i++) {
        json_t *place = place_of(json_array_get(list, i));

        json_object_set_new(places, json_string_value(place), place);
    }
    json_decref(list);
    return places;
}

static bool changes_pipeline(const json_t *difference)
{
    const json_t *changes = json_object_get(difference, "changes");

    for (size_t i = 0; i < json_array_size(changes); i++) {
        if (bytes_equal_string(json_member_bytes(json_array_get(changes, i), "kind"), "pipeline")) {
            return true;
        }
    }
    return false;
}

void shortfalls_warn(struct catalog_txn *before, const json_t *difference, json_t *warnings)
{
    const json_t *after = json_object_get(difference, "shortfalls");
    json_t *known = json_array_size(after) > 0 ? find_places(before) : NULL;

    if (json_is_null(after)) {
        json_array_append_new(
            warnings,
            json_string("there are too many accounts to check in advance whether all gates "
                        "can still pass: run caisson doctor afterward"));
    }
    for (size_t i = 0; i < json_array_size(after); i++) {
        const json_t *shortfall = json_array_get(after, i);
        json_t *place = place_of(shortfall);

        if (json_object_get(known, json_string_value(place)) == NULL) {
            json_array_append_new(
                warnings, json_sprintf("%s %s pass: %s", json_string_value(place),
                                       changes_pipeline(difference) ? "cannot" : "can no longer",
                                       json_member_string(shortfall, "because")));
        }
        json_decref(place);
    }
    json_decref(known);
}
