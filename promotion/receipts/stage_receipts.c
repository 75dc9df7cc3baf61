#include "promotion/receipts/stage_receipts.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/pack.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/record/hold_records.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "promotion/record/receipted.h"
#include "promotion/record/revisions.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/keys.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* A receipt exists only while an active image has its subject as a part; an active image that does
 * not wait has all its receipts, signed with the current key. stage_receipts_settle() restores both
 * for one image. */

constexpr unsigned SEARCHED_MAX = 100;  /* Images of earlier promotions for one command, roughly. */
constexpr size_t SCANS_MAX = 32 * 1024; /* Bytes of scan evidence in one receipt. */

/* --- judging an image ------------------------------------------------------------------------- */

enum standing { IMAGE_ADMITTED, IMAGE_HELD, IMAGE_GONE };

struct hold_search {
    struct catalog_txn *txn;
    struct bytes repository;
    uint64_t now_ms;
    bool is_held;
};

static void hold_visit(void *data, const struct image_manifest *manifest)
{
    struct hold_search *search = data;
    struct hold hold;

    search->is_held = search->is_held ||
                      !hold_allows_pull(search->txn, search->repository, manifest->digest,
                                        manifest->record, search->now_ms, &hold);
}

static enum standing judge(struct catalog_txn *txn, const struct receipted_image *image,
                           uint64_t now_ms)
{
    struct hold_search search = {txn, image->repository, now_ms, false};
    struct manifest_record manifest;
    struct receipted_stage stage;

    if (!receipted_stage_find(txn, image->pipeline, image->stage, &stage) ||
        stage.since_ms != image->since_ms ||
        !repository_glob_match(stage.pattern, image->repository) ||
        catalog_manifest(txn, image->repository, &image->root, &manifest) != OK) {
        return IMAGE_GONE;
    }
    if (table_count(txn, TABLE_HOLDS) > 0 &&
        !image_search(txn, image->repository, &image->root, hold_visit, &search)) {
        return IMAGE_HELD; /* A hold may cover a part that was not reached. */
    }
    return search.is_held ? IMAGE_HELD : IMAGE_ADMITTED;
}

static bool find_receipt(struct catalog_txn *txn, const struct receipted_image *image,
                         const struct digest *part, struct tag_record *out)
{
    char tag[ATTACHMENT_TAG_SIZE];

    attachment_tag(part, ATTACHMENT_TAG_ATT, tag);
    return catalog_tag(txn, image->receipts, bytes_of_string(tag), out) == OK;
}

/* apply stores only receipts of the current key, so the time of the tag tells which key signed. */
static bool is_outdated(const struct tag_record *receipt, uint64_t rotated_ms)
{
    return receipt->time_ms < rotated_ms;
}

static bool lacks_receipt(struct catalog_txn *txn, const struct receipted_image *image,
                          const struct digest *part)
{
    struct tag_record receipt;

    return !find_receipt(txn, image, part, &receipt) ||
           is_outdated(&receipt, signing_key_rotated(txn));
}

static bool lacks_receipts(struct catalog_txn *txn, const struct receipted_image *image)
{
    struct digest part;

    RECEIPTED_PART_FOR_EACH (part, image) {
        if (lacks_receipt(txn, image, &part)) {
            return true;
        }
    }
    return false;
}

bool stage_receipt_is_wanted(const struct command_context *context,
                             const struct receipted_image *image, const struct digest *subject)
{
    struct digest part;

    RECEIPTED_PART_FOR_EACH (part, image) {
        if (digest_equal(&part, subject)) {
            return image->is_active && lacks_receipt(context->txn, image, subject) &&
                   judge(context->txn, image, context->now_ms) == IMAGE_ADMITTED;
        }
    }
    return false;
}

uint64_t stage_receipts_count_outdated(struct catalog_txn *txn)
{
    uint64_t rotated_ms = signing_key_rotated(txn), n = 0;
    struct receipted_stage stage;
    struct tag_record receipt;
    struct bytes tag;

    RECEIPTED_STAGE_FOR_EACH (stage, txn, BYTES_NONE) {
        TAG_RECORD_FOR_EACH (tag, receipt, txn, stage.receipts) {
            n += is_outdated(&receipt, rotated_ms);
        }
    }
    return n;
}

/* --- settling an image ------------------------------------------------------------------------ */

/* Two indexes may share a platform, and two repositories of a stage an image. */
static bool is_needed(struct catalog_txn *txn, struct bytes receipts, const struct digest *part)
{
    struct receipted_image user;
    bool is_found = false;
    struct digest id;

    RECEIPTED_USER_FOR_EACH (id, txn, part) {
        CHECK(receipted_image_load(txn, &id, &user));
        is_found = bytes_equal(user.receipts, receipts);
        receipted_image_release(&user);
        if (is_found) {
            break;
        }
    }
    return is_found;
}

/* The manifests go with their tags, so that nobody can restore them or pull them by digest. */
static void withdraw(const struct command_context *context, struct receipted_image *image)
{
    struct digest part;

    image->is_active = false;
    receipted_image_save(context->txn, image);
    receipted_set_waiting(context->txn, image, false);
    RECEIPTED_PART_FOR_EACH (part, image) {
        struct tag_record receipt;

        if (find_receipt(context->txn, image, &part, &receipt) &&
            !is_needed(context->txn, image->receipts, &part) &&
            tags_clear_of(context, image->receipts, &receipt.digest, SIZE_MAX)) {
            manifest_remove(context->txn, image->receipts, &receipt.digest);
        }
    }
}

void stage_receipts_settle(const struct command_context *context, const struct digest *id)
{
    struct receipted_image image;
    enum standing standing;

    if (!receipted_image_load(context->txn, id, &image)) {
        return;
    }
    standing = judge(context->txn, &image, context->now_ms);
    if (standing == IMAGE_ADMITTED) {
        if (!image.is_active) {
            image.is_active = true;
            receipted_image_save(context->txn, &image);
        }
        receipted_set_waiting(context->txn, &image, lacks_receipts(context->txn, &image));
    } else if (image.is_active) {
        withdraw(context, &image);
    }
    if (standing == IMAGE_GONE) {
        receipted_image_delete(context->txn, &image);
    }
    receipted_image_release(&image);
}

void stage_receipts_recheck(const struct command_context *context, const struct digest *manifest)
{
    struct buffer ids; /* The list must not change while it is read. */
    struct digest id;

    buffer_init(&ids, SIZE_MAX / 8);
    RECEIPTED_USER_FOR_EACH (id, context->txn, manifest) {
        buffer_append(&ids, bytes_of(&id, sizeof id));
    }
    for (size_t at = 0; at < ids.size; at += sizeof id) {
        memcpy(&id, ids.data + at, sizeof id);
        stage_receipts_settle(context, &id);
    }
    buffer_release(&ids);
}

/* --- images that enter ------------------------------------------------------------------------ */

struct parts {
    struct digest items[RECEIPTED_PARTS_MAX];
    size_t n;
};

static void part_visit(void *data, const struct image_manifest *manifest)
{
    struct parts *parts = data;

    if (parts->n < RECEIPTED_PARTS_MAX && (manifest->is_root || !image_is_attestation(manifest))) {
        parts->items[parts->n++] = *manifest->digest;
    }
}

/* An image that is promoted again keeps the receipts that it has. */
static void enter(const struct command_context *context, struct receipted_image *image)
{
    struct receipted_image known;
    struct parts parts = {.n = 0};
    struct buffer packed;

    if (receipted_image_load(context->txn, &image->id, &known)) {
        bool is_active = known.is_active;

        receipted_image_release(&known);
        if (is_active) {
            return;
        }
    }
    (void)image_walk(context->txn, image->repository, &image->root, part_visit, &parts);
    buffer_init(&packed, sizeof parts.items * 2);
    pack_array(&packed, parts.n);
    for (size_t i = 0; i < parts.n; i++) {
        pack_digest(&packed, &parts.items[i]);
    }
    image->parts = buffer_view(&packed);
    receipted_image_save(context->txn, image);
    buffer_release(&packed);
    stage_receipts_settle(context, &image->id);
}

static struct receipted_image image_of(const struct promotion *promotion, size_t item,
                                       const struct receipted_stage *stage)
{
    struct receipted_image image = {.pipeline = promotion->pipeline,
                                    .stage = promotion->to,
                                    .receipts = stage->receipts,
                                    .since_ms = stage->since_ms,
                                    .repository = promotion->items[item].target,
                                    .promotion = promotion->id,
                                    .root = promotion->items[item].root};

    receipted_image_name(&image);
    return image;
}

void stage_receipts_enter(const struct command_context *context, const struct promotion *promotion)
{
    char receipts[NAME_MAX_SIZE + 1];
    struct receipted_stage stage;

    /* The other kinds do not pass the stage's gates, or only some. */
    if ((!promotion_is(promotion, KIND_PROMOTE) && !promotion_is(promotion, KIND_AUTOMATIC)) ||
        !receipted_stage_find(context->txn, promotion->pipeline, promotion->to, &stage)) {
        return;
    }
    snprintf(receipts, sizeof receipts, BYTES_FMT, BYTES_ARG(stage.receipts));
    stage.receipts = bytes_of_string(receipts); /* The table is about to change. */
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct receipted_image image = image_of(promotion, i, &stage);

        enter(context, &image);
    }
}

bool stage_receipts_cover(struct catalog_txn *txn, const struct promotion *promotion, size_t item,
                          bool counts_pending)
{
    struct receipted_image image, known;
    struct receipted_stage stage;
    bool is_covered;

    if (!receipted_stage_find(txn, promotion->pipeline, promotion->to, &stage)) {
        return true;
    }
    image = image_of(promotion, item, &stage);
    if (!receipted_image_load(txn, &image.id, &known)) {
        return false;
    }
    is_covered = known.is_active && (counts_pending || !receipted_is_waiting(txn, &known));
    receipted_image_release(&known);
    return is_covered;
}

/* An image that is promoted again still waits under its first promotion. */
bool stage_receipts_are_pending(struct catalog_txn *txn, struct bytes id)
{
    struct receipted_stage stage;
    struct promotion promotion;
    bool is_pending = false;

    if (receipted_count_waiting(txn) == 0 || id.size != PROMOTION_ID_SIZE ||
        promotion_load(txn, id, &promotion) != OK) {
        return false;
    }
    if (promotion.state == PROMOTION_COMMITTED &&
        receipted_stage_find(txn, promotion.pipeline, promotion.to, &stage)) {
        for (size_t i = 0; i < promotion.n_items && !is_pending; i++) {
            struct receipted_image image = image_of(&promotion, i, &stage), known;

            if (receipted_image_load(txn, &image.id, &known)) {
                is_pending = receipted_is_waiting(txn, &known);
                receipted_image_release(&known);
            }
        }
    }
    promotion_destroy(&promotion);
    return is_pending;
}

static bool find_unsearched(struct catalog_txn *txn, struct receipted_stage *out)
{
    struct receipted_stage stage;

    RECEIPTED_STAGE_FOR_EACH (stage, txn, BYTES_NONE) {
        if (stage.unsearched > 0) {
            *out = stage;
            return true;
        }
    }
    return false;
}

/* The promotion of an image that is still there is never cut from the history. */
void stage_receipts_search(const struct command_context *context)
{
    struct catalog_txn *txn = context->txn;
    struct receipted_stage stage;

    for (size_t n = 0; n < SEARCHED_MAX && find_unsearched(txn, &stage); n++) {
        struct promotion promotion;
        struct bytes id;
        bool is_found, has_name;

        stage.unsearched =
            promotion_revision_before(txn, stage.pipeline, stage.name, stage.unsearched);
        is_found = stage.unsearched > 0 &&
                   promotion_of_revision(txn, stage.pipeline, stage.name, stage.unsearched, &id) ==
                       OK &&
                   promotion_load(txn, id, &promotion) == OK;
        /* A receipt names the stage, so a promotion to an earlier name of it gets none. */
        has_name = is_found && bytes_equal(promotion.to, stage.name);
        receipted_stage_save(txn, &stage);
        if (has_name) {
            stage_receipts_enter(context, &promotion);
        }
        if (is_found) {
            n += promotion.n_items;
            promotion_destroy(&promotion);
        }
    }
}

/* --- the setting ------------------------------------------------------------------------------ */

/* Does the stage have this repository for its receipts already? */
static bool find_same(struct catalog_txn *txn, const struct pipeline *pipeline,
                      const struct stage *stage, struct receipted_stage *out)
{
    return receipted_stage_find(txn, bytes_of_string(pipeline->name), bytes_of_string(stage->name),
                                out) &&
           bytes_equal(out->receipts, stage->receipts);
}

/* What it has would count as receipts that no quarantine withdraws. */
enum error stage_receipts_check(struct catalog_txn *txn, const struct pipeline *pipeline,
                                struct reason *why)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];
        struct receipted_stage same;
        struct table_key first;

        if (stage->receipts.size > 0 && !find_same(txn, pipeline, stage, &same) &&
            table_first_key(tag_cursor(txn, stage->receipts, BYTES_NONE), &first)) {
            return fail(why, ERROR_INVALID,
                        "stage %s: receipts: " BYTES_FMT " has tags: choose an unused name, or "
                        "wait until its earlier receipts are withdrawn",
                        stage->name, BYTES_ARG(stage->receipts));
        }
    }
    return OK;
}

void stage_receipts_configure(const struct command_context *context, struct bytes name,
                              const struct pipeline *pipeline)
{
    struct receipted_stage stages[STAGES_MAX], old;
    size_t n = 0;

    for (size_t i = 0; pipeline != NULL && i < pipeline->n_stages; i++) {
        const struct stage *stage = &pipeline->stages[i];
        struct receipted_stage *now = &stages[n];

        if (stage->receipts.size == 0) {
            continue;
        }
        *now = (struct receipted_stage){.pipeline = name,
                                        .name = bytes_of_string(stage->name),
                                        .pattern = stage->repos.text,
                                        .receipts = stage->receipts,
                                        .since_ms = context->stamp_ms};
        now->unsearched = promotion_stage_revision(context->txn, name, now->name) + 1;
        if (find_same(context->txn, pipeline, stage, &old)) {
            now->since_ms = old.since_ms;
            if (bytes_equal(old.pattern, now->pattern)) {
                now->unsearched = old.unsearched;
            }
        }
        n++;
    }
    receipted_stages_delete(context->txn, name);
    for (size_t i = 0; i < n; i++) {
        receipted_stage_save(context->txn, &stages[i]);
    }
}

/* --- finding work ----------------------------------------------------------------------------- */

static json_t *overridden_gates(const struct promotion *promotion)
{
    json_t *gates = json_loadb((const char *)promotion->gates.data, promotion->gates.size, 0, NULL);
    json_t *ids = json_array(), *gate;
    size_t i;

    json_array_foreach(gates, i, gate)
    {
        if (bytes_equal_string(json_member_bytes(gate, "result"), "overridden")) {
            json_array_append(ids, json_object_get(gate, "id"));
        }
    }
    json_decref(gates);
    return ids;
}

/* It names no people, since everybody who deploys can read it. */
static json_t *statement_of(struct catalog_txn *txn, const struct receipted_image *image,
                            const struct promotion *promotion, const struct digest *part)
{
    char hex[DIGEST_HEX_MAX];

    digest_format_hex(part, hex);
    return json_pack(
        "{s:s, s:[{s:o, s:{s:s}}], s:o, s:{s:o, s:o, s:o, s:o, s:o, s:o, s:o}}", "_type",
        "https://in-toto.io/Statement/v1", "subject", "name", json_of_text(image->repository),
        "digest", digest_algorithm_name(part->algorithm), hex, "predicateType",
        json_sprintf("urn:caisson:stage:v1:" BYTES_FMT ":" BYTES_FMT, BYTES_ARG(image->pipeline),
                     BYTES_ARG(image->stage)),
        "predicate", "pipeline", json_of_text(image->pipeline), "stage", json_of_text(image->stage),
        "image", json_of_digest(&image->root), "promotion", json_of_text(promotion->id),
        "plan_hash", json_of_digest(&promotion->plan_hash), "committed",
        stamp_json(txn, promotion->committed_ms), "overridden", overridden_gates(promotion));
}

static void want_receipts(struct catalog_txn *txn, const struct receipted_image *image,
                          struct stage_receipts_work *work)
{
    struct promotion promotion;
    struct digest part;
    json_t *scans;

    if (promotion_load(txn, image->promotion, &promotion) != OK) {
        return;
    }
    scans = kept_scans_load(txn, promotion.id);
    RECEIPTED_PART_FOR_EACH (part, image) {
        if (work->n_wanted < STAGE_RECEIPTS_STEP && lacks_receipt(txn, image, &part)) {
            struct stage_receipt_wanted *wanted = &work->wanted[work->n_wanted++];

            wanted->image = image->id;
            wanted->subject = part;
            wanted->rotated_ms = signing_key_rotated(txn);
            wanted->statement = statement_of(txn, image, &promotion, &part);
            kept_scans_show(scans, &(struct scanned_part){image->repository, &image->root, &part},
                            SCANS_MAX, json_object_get(wanted->statement, "predicate"));
            snprintf(wanted->repository, sizeof wanted->repository, BYTES_FMT,
                     BYTES_ARG(image->receipts));
        }
    }
    json_decref(scans);
    promotion_destroy(&promotion);
}

void stage_receipts_find(struct catalog_txn *txn, uint64_t now_ms, struct table_key *place,
                         struct stage_receipts_work *out)
{
    struct receipted_stage stage;
    size_t n = 0;

    *out = (struct stage_receipts_work){.has_unsearched = find_unsearched(txn, &stage)};
    ROW_FOR_EACH (row, receipted_waiting_cursor(txn, table_key_view(place))) {
        struct receipted_image image;
        struct digest id;

        receipted_id_read(&row, &id);
        CHECK(receipted_image_load(txn, &id, &image));
        if (judge(txn, &image, now_ms) == IMAGE_ADMITTED && lacks_receipts(txn, &image)) {
            want_receipts(txn, &image, out);
        } else {
            out->unsettled[out->n_unsettled++] = id;
        }
        receipted_image_release(&image);
        if (++n == STAGE_RECEIPTS_STEP || out->n_wanted == STAGE_RECEIPTS_STEP) {
            *place = key_of_name(row.key);
            return;
        }
    }
    table_key_init(place);
}

static bool is_settled(struct catalog_txn *txn, const struct receipted_image *image,
                       uint64_t now_ms)
{
    if (judge(txn, image, now_ms) != (image->is_active ? IMAGE_ADMITTED : IMAGE_HELD)) {
        return false;
    }
    /* Only a rotation takes valid receipts from an image without making it wait. */
    return !image->is_active || signing_key_rotated(txn) == 0 || receipted_is_waiting(txn, image) ||
           !lacks_receipts(txn, image);
}

bool stage_receipts_review(struct catalog_txn *txn, uint64_t now_ms, struct digest *last,
                           struct stage_receipts_work *work)
{
    struct digest id;
    size_t n = 0;

    PRE(work->n_unsettled <= STAGE_RECEIPTS_STEP);
    RECEIPTED_IMAGE_FOR_EACH (id, txn, last) {
        struct receipted_image image;

        CHECK(receipted_image_load(txn, &id, &image));
        if (!is_settled(txn, &image, now_ms)) {
            work->unsettled[work->n_unsettled++] = id;
        }
        receipted_image_release(&image);
        *last = id;
        if (++n == STAGE_RECEIPTS_REVIEWED) {
            return false;
        }
    }
    return true;
}

uint64_t stage_receipts_review_due(struct catalog_txn *txn, uint64_t now_ms)
{
    uint64_t due_ms = UINT64_MAX;
    struct hold hold;

    HOLD_FOR_EACH (hold, txn, now_ms) {
        if (hold.blocks_pull && hold.until_ms != 0 && hold.until_ms < due_ms) {
            due_ms = hold.until_ms;
        }
    }
    return due_ms;
}
