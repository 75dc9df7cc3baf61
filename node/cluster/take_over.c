#include "node/cluster/take_over.h"

#include "base/json.h"
#include "node/cluster/client_certificate.h"
#include "node/cluster/init.h"
#include "node/cluster/survey.h"
#include "node/cluster/take_over_plan.h"
#include "node/cluster/tls_identity.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <string.h>

constexpr int CHANGE_MS = 15000; /* The member syncs a file. */
constexpr unsigned BODY_MAX = 64 * 1024;

static void tell(const struct take_over *take_over, const char *path, const json_t *body,
                 struct member_call *member)
{
    struct buffer text;

    buffer_init(&text, BODY_MAX);
    json_write(&text, body);
    member_calls_run(&(struct member_request){.cluster = take_over->cluster,
                                              .cas = buffer_view(&take_over->cas->all),
                                              .directory = take_over->directory,
                                              .path = path,
                                              .body = buffer_view(&text),
                                              .timeout_ms = CHANGE_MS},
                     member, 1);
    secret_release(&text);
}

/* --- the survey ------------------------------------------------------------------------------- */

static bool is_same_plan(const json_t *a, const json_t *b)
{
    return bytes_equal(json_member_bytes(a, "cluster"), json_member_bytes(b, "cluster"));
}

static enum error fail_two_plans(const struct member_call *member, struct reason *why)
{
    return fail(why, ERROR_CONFLICT,
                "%s is pledged to another take-over than the nodes before it, because two were "
                "forced while the site was divided: stop the nodes of one of them, and run the "
                "command again with --force",
                member->name);
}

/* The caller owns *out, which stays NULL if no member has a plan. */
static enum error find_plan(const struct take_over *take_over, json_t **out, struct reason *why)
{
    for (size_t i = 0; i < take_over->n_in_site; i++) {
        json_t *plan = json_object_get(take_over->members[i].answer, "plan");

        if (!take_over_plan_is_valid(plan, take_over->cluster)) {
            continue;
        }
        if (*out == NULL) {
            *out = json_incref(plan);
        } else if (!is_same_plan(*out, plan)) {
            return fail_two_plans(&take_over->members[i], why);
        }
    }
    return OK;
}

/* NULL: it did not answer the survey. */
static struct member_call *find_founder(struct take_over *take_over, const json_t *plan)
{
    snprintf(take_over->founder, sizeof take_over->founder, "%s",
             json_member_string(plan, "founder"));
    for (size_t i = 0; i < take_over->n_in_site; i++) {
        if (strcmp(take_over->members[i].name, take_over->founder) == 0 &&
            !take_over->is_absent[i]) {
            return &take_over->members[i];
        }
    }
    return NULL;
}

static enum error check_no_leader(const struct take_over *take_over, struct reason *why)
{
    const struct member_call *led = survey_find_led(take_over->members, take_over->n_members);

    if (led == NULL) {
        return OK;
    }
    return fail(why, ERROR_CONFLICT,
                "%s has heard a leader within the last seconds, so the active site is not lost: %s",
                led->name,
                take_over->has_begun
                    ? "to finish the take-over that has begun anyway, use --force"
                    : "if it has just failed, try again; otherwise use `caisson site switch-over`");
}

static enum error check_presence(const struct take_over *take_over, struct reason *why)
{
    for (size_t i = 0; i < take_over->n_in_site; i++) {
        const struct member_call *member = &take_over->members[i];

        if (member->is_foreign) {
            return fail(why, ERROR_CONFLICT,
                        "a node of another cluster runs at %s, the address of %s, so the site may "
                        "have taken over already: check that with `caisson status` at that node",
                        member->address, member->name);
        }
        if (take_over->is_absent[i] && !take_over->is_forced) {
            return fail(why, ERROR_CONFLICT,
                        "%s does not respond (%.150s): start it, because it may have data that the "
                        "others lack. If you are sure that it is off, use --force",
                        member->name, member->why.text);
        }
    }
    return OK;
}

static enum error check_nothing_newer(struct take_over *take_over,
                                      const struct member_call *founder, struct reason *why)
{
    struct log_end state = survey_log_end(founder);
    const struct member_call *newer =
        survey_find_newer(take_over->members, take_over->n_members, &state, 0);

    if (newer == NULL) {
        return OK;
    }
    survey_describe_newer(newer, founder->name, &state, 0, &take_over->given_up);
    return take_over->is_forced ? OK : survey_refuse_newer(&take_over->given_up, why);
}

static enum error make_plan(struct take_over *take_over, json_t **out, struct reason *why)
{
    const struct member_call *best = survey_find_newest(take_over->members, take_over->n_in_site);
    enum error error;

    if (best == NULL) {
        return fail(why, ERROR_UNAVAILABLE, "no node of the site responds at its data address: %s",
                    take_over->members[0].why.text);
    }
    error = check_nothing_newer(take_over, best, why);
    if (error == OK) {
        error = take_over_plan_make(take_over->cluster, best->name, take_over->actor, out, why);
    }
    if (error == OK) {
        struct buffer bridges;

        buffer_init(&bridges, CLUSTER_PEM_MAX);
        client_certificate_bridges(take_over->directory, take_over->cas,
                                   json_member_bytes(*out, "ca"), &bridges);
        json_object_set_new(*out, "client_bridges", json_of_text(buffer_view(&bridges)));
        buffer_release(&bridges);
    }
    return error;
}

/* --force does not skip this, because a member that fails at its restart serves nothing at all. */
static enum error check_readiness(struct take_over *take_over, const json_t *plan,
                                  struct reason *why)
{
    const struct member_call *founder = find_founder(take_over, plan);
    enum error error = OK;

    for (size_t i = 0; i < take_over->n_in_site && error == OK; i++) {
        if (!take_over->is_absent[i]) {
            error = survey_check_ready(&take_over->members[i], founder, why);
        }
    }
    return error;
}

/* --- the pledges and the decision ------------------------------------------------------------- */

static enum error fail_interrupted(const struct member_call *member, struct reason *why)
{
    return fail(why, ERROR_UNAVAILABLE,
                "the take-over was interrupted at %s (%.200s): make sure that this node runs, and "
                "run the command again",
                member->name, member->why.text);
}

/* Members are asked one at a time and always in the same order, so the first one decides between
 * take-overs that begin at once: *plan becomes the one that it holds. */
static enum error gather_pledges(struct take_over *take_over, json_t **plan, struct reason *why)
{
    bool is_first = true;

    for (size_t i = 0; i < take_over->n_in_site; i++) {
        struct member_call *member = &take_over->members[i];

        if (take_over->is_absent[i]) {
            continue;
        }
        tell(take_over, TAKE_OVER_PATH "/pledge", *plan, member);
        if (!take_over_plan_is_valid(member->answer, take_over->cluster)) {
            return fail_interrupted(member, why);
        }
        if (!is_first && !is_same_plan(*plan, member->answer)) {
            return fail_two_plans(member, why);
        }
        json_decref(*plan);
        *plan = json_incref(member->answer);
        take_over->has_begun = true;
        is_first = false;
    }
    return OK;
}

static enum error decide(struct take_over *take_over, const json_t *plan, struct reason *why)
{
    struct member_call *founder = find_founder(take_over, plan);

    if (founder == NULL) {
        return OK;
    }
    tell(take_over, TAKE_OVER_PATH "/decide", plan, founder);
    return founder->answer != NULL ? OK : fail_interrupted(founder, why);
}

static enum error lead(struct take_over *take_over, json_t **plan, struct reason *why)
{
    enum error error = find_plan(take_over, plan, why);

    take_over->has_begun = *plan != NULL;
    if (error != OK || (*plan != NULL && find_founder(take_over, *plan) == NULL)) {
        return error; /* No other member may replace a founder that might have begun. */
    }
    if (!take_over->has_begun || !take_over->is_forced) {
        error = check_no_leader(take_over, why);
    }
    error = error != OK ? error : check_presence(take_over, why);
    if (error == OK && *plan == NULL) {
        error = make_plan(take_over, plan, why);
    }
    error = error != OK ? error : check_readiness(take_over, *plan, why);
    if (error != OK || take_over->is_dry_run) {
        return error;
    }
    error = gather_pledges(take_over, plan, why);
    return error == OK ? decide(take_over, *plan, why) : error;
}

enum error take_over_lead(struct take_over *take_over, struct reason *why)
{
    json_t *plan = NULL;
    enum error error = take_over_plan_read(take_over->directory, take_over->cluster, &plan, why);

    if (error != OK) {
        return error;
    }
    if (plan != NULL) { /* Waiting for the lost site again would only delay the rest. */
        take_over->n_members = take_over->n_in_site;
        json_decref(plan);
        plan = NULL;
    }
    survey_ask(take_over->directory, take_over->cluster, buffer_view(&take_over->cas->all),
               take_over->members, take_over->n_members);
    for (size_t i = 0; i < take_over->n_members; i++) {
        take_over->is_absent[i] = take_over->members[i].answer == NULL;
    }
    error = lead(take_over, &plan, why);
    json_decref(plan);
    return error;
}
