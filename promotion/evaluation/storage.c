#include "promotion/evaluation/storage.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/text/byte_size.h"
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

#include <stdio.h>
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
    gate_refuse(out, GATE_FAIL, "BLOB_LOST");
    snprintf(out->text, sizeof out->text,
             "%zu of %zu digests cannot be pulled, because no readable copy is left: %.19s "
             "of " BYTES_FMT,
             tally->lost.n, tally->n, tally->lost.digest, BYTES_ARG(tally->lost.source));
    snprintf(out->next, sizeof out->next,
             "push the image again, or send what is lost from a backup: caisson backup repair "
             "PLACE");
}

static void wait_for_fetch(struct catalog_txn *txn, const struct promotion *promotion,
                           const struct tally *tally, struct gate_outcome *out)
{
    const struct lack *lack = &tally->in_bucket;
    bool has_begun = promotion->id.size > 0 && catalog_has_reservations(txn, promotion->id);
    char size[BYTE_SIZE_TEXT_MAX];

    byte_size_format(lack->bytes, size);
    gate_refuse(out, GATE_PENDING, STORAGE_CODE_FETCHING);
    snprintf(out->text, sizeof out->text,
             "%zu of %zu digests (%s) %s from the bucket to %zu %s: %.19s of " BYTES_FMT, lack->n,
             tally->n, size, has_begun ? "are being fetched" : "must first be fetched",
             lack->wanted, lack->wanted == 1 ? "node" : "nodes", lack->digest,
             BYTES_ARG(lack->source));
    if (bytes_equal_string(promotion->code, STORAGE_CODE_DELAYED)) {
        size_t used = strlen(out->text);

        snprintf(out->text + used, sizeof out->text - used, "; " BYTES_FMT,
                 BYTES_ARG(promotion->text));
        snprintf(out->next, sizeof out->next,
                 "it continues by itself when the bucket delivers them; see `caisson bucket show`");
        return;
    }
    snprintf(out->next, sizeof out->next, "%s",
             has_begun ? "it continues by itself once the nodes have them; if that takes long, see "
                         "`caisson cluster status`"
                       : "the nodes fetch them while the promotion is open and no gate fails");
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
        snprintf(out->text, sizeof out->text, "no image enters the stage");
    } else if (tally.lost.n > 0) {
        refuse_lost(&tally, out);
    } else if (tally.in_bucket.n > 0) {
        wait_for_fetch(txn, promotion, &tally, out);
    } else if (tally.on_disks.n > 0) {
        gate_refuse(out, GATE_PENDING, "REPLICAS_MISSING");
        snprintf(out->text, sizeof out->text,
                 "%zu of %zu digests are on fewer than %zu nodes: %.19s", tally.on_disks.n, tally.n,
                 tally.on_disks.wanted, tally.on_disks.digest);
        snprintf(
            out->next, sizeof out->next,
            "it is copied by itself as soon as enough nodes are up; see `caisson cluster status`");
    } else if (tally.n_objects > 0) {
        snprintf(out->text, sizeof out->text,
                 "%zu digests, each in the bucket or on %zu %s or more", tally.n,
                 tally.least_wanted,
                 gate_words(txn, promotion, tally.least_wanted, "node", "nodes"));
    } else {
        snprintf(out->text, sizeof out->text, "%zu %s on %zu %s or more (wanted: %zu)", tally.n,
                 gate_words(txn, promotion, tally.n, "digest,", "digests, each"), tally.fewest,
                 gate_words(txn, promotion, tally.fewest, "node", "nodes"), tally.least_wanted);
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
    gate_refuse(out, GATE_PENDING, STORAGE_CODE_UNCONFIRMED);
    snprintf(out->text, sizeof out->text, BYTES_FMT, BYTES_ARG(promotion->text));
    snprintf(out->next, sizeof out->next,
             "it continues by itself once a node that has the blob can read it; see `caisson "
             "cluster status`");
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
