#include "promotion/releases/rollback.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

#define MOVES_EXAMINED_MAX 256u /* Of one tag, newest first. */

/* The retainer acts as "retention/RULE", or as "retention" for tags that expire. */
static bool was_swept(const struct tag_interval *interval)
{
    return bytes_equal_string(interval->to_actor, "retention") ||
           bytes_starts_with(interval->to_actor, BYTES_LITERAL("retention/"));
}

enum rollback_effect rollback_effect_of(struct catalog_txn *txn, const struct stage *stage,
                                        struct bytes repository, struct bytes tag,
                                        const struct tag_interval *then)
{
    const struct promotion_item item = {.target = repository, .root = then->digest};
    struct manifest_record manifest;
    struct tag_record now;
    struct reason why;
    const char *code;
    bool has_tag, was_moved = then->to_promotion.size > 0;

    if (then->to_index == 0) {
        return ROLLBACK_SAME;
    }
    has_tag = catalog_tag(txn, repository, tag, &now) == OK;
    if (has_tag && digest_equal(&now.digest, &then->digest)) {
        return ROLLBACK_SAME;
    }
    if (catalog_manifest(txn, repository, &then->digest, &manifest) != OK) {
        return has_tag && was_moved ? ROLLBACK_FAILS : ROLLBACK_LEAVES;
    }
    if (!was_moved && (then->from_promotion.size == 0 || (!has_tag && was_swept(then)))) {
        return ROLLBACK_LEAVES;
    }
    if (stage_tag_check(txn, stage, &item, tag, &code, &why) != OK) {
        return ROLLBACK_BARRED;
    }
    return then->from_promotion.size > 0 || stage_ever_had(txn, &item) ? ROLLBACK_RESTORES
                                                                       : ROLLBACK_UNGATED;
}

enum error rollback_find_undone(struct catalog_txn *txn, struct bytes repository,
                                const struct tag_interval *then, struct promotion *out)
{
    struct bytes id = then->to_promotion;
    struct tag_interval interval;

    /* The tag may have had the same image again later. */
    INTERVAL_FOR_EACH_BACK (interval, txn, repository, then->tag, MOVES_EXAMINED_MAX) {
        if (digest_equal(&interval.digest, &then->digest)) {
            id = interval.to_promotion;
            break;
        }
    }
    if (id.size == 0 || promotion_load(txn, id, out) != OK) {
        return ERROR_NOT_FOUND;
    }
    if (!promotion_is(out, KIND_ROLLBACK)) {
        promotion_release(out);
        return ERROR_NOT_FOUND;
    }
    return OK;
}
