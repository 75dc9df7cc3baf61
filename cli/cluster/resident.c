#include "cli/cluster/resident.h"

#include "base/text/shell_word.h"

#include <string.h>

bool resident_may_be_copy(const struct resident *resident)
{
    return resident->data_state.kind == DATA_CLONED ||
           (resident->is_from_elsewhere && resident->keeps_content);
}

const struct node_identity *resident_defaults(const struct resident *resident)
{
    const struct data_state *data_state = &resident->data_state;
    bool is_wanted = resident->keeps_content || resident->is_forced ||
                     (resident->is_ours && data_state->kind == DATA_MEMBER);

    return is_wanted && data_state->has_identity && !resident_may_be_copy(resident) &&
                   !resident->is_unused
               ? &data_state->identity
               : NULL;
}

static enum error refuse_changes(const struct resident *resident, bool is_renamed,
                                 struct reason *why)
{
    const struct node_identity *old = &resident->data_state.identity;

    if (is_renamed) {
        return fail(
            why, ERROR_EXISTS,
            "this machine is already a node of the cluster, as %s. To give it another name, "
            "run `caisson node delete %s`, and repeat this command with --keep-content",
            old->name, SHELL_WORD(old->name));
    }
    return fail(why, ERROR_EXISTS,
                "%s is already a node of the cluster, at %s. To change its address, run `caisson "
                "node move`, or repeat this command with --force",
                old->name, old->raft_address);
}

static enum error decide_member(const struct resident *resident, const struct node_identity *wanted,
                                enum resident_fate *out, struct reason *why)
{
    const struct node_identity *old = &resident->data_state.identity;
    bool is_renamed = strcmp(old->name, wanted->name) != 0;
    bool is_moved = strcmp(old->raft_address, wanted->raft_address) != 0 ||
                    strcmp(old->data_address, wanted->data_address) != 0;
    bool is_same = !is_renamed && !is_moved;

    if (!resident->is_working && resident->keeps_content) {
        *out = is_same && resident->doubt == OK ? RESIDENT_REPLACED_UNLESS_REPEATED
                                                : RESIDENT_REPLACED;
        return OK;
    }
    /* A new member at a mistyped address never hears from the cluster, so it cannot move. */
    if (!resident->is_working && !is_renamed && is_moved && resident->has_address) {
        *out = RESIDENT_REPLACED;
        return OK;
    }
    if (!is_same && resident->doubt == OK) {
        return refuse_changes(resident, is_renamed, why);
    }
    *out = RESIDENT_STAYS;
    *why = resident->doubt_why;
    return resident->doubt;
}

void resident_describe_unrelated(const struct resident *resident, const char *finding,
                                 struct reason *why)
{
    struct reason keep = {"run `caisson cluster init` here, and join the other machines to it"};

    if (!resident->is_alone) {
        data_state_advise_recovery(resident->data_state.directory, &keep);
    }
    reason_set(why,
               "%.170s. This node may have the only copy of its registry. To keep it%s, %.170s. To "
               "discard it, as after a restore, add --force",
               finding, resident->is_alone ? "" : " if its cluster is lost", keep.text);
}

static enum error refuse_stranger(const struct resident *resident, struct reason *why)
{
    if (resident->doubt != ERROR_EXISTS) {
        *why = resident->doubt_why;
        return resident->doubt;
    }
    if (resident->has_successor) {
        return fail(why, ERROR_EXISTS,
                    "%.300s, but the cluster has taken over from it. To join, and to save the last "
                    "changes of this node, add --keep-content",
                    resident->doubt_why.text);
    }
    resident_describe_unrelated(resident, resident->doubt_why.text, why);
    return ERROR_EXISTS;
}

/* The resident is a member that cannot work, and the options ask for it to be replaced. */
static enum error check_replacement(const struct resident *resident,
                                    const struct node_identity *wanted, struct reason *why)
{
    const struct data_state *data_state = &resident->data_state;

    if (data_state->kind == DATA_CLONED && !resident->has_name &&
        strcmp(data_state->identity.name, wanted->name) == 0) {
        return fail(why, ERROR_EXISTS,
                    "%.300s. Under the same name, this machine would replace the original: choose "
                    "another one with --name",
                    data_state->finding.text);
    }
    if (data_state->kind == DATA_CONTRADICTED && !resident->is_forced) {
        struct reason refusal;

        (void)data_state_fail(data_state, resident->config_file, &refusal);
        return fail(why, ERROR_EXISTS,
                    "%.450s. To discard this node's changes instead, add --force", refusal.text);
    }
    return OK;
}

enum error resident_decide(const struct resident *resident, const struct node_identity *wanted,
                           enum resident_fate *out, struct reason *why)
{
    const struct data_state *data_state = &resident->data_state;
    bool is_stranger = data_state->has_identity && !resident->is_ours;

    *out = data_state_is_vacant(data_state) ? RESIDENT_NONE : RESIDENT_REPLACED;
    if (data_state->kind == DATA_EMPTY && resident->keeps_content) {
        return fail(
            why, ERROR_NOT_FOUND,
            "%.300s, so there is no content to keep. For an empty disk, omit --keep-content",
            data_state->finding.text);
    }
    if (*out == RESIDENT_NONE || resident->is_unused ||
        (data_state->kind == DATA_RESTORING && resident->is_forced)) {
        return OK;
    }
    if (resident->is_nameless_stranger && !resident->is_forced) {
        return fail(why, ERROR_EXISTS,
                    "%.250s. That node belongs to another cluster, so this one would delete the "
                    "images that only it has. To join anyway, add --force",
                    data_state->finding.text);
    }
    if (is_stranger && resident->keeps_content) {
        *out = RESIDENT_FORKED;
        return OK;
    }
    if (is_stranger && !resident->is_forced) {
        return refuse_stranger(resident, why);
    }
    if (data_state->kind == DATA_MEMBER) {
        return resident->is_forced ? OK : decide_member(resident, wanted, out, why);
    }
    if (!data_state_has_member(data_state) || !(resident->keeps_content || resident->is_forced)) {
        return data_state_check_vacant(data_state, resident->config_file, why);
    }
    return check_replacement(resident, wanted, why);
}
