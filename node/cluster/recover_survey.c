#include "node/cluster/recover_survey.h"

#include "base/json.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/kinship.h"
#include "node/cluster/tls_identity.h"
#include "store/catalog/audit/client_change.h"

#include <stdio.h>

/* Returns false if the state has no CA, by which the members know each other. */
static bool ask(const struct recover_survey *survey, struct catalog_txn *txn,
                struct member_call *others, size_t n)
{
    struct cluster_cas cas;
    bool has_ca = cluster_cas_read(txn, &cas) == OK;

    if (has_ca) {
        survey_ask(survey->directory, survey->self->cluster, buffer_view(&cas.all), others, n);
    }
    for (size_t i = 0; i < n && !has_ca; i++) {
        others[i].why = (struct reason){"the Raft log does not contain the CA of the cluster"};
    }
    cluster_cas_release(&cas);
    return has_ca;
}

/* Members of a new cluster look foreign. *notice is as for kinship_ask(). */
static enum kinship ask_foreign(const struct recover_survey *survey,
                                const struct member_call *others, size_t n, json_t **notice)
{
    char foreign[MEMBERS_MAX][80];
    size_t n_foreign = 0;

    for (size_t i = 0; i < n; i++) {
        if (others[i].is_foreign) {
            snprintf(foreign[n_foreign++], sizeof foreign[0], "%s", others[i].address);
        }
    }
    return kinship_ask(survey->directory, survey->self->cluster, (const char (*)[80])foreign,
                       n_foreign, notice);
}

/* Returns how this member knows that its cluster went on without it, or NULL. The members that know
 * better may be stopped now. */
static const char *find_left_behind(const struct data_state *data_state, enum kinship kinship)
{
    if (data_state->kind == DATA_DELETED || data_state->kind == DATA_REVERTED ||
        (data_state->kind == DATA_SHUT_OUT && kinship != KINSHIP_UNRELATED)) {
        return data_state->finding.text;
    }
    return kinship == KINSHIP_SAME
               ? "this node is shut out: other nodes of its cluster run at its members' addresses"
               : NULL;
}

static const struct member_call *find_newer(const struct recover_survey *survey,
                                            const struct member_call *others, size_t n)
{
    if (survey->data_state->kind == DATA_CONTRADICTED) {
        return NULL; /* Whatever they have added, they have lost what this member has. */
    }
    return survey->before > 0
               ? survey_find_newer(others, n, &survey->state, survey->before)
               : survey_find_newer_data(others, n, &survey->state, survey->client_change_ms);
}

/* objection is the refusal without the advice to use --force. */
static void judge(struct recover_survey *survey, const struct member_call *others, size_t n,
                  struct reason *objection)
{
    const struct member_call *led = survey_find_led(others, n);
    const struct member_call *newer = find_newer(survey, others, n);
    json_t *successor;
    enum kinship kinship = ask_foreign(survey, others, n, &successor);
    const char *left_behind = find_left_behind(survey->data_state, kinship);

    if (successor != NULL) {
        survey->has_successor = true;
        survey->may_fence = false;
        reason_set(objection,
                   "a new cluster at %.100s has already replaced the cluster of %s, and a recovery "
                   "makes a second cluster beside it",
                   json_member_string(successor, "address"), survey->self->name);
        reason_set(&survey->refusal,
                   "%.300s. Join the new cluster with `caisson cluster join --keep-content`, which "
                   "saves the last changes of this node. To recover anyway, use --force",
                   objection->text);
        json_decref(successor);
    } else if (led != NULL && survey->data_state->kind == DATA_CONTRADICTED) {
        survey->has_leader = true;
        survey->may_fence = false;
        reason_set(objection, "%s and other nodes that lack the changes of %s still serve clients",
                   led->name, survey->self->name);
        reason_set(&survey->refusal, "%.300s. Stop them, and repeat this command", objection->text);
    } else if (led != NULL) {
        survey->has_leader = true;
        survey->may_fence = false;
        reason_set(objection,
                   "%s has heard a leader within the last seconds, so the old cluster still works "
                   "and keeps its newer changes, and a recovery makes a second cluster beside it",
                   led->name);
        reason_set(
            &survey->refusal,
            "%.300s. If it has just failed, try again. Otherwise start this node, or bring it "
            "back with `caisson cluster join --keep-content`. To recover anyway, use --force",
            objection->text);
    } else if (newer != NULL) {
        survey_describe_newer(newer, survey->self->name, &survey->state, survey->before, objection);
        (void)survey_refuse_newer(objection, &survey->refusal);
    } else if (left_behind != NULL) {
        reason_set(objection,
                   "%.250s. The cluster went on without this state, so another node has newer "
                   "changes",
                   left_behind);
        reason_set(&survey->refusal,
                   "%.350s. Recover that node, or join its cluster with `caisson cluster join "
                   "--keep-content`. If it is lost, use --force",
                   objection->text);
    }
}

/* Returns it for the report, or NULL. */
static json_t *read_client_change(struct recover_survey *survey, struct catalog_txn *txn)
{
    struct client_change change;

    if (!catalog_last_client_change(txn, &change)) {
        return NULL;
    }
    survey->client_change_ms = change.time_ms;
    return json_pack("{s:o, s:o, s:o, s:o}", "time", json_of_time(change.time_ms), "actor",
                     json_of_text(change.actor), "action", json_of_text(change.action), "object",
                     change.tag.size == 0
                         ? json_of_text(change.object)
                         : json_sprintf(BYTES_FMT ":" BYTES_FMT, BYTES_ARG(change.object),
                                        BYTES_ARG(change.tag)));
}

void recover_survey_run(struct recover_survey *survey, struct catalog_txn *txn)
{
    struct member_call others[MEMBERS_MAX] = {};
    json_t *unasked = json_array(), *to_fence = json_array();
    json_t *client_change = read_client_change(survey, txn);
    struct reason objection = {""};
    struct member_record member;
    size_t n = 0;

    MEMBER_FOR_EACH (member, txn) {
        if (member.id != survey->self->member) {
            survey_address(&others[n++], &member);
        }
    }
    survey->may_fence = ask(survey, txn, others, n);
    judge(survey, others, n, &objection);
    for (size_t i = 0; i < n; i++) {
        const char *why = others[i].is_foreign ? "another node than this member runs at its address"
                                               : others[i].why.text;

        if (others[i].answer == NULL) {
            json_array_append_new(unasked, json_pack("{s:s, s:o}", "node", others[i].name, "why",
                                                     json_of_text(bytes_of_string(why))));
        } else if (survey->may_fence) {
            survey->to_fence[survey->n_to_fence++] = others[i].id;
            json_array_append_new(to_fence, json_string(others[i].name));
        }
    }
    survey->report = json_pack("{s:o?, s:o, s:o, s:o}", "last_client_change", client_change,
                               "unasked", unasked, "to_fence", to_fence, "objection",
                               json_of_text_or_null(bytes_of_string(objection.text)));
    member_calls_release(others, n);
}
