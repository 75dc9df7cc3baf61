#include "promotion/receipts/stage_receipt_command.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "promotion/receipts/stage_receipts.h"
#include "promotion/record/apply.h"
#include "promotion/record/attachment.h"
#include "promotion/record/receipted.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/command.h"
#include "store/catalog/content/content.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"

/* stage.receipt has two bodies: [[image, ...]] settles, and
 * [image, subject, piece, piece, piece, media type, artifact type, annotations, references] stores.
 * A piece is [digest, size, [holder, ...], as of]. Once the signing key has been rotated, the
 * second body has one more field: the stamp of the rotation that brought the key which signed. */

constexpr int SETTLE_FIELDS = 1;
constexpr int STORE_FIELDS = 9;
constexpr unsigned TYPE_MAX = 255;
constexpr unsigned FACTS_MAX = 4096;
#define ACTOR BYTES_LITERAL("caisson")

/* --- settling --------------------------------------------------------------------------------- */

void command_stage_receipts_settle(struct buffer *out, const struct command_id *id,
                                   const struct stage_receipts_work *work)
{
    command_begin(out, COMMAND_STAGE_RECEIPT, id, ACTOR);
    pack_array(out, SETTLE_FIELDS);
    pack_array(out, work->n_unsettled);
    for (size_t i = 0; i < work->n_unsettled; i++) {
        pack_digest(out, &work->unsettled[i]);
    }
}

static void apply_settle(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    size_t n = unpack_array(body);

    for (size_t i = 0; i < n && i < STAGE_RECEIPTS_STEP + STAGE_RECEIPTS_REVIEWED; i++) {
        struct digest id;

        unpack_digest(body, &id);
        if (unpack_status(body) == OK && id.algorithm != 0) {
            stage_receipts_settle(context, &id);
        }
    }
    if (body_check(body, outcome)) {
        stage_receipts_search(context);
    }
}

/* --- storing ---------------------------------------------------------------------------------- */

void command_stage_receipt_store(struct buffer *out, const struct command_id *id,
                                 const struct stage_receipt_wanted *wanted,
                                 const struct made_manifest pieces[RECEIPT_PIECES])
{
    const struct manifest_record *facts = &pieces[RECEIPT_MANIFEST].facts;

    command_begin(out, COMMAND_STAGE_RECEIPT, id, ACTOR);
    pack_array(out, STORE_FIELDS + (wanted->rotated_ms > 0));
    pack_digest(out, &wanted->image);
    pack_digest(out, &wanted->subject);
    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        pack_array(out, 4);
        pack_digest(out, &pieces[i].digest);
        pack_uint(out, pieces[i].facts.size);
        holders_pack(out, pieces[i].holders, pieces[i].n_holders);
        pack_uint(out, pieces[i].as_of_ms);
    }
    pack_string(out, facts->media_type);
    pack_string(out, facts->artifact_type);
    pack_string(out, facts->annotations);
    pack_bin(out, facts->references);
    if (wanted->rotated_ms > 0) {
        pack_uint(out, wanted->rotated_ms);
    }
}

/* False: a digest is missing. */
static bool pieces_unpack(struct unpacker *in, struct made_manifest pieces[RECEIPT_PIECES])
{
    struct manifest_record *facts = &pieces[RECEIPT_MANIFEST].facts;
    bool has_digests = true;

    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        unpack_array_of(in, 4);
        unpack_digest(in, &pieces[i].digest);
        pieces[i].facts.size = unpack_uint(in);
        pieces[i].n_holders = holders_unpack(in, pieces[i].holders);
        pieces[i].as_of_ms = unpack_uint(in);
        has_digests = has_digests && pieces[i].digest.algorithm != 0;
    }
    facts->media_type = unpack_string(in, TYPE_MAX);
    facts->artifact_type = unpack_string(in, TYPE_MAX);
    facts->annotations = unpack_string(in, FACTS_MAX);
    facts->references = unpack_bin(in, FACTS_MAX);
    return has_digests;
}

/* False: the outcome has failed. */
static bool store(const struct command_context *context, struct bytes repository,
                  const struct digest *subject, const struct made_manifest pieces[RECEIPT_PIECES],
                  struct outcome *outcome)
{
    char tag[ATTACHMENT_TAG_SIZE];
    struct tag_record old;
    bool replaces;

    for (size_t i = 0; i < RECEIPT_PIECES; i++) {
        const struct made_manifest *piece = &pieces[i];
        const struct claim claim = {piece->holders, piece->n_holders, piece->as_of_ms, BYTES_NONE};

        if (!claim_check(context->txn, &piece->digest, piece->as_of_ms, outcome) ||
            !write_quorum_check(context->txn, repository, &piece->digest, &claim, outcome)) {
            return false;
        }
        if (i != RECEIPT_MANIFEST) {
            blob_register(context->txn, &piece->digest, piece->facts.size,
                          placement_slot_of_digest(&piece->digest), &claim, context->stamp_ms);
            catalog_force_link(context->txn, repository, &piece->digest, context->stamp_ms);
        }
    }
    if (!catalog_force_put(context, repository, &pieces[RECEIPT_MANIFEST], outcome)) {
        return false;
    }
    attachment_tag(subject, ATTACHMENT_TAG_ATT, tag);
    replaces = catalog_tag(context->txn, repository, bytes_of_string(tag), &old) == OK;
    tag_set(context, repository, bytes_of_string(tag), &pieces[RECEIPT_MANIFEST].digest);
    /* No quarantine would withdraw a receipt that has lost its tag. */
    if (replaces && catalog_count_tags(context->txn, repository, &old.digest, 1) == 0) {
        manifest_remove(context->txn, repository, &old.digest);
    }
    return true;
}

static void apply_store(const struct command_context *context, struct unpacker *body,
                        bool names_key, struct outcome *outcome)
{
    struct made_manifest pieces[RECEIPT_PIECES] = {{.n_holders = 0}};
    struct receipted_image image;
    struct digest id, subject;
    uint64_t rotated_ms;
    bool has_digests;

    unpack_digest(body, &id);
    unpack_digest(body, &subject);
    has_digests = pieces_unpack(body, pieces);
    rotated_ms = names_key ? unpack_uint(body) : 0;
    if (!has_digests || unpack_end(body) != OK || id.algorithm == 0) {
        (void)outcome_fail(outcome, ERROR_INVALID, "stage.receipt: malformed command");
        return;
    }
    if (!receipted_image_load(context->txn, &id, &image)) {
        return;
    }
    if (rotated_ms != signing_key_rotated(context->txn) ||
        !stage_receipt_is_wanted(context, &image, &subject) ||
        store(context, image.receipts, &subject, pieces, outcome)) {
        stage_receipts_settle(context, &id);
    }
    receipted_image_release(&image);
}

void apply_stage_receipt(const struct command_context *context, struct unpacker *body,
                         struct outcome *outcome)
{
    size_t n = unpack_array(body);

    if (n == SETTLE_FIELDS) {
        apply_settle(context, body, outcome);
    } else if (n == STORE_FIELDS ||
               (n == STORE_FIELDS + 1 && !replays_below(context->txn, LEVEL_9))) {
        apply_store(context, body, n > STORE_FIELDS, outcome);
    } else {
        (void)outcome_fail(outcome, ERROR_INVALID, "stage.receipt: malformed command");
    }
}
