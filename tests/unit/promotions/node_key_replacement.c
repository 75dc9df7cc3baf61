/* What ca.replace and ca.forget do to sessions, tokens, sealed texts and join tokens. */

#include "node/access/refresh_token.h"
#include "node/access/session.h"
#include "node/access/token.h"
#include "node/core/cluster_seal.h"
#include "promotion/evidence/signature.h"
#include "store/catalog/access/authorities.h"
#include "store/catalog/access/token_keys.h"
#include "store/catalog/level.h"
#include "store/catalog/recovery/adoption.h"
#include "store/catalog/replay.h"
#include "tests/lib/catalog_fixture.h"

enum kind { SESSION, TOKEN, REFRESH, NOTE, JOIN, STORED, KINDS };

constexpr unsigned ALL = (1u << KINDS) - 1;
#define BIT(kind) (1u << (kind))

/* One text of each kind, issued at the same time. */
struct issued {
    struct buffer texts[KINDS];
};

static void create(struct catalog_fixture *fixture, uint64_t member, const char *key)
{
    const struct cluster_record cluster = {text_of("0123456789abcdef0123456789abcdef"),
                                           text_of("ca"), text_of(key)};
    const struct member_record first = {
        .id = member, .name = text_of("node-1"), .raft_address = text_of("127.0.0.1:1")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cluster_create(&command, &id, &cluster, &first, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void begin(struct catalog_fixture *fixture, unsigned level)
{
    static const uint8_t secret[32] = {7};
    const struct user_record ann = {.name = text_of("ann"),
                                    .salt = bytes_of(secret, 16),
                                    .hash = bytes_of(secret, 32),
                                    .bindings = BYTES_LITERAL("\x90")};

    fixture_init(fixture);
    create(fixture, 1, "first key");
    fixture_set_level(fixture, level);
    assert_int_equal(fixture_put_user(fixture, &ann), OK);
}

static void restore(struct catalog_fixture *fixture)
{
    catalog_close(fixture->catalog);
    for (size_t i = 0; i < fixture->n_rows; i++) {
        if (fixture->rows[i]->kind == COMMAND_CLUSTER_CREATE) {
            fixture->rows[i] = &adoption_row;
        }
    }
    fixture_open(fixture);
    create(fixture, 2, "restored key");
}

static void rotate(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t present[SHA256_SIZE];
    char key[32];

    snprintf(key, sizeof key, "key %u", (unsigned)fixture->index);
    ca_identify(text_of("ca"), present);
    command_ca_replace(&command, &id, text_of("ann"), present, text_of("ca"), text_of(key),
                       text_of("bridge"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void forget(struct catalog_fixture *fixture)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_ca_forget(&command, &id, text_of("ann"), true);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void put_keys(struct catalog_fixture *fixture, struct buffer *join_hash)
{
    uint8_t private_key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    signature_make_key(private_key, public_key);
    command_token_key_put(&command, &id, text_of("ann"), bytes_of(private_key, sizeof private_key),
                          bytes_of(public_key, sizeof public_key));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    buffer_append(join_hash, bytes_of(public_key, JOIN_TOKEN_SHA256_SIZE));
    command = fixture_command();
    id = fixture_id(fixture);
    command_join_token_put(&command, &id, text_of("ann"), buffer_view(join_hash), UINT32_MAX, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static struct issued issue(struct catalog_fixture *fixture)
{
    json_t *access = json_array();
    struct session_login session;
    struct user_record user;
    struct catalog_txn txn;
    struct token_key key;
    struct issued out;

    for (size_t i = 0; i < KINDS; i++) {
        buffer_init(&out.texts[i], TOKEN_MAX);
    }
    put_keys(fixture, &out.texts[JOIN]);
    session_begin(&session, text_of("ann"), fixture->time_ms);
    assert_int_equal(
        session_write(fixture->catalog, &session, fixture->time_ms, &out.texts[SESSION]), OK);
    catalog_read(fixture->catalog, &txn);
    assert_int_equal(catalog_user(&txn, text_of("ann"), &user), OK);
    assert_int_equal(catalog_token_key(&txn, 0, &key), OK);
    assert_int_equal(token_write(&key, user.name, user.revision, BYTES_NONE, access, NULL,
                                 fixture->time_ms / 1000, &out.texts[TOKEN]),
                     OK);
    assert_true(refresh_token_write(&txn, &user, &out.texts[REFRESH]));
    assert_int_equal(cluster_seal_in(&txn, "note", text_of("x"), &out.texts[NOTE]), OK);
    assert_int_equal(cluster_seal_in(&txn, "stored", text_of("x"), &out.texts[STORED]), OK);
    catalog_read_end(&txn);
    json_decref(access);
    return out;
}

static void release(struct issued *issued)
{
    for (size_t i = 0; i < KINDS; i++) {
        buffer_release(&issued->texts[i]);
    }
}

/* Returns the kinds that the catalog accepts, as bits. */
static unsigned accepted(struct catalog_fixture *fixture, const struct issued *issued)
{
    const struct buffer *texts = issued->texts;
    uint64_t now_ms = fixture->time_ms;
    struct buffer plain = fixture_command();
    struct session_login session;
    struct user_record user;
    struct catalog_txn txn;
    struct token token;
    bool is_ok[KINDS];
    unsigned bits = 0;

    is_ok[SESSION] =
        session_read(fixture->catalog, buffer_view(&texts[SESSION]), now_ms, &session) == OK;
    catalog_read(fixture->catalog, &txn);
    is_ok[TOKEN] = token_read(&txn, NULL, buffer_view(&texts[TOKEN]), now_ms / 1000, &token) == OK;
    is_ok[REFRESH] = refresh_token_read(&txn, buffer_view(&texts[REFRESH]), &user) == OK;
    is_ok[NOTE] = cluster_unseal_presented(&txn, "note", buffer_view(&texts[NOTE]), &plain, NULL) ==
                  OK;
    is_ok[JOIN] = catalog_join_token_is_good(&txn, texts[JOIN].data, now_ms);
    is_ok[STORED] = cluster_unseal_in(&txn, "stored", buffer_view(&texts[STORED]), &plain) == OK;
    catalog_read_end(&txn);
    json_decref(token.claims);
    buffer_release(&plain);
    for (unsigned i = 0; i < KINDS; i++) {
        bits |= is_ok[i] ? BIT(i) : 0;
    }
    return bits;
}

static void test_keys__count_until_they_are_forgotten(void **)
{
    struct catalog_fixture fixture, old;
    struct issued issued[7];

    begin(&fixture, LEVEL_9);
    begin(&old, LEVEL_9);
    for (size_t i = 0; i < 7; i++) { /* More than FORMER_CAS_MAX. */
        if (i > 0) {
            rotate(&fixture);
        }
        issued[i] = issue(&fixture);
        assert_int_equal(accepted(&old, &issued[i]) & BIT(STORED), i == 0 ? BIT(STORED) : 0);
    }
    for (size_t i = 0; i < 7; i++) {
        assert_int_equal(accepted(&fixture, &issued[i]), ALL);
    }
    forget(&fixture);
    for (size_t i = 0; i < 7; i++) {
        assert_int_equal(accepted(&fixture, &issued[i]), i == 6 ? ALL : BIT(STORED));
        release(&issued[i]);
    }
    fixture_end(&old);
    fixture_end(&fixture);
}

static void test_keys__are_not_replaced_below_the_level(void **)
{
    struct catalog_fixture fixture;
    struct issued issued;

    begin(&fixture, LEVEL_8);
    issued = issue(&fixture);
    rotate(&fixture);
    forget(&fixture);
    rotate(&fixture);
    assert_int_equal(accepted(&fixture, &issued), ALL);
    fixture_set_level(&fixture, LEVEL_9);
    forget(&fixture);
    assert_int_equal(accepted(&fixture, &issued), ALL & ~BIT(JOIN));
    rotate(&fixture);
    assert_int_equal(accepted(&fixture, &issued), ALL & ~BIT(JOIN));
    forget(&fixture);
    assert_int_equal(accepted(&fixture, &issued), BIT(STORED));
    release(&issued);
    fixture_end(&fixture);
}

static void test_keys__a_restore_keeps_them_only_for_stored_texts(void **)
{
    struct catalog_fixture fixture;
    struct issued former, present, fresh;

    begin(&fixture, LEVEL_9);
    former = issue(&fixture);
    rotate(&fixture);
    present = issue(&fixture);
    restore(&fixture);
    assert_int_equal(accepted(&fixture, &former), BIT(STORED));
    assert_int_equal(accepted(&fixture, &present), BIT(STORED));
    fresh = issue(&fixture);
    assert_int_equal(accepted(&fixture, &fresh), ALL);
    release(&fresh);
    release(&former);
    release(&present);
    fixture_end(&fixture);
}

static void test_session__does_not_outlast_its_first_key(void **)
{
    struct catalog_fixture fixture, copy;
    struct issued early, late;
    struct session_login session;
    struct buffer *text = &early.texts[SESSION];

    begin(&fixture, LEVEL_9);
    begin(&copy, LEVEL_9);
    early = issue(&copy);
    fixture.time_ms = copy.time_ms;
    rotate(&fixture);
    copy.time_ms = fixture.time_ms;
    late = issue(&copy);
    assert_int_equal(accepted(&fixture, &late) & BIT(SESSION), 0);
    assert_int_equal(session_read(fixture.catalog, buffer_view(text), fixture.time_ms, &session),
                     OK);
    buffer_clear(text);
    assert_int_equal(session_write(fixture.catalog, &session, fixture.time_ms, text), OK);
    assert_int_equal(accepted(&fixture, &early) & BIT(SESSION), BIT(SESSION));
    forget(&fixture);
    assert_int_equal(accepted(&fixture, &early) & BIT(SESSION), 0);
    release(&early);
    release(&late);
    fixture_end(&copy);
    fixture_end(&fixture);
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_keys__count_until_they_are_forgotten),
        cmocka_unit_test(test_keys__are_not_replaced_below_the_level),
        cmocka_unit_test(test_keys__a_restore_keeps_them_only_for_stored_texts),
        cmocka_unit_test(test_session__does_not_outlast_its_first_key),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
