#include "promotion/lifecycle/commands.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "base/random.h"
#include "promotion/plans/linked.h"
#include "promotion/plans/plan.h"
#include "promotion/record/promotion.h"
#include "store/catalog/command.h"

void promotion_id_make(uint64_t wall_ms, char id[PROMOTION_ID_SIZE + 1])
{
    static const char digits[] = "0123456789ABCDEFGHJKMNPQRSTVWXYZ";
    uint8_t random[16];
    size_t i;

    /* 10 digits of time and 16 random ones, 5 bits each. */
    for (i = 0; i < 10; i++) {
        id[9 - i] = digits[(wall_ms >> (5 * i)) & 31];
    }
    random_bytes(random, sizeof random);
    for (i = 0; i < 16; i++) {
        id[10 + i] = digits[random[i] & 31];
    }
    id[PROMOTION_ID_SIZE] = '\0';
}

void command_pipeline_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes name, struct bytes document, const struct digest *expected)
{
    command_begin(out, COMMAND_PIPELINE_PUT, id, actor);
    pack_array(out, 3);
    pack_string(out, name);
    pack_string(out, document);
    pack_digest(out, expected);
}

static void pack_item(struct buffer *out, const struct promotion_request_item *item)
{
    pack_array(out, 4);
    pack_string(out, item->source);
    pack_digest(out, &item->root);
    pack_string(out, item->tag);
    pack_array(out, item->n_tags);
    for (size_t i = 0; i < item->n_tags; i++) {
        pack_string(out, item->tags[i]);
    }
}

static void pack_request(struct buffer *out, const struct promotion_request *request)
{
    size_t i;

    pack_uint(out, request->kind);
    pack_string(out, request->pipeline);
    pack_string(out, request->to);
    pack_string(out, request->reason);
    pack_string(out, request->answers);
    pack_array(out, request->n_items);
    for (i = 0; i < request->n_items; i++) {
        pack_item(out, &request->items[i]);
    }
    pack_array(out, request->n_expects);
    for (i = 0; i < request->n_expects; i++) {
        pack_array(out, 3);
        pack_string(out, request->expects[i].target);
        pack_string(out, request->expects[i].tag);
        pack_digest(out, &request->expects[i].digest);
    }
}

void command_promotion_create(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, const struct promotion_request *request,
                              struct bytes key, const struct digest *request_hash)
{
    bool has_terms = request->n_leaving > 0 || rollback_has_terms(&request->rollback);

    command_begin(out, has_terms ? COMMAND_PROMOTION_CREATE_ROLLBACK : COMMAND_PROMOTION_CREATE, id,
                  actor);
    pack_array(out, has_terms ? 12 : 10);
    pack_string(out, promotion);
    pack_string(out, key);
    pack_digest(out, request_hash);
    pack_request(out, request);
    if (!has_terms) {
        return;
    }
    rollback_terms_pack(out, &request->rollback);
    pack_array(out, request->n_leaving);
    for (size_t i = request->n_items; i < request->n_items + request->n_leaving; i++) {
        const struct promotion_request_item *item = &request->items[i];

        pack_array(out, item->release.size > 0 ? 3 : 2);
        pack_item(out, item);
        pack_bool(out, item->keeps_release);
        if (item->release.size > 0) {
            pack_string(out, item->release);
        }
    }
}

void command_promotion_create_linked(struct buffer *out, const struct command_id *id,
                                     struct bytes actor, struct bytes promotions,
                                     const struct promotion_request *request,
                                     const struct linked_stages *stages, struct bytes key,
                                     const struct digest *request_hash)
{
    command_begin(out, COMMAND_PROMOTION_CREATE_LINKED, id, actor);
    pack_array(out, 11);
    pack_string(out, promotions);
    pack_string(out, key);
    pack_digest(out, request_hash);
    pack_request(out, request);
    pack_array(out, stages->n);
    for (size_t i = 0; i < stages->n; i++) {
        pack_string(out, stages->names[i]);
    }
}

void command_promotion_decide(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, bool is_approval, struct bytes comment,
                              const struct digest *plan_hash)
{
    command_begin(out, COMMAND_PROMOTION_APPROVE, id, actor);
    pack_array(out, 4);
    pack_string(out, promotion);
    pack_bool(out, is_approval);
    pack_string(out, comment);
    pack_digest(out, plan_hash);
}

void command_promotion_commit_checked(struct buffer *out, const struct command_id *id,
                                      struct bytes actor, struct bytes promotion,
                                      const struct digest *checked)
{
    command_begin(out, COMMAND_PROMOTION_COMMIT, id, actor);
    pack_array(out, 2);
    pack_string(out, promotion);
    pack_digest(out, checked);
}

void command_promotion_note(struct buffer *out, const struct command_id *id, struct bytes actor,
                            struct bytes promotion, const char *code, struct bytes text)
{
    command_begin(out, COMMAND_PROMOTION_COMMIT, id, actor);
    pack_array(out, 3);
    pack_string(out, promotion);
    pack_string(out, bytes_of_string(code));
    pack_string(out, text);
}

void command_promotion_cancel(struct buffer *out, const struct command_id *id, struct bytes actor,
                              struct bytes promotion, struct bytes reason)
{
    command_begin(out, COMMAND_PROMOTION_CANCEL, id, actor);
    pack_array(out, 2);
    pack_string(out, promotion);
    pack_string(out, reason);
}

enum error promotion_result_read(struct bytes body, struct promotion_result *out)
{
    struct unpacker in;
    uint64_t status;

    unpack_start(&in, body);
    unpack_array_of(&in, 5);
    out->id = unpack_string(&in, (size_t)PROMOTION_ID_SIZE * LINKED_MAX);
    status = unpack_uint(&in);
    out->code = unpack_string(&in, PROMOTION_TEXT_MAX);
    out->text = unpack_string(&in, PROMOTION_REFUSAL_MAX);
    out->is_repeat = unpack_bool(&in);
    if (unpack_end(&in) != OK || status >= ERROR_N) {
        return ERROR_INVALID;
    }
    out->status = (enum error)status;
    return OK;
}
