/* What a directory's entries mean, on each kind of server: who a name belongs to, whether that
 * person may log in, which groups they are in, and when an empty answer cannot be believed. */

#include "base/clock.h"
#include "base/memory.h"
#include "node/access/directory/library.h"
#include "node/access/directory/settings.h"
#include "node/access/directory/survey.h"
#include "tests/lib/scripted_ldap.h"

#include <ldap.h>

#define ANN PERSON("ann")
#define BEN PERSON("ben")
/* What an open account has in Active Directory, and what a person has in FreeIPA. */
#define AD_OPEN "|userAccountControl=512|accountExpires=0"
#define IPA     "|ipaUniqueID=ipa-id"
#define NS_ID   "1f0e2a84-6c3b11f0-8d5ce1a2-9b7f4c30"
#define NS      "|nsUniqueId=" NS_ID
/* A second before and after the time of the tests. */
#define PAST   "20270115075959Z"
#define FUTURE "20270115080001Z"

#define AD_GROUP(name) GROUP_DN(name) "|objectClass=group|groupType=2147483650|objectSid=sid-" name

struct fixture {
    struct scripted_ldap *server;
    struct ldap_link *link;
    struct directory_settings settings;
    struct directory_traits traits;
    struct mapped_groups mapped;
    struct person person;
    struct memberships groups;
    struct survey survey;
    struct reason why;
};

int clock_gettime(clockid_t id, struct timespec *out)
{
    return still_clock_gettime(id, out);
}

static int setup(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);
    struct ldap_server address = {.host = "127.0.0.1", .safety = LDAP_PLAIN};
    const struct deadline deadline = {clock_monotonic_ms() + 24 * HOUR_MS, NULL};

    fixture->server = scripted_ldap_open();
    address.port = scripted_ldap_port(fixture->server);
    *state = fixture;
    return ldap_link_open(&address, BYTES_NONE, NULL, &deadline, &fixture->link, &fixture->why);
}

static int teardown(void **state)
{
    struct fixture *fixture = *state;

    mapped_groups_clear(&fixture->mapped);
    ldap_link_close(fixture->link);
    scripted_ldap_close(fixture->server);
    free(fixture);
    return 0;
}

#define TEST(test) cmocka_unit_test_setup_teardown(test, setup, teardown)

static enum error recognise(struct fixture *fixture)
{
    return directory_recognise(fixture->link, &fixture->settings, &fixture->traits, &fixture->why);
}

/* Replaces the server's entries. The first is the root entry. */
#define SERVE(fixture, ...)                                                                        \
    do {                                                                                           \
        LDAP_LOAD((fixture)->server, __VA_ARGS__);                                                 \
        assert_int_equal(recognise(fixture), OK);                                                  \
    } while (0)

static enum error find(struct fixture *fixture, const char *name)
{
    return person_find(fixture->link, &fixture->traits, text_of(name), &fixture->person,
                       &fixture->why);
}

/* --- the server ------------------------------------------------------------------------------- */

static void test_base__is_the_configured_one_or_the_only_one(void **state)
{
    static const struct {
        const char *name, *root, *configured, *base;
    } rows[] = {
        {"one tree", ROOT_OPENLDAP, "", "dc=x"},
        {"two trees", ROOT_OPENLDAP "|namingContexts=dc=y", "", NULL},
        {"no tree", "|objectClass=top", "", NULL},
        {"a default", ROOT_389 "|namingContexts=dc=y|defaultNamingContext=dc=y", "", "dc=y"},
        {"a part of the tree", ROOT_OPENLDAP, "ou=staff,dc=x", "ou=staff,dc=x"},
        {"a part of the default", ROOT_AD, "ou=staff,dc=x", "ou=staff,dc=x"},
        {"one of two trees", ROOT_OPENLDAP "|namingContexts=dc=y", "dc=y", "dc=y"},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        LDAP_LOAD(fixture->server, rows[i].root);
        snprintf(fixture->settings.base, DN_MAX, "%s", rows[i].configured);
        assert_row_equal(rows[i].name, recognise(fixture),
                         rows[i].base != NULL ? OK : ERROR_INVALID);
        if (rows[i].base != NULL) {
            assert_string_equal(fixture->traits.base, rows[i].base);
            assert_string_equal(fixture->traits.group_base, rows[i].base);
        }
    }
}

/* --- names ------------------------------------------------------------------------------------ */

static void test_name__finds_exactly_one_person_within_the_settings(void **state)
{
    static const struct {
        const char *typed;
        enum error error;
        const char *dn, *name;
    } rows[] = {
        {"ann", OK, PERSON_DN("ann"), "ann"},
        {"BEN", OK, PERSON_DN("ben"), "ben"},
        {"benny", OK, PERSON_DN("ben"), "benny"},
        {"twin", ERROR_NOT_FOUND},
        {"nobody", ERROR_NOT_FOUND},
        {"*", ERROR_NOT_FOUND},
        {"guest", ERROR_NOT_FOUND},
        {"outsider", ERROR_NOT_FOUND},
        {"printer", ERROR_NOT_FOUND},
        {"no-id", ERROR_DENIED},
    };
    struct fixture *fixture = *state;

    strcpy(fixture->settings.base, "ou=people,dc=x");
    strcpy(fixture->settings.user_filter, "(!(ou=guests))");
    SERVE(fixture, ROOT_OPENLDAP, ANN "|uid=twin", BEN "|uid=twin|uid=benny",
          PERSON("guest") "|ou=guests", "uid=outsider,dc=x|objectClass=person|uid=outsider",
          PERSON_DN("printer") "|objectClass=device|uid=printer|entryUUID=p",
          PERSON_DN("no-id") "|objectClass=person|uid=no-id");
    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_row_equal(rows[i].typed, find(fixture, rows[i].typed), rows[i].error);
        if (rows[i].error == OK) {
            assert_string_equal(fixture->person.dn, rows[i].dn);
            assert_string_equal(fixture->person.name, rows[i].name);
        }
    }
    /* The server stops after the first of the twins, or before anybody. */
    LDAP_FAIL(fixture->server, .size_limit = 1);
    assert_int_equal(find(fixture, "twin"), ERROR_DENIED);
    LDAP_FAIL(fixture->server, .code = LDAP_ADMINLIMIT_EXCEEDED);
    assert_int_equal(find(fixture, "ann"), ERROR_DENIED);
    LDAP_FAIL(fixture->server, .code = LDAP_NO_SUCH_OBJECT);
    assert_int_equal(find(fixture, "ann"), ERROR_INVALID);
}

static void test_name__with_a_domain_finds_only_people_of_that_domain(void **state)
{
    static const char *const rows[][2] = {
        {"ann", "ann"},
        {"CORP\\ann", "ann"},
        {"ben@corp.example", "ben"},
        {"ann@corp.example", "ben"}, /* A principal name comes first. */
        {"OTHER\\ann", NULL},
        {"ann@other.example", NULL},
    };
    struct fixture *fixture = *state;

    SERVE(fixture, ROOT_AD, ANN AD_OPEN, BEN AD_OPEN "|userPrincipalName=ann@corp.example",
          "cn=corp,cn=Partitions,cn=configuration,dc=x|nCName=dc=x|dnsRoot=corp.example"
          "|nETBIOSName=CORP");
    for (size_t i = 0; i < COUNT(rows); i++) {
        assert_row_equal(rows[i][0], find(fixture, rows[i][0]),
                         rows[i][1] != NULL ? OK : ERROR_NOT_FOUND);
        assert_string_equal(fixture->person.name, rows[i][1] != NULL ? rows[i][1] : "");
    }
}

static void test_id__is_the_servers_own_and_is_never_cut(void **state)
{
    struct fixture *fixture = *state;
    const struct person *person = &fixture->person;

    SERVE(fixture, ROOT_389, ANN NS, BEN NS IPA);
    assert_int_equal(find(fixture, "ann"), OK);
    assert_true(bytes_equal_string(bytes_of(person->id, person->id_size), NS_ID));
    assert_int_equal(find(fixture, "ben"), OK);
    assert_true(bytes_equal_string(bytes_of(person->id, person->id_size), "ipa-id"));
    scripted_ldap_put(fixture->server, ANN "|nsUniqueId=%0*d", EXTERNAL_ID_MAX, 1);
    assert_int_equal(find(fixture, "ann"), OK);
    scripted_ldap_put(fixture->server, ANN "|nsUniqueId=%0*d", EXTERNAL_ID_MAX + 1, 1);
    assert_int_equal(find(fixture, "ann"), ERROR_DENIED);
}

/* --- states ----------------------------------------------------------------------------------- */

static const struct {
    const char *root, *entry;
    enum person_state state;
} states[] = {
    {ROOT_OPENLDAP, ANN, PERSON_ACTIVE},
    {ROOT_OPENLDAP, ANN "|shadowExpire=20833", PERSON_ENDED}, /* Today. */
    {ROOT_OPENLDAP, ANN "|shadowExpire=20834", PERSON_ACTIVE},
    {ROOT_OPENLDAP, ANN "|shadowExpire=0", PERSON_ACTIVE},
    {ROOT_OPENLDAP, ANN "|shadowExpire=-1", PERSON_ACTIVE},
    {ROOT_OPENLDAP, ANN "|-pwdAccountLockedTime=", PERSON_ACTIVE}, /* This server never locks. */
    {ROOT_PPOLICY, ANN, PERSON_ACTIVE},
    {ROOT_PPOLICY, ANN "|pwdEndTime=" PAST, PERSON_ENDED},
    {ROOT_PPOLICY, ANN "|pwdEndTime=" FUTURE, PERSON_ACTIVE},
    {ROOT_PPOLICY, ANN "|pwdStartTime=" PAST, PERSON_ACTIVE},
    {ROOT_PPOLICY, ANN "|pwdStartTime=" FUTURE, PERSON_DISABLED},
    {ROOT_PPOLICY, ANN "|pwdStartTime=19700101000000Z", PERSON_ACTIVE},
    {ROOT_PPOLICY, ANN "|pwdReset=TRUE", PERSON_RENEWAL},
    {ROOT_PPOLICY, ANN "|pwdReset=FALSE", PERSON_ACTIVE},
    {ROOT_PPOLICY, ANN "|pwdAccountLockedTime=000001010000Z", PERSON_DISABLED},
    {ROOT_PPOLICY, ANN "|pwdAccountLockedTime=" PAST, PERSON_LOCKED},
    {ROOT_PPOLICY, ANN "|pwdAccountLockedTime=" PAST "|pwdEndTime=" PAST, PERSON_ENDED},
    {ROOT_PPOLICY, ANN "|?pwdAccountLockedTime=000001010000Z", PERSON_DISABLED},
    {ROOT_PPOLICY, ANN "|?pwdAccountLockedTime=" PAST, PERSON_LOCKED},
    {ROOT_PPOLICY, ANN "|-pwdAccountLockedTime=", PERSON_HIDDEN},
    {ROOT_PPOLICY, ANN "|-pwdAccountLockedTime=|pwdEndTime=" PAST, PERSON_ENDED},
    {ROOT_389, ANN NS, PERSON_ACTIVE},
    {ROOT_389, ANN NS "|nsAccountLock=false", PERSON_ACTIVE},
    {ROOT_389, ANN NS "|nsAccountLock=TRUE", PERSON_DISABLED},
    {ROOT_389, ANN NS "|?nsAccountLock=true", PERSON_DISABLED},
    {ROOT_389, ANN NS "|-nsAccountLock=", PERSON_HIDDEN},
    {ROOT_389, ANN NS "|-krbPrincipalExpiration=", PERSON_ACTIVE},
    {ROOT_389, ANN IPA "|-krbPrincipalExpiration=", PERSON_HIDDEN},
    {ROOT_389, ANN IPA "|-nsAccountLock=", PERSON_HIDDEN},
    {ROOT_389, ANN IPA "|krbPrincipalExpiration=" PAST, PERSON_ENDED},
    {ROOT_389, ANN IPA "|krbPrincipalExpiration=" FUTURE, PERSON_ACTIVE},
    {ROOT_389, ANN IPA "|krbPrincipalExpiration=19700101000000Z", PERSON_ACTIVE},
    {ROOT_389, ANN IPA "|krbPasswordExpiration=" PAST, PERSON_RENEWAL},
    {ROOT_389, ANN IPA "|krbPasswordExpiration=" FUTURE, PERSON_ACTIVE},
    {ROOT_AD, ANN AD_OPEN "|pwdLastSet=1", PERSON_ACTIVE},
    {ROOT_AD, ANN AD_OPEN "|pwdLastSet=0", PERSON_RENEWAL},
    {ROOT_AD, ANN AD_OPEN "|msDS-User-Account-Control-Computed=8388608", PERSON_RENEWAL},
    {ROOT_AD, ANN AD_OPEN "|msDS-User-Account-Control-Computed=16", PERSON_LOCKED},
    {ROOT_AD, ANN "|userAccountControl=528|accountExpires=0", PERSON_LOCKED},
    {ROOT_AD, ANN "|userAccountControl=514|accountExpires=0", PERSON_DISABLED},
    {ROOT_AD, ANN "|userAccountControl=512|accountExpires=134444735990000000", PERSON_ENDED},
    {ROOT_AD, ANN "|userAccountControl=512|accountExpires=134444736010000000", PERSON_ACTIVE},
    {ROOT_AD, ANN "|userAccountControl=512|accountExpires=9223372036854775807", PERSON_ACTIVE},
    {ROOT_AD, ANN "|userAccountControl=512", PERSON_HIDDEN},
    {ROOT_AD, ANN "|accountExpires=0", PERSON_HIDDEN},
    {ROOT_AD, ANN "|userAccountControl=514", PERSON_DISABLED},
    {ROOT_AD, ANN "|accountExpires=1", PERSON_ENDED},
};

static void test_state__is_the_same_by_name_by_id_and_in_a_sample(void **state)
{
    struct fixture *fixture = *state;
    struct person again, sample[PEOPLE_SAMPLE];

    for (size_t i = 0; i < COUNT(states); i++) {
        const char *row = states[i].entry;
        struct bytes id;
        size_t n;

        SERVE(fixture, states[i].root, BEN AD_OPEN "|nsUniqueId=ben", row);
        assert_row_equal(row, find(fixture, "ann"), OK);
        assert_row_equal(row, fixture->person.state, states[i].state);
        id = bytes_of(fixture->person.id, fixture->person.id_size);
        assert_row_equal(
            row, people_find(fixture->link, &fixture->traits, &id, 1, &again, &fixture->why), OK);
        assert_string_equal(again.dn, PERSON_DN("ann"));
        assert_row_equal(row, again.state, states[i].state);
        assert_row_equal(
            row, people_sample(fixture->link, &fixture->traits, sample, &n, &fixture->why), OK);
        assert_int_equal(n, 2);
        assert_row_equal(row, sample[0].state, PERSON_ACTIVE);
        assert_row_equal(row, sample[1].state, states[i].state);
    }
}

static void test_state__in_a_global_catalog_needs_no_expiry(void **state)
{
    struct fixture *fixture = *state;

    SERVE(fixture, ROOT_AD, ANN "|userAccountControl=512", BEN);
    fixture->traits.is_global_catalog = true;
    assert_int_equal(find(fixture, "ann"), OK);
    assert_int_equal(fixture->person.state, PERSON_ACTIVE);
    assert_int_equal(find(fixture, "ben"), OK);
    assert_int_equal(fixture->person.state, PERSON_HIDDEN);
}

static void test_state__that_cannot_be_confirmed_is_an_error(void **state)
{
    struct fixture *fixture = *state;

    SERVE(fixture, ROOT_PPOLICY, ANN, BEN "|pwdAccountLockedTime=" PAST);
    LDAP_FAIL(fixture->server, .trigger = ",ou=people", .code = LDAP_BUSY);
    assert_int_equal(find(fixture, "ann"), ERROR_UNAVAILABLE);
    assert_int_equal(find(fixture, "ben"), OK); /* A lock that is shown needs no confirmation. */
    LDAP_FAIL(fixture->server, .trigger = ",ou=people", .code = LDAP_NO_SUCH_OBJECT);
    assert_int_equal(find(fixture, "ann"), ERROR_UNAVAILABLE);
}

static void test_stamp__follows_the_password_and_not_wrong_attempts(void **state)
{
    static const struct {
        const char *root, *entry, *stamp;
        bool is_vague;
    } rows[] = {
        {ROOT_AD, ANN AD_OPEN "|pwdLastSet=7", "7", false},
        {ROOT_389, ANN IPA "|krbLastPwdChange=7|modifyTimestamp=8", "7", false},
        {ROOT_PPOLICY, ANN "|pwdChangedTime=7|modifyTimestamp=8|pwdFailureTime=8", "7", false},
        {ROOT_PPOLICY, ANN "|modifyTimestamp=8", "8", true},
        {ROOT_PPOLICY, ANN "|modifyTimestamp=8|pwdFailureTime=8", STAMP_FIRST, true},
        {ROOT_OPENLDAP, ANN, "", true},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        SERVE(fixture, rows[i].root, rows[i].entry);
        assert_row_equal(rows[i].entry, find(fixture, "ann"), OK);
        assert_row_equal(rows[i].entry, strcmp(fixture->person.stamp, rows[i].stamp), 0);
        assert_row_equal(rows[i].entry, fixture->person.is_stamp_vague, rows[i].is_vague);
    }
}

/* --- many people ------------------------------------------------------------------------------ */

static void test_ids__find_each_person_at_their_own_place(void **state)
{
    static const char *const roots[] = {ROOT_OPENLDAP, ROOT_AD};
    const struct bytes ids[] = {text_of("*"), text_of("id-ben"), text_of("\xff)\\"),
                                text_of("id-ann")};
    static const char *const names[] = {"", "ben", "odd", "ann"};
    struct fixture *fixture = *state;
    struct person found[COUNT(ids)];

    for (size_t i = 0; i < COUNT(roots); i++) {
        SERVE(fixture, roots[i], ANN, BEN, PERSON("cat"),
              PERSON_DN("odd") "|objectClass=person|objectClass=user|objectCategory=person|uid=odd"
                               "|sAMAccountName=odd|entryUUID=\xff)\\|objectGUID=\xff)\\");
        LDAP_FAIL(fixture->server, .n_repeats = 1);
        assert_int_equal(
            people_find(fixture->link, &fixture->traits, ids, COUNT(ids), found, &fixture->why),
            OK);
        for (size_t k = 0; k < COUNT(ids); k++) {
            assert_string_equal(found[k].name, names[k]);
            assert_int_equal(found[k].id_size > 0, names[k][0] != '\0');
        }
        /* A part of the answer would make the others look deleted. */
        LDAP_FAIL(fixture->server, .size_limit = 2);
        assert_int_equal(
            people_find(fixture->link, &fixture->traits, ids, COUNT(ids), found, &fixture->why),
            ERROR_TOO_LARGE);
    }
}

#define UNSEARCHABLE PERSON_DN("cat") "|objectClass=person|uid=cat"

static void test_people__are_visible_if_one_besides_the_reader_is_found_again(void **state)
{
    static const struct {
        const char *name, *reader, *entries[4];
        enum error error;
    } rows[] = {
        {"nobody", READER_DN, {ROOT_OPENLDAP, GROUP("web")}, ERROR_DENIED},
        {"one person", READER_DN, {ROOT_OPENLDAP, ANN}, OK},
        {"only the reader", "UID=ann, ou=people,dc=x", {ROOT_OPENLDAP, ANN}, ERROR_DENIED},
        {"the reader first", PERSON_DN("ann"), {ROOT_OPENLDAP, ANN, BEN}, OK},
        {"the reader last", PERSON_DN("ben"), {ROOT_OPENLDAP, ANN, BEN}, OK},
        {"only the reader, by its domain", "CORP\\ann", {ROOT_AD, ANN}, ERROR_DENIED},
        {"another one in that domain", "CORP\\ann", {ROOT_AD, BEN}, OK},
        {"one without an id", READER_DN, {ROOT_OPENLDAP, UNSEARCHABLE}, ERROR_DENIED},
        {"one without an id first", READER_DN, {ROOT_OPENLDAP, UNSEARCHABLE, ANN}, OK},
        {"no search by id", READER_DN, {ROOT_389, ANN "|-nsUniqueId=" NS}, ERROR_DENIED},
    };
    struct fixture *fixture = *state;

    for (size_t i = 0; i < COUNT(rows); i++) {
        SERVE(fixture, rows[i].entries[0], rows[i].entries[1], rows[i].entries[2]);
        assert_row_equal(
            rows[i].name,
            people_are_visible(fixture->link, &fixture->traits, rows[i].reader, &fixture->why),
            rows[i].error);
    }
}

/* --- groups ----------------------------------------------------------------------------------- */

/* Maps a group. The tests tell mappings apart by the letter that their ids begin with. */
static void map(struct fixture *fixture, char letter, const char *dn)
{
    const uint8_t id[EXTERNAL_GROUP_SIZE] = {(uint8_t)letter};

    mapped_groups_add(&fixture->mapped, id, text_of(dn));
}

static enum error find_groups(struct fixture *fixture, const char *name)
{
    assert_int_equal(find(fixture, name), OK);
    return person_groups(fixture->link, &fixture->traits, &fixture->person, &fixture->mapped,
                         &fixture->groups, &fixture->why);
}

/* The letters of a person's mapped groups. */
static const char *groups_of(struct fixture *fixture, const char *name)
{
    static char letters[EXTERNAL_GROUPS_MAX + 1];

    assert_int_equal(find_groups(fixture, name), OK);
    memset(letters, 0, sizeof letters);
    for (size_t i = 0; i < fixture->groups.n_mapped; i++) {
        letters[i] = (char)fixture->groups.mapped[i * EXTERNAL_GROUP_SIZE];
    }
    return letters;
}

static void test_groups__are_only_those_that_contain_the_person(void **state)
{
    struct fixture *fixture = *state;

    strcpy(fixture->settings.group_base, "ou=groups,dc=x");
    SERVE(fixture, ROOT_OPENLDAP, ANN "|gidNumber=7", BEN, PERSON("cat"), PERSON("*"),
          GROUP("admins") MEMBER(PERSON_DN("ben")), GROUP("unmapped") MEMBER(PERSON_DN("ann")),
          GROUP("web") MEMBER(PERSON_DN("ben")) MEMBER(PERSON_DN("ann")) MEMBER(GROUP_DN("all")),
          GROUP("all") MEMBER(GROUP_DN("web")),
          GROUP_DN("unique") "|objectClass=groupOfUniqueNames|uniqueMember=" PERSON_DN("ann"),
          GROUP_DN("posix") "|objectClass=posixGroup|memberUid=ann|gidNumber=8",
          GROUP_DN("primary") "|objectClass=posixGroup|gidNumber=7",
          GROUP_DN("device") "|objectClass=device" MEMBER(PERSON_DN("ann")),
          "cn=outside,dc=x|objectClass=groupOfNames" MEMBER(PERSON_DN("ann")));
    assert_string_equal(groups_of(fixture, "ann"), "");
    assert_int_equal(fixture->groups.n_found, 0); /* Without mappings, nothing is searched. */
    map(fixture, 'x', GROUP_DN("admins"));
    map(fixture, 'w', "CN=Web, OU=Groups, DC=x");
    map(fixture, 'w', GROUP_DN("web"));
    map(fixture, 'a', GROUP_DN("all"));
    map(fixture, 'u', GROUP_DN("unique"));
    map(fixture, 'p', GROUP_DN("posix"));
    map(fixture, 'q', GROUP_DN("primary"));
    map(fixture, 'd', GROUP_DN("device"));
    map(fixture, 'o', "cn=outside,dc=x");
    map(fixture, 'n', "web");
    assert_string_equal(groups_of(fixture, "ann"), "apquw");
    assert_int_equal(fixture->groups.n_found, 6);
    assert_false(fixture->groups.is_cut);
    assert_string_equal(groups_of(fixture, "ben"), "awx");
    assert_string_equal(groups_of(fixture, "cat"), "");
    assert_string_equal(groups_of(fixture, "*"), "");
    /* If the server returns only some groups, each mapped one is asked for. */
    LDAP_FAIL(fixture->server, .size_limit = 1);
    assert_string_equal(groups_of(fixture, "ann"), "apquw");
    assert_true(fixture->groups.is_cut);
    LDAP_FAIL(fixture->server, .trigger = GROUP_DN("web"), .code = LDAP_BUSY);
    assert_int_equal(find_groups(fixture, "ann"), ERROR_UNAVAILABLE);
}

static void test_groups__count_up_to_the_deepest_level(void **state)
{
    struct fixture *fixture = *state;

    SERVE(fixture, ROOT_OPENLDAP, ANN, GROUP("1") MEMBER(PERSON_DN("ann")));
    for (unsigned i = 1; i <= GROUPS_DEPTH_MAX; i++) {
        scripted_ldap_put(fixture->server, GROUP("%u") MEMBER(GROUP_DN("%u")), i + 1, i);
    }
    map(fixture, 'a', GROUP_DN("10"));
    map(fixture, 'b', GROUP_DN("11"));
    assert_string_equal(groups_of(fixture, "ann"), "a");
    assert_true(fixture->groups.is_cut);
}

static void test_groups__above_any_of_many_direct_ones_count(void **state)
{
    struct fixture *fixture = *state;

    SERVE(fixture, ROOT_OPENLDAP, ANN, GROUP("a") MEMBER(GROUP_DN("2")),
          GROUP("b") MEMBER(GROUP_DN("50")), GROUP("c") MEMBER(GROUP_DN("51")));
    for (unsigned i = 1; i <= 51; i++) {
        scripted_ldap_put(fixture->server, GROUP("%u") MEMBER(PERSON_DN("ann")), i);
    }
    map(fixture, 'a', GROUP_DN("a"));
    map(fixture, 'b', GROUP_DN("b"));
    map(fixture, 'c', GROUP_DN("c"));
    assert_string_equal(groups_of(fixture, "ann"), "abc");
}

static void test_groups__in_a_persons_entry_are_complete_only_in_freeipa(void **state)
{
    struct fixture *fixture = *state;

    map(fixture, 'l', GROUP_DN("listed"));
    map(fixture, 's', GROUP_DN("searched"));
    SERVE(fixture, ROOT_389, ANN NS "|memberOf=" GROUP_DN("listed"),
          BEN IPA "|memberOf=" GROUP_DN("listed"), PERSON("cat") IPA,
          GROUP("searched") MEMBER(PERSON_DN("ann")) MEMBER(PERSON_DN("ben"))
              MEMBER(PERSON_DN("cat")));
    assert_string_equal(groups_of(fixture, "ann"), "ls");
    assert_string_equal(groups_of(fixture, "ben"), "l");
    assert_string_equal(groups_of(fixture, "cat"), "s");
    scripted_ldap_put(fixture->server, ROOT_OPENLDAP); /* Its list may be out of date. */
    assert_int_equal(recognise(fixture), OK);
    assert_string_equal(groups_of(fixture, "ann"), "s");
}

static void test_groups__past_the_limits_are_left_out_and_reported(void **state)
{
    static const struct {
        unsigned n_groups, n_mapped;
        bool is_cut, is_full;
    } rows[] = {{EXTERNAL_GROUPS_MAX, EXTERNAL_GROUPS_MAX, false, false},
                {EXTERNAL_GROUPS_MAX + 1, EXTERNAL_GROUPS_MAX + 1, true, true},
                {GROUPS_SEEN_MAX, 1, false, false},
                {GROUPS_SEEN_MAX + 1, 1, true, false}};
    struct fixture *fixture = *state;
    struct buffer entry;

    buffer_init(&entry, 65536);
    for (size_t i = 0; i < COUNT(rows); i++) {
        mapped_groups_clear(&fixture->mapped);
        buffer_clear(&entry);
        buffer_append_string(&entry, ANN IPA);
        for (unsigned k = 0; k < rows[i].n_groups; k++) {
            const uint8_t id[EXTERNAL_GROUP_SIZE] = {(uint8_t)k, (uint8_t)(k >> 8)};
            char dn[16];

            snprintf(dn, sizeof dn, "cn=%u", k);
            buffer_print(&entry, "|memberOf=%s", dn);
            if (k + rows[i].n_mapped >= rows[i].n_groups) {
                mapped_groups_add(&fixture->mapped, id, text_of(dn));
            }
        }
        SERVE(fixture, ROOT_389, buffer_string(&entry));
        assert_int_equal(find_groups(fixture, "ann"), OK);
        assert_int_equal(fixture->groups.n_mapped, rows[i].n_mapped - rows[i].is_full);
        assert_int_equal(fixture->groups.is_cut, rows[i].is_cut);
        assert_int_equal(fixture->groups.is_full, rows[i].is_full);
    }
    buffer_release(&entry);
}

static void test_groups__of_active_directory_are_compared_by_security_id(void **state)
{
    struct fixture *fixture = *state;

    map(fixture, 'a', GROUP_DN("admins"));
    map(fixture, 'w', GROUP_DN("web"));
    map(fixture, 'n', GROUP_DN("new"));
    SERVE(fixture, ROOT_AD, AD_GROUP("admins"), AD_GROUP("web"),
          ANN AD_OPEN "|tokenGroups=sid-users|tokenGroups=|tokenGroups=sid-web|tokenGroups=sid-new",
          BEN AD_OPEN "|tokenGroups=sid-admins", PERSON("cat") AD_OPEN);
    assert_string_equal(groups_of(fixture, "ann"), "w");
    assert_string_equal(groups_of(fixture, "ben"), "a");
    assert_int_equal(fixture->person.state, PERSON_ACTIVE);
    assert_string_equal(groups_of(fixture, "cat"), "");
    assert_int_equal(fixture->person.state, PERSON_HIDDEN);
    /* A group that was missing is looked for again soon. */
    scripted_ldap_put(fixture->server, AD_GROUP("new"));
    clock_skip(GROUPS_MISSING_MS);
    assert_string_equal(groups_of(fixture, "ann"), "nw");
    /* The ids are kept for a while. After that, an id that the group has lost does not count. */
    scripted_ldap_put(fixture->server, GROUP("web"));
    clock_skip(GROUPS_MISSING_MS);
    assert_string_equal(groups_of(fixture, "ann"), "nw");
    clock_skip(GROUPS_RESOLVED_MS);
    assert_string_equal(groups_of(fixture, "ann"), "n");
}

/* --- the survey ------------------------------------------------------------------------------- */

static size_t count_warnings(struct fixture *fixture)
{
    assert_int_equal(survey_take(fixture->link, &fixture->traits, &fixture->mapped, UINT64_MAX,
                                 &fixture->survey, &fixture->why),
                     OK);
    assert_int_equal(fixture->survey.n_skipped, 0);
    return fixture->survey.n_warnings;
}

#define DYNAMIC GROUP_DN("odd") "|objectClass=groupOfURLs"

static void test_survey__names_each_mapped_group_that_can_have_no_members(void **state)
{
    static const struct {
        const char *root, *entry;
        bool is_good;
    } rows[] = {
        {ROOT_OPENLDAP, GROUP("odd"), true},
        {ROOT_OPENLDAP, GROUP("another"), false},
        {ROOT_OPENLDAP, GROUP("odd") "|-member=", false},
        {ROOT_OPENLDAP, GROUP_DN("odd") "|objectClass=device" MEMBER("cn=a"), false},
        {ROOT_OPENLDAP, DYNAMIC, false},
        {ROOT_OPENLDAP, DYNAMIC MEMBER("cn=a"), true},
        {ROOT_OPENLDAP, DYNAMIC "|uniqueMember=cn=a", true},
        {ROOT_AD, AD_GROUP("odd"), true},
        {ROOT_AD, GROUP("odd") "|objectSid=sid-odd|groupType=2", false},
    };
    struct fixture *fixture = *state;

    map(fixture, 'w', GROUP_DN("web"));
    map(fixture, 'o', GROUP_DN("odd"));
    for (size_t i = 0; i < COUNT(rows); i++) {
        SERVE(fixture, rows[i].root, ANN AD_OPEN "|tokenGroups=sid-users",
              AD_GROUP("web") "|objectClass=groupOfNames", rows[i].entry);
        assert_row_equal(rows[i].entry, (int)count_warnings(fixture), !rows[i].is_good);
        assert_true(rows[i].is_good || strstr(fixture->survey.warnings[0].text, "cn=odd") != NULL);
    }
    fixture->traits.is_global_catalog = true;
    assert_int_equal(count_warnings(fixture), 2);
    for (unsigned i = 0; i < SURVEY_WARNINGS; i++) {
        map(fixture, 'm', GROUP_DN("missing"));
    }
    assert_int_equal(count_warnings(fixture), 2 + SURVEY_WARNINGS);
}

static void test_survey__warns_if_half_of_the_people_are_hidden(void **state)
{
    struct fixture *fixture = *state;

    map(fixture, 'w', GROUP_DN("web"));
    SERVE(fixture, ROOT_AD, AD_GROUP("web"), ANN AD_OPEN "|tokenGroups=sid-web", BEN AD_OPEN);
    assert_int_equal(count_warnings(fixture), 1);
    assert_non_null(strstr(fixture->survey.warnings[0].text, PERSON_DN("ben")));
    scripted_ldap_put(fixture->server, PERSON("cat") AD_OPEN "|tokenGroups=sid-web");
    assert_int_equal(count_warnings(fixture), 0);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_base__is_the_configured_one_or_the_only_one),
        TEST(test_name__finds_exactly_one_person_within_the_settings),
        TEST(test_name__with_a_domain_finds_only_people_of_that_domain),
        TEST(test_id__is_the_servers_own_and_is_never_cut),
        TEST(test_state__is_the_same_by_name_by_id_and_in_a_sample),
        TEST(test_state__in_a_global_catalog_needs_no_expiry),
        TEST(test_state__that_cannot_be_confirmed_is_an_error),
        TEST(test_stamp__follows_the_password_and_not_wrong_attempts),
        TEST(test_ids__find_each_person_at_their_own_place),
        TEST(test_people__are_visible_if_one_besides_the_reader_is_found_again),
        TEST(test_groups__are_only_those_that_contain_the_person),
        TEST(test_groups__count_up_to_the_deepest_level),
        TEST(test_groups__above_any_of_many_direct_ones_count),
        TEST(test_groups__in_a_persons_entry_are_complete_only_in_freeipa),
        TEST(test_groups__past_the_limits_are_left_out_and_reported),
        TEST(test_groups__of_active_directory_are_compared_by_security_id),
        TEST(test_survey__names_each_mapped_group_that_can_have_no_members),
        TEST(test_survey__warns_if_half_of_the_people_are_hidden),
    };

    ldap_library_setup();
    return cmocka_run_group_tests(tests, NULL, NULL);
}
