/* Tokens of clients: what is read back, what is not, and for how long a key counts. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/image_key.h"
#include "node/access/signature_cache.h"
#include "node/access/token.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/users.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"
#include "tests/lib/catalog_fixture.h"

constexpr unsigned NOW_S = 2000000;

struct fixture {
    struct catalog_fixture catalog;
    json_t *access;
    struct buffer token;
    struct signature_cache *known;
};

static void put_user(struct fixture *fixture, const char *name)
{
    static const uint8_t none[] = {0x90};
    const struct user_record user = {.name = text_of(name),
                                     .bindings = bytes_of(none, sizeof none)};

    assert_int_equal(fixture_put_user(&fixture->catalog, &user), OK);
}

/* The time of the newest key afterwards. */
static uint64_t put_key(struct fixture *fixture)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    struct command_id id = fixture_id(&fixture->catalog);
    struct catalog_txn txn;
    struct buffer command;
    struct token_key key;

    signature_make_key(private_key, public_key);
    buffer_init(&command, 1024);
    command_token_key_put(&command, &id, text_of("admin"),
                          bytes_of(private_key, sizeof private_key),
                          bytes_of(public_key, sizeof public_key));
    assert_int_equal(fixture_apply(&fixture->catalog, &command), OK);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_token_key(&txn, 0, &key), OK);
    catalog_read_end(&txn);
    return key.made_ms;
}

static void write_token_at(struct fixture *fixture, uint64_t now_s)
{
    struct catalog_txn txn;
    struct user_record user;
    struct token_key key;

    buffer_clear(&fixture->token);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    assert_int_equal(catalog_token_key(&txn, 0, &key), OK);
    assert_int_equal(token_write(&key, user.name, user.revision, BYTES_NONE, fixture->access, NULL,
                                 now_s, &fixture->token),
                     OK);
    catalog_read_end(&txn);
}

static void write_token(struct fixture *fixture)
{
    write_token_at(fixture, NOW_S);
}

/* The answer is the same whether or not the signature is remembered. */
static enum error read_at(struct fixture *fixture, struct bytes text, uint64_t now_s)
{
    struct catalog_txn txn;
    struct token token;
    enum error rv;

    catalog_read(fixture->catalog.catalog, &txn);
    rv = token_read(&txn, NULL, text, now_s, &token);
    json_decref(token.claims);
    assert_int_equal(token_read(&txn, fixture->known, text, now_s, &token), rv);
    if (rv == OK) {
        assert_true(bytes_equal_string(token.user, "ann"));
        assert_true(token_covers(token.access, "repository", text_of("a/b"), "pull"));
    }
    json_decref(token.claims);
    catalog_read_end(&txn);
    return rv;
}

static bool may_pull(void *, unsigned action, struct bytes repository)
{
    return action == ACTION_PULL && !bytes_equal_string(repository, "secret");
}

static int fixture_setup(void **state)
{
    struct fixture *fixture = memory_zero(sizeof *fixture);

    fixture_init(&fixture->catalog);
    fixture->catalog.time_ms = NOW_S * 1000ull;
    fixture->access = json_array();
    fixture->known = signature_cache_open();
    buffer_init(&fixture->token, 2 * TOKEN_MAX);
    token_grant(fixture->access, text_of("repository:a/b:push,pull"), may_pull, NULL);
    put_user(fixture, "ann");
    (void)put_key(fixture);
    write_token(fixture);
    *state = fixture;
    return 0;
}

static int fixture_teardown(void **state)
{
    struct fixture *fixture = *state;

    json_decref(fixture->access);
    signature_cache_close(fixture->known);
    buffer_release(&fixture->token);
    fixture_release(&fixture->catalog);
    free(fixture);
    return 0;
}

static void test_token__counts_for_its_time(void **state)
{
    struct fixture *fixture = *state;
    const struct bytes text = buffer_view(&fixture->token);

    assert_int_equal(read_at(fixture, text, NOW_S), OK);
    assert_int_equal(read_at(fixture, text, NOW_S - TOKEN_SKEW_S), OK);
    assert_int_equal(read_at(fixture, text, NOW_S - TOKEN_SKEW_S - 1), ERROR_UNAUTHORIZED);
    assert_int_equal(read_at(fixture, text, NOW_S + TOKEN_LIFE_S + TOKEN_SKEW_S - 1), OK);
    assert_int_equal(read_at(fixture, text, NOW_S + TOKEN_LIFE_S + TOKEN_SKEW_S),
                     ERROR_UNAUTHORIZED);
}

static void test_token__every_changed_byte_is_refused(void **state)
{
    struct fixture *fixture = *state;

    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), OK);
    for (size_t i = 0; i < fixture->token.size; i++) {
        fixture->token.data[i] ^= 1;
        assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), ERROR_UNAUTHORIZED);
        fixture->token.data[i] ^= 1;
        assert_int_equal(read_at(fixture, bytes_of(fixture->token.data, i), NOW_S),
                         ERROR_UNAUTHORIZED);
    }
    buffer_append_string(&fixture->token, ".");
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), ERROR_UNAUTHORIZED);
}

/* Whoever wrote it: no list must not mean no limit. */
static void test_token__one_without_a_list_is_refused(void **state)
{
    struct fixture *fixture = *state;
    json_t *access = fixture->access;

    fixture->access = json_null();
    write_token(fixture);
    fixture->access = access;
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), ERROR_UNAUTHORIZED);
}

static void test_token__a_changed_user_has_no_token(void **state)
{
    struct fixture *fixture = *state;

    put_user(fixture, "bob");
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), OK);
    put_user(fixture, "ann");
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), ERROR_UNAUTHORIZED);
}

static void test_token__keys_are_replaced_and_the_last_one_is_kept(void **state)
{
    struct fixture *fixture = *state;
    uint64_t first = put_key(fixture), second, third; /* Too early: it stays. */

    assert_int_equal(put_key(fixture), first);
    fixture->catalog.time_ms += TOKEN_KEY_MS;
    second = put_key(fixture);
    assert_true(second > first);
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), OK);
    fixture->catalog.time_ms += TOKEN_KEY_MS;
    third = put_key(fixture);
    assert_true(third > second);
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), NOW_S), ERROR_UNAUTHORIZED);
}

/* Whoever has an old key can sign a token with any dates. */
static void test_token__a_key_ends_without_a_successor(void **state)
{
    struct fixture *fixture = *state;
    const uint64_t end_s = NOW_S + TOKEN_KEY_LIFE_MS / 1000;

    write_token_at(fixture, end_s - 10);
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), end_s - 1), OK);
    assert_int_equal(read_at(fixture, buffer_view(&fixture->token), end_s + 1), ERROR_UNAUTHORIZED);
}

static void test_token__scopes_are_cut_to_what_is_allowed(void **)
{
    static const char *const junk[] = {"",
                                       ":",
                                       "::",
                                       "repository",
                                       "repository:a/b",
                                       "repository:A/b:pull",
                                       "repository:a/../b:pull",
                                       "repository:*:pull",
                                       "x:a/b:pull",
                                       "repository:a%2fb:pull",
                                       "registry:other:*"};
    json_t *access = json_array();

    for (size_t i = 0; i < sizeof junk / sizeof junk[0]; i++) {
        token_grant(access, text_of(junk[i]), may_pull, NULL);
        assert_int_equal(json_array_size(access), 0);
    }
    token_grant(access, text_of("repository:a/b:*"), may_pull, NULL);
    token_grant(access, text_of("repository:a/b:pull,pull"), may_pull, NULL);
    token_grant(access, text_of("repository:secret:pull"), may_pull, NULL);
    token_grant(access, text_of("registry:catalog:*"), may_pull, NULL);
    assert_int_equal(json_array_size(access), 3);
    assert_true(token_covers(access, "repository", text_of("a/b"), "pull"));
    assert_false(token_covers(access, "repository", text_of("a/b"), "push"));
    assert_false(token_covers(access, "repository", text_of("a/b"), "delete"));
    assert_false(token_covers(access, "repository", text_of("a"), "pull"));
    assert_true(token_names(access, "repository", text_of("secret")));
    assert_false(token_covers(access, "repository", text_of("secret"), "pull"));
    assert_true(token_covers(access, "registry", text_of("catalog"), "*"));
    json_decref(access);
}

static void test_token__the_key_of_an_image_has_no_scope_and_ends(void **state)
{
    struct fixture *fixture = *state;
    const struct digest image = digest_of_text("image");
    struct catalog_txn txn;
    struct token token;
    struct bytes text;

    buffer_clear(&fixture->token);
    catalog_read(fixture->catalog.catalog, &txn);
    assert_int_equal(
        image_key_write(&txn, text_of("ann"), text_of("a/b"), &image, NOW_S, &fixture->token), OK);
    text = buffer_view(&fixture->token);
    assert_int_equal(token_read(&txn, NULL, text, NOW_S + TOKEN_LIFE_S - 1, &token), OK);
    assert_true(image_key_is(token.access) && !image_key_is(fixture->access));
    assert_false(token_covers(token.access, "repository", text_of("a/b"), "pull"));
    json_decref(token.claims);
    assert_int_equal(token_read(&txn, NULL, text, NOW_S + TOKEN_LIFE_S + TOKEN_SKEW_S, &token),
                     ERROR_UNAUTHORIZED);
    catalog_read_end(&txn);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test_setup_teardown(test_token__counts_for_its_time, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__a_key_ends_without_a_successor, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__every_changed_byte_is_refused, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__one_without_a_list_is_refused, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__a_changed_user_has_no_token, fixture_setup,
                                        fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__keys_are_replaced_and_the_last_one_is_kept,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test_setup_teardown(test_token__the_key_of_an_image_has_no_scope_and_ends,
                                        fixture_setup, fixture_teardown),
        cmocka_unit_test(test_token__scopes_are_cut_to_what_is_allowed),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
