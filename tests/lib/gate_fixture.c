#include "tests/lib/gate_fixture.h"

#include "promotion/evaluation/webhook.h"
#include "promotion/evidence/signature.h"
#include "promotion/holds/holds.h"
#include "promotion/holds/override.h"
#include "promotion/record/drill_result.h"
#include "promotion/record/signing_key.h"

void shop_report_check(struct catalog_fixture *fixture, const char *reporter,
                       const struct digest *digest, const char *context, enum status_state state)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_status_put_in(&command, &id, text_of(reporter), BYTES_NONE, digest, text_of(context),
                          state, text_of(""), text_of(""), 0);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void shop_answer_webhook(struct catalog_fixture *fixture, const char *name, const char *gate,
                         enum webhook_answer_state state)
{
    struct promotion promotion = shop_load(fixture, name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_webhook_answer(&command, &id, text_of("caisson"), promotion.id, text_of(gate),
                           &promotion.plan_hash, state, text_of("text"));
    promotion_destroy(&promotion);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void shop_record_drill(struct catalog_fixture *fixture, const char *kind, const char *other,
                       bool is_proven)
{
    uint8_t key[SIGNATURE_KEY_SIZE], public_key[SIGNATURE_KEY_SIZE], signature[SIGNATURE_SIZE];
    struct command_id id = fixture_id(fixture);
    struct buffer command = fixture_command();
    char document[512], memory[PROMOTION_ID_SIZE + 1];

    signature_make_key(key, public_key);
    command_signing_key_put(&command, &id, text_of("node/1"), bytes_of(key, sizeof key),
                            bytes_of(public_key, sizeof public_key));
    assert_int_equal(fixture_apply(fixture, &command), OK);
    snprintf(document, sizeof document,
             "{\"cluster\":\"0123456789abcdef0123456789abcdef\",%s\"passed\":true,\"lost\":0,"
             "\"stale\":0,\"not_linearizable\":0,\"steps\":["
             "{\"kind\":\"%s\",\"read_gap_ms\":1,\"write_gap_ms\":1},"
             "{\"kind\":\"%s\",\"read_gap_ms\":1,\"write_gap_ms\":1}]}",
             is_proven ? "\"proven\":true," : "", kind, other);
    signature_sign(key, text_of(document), signature);
    command = fixture_command();
    id = fixture_id(fixture);
    command_drill_result(&command, &id, text_of("admin"), shop_id("D", memory), text_of(document),
                         bytes_of(signature, sizeof signature));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

enum error shop_put_hold(struct catalog_fixture *fixture, const char *name, struct hold hold)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    hold.id = shop_id(name, memory);
    hold.reason = hold.reason.size > 0 ? hold.reason : text_of("an incident");
    command_hold_put(&command, &id, hold.actor.size > 0 ? hold.actor : text_of("admin"), &hold);
    return fixture_apply(fixture, &command);
}

static struct shop_result give(struct catalog_fixture *fixture, const char *actor, const char *name,
                               const char *gates, uint64_t ttl_ms, bool is_for_freezes)
{
    struct promotion promotion = shop_load(fixture, name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    (is_for_freezes ? command_promotion_exempt : command_promotion_override)(
        &command, &id, text_of(actor), promotion.id, text_of(gates), text_of("INC-7"), ttl_ms,
        &promotion.plan_hash);
    promotion_destroy(&promotion);
    return shop_result_of(fixture, &command);
}

struct shop_result shop_override(struct catalog_fixture *fixture, const char *actor,
                                 const char *name, const char *gates, uint64_t ttl_ms)
{
    return give(fixture, actor, name, gates, ttl_ms, false);
}

struct shop_result shop_exempt(struct catalog_fixture *fixture, const char *actor, const char *name,
                               const char *gates, uint64_t ttl_ms)
{
    return give(fixture, actor, name, gates, ttl_ms, true);
}

void shop_restore_latest(struct catalog_fixture *fixture, const char *actor, const char *name,
                         const char *repository, const char *image, enum rollback_hold hold)
{
    struct promotion_request_item item = {.source = text_of(repository),
                                          .root = digest_of_text(image),
                                          .tags = {text_of("latest")},
                                          .n_tags = 1};
    const struct promotion_request rollback = {.pipeline = text_of("shop"),
                                               .to = text_of("prod"),
                                               .reason = text_of("broken"),
                                               .kind = KIND_ROLLBACK,
                                               .items = &item,
                                               .n_items = 1,
                                               .rollback.hold = hold};
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_create(&command, &id, text_of(actor), shop_id(name, memory), &rollback,
                             text_of(""), &item.root);
    assert_int_equal(shop_result_of(fixture, &command).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}
