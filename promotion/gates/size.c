#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/byte_size.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/replay.h"

/* "size": no image or layer is too large, and no image has grown too much compared with the one
 * that the target's tag names now. An index is as large as its largest image, since a client pulls
 * only one. */

struct size_settings {
    uint64_t max_image, max_layer; /* Bytes; 0: any. */
    uint64_t max_growth;           /* Percent; UINT64_MAX: any. */
};

/* Bare numbers and spaces are known from LEVEL_7 on. */
static enum error parse_size(const struct gate_document *document, const char *key, uint64_t *size,
                             struct reason *why)
{
    const uint64_t most = (uint64_t)1 << 53;
    bool is_first = document->level < LEVEL_7;
    const char *text = NULL;
    enum error error;

    if (!is_first && json_is_integer(json_object_get(document->object, key))) {
        return document_number(document->object, document->place, key, 0, most, size, why);
    }
    error = document_string(document->object, document->place, key, &text, why);
    if (error == OK && text != NULL) {
        error = is_first ? byte_size_parse_first_forms(bytes_of_string(text), most, size, why)
                         : byte_size_parse(bytes_of_string(text), most, size, why);
        if (error != OK) {
            reason_prefix(why, "%s: %s", document->place, field_name(key));
        }
    }
    return error;
}

/* Parse "20%". */
static enum error parse_growth(const struct gate_document *document, uint64_t *percent,
                               struct reason *why)
{
    const char *text = NULL;
    enum error error =
        document_string(document->object, document->place, "maxGrowthVsCurrent", &text, why);
    size_t size = text != NULL ? strlen(text) : 0;

    if (error != OK || text == NULL) {
        return error;
    }
    if (text[size - 1] != '%' || bytes_to_uint(bytes_of(text, size - 1), percent) != OK ||
        *percent > 100000) {
        return fail(why, ERROR_INVALID, "%s: %s must be a percentage such as \"20%%\"",
                    document->place, field_name("maxGrowthVsCurrent"));
    }
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct size_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = parse_size(document, "maxImage", &settings->max_image, why);

    settings->max_growth = UINT64_MAX;
    if (error == OK) {
        error = parse_size(document, "maxLayer", &settings->max_layer, why);
    }
    if (error == OK) {
        error = parse_growth(document, &settings->max_growth, why);
    }
    if (error == OK && settings->max_image == 0 && settings->max_layer == 0 &&
        settings->max_growth == UINT64_MAX) {
        return fail(why, ERROR_INVALID, "%s sets no limit: specify %s, %s or %s", document->place,
                    field_name("maxImage"), field_name("maxLayer"),
                    field_name("maxGrowthVsCurrent"));
    }
    return error;
}

struct largest {
    uint64_t image, layer;
};

static void measure(void *data, const struct image_manifest *manifest)
{
    struct largest *largest = data;

    if (!manifest->is_index && manifest->bytes > largest->image) {
        largest->image = manifest->bytes;
    }
    if (manifest->layer_bytes > largest->layer) {
        largest->layer = manifest->layer_bytes;
    }
}

static void refuse(const struct promotion_item *item, const char *code, enum message_code text,
                   uint64_t size, uint64_t max, struct gate_outcome *out)
{
    gate_fail(out, code, MESSAGE(text, GATE_IMAGE(item), size, max), MESSAGE(FIX_TOO_LARGE));
}

/* Compare with the image that each tag names now. */
static void check_growth(const struct gate_input *input, const struct promotion_item *item,
                         uint64_t size, struct gate_outcome *out)
{
    const struct size_settings *settings = input->gate->settings;
    size_t i;

    for (i = 0; i < item->n_tags && out->result == GATE_PASS; i++) {
        struct largest current = {};

        if (item->tags[i].expect.algorithm == 0) {
            continue;
        }
        /* A partial walk gives a lower bound, which makes the comparison stricter. */
        if (!image_walk(input->txn, item->target, &item->tags[i].expect, measure, &current) &&
            replays_below(input->txn, LEVEL_8)) {
            continue;
        }
        if (size > current.image &&
            (size - current.image) * 100 > current.image * settings->max_growth) {
            refuse(item, "IMAGE_GREW", SAY_IMAGE_TOO_LARGE, size,
                   current.image + current.image * settings->max_growth / 100, out);
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    const struct size_settings *settings = input->gate->settings;
    struct largest all = {};
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct largest largest = {};

        if (!image_walk(input->txn, item->source, &item->root, measure, &largest)) {
            gate_fail(out, "IMAGE_INCOMPLETE", MESSAGE(SAY_PART_MISSING, GATE_IMAGE(item)),
                      MESSAGE(FIX_PUSH_AGAIN));
        } else if (settings->max_image > 0 && largest.image > settings->max_image) {
            refuse(item, "IMAGE_TOO_LARGE", SAY_IMAGE_TOO_LARGE, largest.image, settings->max_image,
                   out);
        } else if (settings->max_layer > 0 && largest.layer > settings->max_layer) {
            refuse(item, "LAYER_TOO_LARGE", SAY_LAYER_TOO_LARGE, largest.layer, settings->max_layer,
                   out);
        } else if (settings->max_growth != UINT64_MAX) {
            check_growth(input, item, largest.image, out);
        }
        all.image = largest.image > all.image ? largest.image : all.image;
        all.layer = largest.layer > all.layer ? largest.layer : all.layer;
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_SIZES, all.image, all.layer));
    }
}

static const char *const members[] = {"maxImage", "maxLayer", "maxGrowthVsCurrent", NULL};

const struct gate_kind gate_kind_size = {.name = "size",
                                         .members = members,
                                         .judges_each_image = true,
                                         .parse = parse,
                                         .decide = decide};
