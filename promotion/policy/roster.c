#include "promotion/policy/roster.h"

#include "base/text/document.h"
#include "base/text/letters.h"
#include "promotion/policy/people.h"
#include "promotion/policy/repository_map.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/users.h"
#include "store/catalog/name_set.h"

#include <stdio.h>
#include <stdlib.h>

/* --- the right to approve --------------------------------------------------------------------- */

struct right_search {
    const struct repository_pattern *repositories; /* NULL: any. */
    bool is_granted, is_refused;
};

/* True only if the glob matches all names of the pattern. */
static bool covers(struct bytes glob, const struct repository_pattern *pattern)
{
    return bytes_equal(glob, pattern->text) ||
           (bytes_ends_with(glob, BYTES_LITERAL("**")) &&
            bytes_starts_with(pattern->text, bytes_slice(glob, 0, glob.size - 2)));
}

static void visit_grants(void *data, struct bytes through, struct bytes grants)
{
    struct right_search *search = data;
    const struct repository_pattern *pattern = search->repositories;
    struct grant grant;

    (void)through;
    GRANT_FOR_EACH (grant, grants) {
        if ((grant.bits & GRANT_DENIES) != 0) {
            search->is_refused |= (grant.bits & ACTION_APPROVE) != 0 && pattern != NULL &&
                                  covers(grant.glob, pattern);
        } else if ((grant.bits & (ACTION_APPROVE | ACTION_ADMIN)) != 0) {
            search->is_granted |= pattern == NULL ||
                                  repository_pattern_may_meet(pattern, grant.glob);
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

/* --- all accounts ----------------------------------------------------------------------------- */

/* Count a look at an account. False: there were too many. */
static bool may_look(struct roster *roster)
{
    roster->is_cut |= roster->looks_max > 0 && ++roster->n_looks > roster->looks_max;
    return !roster->is_cut;
}

static void add_account(struct roster *roster, struct bytes user)
{
    json_t *name = json_stringn((const char *)user.data, user.size);
    struct names groups = {.n = 0};

    subject_groups(roster->txn, user, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        char subject[SUBJECT_MAX + 1];

        snprintf(subject, sizeof subject, SUBJECT_GROUP BYTES_FMT, BYTES_ARG(names_at(&groups, i)));
        if (json_object_get(roster->members, subject) == NULL) {
            json_object_set_new(roster->members, subject, json_array());
        }
        json_array_append(json_object_get(roster->members, subject), name);
    }
    free(groups.more);
    if (may_approve(roster->txn, user, NULL)) {
        json_array_append(roster->approvers, name);
    }
    json_array_append_new(roster->everybody, name);
}

static void read_accounts(struct roster *roster)
{
    struct user_record user;

    roster->members = json_object();
    roster->everybody = json_array();
    roster->approvers = json_array();
    USER_FOR_EACH (user, roster->txn) {
        if (!may_look(roster)) {
            break;
        }
        add_account(roster, user.name);
    }
}

void roster_release(struct roster *roster)
{
    json_decref(roster->members);
    json_decref(roster->everybody);
    json_decref(roster->approvers);
}

/* --- the people of a rule --------------------------------------------------------------------- */

struct people_search {
    struct roster *roster;
    const struct repository_pattern *repositories;
    struct bytes *people;
    size_t n, most;
};

/* subjects: a list of users and groups. */
static void add_people(struct people_search *search, const json_t *subjects)
{
    struct catalog_txn *txn = search->roster->txn;

    for (size_t i = 0;
         i < json_array_size(subjects) && search->n < search->most && may_look(search->roster);
         i++) {
        const char *name = json_string_value(json_array_get(subjects, i));
        struct user_record user;

        if (!account_name_is_valid(bytes_of_string(name))) {
            add_people(search, json_object_get(search->roster->members, name));
        } else if (catalog_user(txn, bytes_of_string(name), &user) == OK && !user.is_blocked &&
                   !catalog_is_robot(txn, user.name) &&
                   (search->repositories == NULL ||
                    may_approve(txn, user.name, search->repositories))) {
            search->n = people_add(txn, user.name, search->people, search->n);
        }
    }
}

size_t roster_find(struct roster *roster, const struct people_rule *rule,
                   const struct repository_pattern *repositories, struct bytes *people, size_t most)
{
    struct people_search search = {roster, repositories, people, .most = most};

    if (!people_are_named(rule) && roster->members == NULL) {
        read_accounts(roster);
    }
    add_people(&search, rule->users != NULL    ? rule->users
                        : repositories != NULL ? roster->approvers
                                               : roster->everybody);
    return search.n;
}

bool roster_lacks(struct roster *roster, const struct people_rule *rule,
                  const struct repository_pattern *repositories, struct reason *why)
{
    struct bytes people[DOCUMENT_NAMES_MAX];
    size_t n = roster_find(roster, rule, repositories, people, rule->min);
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
