#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/attachment.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/stamps.h"

#include <stdio.h>
#include <stdlib.h>

/* "base-image": each image starts with all layers of an image that one of "bases" names, or named
 * at most "maxAge" ago. Layers prove the base; an annotation could lie. Bases are repositories of
 * this registry, "base/debian" or with a tag "base/debian:12". */

constexpr int BASES_MAX = 16;
constexpr int LAYERS_MAX = 512;
/* Limits on the revisions that are compared with each image, newest first: of one tag, and of all
 * tags of one base. Histories are kept for ever, and this runs in apply. */
constexpr int TAG_REVISIONS_MAX = 100;
constexpr int BASE_REVISIONS_MAX = 1000;

struct base_settings {
    const json_t *bases;
    uint64_t max_age_ms; /* 0: any age. */
    bool has_max_age;
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct base_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *bases = json_object_get(document->object, "bases");
    char place[320];
    enum error error;
    size_t i;

    snprintf(place, sizeof place, "%s: bases", document->place);
    error = document_names(bases, place, "repositories", why);
    if (error == OK && json_array_size(bases) > BASES_MAX) {
        error = fail(why, ERROR_INVALID, "%s: at most %d", place, BASES_MAX);
    }
    for (i = 0; i < json_array_size(bases) && error == OK; i++) {
        struct bytes text = bytes_of_string(json_string_value(json_array_get(bases, i)));
        ptrdiff_t colon = bytes_find(text, ':');

        if (!repository_name_is_valid(
                bytes_slice(text, 0, colon < 0 ? text.size : (size_t)colon)) ||
            (colon >= 0 && !tag_is_valid(bytes_slice(text, (size_t)colon + 1, text.size)))) {
            error = fail(why, ERROR_INVALID,
                         "%s: \"%.*s\" is not a valid repository in this registry, such as "
                         "base/debian or base/debian:12",
                         place, text.size > 80 ? 80 : (int)text.size, (const char *)text.data);
        }
    }
    settings->bases = bases;
    if (error == OK) {
        error = gate_duration(document, "maxAge", &settings->max_age_ms, why);
        settings->has_max_age = error == OK;
    }
    return error == ERROR_NOT_FOUND ? OK : error;
}

/* --- deciding --------------------------------------------------------------------------------- */

struct layers {
    struct digest digests[LAYERS_MAX];
    size_t n;
};

/* The caller frees the result. */
static struct layers *layers_of(const struct manifest_record *manifest)
{
    struct layers *layers = memory_zero(sizeof *layers);
    struct reference ref;

    REFERENCE_FOR_EACH (ref, manifest) {
        if (ref.kind == REFERENCE_LAYER && layers->n < LAYERS_MAX) {
            layers->digests[layers->n++] = ref.digest;
        }
    }
    return layers;
}

struct base_search {
    const struct layers *image;
    bool is_found, is_old;
};

/* The gate compares layers by the digests of their stored bytes, because the diff_ids in an image
 * config are only a claim by whoever pushed the image. An image without layers is no base: every
 * image starts with it. */
static void visit_base(void *data, const struct image_manifest *manifest)
{
    struct base_search *search = data;
    struct layers *base;
    size_t i = 0;

    if (manifest->is_index || search->is_found || manifest->layers > search->image->n) {
        return;
    }
    base = layers_of(manifest->record);
    while (i < base->n && digest_equal(&base->digests[i], &search->image->digests[i])) {
        i++;
    }
    search->is_found = base->n > 0 && i == base->n;
    free(base);
}

/* Search the newest revisions of a base, which is "repository" or "repository:tag". */
static void search_base(const struct gate_input *input, struct bytes base,
                        struct base_search *search)
{
    const struct base_settings *settings = input->gate->settings;
    ptrdiff_t colon = bytes_find(base, ':');
    struct bytes repository = bytes_slice(base, 0, colon < 0 ? base.size : (size_t)colon);
    struct bytes tag = colon < 0 ? BYTES_NONE : bytes_slice(base, (size_t)colon + 1, base.size);
    struct tag_interval interval;
    size_t n = 0;

    INTERVAL_FOR_EACH_BACK (interval, input->txn, repository, tag, TAG_REVISIONS_MAX) {
        if (attachment_tag_is(interval.tag)) {
            continue;
        }
        (void)image_walk(input->txn, repository, &interval.digest, visit_base, search);
        if (search->is_found && settings->has_max_age && interval.to_index != 0 &&
            stamp_age(input->txn, interval.to_ms, input->now_ms) > settings->max_age_ms) {
            search->is_found = false;
            search->is_old = true;
        }
        if (search->is_found || ++n == BASE_REVISIONS_MAX) {
            break;
        }
    }
}

struct base_check {
    const struct gate_input *input;
    const struct promotion_item *item;
    struct gate_outcome *out;
    size_t n_images;
};

static void refuse(const struct base_check *check, bool is_old)
{
    const struct base_settings *settings = check->input->gate->settings;

    /* A recompressed layer cannot be told from another one: the catalog has only the digests of
     * stored bytes, and the diff_ids of a config are the pusher's claim. The fix says so. */
    gate_fail(check->out, is_old ? "BASE_OUTDATED" : "BASE_UNKNOWN",
              MESSAGE(is_old ? SAY_BASE_OUTDATED : SAY_BASE_UNKNOWN, GATE_IMAGE(check->item),
                      &check->item->root),
              MESSAGE(is_old ? FIX_BASE_OUTDATED : FIX_BASE_UNKNOWN,
                      json_string_value(json_array_get(settings->bases, 0))));
}

static void visit_image(void *data, const struct image_manifest *manifest)
{
    struct base_check *check = data;
    const struct base_settings *settings = check->input->gate->settings;
    struct base_search search = {.is_found = false};
    struct layers *image;

    if (manifest->is_index || check->out->result != GATE_PASS || image_is_attestation(manifest)) {
        return;
    }
    check->n_images++;
    search.image = image = layers_of(manifest->record);
    for (size_t i = 0; i < json_array_size(settings->bases) && !search.is_found; i++) {
        search_base(check->input,
                    bytes_of_string(json_string_value(json_array_get(settings->bases, i))),
                    &search);
    }
    if (!search.is_found) {
        refuse(check, search.is_old);
    }
    free(image);
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        struct base_check check = {input, &input->promotion->items[i], out, 0};
        bool is_whole =
            image_walk(input->txn, check.item->source, &check.item->root, visit_image, &check);

        /* An index of attestations alone has no image to compare. */
        if ((!is_whole || (check.n_images == 0 && !replays_below(input->txn, LEVEL_8))) &&
            out->result == GATE_PASS) {
            refuse(&check, false);
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_BASES, input->promotion->n_items));
    }
}

static const char *const members[] = {"bases", "maxAge", NULL};

const struct gate_kind gate_kind_base_image = {.name = "base-image",
                                               .members = members,
                                               .is_about_newness = true,
                                               .judges_each_image = true,
                                               .parse = parse,
                                               .decide = decide};
