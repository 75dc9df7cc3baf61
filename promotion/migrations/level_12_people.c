#include "promotion/migrations/level_12_people.h"

#include "base/json.h"
#include "base/text/name.h"
#include "promotion/gates/approvals_settings.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/panel.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/kept_meanings.h"
#include "promotion/policy/listed_accounts.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/command.h"

#include <stdio.h>

/* --- what keeps its meaning ------------------------------------------------------------------- */

/* A gate that lacked people before the upgrade gains nothing from its former meaning. */
static bool lacked_people(const struct gate_input *input, struct account_search *accounts)
{
    const struct approvals_settings *settings = input->gate->settings;
    struct panel panel;

    panel_open(input, panel_no_rival, &panel);
    panel.is_distinct = settings->says_distinct;
    return panel_lacks_accounts(&panel, input->stage, accounts);
}

static bool would_lock_out(const struct gate_input *input, panel_is_rival is_rival,
                           struct account_search *accounts)
{
    struct panel panel;

    panel_open(input, is_rival, &panel);
    if (panel.is_too_large || panel_lacks_names(&panel)) {
        return true; /* Otherwise, the document could not be applied again. */
    }
    panel_open(input, is_rival, &panel);
    return panel.n_rules > 1 && panel_lacks_accounts(&panel, input->stage, accounts) &&
           !lacked_people(input, accounts);
}

/* A gate that keeps its meaning is no longer a rival of the others. So that few gates keep it,
 * those that lack people by themselves come first. */
static void record_stage(const struct stage *stage, struct account_search *accounts)
{
    static const panel_is_rival rounds[] = {panel_no_rival, panel_possible_rival};
    struct approvals_gates gates;

    approvals_find_enforced(stage, &gates);
    for (size_t round = 0; round < sizeof rounds / sizeof rounds[0]; round++) {
        for (size_t i = gates.n; i-- > 0;) {
            const struct gate_input input = {accounts->txn, stage, gates.at[i]};
            const struct people_setting setting = approvals_setting(stage, input.gate);

            if (approvals_counting(input.txn, stage, input.gate) == COUNTS_ONCE_IN_STAGE &&
                would_lock_out(&input, rounds[round], accounts)) {
                kept_meanings_add(input.txn, &setting);
            }
        }
    }
}

static void record_vote(const struct pipeline *pipeline, struct account_search *accounts)
{
    const struct people_setting vote = policy_change_setting(pipeline);
    struct bytes voters[CHANGE_QUORUM_DEFAULT];

    if (pipeline->changes.min == 0 || vote.is_stated) {
        return;
    }
    if ((people_are_named(vote.rules) && json_array_size(vote.rules->users) == 1) ||
        account_search_find(accounts, vote.rules, NULL, voters, CHANGE_QUORUM_DEFAULT) == 1) {
        kept_meanings_add(accounts->txn, &vote);
    }
}

static void record_pipeline(const struct pipeline *pipeline, struct account_search *accounts)
{
    json_t *names = listed_subjects(pipeline->document);

    places_replace(accounts->txn, bytes_of_string(pipeline->name), NULL, names);
    json_decref(names);
    record_vote(pipeline, accounts);
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        record_stage(&pipeline->stages[i], accounts);
    }
}

void level_12_people_record(const struct command_context *context)
{
    struct account_search accounts = {.txn = context->txn, .expects_nobody = true};
    char last[PIPELINE_NAME_MAX + 1] = "";
    struct policy_record policy;

    /* The records go into the table of the pipelines, so no cursor may stay open. */
    while (policy_after(context->txn, bytes_of_string(last), &policy)) {
        struct pipeline *pipeline;
        struct reason why;

        snprintf(last, sizeof last, BYTES_FMT, BYTES_ARG(policy.name));
        if (policy_parse(&policy, &pipeline, &why) == OK) {
            record_pipeline(pipeline, &accounts);
            pipeline_release(pipeline);
        }
    }
    account_search_release(&accounts);
}

/* --- the audit trail -------------------------------------------------------------------------- */

static void change(json_t *before, json_t *after, const char *key, const char *was, const char *is)
{
    json_object_set_new(before, key, json_string(was));
    json_object_set_new(after, key, json_string(is));
}

static void add_gate(const struct gate_input *input, json_t *before, json_t *after)
{
    const struct approvals_settings *settings = input->gate->settings;
    char key[2 * PIPELINE_NAME_MAX + 16];
    struct panel panel;

    if (approvals_counting(input->txn, input->stage, input->gate) != COUNTS_ONCE_IN_STAGE) {
        return;
    }
    panel_open(input, panel_possible_rival, &panel);
    panel_settle(&panel);
    if (panel.rivals != 0 || (settings->n_rules > 1 && !settings->says_distinct)) {
        snprintf(key, sizeof key, "%s.%s.distinct", input->stage->name, input->gate->id);
        change(before, after, key, settings->says_distinct ? "in-gate" : "false", "in-stage");
    }
}

void level_12_people_changes(struct catalog_txn *txn, const struct pipeline *pipeline,
                             json_t *before, json_t *after)
{
    if (policy_change_quorum(txn, pipeline) != pipeline->changes.min) {
        change(before, after, "changes.min", "1", "2");
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        struct approvals_gates gates;

        approvals_find_enforced(&pipeline->stages[i], &gates);
        for (size_t k = 0; k < gates.n; k++) {
            add_gate(&(struct gate_input){txn, &pipeline->stages[i], gates.at[k]}, before, after);
        }
    }
}

/* The presets of node/access/issuers/preset.c as they were when the level was introduced. */
static const struct {
    const char *name, *starter, *event;
} presets[] = {{"github", "actor_id", "event_name"},
               {"gitlab", "user_id", "pipeline_source"},
               {"circleci", "sub", NULL}};

void level_12_people_trust_changes(struct catalog_txn *txn, const struct trust_rule *rule,
                                   json_t *before, json_t *after)
{
    json_t *settings = NULL, *claims = NULL;
    struct identity_provider issuer;
    bool is_read = catalog_provider(txn, rule->issuer, &issuer) == OK &&
                   json_parse(issuer.settings, PROVIDER_SETTINGS_SIZE, &settings, NULL) == OK &&
                   json_parse(rule->claims, TRUST_CLAIMS_SIZE, &claims, NULL) == OK;

    for (size_t i = 0; i < sizeof presets / sizeof presets[0] && is_read; i++) {
        if (!bytes_equal_string(json_member_bytes(settings, "preset"), presets[i].name)) {
            continue;
        }
        if (rule->person_claim.size == 0) {
            change(before, after, "person_claim", "none", presets[i].starter);
        }
        if (presets[i].event != NULL && json_object_get(claims, presets[i].event) == NULL) {
            change(before, after, presets[i].event, "any", "not-by-outsiders");
        }
    }
    json_decref(settings);
    json_decref(claims);
}
