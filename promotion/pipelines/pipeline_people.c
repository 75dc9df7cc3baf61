#include "promotion/pipelines/pipeline_people.h"

#include "promotion/gates/approvals_settings.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/panel.h"
#include "promotion/policy/kept_meanings.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/level.h"

static enum error check_gate(const struct gate_input *input, struct reason *why)
{
    struct panel panel;

    panel_open(input, panel_possible_rival, &panel);
    if (panel.is_too_large) {
        return fail(
            why, ERROR_INVALID,
            "stage %s has too many approvals gates: at most %d rules can count people once, "
            "and its gates of type any can offer at most %u combinations of them",
            input->stage->name, SEATS_RULES_MAX, PANEL_CHOICES_MAX);
    }
    panel_open(input, panel_certain_rival, &panel);
    if (panel_lacks_names(&panel)) {
        return fail(why, ERROR_INVALID,
                    "stage %s, gate %s can never pass: a person counts only once in a stage, and "
                    "the rules list too few people. List more, or set distinct: false",
                    input->stage->name, input->gate->id);
    }
    return OK;
}

static enum error check_vote(struct catalog_txn *txn, const struct pipeline *pipeline,
                             struct reason *why)
{
    const struct people_rule *voters = &pipeline->changes;
    unsigned quorum = policy_change_quorum(txn, pipeline);

    return people_are_named(voters) && json_array_size(voters->users) < quorum
               ? fail(why, ERROR_INVALID,
                      "changes can never pass: a change needs two people, but it lists only one. "
                      "List another, or set min: 1")
               : OK;
}

enum error pipeline_people_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                                 struct reason *why)
{
    enum error error;

    if (txn != NULL && catalog_level(txn) < LEVEL_12) {
        return OK;
    }
    error = check_vote(txn, pipeline, why);
    for (size_t i = 0; i < pipeline->n_stages && error == OK; i++) {
        struct approvals_gates gates;

        approvals_find_enforced(&pipeline->stages[i], &gates);
        for (size_t k = 0; k < gates.n && error == OK; k++) {
            error = check_gate(&(struct gate_input){txn, &pipeline->stages[i], gates.at[k]}, why);
        }
    }
    return error;
}

static void list_if_kept(struct catalog_txn *txn, struct people_setting setting,
                         struct buffer *list)
{
    if (kept_meanings_have(txn, &setting)) {
        kept_meanings_list(list, &setting);
    }
}

void pipeline_people_retain(struct catalog_txn *txn, const struct pipeline *pipeline)
{
    struct buffer list;

    buffer_init(&list, KEPT_MEANINGS_SIZE);
    if (pipeline->changes.min > 0) {
        list_if_kept(txn, policy_change_setting(pipeline), &list);
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        struct approvals_gates gates;

        approvals_find_enforced(&pipeline->stages[i], &gates);
        for (size_t k = 0; k < gates.n; k++) {
            list_if_kept(txn, approvals_setting(&pipeline->stages[i], gates.at[k]), &list);
        }
    }
    kept_meanings_store(txn, bytes_of_string(pipeline->name), buffer_view(&list));
    buffer_release(&list);
}
