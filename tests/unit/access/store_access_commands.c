/* What apply accepts in the commands on users, groups, keys, providers and members. Each field gets
 * its wrong values, and then the command is applied with the right ones. */

#include "base/pack.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/access/acme.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/imported.h"
#include "store/catalog/access/keys.h"
#include "store/catalog/access/known_keys.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/access/robots.h"
#include "store/catalog/access/sessions.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/access/trust.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"
#include "tests/lib/next_command.h"

#include <string.h>

constexpr uint64_t HOUR_MS = 3600 * 1000;
#define NO_MEMBERS BYTES_LITERAL("\x90")
#define CLUSTER    "0123456789abcdef0123456789abcdef"
#define BCRYPT     "$2y$10$01234567890123456789012345678901234567890123456789012"

static struct catalog_fixture fixture;

#define REFUSED(error, ...) assert_int_equal(RUN_AS_ADMIN(&fixture, __VA_ARGS__), error)
#define INVALID(...)        REFUSED(ERROR_INVALID, __VA_ARGS__)
#define APPLIED(...)        REFUSED(OK, __VA_ARGS__)
/* The command is refused with a field too many, or with a last field of another type. As it is, it
 * is applied. */
#define APPLIED_ONLY_INTACT(encode, ...)                                                           \
    do {                                                                                           \
        ENCODE_COMMAND(&fixture, encode, text_of("admin"), __VA_ARGS__);                           \
        assert_int_equal(apply_damaged(true), ERROR_INVALID);                                      \
        assert_int_equal(apply_damaged(false), ERROR_INVALID);                                     \
        assert_int_equal(fixture_apply(&fixture, &next_command.bytes), OK);                        \
    } while (0)

/* Applies a copy of next_command with one more field, or else with nil as its last field. */
static enum error apply_damaged(bool has_more)
{
    const struct command_id id = fixture_id(&fixture);
    struct buffer command = fixture_command();
    enum command_kind kind;
    struct unpacker in;
    struct bytes body;
    size_t n;

    assert_int_equal(command_body_read(buffer_view(&next_command.bytes), &kind, &body), OK);
    unpack_start(&in, body);
    n = unpack_array(&in) + has_more;
    command_begin(&command, kind, &id, text_of("admin"));
    pack_array(&command, n);
    for (size_t i = 1; i < n; i++) {
        buffer_append(&command, unpack_raw(&in));
    }
    pack_nil(&command);
    return fixture_apply(&fixture, &command);
}

/* That many printable bytes. */
static struct bytes filler(size_t size)
{
    static uint8_t bytes[2 * TABLE_KEY_MAX];

    memset(bytes, 'x', sizeof bytes);
    return bytes_of(bytes, size);
}

/* A name of 32 bytes, which is valid until the next call. */
static struct bytes numbered(unsigned number)
{
    static char text[33];

    snprintf(text, sizeof text, "n%031u", number);
    return text_of(text);
}

static struct user_record user_named(const char *name, const char *person)
{
    return (struct user_record){.name = text_of(name),
                                .salt = filler(16),
                                .hash = filler(32),
                                .bindings = NO_GRANTS,
                                .person = text_of(person)};
}

static struct identity_provider issuer_named(struct bytes name)
{
    return (struct identity_provider){
        .name = name, .kind = PROVIDER_ISSUER, .settings = text_of("{}")};
}

/* The user "ann", her robot "ci", and the issuer "corp". */
static int setup(void **)
{
    const struct user_record ann = user_named("ann", ""), ci = user_named("ci", "ann");
    const struct identity_provider corp = issuer_named(text_of("corp"));

    fixture_init(&fixture);
    fixture_set_level(&fixture, LEVEL_10);
    APPLIED(command_user_put, &ann);
    APPLIED(command_robot_put, &ci, numbered(0), text_of("first"), HOUR_MS);
    APPLIED(command_provider_put, &corp);
    return 0;
}

static int teardown(void **)
{
    fixture_end(&fixture);
    return 0;
}

/* --- accounts --------------------------------------------------------------------------------- */

static void test_account__of_any_kind_needs_valid_names_and_grants(void **)
{
    const struct trust_rule rule = {
        .issuer = text_of("corp"), .claims = text_of("{}"), .life_ms = 1};
    struct user_record wrong[] = {user_named("a b", "ann"), user_named("group:a", "ann"),
                                  user_named("", "ann"),    user_named("a", "a/b"),
                                  user_named("a", "ci"),    user_named("a", "ann")};
    const size_t n = sizeof wrong / sizeof wrong[0];

    wrong[n - 1].bindings = BYTES_LITERAL("\x91");
    for (size_t i = 0; i < n; i++) {
        struct trust_rule named = rule;

        named.name = wrong[i].name;
        if (RUN_AS_ADMIN(&fixture, command_user_put, &wrong[i]) != ERROR_INVALID ||
            RUN_AS_ADMIN(&fixture, command_user_import, &wrong[i], text_of(BCRYPT)) !=
                ERROR_INVALID ||
            RUN_AS_ADMIN(&fixture, command_robot_put, &wrong[i], numbered(1), text_of("k"),
                         HOUR_MS) != ERROR_INVALID ||
            RUN_AS_ADMIN(&fixture, command_trust_put, &named, &wrong[i]) != ERROR_INVALID) {
            fail_msg("account %zu is not refused as invalid", i);
        }
    }
}

static void test_user__needs_a_whole_salt_and_hash(void **)
{
    struct user_record user = user_named("bob", "");

    user.salt = filler(15);
    INVALID(command_user_put, &user);
    user.salt = filler(16);
    user.hash = filler(31);
    INVALID(command_user_put, &user);
    user.hash = filler(32);
    APPLIED_ONLY_INTACT(command_user_put, &user);
    APPLIED_ONLY_INTACT(command_user_delete, user.name);
}

static void test_import__needs_a_bcrypt_hash_and_a_free_name(void **)
{
    struct user_record user = user_named("bob", "");

    INVALID(command_user_import, &user, filler(strlen(BCRYPT)));
    APPLIED_ONLY_INTACT(command_user_import, &user, text_of(BCRYPT));
    user.revision = fixture.time_ms;
    REFUSED(ERROR_CONFLICT, command_user_import, &user, text_of(BCRYPT));
    user.hash = filler(31);
    INVALID(command_user_rehash, &user);
    user.hash = filler(32);
    APPLIED_ONLY_INTACT(command_user_rehash, &user);
}

/* Each grant of admin on "*" is stored with GRANT_LOCAL, which takes two more bytes. */
static void test_grants__must_fit_in_their_stored_form(void **)
{
    struct user_record user = user_named("bob", "");
    struct group_record group = {.name = text_of("team"), .members = NO_MEMBERS};
    const size_t n_fitting = (GRANTS_SIZE_MAX - 3) / 6;

    for (size_t n = n_fitting + 1; n >= n_fitting; n--) {
        const enum error expected = n > n_fitting ? ERROR_INVALID : OK;
        struct buffer grants = fixture_command();

        pack_array(&grants, n);
        for (size_t i = 0; i < n; i++) {
            pack_array(&grants, 2);
            pack_text(&grants, "*");
            pack_uint(&grants, ACTION_ADMIN);
        }
        user.bindings = group.grants = buffer_view(&grants);
        REFUSED(expected, command_user_import, &user, text_of(BCRYPT));
        REFUSED(expected, command_user_put, &user);
        REFUSED(expected, command_group_put, &group);
        buffer_release(&grants);
    }
}

static void test_robot__needs_a_named_key_and_keeps_no_part_of_a_password(void **)
{
    const struct bytes ci = text_of("ci"), name = text_of("next");
    struct user_record robot = user_named("cd", "ann");

    INVALID(command_robot_put, &robot, filler(31), name, HOUR_MS);
    INVALID(command_robot_put, &robot, numbered(1), BYTES_NONE, HOUR_MS);
    INVALID(command_robot_put, &robot, numbered(1), name, ROBOT_KEY_LIFE_MAX + 1);
    APPLIED_ONLY_INTACT(command_robot_put, &robot, numbered(1), name, ROBOT_KEY_LIFE_MAX);
    INVALID(command_robot_rotate, ci, filler(31), name, HOUR_MS, 1);
    INVALID(command_robot_rotate, ci, numbered(2), name, ROBOT_KEY_LIFE_MAX + 1, 1);
    REFUSED(ERROR_CONFLICT, command_robot_rotate, ci, numbered(1), name, HOUR_MS, 1);
    APPLIED_ONLY_INTACT(command_robot_rotate, ci, numbered(2), name, HOUR_MS, 1);
    user_set_no_password(&robot);
    robot.salt = filler(16);
    INVALID(command_user_put, &robot);
    user_set_no_password(&robot);
    APPLIED(command_user_put, &robot);
    APPLIED_ONLY_INTACT(command_robot_delete, robot.name);
}

static void test_key__needs_a_person_a_plain_label_and_valid_limits(void **)
{
    static const char *const wrong_labels[] = {"a\xe4", "a b", "-@", ".@", "@a"};
    struct login_key key = {.owner = text_of("ci"), .hash = numbered(1)};
    const struct bytes label = text_of("a.B_9-");

    INVALID(command_key_put, &key, label, HOUR_MS);
    key.owner = text_of("ann");
    for (size_t i = 0; i < sizeof wrong_labels / sizeof wrong_labels[0]; i++) {
        INVALID(command_key_put, &key, text_of(wrong_labels[i]), HOUR_MS);
    }
    key.limits = BYTES_LITERAL("\x91");
    INVALID(command_key_put, &key, label, HOUR_MS);
    key.limits = BYTES_LITERAL("\x91\x92\xa1x\x01");
    APPLIED_ONLY_INTACT(command_key_put, &key, label, HOUR_MS);
    APPLIED_ONLY_INTACT(command_key_delete, text_of("ann@a.B_9-"));
}

static void test_trust_rule__needs_a_short_life_and_room(void **)
{
    const struct user_record user = user_named("", "");
    struct trust_rule rule = {
        .name = numbered(0), .issuer = text_of("corp"), .claims = text_of("{}")};

    INVALID(command_trust_put, &rule, &user);
    rule.life_ms = TRUST_LIFE_MAX + 1;
    INVALID(command_trust_put, &rule, &user);
    rule.life_ms = TRUST_LIFE_MAX;
    APPLIED_ONLY_INTACT(command_trust_put, &rule, &user);
    for (unsigned i = 1; i <= TRUST_RULES_MAX; i++) {
        rule.name = numbered(i);
        REFUSED(i < TRUST_RULES_MAX ? OK : ERROR_TOO_LARGE, command_trust_put, &rule, &user);
    }
    rule.name = numbered(0);
    APPLIED(command_trust_put, &rule, &user);
    APPLIED_ONLY_INTACT(command_trust_delete, rule.name);
}

/* --- groups and providers --------------------------------------------------------------------- */

static void test_group__needs_a_valid_name_valid_grants_and_its_revision(void **)
{
    struct group_record group = {text_of("a:b"), NO_GRANTS, NO_MEMBERS, USER_NEW};

    INVALID(command_group_put, &group);
    group.name = text_of("team");
    group.grants = BYTES_LITERAL("\x91");
    INVALID(command_group_put, &group);
    group.grants = NO_GRANTS;
    APPLIED_ONLY_INTACT(command_group_put, &group);
    group.revision = fixture.time_ms;
    APPLIED(command_group_put, &group);
    REFUSED(ERROR_CONFLICT, command_group_put, &group);
    group.revision = USER_NEW;
    REFUSED(ERROR_CONFLICT, command_group_put, &group);
    APPLIED_ONLY_INTACT(command_group_delete, group.name);
}

static void test_mapping__needs_a_provider_a_value_and_room(void **)
{
    static struct mapping mappings[MAPPINGS_MAX + 1];
    struct group_record group = {text_of(SUBJECT_ANONYMOUS), NO_GRANTS, NO_MEMBERS, USER_ANY};

    for (size_t i = 0; i <= MAPPINGS_MAX; i++) {
        static char values[MAPPINGS_MAX + 1][8];

        snprintf(values[i], sizeof values[i], "%u", (unsigned)(i % 10000));
        mappings[i] = (struct mapping){.provider = text_of("corp"), .value = text_of(values[i])};
    }
    INVALID(command_group_map, &group, mappings, 1);
    group.name = text_of("team");
    for (size_t bad = 0; bad < 2; bad++) {
        struct mapping two[] = {mappings[0], mappings[1]};

        two[bad].value = BYTES_NONE;
        INVALID(command_group_map, &group, two, 2);
        two[bad] = (struct mapping){.provider = text_of("other"), .value = text_of("a")};
        REFUSED(ERROR_NOT_FOUND, command_group_map, &group, two, 2);
    }
    REFUSED(ERROR_TOO_LARGE, command_group_map, &group, mappings, MAPPINGS_MAX + 1);
    APPLIED_ONLY_INTACT(command_group_map, &group, mappings, MAPPINGS_MAX);
}

static void test_provider__needs_a_valid_name_and_room(void **)
{
    struct identity_provider provider = issuer_named(text_of("a b"));
    const struct bytes corp = text_of("corp"), other = text_of("other");

    INVALID(command_provider_put, &provider);
    provider.name = filler(PROVIDER_NAME_MAX + 1);
    INVALID(command_provider_put, &provider);
    provider.name = filler(PROVIDER_NAME_MAX);
    APPLIED_ONLY_INTACT(command_provider_put, &provider);
    for (unsigned i = 2; i <= PROVIDERS_MAX; i++) {
        provider.name = numbered(i);
        REFUSED(i < PROVIDERS_MAX ? OK : ERROR_TOO_LARGE, command_provider_put, &provider);
    }
    provider.name = corp;
    APPLIED(command_provider_put, &provider);
    REFUSED(ERROR_NOT_FOUND, command_provider_keys, other, 1, text_of("{}"));
    APPLIED_ONLY_INTACT(command_provider_keys, corp, 1, text_of("{}"));
    REFUSED(ERROR_NOT_FOUND, command_provider_state, other, PROVIDER_LOST);
    INVALID(command_provider_state, corp, PROVIDER_LOST + 1);
    APPLIED_ONLY_INTACT(command_provider_state, corp, PROVIDER_LOST);
    REFUSED(ERROR_NOT_FOUND, command_provider_delete, other);
    APPLIED_ONLY_INTACT(command_provider_delete, corp);
}

static void test_external__needs_an_id_a_valid_name_and_sorted_groups(void **)
{
    static const char *const wrong_groups[] = {
        "short", "0123456789abcdef+", "0123456789abcdef0123456789abcdef",
        "b123456789abcdefa123456789abcdef", "a123456789abcdefc123456789abcdefb123456789abcdef"};
    struct external_identity person = {.user = text_of("bob"), .provider = text_of("corp")};
    struct confirmation_news news = {.provider = person.provider, .id = text_of("id-1")};

    INVALID(command_external_put, &person);
    person.id = news.id;
    person.user = text_of("group:admins");
    INVALID(command_external_put, &person);
    person.user = text_of("bob");
    person.provider = text_of("other");
    REFUSED(ERROR_NOT_FOUND, command_external_put, &person);
    person.provider = news.provider;
    REFUSED(ERROR_NOT_FOUND, command_confirmation, &news);
    APPLIED_ONLY_INTACT(command_external_put, &person);
    for (size_t i = 0; i < sizeof wrong_groups / sizeof wrong_groups[0]; i++) {
        person.groups = news.groups = text_of(wrong_groups[i]);
        INVALID(command_external_put, &person);
        INVALID(command_external_check, person.provider, &person, 1);
        INVALID(command_confirmation, &news);
    }
    person.groups = news.groups = text_of("a123456789abcdefb123456789abcdef");
    APPLIED(command_external_put, &person);
    APPLIED_ONLY_INTACT(command_external_check, person.provider, &person, 1);
    news.event = CONFIRMATION_EVENTS;
    INVALID(command_confirmation, &news);
    news.event = CONFIRMATION_GIVEN;
    APPLIED_ONLY_INTACT(command_confirmation, &news);
}

static void test_link__needs_a_user_who_is_no_robot(void **)
{
    const struct bytes ann = text_of("ann"), corp = text_of("corp"), id = text_of("id-1");

    REFUSED(ERROR_NOT_FOUND, command_external_link, text_of("nobody"), corp, id);
    REFUSED(ERROR_NOT_FOUND, command_external_link, text_of("ci"), corp, id);
    REFUSED(ERROR_NOT_FOUND, command_external_link, ann, text_of("other"), id);
    REFUSED(ERROR_NOT_FOUND, command_external_unlink, ann, corp);
    APPLIED_ONLY_INTACT(command_external_link, ann, corp, id);
    APPLIED_ONLY_INTACT(command_external_unlink, ann, corp);
}

/* --- members and the cluster's keys ----------------------------------------------------------- */

static enum error create_cluster(const char *id, const struct member_record *first,
                                 const struct user_record *admin)
{
    const struct cluster_record cluster = {text_of(id), text_of("ca"), text_of("key")};

    ENCODE_COMMAND(&fixture, command_cluster_create, &cluster, first, admin, LEVEL_FIRST);
    return fixture_apply(&fixture, &next_command.bytes);
}

static void test_member__needs_an_id_a_name_and_an_address(void **)
{
    const struct bytes name = text_of("node-2"), address = text_of("b:1");
    const struct member_record wrong[] = {{0, name, address}, {2, BYTES_NONE, address}, {2, name}},
                               right = {2, name, address};
    const struct user_record admin = user_named("a b", "");

    for (size_t i = 0; i < sizeof wrong / sizeof wrong[0]; i++) {
        assert_int_equal(create_cluster(CLUSTER, &wrong[i], NULL), ERROR_INVALID);
        INVALID(command_member_put, &wrong[i], BYTES_NONE, NULL);
    }
    assert_int_equal(create_cluster("0123", &right, NULL), ERROR_INVALID);
    assert_int_equal(create_cluster(CLUSTER, &right, &admin), ERROR_INVALID);
    assert_int_equal(create_cluster(CLUSTER, &right, NULL), OK);
    APPLIED_ONLY_INTACT(command_member_put, &right, BYTES_NONE, NULL);
    APPLIED_ONLY_INTACT(command_member_update, 2, &(struct label_change){.weight = 2});
    APPLIED_ONLY_INTACT(command_member_remove, 2, UINT64_MAX);
}

static void test_join_token__needs_a_hash_a_use_and_room(void **)
{
    INVALID(command_join_token_put, filler(31), HOUR_MS, 1);
    INVALID(command_join_token_put, numbered(0), HOUR_MS, 0);
    APPLIED_ONLY_INTACT(command_join_token_put, numbered(0), HOUR_MS, 1);
    for (unsigned i = 1; i <= 100; i++) {
        REFUSED(i < 100 ? OK : ERROR_TOO_LARGE, command_join_token_put, numbered(i), HOUR_MS, 1);
    }
    REFUSED(ERROR_NOT_FOUND, command_join_token_delete, BYTES_NONE);
    APPLIED_ONLY_INTACT(command_join_token_delete, numbered(0));
    REFUSED(ERROR_NOT_FOUND, command_join_token_delete, numbered(0));
    APPLIED(command_join_token_put, numbered(100), HOUR_MS, 1);
}

static void test_ca__needs_a_certificate_a_key_and_a_bridge(void **)
{
    const struct member_record first = {1, text_of("node-1"), text_of("a:1")};
    const struct bytes pem = text_of("pem");
    uint8_t present[SHA256_SIZE];

    assert_int_equal(create_cluster(CLUSTER, &first, NULL), OK);
    ca_identify(text_of("ca"), present);
    INVALID(command_ca_replace, present, BYTES_NONE, pem, pem);
    INVALID(command_ca_replace, present, pem, BYTES_NONE, pem);
    INVALID(command_ca_replace, present, pem, pem, BYTES_NONE);
    APPLIED_ONLY_INTACT(command_ca_replace, present, pem, pem, pem);
    APPLIED_ONLY_INTACT(command_ca_forget, true);
}

/* Like command_member_certificates(), which cannot encode an id of another size. */
static void encode_certificates(struct buffer *out, const struct command_id *id, struct bytes actor,
                                struct bytes ca)
{
    command_begin(out, COMMAND_MEMBER_CERTIFICATES, id, actor);
    pack_array(out, 2);
    pack_uint(out, 1);
    pack_array(out, 3);
    for (size_t i = 0; i < 2; i++) {
        pack_array(out, 2);
        pack_uint(out, 1000);
        pack_uint(out, 2000);
    }
    pack_bin(out, ca);
}

static void test_keys_and_ids__have_their_exact_sizes(void **)
{
    const struct acme_record account = {.text = text_of("thumbprint"), .key = text_of("key")};

    INVALID(encode_certificates, filler(SHA256_SIZE - 1));
    APPLIED_ONLY_INTACT(encode_certificates, filler(SHA256_SIZE));
    INVALID(command_session_end, filler(SESSION_ID_SIZE - 1));
    APPLIED_ONLY_INTACT(command_session_end, filler(SESSION_ID_SIZE));
    INVALID(command_token_key_put, filler(TOKEN_KEY_SIZE - 1), filler(TOKEN_KEY_SIZE));
    INVALID(command_token_key_put, filler(TOKEN_KEY_SIZE), filler(TOKEN_KEY_SIZE - 1));
    APPLIED_ONLY_INTACT(command_token_key_put, filler(TOKEN_KEY_SIZE), filler(TOKEN_KEY_SIZE));
    APPLIED_ONLY_INTACT(command_known_key_put, text_of("other"), filler(KNOWN_KEY_SIZE));
    APPLIED_ONLY_INTACT(command_acme_put, ACME_ACCOUNT, &account);
}

/* --- names from requests ---------------------------------------------------------------------- */

static void test_lookup__finds_nothing_for_an_empty_or_overlong_name(void **)
{
    const struct bytes names[] = {text_of(""), filler(2 * TABLE_KEY_MAX)}, ann = text_of("ann"),
                       corp = text_of("corp"), id = text_of("id-1");
    struct identity_provider provider;
    struct external_identity person;
    struct group_record group;
    struct user_record user;
    struct trust_rule rule;
    struct catalog_txn txn;
    struct login_key key;
    struct bytes hash;
    char text[ACCOUNT_NAME_MAX];

    APPLIED(command_external_link, ann, corp, id);
    catalog_read(fixture.catalog, &txn);
    for (size_t i = 0; i < 2; i++) {
        const struct bytes name = names[i];

        assert_int_equal(catalog_user(&txn, name, &user), ERROR_NOT_FOUND);
        assert_int_equal(catalog_group(&txn, name, &group), ERROR_NOT_FOUND);
        assert_int_equal(catalog_imported(&txn, name, &hash), ERROR_NOT_FOUND);
        assert_int_equal(catalog_provider(&txn, name, &provider), ERROR_NOT_FOUND);
        assert_int_equal(catalog_trust_rule(&txn, name, &rule), ERROR_NOT_FOUND);
        assert_int_equal(catalog_key_named(&txn, name, &key), ERROR_NOT_FOUND);
        assert_int_equal(catalog_external_identity(&txn, name, corp, &person), ERROR_NOT_FOUND);
        assert_int_equal(catalog_external_identity(&txn, ann, name, &person), ERROR_NOT_FOUND);
        assert_int_equal(catalog_external_by_id(&txn, name, id, &person), ERROR_NOT_FOUND);
        assert_int_equal(catalog_external_by_id(&txn, corp, name, &person), ERROR_NOT_FOUND);
        assert_false(catalog_is_robot(&txn, name));
        assert_int_equal(account_name_find(&txn, TABLE_USERS, name, text).size, 0);
        EXTERNAL_IDENTITY_FOR_EACH (person, &txn, name) {
            fail_msg("a name of %zu bytes has an identity", name.size);
        }
        LOGIN_KEY_FOR_EACH (key, &txn, name) {
            fail_msg("a name of %zu bytes has a key", name.size);
        }
    }
    catalog_read_end(&txn);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, setup, teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_account__of_any_kind_needs_valid_names_and_grants),
        TEST(test_user__needs_a_whole_salt_and_hash),
        TEST(test_import__needs_a_bcrypt_hash_and_a_free_name),
        TEST(test_grants__must_fit_in_their_stored_form),
        TEST(test_robot__needs_a_named_key_and_keeps_no_part_of_a_password),
        TEST(test_key__needs_a_person_a_plain_label_and_valid_limits),
        TEST(test_trust_rule__needs_a_short_life_and_room),
        TEST(test_group__needs_a_valid_name_valid_grants_and_its_revision),
        TEST(test_mapping__needs_a_provider_a_value_and_room),
        TEST(test_provider__needs_a_valid_name_and_room),
        TEST(test_external__needs_an_id_a_valid_name_and_sorted_groups),
        TEST(test_link__needs_a_user_who_is_no_robot),
        TEST(test_member__needs_an_id_a_name_and_an_address),
        TEST(test_join_token__needs_a_hash_a_use_and_room),
        TEST(test_ca__needs_a_certificate_a_key_and_a_bridge),
        TEST(test_keys_and_ids__have_their_exact_sizes),
        TEST(test_lookup__finds_nothing_for_an_empty_or_overlong_name),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
