/* What waits for gates or for people takes effect only while its requester may still ask for it. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/policy_change.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/confirmations.h"
#include "store/catalog/access/external_identities.h"
#include "store/catalog/access/groups.h"
#include "store/catalog/access/mappings.h"
#include "store/catalog/access/providers.h"
#include "store/catalog/content/untagged.h"
#include "tests/lib/set_fixture.h"

#define DEV    "dev/shop/web"
#define PROD   "prod/shop/web"
#define LAPSED "REQUESTER_NOT_ELIGIBLE"
constexpr unsigned NO_RIGHT = 0; /* As in an open cluster. */

#define DOCUMENT(supersede)                                                                        \
    "{\"changes\":{\"users\":[\"alice\"],\"min\":1},\"stages\":["                                  \
    "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"                              \
    "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\",\"from\":\"dev\","  \
    "\"supersede\":\"" supersede "\"}]}"

static void add_auth_context(struct buffer *command, const char *user, unsigned action,
                             const char *repository)
{
    struct buffer rights, packed;

    buffer_init(&rights, AUTH_CONTEXT_RIGHTS_MAX);
    buffer_init(&packed, AUTH_CONTEXT_SIZE_MAX);
    if (action != NO_RIGHT) {
        auth_context_add_right(&rights, action, text_of(repository));
    }
    auth_context_pack(
        &packed, &(struct auth_context){.user = text_of(user), .rights = buffer_view(&rights)});
    command_add_auth_context(command, buffer_view(&packed));
    buffer_release(&packed);
    buffer_release(&rights);
}

/* With ACTION_APPROVE, it is a rollback. */
static enum error ask(struct catalog_fixture *fixture, const char *name, const char *user,
                      unsigned action)
{
    bool is_rollback = action == ACTION_APPROVE;
    const char *source = is_rollback ? PROD : DEV;
    struct promotion_request_item item = {.source = text_of(source), .tag = text_of("1.0")};
    struct promotion_request request = {.kind = is_rollback ? KIND_ROLLBACK : KIND_PROMOTE,
                                        .pipeline = text_of("shop"),
                                        .to = text_of("prod"),
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash = digest_of_text(name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    char memory[PROMOTION_ID_SIZE + 1];

    command_promotion_create(&command, &id, text_of(user), shop_id(name, memory), &request,
                             text_of(""), &hash);
    add_auth_context(&command, user, action, source);
    return fixture_apply(fixture, &command);
}

static int lapse_setup(void **state)
{
    shop_setup(state);
    assert_int_equal(shop_pipeline(*state, "shop", DOCUMENT("fail")), OK);
    (void)fixture_image(*state, DEV, "one", "1.0");
    shop_user(*state, "ann", "dev/**", ACTION_PUSH);
    shop_user(*state, "root", "**", ACTION_ADMIN); /* The last one could not be removed. */
    return 0;
}

static void test_lapse__a_new_account_is_somebody_else(void **state)
{
    struct catalog_fixture *fixture = *state;
    struct digest image;

    assert_int_equal(ask(fixture, "A", "ann", ACTION_PROMOTE), OK);
    assert_int_equal(ask(fixture, "B", "eve", ACTION_PROMOTE), ERROR_CONFLICT);
    shop_remove_user(fixture, "ann");
    shop_user(fixture, "ann", "dev/**", ACTION_PUSH);
    assert_int_equal(ask(fixture, "B", "eve", ACTION_PROMOTE), OK);
    assert_true(evaluation_is_due(set_evaluate(fixture, "A")));
    assert_string_equal(shop_commit(fixture, "A").code, LAPSED);
    assert_int_equal(shop_state(fixture, "A"), PROMOTION_CANCELLED);
    assert_int_equal(shop_tag(fixture, PROD, "1.0", &image), ERROR_REPOSITORY_UNKNOWN);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
}

static void test_lapse__only_the_right_to_ask_counts(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(ask(fixture, "A", "eve", ACTION_PROMOTE), OK);
    shop_user(fixture, "eve", "dev/**", ACTION_PULL | ACTION_APPROVE);
    assert_string_equal(shop_commit(fixture, "A").code, LAPSED);
    assert_int_equal(ask(fixture, "B", "ann", ACTION_PROMOTE), OK);
    shop_user(fixture, "ann", DEV, ACTION_PROMOTE);
    assert_int_equal(shop_commit(fixture, "B").status, OK);

    assert_int_equal(ask(fixture, "C", "bob", ACTION_APPROVE), OK);
    shop_user(fixture, "bob", "prod/**", ACTION_PULL);
    assert_string_equal(shop_commit(fixture, "C").code, LAPSED);
    assert_int_equal(ask(fixture, "D", "carol", ACTION_APPROVE), OK);
    assert_int_equal(shop_commit(fixture, "D").status, OK);
}

static void test_lapse__not_without_a_right_that_was_relied_on(void **state)
{
    struct catalog_fixture *fixture = *state;

    assert_int_equal(ask(fixture, "A", "ann", NO_RIGHT), OK);
    shop_remove_user(fixture, "ann");
    assert_int_equal(shop_commit(fixture, "A").status, OK);
}

/* Make "dora", who may push to dev/ through a group of the directory "corp". */
static void add_dora(struct catalog_fixture *fixture)
{
    static const uint8_t grants[] = {0x91, 0x92, 0xa6, 'd', 'e', 'v', '/', '*', '*', ACTION_PUSH};
    const struct identity_provider source = {.name = text_of("corp"),
                                             .kind = PROVIDER_DIRECTORY,
                                             .settings = text_of("{}"),
                                             .secret = text_of("s")};
    const struct mapping mapping = {.provider = source.name, .value = text_of("CN=Developers")};
    const struct group_record group = {.name = text_of("developers"),
                                       .members = BYTES_LITERAL("\x90"),
                                       .grants = bytes_of(grants, sizeof grants)};
    uint8_t mapped[EXTERNAL_GROUP_SIZE];
    const struct external_identity person = {.provider = source.name,
                                             .id = text_of("1"),
                                             .user = text_of("dora"),
                                             .groups = bytes_of(mapped, sizeof mapped)};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_put(&command, &id, text_of("admin"), &source);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_group_map(&command, &id, text_of("admin"), &group, &mapping, true);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    mapping_id(mapping.provider, mapping.value, mapped);
    command_external_put(&command, &id, text_of("node/1"), &person);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void set_directory(struct catalog_fixture *fixture, enum provider_state state)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_provider_state(&command, &id, text_of("node/1"), text_of("corp"), state);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_lapse__a_silent_directory_ends_nothing(void **state)
{
    struct catalog_fixture *fixture = *state;

    add_dora(fixture);
    assert_int_equal(ask(fixture, "A", "dora", ACTION_PROMOTE), OK);
    set_directory(fixture, PROVIDER_SILENT);
    assert_int_equal(shop_commit(fixture, "A").status, OK);
    (void)fixture_image(fixture, DEV, "two", "1.0");
    assert_int_equal(ask(fixture, "B", "dora", ACTION_PROMOTE), OK);
    set_directory(fixture, PROVIDER_LOST);
    assert_string_equal(shop_commit(fixture, "B").code, "REQUESTER_UNCONFIRMED");
    set_directory(fixture, PROVIDER_ANSWERS);
    assert_int_equal(shop_commit(fixture, "B").status, OK);
}

static void report_dora(struct catalog_fixture *fixture, enum confirmation_event event)
{
    const struct confirmation_news news = {.event = event,
                                           .provider = text_of("corp"),
                                           .id = text_of("1"),
                                           .revision = CONFIRMATION_ANY};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_confirmation(&command, &id, text_of("caisson"), &news);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void test_lapse__waits_for_the_unconfirmed_but_not_for_a_leaver(void **state)
{
    struct catalog_fixture *fixture = *state;

    add_dora(fixture);
    assert_int_equal(ask(fixture, "A", "dora", ACTION_PROMOTE), OK);
    report_dora(fixture, CONFIRMATION_LAPSED);
    assert_string_equal(shop_commit(fixture, "A").code, "REQUESTER_UNCONFIRMED");
    report_dora(fixture, CONFIRMATION_REFUSED);
    assert_string_equal(shop_commit(fixture, "A").code, "REQUESTER_NOT_ELIGIBLE");
}

/* Propose a new document or a motion; returns its revision. */
static struct digest propose(struct catalog_fixture *fixture, const char *user, bool is_document)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct policy_result result;

    shop_user(fixture, user, "**", ACTION_ADMIN);
    if (is_document) {
        command_pipeline_put(&command, &id, text_of(user), text_of("shop"),
                             text_of(DOCUMENT("supersede-pending")), &(struct digest){});
    } else {
        command_untagged_lifetime_put(&command, &id, text_of(user), text_of("prod/**"),
                                      24 * HOUR_MS);
    }
    add_auth_context(&command, user, ACTION_ADMIN, "");
    assert_int_equal(fixture_apply(fixture, &command), OK);
    assert_true(policy_result_waits(fixture->result.body, &result));
    return result.revision;
}

static enum error approve(struct catalog_fixture *fixture, const struct digest *revision)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_pipeline_decide(&command, &id, text_of("alice"), text_of("shop"), revision, true);
    return fixture_apply(fixture, &command);
}

static void check_change(struct catalog_fixture *fixture, bool is_document)
{
    struct digest revision = propose(fixture, "ann", is_document);
    struct policy_result result;

    shop_remove_user(fixture, "ann");
    assert_int_equal(approve(fixture, &revision), ERROR_CONFLICT);
    assert_non_null(strstr(fixture->result.why.text, "ann, who proposed"));
    revision = propose(fixture, "eve", is_document);
    shop_user(fixture, "eve", "**", ACTION_PUSH);
    assert_int_equal(approve(fixture, &revision), ERROR_CONFLICT);
    assert_non_null(strstr(fixture->result.why.text, "eve, who proposed"));
    revision = propose(fixture, "root", is_document);
    assert_int_equal(approve(fixture, &revision), OK);
    assert_false(policy_result_waits(fixture->result.body, &result));
}

static void test_lapse__a_change_rests_on_its_author(void **state)
{
    check_change(*state, false);
    check_change(*state, true);
}

#define TEST(name) cmocka_unit_test_setup_teardown(name, lapse_setup, shop_teardown)

int main(void)
{
    const struct CMUnitTest tests[] = {
        TEST(test_lapse__a_new_account_is_somebody_else),
        TEST(test_lapse__only_the_right_to_ask_counts),
        TEST(test_lapse__not_without_a_right_that_was_relied_on),
        TEST(test_lapse__a_silent_directory_ends_nothing),
        TEST(test_lapse__waits_for_the_unconfirmed_but_not_for_a_leaver),
        TEST(test_lapse__a_change_rests_on_its_author),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
