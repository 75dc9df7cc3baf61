#include "node/api/promotion/promotion.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/mirrors/followed.h"
#include "node/api/operation.h"
#include "node/api/promotion/visible.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/handler/envelope.h"
#include "promotion/record/promotion.h"
#include "promotion/record/signing_key.h"
#include "promotion/view.h"

/* GET /promotions/{id}/receipt: the effects and reasons of a committed promotion, as an in-toto
 * statement in a DSSE envelope, signed with the cluster's key (which the first receipt creates).
 * The statement only depends on the record, so that every node signs the same bytes at any time;
 * Ed25519 signatures of equal bytes are equal. */

#define PREDICATE_TYPE "urn:caisson:promotion:v1"

static json_t *subjects_of(const struct promotion *promotion)
{
    json_t *subjects = json_array();
    char text[DIGEST_TEXT_MAX];
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];

        digest_format(&item->root, text);
        json_array_append_new(
            subjects, json_pack("{s:o, s:{s:s}}", "name", json_of_text(item->target), "digest",
                                digest_algorithm_name((enum digest_algorithm)item->root.algorithm),
                                strchr(text, ':') + 1));
    }
    return subjects;
}

static json_t *statement_of(const struct self *self, const struct promotion *promotion)
{
    json_t *record = view_promotion(promotion, NULL);

    json_object_set_new(record, "cluster", json_string(self->cluster));
    return json_pack("{s:s, s:o, s:s, s:o}", "_type", "https://in-toto.io/Statement/v1", "subject",
                     subjects_of(promotion), "predicateType", PREDICATE_TYPE, "predicate", record);
}

/* Does the promotion have a receipt that the caller may see? */
static enum error check_promotion(struct api_call *call, const struct promotion *promotion)
{
    if (!promotion_is_visible(call->exchange, call->txn, promotion)) {
        return fail(call->why, ERROR_NOT_FOUND, PROMOTION_UNKNOWN);
    }
    if (!promotion_is_all_visible(call->exchange, call->txn, promotion)) {
        return fail(call->why, ERROR_DENIED,
                    "the receipt names all images of promotion %.*s, and you may not see some "
                    "of them",
                    BYTES_ARG(call->name));
    }
    if (promotion->state != PROMOTION_COMMITTED) {
        return fail(call->why, ERROR_CONFLICT,
                    "promotion %.*s is %s: only what was committed has a receipt",
                    BYTES_ARG(call->name), promotion_state_name(promotion->state));
    }
    return OK;
}

/* Only a caller who gets a receipt makes the key. */
enum error receipt_make_key(struct api_call *call)
{
    struct promotion promotion;
    struct signing_key key;
    enum error error;

    if (signing_key_find(call->txn, &key) == OK ||
        promotion_load(call->txn, call->name, &promotion) != OK) {
        return OK;
    }
    error = check_promotion(call, &promotion);
    if (error == OK) {
        key_command(call->command, call->actor, command_signing_key_put);
    }
    promotion_release(&promotion);
    return error;
}

enum error receipt_get(struct api_call *call)
{
    struct promotion promotion;
    struct signing_key key;
    enum error error;

    if (promotion_load(call->txn, call->name, &promotion) != OK) {
        return followed_receipt_get(call);
    }
    error = check_promotion(call, &promotion);
    error = error != OK ? error : signing_key_find(call->txn, &key);
    if (error == OK) {
        call->answer = envelope_sign(statement_of(call->worker->self, &promotion), &key);
        error = call->answer != NULL ? OK : ERROR_TOO_LARGE;
    }
    promotion_release(&promotion);
    return error;
}
