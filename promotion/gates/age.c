#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/repository_record.h"
#include "store/catalog/stamps.h"

/* "age": the time since the image was pushed or promoted into the stage that it comes from: at most
 * maxAge (an old build misses fixes), at least minAge (a time to cool down). In log time: pushing
 * an existing image again does not make it younger. If its repository came into the stage later,
 * only minAge counts from then, so that a renaming never helps an image to pass. */

struct age_settings {
    uint64_t min_ms, max_ms; /* 0: any. */
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct age_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = gate_duration(document, "minAge", &settings->min_ms, why);

    if (error == OK || error == ERROR_NOT_FOUND) {
        error = gate_duration(document, "maxAge", &settings->max_ms, why);
    }
    if (error != OK && error != ERROR_NOT_FOUND) {
        return error;
    }
    if (settings->min_ms == 0 && settings->max_ms == 0) {
        return fail(why, ERROR_INVALID, "%s sets no limit: specify %s or %s", document->place,
                    field_name("minAge"), field_name("maxAge"));
    }
    if (settings->max_ms > 0 && settings->min_ms >= settings->max_ms) {
        return fail(why, ERROR_INVALID, "%s can never pass: %s is not less than %s",
                    document->place, field_name("minAge"), field_name("maxAge"));
    }
    return OK;
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct age_settings *settings = input->gate->settings;
    uint64_t oldest = 0;
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result != GATE_FAIL; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct manifest_record manifest;
        uint64_t age, since, stayed;

        if (catalog_manifest(input->txn, item->source, &item->root, &manifest) != OK) {
            gate_fail(out, "IMAGE_INCOMPLETE", MESSAGE(SAY_IMAGE_GONE, GATE_IMAGE(item)),
                      MESSAGE(FIX_PUSH_AGAIN));
            gate_is_about(out, input->promotion, item);
            return;
        }
        age = stamp_age(input->txn, manifest.since_ms, input->now_ms);
        since = stamp_time(input->txn,
                           catalog_in_stage_since(input->txn, item->source, manifest.since_ms));
        stayed = input->now_ms > since ? input->now_ms - since : 0;
        oldest = age > oldest ? age : oldest;
        if (settings->max_ms > 0 && age > settings->max_ms) {
            gate_fail(out, "IMAGE_TOO_OLD",
                      MESSAGE(SAY_TOO_OLD, GATE_IMAGE(item), age, settings->max_ms),
                      MESSAGE(FIX_TOO_OLD));
            gate_is_about(out, input->promotion, item);
        } else if (stayed < settings->min_ms && since + settings->min_ms > out->ready_ms) {
            gate_wait(out, "IMAGE_TOO_YOUNG",
                      MESSAGE(SAY_TOO_YOUNG, GATE_IMAGE(item), stayed, settings->min_ms),
                      MESSAGE(FIX_WAIT, settings->min_ms - stayed));
            out->ready_ms = since + settings->min_ms;
            gate_is_about(out, input->promotion, item);
        }
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_OLDEST, oldest));
    }
}

static const char *const members[] = {"minAge", "maxAge", NULL};

const struct gate_kind gate_kind_age = {.name = "age",
                                        .members = members,
                                        .is_about_newness = true,
                                        .judges_each_image = true,
                                        .parse = parse,
                                        .decide = decide};
