#include "tests/lib/promotion_fixture.h"

#include "promotion/policy/policy.h"
#include "promotion/wording/message.h"
#include "promotion/wording/sentence.h"
#include "store/catalog/access/places.h"
#include "store/catalog/level.h"
#include "tests/lib/old_commands.h"

void shop_account(struct catalog_fixture *fixture, const char *name, const char *glob,
                  unsigned actions, const char *person)
{
    struct user_record user = {.name = text_of(name), .person = text_of(person)};
    struct buffer bindings;

    buffer_init(&bindings, 1024);
    pack_array(&bindings, 1);
    pack_array(&bindings, 2);
    pack_text(&bindings, glob);
    pack_uint(&bindings, actions);
    user.bindings = buffer_view(&bindings);
    assert_int_equal(fixture_put_user(fixture, &user), OK);
    buffer_release(&bindings);
}

void shop_user(struct catalog_fixture *fixture, const char *name, const char *glob,
               unsigned actions)
{
    shop_account(fixture, name, glob, actions, "");
}

void shop_remove_user(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_delete(&command, &id, text_of("admin"), text_of(name));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

enum error shop_reinstate(struct catalog_fixture *fixture, const char *name)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_user_reinstate(&command, &id, text_of("admin"), text_of(name));
    return fixture_apply(fixture, &command);
}

static void shop_cluster(struct catalog_fixture *fixture)
{
    struct cluster_record cluster = {.id = text_of("0123456789abcdef0123456789abcdef"),
                                     .ca_certificate = text_of("certificate"),
                                     .ca_key = text_of("key")};
    struct member_record member = {.id = 1,
                                   .name = text_of("node-1"),
                                   .raft_address = text_of("127.0.0.1:1"),
                                   .data_address = text_of("127.0.0.1:2"),
                                   .client_address = text_of("127.0.0.1:3")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_cluster_create(&command, &id, &cluster, &member, NULL, LEVEL_FIRST);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

static void shop_member(struct catalog_fixture *fixture, uint64_t number)
{
    struct member_record member = {.id = number,
                                   .name = text_of(number == 2 ? "node-2" : "node-3"),
                                   .raft_address = text_of("127.0.0.2:1"),
                                   .data_address = text_of("127.0.0.2:2"),
                                   .client_address = text_of("127.0.0.2:3")};
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    uint8_t token[32] = {};

    token[0] = (uint8_t)number;
    command_join_token_put(&command, &id, text_of("admin"), bytes_of(token, sizeof token),
                           UINT64_MAX, 1);
    assert_int_equal(fixture_apply(fixture, &command), OK);
    command = fixture_command();
    id = fixture_id(fixture);
    command_member_put(&command, &id, text_of("admin"), &member, bytes_of(token, sizeof token),
                       NULL);
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

void shop_announce(struct catalog_fixture *fixture, uint64_t number, unsigned level)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_member_announce(&command, &id, text_of("node/x"), number, level, text_of("test"));
    assert_int_equal(fixture_apply(fixture, &command), OK);
}

enum error shop_pipeline(struct catalog_fixture *fixture, const char *name, const char *document)
{
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);
    struct digest any = {};

    command_pipeline_put(&command, &id, text_of("admin"), text_of(name), text_of(document), &any);
    return fixture_apply(fixture, &command);
}

enum error shop_gate(struct catalog_fixture *fixture, const char *gate)
{
    char document[2048];
    enum error error;

    snprintf(document, sizeof document,
             "{\"pipeline\":\"shop\",\"stages\":["
             "{\"name\":\"dev\",\"repos\":\"dev/shop/*\",\"write\":\"open\"},"
             "{\"name\":\"prod\",\"repos\":\"prod/shop/*\",\"write\":\"promotion-only\","
             "\"from\":\"dev\",\"gates\":[{\"id\":\"g\",%s}]}]}",
             gate);
    error = shop_pipeline(fixture, "shop", document);
    if (error == OK) {
        member_trial(document);
    }
    return error;
}

void shop_open_at(struct catalog_fixture *fixture, unsigned level)
{
    fixture_init(fixture);
    catalog_close(fixture->catalog);
    fixture_add_rows(fixture, promotion_commands, promotion_commands_n);
    fixture_open(fixture);
    shop_cluster(fixture);
    shop_member(fixture, 2);
    level = level == SHOP_LEVEL_OWN ? catalog_own_level(fixture->catalog) : level;
    if (level > LEVEL_FIRST) {
        shop_announce(fixture, 1, level);
        shop_announce(fixture, 2, level);
    }
    shop_user(fixture, "alice", "prod/**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "bob", "prod/**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "carol", "prod/**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "dave", "prod/**", ACTION_PULL | ACTION_APPROVE);
    shop_user(fixture, "eve", "dev/**", ACTION_PULL | ACTION_PUSH | ACTION_APPROVE);
    assert_int_equal(shop_pipeline(fixture, "shop", SHOP), OK);
}

void shop_open(struct catalog_fixture *fixture)
{
    shop_open_at(fixture, SHOP_LEVEL_OWN);
}

int shop_setup(void **state)
{
    *state = memory_zero(sizeof(struct catalog_fixture));
    shop_open(*state);
    return 0;
}

int shop_teardown(void **state)
{
    fixture_release(*state);
    free(*state);
    return 0;
}

struct bytes shop_id(const char *name, char memory[PROMOTION_ID_SIZE + 1])
{
    snprintf(memory, PROMOTION_ID_SIZE + 1, "01J%023d", 0);
    memcpy(memory + PROMOTION_ID_SIZE - strlen(name), name, strlen(name));
    return bytes_of(memory, PROMOTION_ID_SIZE);
}

struct shop_result shop_result_of(struct catalog_fixture *fixture, struct buffer *command)
{
    struct shop_result out = {.error = fixture_apply(fixture, command)};
    struct promotion_result result;

    if (out.error != OK) {
        out.status = out.error;
        snprintf(out.text, sizeof out.text, "%s", fixture->result.why.text);
        return out;
    }
    assert_int_equal(promotion_result_read(fixture->result.body, &result), OK);
    out.status = result.status;
    out.is_repeat = result.is_repeat;
    snprintf(out.ids, sizeof out.ids, BYTES_FMT, BYTES_ARG(result.id));
    snprintf(out.code, sizeof out.code, "%.*s", BYTES_ARG(result.code));
    if (message_is_written(result.text)) {
        sentence_write(result.text, out.text, sizeof out.text);
    } else {
        snprintf(out.text, sizeof out.text, "%.*s", BYTES_ARG(result.text));
    }
    return out;
}

static struct shop_result create(struct catalog_fixture *fixture, const char *actor,
                                 const char *name, const char *to,
                                 struct promotion_request_item item, const char *key)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion_request request = {.pipeline = text_of("shop"),
                                        .to = text_of(to),
                                        .reason = text_of("CHG-1"),
                                        .items = &item,
                                        .n_items = 1};
    struct digest hash = digest_of_text((const char *)item.tag.data);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_create(&command, &id, text_of(actor), shop_id(name, memory), &request,
                             text_of(key), &hash);
    return shop_result_of(fixture, &command);
}

struct shop_result shop_create_as(struct catalog_fixture *fixture, const char *actor,
                                  const char *name, const char *to, const char *repository,
                                  const char *tag, const char *key)
{
    const struct promotion_request_item item = {.source = text_of(repository), .tag = text_of(tag)};

    return create(fixture, actor, name, to, item, key);
}

struct shop_result shop_create_anew(struct catalog_fixture *fixture, const char *name,
                                    const char *to, const char *repository, const char *tag)
{
    struct shop_result result = shop_create(fixture, name, to, repository, tag);
    struct promotion_request_item item = {
        .source = text_of(repository), .tag = text_of(tag), .n_tags = 2};
    char further[TAG_MAX_SIZE + 1];

    snprintf(further, sizeof further, "again-%s", name);
    item.tags[0] = item.tag;
    item.tags[1] = text_of(further);
    return result.is_repeat ? create(fixture, "ci", name, to, item, "") : result;
}

struct shop_result shop_create(struct catalog_fixture *fixture, const char *name, const char *to,
                               const char *repository, const char *tag)
{
    return shop_create_as(fixture, "ci", name, to, repository, tag, "");
}

struct shop_result shop_commit(struct catalog_fixture *fixture, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_commit(&command, &id, text_of("ci"), shop_id(name, memory));
    return shop_result_of(fixture, &command);
}

void shop_promote_to_test(struct catalog_fixture *fixture, const char *name, const char *image,
                          const char *tag)
{
    (void)fixture_image(fixture, "dev/shop/web", image, tag);
    assert_int_equal(shop_create(fixture, name, "test", "dev/shop/web", tag).status, OK);
    assert_int_equal(shop_commit(fixture, name).status, OK);
}

struct promotion shop_load(struct catalog_fixture *fixture, const char *name)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion promotion;
    struct catalog_txn txn;

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(promotion_load(&txn, shop_id(name, memory), &promotion), OK);
    catalog_read_end(&txn);
    return promotion;
}

enum promotion_state shop_state(struct catalog_fixture *fixture, const char *name)
{
    struct promotion promotion = shop_load(fixture, name);
    enum promotion_state promotion_state = promotion.state;

    promotion_destroy(&promotion);
    return promotion_state;
}

struct shop_result shop_decide(struct catalog_fixture *fixture, const char *actor, const char *name,
                               bool is_approval)
{
    char memory[PROMOTION_ID_SIZE + 1];
    struct promotion promotion = shop_load(fixture, name);
    struct buffer command = fixture_command();
    struct command_id id = fixture_id(fixture);

    command_promotion_decide(&command, &id, text_of(actor), shop_id(name, memory), is_approval,
                             text_of("looked at it"), &promotion.plan_hash);
    promotion_destroy(&promotion);
    return shop_result_of(fixture, &command);
}

enum error shop_tag(struct catalog_fixture *fixture, const char *repository, const char *tag,
                    struct digest *out)
{
    struct tag_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_tag(&txn, text_of(repository), text_of(tag), &record);
    if (error == OK) {
        *out = record.digest;
    }
    catalog_read_end(&txn);
    return error;
}

bool shop_has_manifest(struct catalog_fixture *fixture, const char *repository,
                       const struct digest *digest)
{
    struct manifest_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(fixture->catalog, &txn);
    error = catalog_manifest(&txn, text_of(repository), digest, &record);
    catalog_read_end(&txn);
    return error == OK;
}

enum error shop_attach(struct catalog_fixture *fixture, const char *repository, const char *name,
                       const struct digest *subject, struct digest *out)
{
    struct manifest_put put = fixture_put_of(repository, name);

    put.artifact_type = text_of("application/spdx+json");
    put.subject = *subject;
    *out = put.digest;
    return fixture_put(fixture, &put);
}

void shop_set_forward_only(struct catalog_fixture *fixture, bool is_forward_only)
{
    struct policy_record policy;
    struct catalog_txn txn;
    json_t *pipeline = NULL;
    char document[4096] = "";

    catalog_read(fixture->catalog, &txn);
    assert_int_equal(policy_find(&txn, text_of("shop"), &policy), OK);
    assert_int_equal(json_parse(policy.document, sizeof document, &pipeline, NULL), OK);
    if (is_forward_only || catalog_level(&txn) >= LEVEL_12) {
        json_object_set_new(pipeline, "forwardOnly", json_boolean(is_forward_only));
    }
    catalog_read_end(&txn);
    assert_true(json_dumpb(pipeline, document, sizeof document, 0) < sizeof document);
    json_decref(pipeline);
    assert_int_equal(shop_pipeline(fixture, "shop", document), OK);
}
