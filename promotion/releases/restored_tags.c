#include "promotion/releases/restored_tags.h"

#include "promotion/policy/stage_tags.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/environment.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"

/* The retention job acts as "retention/RULE", or as "retention" for tags that expire. */
static bool was_removed_by_retention(const struct tag_interval *interval)
{
    return bytes_equal_string(interval->to_actor, "retention") ||
           bytes_starts_with(interval->to_actor, BYTES_LITERAL("retention/"));
}

/* A rollback does not restore a tag that a retention rule deleted. There is one exception. Suppose
 * that "stable" pointed to 1.4.2 at the chosen revision, a promotion then moved "stable" to 1.5.0,
 * and a rule later deleted the tag. The rollback undoes that promotion, so it restores "stable" to
 * 1.4.2. */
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
    if (!was_moved &&
        (then->from_promotion.size == 0 || (!has_tag && was_removed_by_retention(then)))) {
        return ROLLBACK_LEAVES;
    }
    if (stage_tag_check(txn, stage, &item, tag, &code, &why) != OK) {
        return ROLLBACK_BARRED;
    }
    return then->from_promotion.size > 0 || stage_ever_had(txn, &item) ? ROLLBACK_RESTORES
                                                                       : ROLLBACK_UNGATED;
}
