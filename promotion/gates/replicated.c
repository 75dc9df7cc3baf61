#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/level.h"

#include <stdio.h>

/* "replicated": all promoted content is on enough current members. Every promotion needs two copies
 * anyway; this gate is for stages that need more, such as a copy on every node before prod. With
 * "verify": "rehash", a copy counts only if its member has read and proved it within
 * "verifiedWithin" (promotion/record/proof.h). */

#define VERIFIED_WITHIN_MS ((uint64_t)7 * 24 * 3600 * 1000)

struct replicated_settings {
    uint64_t nodes;
    uint64_t within_ms; /* 0: no proof needed. */
};

static enum error parse_verify(const struct gate_document *document,
                               struct replicated_settings *settings, struct reason *why)
{
    static const char *const ways[] = {"rehash", NULL};
    size_t way = 1; /* None. */
    uint64_t within_ms = VERIFIED_WITHIN_MS;
    enum error error =
        document_choice(document->object, document->place, "verify", ways, &way, why);

    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "verifiedWithin", &within_ms, why);
    if (error == OK && (way != 0 || within_ms == 0)) {
        return fail(why, ERROR_INVALID,
                    "%s: %s is the maximum age of a proof, and requires \"verify\": \"rehash\"",
                    document->place, field_name("verifiedWithin"));
    }
    settings->within_ms = way == 0 ? within_ms : 0;
    return error == ERROR_NOT_FOUND ? OK : error;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct replicated_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = document_number(document->object, document->place, "nodes", 1, HOLDERS_MAX,
                                       &settings->nodes, why);

    if (error == OK && settings->nodes == 0) {
        return fail(why, ERROR_INVALID,
                    "%s: nodes is missing: specify how many nodes must have a copy, such as 3",
                    document->place);
    }
    return error == OK ? parse_verify(document, settings, why) : error;
}

struct copies_count {
    size_t digests, lacking, unproven;
    size_t cold;                /* Of those that lack copies: in the bucket, and not reserved. */
    const struct digest *first; /* The first blob that lacks copies or their proofs. */
    const struct promotion_item *item; /* The image that it belongs to. */
};

static void count_closure(const struct gate_input *input, const struct promotion_item *item,
                          struct copies_count *count)
{
    const struct replicated_settings *settings = input->gate->settings;
    struct blob_record blob;
    size_t i;

    for (i = 0; i < item->closure.n; i++) {
        const struct digest *digest = &item->closure.entries[i].digest;
        bool is_known = catalog_blob(input->txn, digest, &blob) == OK;
        size_t copies = is_known ? catalog_durable_copies(input->txn, &blob) : 0;
        uint64_t since_ms =
            input->now_ms > settings->within_ms ? input->now_ms - settings->within_ms : 0;
        bool is_unproven = settings->within_ms > 0 &&
                           catalog_proven_copies(input->txn, digest, since_ms) < settings->nodes;

        count->digests++;
        if (count->first == NULL && (copies < settings->nodes || is_unproven)) {
            count->first = digest;
            count->item = item;
        }
        count->lacking += copies < settings->nodes;
        count->cold += is_known && copies < settings->nodes && blob_is_cold(&blob);
        count->unproven += is_unproven;
    }
}

static void refuse_unproven(const struct gate_input *input, const struct copies_count *count,
                            struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    char digest[DIGEST_TEXT_MAX], limit[DURATION_TEXT_MAX];

    digest_format(count->first, digest);
    duration_format(settings->within_ms, limit);
    gate_refuse(out, GATE_PENDING, "REPLICAS_UNPROVEN");
    snprintf(out->text, sizeof out->text,
             "%zu of %zu digests were not proven on %u nodes within the last %s: %.19s",
             count->unproven, count->digests, (unsigned)settings->nodes, limit, digest);
    digest_format(&count->item->root, digest);
    snprintf(out->next, sizeof out->next, "caisson verify-copies --copies %u %.*s@%s",
             (unsigned)settings->nodes, BYTES_ARG(count->item->source), digest);
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct replicated_settings *settings = input->gate->settings;
    struct copies_count count = {0};
    char digest[DIGEST_TEXT_MAX];
    size_t i;

    for (i = 0; i < input->promotion->n_items; i++) {
        count_closure(input, &input->promotion->items[i], &count);
    }
    if (count.lacking == 0 && count.unproven == 0) {
        snprintf(
            out->text, sizeof out->text, "%zu %s on %u %s or more%s", count.digests,
            gate_words(input->txn, input->promotion, count.digests, "digest,", "digests, each"),
            (unsigned)settings->nodes,
            gate_words(input->txn, input->promotion, settings->nodes, "node", "nodes"),
            settings->within_ms > 0 ? ", that proved it" : "");
        return;
    }
    if (count.lacking == 0) {
        refuse_unproven(input, &count, out);
        return;
    }
    digest_format(count.first, digest);
    gate_refuse(out, GATE_PENDING, "REPLICAS_MISSING");
    snprintf(out->text, sizeof out->text, "%zu of %zu digests are on fewer than %u nodes: %.19s",
             count.lacking, count.digests, (unsigned)settings->nodes, digest);
    snprintf(out->next, sizeof out->next, "%s",
             count.cold > 0 && catalog_level(input->txn) < LEVEL_VERIFIED
                 ? "this gate counts disks, not the bucket: give the source `--store "
                   "both` with `caisson replication`"
                 : "they are copied by themselves while that many nodes are up; see "
                   "`caisson cluster status`");
}

static const char *const members[] = {"nodes", "verify", "verifiedWithin", NULL};

const struct gate_kind gate_kind_replicated = {
    .name = "replicated", .members = members, .parse = parse, .decide = decide};
