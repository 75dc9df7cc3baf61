/* The rule for names, and that people from outside get names of their own. */

#include "store/catalog/access/account_name.h"

#include "base/bytes.h"
#include "base/hex.h"
#include "store/catalog/access/users.h"
#include "tests/lib/catalog_fixture.h"

#include <ctype.h>

constexpr int TEXT_MAX = 200;

static void test_check__new_names_are_plain_and_old_ones_stay(void **)
{
    static const struct {
        const char *name;
        bool may_be_meant, may_be_new;
    } cases[] = {
        {"Ann", true, true},
        {"kim@corp.example", true, true},
        {"j~c3bc~rgen", true, true},
        {"o'brien", true, false},
        {"-a", true, false},
        {"Anonymous", true, false},
        {"anonymous", false, false},
        {"group:web", false, false},
        {"remote/hub", false, false},
        {"ann lee", false, false},
        {"j\xc3\xbcrgen", false, false},
        {"", false, false},
    };
    struct reason why;

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        struct bytes name = bytes_of_string(cases[i].name);

        assert_int_equal(account_name_check(name, &why) == OK, cases[i].may_be_meant);
        assert_int_equal(account_name_check_new(name, &why) == OK, cases[i].may_be_new);
    }
    assert_int_equal(account_name_check(BYTES_LITERAL("Ann Lee"), &why), ERROR_INVALID);
    assert_non_null(strstr(why.text, " is ann~20~lee"));
}

/* Links, grants and pipelines name people before their first login: these must never change. */
static void test_from_outside__examples(void **)
{
    static const char *const cases[][2] = {
        {"", ""},
        {"Kim@Corp.example", "kim@corp.example"},
        {"j\xc3\xbcrgen", "j~c3bc~rgen"},
        {"ju\xcc\x88rgen", "ju~cc88~rgen"},
        {"\xd0\xb0"
         "dmin",
         "u~~d0b0~dmin"},
        {"admin\xe2\x80\x8b", "admin~e2808b~"},
        {"a~20~b", "a~7e~20~7e~b"},
        {"group:web", "group~3a~web"},
        {"..", "u~~2e~."},
        {"ANONYMOUS", "u~~61~nonymous"},
        {"caisson", "u~~63~aisson"},
        {"a123456789b123456789c123456789d123456789e123456789f123456789g1234",
         "a123456789b123456789c123456789d123456789e1~~b310bc8b7021ee1a2623"},
    };
    char name[ACCOUNT_NAME_PLAIN_MAX + 1];

    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)account_name_from_outside(bytes_of_string(cases[i][0]), name);
        assert_string_equal(name, cases[i][1]);
    }
}

static size_t below(uint64_t *seed, size_t n)
{
    *seed = *seed * 6364136223846793005u + 1442695040888963407u;
    return (size_t)(*seed >> 33) % n;
}

/* Mostly the bytes that names are made of, which could be mistaken for an escape. */
static uint8_t random_byte(uint64_t *seed)
{
    static const char likely[] = "uU~~27ef.@ ";

    return below(seed, 4) == 0 ? (uint8_t)below(seed, 256)
                               : (uint8_t)likely[below(seed, sizeof likely - 1)];
}

/* The text of a name without a hash. Returns its size. */
static size_t read_back(const char *name, uint8_t *out)
{
    bool is_open = false;
    size_t n = 0;

    for (name += strncmp(name, "u~~", 3) == 0 ? 2 : 0; *name != '\0'; name++) {
        if (*name == '~') {
            is_open = !is_open;
        } else if (is_open) {
            assert_true(hex_parse(bytes_of(name++, 2), &out[n++], 1));
        } else {
            out[n++] = (uint8_t)*name;
        }
    }
    assert_false(is_open);
    return n;
}

/* A name either gives its text back, or is marked as one with a hash, which every byte changes. */
static void test_from_outside__gives_each_text_its_own_plain_name(void **)
{
    char name[ACCOUNT_NAME_PLAIN_MAX + 1], other[sizeof name];
    uint8_t text[TEXT_MAX], back[sizeof name];
    size_t n_hashed = 0, n_rounds = 20000;
    uint64_t seed = 43;

    for (size_t round = 0; round < n_rounds; round++) {
        size_t size = 1 + below(&seed, round % 4 == 0 ? TEXT_MAX : 30);

        for (size_t i = 0; i < size; i++) {
            text[i] = random_byte(&seed);
        }
        assert_int_equal(
            account_name_check_new(account_name_from_outside(bytes_of(text, size), name), NULL),
            OK);
        for (size_t i = 0; i < size; i++) {
            text[i] = (uint8_t)tolower(text[i]);
        }
        (void)account_name_from_outside(bytes_of(text, size), other);
        assert_string_equal(name, other);
        if (strlen(name) > 2 && strstr(name + 2, "~~") != NULL) {
            text[below(&seed, size)] ^= 0x80;
            (void)account_name_from_outside(bytes_of(text, size), other);
            assert_string_not_equal(name, other);
            n_hashed++;
        } else {
            assert_int_equal(read_back(name, back), size);
            assert_memory_equal(back, text, size);
        }
    }
    assert_in_range(n_hashed, n_rounds / 10, n_rounds * 9 / 10);
}

static void test_of_person__finds_accounts_of_earlier_versions(void **)
{
    static const char *const accounts[] = {"o'brien", "Ann", "kim~20~lee"};
    static const char *const cases[][2] = {{"O'Brien", "o'brien"},
                                           {"o'hara", "o~27~hara"},
                                           {"ann", "Ann"},
                                           {"Kim Lee", "kim~20~lee"},
                                           {"kim~20~lee", "kim~7e~20~7e~lee"}};
    char name[ACCOUNT_NAME_MAX + 1];
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    for (size_t i = 0; i < sizeof accounts / sizeof accounts[0]; i++) {
        const struct user_record user = {.name = text_of(accounts[i]),
                                         .bindings = BYTES_LITERAL("\x90")};

        assert_int_equal(fixture_put_user(&fixture, &user), OK);
    }
    catalog_read(fixture.catalog, &txn);
    for (size_t i = 0; i < sizeof cases / sizeof cases[0]; i++) {
        (void)account_name_of_person(&txn, text_of(cases[i][0]), name);
        assert_string_equal(name, cases[i][1]);
    }
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

static void test_check_in__no_new_account_passes_for_the_cluster(void **)
{
    const struct user_record old = {.name = text_of("caisson"), .bindings = BYTES_LITERAL("\x90")};
    struct catalog_fixture fixture;
    struct catalog_txn txn;

    fixture_init(&fixture);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(account_name_check_in(&txn, TABLE_USERS, text_of("Caisson"), NULL),
                     ERROR_INVALID);
    assert_int_equal(account_name_check_in(&txn, TABLE_GROUPS, old.name, NULL), OK);
    catalog_read_end(&txn);
    assert_int_equal(fixture_put_user(&fixture, &old), OK);
    catalog_read(fixture.catalog, &txn);
    assert_int_equal(account_name_check_in(&txn, TABLE_USERS, old.name, NULL), OK);
    catalog_read_end(&txn);
    fixture_release(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_check__new_names_are_plain_and_old_ones_stay),
        cmocka_unit_test(test_from_outside__examples),
        cmocka_unit_test(test_from_outside__gives_each_text_its_own_plain_name),
        cmocka_unit_test(test_of_person__finds_accounts_of_earlier_versions),
        cmocka_unit_test(test_check_in__no_new_account_passes_for_the_cluster),
    };

    return cmocka_run_group_tests_name("store/account_name", tests, NULL, NULL);
}
