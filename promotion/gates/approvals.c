#include "promotion/gates/approvals.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "promotion/gates/approvals_settings.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gate_kinds.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/overriders.h"
#include "promotion/gates/panel.h"
#include "promotion/gates/seats.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/plan_change.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/origin_people.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"
#include "store/catalog/origins.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* "approvals": enough distinct people of the given groups have approved exactly this plan. A person
 * counts once in the stage (promotion/gates/panel.h), and not for what they built or requested. */

constexpr int PEOPLE_SIZE = 768; /* For the names of one rule. */

static_assert(APPROVALS_MAX <= SEATS_PEOPLE_MAX, "all who have approved can be seated");

/* --- deciding --------------------------------------------------------------------------------- */

static bool has_right(struct catalog_txn *txn, struct bytes actor, struct bytes target)
{
    struct rights rights = subject_rights(txn, actor, target);

    return rights.is_known && (rights_settle(&rights) & ACTION_APPROVE) != 0;
}

bool gates_may_approve(struct catalog_txn *txn, const struct promotion *promotion,
                       struct bytes actor, uint64_t decided_ms)
{
    if (!catalog_account_stands(txn, actor, decided_ms)) {
        return false;
    }
    for (size_t i = 0; i < promotion_size(promotion); i++) {
        if (!has_right(txn, actor, promotion->items[i].target)) {
            return false;
        }
    }
    return promotion_size(promotion) > 0;
}

/* The actor's part in the promotion so far, under any of their accounts, or with a robot's key that
 * they hold. */
struct role {
    bool is_requester; /* Or started the job that made the request. */
    bool is_builder;   /* Pushed an image or a part of its index, or started the job that did. */
    /* For advice: the robot through which the actor has such a part, if it used a key that has
     * holders (store/catalog/access/key_holders.h). It is borrowed. */
    struct bytes robot;
    bool holds_key; /* The actor is one of them, and not only the robot's person. */
};

static bool is_holder(struct catalog_txn *txn, struct bytes actor,
                      const struct image_origin *origin)
{
    struct bytes holder;

    NAME_FOR_EACH (holder, origin->holders) {
        if (people_same(txn, actor, holder)) {
            return true;
        }
    }
    return false;
}

/* Is the actor behind what the account did with this packed origin? A person counts if they were
 * known then or are known now, so that neither a late link nor a new owner makes them a stranger.
 * If a robot's key connects them, that is noted in the role. */
static bool is_behind(struct catalog_txn *txn, struct bytes actor, struct bytes account,
                      struct bytes packed, struct role *role)
{
    struct image_origin origin;
    enum error error = origin_read(packed, &origin);

    CHECK(error == OK);
    const struct bytes people[] = {account, origin.owner, origin.parts[FROM_PERSON],
                                   origin_linked_starter(txn, &origin)};
    bool holds_key = is_holder(txn, actor, &origin), is_found = holds_key;

    for (size_t i = 0; i < sizeof people / sizeof *people && !is_found; i++) {
        is_found = people[i].size > 0 && people_same(txn, actor, people[i]);
    }
    if (is_found && origin.holders.size > 0 && catalog_is_robot(txn, account)) {
        role->robot = account;
        role->holds_key = holds_key;
    }
    return is_found;
}

/* The most repositories that are searched for earlier pushes of one promoted image. Anybody can add
 * a digest to many repositories, so reaching the limit must not rule a person out. */
constexpr unsigned EARLIER_PUSHES_MAX = 1000;

struct builder_search {
    struct catalog_txn *txn;
    struct bytes pipeline, actor;
    struct role *role;
    unsigned looks_left;
    bool is_found;
};

/* A copy of an image has another pusher, but the same builder. Later pushes do not count, so that
 * no change outside the promotion can take back an approval. */
static bool has_pushed_earlier(struct builder_search *search, const struct image_manifest *manifest)
{
    const struct manifest_record *own = manifest->record;
    struct manifest_record other;
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, search->txn, manifest->digest) {
        struct role role = *search->role;

        if (search->looks_left == 0) {
            return false;
        }
        search->looks_left--;
        if (catalog_manifest(search->txn, repository, manifest->digest, &other) == OK &&
            other.since_ms < own->since_ms &&
            !(bytes_equal(other.pusher, own->pusher) && bytes_equal(other.origin, own->origin)) &&
            is_behind(search->txn, search->actor, other.pusher, other.origin, &role) &&
            repository_is_in_pipeline(search->txn, repository, search->pipeline)) {
            *search->role = role;
            return true;
        }
    }
    return false;
}

static void visit_built(void *data, const struct image_manifest *manifest)
{
    struct builder_search *search = data;
    const struct manifest_record *record = manifest->record;

    search->is_found =
        search->is_found ||
        is_behind(search->txn, search->actor, record->pusher, record->origin, search->role) ||
        (catalog_level(search->txn) >= LEVEL_12 && has_pushed_earlier(search, manifest));
}

static struct role role_of(struct catalog_txn *txn, const struct promotion *promotion,
                           struct bytes actor)
{
    struct role role = {};
    struct builder_search search = {txn, promotion->pipeline, actor, &role};
    size_t i;

    role.is_requester = is_behind(txn, actor, promotion->requester, promotion->origin, &role);
    for (i = 0; i < promotion->n_items && !search.is_found; i++) {
        search.looks_left = EARLIER_PUSHES_MAX;
        if (!image_search(txn, promotion->items[i].source, &promotion->items[i].root, visit_built,
                          &search)) {
            search.is_found = true; /* The actor may have built a part that was not reached. */
        }
    }
    role.is_builder = search.is_found;
    return role;
}

static bool role_may_approve(const struct approvals_settings *settings, struct role role)
{
    return (settings->requester_may_approve || !role.is_requester) &&
           (settings->builder_may_approve || !role.is_builder);
}

bool approvals_rule_out(struct catalog_txn *txn, const struct gate *gate,
                        const struct promotion *promotion, struct bytes actor)
{
    const struct gate *gates = gate->n_parts > 0 ? gate->parts : gate;
    size_t n = gate->n_parts > 0 ? gate->n_parts : 1;
    bool has_approvals = false;

    for (size_t i = 0; i < n; i++) {
        if (gates[i].kind != &gate_kind_approvals) {
            continue;
        }
        if (role_may_approve(gates[i].settings, role_of(txn, promotion, actor))) {
            return false;
        }
        has_approvals = true;
    }
    return has_approvals;
}

/* The rules that include the actor. */
static rule_set rules_of(struct catalog_txn *txn, const struct panel *panel, struct bytes actor)
{
    rule_set rules = 0;

    for (size_t i = 0; i < panel->n_rules; i++) {
        rules |= approvers_include(txn, panel->rules[i], actor) ? RULE_BIT(i) : 0;
    }
    return rules;
}

/* The rules whose gates accept somebody with this role. */
static rule_set rules_open_to(const struct panel *panel, struct role role)
{
    rule_set rules = 0;

    for (size_t i = 0; i < panel->n_rules; i++) {
        rules |= role_may_approve(panel->gates[i]->settings, role) ? RULE_BIT(i) : 0;
    }
    return rules;
}

/* The rules for which the approval counts: it is for this plan, recent enough, and by another
 * person with the right to approve. */
static rule_set rules_of_approval(const struct gate_input *input, const struct panel *panel,
                                  const struct approval *approval)
{
    const struct promotion *promotion = input->promotion;
    struct catalog_txn *txn = input->txn;
    uint64_t age_ms = stamp_age(txn, approval->time_ms, input->now_ms);
    rule_set rules;

    if (!approval->is_approval || !digest_equal(&approval->plan_hash, &promotion->plan_hash)) {
        return 0;
    }
    rules = rules_of(txn, panel, approval->actor);
    for (size_t i = 0; i < panel->n_rules; i++) {
        const struct approvals_settings *settings = panel->gates[i]->settings;

        if (settings->expire_ms > 0 && age_ms >= settings->expire_ms) {
            rules &= ~RULE_BIT(i);
        }
    }
    if (rules != 0) {
        rules &= rules_open_to(panel, role_of(txn, promotion, approval->actor));
    }
    return rules != 0 && gates_may_approve(txn, promotion, approval->actor, approval->time_ms)
               ? rules
               : 0;
}

/* Does a gate of type any pass by a part that takes nobody from other gates? */
static bool passes_without_seats(const struct gate_input *input)
{
    struct gate_input part = *input;
    struct gate_outcome outcome;

    for (size_t i = 0; i < input->gate->n_parts; i++) {
        part.gate = &input->gate->parts[i];
        if (part.gate->kind == &gate_kind_approvals &&
            approvals_counting(part.txn, part.stage, part.gate) == COUNTS_ONCE_IN_STAGE) {
            continue;
        }
        gate_answer(&part, &outcome);
        if (gate_result_passes(outcome.result)) {
            return true;
        }
    }
    return false;
}

/* A gate needs no people if this promotion gets past it in another way. */
static bool is_rival(const struct gate_input *input)
{
    struct overriders overriders;

    if (!gate_applies(input->txn, input->stage, input->gate, input->promotion) ||
        !gate_is_in_scope(input->txn, input->gate, input->promotion)) {
        return false;
    }
    overriders_find(input->txn, input->stage, input->gate, input->promotion, input->now_ms,
                    &overriders);
    return !overriders.prevail && !passes_without_seats(input);
}

/* The approvals of a gate so far. */
struct tally {
    struct panel panel; /* Its people are those whose approvals count. */
    unsigned wanted, missing;
    rule_set lacking; /* The gate's rules for which another approval helps. */
};

static void count_approvals(const struct gate_input *input, struct tally *out)
{
    const struct promotion *promotion = input->promotion;
    struct panel *panel = &out->panel;

    panel_open(input, is_rival, panel);
    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];
        rule_set rules = rules_of_approval(input, panel, approval);

        if (rules != 0) {
            seats_add(&panel->seats, catalog_person(input->txn, approval->actor), rules);
        }
    }
    panel_settle(panel);
    out->wanted = seats_wanted(&panel->seats, panel->own);
    out->missing = panel_missing(panel, &out->lacking);
}

/* Adds what has changed since the last approval of another plan, if there is one. */
static void describe_void(const struct gate_input *input, struct gate_outcome *out)
{
    const struct promotion *promotion = input->promotion;
    const struct approval *last = NULL;
    struct policy_record policy;
    char change[GATE_NEXT_SIZE];

    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];

        if (!digest_equal(&approval->plan_hash, &promotion->plan_hash) &&
            (last == NULL || approval->time_ms > last->time_ms)) {
            last = approval;
        }
    }
    if (last == NULL) {
        return;
    }
    if (policy_find(input->txn, promotion->pipeline, &policy) == OK &&
        policy.time_ms > last->time_ms) {
        message_write(change, sizeof change, MESSAGE(SAY_CHANGED_BY, policy.actor));
    } else {
        plan_change_describe(input->txn, promotion, last->time_ms, change, sizeof change);
    }
    gate_say_more(out, MESSAGE(SAY_APPROVALS_VOID, message_quote(change)));
}

/* "group managers", or for several rules "different people (group managers; alice, bob)". */
static void describe_rules(const struct approvals_settings *settings, rule_set rules, char *written,
                           size_t size)
{
    for (size_t i = 0; i < settings->n_rules; i++) {
        if ((rules >> i & 1) != 0) {
            people_name(&settings->rules[i], written, size);
        }
    }
    if ((rules & (rules - 1)) != 0) {
        message_write(written, size, MESSAGE(SAY_DIFFERENT_PEOPLE, message_quote(written)));
    }
}

/* rules: those that the text names. people: the message that names their people. */
static void describe_missing(const struct gate_input *input, const struct tally *tally,
                             rule_set rules, const char *people, struct gate_outcome *out)
{
    const struct approvals_settings *settings = input->gate->settings;
    const struct promotion *promotion = input->promotion;
    const struct panel *panel = &tally->panel;
    const unsigned given = tally->wanted - tally->missing;

    if (panel->rivals != 0 && tally->missing > seats_empty(&panel->seats, panel->own, NULL)) {
        gate_say(out, MESSAGE(SAY_APPROVERS_SHARED, given, tally->wanted, message_quote(people),
                              input->stage->name));
        return;
    }
    if (panel->is_distinct && (settings->says_distinct || settings->n_rules > 1)) {
        /* Who counts for which rule is still open: count for all. */
        gate_say(out, MESSAGE(SAY_MORE_APPROVALS_MISSING, given, tally->wanted,
                              message_quote(people), tally->missing));
    } else {
        gate_say(out, MESSAGE(SAY_APPROVALS_MISSING, seats_people(&panel->seats, rules),
                              seats_wanted(&panel->seats, rules), message_quote(people)));
    }
    if (!settings->requester_may_approve) {
        gate_say_more(out, MESSAGE(SAY_NOT_REQUESTER, promotion->requester));
    }
    describe_void(input, out);
}

static void refuse(const struct gate_input *input, const struct tally *tally,
                   struct gate_outcome *out)
{
    const struct promotion *promotion = input->promotion;
    /* Rules that share their people lack them together; otherwise name the first. */
    rule_set rules = tally->panel.is_distinct ? tally->lacking : tally->lacking & -tally->lacking;
    char people[GATE_NEXT_SIZE - 256] = ""; /* It leaves room for the command. */

    describe_rules(input->gate->settings, rules, people, sizeof people);
    gate_refuse(out, GATE_PENDING, "APPROVALS_MISSING");
    describe_missing(input, tally, rules, people, out);
    /* A dry run has no id. */
    gate_advise(out, MESSAGE(promotion->id.size == 0 ? FIX_REQUEST_APPROVAL : FIX_APPROVE,
                             message_quote(people), promotion->id));
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct approvals_settings *settings = input->gate->settings;
    struct tally tally;
    unsigned given = 0;

    count_approvals(input, &tally);
    if (tally.missing > 0) {
        refuse(input, &tally, out);
        return;
    }
    for (size_t i = 0; i < settings->n_rules; i++) {
        given += seats_people(&tally.panel.seats, RULE_BIT(i));
    }
    if (tally.panel.is_distinct) {
        given = seats_people(&tally.panel.seats, tally.panel.own);
    }
    gate_say(out, MESSAGE(SAY_APPROVED, given, tally.wanted));
}

/* "1 of 2 approvals". Extra approvals for one rule do not make up for another. */
static void sum_up(const struct gate_input *input, json_t *view)
{
    struct tally tally;
    unsigned have, want;

    count_approvals(input, &tally);
    want = tally.wanted;
    have = want - tally.missing;
    json_object_set_new(view, "short",
                        json_sprintf("%u of %u approval%s", have, want, want == 1 ? "" : "s"));
    json_object_set_new(view, "have", json_integer(have));
    json_object_set_new(view, "want", json_integer(want));
}

static bool lacks_approvers(const struct gate *gate, const struct stage *stage,
                            struct account_search *accounts, struct reason *why)
{
    const struct approvals_settings *settings = gate->settings;
    struct panel panel;

    for (size_t i = 0; i < settings->n_rules; i++) {
        if (account_search_lacks(accounts, &settings->rules[i], &stage->repos, why)) {
            return true;
        }
    }
    panel_open(&(struct gate_input){accounts->txn, stage, gate}, panel_certain_rival, &panel);
    if (!panel.is_distinct || panel.n_rules == 1 ||
        !panel_lacks_accounts(&panel, stage, accounts)) {
        return false;
    }
    reason_set(why, "%s rules require more distinct approvers than exist",
               panel.rivals != 0 ? "the stage's" : "its");
    return true;
}

static bool lacks_people(const struct gate *gate, const struct stage *stage,
                         struct account_search *accounts, struct reason *why)
{
    const struct approvals_settings *settings = gate->settings;
    bool lacks;

    accounts->ruled_out = settings->builder_may_approve ? NULL : accounts->builders;
    if (accounts->ruled_out == NULL && !settings->requester_may_approve) {
        accounts->ruled_out = accounts->requesters;
    }
    lacks = lacks_approvers(gate, stage, accounts, why);
    accounts->ruled_out = NULL;
    return lacks;
}

static const char *const members[] = {
    "rules", "requesterMayApprove", "builderMayApprove", "expire", "distinct", NULL};

const struct gate_kind gate_kind_approvals = {.name = "approvals",
                                              .members = members,
                                              .is_for_people = true,
                                              .judges_withdrawals = true,
                                              .parse = approvals_parse,
                                              .decide = decide,
                                              .sum_up = sum_up,
                                              .lacks_people = lacks_people};

/* NULL if anybody with the right may approve. */
static json_t *name_of_rule(const struct people_rule *rule)
{
    struct buffer name;
    json_t *text;

    if (rule->group != NULL || rule->users == NULL) {
        return json_string(rule->group);
    }
    buffer_init(&name, PEOPLE_SIZE);
    if (rule->min > 1) {
        buffer_print(&name, "%u of ", rule->min);
    }
    for (size_t i = 0; i < json_array_size(rule->users); i++) {
        const char *user = json_string_value(json_array_get(rule->users, i));
        const char *joint = rule->min > 1 ? ", " : " or ";

        buffer_print(&name, "%s%s", i > 0 ? joint : "",
                     strncmp(user, "group:", 6) == 0 ? user + 6 : user);
    }
    text = json_string(buffer_string(&name));
    buffer_release(&name);
    return text;
}

void approvals_name_awaited(const struct gate_input *input, json_t *names)
{
    const struct approvals_settings *settings;
    struct gate_input own = *input;
    struct tally tally;

    for (size_t i = 0; i < input->gate->n_parts && own.gate->kind != &gate_kind_approvals; i++) {
        own.gate = &input->gate->parts[i];
    }
    PRE(own.gate->kind == &gate_kind_approvals);
    settings = own.gate->settings;
    count_approvals(&own, &tally);
    for (size_t i = 0; i < settings->n_rules; i++) {
        json_t *name = (tally.lacking >> i & 1) != 0 ? name_of_rule(&settings->rules[i]) : NULL;
        size_t k = 0;

        while (k < json_array_size(names) && !json_equal(json_array_get(names, k), name)) {
            k++;
        }
        if (name != NULL && k == json_array_size(names)) {
            json_array_append(names, name);
        }
        json_decref(name);
    }
}

/* 1 for a gate of type "approvals", else 0. *is_listed becomes true if the actor's approval would
 * count there. */
static size_t count_lists(struct catalog_txn *txn, const struct gate *gate, struct bytes actor,
                          struct role role, bool *is_listed)
{
    const struct approvals_settings *settings = gate->settings;
    size_t i;

    if (gate->kind != &gate_kind_approvals) {
        return 0;
    }
    for (i = 0; i < settings->n_rules; i++) {
        *is_listed = *is_listed || (approvers_include(txn, &settings->rules[i], actor) &&
                                    role_may_approve(settings, role));
    }
    return 1;
}

/* The same for all gates of the stage, and their parts. */
static size_t count_stage_lists(struct catalog_txn *txn, const struct stage *stage,
                                struct bytes actor, struct role role, bool *is_listed)
{
    size_t n = 0;

    for (size_t i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        n += count_lists(txn, gate, actor, role, is_listed);
        for (size_t k = 0; k < gate->n_parts; k++) {
            n += count_lists(txn, &gate->parts[k], actor, role, is_listed);
        }
    }
    return n;
}

bool gates_accept_approver(struct catalog_txn *txn, const struct stage *stage, struct bytes target,
                           struct bytes actor)
{
    bool is_listed = false;

    return catalog_account_stands(txn, actor, UINT64_MAX) && has_right(txn, actor, target) &&
           count_stage_lists(txn, stage, actor, (struct role){}, &is_listed) > 0 && is_listed;
}

enum error gates_check_approver(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *promotion, struct bytes actor,
                                bool is_approval, struct reason *why)
{
    struct role role;
    bool is_listed = false, would_be_listed = false;

    if (catalog_is_robot(txn, actor)) {
        return fail(why, ERROR_NOT_ELIGIBLE, "%.*s is a robot: approvals come from people",
                    BYTES_ARG(actor));
    }
    if (!gates_may_approve(txn, promotion, actor, UINT64_MAX)) {
        return fail(why, ERROR_NOT_ELIGIBLE,
                    "%.*s may not approve for stage %s: it takes a user with the action approve on "
                    "every target repository (%.*s%s)",
                    BYTES_ARG(actor), stage->name, BYTES_ARG(promotion->items[0].target),
                    promotion_size(promotion) > 1 ? ", ..." : "");
    }
    if (!is_approval) {
        return OK;
    }
    if (count_stage_lists(txn, stage, actor, (struct role){}, &would_be_listed) == 0) {
        return fail(why, ERROR_NOT_ELIGIBLE, "stage %s has no approvals gate: nothing to approve",
                    stage->name);
    }
    role = role_of(txn, promotion, actor); /* Last, since it searches other repositories. */
    (void)count_stage_lists(txn, stage, actor, role, &is_listed);
    if (!is_listed) {
        return fail(
            why, ERROR_NOT_ELIGIBLE,
            role.is_requester ? "%.*s asked for this promotion and cannot approve it for "
                                "stage %s: somebody else has to"
            : role.is_builder ? "%.*s pushed what is promoted and cannot approve it for "
                                "stage %s: somebody else has to"
                              : "%.*s is not among the people whose approval stage %s wants",
            BYTES_ARG(role.is_requester || role.is_builder ? catalog_person(txn, actor) : actor),
            stage->name);
    }
    return OK;
}

static bool expire_within(const struct gate *gates, size_t n, uint64_t age_ms)
{
    for (size_t i = 0; i < n; i++) {
        const struct approvals_settings *settings =
            gates[i].kind == &gate_kind_approvals ? gates[i].settings : NULL;

        if ((settings != NULL && settings->expire_ms > 0 && settings->expire_ms <= age_ms) ||
            expire_within(gates[i].parts, gates[i].n_parts, age_ms)) {
            return true;
        }
    }
    return false;
}

bool approvals_want_renewal(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, const struct approval *approval,
                            uint64_t now_ms)
{
    return !gates_may_approve(txn, promotion, approval->actor, approval->time_ms) ||
           expire_within(stage->gates, stage->n_gates,
                         2 * stamp_age(txn, approval->time_ms, now_ms));
}

/* Appends a hint, and returns true, if the actor seems to fit one of the rules but does not. */
static bool explain_in(struct catalog_txn *txn, const struct gate *gates, size_t n,
                       struct bytes actor, struct reason *why)
{
    for (size_t i = 0; i < n; i++) {
        const struct approvals_settings *settings = gates[i].settings;

        for (size_t k = 0; gates[i].kind == &gate_kind_approvals && k < settings->n_rules; k++) {
            if (people_explain_exclusion(txn, &settings->rules[k], actor, why)) {
                return true;
            }
        }
        if (explain_in(txn, gates[i].parts, gates[i].n_parts, actor, why)) {
            return true;
        }
    }
    return false;
}

void approvals_explain_exclusion(struct catalog_txn *txn, const struct stage *stage,
                                 struct bytes actor, struct reason *why)
{
    (void)explain_in(txn, stage->gates, stage->n_gates, actor, why);
}

void approvals_explain_key(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion *promotion, struct bytes actor,
                           struct reason *why)
{
    bool is_listed = false, would_be_listed = false;
    struct role role;

    (void)count_stage_lists(txn, stage, actor, (struct role){}, &would_be_listed);
    if (!would_be_listed || catalog_is_robot(txn, actor) ||
        !gates_may_approve(txn, promotion, actor, UINT64_MAX)) {
        return;
    }
    role = role_of(txn, promotion, actor);
    (void)count_stage_lists(txn, stage, actor, role, &is_listed);
    if (role.robot.size == 0 || is_listed) {
        return;
    }
    reason_set(
        why,
        BYTES_FMT
        " %s the robot " BYTES_FMT " %s, and so cannot approve it: another user must approve "
        "it. If the key's receiver and the robot's person are the only approvers, a lead runs "
        "`caisson robot rotate " BYTES_FMT
        " --person NAME` with their own name, and the robot %s again",
        BYTES_ARG(catalog_person(txn, actor)),
        role.holds_key ? "received the key with which" : "is the person of", BYTES_ARG(role.robot),
        role.holds_key    ? (role.is_builder ? "pushed the image" : "requested this promotion")
        : role.is_builder ? "that pushed the image"
                          : "that requested this promotion",
        BYTES_ARG(role.robot), role.is_builder ? "builds it" : "requests it");
}

/* --- who can still approve -------------------------------------------------------------------- */

/* The most accounts that are examined for one gate. Each of them may take a seat. */
constexpr int LOOKS_MAX = SEATS_PEOPLE_MAX - APPROVALS_MAX;

struct approver_search {
    const struct gate_input *input;
    bool shows_members;
    struct tally now;
    struct panel best;        /* The panel after everyone who can approve has done so. */
    rule_set unknown_rules;   /* The rules that more people may fit than were found. */
    struct bytes requester;   /* The first person who is ruled out only as a requester... */
    rule_set requester_rules; /* ...and the rules that they could approve for otherwise. */
    rule_set builder_rules;   /* The same for the users who count as builders. */
    /* The same for those who had a robot's key, and for the people of such robots. */
    rule_set holder_rules, person_rules;
    struct bytes robot;
    size_t n_looks;
    struct approvers *out;
};

/* Would the person's approval for these rules fill a seat? It may be one of a rival, because the
 * gate then has one person less to share. */
static bool would_help(const struct tally *now, struct bytes person, rule_set rules)
{
    struct panel then = now->panel;
    rule_set all = then.own | then.rivals;

    seats_add(&then.seats, person, rules);
    return then.is_distinct
               ? seats_empty(&then.seats, all, NULL) < seats_empty(&now->panel.seats, all, NULL)
               : panel_missing(&then, NULL) < now->missing;
}

/* Returns true if the account can approve, and its approval brings the gate closer to passing. */
static bool examine_account(struct approver_search *search, struct bytes account)
{
    const struct promotion *promotion = search->input->promotion;
    const struct panel *panel = &search->now.panel;
    struct catalog_txn *txn = search->input->txn;
    bool has_right = gates_may_approve(txn, promotion, account, UINT64_MAX);
    struct bytes person = catalog_person(txn, account);
    rule_set listing, unless_requester, rules;
    struct user_record user;
    struct role role;

    /* An identity provider may give the permission at the user's next login. */
    if (!has_right && ((catalog_user(txn, account, &user) == OK && !user_is_external(txn, &user)) ||
                       !account_search_has_outside_groups(txn))) {
        return false;
    }
    role = role_of(txn, promotion, account);
    listing = rules_of(txn, panel, account);
    rules = listing & rules_open_to(panel, role);
    if (!has_right) {
        search->unknown_rules |= rules;
        return false;
    }
    unless_requester = listing & rules_open_to(panel, (struct role){.is_builder = role.is_builder});
    search->builder_rules |= listing & ~unless_requester;
    if (role.holds_key && rules != listing) {
        search->holder_rules |= listing & ~rules;
        search->robot = role.robot;
    } else if (role.robot.size > 0) {
        search->person_rules |= listing & ~rules;
    }
    if (unless_requester != rules &&
        (search->requester.size == 0 || bytes_equal(search->requester, person))) {
        search->requester = person;
        search->requester_rules |= unless_requester;
    }
    if (rules == 0) {
        return false;
    }
    seats_add(&search->best.seats, person, rules);
    return would_help(&search->now, person, rules);
}

static void add_name(json_t *names, struct bytes name)
{
    if (!json_list_has(names, name)) {
        json_array_append_new(names, json_of_text(name));
    }
}

static bool add_account(void *data, struct bytes account)
{
    struct names *accounts = data;

    names_add(accounts, account);
    return accounts->n <= DOCUMENT_NAMES_MAX;
}

/* entry: as for account_search_walk(). rule: the set that has only the entry's rule. */
static void examine_entry(struct approver_search *search, struct bytes entry, rule_set rule)
{
    struct names accounts = {.n = 0};
    struct account_search walk = {.txn = search->input->txn, .looks_max = LOOKS_MAX};
    bool is_known = account_search_walk(&walk, entry, add_account, &accounts) &&
                    search->n_looks + accounts.n <= LOOKS_MAX;
    bool is_needed = (search->now.lacking & rule) != 0, has_unnamed = !is_known;

    search->unknown_rules |= is_known ? 0 : rule;
    for (size_t i = 0; i < accounts.n && is_known; i++) {
        search->n_looks++;
        if (!examine_account(search, names_at(&accounts, i)) || !is_needed) {
            continue;
        }
        if (search->shows_members) {
            add_name(search->out->names, names_at(&accounts, i));
        } else {
            has_unnamed = true;
        }
    }
    if (has_unnamed && is_needed && entry.size > 0) {
        add_name(search->out->names, entry);
    }
    search->out->has_others |= has_unnamed && is_needed && entry.size == 0;
    free(accounts.more);
    account_search_release(&walk);
}

/* Returns true if the gate can pass, or if that is unknown. */
static bool find_approvers(const struct gate_input *input, bool shows_members,
                           struct approvers *out)
{
    struct approver_search search = {.input = input, .shows_members = shows_members, .out = out};
    struct panel *best = &search.best;
    rule_set lacking;

    count_approvals(input, &search.now);
    *best = search.now.panel;
    best->rivals &= ~best->optional; /* Further approvals may let those gates use other parts. */
    out->needs_several |= search.now.missing > 1;
    for (size_t k = 0; k < best->n_rules; k++) {
        const json_t *users = best->rules[k]->users;

        if (users == NULL) {
            examine_entry(&search, BYTES_NONE, RULE_BIT(k));
        }
        for (size_t i = 0; i < json_array_size(users); i++) {
            examine_entry(&search, json_bytes(json_array_get(users, i)), RULE_BIT(k));
        }
    }
    for (size_t k = 0; k < best->n_rules; k++) {
        if ((search.unknown_rules & RULE_BIT(k)) != 0) {
            best->seats.wanted[k] = 0;
        }
    }
    if (panel_missing(best, &lacking) == 0) {
        return true;
    }
    out->short_rule = best->rules[__builtin_ctzll(lacking)];
    out->excludes_builder |= (search.builder_rules & lacking) != 0;
    if ((search.holder_rules & lacking) != 0) {
        out->key_robot = search.robot;
        out->excludes_key_person = (search.person_rules & lacking) != 0;
    }
    if (search.requester_rules != 0) {
        seats_add(&best->seats, search.requester, search.requester_rules);
        if (panel_missing(best, NULL) == 0) {
            out->needed_requester = search.requester;
        }
    }
    return false;
}

void approvals_find_approvers(const struct gate_input *input, bool shows_members,
                              struct approvers *out)
{
    const struct gate *gates = input->gate->n_parts > 0 ? input->gate->parts : input->gate;
    size_t n = input->gate->n_parts > 0 ? input->gate->n_parts : 1;
    struct gate_input part = *input;
    bool can_pass[GATE_PARTS_MAX], has_way = false;

    *out = (struct approvers){.names = json_array()};
    for (size_t i = 0; i < n; i++) {
        part.gate = &gates[i];
        can_pass[i] = part.gate->kind == &gate_kind_approvals &&
                      find_approvers(&part, shows_members, out);
        has_way |= can_pass[i];
    }
    if (!has_way || out->short_rule == NULL) {
        return;
    }
    /* It would not help to ask the approvers of a part that cannot pass. */
    json_array_clear(out->names);
    *out = (struct approvers){.names = out->names};
    for (size_t i = 0; i < n; i++) {
        part.gate = &gates[i];
        if (can_pass[i]) {
            (void)find_approvers(&part, shows_members, out);
        }
    }
}
