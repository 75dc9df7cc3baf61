#include "promotion/plans/plan_leaving.h"

#include "base/digest.h"
#include "base/pack.h"
#include "promotion/plans/plan.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/item_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/migrations/rollback_forward.h"
#include "promotion/releases/migrations/rollback_rest.h"
#include "promotion/releases/releases.h"
#include "promotion/releases/rollback_plan.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

static bool is_part(struct catalog_txn *txn, struct bytes repository,
                    const struct manifest_record *manifest, const struct digest *digest)
{
    return !image_has_tag(txn, repository, digest) &&
           (manifest->subject.algorithm != 0 || catalog_is_referred(txn, repository, digest));
}

/* is_by_name: a user has named the image, and not the preview of a rollback. */
static enum error resolve_item(struct catalog_txn *txn, bool is_by_name,
                               const struct promotion_request_item *requested,
                               struct promotion_item *item, struct reason *why)
{
    struct manifest_record manifest;
    char digest[DIGEST_TEXT_MAX];
    struct tag_record tag;

    item->source = requested->source;
    item->root = requested->root;
    item->keeps_release = requested->keeps_release;
    if (item->root.algorithm == 0) {
        if (catalog_tag(txn, item->source, requested->tag, &tag) != OK) {
            return fail(why, ERROR_MANIFEST_UNKNOWN,
                        "there is no tag " BYTES_FMT " in " BYTES_FMT ": see caisson tag list",
                        BYTES_ARG(requested->tag), BYTES_ARG(item->source));
        }
        item->root = tag.digest;
    } else if (catalog_manifest(txn, item->source, &item->root, &manifest) != OK) {
        digest_format(&item->root, digest);
        return fail(why, ERROR_MANIFEST_UNKNOWN, "there is no image %s in " BYTES_FMT, digest,
                    BYTES_ARG(item->source));
    } else if (is_by_name && is_part(txn, item->source, &manifest, &item->root)) {
        digest_format(&item->root, digest);
        return fail(why, ERROR_INVALID,
                    BYTES_FMT "@%.19s is a platform or an attachment, and no release: specify the "
                              "image that it belongs to",
                    BYTES_ARG(item->source), digest);
    }
    /* A tag that names another image at the commit supersedes the rollback. */
    for (item->n_tags = 0; item->n_tags < requested->n_tags; item->n_tags++) {
        item->tags[item->n_tags] =
            (struct promotion_tag){requested->tags[item->n_tags], item->root};
    }
    return OK;
}

bool rollback_request_names_release(const struct promotion_request *request)
{
    for (size_t i = 0; i < request->n_leaving; i++) {
        if (request->items[request->n_items + i].release.size > 0) {
            return true;
        }
    }
    return false;
}

enum error plan_leaving_resolve(struct catalog_txn *txn, const struct pipeline *pipeline,
                                const struct stage *stage, const struct promotion_request *request,
                                struct promotion *out, struct reason *why)
{
    struct environment_instant instant = {.time_ms = 0};
    enum error error = OK;

    /* Only a dry run gets here below that level. */
    if ((request->n_leaving > 0 || rollback_has_terms(&request->rollback)) &&
        replays_below(txn, LEVEL_9)) {
        return fail(why, ERROR_UNSUPPORTED,
                    "withdrawing releases requires version 0.9 on every node: finish the upgrade");
    }
    if (rollback_request_names_release(request) && catalog_level(txn) < LEVEL_12) {
        return fail(why, ERROR_UNSUPPORTED,
                    "a rollback by the name of a release requires version 0.12 on every node: "
                    "finish the upgrade");
    }
    out->rollback = request->rollback;
    if (out->rollback.revision != 0) {
        error =
            environment_of_revision(txn, pipeline, stage, out->rollback.revision, &instant, why);
    }
    out->rollback.restores_ms = instant.time_ms;
    for (size_t i = out->n_items; i < promotion_size(out) && error == OK; i++) {
        struct bytes release = request->items[i].release;

        error = resolve_item(txn, out->rollback.hold == ROLLBACK_HOLDS_NONE, &request->items[i],
                             &out->items[i], why);
        if (release.size > 0) {
            item_add_note(out, &out->items[i], tag_is_valid(release) ? NOTE_NAME : NOTE_IMAGE,
                          tag_is_valid(release) ? release : BYTES_NONE);
        }
    }
    return error;
}

/* Compare an item that leaves with an earlier one, or with itself. */
static enum error check_pair(const struct promotion *promotion, size_t earlier, size_t index,
                             struct reason *why)
{
    const struct promotion_item *item = &promotion->items[index],
                                *other = &promotion->items[earlier];
    char digest[DIGEST_TEXT_MAX];

    if (!bytes_equal(item->target, other->target)) {
        return OK;
    }
    if (earlier < index && !item->keeps_release && !other->keeps_release &&
        digest_equal(&item->root, &other->root)) {
        digest_format(&item->root, digest);
        return fail(why, ERROR_INVALID, BYTES_FMT "@%s is %s", BYTES_ARG(item->target), digest,
                    earlier < promotion->n_items ? "both restored and withdrawn"
                                                 : "withdrawn twice");
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        for (size_t k = 0; k < (earlier < index ? other->n_tags : i); k++) {
            if (bytes_equal(item->tags[i].name, other->tags[k].name)) {
                return fail(why, ERROR_INVALID,
                            "the rollback names " BYTES_FMT ":" BYTES_FMT " twice",
                            BYTES_ARG(item->target), BYTES_ARG(item->tags[i].name));
            }
        }
    }
    return OK;
}

enum error plan_leaving_check(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion *promotion, struct reason *why)
{
    /* Where images are pushed, the release before becomes current by itself. */
    bool is_old = catalog_level(txn) < LEVEL_12;
    bool must_keep_one = is_old && promotion->rollback.hold == ROLLBACK_HOLDS_NONE &&
                         !promotion->rollback.is_retirement && stage->is_promotion_only;
    enum error error = (is_old ? rollback_check_forward
                               : rollback_plan_check_repeated)(txn, stage, promotion, why);

    for (size_t i = promotion->n_items; i < promotion_size(promotion) && error == OK; i++) {
        for (size_t k = 0; k <= i && error == OK; k++) {
            error = check_pair(promotion, k, i, why);
        }
        if (error == OK && must_keep_one && promotion_begins_target(promotion, i)) {
            error = rollback_check_release_stays(txn, stage, promotion, promotion->items[i].target,
                                                 why);
        }
    }
    return error;
}

/* Other plans keep the hashes that they had before LEVEL_9. */
void plan_leaving_pack(struct catalog_txn *txn, const struct promotion *promotion,
                       struct buffer *out)
{
    struct rollback_terms terms = promotion->rollback;
    uint64_t retagged_ms = rollback_retagged_ms(txn, promotion);

    terms.preview_index = 0; /* It does not change the effect. */
    if (promotion->n_leaving == 0 && !rollback_has_terms(&terms)) {
        return;
    }
    rollback_terms_pack(out, &terms);
    pack_array(out, promotion->n_leaving);
    for (size_t i = promotion->n_items; i < promotion_size(promotion); i++) {
        const struct promotion_item *item = &promotion->items[i];

        pack_string(out, item->target);
        pack_digest(out, &item->root);
        pack_bool(out, item->keeps_release);
        pack_array(out, item->n_tags);
        for (size_t k = 0; k < item->n_tags; k++) {
            pack_string(out, item->tags[k].name);
        }
    }
    /* The approvers have not seen that it withdraws the image under this name too. */
    if (retagged_ms != 0) {
        pack_uint(out, retagged_ms);
    }
}
