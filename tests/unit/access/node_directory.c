/* What is sent to a directory, and what its settings mean. The other node_directory_*.c use a
 * scripted server, and tests/cluster/access/test_directory.py uses real ones. */

#include "base/bytes.h"
#include "base/json.h"
#include "node/access/directory/filter.h"
#include "node/access/directory/ldap_link.h"
#include "node/access/directory/library.h"
#include "node/access/directory/name.h"
#include "node/access/directory/person.h"
#include "node/access/directory/settings.h"
#include "tests/lib/test.h"

#include <stdio.h>
#include <string.h>

static const char *normal(struct buffer *out, const char *name)
{
    buffer_clear(out);
    return dn_normalize(bytes_of_string(name), out) ? buffer_string(out) : "";
}

static void test_dn_normalize__spellings_of_one_name(void **)
{
    static const char *const same[][2] = {
        {"CN=Able\\, Alice,OU=People", "cn=able\\2c alice,ou=people"},
        {"cn = Able\\2C  Alice , ou= People ", "cn=able\\2c alice,ou=people"},
        {"cn=a=b,dc=x", "cn=a\\3db,dc=x"},
        {"cn=a+sn=b;dc=x", "cn=a+sn=b,dc=x"},
        {"cn=J\xc3\xbcrgen,dc=x", "cn=j\xc3\xbcrgen,dc=x"},
        {"cn=J\\C3\\BCrgen,dc=x", "cn=j\xc3\xbcrgen,dc=x"},
    };
    static const char *const wrong[] = {"",       "developers", "cn=",      "=a",    "cn=a,",
                                        "cn=a,b", "cn=a\\",     "cn=a\\zz", ",cn=a", "cn=a,,c=b"};
    struct buffer text;
    size_t i;

    buffer_init(&text, 4096);
    for (i = 0; i < sizeof same / sizeof same[0]; i++) {
        assert_string_equal(normal(&text, same[i][0]), same[i][1]);
        assert_string_equal(normal(&text, same[i][1]), same[i][1]);
    }
    for (i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_string_equal(normal(&text, wrong[i]), "");
    }
    buffer_release(&text);
}

static void test_dn_is_within__whole_parts(void **)
{
    assert_true(dn_is_within("CN=a, OU=Groups,dc=x", "ou=groups,DC=X"));
    assert_true(dn_is_within("dc=x", "dc=x"));
    assert_false(dn_is_within("cn=a,xou=groups,dc=x", "ou=groups,dc=x"));
    assert_false(dn_is_within("cn=a\\,ou=groups,dc=x", "ou=groups,dc=x"));
    assert_false(dn_is_within("cn=a", ""));
}

static void test_person_filter__names_stand_for_themselves(void **)
{
    static const struct {
        enum directory_kind kind;
        const char *attribute;
        struct bytes typed;
        const char *ways[3];
    } cases[] = {
        {DIRECTORY_OPENLDAP, "", BYTES_LITERAL("alice"), {"(o=x)(uid=alice))"}},
        {DIRECTORY_OPENLDAP, "", BYTES_LITERAL("*)(uid=*"), {"(uid=\\2a\\29\\28uid=\\2a))"}},
        {DIRECTORY_389, "cn", BYTES_LITERAL("a\0b"), {"(cn=a\\00b))"}},
        {DIRECTORY_AD, "", BYTES_LITERAL("corp\\alice"), {"(sAMAccountName=alice))"}},
        {DIRECTORY_AD, "", BYTES_LITERAL("OTHER\\alice"), {NULL}},
        {DIRECTORY_AD, "", BYTES_LITERAL("CORP\\"), {NULL}},
        {DIRECTORY_AD,
         "",
         BYTES_LITERAL("alice@Corp.example"),
         {"(userPrincipalName=alice@Corp.example))", "(sAMAccountName=alice))"}},
        {DIRECTORY_AD, "", BYTES_LITERAL("alice@other"), {"(userPrincipalName=alice@other))"}},
        {DIRECTORY_AD, "mail", BYTES_LITERAL("alice@corp.example"), {"(mail=alice@corp.example))"}},
    };
    struct directory_traits traits = {
        .user_filter = "(o=x)", .domain = "corp.example", .short_domain = "CORP"};
    struct buffer filter;

    buffer_init(&filter, 4096);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        unsigned way;

        traits.kind = cases[i].kind;
        traits.login_attribute = cases[i].attribute;
        for (way = 0; cases[i].ways[way] != NULL; way++) {
            buffer_clear(&filter);
            assert_true(person_filter(&traits, cases[i].typed, way, &filter));
            assert_true(bytes_ends_with(buffer_view(&filter), bytes_of_string(cases[i].ways[way])));
        }
        assert_false(person_filter(&traits, cases[i].typed, way, &filter));
    }
    buffer_release(&filter);
}

static void test_filter_tidy__takes_one_filter(void **)
{
    static const char *const wrong[] = {"",        "(a=b)(c=d)",    "(a=b))(c=d", "(&(a=b)",
                                        "(&)",     "(!(a=b)(c=d))", "(a)",        "(=b)",
                                        "(a=b\\)", "(a=(b))",       "(uid=%s)",   "(a=b",
                                        "(a=b(c)", "(a=\\2x)",      "(a=\\x2)"};
    char text[128] = " (& (cn=A B*)\n  (!(flags:1.2.840:=2))\n (n>=\\28) (|(n<=1)(n~=2)))\n";

    assert_int_equal(filter_tidy(text, NULL), OK);
    assert_string_equal(text, "(&(cn=A B*)(!(flags:1.2.840:=2))(n>=\\28)(|(n<=1)(n~=2)))");
    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        snprintf(text, sizeof text, "%s", wrong[i]);
        assert_int_equal(filter_tidy(text, NULL), ERROR_INVALID);
    }
}

/* Among all texts of five pieces, none that is taken can close the filter around it. */
static void test_filter_tidy__stays_within_its_parentheses(void **)
{
    static const char *const pieces[] = {"", " ", "(", ")", "(&", "(!", "(a=b)", "\\"};
    unsigned n_taken = 0;

    for (unsigned n = 0; n < 1u << 15; n++) {
        char text[32];
        int depth = 0;

        snprintf(text, sizeof text, "%s%s%s%s%s", pieces[n & 7], pieces[n >> 3 & 7],
                 pieces[n >> 6 & 7], pieces[n >> 9 & 7], pieces[n >> 12]);
        if (filter_tidy(text, NULL) != OK) {
            continue;
        }
        n_taken++;
        for (const char *at = text; *at != '\0'; at++) {
            depth += (*at == '(') - (*at == ')');
            assert_true(at[1] == '\0' ? depth == 0 : depth > 0);
        }
    }
    assert_true(n_taken > 100);
}

static enum error read_settings(const char *text, struct directory_settings *out)
{
    struct reason why = {""};
    json_t *object;
    enum error error;

    assert_int_equal(json_parse(bytes_of_string(text), 4096, &object, &why), OK);
    error = directory_settings_read(object, out, &why);
    assert_int_equal(error == OK, why.text[0] == '\0');
    json_decref(object);
    return error;
}

#define EIGHT_SERVERS "ldap://a ldap://b ldap://c ldap://d ldap://e ldap://f ldap://g ldap://h "

static void test_directory_settings__servers(void **)
{
    struct directory_settings settings;

    assert_int_equal(read_settings("{\"url\": \"ldaps://dc1.example, ldap://[::1]:1389/\", "
                                   "\"recheck\": \"1m\", \"offline\": \"0\"}",
                                   &settings),
                     OK);
    assert_int_equal(settings.n_servers, 2);
    assert_string_equal(settings.servers[0].host, "dc1.example");
    assert_int_equal(settings.servers[0].port, 636);
    assert_int_equal(settings.servers[0].safety, LDAP_TLS);
    assert_string_equal(settings.servers[1].host, "::1");
    assert_int_equal(settings.servers[1].port, 1389);
    assert_int_equal(settings.servers[1].safety, LDAP_STARTTLS);
    assert_int_equal(settings.recheck_ms, 60000);
    assert_int_equal(settings.offline_ms, 0);
    assert_int_equal(read_settings("{\"url\": \"ldap://127.0.0.1\", \"tls\": false}", &settings),
                     OK);
    assert_int_equal(settings.servers[0].safety, LDAP_PLAIN);
    assert_int_equal(read_settings("{\"url\": \"" EIGHT_SERVERS "\"}", &settings), OK);
    assert_int_equal(settings.n_servers, DIRECTORY_SERVERS_MAX);
}

static void test_directory_settings__refused(void **)
{
    static const char *const texts[] = {
        "{}",
        "{\"url\": \"\"}",
        "{\"url\": \"dc1.example\"}",
        "{\"url\": \"http://dc1.example\"}",
        "{\"url\": \"ldaps://\"}",
        "{\"url\": \"ldaps://a:0\"}",
        "{\"url\": \"ldaps://a:99999\"}",
        "{\"url\": \"ldaps://a/dc=x\"}",
        "{\"url\": \"ldaps://a\", \"tls\": false}",
        "{\"url\": \"ldap://a ldaps://b\", \"tls\": false}",
        "{\"url\": \"" EIGHT_SERVERS "ldap://i\"}",
        "{\"url\": \"ldap://a\", \"tls\": \"no\"}",
        "{\"url\": \"ldaps://a\", \"ca\": \"no certificate\"}",
        "{\"url\": \"ldaps://a\", \"recheck\": \"0s\"}",
        "{\"url\": \"ldaps://a\", \"recheck\": 15}",
        "{\"url\": \"ldaps://a\", \"login_attribute\": \"uid=*)(cn\"}",
        "{\"url\": \"ldaps://a\", \"user_filter\": \"a=b)(c=d\"}",
        "{\"url\": \"ldaps://a\", \"group_base\": \"groups\"}",
    };
    struct directory_settings settings;

    for (size_t i = 0; i < sizeof texts / sizeof texts[0]; i++) {
        assert_int_equal(read_settings(texts[i], &settings), ERROR_INVALID);
    }
}

static void test_directory_settings__are_stored_without_weeks(void **)
{
    json_t *object = json_pack("{ssss}", "recheck", "90s", "offline", "1w");

    directory_settings_normalize(object);
    assert_string_equal(json_string_value(json_object_get(object, "recheck")), "90s");
    assert_string_equal(json_string_value(json_object_get(object, "offline")), "7d");
    json_decref(object);
}

static void test_ldap_library__is_not_loaded_by_the_static_program(void **)
{
    struct reason why = {""};

    ldap_library_refuse();
    assert_null(ldap_library(&why));
    assert_string_not_equal(why.text, "");
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_dn_normalize__spellings_of_one_name),
        cmocka_unit_test(test_person_filter__names_stand_for_themselves),
        cmocka_unit_test(test_dn_is_within__whole_parts),
        cmocka_unit_test(test_filter_tidy__takes_one_filter),
        cmocka_unit_test(test_filter_tidy__stays_within_its_parentheses),
        cmocka_unit_test(test_directory_settings__servers),
        cmocka_unit_test(test_directory_settings__refused),
        cmocka_unit_test(test_directory_settings__are_stored_without_weeks),
        cmocka_unit_test(test_ldap_library__is_not_loaded_by_the_static_program),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
