#include "node/access/directory/survey.h"

#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/directory/groups.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/name.h"
#include "node/access/directory/person.h"
#include "node/access/directory/server.h"

#include <stdlib.h>

/* True or false, whatever the entry has, unless the attribute is hidden. */
#define READABLE(class, attribute)                                                                 \
    "(&(objectClass=" class ")(|(" attribute "=*)(!(" attribute "=*))))"

/* Groups whose members person_groups() finds. Distribution lists lack the highest bit. */
static const char security_groups[] =
    "(&(objectSid=*)(groupType:1.2.840.113556.1.4.803:=2147483648))";
#define STATIC_GROUPS                                                                              \
    "(|" READABLE("groupOfNames", "member") READABLE("groupOfMembers", "member")                   \
        READABLE("groupOfUniqueNames", "uniqueMember") READABLE("posixGroup", "memberUid") ")"

static void see_any(void *data, const struct ldap_entry *)
{
    *(bool *)data = true;
}

enum error groups_are_visible(struct ldap_link *link, const struct directory_traits *traits,
                              struct reason *why)
{
    static const char *const nothing[] = {"1.1", NULL};
    const struct ldap_search search = {.base = traits->group_base,
                                       .filter = "(|" READABLE("groupOfURLs", "member")
                                           STATIC_GROUPS ")",
                                       .attributes = nothing,
                                       .entries_max = 1};
    bool is_seen = false;
    enum error error = ldap_link_search(link, &search, see_any, &is_seen, why);

    if (error == OK && !is_seen) {
        return fail(why, ERROR_DENIED,
                    "the search account cannot see the members of any group below %.130s, which is "
                    "treated as an outage: give it permission to read them, or correct "
                    "\"group_base\". If the last group was deleted on purpose, create any group "
                    "there, or remove all mappings to this directory",
                    traits->group_base);
    }
    return error == ERROR_TOO_LARGE ? OK : error;
}

/* Keep an error as a warning, unless the server did not answer. */
static enum error note(struct survey *survey, enum error error, const struct reason *why)
{
    if (error == OK || error == ERROR_TIMEOUT || error == ERROR_UNAVAILABLE) {
        return error;
    }
    if (survey->n_warnings < SURVEY_WARNINGS) {
        survey->warnings[survey->n_warnings] = *why;
    }
    survey->n_warnings++;
    return OK;
}

/* Look up a few people as a login does. Single ones may be protected on purpose, so it takes half
 * of them to warn. *is_listed: see struct memberships. */
static enum error check_people(struct ldap_link *link, const struct directory_traits *traits,
                               struct mapped_groups *groups, bool *is_listed, struct reason *why)
{
    struct person *people = memory_zero_array(PEOPLE_SAMPLE, sizeof *people);
    const struct person *hidden = NULL;
    struct memberships found;
    size_t n = 0, n_hidden = 0;
    enum error error = people_sample(link, traits, people, &n, why);

    for (size_t i = 0; i < n && error == OK; i++) {
        error = person_groups(link, traits, &people[i], groups, &found, why);
        *is_listed |= found.is_listed;
        if (people[i].state == PERSON_HIDDEN) {
            hidden = &people[i];
            n_hidden++;
        }
    }
    if (error == OK && hidden != NULL && 2 * n_hidden >= n) {
        person_explain_hidden(hidden, traits->kind, why);
        error = ERROR_DENIED;
    }
    free(people);
    return error;
}

/* An entry that is no ordinary group. */
struct odd_group {
    bool is_there, is_dynamic, has_members;
};

static void see_odd_group(void *data, const struct ldap_entry *entry)
{
    struct odd_group *group = data;
    char member[DN_MAX];

    group->is_there = true;
    group->is_dynamic = entry_has(entry, "objectClass", "groupOfURLs");
    group->has_members = entry_text(entry, "member", member, sizeof member) ||
                         entry_text(entry, "uniqueMember", member, sizeof member);
}

static enum error check_odd_group(struct ldap_link *link, enum directory_kind kind, const char *dn,
                                  struct reason *why)
{
    static const char *const attributes[] = {"objectClass", "member", "uniqueMember", NULL};
    const struct ldap_search search = {
        .base = dn, .is_one = true, .filter = "(objectClass=*)", .attributes = attributes};
    struct odd_group group = {.is_there = false};
    enum error error = ldap_link_search(link, &search, see_odd_group, &group, why);

    if (error != OK && error != ERROR_NOT_FOUND) {
        return error;
    }
    if (!group.is_there) {
        return fail(why, ERROR_NOT_FOUND,
                    "it does not exist, or the search account may not read it");
    }
    if (group.is_dynamic) {
        return group.has_members
                   ? OK
                   : fail(why, ERROR_INVALID,
                          "it is a dynamic group, and the server lists no members for it");
    }
    return fail(why, ERROR_INVALID,
                kind == DIRECTORY_AD
                    ? "it is not a security group, or the search account may not read its objectSid"
                    : "it is not a group, or the search account may not read its member, "
                      "uniqueMember or memberUid");
}

static void see_name(void *data, const struct ldap_entry *entry)
{
    (void)entry_name(entry, data, DN_MAX);
}

/* The server finds a group under more spellings than dn_normalize() knows, such as another case of
 * a letter outside ASCII. Memberships are compared in the server's own spelling. */
static enum error check_spelling(struct ldap_link *link, const char *dn, struct reason *why)
{
    static const char *const nothing[] = {"1.1", NULL};
    const struct ldap_search search = {
        .base = dn, .is_one = true, .filter = "(objectClass=*)", .attributes = nothing};
    char stored[DN_MAX] = "";
    enum error error = ldap_link_search(link, &search, see_name, stored, why);

    if (error == OK && stored[0] != '\0' && !dn_is_within(dn, stored)) {
        return fail(why, ERROR_INVALID,
                    "it has no members here, because the directory spells it %.180s: map that name",
                    stored);
    }
    return error;
}

static enum error check_group(struct ldap_link *link, const struct directory_traits *traits,
                              const char *dn, bool is_listed, struct reason *why)
{
    bool is_good;
    enum error error = ldap_link_matches(
        link, dn, traits->kind == DIRECTORY_AD ? security_groups : STATIC_GROUPS, &is_good, why);

    if (error == OK && !is_good) {
        error = check_odd_group(link, traits->kind, dn, why);
    }
    if (error == OK && traits->kind != DIRECTORY_AD) { /* Its groups are compared by SID. */
        error = check_spelling(link, dn, why);
    }
    if (error == OK && !is_listed && !dn_is_within(dn, traits->group_base)) {
        error = fail(why, ERROR_INVALID,
                     "groups are searched only below %.200s; set \"group_base\"",
                     traits->group_base);
    }
    if (error != OK) {
        reason_prefix(why, "the mapped group %.250s", dn);
    }
    return error;
}

enum error survey_take(struct ldap_link *link, const struct directory_traits *traits,
                       struct mapped_groups *groups, uint64_t until_ms, struct survey *out,
                       struct reason *why)
{
    bool is_listed = false;
    enum error error;
    size_t i;

    out->n_warnings = 0;
    if (traits->is_global_catalog) {
        (void)note(out,
                   fail(why, ERROR_UNSUPPORTED,
                        "a global catalog does not report that an account has expired, so the "
                        "account's keys keep working: use port 636"),
                   why);
    }
    error = note(out, check_people(link, traits, groups, &is_listed, why), why);
    if (error == OK && groups->n > 0 && traits->kind != DIRECTORY_AD && !is_listed) {
        error = note(out, groups_are_visible(link, traits, why), why);
    }
    for (i = 0; i < groups->n && error == OK && clock_monotonic_ms() < until_ms; i++) {
        error = note(out, check_group(link, traits, groups->list[i].given, is_listed, why), why);
    }
    out->n_skipped = groups->n - i;
    return error;
}
