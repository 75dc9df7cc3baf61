#include "node/access/directory/person.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/name.h"
#include "store/catalog/access/account_name.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr size_t FILTER_SIZE = 64 * 1024;
constexpr unsigned ATTRIBUTES_MAX = 12;
constexpr uint64_t DAY_MS = 24 * 3600 * 1000;

/* Bits of userAccountControl and msDS-User-Account-Control-Computed. */
constexpr int AD_DISABLED = 0x2;
constexpr int AD_LOCKED = 0x10;
constexpr int AD_EXPIRED = 0x800000;
constexpr uint64_t AD_SINCE_1601 = 11644473600000; /* Milliseconds from 1601 to 1970. */

/* The entries of people on each kind of server. */
struct shape {
    const char *people; /* A filter for all of them. */
    const char *name;   /* The attribute that people log in with by default. */
    const char *ids[4]; /* An entry's id is the first of these that it has. */
    const char *attributes[ATTRIBUTES_MAX];
};

static const struct shape shapes[] = {
    [DIRECTORY_OPENLDAP] = {"(|(objectClass=person)(objectClass=account))",
                            "uid",
                            {"entryUUID"},
                            {"uid", "entryUUID", "pwdAccountLockedTime", "pwdChangedTime",
                             "pwdFailureTime", "pwdReset", "pwdStartTime", "pwdEndTime",
                             "shadowExpire", "gidNumber", "modifyTimestamp"}},
    /* Its own tool creates people with the class nsPerson, which is not derived from person. */
    [DIRECTORY_389] = {"(|(objectClass=person)(objectClass=nsPerson))",
                       "uid",
                       {"ipaUniqueID", "nsUniqueId"},
                       {"uid", "ipaUniqueID", "nsUniqueId", "nsAccountLock", "krbLastPwdChange",
                        "krbPrincipalExpiration", "krbPasswordExpiration", "shadowExpire",
                        "gidNumber", "modifyTimestamp"}},
    [DIRECTORY_AD] = {"(&(objectCategory=person)(objectClass=user))",
                      "sAMAccountName",
                      {"objectGUID"},
                      {"sAMAccountName", "objectGUID", "userAccountControl", "accountExpires",
                       "msDS-User-Account-Control-Computed", "pwdLastSet"}},
};

const char *person_state_text(enum person_state state)
{
    static const char *const texts[PERSON_STATES] = {
        [PERSON_ACTIVE] = "active",
        [PERSON_DISABLED] = "disabled",
        [PERSON_ENDED] = "the account has expired",
        [PERSON_LOCKED] = "locked after wrong passwords",
        [PERSON_RENEWAL] = "must choose a new password first",
        [PERSON_HIDDEN] = "not known",
    };

    return texts[state];
}

bool person_is_gone(enum person_state state)
{
    return state == PERSON_DISABLED || state == PERSON_ENDED;
}

void person_hide(struct person *person, const char *attribute)
{
    if (!person_is_gone(person->state) && person->state != PERSON_HIDDEN) {
        person->state = PERSON_HIDDEN;
        person->hidden = attribute;
    }
}

void person_explain_hidden(const struct person *person, enum directory_kind kind,
                           struct reason *out)
{
    if (person->state != PERSON_HIDDEN) {
        return;
    }
    reason_set(out, "the search account may not read %s of %.200s: %s", person->hidden, person->dn,
               kind == DIRECTORY_AD ? "add that account to the group \"Pre-Windows 2000 Compatible "
                                      "Access\", or delegate the permission"
                                    : "give that account permission to read and search it");
}

static const char *login_attribute(const struct directory_traits *traits)
{
    return traits->login_attribute[0] != '\0' ? traits->login_attribute : shapes[traits->kind].name;
}

/* --- an entry --------------------------------------------------------------------------------- */

static uint64_t number_of(const struct ldap_entry *entry, const char *attribute)
{
    char text[32];

    return entry_text(entry, attribute, text, sizeof text) ? strtoull(text, NULL, 10) : 0;
}

static enum person_state ad_state(const struct ldap_entry *entry)
{
    uint64_t bits = number_of(entry, "userAccountControl");
    uint64_t computed = number_of(entry, "msDS-User-Account-Control-Computed");
    uint64_t end = number_of(entry, "accountExpires"); /* In steps of 100 ns since 1601. */
    char set[32];

    if ((bits & AD_DISABLED) != 0) {
        return PERSON_DISABLED;
    }
    if (end != 0 && end < INT64_MAX && end / 10000 < clock_wall_ms() + AD_SINCE_1601) {
        return PERSON_ENDED;
    }
    if (((bits | computed) & AD_LOCKED) != 0) {
        return PERSON_LOCKED;
    }
    return (computed & AD_EXPIRED) != 0 ||
                   (entry_text(entry, "pwdLastSet", set, sizeof set) && strcmp(set, "0") == 0)
               ? PERSON_RENEWAL
               : PERSON_ACTIVE;
}

/* True if this time, written like 20261224180000Z, has passed. 1970 stands for never. */
static bool has_passed(const char *end)
{
    char now[CLOCK_TEXT_MAX], digits[16];

    clock_format(clock_wall_ms(), now); /* 2026-12-24T18:00:00.123Z */
    snprintf(digits, sizeof digits, "%.4s%.2s%.2s%.2s%.2s%.2s", now, now + 5, now + 8, now + 11,
             now + 14, now + 17);
    return strncmp(end, "19700101000000", 14) > 0 && strncmp(end, digits, 14) < 0;
}

static bool has_ended(const struct ldap_entry *entry)
{
    uint64_t day = number_of(entry, "shadowExpire"); /* Since 1970; 0 and -1 stand for never. */
    char text[40];

    return (day > 0 && day <= clock_wall_ms() / DAY_MS) ||
           (entry_text(entry, "krbPrincipalExpiration", text, sizeof text) && has_passed(text)) ||
           (entry_text(entry, "pwdEndTime", text, sizeof text) && has_passed(text));
}

static enum person_state state_of(const struct ldap_entry *entry, enum directory_kind kind)
{
    char text[40];

    if (kind == DIRECTORY_AD) {
        return ad_state(entry);
    }
    if (entry_has(entry, "nsAccountLock", "true") ||
        (entry_text(entry, "pwdStartTime", text, sizeof text) && strncmp(text, "1971", 4) > 0 &&
         !has_passed(text))) {
        return PERSON_DISABLED;
    }
    if (has_ended(entry)) {
        return PERSON_ENDED;
    }
    if (entry_text(entry, "pwdAccountLockedTime", text, sizeof text)) {
        /* This special time marks an administrator's lock, which has no end. */
        return strncmp(text, "000001010000", 12) == 0 ? PERSON_DISABLED : PERSON_LOCKED;
    }
    /* In both cases the server accepts the password, so that the person can change it. */
    return entry_has(entry, "pwdReset", "true") ||
                   (entry_text(entry, "krbPasswordExpiration", text, sizeof text) &&
                    has_passed(text))
               ? PERSON_RENEWAL
               : PERSON_ACTIVE;
}

static bool take_id(void *data, struct bytes value)
{
    struct person *person = data;

    if (value.size > 0 && value.size <= sizeof person->id) {
        memcpy(person->id, value.data, value.size);
        person->id_size = value.size;
    }
    return false;
}

/* The typed text is the name if it is among the entry's names. */
struct name_choice {
    struct bytes typed;
    char name[sizeof((struct person *)0)->login];
    bool is_chosen;
};

static bool choose_name(void *data, struct bytes value)
{
    struct name_choice *choice = data;

    if (value.size < sizeof choice->name && bytes_find(value, '\0') < 0 &&
        (choice->name[0] == '\0' ||
         (value.size == choice->typed.size &&
          strncasecmp((const char *)value.data, (const char *)choice->typed.data, value.size) ==
              0))) {
        memcpy(choice->name, value.data, value.size);
        choice->name[value.size] = '\0';
    }
    return true;
}

/* A server that records wrong passwords also records changes, so without a recorded change, the
 * password was never changed. */
static void read_stamp(const struct ldap_entry *entry, struct person *out)
{
    static const char *const stamps[] = {"pwdLastSet", "pwdChangedTime", "krbLastPwdChange"};
    char failed[40] = "";

    for (size_t i = 0; i < sizeof stamps / sizeof stamps[0] && out->stamp[0] == '\0'; i++) {
        (void)entry_text(entry, stamps[i], out->stamp, sizeof out->stamp);
    }
    if (out->stamp[0] == '\0') {
        (void)entry_text(entry, "modifyTimestamp", out->stamp, sizeof out->stamp);
        (void)entry_text(entry, "pwdFailureTime", failed, sizeof failed);
        out->is_stamp_vague = true;
    }
    if (failed[0] != '\0') {
        snprintf(out->stamp, sizeof out->stamp, STAMP_FIRST);
    }
}

/* Every account of an Active Directory has these. It leaves out what may not be read, silently. */
static void require_state(const struct ldap_entry *entry, const struct directory_traits *traits,
                          struct person *person)
{
    char text[32];

    if (!entry_text(entry, "userAccountControl", text, sizeof text)) {
        person_hide(person, "userAccountControl");
    } else if (!traits->is_global_catalog &&
               !entry_text(entry, "accountExpires", text, sizeof text)) {
        person_hide(person, "accountExpires");
    }
}

static void read_person(const struct ldap_entry *entry, const struct directory_traits *traits,
                        struct bytes typed, struct person *out)
{
    const struct shape *shape = &shapes[traits->kind];
    struct name_choice choice = {.typed = typed};
    size_t i;

    *out = (struct person){.state = state_of(entry, traits->kind)};
    if (traits->kind == DIRECTORY_AD) {
        require_state(entry, traits, out);
    }
    out->is_ipa = entry_values(entry, "ipaUniqueID", take_id, out) > 0;
    (void)entry_name(entry, out->dn, sizeof out->dn);
    for (i = 0; i < 4 && shape->ids[i] != NULL && out->id_size == 0; i++) {
        (void)entry_values(entry, shape->ids[i], take_id, out);
    }
    read_stamp(entry, out);
    (void)entry_values(entry, shape->name, choose_name, &choice);
    memcpy(out->login, choice.name, sizeof out->login);
    choice.name[0] = '\0';
    (void)entry_values(entry, login_attribute(traits), choose_name, &choice);
    memcpy(out->name, choice.name, sizeof out->name);
    (void)account_name_from_outside(bytes_of_string(choice.name), out->user);
    (void)entry_text(entry, "gidNumber", out->unix_group, sizeof out->unix_group);
}

/* --- searches --------------------------------------------------------------------------------- */

static bool is_domain(struct bytes typed, const char *name)
{
    return typed.size > 0 && typed.size == strlen(name) &&
           strncasecmp((const char *)typed.data, name, typed.size) == 0;
}

/* The account's name in "CORP\alice" or "alice@corp.example.com"; none if it is of another domain,
 * whose alice is somebody else. */
static struct bytes without_domain(const struct directory_traits *traits, struct bytes typed)
{
    ptrdiff_t slash = bytes_find(typed, '\\'), at = slash >= 0 ? slash : bytes_find(typed, '@');
    struct bytes before, after, domain;

    if (at < 0) {
        return typed;
    }
    before = bytes_slice(typed, 0, (size_t)at);
    after = bytes_slice(typed, (size_t)at + 1, typed.size);
    domain = slash >= 0 ? before : after;
    if (is_domain(domain, traits->domain) || is_domain(domain, traits->short_domain) ||
        (slash >= 0 && traits->short_domain[0] == '\0')) {
        return slash >= 0 ? after : before;
    }
    return BYTES_NONE;
}

/* Begin a filter for people; the caller adds conditions and the last parenthesis. */
static void filter_begin(const struct directory_traits *traits, struct buffer *out)
{
    buffer_print(out, "(&%s%s", shapes[traits->kind].people, traits->user_filter);
}

bool person_filter(const struct directory_traits *traits, struct bytes typed, unsigned way,
                   struct buffer *out)
{
    const char *attribute = login_attribute(traits);
    bool has_domains = traits->kind == DIRECTORY_AD &&
                       strcasecmp(attribute, shapes[DIRECTORY_AD].name) == 0;
    bool may_be_principal = has_domains && bytes_find(typed, '@') >= 0 &&
                            bytes_find(typed, '\\') < 0;

    if (may_be_principal && way == 0) { /* The domain itself prefers it, too. */
        attribute = "userPrincipalName";
    } else if (way > (may_be_principal ? 1 : 0)) {
        return false;
    } else if (has_domains) {
        typed = without_domain(traits, typed);
    }
    if (typed.size == 0) {
        return false;
    }
    filter_begin(traits, out);
    buffer_print(out, "(%s=", attribute);
    filter_escape(out, typed);
    buffer_append_string(out, "))");
    return buffer_status(out) == OK;
}

/* The people that a search has found. */
struct finds {
    const struct directory_traits *traits;
    struct bytes typed;
    struct person *list;
    size_t most, n; /* n also counts those that the list has no room for. */
};

static void take_person(void *data, const struct ldap_entry *entry)
{
    struct finds *finds = data;

    if (finds->n < finds->most) {
        read_person(entry, finds->traits, finds->typed, &finds->list[finds->n]);
    }
    finds->n++;
}

/* ERROR_TOO_LARGE: there are more than finds->most. ERROR_INVALID: the base is wrong. */
static enum error search_people(struct ldap_link *link, struct buffer *filter, struct finds *finds,
                                struct reason *why)
{
    const struct directory_traits *traits = finds->traits;
    const char *attributes[ATTRIBUTES_MAX + 2] = {traits->login_attribute};
    const struct ldap_search search = {.base = traits->base,
                                       .filter = buffer_string(filter),
                                       .attributes = attributes +
                                                     (traits->login_attribute[0] == '\0'),
                                       .entries_max = (int)finds->most + 1};
    enum error error;

    memcpy(attributes + 1, shapes[traits->kind].attributes, sizeof shapes[0].attributes);
    error = ldap_link_search(link, &search, take_person, finds, why);
    if (error == OK && finds->n > finds->most) {
        error = fail(why, ERROR_TOO_LARGE, "the search returns too many entries");
    }
    return error == ERROR_NOT_FOUND ? ERROR_INVALID : error;
}

/* The right to search by an attribute is separate from the right to read it, so a filter may prove
 * a lock that the entry does not show. Changes the person's state only if one does. */
static enum error find_lock(struct ldap_link *link, enum directory_kind kind, struct person *person,
                            bool *is_found, struct reason *why)
{
    static const struct {
        enum directory_kind kind;
        const char *filter;
        enum person_state state;
    } locks[] = {
        {DIRECTORY_389, "(nsAccountLock=true)", PERSON_DISABLED},
        {DIRECTORY_OPENLDAP, "(pwdAccountLockedTime=000001010000Z)", PERSON_DISABLED},
        {DIRECTORY_OPENLDAP, "(pwdAccountLockedTime=*)", PERSON_LOCKED},
    };
    enum error error = OK;

    *is_found = false;
    for (size_t i = 0; i < sizeof locks / sizeof locks[0] && error == OK && !*is_found; i++) {
        if (locks[i].kind == kind) {
            error = ldap_link_matches(link, person->dn, locks[i].filter, is_found, why);
        }
        if (error == OK && *is_found) {
            person->state = locks[i].state;
        }
    }
    return error;
}

/* Elsewhere than in Active Directory, an open account lacks the attribute that would close it, just
 * as if that were hidden. But a filter on a hidden attribute is neither true nor false (RFC 4511,
 * 4.5.1.7), so only an account that is really open matches the negation. */
static enum error confirm_open(struct ldap_link *link, const struct directory_traits *traits,
                               struct person *person, struct reason *why)
{
    const char *filter = "(!(nsAccountLock=true))", *attributes = "nsAccountLock";
    bool is_open, is_locked, is_there;
    enum error error;

    if (person_is_gone(person->state) || person->state == PERSON_LOCKED ||
        (traits->kind != DIRECTORY_389 && !traits->has_ppolicy)) {
        return OK;
    }
    if (traits->kind != DIRECTORY_389) {
        filter = "(!(pwdAccountLockedTime=*))";
        attributes = "pwdAccountLockedTime";
    } else if (person->is_ipa) {
        filter =
            "(&(!(nsAccountLock=true))(|(krbPrincipalExpiration=*)(!(krbPrincipalExpiration=*))))";
        attributes = "nsAccountLock or krbPrincipalExpiration";
    }
    error = ldap_link_matches(link, person->dn, filter, &is_open, why);
    if (error != OK || is_open) {
        return error;
    }
    error = find_lock(link, traits->kind, person, &is_locked, why);
    if (error != OK || is_locked) {
        return error;
    }
    /* An entry that has just disappeared, as at the start of an import, matches nothing either. */
    error = ldap_link_matches(link, person->dn, "(objectClass=*)", &is_there, why);
    if (error == OK && !is_there) {
        return fail(why, ERROR_UNAVAILABLE, "%.200s disappeared while it was read", person->dn);
    }
    person_hide(person, attributes);
    return error;
}

/* ERROR_DENIED unless the entry shows what an account here is made of. */
static enum error check_identity(const struct directory_traits *traits, const struct person *person,
                                 struct reason *why)
{
    return person->id_size > 0 && person->dn[0] != '\0'
               ? OK
               : fail(why, ERROR_DENIED, "the search account may not read %s of users",
                      traits->kind == DIRECTORY_389 ? "nsUniqueId" : shapes[traits->kind].ids[0]);
}

enum error person_find(struct ldap_link *link, const struct directory_traits *traits,
                       struct bytes typed, struct person *out, struct reason *why)
{
    struct finds finds = {traits, typed, out, 1, 0};
    struct buffer filter;
    enum error error = OK;

    *out = (struct person){.state = PERSON_ACTIVE};
    buffer_init(&filter, FILTER_SIZE);
    for (unsigned way = 0;
         error == OK && finds.n == 0 && person_filter(traits, typed, way, &filter); way++) {
        error = search_people(link, &filter, &finds, why);
        buffer_clear(&filter);
    }
    buffer_release(&filter);
    if (finds.n > 1) {
        return fail(why, ERROR_NOT_FOUND, "several users in the directory have this name");
    }
    if (error == ERROR_TOO_LARGE) {
        return fail(why, ERROR_DENIED,
                    "a search by %s exceeds the server's limits: add an index for that attribute",
                    login_attribute(traits));
    }
    if (error == OK && finds.n == 0) {
        return fail(why, ERROR_NOT_FOUND, "no user below %.200s has this name as %s%s",
                    traits->base, login_attribute(traits),
                    traits->user_filter[0] != '\0' ? " and matches \"user_filter\"" : "");
    }
    error = error != OK ? error : check_identity(traits, out, why);
    return error != OK ? error : confirm_open(link, traits, out, why);
}

/* The attribute with this id. Do not search others: without an index, a server would read all
 * people, or refuse to. */
static const char *id_attribute(enum directory_kind kind, struct bytes id)
{
    /* "1f0e2a84-6c3b11f0-8d5ce1a2-9b7f4c30" is an nsUniqueId, one byte shorter than other ids. */
    return shapes[kind].ids[kind == DIRECTORY_389 && id.size == 35 ? 1 : 0];
}

static void filter_ids(const struct directory_traits *traits, const struct bytes *ids, size_t n,
                       struct buffer *out)
{
    filter_begin(traits, out);
    buffer_append_string(out, "(|");
    for (size_t i = 0; i < n; i++) {
        buffer_print(out, "(%s=", id_attribute(traits->kind, ids[i]));
        if (traits->kind == DIRECTORY_AD) {
            filter_escape_all(out, ids[i]);
        } else {
            filter_escape(out, ids[i]);
        }
        buffer_append_string(out, ")");
    }
    buffer_append_string(out, "))");
}

enum error people_find(struct ldap_link *link, const struct directory_traits *traits,
                       const struct bytes *ids, size_t n, struct person *found, struct reason *why)
{
    /* Room for twice as many: a view of the tree may show a person again. */
    struct finds finds = {traits, BYTES_NONE, memory_zero_array(2 * n, sizeof *found), 2 * n, 0};
    struct buffer filter;
    enum error error;

    memset(found, 0, n * sizeof *found);
    buffer_init(&filter, FILTER_SIZE);
    filter_ids(traits, ids, n, &filter);
    error = buffer_status(&filter) == OK ? search_people(link, &filter, &finds, why)
                                         : fail(why, ERROR_TOO_LARGE, "the ids are too long");
    for (size_t k = 0; k < finds.n && error == OK; k++) {
        struct person *person = &finds.list[k];

        error = confirm_open(link, traits, person, why);
        for (size_t i = 0; i < n; i++) {
            if (bytes_equal(ids[i], bytes_of(person->id, person->id_size))) {
                found[i] = *person;
            }
        }
    }
    buffer_release(&filter);
    free(finds.list);
    return error;
}

/* Like people_sample(), without further searches for their states. */
static enum error search_sample(struct ldap_link *link, const struct directory_traits *traits,
                                struct person found[PEOPLE_SAMPLE], size_t *n, struct reason *why)
{
    struct finds finds = {traits, BYTES_NONE, found, PEOPLE_SAMPLE, 0};
    struct buffer filter;
    enum error error;

    buffer_init(&filter, FILTER_SIZE);
    filter_begin(traits, &filter);
    /* A domain's built-in accounts come first, and have rights of their own. */
    buffer_print(&filter, "(%s=*)%s)", login_attribute(traits),
                 traits->kind == DIRECTORY_AD ? "(!(isCriticalSystemObject=TRUE))" : "");
    error = search_people(link, &filter, &finds, why);
    buffer_release(&filter);
    *n = finds.n < PEOPLE_SAMPLE ? finds.n : PEOPLE_SAMPLE;
    if (error == OK && *n == 0) {
        return fail(why, ERROR_DENIED, "the search account sees no user below %.200s who has %s%s",
                    traits->base, login_attribute(traits),
                    traits->user_filter[0] != '\0' ? " and matches \"user_filter\"" : "");
    }
    return error == ERROR_TOO_LARGE ? OK : error;
}

enum error people_sample(struct ldap_link *link, const struct directory_traits *traits,
                         struct person found[PEOPLE_SAMPLE], size_t *n, struct reason *why)
{
    enum error error = search_sample(link, traits, found, n, why);

    for (size_t i = 0; i < *n && error == OK; i++) {
        error = confirm_open(link, traits, &found[i], why);
    }
    return error == OK && *n > 0 ? check_identity(traits, &found[0], why) : error;
}

/* Servers usually let an account read its own entry, also if it may read nothing else. */
static bool is_reader(const struct directory_traits *traits, const struct person *person,
                      const char *reader)
{
    struct bytes name = bytes_of_string(reader);

    return (dn_is_within(person->dn, reader) && dn_is_within(reader, person->dn)) ||
           (traits->kind == DIRECTORY_AD && is_domain(without_domain(traits, name), person->login));
}

static enum error find_again(struct ldap_link *link, const struct directory_traits *traits,
                             const struct person *person, struct reason *why)
{
    const struct bytes id = bytes_of(person->id, person->id_size);
    struct person again;
    enum error error = check_identity(traits, person, why);

    error = error != OK ? error : people_find(link, traits, &id, 1, &again, why);
    if (error == OK && again.id_size == 0) {
        return fail(why, ERROR_DENIED,
                    "the search account cannot find users by %s: give it permission to search by "
                    "that attribute, and check the attribute's index",
                    id_attribute(traits->kind, id));
    }
    return error;
}

enum error people_are_visible(struct ldap_link *link, const struct directory_traits *traits,
                              const char *reader, struct reason *why)
{
    struct person *found = memory_zero_array(PEOPLE_SAMPLE, sizeof *found);
    struct reason problem;
    size_t n;
    enum error error = search_sample(link, traits, found, &n, &problem);

    if (error == OK && n > 0) { /* With none, the server has refused to list so many. */
        error = fail(
            &problem, ERROR_DENIED,
            "the search account sees only itself below %.200s: give it permission to read users",
            traits->base);
        /* One is enough, since single people may be protected on purpose. */
        for (size_t i = 0; i < n && error == ERROR_DENIED; i++) {
            if (!is_reader(traits, &found[i], reader)) {
                error = find_again(link, traits, &found[i], &problem);
            }
        }
    }
    if (error != OK) {
        *why = problem;
    }
    free(found);
    return error;
}
