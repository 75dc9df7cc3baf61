#include "promotion/policy/account_search.h"

#include "base/json.h"
#include "base/text/document.h"
#include "base/text/letters.h"
#include "promotion/policy/people.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/places.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/glob_pairs.h"
#include "store/catalog/name.h"
#include "store/catalog/name_set.h"

#include <stdio.h>
#include <stdlib.h>

/* --- the right to approve --------------------------------------------------------------------- */

struct right_search {
    const struct repository_pattern *repositories; /* NULL: any. */
    bool is_granted, is_refused;
};

static void visit_grants(void *data, struct bytes through, struct bytes grants)
{
    struct right_search *search = data;
    const struct repository_pattern *pattern = search->repositories;
    struct grant grant;

    (void)through;
    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) != 0) {
            search->is_refused |= (grant.bits & ACTION_APPROVE) != 0 && pattern != NULL &&
                                  repository_glob_covers(grant.glob, pattern->text);
        } else if ((grant.bits & (ACTION_APPROVE | ACTION_ADMIN)) != 0) {
            search->is_granted = search->is_granted || pattern == NULL ||
                                 repository_globs_overlap(pattern->text, grant.glob);
        }
    }
}

static bool may_approve(struct catalog_txn *txn, struct bytes user,
                        const struct repository_pattern *repositories)
{
    struct right_search search = {.repositories = repositories};

    subject_walk(txn, user, visit_grants, &search);
    return search.is_granted &&
           (!search.is_refused || subject_rights(txn, user, BYTES_NONE).is_administrator);
}

/* --- the accounts of an entry ----------------------------------------------------------------- */

struct walk {
    struct account_search *accounts;
    account_search_visit visit;
    void *data;
    struct names groups; /* Those that were found so far. */
};

/* group: empty for any group. */
static bool is_mapped(struct catalog_txn *txn, struct bytes group)
{
    struct mapping mapping;

    MAPPING_FOR_EACH (mapping, txn, BYTES_NONE) {
        if (group.size == 0 || bytes_equal(mapping.group, group)) {
            return true;
        }
    }
    return false;
}

bool account_search_has_outside_groups(struct catalog_txn *txn)
{
    return is_mapped(txn, BYTES_NONE);
}

/* Count a look at an account. False: there were too many. */
static bool may_look(struct account_search *accounts)
{
    accounts->is_cut |= accounts->looks_max > 0 && ++accounts->n_looks > accounts->looks_max;
    return !accounts->is_cut;
}

/* A group is only noted, and walked later. Returns false to end the walk. */
static bool walk_subject(struct walk *walk, struct bytes subject)
{
    struct bytes prefix = BYTES_LITERAL(SUBJECT_GROUP);

    if (!may_look(walk->accounts)) {
        return false;
    }
    if (!bytes_starts_with(subject, prefix)) {
        return walk->visit(walk->data, subject);
    }
    names_add(&walk->groups, bytes_slice(subject, prefix.size, subject.size));
    return true;
}

static void add_mapped(struct account_search *accounts, struct bytes user)
{
    struct names groups = {.n = 0};

    subject_groups(accounts->txn, user, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        struct bytes group = names_at(&groups, i);
        json_t *members = json_object_getn(accounts->mapped, (const char *)group.data, group.size);

        if (members == NULL) {
            members = json_array();
            json_object_setn_new_nocheck(accounts->mapped, (const char *)group.data, group.size,
                                         members);
        }
        json_array_append_new(members, json_of_text(user));
    }
    free(groups.more);
}

/* The members of the group who have an identity at a provider. NULL if there are none. */
static const json_t *mapped_members(struct account_search *accounts, struct bytes group)
{
    struct external_identity person;

    if (accounts->mapped == NULL) {
        accounts->mapped = json_object();
        EXTERNAL_IDENTITY_FOR_EACH_FROM (person, accounts->txn, BYTES_NONE) {
            add_mapped(accounts, person.user);
        }
    }
    return json_object_getn(accounts->mapped, (const char *)group.data, group.size);
}

static bool walk_mapped(struct walk *walk, struct bytes group)
{
    const json_t *members = mapped_members(walk->accounts, group);

    for (size_t i = 0; i < json_array_size(members); i++) {
        if (!walk_subject(walk, json_bytes(json_array_get(members, i)))) {
            return false;
        }
    }
    return true;
}

static bool walk_group(struct walk *walk, struct bytes name)
{
    struct group_record group;
    struct bytes member;

    if (name.size == 0 || catalog_group(walk->accounts->txn, name, &group) != OK) {
        return true;
    }
    NAME_FOR_EACH (member, group.members) {
        if (!walk_subject(walk, member)) {
            return false;
        }
    }
    return !is_mapped(walk->accounts->txn, name) ||
           (walk->accounts->expects_nobody && walk_mapped(walk, name));
}

static bool expects_others(const struct account_search *accounts)
{
    return !accounts->expects_nobody && account_search_has_outside_groups(accounts->txn);
}

static bool walk_everyone(struct walk *walk)
{
    struct user_record user;

    USER_FOR_EACH (user, walk->accounts->txn) {
        if (!walk_subject(walk, user.name)) {
            return false;
        }
    }
    return !expects_others(walk->accounts);
}

bool account_search_walk(struct account_search *accounts, struct bytes entry,
                         account_search_visit visit, void *data)
{
    struct walk walk = {accounts, visit, data};
    bool is_complete = entry.size == 0 ? walk_everyone(&walk) : walk_subject(&walk, entry);

    for (size_t i = 0; i < walk.groups.n && is_complete; i++) {
        is_complete = walk_group(&walk, names_at(&walk.groups, i));
    }
    free(walk.groups.more);
    return is_complete;
}

/* --- the people of a rule --------------------------------------------------------------------- */

struct people_search {
    struct catalog_txn *txn;
    const struct repository_pattern *repositories;
    struct bytes *people;
    size_t n, most;
    const struct names *ruled_out;
};

static bool is_ruled_out(const struct people_search *search, struct bytes account)
{
    for (size_t i = 0; search->ruled_out != NULL && i < search->ruled_out->n; i++) {
        if (people_same(search->txn, account, names_at(search->ruled_out, i))) {
            return true;
        }
    }
    return false;
}

static bool add_person(void *data, struct bytes account)
{
    struct people_search *search = data;
    struct user_record user;

    if (account_name_is_valid(account) && catalog_user(search->txn, account, &user) == OK &&
        !user.is_blocked && !catalog_is_robot(search->txn, user.name) &&
        !is_ruled_out(search, user.name) &&
        (search->repositories == NULL ||
         may_approve(search->txn, user.name, search->repositories))) {
        search->n = people_add(search->txn, user.name, search->people, search->n);
    }
    return search->n < search->most;
}

static bool add_approver(void *data, struct bytes account)
{
    struct account_search *accounts = data;

    if (may_approve(accounts->txn, account, NULL)) {
        json_array_append_new(accounts->approvers, json_of_text(account));
    }
    return true;
}

void account_search_release(struct account_search *accounts)
{
    json_decref(accounts->approvers);
    json_decref(accounts->mapped);
}

size_t account_search_find(struct account_search *accounts, const struct people_rule *rule,
                           const struct repository_pattern *repositories, struct bytes *people,
                           size_t most)
{
    struct people_search search = {accounts->txn, repositories, people, .most = most,
                                   .ruled_out = accounts->ruled_out};
    const json_t *entries = rule->users;
    bool is_complete = true;

    if (entries == NULL && repositories == NULL) {
        is_complete = account_search_walk(accounts, BYTES_NONE, add_person, &search);
    } else if (entries == NULL) {
        /* Many rules accept everyone with the permission, so all users are read only once. */
        if (accounts->approvers == NULL) {
            accounts->approvers = json_array();
            (void)account_search_walk(accounts, BYTES_NONE, add_approver, accounts);
        }
        entries = accounts->approvers;
        is_complete = !expects_others(accounts);
    }
    for (size_t i = 0; i < json_array_size(entries) && is_complete; i++) {
        struct bytes entry = json_bytes(json_array_get(entries, i));

        if (rule->users == NULL || !place_is_vacant(accounts->txn, rule->pipeline, entry)) {
            is_complete = account_search_walk(accounts, entry, add_person, &search);
        }
    }
    return is_complete ? search.n : most;
}

bool account_search_lacks(struct account_search *accounts, const struct people_rule *rule,
                          const struct repository_pattern *repositories, struct reason *why)
{
    struct bytes people[DOCUMENT_NAMES_MAX];
    size_t n = account_search_find(accounts, rule, repositories, people, rule->min);
    char names[160];

    if (n == rule->min) {
        return false;
    }
    people_describe(rule, names, sizeof names);
    letters_mark_cut(names, sizeof names);
    snprintf(why->text, sizeof why->text, "it requires %u of %s, but only %zu can approve",
             rule->min, names, n);
    return true;
}
