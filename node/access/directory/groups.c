#include "node/access/directory/groups.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/name.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned AT_ONCE = 50; /* The most names in one filter. */
constexpr size_t FILTER_SIZE = 256 * 1024;

/* --- mapped groups ---------------------------------------------------------------------------- */

/* The normalized name; NULL if it is not a distinguished name. */
static char *normal(struct bytes name)
{
    struct buffer text;
    char *copy = NULL;

    buffer_init(&text, (size_t)4 * DN_MAX);
    if (dn_normalize(name, &text)) {
        copy = memory_string(buffer_string(&text));
    }
    buffer_release(&text);
    return copy;
}

void mapped_groups_add(struct mapped_groups *groups, const uint8_t id[EXTERNAL_GROUP_SIZE],
                       struct bytes name)
{
    struct mapped_group group = {.name = normal(name), .given = bytes_to_string(name)};

    if (group.name == NULL) {
        group.name = memory_string(""); /* It has no members. */
    }
    memcpy(group.id, id, sizeof group.id);
    groups->list = memory_resize_array(groups->list, groups->n + 1, sizeof *groups->list);
    groups->list[groups->n++] = group;
}

void mapped_groups_clear(struct mapped_groups *groups)
{
    for (size_t i = 0; i < groups->n; i++) {
        free(groups->list[i].name);
        free(groups->list[i].given);
    }
    free(groups->list);
    *groups = (struct mapped_groups){.n = 0};
}

/* Insert a mapped group into the sorted list of those found. */
static void add_mapped(struct memberships *found, const uint8_t id[EXTERNAL_GROUP_SIZE])
{
    size_t i = 0;
    uint8_t *at = found->mapped;
    int order = 1;

    while (i < found->n_mapped && (order = memcmp(at, id, EXTERNAL_GROUP_SIZE)) < 0) {
        at += EXTERNAL_GROUP_SIZE;
        i++;
    }
    if (i < found->n_mapped && order == 0) {
        return;
    }
    if (found->n_mapped == EXTERNAL_GROUPS_MAX) {
        found->is_cut = found->is_full = true;
        return;
    }
    memmove(at + EXTERNAL_GROUP_SIZE, at, (found->n_mapped - i) * EXTERNAL_GROUP_SIZE);
    memcpy(at, id, EXTERNAL_GROUP_SIZE);
    found->n_mapped++;
}

/* --- found names ------------------------------------------------------------------------------ */

struct climb {
    const struct mapped_groups *groups;
    struct memberships *out;
    char *seen[GROUPS_SEEN_MAX];  /* Normalized. */
    char *names[GROUPS_SEEN_MAX]; /* In the server's spelling. */
    size_t n;
};

static void climb_add(struct climb *climb, struct bytes name)
{
    char *text = normal(name);
    size_t i;

    if (text == NULL) {
        return;
    }
    for (i = 0; i < climb->n; i++) {
        if (strcmp(climb->seen[i], text) == 0) {
            free(text);
            return;
        }
    }
    for (i = 0; i < climb->groups->n; i++) {
        if (strcmp(climb->groups->list[i].name, text) == 0) {
            add_mapped(climb->out, climb->groups->list[i].id);
        }
    }
    if (climb->n == GROUPS_SEEN_MAX) {
        climb->out->is_cut = true;
        free(text);
        return;
    }
    climb->seen[climb->n] = text;
    climb->names[climb->n++] = bytes_to_string(name);
}

static void climb_end(struct climb *climb)
{
    climb->out->n_found = climb->n;
    for (size_t i = 0; i < climb->n; i++) {
        free(climb->seen[i]);
        free(climb->names[i]);
    }
    free(climb);
}

static void see_group(void *data, const struct ldap_entry *entry)
{
    char name[DN_MAX];

    if (entry_name(entry, name, sizeof name)) {
        climb_add(data, bytes_of_string(name));
    }
}

/* --- one search for each level ---------------------------------------------------------------- */

static void add_member(struct buffer *filter, const char *attribute, const char *value)
{
    buffer_print(filter, "(%s=", attribute);
    filter_escape(filter, bytes_of_string(value));
    buffer_append_string(filter, ")");
}

/* The filter finds more groups than the server returns at once (500 in OpenLDAP, with pages too).
 * Try it on each mapped group, so that at least these are not missed. */
static enum error search_mapped(struct ldap_link *link, const struct directory_traits *traits,
                                const char *filter, struct climb *climb, struct reason *why)
{
    enum error error = OK;

    climb->out->is_cut = true;
    for (size_t i = 0; i < climb->groups->n && error == OK; i++) {
        const char *dn = climb->groups->list[i].given;
        bool is_member = false;

        if (dn_is_within(dn, traits->group_base)) {
            error = ldap_link_matches(link, dn, filter, &is_member, why);
        }
        if (is_member) {
            climb_add(climb, bytes_of_string(dn));
        }
    }
    return error;
}

/* Find the groups that have these members. person: NULL above the first level. */
static enum error search_level(struct ldap_link *link, const struct directory_traits *traits,
                               char *const *members, size_t n, const struct person *person,
                               struct climb *climb, struct reason *why)
{
    static const char *const nothing[] = {"1.1", NULL};
    struct ldap_search search = {.base = traits->group_base, .attributes = nothing};
    struct buffer filter;
    enum error error;

    buffer_init(&filter, FILTER_SIZE);
    /* Filter by class first, since members may have no index. */
    buffer_append_string(&filter, "(&(|(objectClass=groupOfNames)(objectClass=groupOfUniqueNames)"
                                  "(objectClass=groupOfMembers)(objectClass=posixGroup)"
                                  "(objectClass=groupOfURLs))(|");
    for (size_t i = 0; i < n; i++) {
        add_member(&filter, "member", members[i]);
        add_member(&filter, "uniqueMember", members[i]);
    }
    if (person != NULL && person->login[0] != '\0') {
        add_member(&filter, "memberUid", person->login);
    }
    if (person != NULL && person->unix_group[0] != '\0') {
        add_member(&filter, "gidNumber", person->unix_group);
    }
    buffer_append_string(&filter, "))");
    search.filter = buffer_string(&filter);
    if (buffer_status(&filter) != OK) {
        error = fail(why, ERROR_TOO_LARGE, "the names of its groups are too long");
    } else {
        error = ldap_link_search(link, &search, see_group, climb, why);
        error = error == ERROR_TOO_LARGE ? search_mapped(link, traits, search.filter, climb, why)
                                         : error;
    }
    buffer_release(&filter);
    return error;
}

static enum error climb_up(struct ldap_link *link, const struct directory_traits *traits,
                           const struct person *person, struct climb *climb, struct reason *why)
{
    char *self[] = {(char *)(uintptr_t)person->dn};
    enum error error = search_level(link, traits, self, 1, person, climb, why);
    size_t begin = 0, depth, end, n;

    for (depth = 1; error == OK && begin < climb->n; depth++) {
        if (depth == GROUPS_DEPTH_MAX) {
            climb->out->is_cut = true;
            break;
        }
        for (end = climb->n; error == OK && begin < end; begin += n) {
            n = end - begin < AT_ONCE ? end - begin : AT_ONCE;
            error = search_level(link, traits, climb->names + begin, n, NULL, climb, why);
        }
    }
    return error;
}

/* --- the servers' own lists ------------------------------------------------------------------- */

static bool see_name(void *data, struct bytes value)
{
    climb_add(data, value);
    return true;
}

static void see_names(void *data, const struct ldap_entry *entry)
{
    (void)entry_values(entry, "memberOf", see_name, data);
}

static enum error named_groups(struct ldap_link *link, const struct directory_traits *traits,
                               const struct person *person, struct climb *climb, struct reason *why)
{
    static const char *const attributes[] = {"memberOf", NULL};
    const struct ldap_search search = {
        .base = person->dn, .is_one = true, .filter = "(objectClass=*)", .attributes = attributes};
    enum error error;

    if (traits->kind == DIRECTORY_389) {
        error = ldap_link_search(link, &search, see_names, climb, why);
        climb->out->is_listed = climb->n > 0;
        /* Only FreeIPA's list is complete: the plug-in knows neither memberUid nor, by default,
         * uniqueMember. */
        if (error != OK || (climb->out->is_listed && person->is_ipa)) {
            return error;
        }
    }
    return climb_up(link, traits, person, climb, why);
}

static bool take_sid(void *data, struct bytes value)
{
    struct mapped_group *group = data;

    if (value.size <= sizeof group->sid) {
        memcpy(group->sid, value.data, value.size);
        group->sid_size = value.size;
    }
    return false;
}

static void see_sid(void *data, const struct ldap_entry *entry)
{
    struct mapped_groups *groups = data;
    char name[DN_MAX], *text = NULL;

    if (entry_name(entry, name, sizeof name)) {
        text = normal(bytes_of_string(name));
    }
    for (size_t i = 0; text != NULL && i < groups->n; i++) {
        if (strcmp(groups->list[i].name, text) == 0) {
            (void)entry_values(entry, "objectSid", take_sid, &groups->list[i]);
        }
    }
    free(text);
}

/* Find the security ids of the mapped groups. */
static enum error resolve(struct ldap_link *link, const struct directory_traits *traits,
                          struct mapped_groups *groups, struct reason *why)
{
    static const char *const attributes[] = {"objectSid", NULL};
    struct ldap_search search = {.base = traits->group_base, .attributes = attributes};
    struct buffer filter;
    enum error error = OK;
    size_t i, end;

    if (groups->resolved_ms != 0 &&
        clock_monotonic_ms() - groups->resolved_ms <
            (groups->has_missing ? GROUPS_MISSING_MS : GROUPS_RESOLVED_MS)) {
        return OK;
    }
    buffer_init(&filter, FILTER_SIZE);
    for (i = 0; i < groups->n && error == OK; i = end) {
        buffer_clear(&filter);
        buffer_append_string(&filter, "(|");
        for (end = i; end < groups->n && end < i + AT_ONCE; end++) {
            groups->list[end].sid_size = 0;
            add_member(&filter, "distinguishedName", groups->list[end].given);
        }
        buffer_append_string(&filter, ")");
        search.filter = buffer_string(&filter);
        error = ldap_link_search(link, &search, see_sid, groups, why);
    }
    buffer_release(&filter);
    groups->has_missing = false;
    for (i = 0; i < groups->n; i++) {
        groups->has_missing |= groups->list[i].sid_size == 0;
    }
    groups->resolved_ms = error == OK ? clock_monotonic_ms() : 0;
    return error;
}

struct sid_search {
    const struct mapped_groups *groups;
    struct memberships *out;
};

static bool see_token_group(void *data, struct bytes sid)
{
    const struct sid_search *sids = data;

    sids->out->n_found++;
    for (size_t i = 0; i < sids->groups->n; i++) {
        const struct mapped_group *group = &sids->groups->list[i];

        if (group->sid_size > 0 && bytes_equal(bytes_of(group->sid, group->sid_size), sid)) {
            add_mapped(sids->out, group->id);
        }
    }
    return true;
}

static void see_token(void *data, const struct ldap_entry *entry)
{
    (void)entry_values(entry, "tokenGroups", see_token_group, data);
}

static enum error token_groups(struct ldap_link *link, const struct directory_traits *traits,
                               struct person *person, struct mapped_groups *groups,
                               struct memberships *out, struct reason *why)
{
    static const char *const attributes[] = {"tokenGroups", NULL};
    const struct ldap_search search = {
        .base = person->dn, .is_one = true, .filter = "(objectClass=*)", .attributes = attributes};
    struct sid_search sids = {groups, out};
    enum error error = resolve(link, traits, groups, why);

    error = error != OK ? error : ldap_link_search(link, &search, see_token, &sids, why);
    if (error == OK && out->n_found == 0) { /* Everybody has a primary group. */
        out->is_hidden = true;
        person_hide(person, "tokenGroups");
    }
    return error;
}

enum error person_groups(struct ldap_link *link, const struct directory_traits *traits,
                         struct person *person, struct mapped_groups *groups,
                         struct memberships *out, struct reason *why)
{
    struct climb *climb;
    enum error error;

    *out = (struct memberships){.n_mapped = 0};
    if (groups->n == 0) {
        return OK; /* No groups are mapped. */
    }
    if (traits->kind == DIRECTORY_AD) {
        return token_groups(link, traits, person, groups, out, why);
    }
    climb = memory_zero(sizeof *climb);
    climb->groups = groups;
    climb->out = out;
    error = named_groups(link, traits, person, climb, why);
    climb_end(climb);
    return error;
}
