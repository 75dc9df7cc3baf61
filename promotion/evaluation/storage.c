#include "promotion/evaluation/storage.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "promotion/evaluation/evaluate.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/scan_evidence.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/closure.h"
#include "promotion/record/kept_scans.h"
#include "promotion/record/promotion.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/bucket_record.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/newcomers.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"

#include <string.h>

/* --- what a target needs ---------------------------------------------------------------------- */

/* Numbers of copies on disks, for the content of one image. */
struct target_rule {
    const struct promotion_item *item;
    bool has_bucket, is_sync;
    unsigned without_object, with_object; /* Needed before the commit. */
    unsigned reserved;                    /* Asked for by a reservation. */
};

/* One digest of an image. */
struct need {
    struct blob_record blob; /* Zero if there is no record. */
    bool is_in_bucket;
    size_t copies, wanted;
};

static unsigned larger(unsigned a, unsigned b)
{
    return a > b ? a : b;
}

static struct target_rule rule_of(struct catalog_txn *txn, const struct promotion *promotion,
                                  const struct promotion_item *item)
{
    unsigned members = (unsigned)catalog_established_members(txn), quorum;
    struct target_rule rule = {.item = item,
                               .has_bucket = catalog_has_bucket(txn),
                               .is_sync = promotion_is(promotion, KIND_SYNC),
                               .without_object = members < 2 ? members : 2};
    struct replication_setting setting;
    struct placement placement;

    catalog_setting(txn, item->target, &setting);
    if (rule.has_bucket && !replays_below(txn, LEVEL_8)) {
        catalog_placement(txn, &placement);
        quorum = catalog_write_quorum(txn, &setting);
        rule.without_object = larger(rule.without_object, quorum);
        /* A witness fetches nothing, so a second copy would wait for a server that is down. */
        rule.with_object = setting.store == STORE_BUCKET && placement.n_witnesses > 0 ? 1 : quorum;
    }
    /* Enough members fetch it even if as many are down as the cluster tolerates. */
    rule.reserved = larger(setting.copies, rule.without_object + (larger(members, 1) - 1) / 2);
    rule.reserved = rule.reserved < COPIES_MAX ? rule.reserved : COPIES_MAX;
    return rule;
}

static struct need need_of(struct catalog_txn *txn, const struct target_rule *rule,
                           const struct digest *digest)
{
    struct need need = {.wanted = rule->without_object};

    if (catalog_blob(txn, digest, &need.blob) != OK) {
        return need;
    }
    need.copies = catalog_durable_copies(txn, &need.blob);
    need.is_in_bucket = rule->has_bucket && need.blob.has_object;
    if (need.is_in_bucket && replays_below(txn, LEVEL_8)) {
        need.copies += 2;
    } else if (need.is_in_bucket) {
        /* A sync moves no tag, so what the target already has may stay where it is. */
        bool is_there = rule->is_sync && catalog_link(txn, rule->item->target, digest) == OK;

        need.wanted = is_there ? 0 : rule->with_object;
    }
    return need;
}

/* --- the check -------------------------------------------------------------------------------- */

/* Digests that lack copies, and the last of them. */
struct lack {
    size_t n, wanted;
    uint64_t bytes;
    char digest[DIGEST_TEXT_MAX];
    struct bytes source;
};

struct tally {
    size_t n, n_objects, fewest, least_wanted;
    struct lack lost, in_bucket, on_disks;
};

static void tally_item(struct catalog_txn *txn, const struct target_rule *rule, struct tally *tally)
{
    const struct closure *closure = &rule->item->closure;
    bool is_verified = !replays_below(txn, LEVEL_8);

    for (size_t i = 0; i < closure->n; i++) {
        struct need need = need_of(txn, rule, &closure->entries[i].digest);
        struct lack *lack = &tally->on_disks;

        tally->n++;
        tally->n_objects += need.is_in_bucket && (!is_verified || need.wanted == 0);
        tally->fewest = need.copies < tally->fewest ? need.copies : tally->fewest;
        if (need.wanted < tally->least_wanted && (need.wanted > 0 || !need.is_in_bucket)) {
            tally->least_wanted = need.wanted;
        }
        if (need.copies >= need.wanted) {
            continue;
        }
        if (is_verified && need.is_in_bucket) {
            lack = &tally->in_bucket;
        } else if (is_verified && need.copies == 0 &&
                   catalog_site_copies(txn, &need.blob, true, NULL) == 0) {
            lack = &tally->lost;
        }
        lack->n++;
        lack->wanted = need.wanted;
        lack->bytes += need.blob.size;
        lack->source = rule->item->source;
        digest_format(&closure->entries[i].digest, lack->digest);
    }
}

static void refuse_lost(const struct tally *tally, struct gate_outcome *out)
{
    gate_fail(
        out, "BLOB_LOST",
        MESSAGE(SAY_COPIES_LOST, tally->lost.n, tally->n, tally->lost.digest, tally->lost.source),
        MESSAGE(FIX_COPIES_LOST));
}

static void wait_for_fetch(struct catalog_txn *txn, const struct promotion *promotion,
                           const struct tally *tally, struct gate_outcome *out)
{
    const struct lack *lack = &tally->in_bucket;
    bool has_begun = promotion->id.size > 0 && catalog_has_reservations(txn, promotion->id);

    gate_wait(out, STORAGE_CODE_FETCHING,
              MESSAGE(has_begun ? SAY_FETCHING : SAY_TO_BE_FETCHED, lack->n, tally->n, lack->bytes,
                      lack->wanted, lack->digest, lack->source),
              MESSAGE(has_begun ? FIX_FETCHING : FIX_TO_BE_FETCHED));
    if (bytes_equal_string(promotion->code, STORAGE_CODE_DELAYED)) {
        gate_say_more(out, MESSAGE(SAY_QUOTE, promotion->text));
        gate_advise(out, MESSAGE(FIX_BUCKET_DELAYS));
    }
}

void storage_check(struct catalog_txn *txn, const struct promotion *promotion,
                   struct gate_outcome *out)
{
    struct tally tally = {.fewest = SIZE_MAX, .least_wanted = SIZE_MAX};

    for (size_t i = 0; i < promotion->n_items; i++) {
        struct target_rule rule = rule_of(txn, promotion, &promotion->items[i]);

        tally_item(txn, &rule, &tally);
    }
    if (promotion->n_items == 0) {
        gate_say(out, MESSAGE(SAY_NO_IMAGE_ENTERS));
    } else if (tally.lost.n > 0) {
        refuse_lost(&tally, out);
    } else if (tally.in_bucket.n > 0) {
        wait_for_fetch(txn, promotion, &tally, out);
    } else if (tally.on_disks.n > 0) {
        gate_wait(out, "REPLICAS_MISSING",
                  MESSAGE(SAY_COPIES_MISSING, tally.on_disks.n, tally.n, tally.on_disks.wanted,
                          tally.on_disks.digest),
                  MESSAGE(FIX_COPIES_MISSING));
    } else if (tally.n_objects > 0) {
        gate_say(out, MESSAGE(SAY_STORED_WITH_BUCKET, tally.n, tally.least_wanted));
    } else {
        gate_say(out, MESSAGE(SAY_STORED, tally.n, tally.fewest, tally.least_wanted));
    }
}

json_t *storage_kept_findings(struct catalog_txn *txn, const struct promotion *promotion,
                              uint64_t now_ms)
{
    struct pipeline *pipeline = NULL;
    json_t *entries = NULL, *found;
    struct reason why;

    if (policy_load(txn, promotion->pipeline, &pipeline, &why) == OK) {
        const struct stage *stage = pipeline_stage(pipeline, promotion->to);

        entries = stage != NULL ? scan_evidence_of(txn, stage, promotion, now_ms) : NULL;
        pipeline_release(pipeline);
    }
    found = kept_scans_findings(entries);
    json_decref(entries);
    return found;
}

bool storage_code_is_note(struct bytes code)
{
    return bytes_equal_string(code, STORAGE_CODE_UNCONFIRMED) ||
           bytes_equal_string(code, STORAGE_CODE_DELAYED);
}

/* The first outcome of that name is this check's; a gate of the same type comes later. */
static void wait_for_confirmation(const struct promotion *promotion, struct evaluation *evaluation)
{
    struct gate_outcome *out = evaluation->gates;

    while (strcmp(out->type, "replicated") != 0) {
        out++;
    }
    gate_wait(out, STORAGE_CODE_UNCONFIRMED, MESSAGE(SAY_QUOTE, promotion->text),
              MESSAGE(FIX_UNCONFIRMED));
    evaluation->result = EVALUATION_WAITING;
    evaluation->code = out->code;
    evaluation->is_unconfirmed = true;
}

/* --- reservations ----------------------------------------------------------------------------- */

/* May some content leave the disks, or does it lack copies that no repair would make?
 * storage_reserve() makes this false. */
static bool lacks_reservation(struct catalog_txn *txn, const struct promotion *promotion)
{
    struct replication_setting cluster;

    catalog_setting(txn, BYTES_NONE, &cluster);
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct target_rule rule = rule_of(txn, promotion, &promotion->items[i]);
        const struct closure *closure = &rule.item->closure;

        for (size_t k = 0; k < closure->n; k++) {
            const struct digest *digest = &closure->entries[k].digest;
            struct need need = need_of(txn, &rule, digest);
            bool is_short = need.copies < need.wanted;
            bool may_leave = rule.has_bucket && need.blob.store != STORE_DISK;
            /* Cached content belongs on few nodes, and one of them may lack the room. */
            bool may_stay_short = is_short && need.blob.is_replaceable &&
                                  !replays_below(txn, LEVEL_11);

            if (((may_leave || may_stay_short) &&
                 !catalog_is_reserved(txn, promotion->id, digest)) ||
                (rule.has_bucket && is_short &&
                 blob_copies(&need.blob, cluster.copies) < need.wanted)) {
                return true;
            }
        }
    }
    return false;
}

void storage_conclude(struct catalog_txn *txn, const struct promotion *promotion,
                      struct evaluation *evaluation)
{
    bool for_layers = false, for_others = false, has_reservations;

    if (evaluation->result == EVALUATION_READY &&
        bytes_equal_string(promotion->code, STORAGE_CODE_UNCONFIRMED)) {
        wait_for_confirmation(promotion, evaluation);
        return;
    }
    if (catalog_level(txn) < (catalog_has_bucket(txn) ? LEVEL_8 : LEVEL_11)) {
        return;
    }
    has_reservations = catalog_has_reservations(txn, promotion->id);
    if (evaluation->result == EVALUATION_BLOCKED && has_reservations) {
        evaluation->reservation = RESERVATION_END;
    }
    if (evaluation->result != EVALUATION_WAITING && evaluation->result != EVALUATION_APPROVAL) {
        return;
    }
    for (size_t i = 0; i < evaluation->n_gates; i++) {
        const struct gate_outcome *gate = &evaluation->gates[i];
        bool is_fetch = strcmp(gate->code, STORAGE_CODE_FETCHING) == 0;

        if (gate->result == GATE_PENDING) {
            for_layers |= is_fetch;
            /* The gate "replicated" may want more copies of what was fetched. */
            for_others |= !is_fetch && strcmp(gate->code, "REPLICAS_MISSING") != 0;
        }
    }
    if (lacks_reservation(txn, promotion)) {
        evaluation->reservation = RESERVATION_MAKE;
    }
    evaluation->is_fetching = catalog_has_bucket(txn) && !for_others &&
                              (for_layers || has_reservations);
    evaluation->awaits_bucket = for_layers && evaluation->reservation == RESERVATION_KEEP;
}

void storage_reserve(struct catalog_txn *txn, const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct target_rule rule = rule_of(txn, promotion, &promotion->items[i]);
        const struct closure *closure = &rule.item->closure;

        for (size_t k = 0; k < closure->n; k++) {
            const struct digest *digest = &closure->entries[k].digest;
            struct need need = need_of(txn, &rule, digest);

            /* Also what only another promotion or repository keeps on the disks now. */
            if (need.copies < need.wanted || need.blob.store != STORE_DISK) {
                copies_reserve(txn, promotion->id, digest, rule.reserved);
            }
        }
    }
}
