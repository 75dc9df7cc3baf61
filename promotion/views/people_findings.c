#include "promotion/views/people_findings.h"

#include "promotion/gates/approvals_settings.h"
#include "promotion/policy/kept_meanings.h"
#include "promotion/policy/listed_accounts.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/users.h"

#define TOO_FEW "it had too few people for the new default at the upgrade to 0.12"

/* Takes what and remedy. */
static void add(json_t *list, const struct pipeline *pipeline, json_t *what, const char *effect,
                const char *because, json_t *remedy)
{
    json_array_append_new(list,
                          json_pack("{s:s, s:o, s:s, s:s, s:o}", "pipeline", pipeline->name, "what",
                                    what, "effect", effect, "because", because, "remedy", remedy));
}

static void add_gates(struct catalog_txn *txn, const struct pipeline *pipeline,
                      const struct stage *stage, json_t *list)
{
    struct approvals_gates gates;

    approvals_find_enforced(stage, &gates);
    for (size_t i = 0; i < gates.n; i++) {
        const struct people_setting gate = approvals_setting(stage, gates.at[i]);

        /* Any change of the key ends the former meaning, and true is the default. */
        if (kept_meanings_have(txn, &gate)) {
            add(list, pipeline, json_sprintf("the gate %s of stage %s", gate.gate, gate.stage),
                "still lets one person count twice", TOO_FEW,
                json_sprintf("Add approvers and %s the gate, or set distinct: false if this is "
                             "intended",
                             gate.is_stated ? "remove the key distinct from"
                                            : "set distinct: true in"));
        }
    }
}

static void add_vacant_places(struct catalog_txn *txn, const struct pipeline *pipeline,
                              json_t *list)
{
    json_t *names = listed_accounts(pipeline->document), *unused;
    const char *name;

    json_object_foreach(names, name, unused)
    {
        if (place_is_vacant(txn, bytes_of_string(pipeline->name), bytes_of_string(name)) &&
            catalog_user(txn, bytes_of_string(name), &(struct user_record){}) == OK) {
            add(list, pipeline, json_sprintf("the account %s", name), "does not count",
                "the pipeline lists a deleted account with that name",
                json_sprintf("Run `caisson user reinstate %s` if it replaces that account, or "
                             "remove the name from the pipeline",
                             name));
        }
    }
    json_decref(names);
}

void people_findings_add(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *list)
{
    const struct people_setting vote = policy_change_setting(pipeline);

    if (pipeline->changes.min > 0 && kept_meanings_have(txn, &vote)) {
        add(list, pipeline, json_string("the vote on changes"), "still needs only one person",
            TOO_FEW, json_string("Add a voter and set min: 2, or set min: 1 if this is intended"));
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        add_gates(txn, pipeline, &pipeline->stages[i], list);
    }
    add_vacant_places(txn, pipeline, list);
}
