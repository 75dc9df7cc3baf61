#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/platform.h"
#include "base/text/wildcard.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/attachment.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* "shape": the structure of the image. Its root has one of mediaTypes; the root and each image in
 * it have one of artifactTypes, but an index need not have any; an index has images for the
 * required platforms (and, if exact, for no others); topLevelOnly refuses a single image from an
 * index in the repository, since a client that pulls it by its tag may get the wrong platform; no
 * foreign layers; no image has more than maxLayers layers.
 *
 * Platforms are those that the index names. A single image names its platform only in its config,
 * which is not in the replicated state, so it is refused where platforms are required. */

struct shape_settings {
    const json_t *media_types, *artifact_types; /* NULL: any. */
    const json_t *platforms;                    /* Required; NULL: any. */
    bool is_exact, is_top_level_only, refuses_foreign_layers;
    uint64_t max_layers; /* 0: any. */
};

static enum error parse_platforms(const struct gate_document *document,
                                  struct shape_settings *settings, struct reason *why)
{
    static const char *const allowed[] = {"require", "exact", NULL};
    const json_t *object = json_object_get(document->object, "platforms");
    char place[320];
    enum error error;

    if (object == NULL) {
        return OK;
    }
    snprintf(place, sizeof place, "%s, platforms", document->place);
    error = document_check_members(object, place, allowed, NULL, why);
    if (error == OK) {
        error =
            document_list(object, document->place, "require", "names", &settings->platforms, why);
    }
    if (error == OK && settings->platforms == NULL) {
        return fail(
            why, ERROR_INVALID,
            "%s: require is missing: specify a list such as [\"linux/amd64\", \"linux/arm64\"]",
            place);
    }
    return error != OK ? error : document_bool(object, place, "exact", &settings->is_exact, why);
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct shape_settings *settings = gate->settings = memory_zero(sizeof *settings);
    const json_t *object = document->object;
    enum error error =
        document_list(object, document->place, "mediaTypes", "names", &settings->media_types, why);

    if (error == OK) {
        error = document_list(object, document->place, "artifactTypes", "names",
                              &settings->artifact_types, why);
    }
    if (error == OK) {
        error = parse_platforms(document, settings, why);
    }
    if (error == OK) {
        error = document_bool(object, document->place, "topLevelOnly", &settings->is_top_level_only,
                              why);
    }
    if (error == OK) {
        error = document_bool(object, document->place, "noForeignLayers",
                              &settings->refuses_foreign_layers, why);
    }
    if (error == OK) {
        error = document_number(object, document->place, "maxLayers", 1, REFERENCES_MAX,
                                &settings->max_layers, why);
    }
    if (error == OK && settings->media_types == NULL && settings->artifact_types == NULL &&
        settings->platforms == NULL && !settings->is_top_level_only &&
        !settings->refuses_foreign_layers && settings->max_layers == 0) {
        return fail(
            why, ERROR_INVALID, "%s checks nothing: specify %s, %s, platforms, %s, %s or %s",
            document->place, field_name("mediaTypes"), field_name("artifactTypes"),
            field_name("topLevelOnly"), field_name("noForeignLayers"), field_name("maxLayers"));
    }
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

struct shape_walk {
    const struct shape_settings *settings;
    const struct promotion_item *item;
    struct gate_outcome *out;
    uint64_t found;  /* A bit for each required platform that the index names. */
    bool has_other;  /* It also names a platform that is not required. */
    char other[128]; /* The first such platform; "": the index does not say which. */
    unsigned level;  /* The cluster's. */
    size_t n_images; /* Neither indexes nor attestations. */
};

static void refuse(const struct shape_walk *walk, const char *code, struct message text,
                   enum message_code next)
{
    if (walk->out->result == GATE_PASS) {
        gate_fail(walk->out, code, text, MESSAGE(next));
    }
}

static bool names_have(const json_t *names, struct bytes name)
{
    size_t i;

    for (i = 0; i < json_array_size(names); i++) {
        if (bytes_equal_string(name, json_string_value(json_array_get(names, i)))) {
            return true;
        }
    }
    return false;
}

/* Types may be patterns, such as "application/vnd.cncf.helm.*", since no media type has a '*'. */
static bool is_listed(const json_t *types, struct bytes type)
{
    char text[256];
    size_t i;

    snprintf(text, sizeof text, "%.*s", BYTES_ARG(type));
    for (i = 0; i < json_array_size(types); i++) {
        if (wildcard_matches(json_string_value(json_array_get(types, i)), text)) {
            return true;
        }
    }
    return false;
}

static void check_type(const struct shape_walk *walk, const json_t *types, struct bytes type,
                       enum message_code text, const char *code)
{
    if (types != NULL &&
        !(walk->level >= IMAGE_PARTS_LEVEL ? is_listed(types, type) : names_have(types, type))) {
        refuse(walk, code, MESSAGE(text, GATE_IMAGE(walk->item), type), FIX_TYPE_DENIED);
    }
}

/* An image or a chart can state any artifact type, so a list for other kinds would admit it. */
static void check_disguise(const struct shape_walk *walk, const struct manifest_record *record)
{
    const json_t *types = walk->settings->artifact_types;

    if (types == NULL || walk->level < LEVEL_8) {
        return;
    }
    if (artifact_is_taken_as(record, BYTES_LITERAL(ARTIFACT_CHART))) {
        check_type(walk, types, BYTES_LITERAL(ARTIFACT_CHART), SAY_CHART_TYPE_DENIED,
                   "ARTIFACT_TYPE_DENIED");
    }
    if (artifact_may_run(record) && !is_listed(types, BYTES_LITERAL(ARTIFACT_OCI_IMAGE)) &&
        !is_listed(types, BYTES_LITERAL(ARTIFACT_DOCKER_IMAGE))) {
        refuse(walk, "ARTIFACT_TYPE_DENIED", MESSAGE(SAY_RUNNABLE, GATE_IMAGE(walk->item)),
               FIX_RUNNABLE);
    }
}

/* A bit for each required platform that is this one. */
static uint64_t required_as(const struct shape_walk *walk, struct bytes platform)
{
    const json_t *required = walk->settings->platforms;
    uint64_t bits = 0;

    for (size_t i = 0; i < json_array_size(required); i++) {
        struct bytes one = bytes_of_string(json_string_value(json_array_get(required, i)));

        if (walk->level >= LEVEL_7 ? platform_same(one, platform) : bytes_equal(one, platform)) {
            bits |= UINT64_C(1) << i;
        }
    }
    return bits;
}

static void note_platforms(struct shape_walk *walk, const struct manifest_record *index)
{
    struct reference ref;

    REFERENCE_FOR_EACH (ref, index) {
        struct bytes platform = bytes_of_string(ref.platform);
        uint64_t bits;

        if (ref.kind != REFERENCE_MANIFEST) {
            continue;
        }
        bits = required_as(walk, platform);
        walk->found |= bits;
        /* Except "unknown/unknown": BuildKit lists its attestations as such images. */
        if (bits == 0 && !walk->has_other && !bytes_equal_string(platform, "unknown/unknown")) {
            walk->has_other = true;
            snprintf(walk->other, sizeof walk->other, "%s", ref.platform);
        }
    }
}

static void check_platforms(struct shape_walk *walk, const struct image_manifest *root)
{
    const json_t *wanted = walk->settings->platforms;
    size_t i;

    if (!root->is_index) {
        refuse(walk, "PLATFORM_MISSING", MESSAGE(SAY_NO_INDEX, GATE_IMAGE(walk->item)),
               FIX_NO_INDEX);
        return;
    }
    note_platforms(walk, root->record);
    for (i = 0; i < json_array_size(wanted); i++) {
        if ((walk->found & (UINT64_C(1) << i)) == 0) {
            refuse(walk, "PLATFORM_MISSING",
                   MESSAGE(SAY_PLATFORM_MISSING, GATE_IMAGE(walk->item),
                           json_string_value(json_array_get(wanted, i))),
                   FIX_PLATFORM_MISSING);
        }
    }
    if (walk->settings->is_exact && walk->has_other) {
        refuse(walk, "PLATFORM_DENIED",
               MESSAGE(walk->other[0] != '\0' ? SAY_PLATFORM_DENIED : SAY_PLATFORM_UNNAMED,
                       GATE_IMAGE(walk->item), walk->other),
               FIX_PLATFORM_DENIED);
    }
}

/* True if it was pushed only as a part of an index. An image that ever had a tag of its own is no
 * part: otherwise anyone with the right to push could block its promotion by naming it in an
 * index. */
static bool is_part(struct catalog_txn *txn, struct bytes repository, const struct digest *digest)
{
    struct tag_interval interval;
    struct bytes tag;

    if (!catalog_is_referred(txn, repository, digest)) {
        return false;
    }
    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        if (!attachment_tag_is(tag)) {
            return false;
        }
    }
    INTERVAL_FOR_EACH (interval, txn, repository, BYTES_NONE) {
        if (!attachment_tag_is(interval.tag) && digest_equal(&interval.digest, digest)) {
            return false;
        }
    }
    return true;
}

static void check_root(const struct gate_input *input, struct shape_walk *walk,
                       const struct image_manifest *root)
{
    const struct shape_settings *settings = walk->settings;

    if (settings->platforms != NULL) {
        check_platforms(walk, root);
    }
    if (settings->is_top_level_only && !promotion_is(input->promotion, KIND_SYNC) &&
        is_part(input->txn, walk->item->source, root->digest)) {
        refuse(walk, "NOT_TOP_LEVEL", MESSAGE(SAY_NOT_TOP_LEVEL, GATE_IMAGE(walk->item)),
               FIX_NOT_TOP_LEVEL);
    }
}

/* An index may do without: few have a type of their own. */
static bool has_artifact_type(struct catalog_txn *txn, const struct image_manifest *manifest)
{
    if (replays_below(txn, IMAGE_PARTS_LEVEL)) {
        return manifest->is_root;
    }
    return manifest->is_index ? manifest->record->artifact_type.size > 0
                              : !image_is_attestation(manifest);
}

/* The data for the visits of image_walk(). */
struct shape_visit {
    const struct gate_input *input;
    struct shape_walk *walk;
};

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    const struct shape_visit *visit = data;
    struct shape_walk *walk = visit->walk;

    if (manifest->is_root) {
        check_type(walk, walk->settings->media_types, manifest->record->media_type,
                   SAY_MEDIA_TYPE_DENIED, "MEDIA_TYPE_DENIED");
    }
    if (has_artifact_type(visit->input->txn, manifest)) {
        check_type(walk, walk->settings->artifact_types, manifest->record->artifact_type,
                   SAY_ARTIFACT_TYPE_DENIED, "ARTIFACT_TYPE_DENIED");
        check_disguise(walk, manifest->record);
    }
    walk->n_images += !manifest->is_index && !image_is_attestation(manifest);
    if (manifest->is_root) {
        check_root(visit->input, walk, manifest);
    }
    if (walk->settings->refuses_foreign_layers && manifest->has_external) {
        refuse(walk, "FOREIGN_LAYER", MESSAGE(SAY_FOREIGN_LAYER, GATE_IMAGE(walk->item)),
               FIX_FOREIGN_LAYER);
    }
    if (walk->settings->max_layers > 0 && !manifest->is_index &&
        manifest->layers > walk->settings->max_layers) {
        refuse(walk, "TOO_MANY_LAYERS",
               MESSAGE(SAY_TOO_MANY_LAYERS, GATE_IMAGE(walk->item), manifest->layers,
                       walk->settings->max_layers),
               FIX_TOO_MANY_LAYERS);
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct shape_walk walk = {.settings = input->gate->settings,
                                  .item = item,
                                  .out = out,
                                  .level = catalog_level(input->txn)};
        struct shape_visit visit = {input, &walk};

        if (!image_walk(input->txn, item->source, &item->root, visit_manifest, &visit) ||
            (walk.n_images == 0 && walk.level >= LEVEL_8)) {
            refuse(&walk, "IMAGE_INCOMPLETE", MESSAGE(SAY_IMAGE_INCOMPLETE, GATE_IMAGE(item)),
                   FIX_PUSH_AGAIN);
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_SHAPES, input->promotion->n_items));
    }
}

static const char *const members[] = {
    "mediaTypes",      "artifactTypes", "platforms", "topLevelOnly",
    "noForeignLayers", "maxLayers",     NULL};

const struct gate_kind gate_kind_shape = {.name = "shape",
                                          .members = members,
                                          .judges_each_image = true,
                                          .parse = parse,
                                          .decide = decide};
