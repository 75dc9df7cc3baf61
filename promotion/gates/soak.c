#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/duration.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/record/attachment.h"
#include "promotion/record/promotion.h"
#include "promotion/releases/presence.h"
#include "promotion/releases/withdrawals.h"
#include "store/catalog/changes.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <string.h>

/* "soak": the time that the image has been in its stage without a break. If the target has several
 * sources, the shortest of its times in them counts. */

struct soak_settings {
    uint64_t min_ms;
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    static const char *const bases[] = {"current-continuous", NULL};
    struct soak_settings *settings = gate->settings = memory_zero(sizeof *settings);
    size_t basis = 0;
    enum error error =
        document_choice(document->object, document->place, "basis", bases, &basis, why);

    if (error != OK) {
        return error;
    }
    error = gate_duration(document, "min", &settings->min_ms, why);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_INVALID,
                    "%s: min is missing: specify the soak time, such as \"24h\"", document->place);
    }
    return error;
}

/* The start of the image's unbroken time in its stage, taken from the tag that has named it
 * longest. UINT64_MAX: it has no tag. */
static uint64_t tagged_since(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *digest)
{
    uint64_t since_ms = UINT64_MAX;
    struct manifest_record manifest;
    struct tag_record record;
    struct bytes tag;

    if (catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return UINT64_MAX;
    }
    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        /* A replaced image does not count as present because it is attached to another one. */
        if (!attachment_tag_is(tag) && catalog_tag(txn, repository, tag, &record) == OK &&
            digest_equal(&record.digest, digest)) {
            uint64_t tagged_ms = tag_unchanged_since(txn, repository, tag);

            since_ms = tagged_ms < since_ms ? tagged_ms : since_ms;
        }
    }
    return since_ms > manifest.since_ms ? since_ms : manifest.since_ms;
}

/* The same, but an image that never had a tag (promoted by digest alone) counts from its arrival;
 * one that lost its last tag is no longer in the stage. */
static uint64_t residence_since(struct catalog_txn *txn, struct bytes repository,
                                const struct digest *digest)
{
    uint64_t since_ms = tagged_since(txn, repository, digest);
    struct manifest_record manifest;
    struct tag_interval interval;

    if (since_ms != UINT64_MAX || catalog_manifest(txn, repository, digest, &manifest) != OK) {
        return since_ms;
    }
    INTERVAL_FOR_EACH (interval, txn, repository, BYTES_NONE) {
        if (digest_equal(&interval.digest, digest)) {
            return UINT64_MAX;
        }
    }
    return manifest.since_ms;
}

/* Rollbacks and syncs do not come from a source. */
static bool comes_from_source(const struct promotion *promotion)
{
    return !promotion_is(promotion, KIND_ROLLBACK) && !promotion_is(promotion, KIND_SYNC);
}

/* A withdrawal breaks the image's time in the repository, which *since_ms begins. Returns false
 * after setting a refusal, if the image is still withdrawn. */
static bool count_from_readmission(const struct gate_input *input, const struct stage *source,
                                   const struct promotion_item *item, struct bytes repository,
                                   uint64_t *since_ms, struct gate_outcome *out)
{
    struct withdrawal withdrawal;

    if (replays_below(input->txn, LEVEL_9) || !comes_from_source(input->promotion)) {
        return true;
    }
    withdrawal = withdrawal_find(input->txn, repository, &item->root);
    if (withdrawal.state == WITHDRAWAL_LIFTED && withdrawal.time_ms > *since_ms) {
        *since_ms = withdrawal.time_ms;
    }
    if (!withdrawal_is_in_force(&withdrawal)) {
        return true;
    }
    gate_refuse(out, GATE_FAIL, "SOAK_NOT_CURRENT");
    out->awaited_repository = change_head(repository);
    gate_say(out, MESSAGE(SAY_SOAK_BROKEN, GATE_IMAGE(item), &item->root,
                          MESSAGE(presence_describe(presence_of_withdrawal(&withdrawal)),
                                  source->name)));
    presence_advise(input->txn, presence_of_withdrawal(&withdrawal), source, out->next,
                    sizeof out->next);
    return false;
}

/* The number of sources after the first. */
static size_t count_further_sources(const struct gate_input *input)
{
    return comes_from_source(input->promotion) ? input->stage->n_also_from : 0;
}

/* The start of the item's time in a further source. If it has not arrived there, the gate waits,
 * and the result is UINT64_MAX. The text names only the item's own repository, because readers of
 * the promotion may lack permission for the other one. */
static uint64_t further_source_since(const struct gate_input *input, const struct stage *source,
                                     const struct promotion_item *item, struct gate_outcome *out)
{
    uint64_t since = UINT64_MAX;
    struct buffer name;
    struct reason why;

    buffer_init(&name, NAME_MAX_SIZE);
    if (repository_pattern_map(&input->stage->repos, &source->repos, item->target, &name, &why) ==
        OK) {
        since = tagged_since(input->txn, buffer_view(&name), &item->root);
    }
    if (since != UINT64_MAX) {
        since = catalog_in_stage_since(input->txn, buffer_view(&name), since);
        if (!count_from_readmission(input, source, item, buffer_view(&name), &since, out)) {
            since = UINT64_MAX;
        }
    } else {
        gate_refuse(out, GATE_PENDING, "SOAK_TOO_SHORT");
        out->awaited_repository = change_head(buffer_view(&name));
        gate_say(out, MESSAGE(SAY_SOAK_NOT_BEGUN, GATE_IMAGE(item), source->name));
        presence_advise(input->txn, PRESENCE_NO_TAG, source, out->next, sizeof out->next);
    }
    buffer_release(&name);
    return since;
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct soak_settings *settings = input->gate->settings;
    const struct promotion *promotion = input->promotion;
    const struct promotion_item *youngest = NULL;
    struct bytes stage = promotion->from;
    uint64_t newest = 0, age;
    size_t i;

    for (i = 0; i < promotion->n_items; i++) {
        const struct promotion_item *item = &promotion->items[i];
        uint64_t since = residence_since(input->txn, item->source, &item->root);

        if (since == UINT64_MAX) {
            gate_fail(out, "SOAK_NOT_CURRENT",
                      MESSAGE(SAY_SOAK_UNTAGGED, item->source, &item->root, promotion->from),
                      MESSAGE(FIX_SOAK_UNTAGGED, promotion->from));
            gate_is_about(out, promotion, item);
            return;
        }
        since = catalog_in_stage_since(input->txn, item->source, since);
        if (!count_from_readmission(input, input->stage->from, item, item->source, &since, out)) {
            return;
        }
        if (youngest == NULL || since > newest) {
            newest = since;
            youngest = item;
        }
    }
    for (size_t k = 0; k < count_further_sources(input); k++) {
        const struct stage *source = input->stage->also_from[k];

        for (i = 0; i < promotion->n_items; i++) {
            uint64_t since = further_source_since(input, source, &promotion->items[i], out);

            if (since == UINT64_MAX) {
                return;
            }
            if (since > newest) {
                newest = since;
                youngest = &promotion->items[i];
                stage = bytes_of_string(source->name);
            }
        }
    }
    CHECK(youngest != NULL);
    gate_is_about(out, promotion, youngest);
    age = stamp_age(input->txn, newest, input->now_ms);
    gate_say(out, MESSAGE(SAY_SOAKED, GATE_IMAGE(youngest), stage, age, settings->min_ms));
    if (age < settings->min_ms) {
        gate_refuse(out, GATE_PENDING, "SOAK_TOO_SHORT");
        out->ready_ms = stamp_time(input->txn, newest) + settings->min_ms;
        gate_advise(out, MESSAGE(FIX_WAIT, settings->min_ms - age));
    }
}

static void sum_up(const struct gate_input *input, json_t *view)
{
    const struct soak_settings *settings = input->gate->settings;
    const char *known = json_string_value(json_object_get(view, "code"));
    char wanted[DURATION_TEXT_MAX];

    duration_format(settings->min_ms, wanted);
    json_object_set_new(view, "want", json_string(wanted));
    if (known != NULL && strcmp(known, "SOAK_TOO_SHORT") == 0) {
        struct bytes stage = count_further_sources(input) > 0 ? BYTES_LITERAL("all previous stages")
                                                              : input->promotion->from;

        json_object_set_new(view, "short",
                            json_sprintf("not yet %s in " BYTES_FMT, wanted, BYTES_ARG(stage)));
    }
}

static const char *const members[] = {"min", "basis", NULL};

const struct gate_kind gate_kind_soak = {.name = "soak",
                                         .members = members,
                                         .is_about_newness = true,
                                         .judges_each_image = true,
                                         .parse = parse,
                                         .decide = decide,
                                         .sum_up = sum_up};
