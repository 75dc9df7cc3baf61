#include "promotion/changes/lead_pipeline.h"

#include "base/assert.h"
#include "base/pack.h"
#include "promotion/evidence/trust.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/webhook.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/listed_accounts.h"
#include "promotion/policy/pipeline.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/command.h"
#include "store/catalog/config/leads.h"
#include "store/catalog/name_set.h"

#include <stdlib.h>

/* --- what a pipeline uses of the cluster ------------------------------------------------------ */

/* A use is a list of texts. The first says what it is, for lead_refuse(). */

static void add_gate_uses(const struct gate *gates, size_t n, json_t *uses)
{
    for (size_t i = 0; i < n; i++) {
        if (gates[i].kind == &gate_kind_webhook) {
            const struct webhook_settings *settings = gates[i].settings;

            json_array_append_new(uses, json_pack("[s, s, s]", "a webhook gate's URL or secret",
                                                  settings->url, settings->secret));
        }
        add_gate_uses(gates[i].parts, gates[i].n_parts, uses);
    }
}

/* Is the subject a group that is, or contains, a group of another team? */
static bool has_other_team(struct catalog_txn *txn, struct bytes subject, struct bytes owner)
{
    struct names groups = {.n = 0};
    struct bytes name, member;
    bool is_found = false;

    if (owned_subject(subject, &name) == OWNED_GROUP) {
        names_add(&groups, name);
    }
    for (size_t i = 0; i < groups.n && !is_found; i++) {
        struct bytes other = catalog_owner(txn, OWNED_GROUP, names_at(&groups, i));
        struct group_record group = {};

        is_found = other.size > 0 && !bytes_equal(other, owner);
        (void)!catalog_group(txn, names_at(&groups, i), &group);
        NAME_FOR_EACH (member, group.members) {
            if (owned_subject(member, &name) == OWNED_GROUP) {
                names_add(&groups, name);
            }
        }
    }
    free(groups.more);
    return is_found;
}

/* The other team's leads could no longer change their group's members. */
static void add_group_uses(struct catalog_txn *txn, const struct pipeline *pipeline, json_t *uses)
{
    struct bytes owner = catalog_owner(txn, OWNED_PIPELINE, bytes_of_string(pipeline->name));
    json_t *subjects = listed_subjects(pipeline->document), *unused;
    const char *subject;

    json_object_foreach(subjects, subject, unused)
    {
        if (has_other_team(txn, bytes_of_string(subject), owner)) {
            json_array_append_new(uses, json_pack("[s, s]",
                                                  "a group that has another owner, or "
                                                  "contains such a group",
                                                  subject));
        }
    }
    json_decref(subjects);
}

/* Returns a new list. A pipeline that trusts a scanner also votes on that scanner's changes. */
static json_t *uses_of(struct catalog_txn *txn, const struct pipeline *pipeline)
{
    json_t *uses = json_array(), *key;
    const char *id;

    json_object_foreach(json_object_get(pipeline->trust, "keys"), id, key)
    {
        const char *scanner = trust_scanner(pipeline->trust, id);

        if (scanner != NULL) {
            json_array_append_new(uses, json_pack("[s, s]", "a trusted scanner", scanner));
        }
    }
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        if (stage->is_remote) {
            json_array_append_new(uses, json_pack("[s, s%]", "a stage that a remote fills",
                                                  (const char *)stage->repos.text.data,
                                                  stage->repos.text.size));
        }
        add_gate_uses(stage->gates, stage->n_gates, uses);
    }
    add_group_uses(txn, pipeline, uses);
    return uses;
}

static bool has_use(const json_t *uses, const json_t *use)
{
    for (size_t i = 0; i < json_array_size(uses); i++) {
        if (json_equal(json_array_get(uses, i), use)) {
            return true;
        }
    }
    return false;
}

static bool check_uses(struct catalog_txn *txn, const struct pipeline *in_force,
                       const struct pipeline *pipeline, struct outcome *outcome)
{
    json_t *before = uses_of(txn, in_force), *after = uses_of(txn, pipeline);

    for (size_t i = 0; i < json_array_size(after) && outcome->error == OK; i++) {
        const json_t *use = json_array_get(after, i);

        if (!has_use(before, use)) {
            (void)lead_refuse(outcome, OWNED_PIPELINE, bytes_of_string(pipeline->name),
                              "it adds or changes %s", json_string_value(json_array_get(use, 0)));
        }
    }
    json_decref(before);
    json_decref(after);
    return outcome->error == OK;
}

/* --- the owner -------------------------------------------------------------------------------- */

/* The result borrows from memory, which the caller releases. */
static struct setting_reach reach_of(const struct pipeline *pipeline, struct buffer *memory)
{
    buffer_init(memory, 2 * PIPELINE_SIZE_MAX);
    pack_array(memory, 2 * pipeline->n_stages);
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];

        pack_string(memory, stage->repos.text);
        pack_string(memory, stage->receipts.size > 0 ? stage->receipts : stage->repos.text);
    }
    CHECK(buffer_status(memory) == OK);
    return (struct setting_reach){.patterns = buffer_view(memory)};
}

static bool check_owner(const struct command_context *context, const struct pipeline *in_force,
                        const struct pipeline *pipeline, struct outcome *outcome)
{
    struct buffer memory[2];
    const struct setting_reach before = reach_of(in_force, &memory[0]);
    const struct setting_reach after = reach_of(pipeline, &memory[1]);
    const struct setting_change change = {OWNED_PIPELINE, bytes_of_string(pipeline->name), &before,
                                          &after};
    bool is_allowed = setting_change_check(context, &change, &(struct owner){}, outcome);

    buffer_release(&memory[0]);
    buffer_release(&memory[1]);
    return is_allowed;
}

bool lead_pipeline_takes_proposals(const struct pipeline *in_force)
{
    return in_force->changes.min > 0;
}

bool lead_pipeline_check(const struct command_context *context, const struct pipeline *pipeline,
                         struct outcome *outcome)
{
    struct bytes name = bytes_of_string(pipeline->name);
    struct pipeline *in_force = NULL;

    if (!context->is_delegated) {
        return true;
    }
    if (policy_load(context->txn, name, &in_force, NULL) != OK) {
        return lead_refuse(outcome, OWNED_PIPELINE, name, "it does not exist yet");
    }
    if (check_owner(context, in_force, pipeline, outcome) &&
        check_uses(context->txn, in_force, pipeline, outcome) &&
        !lead_pipeline_takes_proposals(in_force) &&
        !digest_equal(&in_force->revision, &pipeline->revision)) {
        (void)lead_refuse(outcome, OWNED_PIPELINE, name, "it has no vote on \"changes\"");
    }
    pipeline_release(in_force);
    return outcome->error == OK;
}
