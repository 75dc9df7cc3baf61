#include "promotion/gates/approvals.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/seats.h"
#include "promotion/policy/account_search.h"
#include "promotion/policy/people.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/policy.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/plan_change.h"
#include "promotion/record/promotion.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name_set.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* "approvals": enough distinct people of the given groups have approved exactly this plan. A
 * person counts for each rule that they fit; with "distinct", for one of them. */

constexpr int RULES_MAX = SEATS_RULES_MAX;
constexpr unsigned ALL_RULES = (1u << RULES_MAX) - 1;
/* The size of the list of people in a sentence. It leaves room for the command. */
constexpr int PEOPLE_SIZE = 768;
constexpr int CHANGE_SIZE =
    512; /* The size of the text that says what has changed since an approval. */

static_assert(APPROVALS_MAX <= SEATS_PEOPLE_MAX &&
                  RULES_MAX * DOCUMENT_NAMES_MAX <= SEATS_PEOPLE_MAX,
              "all people can be seated");

struct approvals_settings {
    struct people_rule rules[RULES_MAX];
    size_t n_rules;
    bool requester_may_approve, builder_may_approve;
    bool is_distinct, says_distinct; /* says_distinct: true or false, but not left out. */
    uint64_t expire_ms;              /* 0: never. */
};

/* --- the document ----------------------------------------------------------------------------- */

static enum error rule_parse(const json_t *object, const char *gate_place, size_t number,
                             const json_t *groups, struct people_rule *out, struct reason *why)
{
    static const char *const allowed[] = {"group", "users", "min", NULL};
    char place[320];
    enum error error;

    snprintf(place, sizeof place, "%s, rule %zu", gate_place, number + 1);
    error = document_check_members(object, place, allowed, NULL, why);
    return error == OK ? people_parse(object, place, groups, out, why) : error;
}

/* Could the rules be met if all people approved? Those whose people are not named can. */
static bool can_be_distinct(const struct approvals_settings *settings)
{
    struct seats seats = {.n_people = 0};
    unsigned lacking;

    for (size_t i = 0; i < settings->n_rules; i++) {
        const struct people_rule *rule = &settings->rules[i];
        const json_t *user;
        size_t k;

        if (!people_are_named(rule)) {
            continue;
        }
        seats.wanted[i] = rule->min;
        json_array_foreach(rule->users, k, user)
        {
            seats_add(&seats, bytes_of_string(json_string_value(user)), 1u << i);
        }
    }
    return seats_empty(&seats, &lacking) == 0;
}

static enum error parse_distinct(const struct gate_document *document, struct gate *gate,
                                 struct reason *why)
{
    struct approvals_settings *out = gate->settings;
    enum error error =
        document_bool(document->object, document->place, "distinct", &out->is_distinct, why);

    out->says_distinct = json_object_get(document->object, "distinct") != NULL;
    if (out->says_distinct) {
        gate->level = LEVEL_7;
    }
    if (error == OK && out->is_distinct && !can_be_distinct(out)) {
        return fail(
            why, ERROR_INVALID,
            "%s can never pass: with distinct, its rules require more people than they list",
            document->place);
    }
    return error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct approvals_settings *out = gate->settings = memory_zero(sizeof *out);
    const json_t *rules = json_object_get(document->object, "rules");
    enum error error;

    if (!json_is_array(rules) || json_array_size(rules) == 0 ||
        json_array_size(rules) > RULES_MAX) {
        return fail(why, ERROR_INVALID,
                    "%s: rules must be a list of 1 to %d rules, such as [{\"min\": 2}]",
                    document->place, RULES_MAX);
    }
    error = document_bool(document->object, document->place, "requesterMayApprove",
                          &out->requester_may_approve, why);
    if (error == OK) {
        error = document_bool(document->object, document->place, "builderMayApprove",
                              &out->builder_may_approve, why);
    }
    for (; out->n_rules < json_array_size(rules) && error == OK; out->n_rules++) {
        error = rule_parse(json_array_get(rules, out->n_rules), document->place, out->n_rules,
                           document->groups, &out->rules[out->n_rules], why);
        gate->level = out->rules[out->n_rules].level > gate->level ? out->rules[out->n_rules].level
                                                                   : gate->level;
    }
    if (error == OK) {
        error = parse_distinct(document, gate, why);
    }
    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "expire", &out->expire_ms, why);
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* --- deciding --------------------------------------------------------------------------------- */

bool gates_may_approve(struct catalog_txn *txn, const struct promotion *promotion,
                       struct bytes actor, uint64_t decided_ms)
{
    size_t i;

    if (!catalog_account_stands(txn, actor, decided_ms)) {
        return false;
    }
    for (i = 0; i < promotion_size(promotion); i++) {
        struct rights rights = subject_rights(txn, actor, promotion->items[i].target);

        if (!rights.is_known || (rights_settle(&rights) & ACTION_APPROVE) == 0) {
            return false;
        }
    }
    return promotion_size(promotion) > 0;
}

/* The actor's part in the promotion so far, under any of their accounts. */
struct role {
    /* is_builder: pushed one of the images or a part of its index, or started the job that did. */
    bool is_requester, is_builder;
};

struct builder_search {
    struct catalog_txn *txn;
    struct bytes actor;
    bool is_found;
};

static void visit_built(void *data, const struct image_manifest *manifest)
{
    struct builder_search *search = data;
    struct bytes builders[2] = {manifest->record->pusher, BYTES_NONE};
    struct image_origin origin;

    if (origin_read(manifest->record->origin, &origin) == OK) {
        builders[1] = origin.parts[FROM_PERSON];
    }
    for (size_t i = 0; i < 2 && !search->is_found; i++) {
        search->is_found = builders[i].size > 0 &&
                           people_same(search->txn, search->actor, builders[i]);
    }
}

static struct role role_of(struct catalog_txn *txn, const struct promotion *promotion,
                           struct bytes actor)
{
    struct role role = {.is_requester = people_same(txn, actor, promotion->requester)};
    struct builder_search search = {txn, actor, false};
    size_t i;

    for (i = 0; i < promotion->n_items && !search.is_found; i++) {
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

/* True if the approval counts for the gate: it is for this plan, recent enough, and by another
 * person with the right to approve. */
static bool approval_counts(struct catalog_txn *txn, const struct approvals_settings *settings,
                            const struct promotion *promotion, const struct approval *approval,
                            uint64_t now_ms)
{
    if (!approval->is_approval || !digest_equal(&approval->plan_hash, &promotion->plan_hash)) {
        return false;
    }
    if (settings->expire_ms > 0 &&
        stamp_age(txn, approval->time_ms, now_ms) >= settings->expire_ms) {
        return false;
    }
    return role_may_approve(settings, role_of(txn, promotion, approval->actor)) &&
           gates_may_approve(txn, promotion, approval->actor, approval->time_ms);
}

/* The approvals of a gate so far. Sets of rules are as in promotion/gates/seats.h. */
struct tally {
    struct seats seats; /* The people whose approvals count. */
    unsigned missing;   /* Approvals. */
    unsigned lacking;   /* The rules for which another approval helps. */
};

/* Set `missing` and `lacking` from the seats. */
static void count_missing(const struct approvals_settings *settings, struct tally *tally)
{
    tally->missing = tally->lacking = 0;
    if (settings->is_distinct) {
        tally->missing = seats_empty(&tally->seats, &tally->lacking);
        return;
    }
    for (size_t k = 0; k < settings->n_rules; k++) {
        unsigned count = seats_people(&tally->seats, 1u << k), min = tally->seats.wanted[k];

        if (count < min) {
            tally->missing += min - count;
            tally->lacking |= 1u << k;
        }
    }
}

/* The set of rules that include the actor. */
static unsigned rules_of(struct catalog_txn *txn, const struct approvals_settings *settings,
                         struct bytes actor)
{
    unsigned rules = 0;

    for (size_t k = 0; k < settings->n_rules; k++) {
        rules |= approvers_include(txn, &settings->rules[k], actor) ? 1u << k : 0;
    }
    return rules;
}

static void count_approvals(const struct gate_input *input, struct tally *out)
{
    const struct approvals_settings *settings = input->gate->settings;
    const struct promotion *promotion = input->promotion;
    struct catalog_txn *txn = input->txn;

    *out = (struct tally){.missing = 0};
    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];
        unsigned rules = rules_of(txn, settings, approval->actor);

        if (rules != 0 && approval_counts(txn, settings, promotion, approval, input->now_ms)) {
            seats_add(&out->seats, catalog_person(txn, approval->actor), rules);
        }
    }
    for (size_t k = 0; k < settings->n_rules; k++) {
        out->seats.wanted[k] = settings->rules[k].min;
    }
    count_missing(settings, out);
}

/* Says what has changed since the last approval of another plan; "" if there is no such approval.
 */
static void describe_void(const struct gate_input *input, char *text, size_t size)
{
    const struct promotion *promotion = input->promotion;
    const struct approval *last = NULL;
    struct policy_record policy;
    char change[CHANGE_SIZE] = "";

    for (size_t i = 0; i < promotion->n_approvals; i++) {
        const struct approval *approval = &promotion->approvals[i];

        if (!digest_equal(&approval->plan_hash, &promotion->plan_hash) &&
            (last == NULL || approval->time_ms > last->time_ms)) {
            last = approval;
        }
    }
    text[0] = '\0';
    if (last == NULL) {
        return;
    }
    if (!replays_below(input->txn, LEVEL_8)) {
        if (policy_find(input->txn, promotion->pipeline, &policy) == OK &&
            policy.time_ms > last->time_ms) {
            snprintf(change, sizeof change, "the pipeline was changed by %.*s",
                     BYTES_ARG(policy.actor));
        } else {
            plan_change_describe(input->txn, promotion, last->time_ms, change, sizeof change);
        }
    }
    snprintf(text, size, "; earlier approvals were for another plan%s%s",
             change[0] != '\0' ? ": since then, " : "", change);
}

/* "group managers", or for several rules "different people (group managers; alice, bob)". */
static void describe_rules(const struct approvals_settings *settings, unsigned rules, char *text,
                           size_t size)
{
    bool are_several = (rules & (rules - 1)) != 0;
    struct buffer all;

    buffer_init(&all, (RULES_MAX + 1) * size);
    for (size_t i = 0; i < settings->n_rules; i++) {
        if ((rules >> i & 1) != 0) {
            people_describe(&settings->rules[i], text, size);
            buffer_print(&all, "%s%s", all.size > 0 ? "; " : "", text);
        }
    }
    snprintf(text, size, are_several ? "different people (%s)" : "%s", buffer_string(&all));
    buffer_release(&all);
}

static void refuse(const struct gate_input *input, const struct tally *tally,
                   struct gate_outcome *out)
{
    const struct approvals_settings *settings = input->gate->settings;
    const struct promotion *promotion = input->promotion;
    /* Rules that share their people lack them together; otherwise name the first. */
    unsigned rules = settings->is_distinct ? tally->lacking : tally->lacking & -tally->lacking;
    char people[PEOPLE_SIZE], count[64], earlier[CHANGE_SIZE + 64];

    if (settings->is_distinct) { /* Who counts for which rule is still open: count for all. */
        unsigned wanted = seats_wanted(&tally->seats, ALL_RULES);

        snprintf(count, sizeof count, "%u of %u approvals; %u more", wanted - tally->missing,
                 wanted, tally->missing);
    } else {
        snprintf(count, sizeof count, "%u of %u approvals", seats_people(&tally->seats, rules),
                 seats_wanted(&tally->seats, rules));
    }
    describe_rules(settings, rules, people, gate_room(out, 160, sizeof people));
    letters_mark_cut(people, sizeof people);
    describe_void(input, earlier, sizeof earlier);
    gate_refuse(out, GATE_PENDING, "APPROVALS_MISSING");
    snprintf(out->text, sizeof out->text, "%s from %s%s%.*s%s%s", count, people,
             settings->requester_may_approve ? "" : "; requester ",
             settings->requester_may_approve ? 0 : (int)promotion->requester.size,
             (const char *)promotion->requester.data,
             settings->requester_may_approve ? "" : " does not count", earlier);
    if (promotion->id.size == 0) { /* A dry run. */
        snprintf(out->next, sizeof out->next, "request the promotion, and ask %s to approve it",
                 people);
    } else {
        snprintf(out->next, sizeof out->next, "ask %s to run: caisson approve %.*s", people,
                 BYTES_ARG(promotion->id));
    }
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
        given += seats_people(&tally.seats, 1u << i);
    }
    if (settings->is_distinct) {
        given = seats_people(&tally.seats, ALL_RULES);
    }
    snprintf(out->text, sizeof out->text, "%u %s given, %u wanted", given,
             gate_words(input->txn, input->promotion, given, "approval", "approvals"),
             seats_wanted(&tally.seats, ALL_RULES));
}

/* "1 of 2 approvals". Extra approvals for one rule do not make up for another. */
static void sum_up(const struct gate_input *input, json_t *view)
{
    struct tally tally;
    unsigned have, want;

    count_approvals(input, &tally);
    want = seats_wanted(&tally.seats, ALL_RULES);
    have = want - tally.missing;
    json_object_set_new(view, "short",
                        json_sprintf("%u of %u approval%s", have, want, want == 1 ? "" : "s"));
    json_object_set_new(view, "have", json_integer(have));
    json_object_set_new(view, "want", json_integer(want));
}

static bool lacks_people(const struct gate *gate, const struct stage *stage,
                         struct account_search *accounts, struct reason *why)
{
    const struct approvals_settings *settings = gate->settings;
    struct seats seats = {.n_people = 0};
    unsigned lacking;

    for (size_t i = 0; i < settings->n_rules; i++) {
        if (account_search_lacks(accounts, &settings->rules[i], &stage->repos, why)) {
            return true;
        }
    }
    for (size_t i = 0; i < settings->n_rules && settings->is_distinct; i++) {
        struct bytes people[DOCUMENT_NAMES_MAX];
        size_t n = account_search_find(accounts, &settings->rules[i], &stage->repos, people,
                                       DOCUMENT_NAMES_MAX);

        seats.wanted[i] = n < DOCUMENT_NAMES_MAX ? settings->rules[i].min : 0; /* Else: plenty. */
        for (size_t k = 0; k < n && n < DOCUMENT_NAMES_MAX; k++) {
            seats_add(&seats, people[k], 1u << i);
        }
    }
    snprintf(why->text, sizeof why->text, "its rules require more distinct approvers than exist");
    return seats_empty(&seats, &lacking) > 0;
}

static const char *const members[] = {
    "rules", "requesterMayApprove", "builderMayApprove", "expire", "distinct", NULL};

const struct gate_kind gate_kind_approvals = {.name = "approvals",
                                              .members = members,
                                              .is_for_people = true,
                                              .judges_withdrawals = true,
                                              .parse = parse,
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

bool approvals_may_count_twice(const struct gate *gate, const struct gate *other)
{
    const struct approvals_settings *one = gate->settings, *two = other->settings;

    if (gate->kind != &gate_kind_approvals || other->kind != &gate_kind_approvals ||
        (gate == other && one->says_distinct)) {
        return false;
    }
    if ((one->says_distinct && !one->is_distinct) || (two->says_distinct && !two->is_distinct)) {
        return false;
    }
    for (size_t i = 0; i < one->n_rules; i++) {
        for (size_t k = gate == other ? i + 1 : 0; k < two->n_rules; k++) {
            if (people_may_overlap(&one->rules[i], &two->rules[k])) {
                return true;
            }
        }
    }
    return false;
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

enum error gates_check_approver(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion *promotion, struct bytes actor,
                                bool is_approval, struct reason *why)
{
    struct role role = role_of(txn, promotion, actor);
    bool is_listed = false;
    size_t n_gates = 0, i, k;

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
    for (i = 0; i < stage->n_gates; i++) {
        const struct gate *gate = &stage->gates[i];

        n_gates += count_lists(txn, gate, actor, role, &is_listed);
        for (k = 0; k < gate->n_parts; k++) {
            n_gates += count_lists(txn, &gate->parts[k], actor, role, &is_listed);
        }
    }
    if (!is_approval) {
        return OK;
    }
    if (n_gates == 0) {
        return fail(why, ERROR_NOT_ELIGIBLE, "stage %s has no approvals gate: nothing to approve",
                    stage->name);
    }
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

static const char *confused_group_of(struct catalog_txn *txn, const struct gate *gate,
                                     struct bytes actor)
{
    const struct approvals_settings *settings = gate->settings;
    const char *group = NULL;

    for (size_t i = 0; gate->kind == &gate_kind_approvals && i < settings->n_rules; i++) {
        if (people_confuse_groups(txn, &settings->rules[i], actor)) {
            return settings->rules[i].group;
        }
    }
    for (size_t i = 0; i < gate->n_parts && group == NULL; i++) {
        group = confused_group_of(txn, &gate->parts[i], actor);
    }
    return group;
}

void approvals_explain_groups(struct catalog_txn *txn, const struct stage *stage,
                              struct bytes actor, struct reason *why)
{
    size_t used = strlen(why->text);
    const char *group = NULL;

    for (size_t i = 0; i < stage->n_gates && group == NULL; i++) {
        group = confused_group_of(txn, &stage->gates[i], actor);
    }
    if (group != NULL) {
        snprintf(why->text + used, sizeof why->text - used,
                 "; you are in the cluster group %s, but the gate uses the pipeline's own group of "
                 "that name. To use the cluster group, an administrator must add \"group:%s\" to "
                 "that list under \"groups\" in the pipeline",
                 group, group);
    }
}

/* --- who can still approve -------------------------------------------------------------------- */

/* The most accounts that are examined for one gate. Each of them may take a seat. */
constexpr int LOOKS_MAX = SEATS_PEOPLE_MAX - APPROVALS_MAX;

struct approver_search {
    const struct gate_input *input;
    bool shows_members;
    struct tally now;
    struct tally best;        /* The tally after everyone who can approve has done so. */
    unsigned unknown_rules;   /* The rules that more people may fit than were found. */
    unsigned requester_rules; /* The rules that the requester could approve for otherwise. */
    unsigned builder_rules;   /* The same for the users who count as builders. */
    size_t n_looks;
    struct approvers *out;
};

/* Returns true if the account can approve, and its approval brings the gate closer to passing. */
static bool examine_account(struct approver_search *search, struct bytes account)
{
    const struct approvals_settings *settings = search->input->gate->settings;
    const struct promotion *promotion = search->input->promotion;
    struct catalog_txn *txn = search->input->txn;
    bool has_right = gates_may_approve(txn, promotion, account, UINT64_MAX);
    struct user_record user;
    struct tally then;
    struct role role;
    unsigned rules;

    /* An identity provider may give the permission at the user's next login. */
    if (!has_right && ((catalog_user(txn, account, &user) == OK && !user_is_external(txn, &user)) ||
                       !account_search_has_outside_groups(txn))) {
        return false;
    }
    rules = rules_of(txn, settings, account);
    role = role_of(txn, promotion, account);
    if (!role_may_approve(settings, role)) {
        role.is_requester = false;
        search->builder_rules |= has_right && !role_may_approve(settings, role) ? rules : 0;
        search->requester_rules |= has_right && role_may_approve(settings, role) ? rules : 0;
        return false;
    }
    if (!has_right) {
        search->unknown_rules |= rules;
        return false;
    }
    seats_add(&search->best.seats, catalog_person(txn, account), rules);
    then = search->now;
    seats_add(&then.seats, catalog_person(txn, account), rules);
    count_missing(settings, &then);
    return then.missing < search->now.missing;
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
static void examine_entry(struct approver_search *search, struct bytes entry, unsigned rule)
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
    const struct approvals_settings *settings = input->gate->settings;
    struct approver_search search = {.input = input, .shows_members = shows_members, .out = out};

    count_approvals(input, &search.now);
    search.best = search.now;
    out->needs_several |= search.now.missing > 1;
    for (size_t k = 0; k < settings->n_rules; k++) {
        const json_t *users = settings->rules[k].users;

        if (users == NULL) {
            examine_entry(&search, BYTES_NONE, 1u << k);
        }
        for (size_t i = 0; i < json_array_size(users); i++) {
            examine_entry(&search, bytes_of_string(json_string_value(json_array_get(users, i))),
                          1u << k);
        }
    }
    for (size_t k = 0; k < settings->n_rules; k++) {
        if ((search.unknown_rules >> k & 1) != 0) {
            search.best.seats.wanted[k] = 0;
        }
    }
    count_missing(settings, &search.best);
    if (search.best.missing == 0) {
        return true;
    }
    out->short_rule = &settings->rules[__builtin_ctz(search.best.lacking)];
    out->excludes_builder |= (search.builder_rules & search.best.lacking) != 0;
    if (search.requester_rules != 0) {
        seats_add(&search.best.seats, catalog_person(input->txn, input->promotion->requester),
                  search.requester_rules);
        count_missing(settings, &search.best);
        out->needs_requester |= search.best.missing == 0;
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
