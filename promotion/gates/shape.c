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
    char other[128]; /* The first platform that is not required; "": none. */
    unsigned level;  /* The cluster's. */
    size_t n_images; /* Neither indexes nor attestations. */
};

static void refuse(const struct shape_walk *walk, const char *code, const char *text,
                   const char *next)
{
    if (walk->out->result == GATE_PASS) {
        gate_refuse(walk->out, GATE_FAIL, code);
        snprintf(walk->out->text, sizeof walk->out->text, "the image of %.*s %s",
                 BYTES_ARG(walk->item->source), text);
        snprintf(walk->out->next, sizeof walk->out->next, "%s", next);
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
                       const char *what, const char *code)
{
    char text[400];

    if (types != NULL &&
        !(walk->level >= IMAGE_PARTS_LEVEL ? is_listed(types, type) : names_have(types, type))) {
        snprintf(text, sizeof text, "has the %s \"%.*s\", which the gate does not list", what,
                 BYTES_ARG(gate_quote(walk->out, type, 100)));
        refuse(walk, code, text, "promote one of the types that the gate lists");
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
        check_type(walk, types, BYTES_LITERAL(ARTIFACT_CHART), "content of a chart, of the type",
                   "ARTIFACT_TYPE_DENIED");
    }
    if (artifact_may_run(record) && !is_listed(types, BYTES_LITERAL(ARTIFACT_OCI_IMAGE)) &&
        !is_listed(types, BYTES_LITERAL(ARTIFACT_DOCKER_IMAGE))) {
        refuse(
            walk, "ARTIFACT_TYPE_DENIED",
            "can be run by container engines, whatever type it states, and the gate lists no "
            "type of images",
            "promote an artifact without an image's config and layers, or add " ARTIFACT_OCI_IMAGE
            " to artifact_types");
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
        if (bits == 0 && walk->other[0] == '\0' &&
            !bytes_equal_string(platform, "unknown/unknown")) {
            snprintf(walk->other, sizeof walk->other, "%s",
                     platform.size > 0 ? ref.platform : "(none named)");
        }
    }
}

static void check_platforms(struct shape_walk *walk, const struct image_manifest *root)
{
    const json_t *wanted = walk->settings->platforms;
    char text[200];
    size_t i;

    if (!root->is_index) {
        refuse(walk, "PLATFORM_MISSING",
               "is a single image and no index, so that its platforms are not known",
               "push an index that names the platforms, and promote that");
        return;
    }
    note_platforms(walk, root->record);
    for (i = 0; i < json_array_size(wanted); i++) {
        if ((walk->found & (UINT64_C(1) << i)) == 0) {
            snprintf(text, sizeof text, "has nothing for %.*s", gate_width(walk->out, 100),
                     json_string_value(json_array_get(wanted, i)));
            refuse(walk, "PLATFORM_MISSING", text,
                   "build for every platform that is required, push the index and promote that");
        }
    }
    if (walk->settings->is_exact && walk->other[0] != '\0') {
        snprintf(text, sizeof text, "is also for platform %s, which the gate does not list",
                 walk->other);
        refuse(walk, "PLATFORM_DENIED", text, "push an index without it, and promote that");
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
        refuse(walk, "NOT_TOP_LEVEL", "is a part of an index that is there too",
               "promote the index, which brings all of its images");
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
    char text[120];

    if (manifest->is_root) {
        check_type(walk, walk->settings->media_types, manifest->record->media_type, "media type",
                   "MEDIA_TYPE_DENIED");
    }
    if (has_artifact_type(visit->input->txn, manifest)) {
        check_type(walk, walk->settings->artifact_types, manifest->record->artifact_type,
                   "artifact type", "ARTIFACT_TYPE_DENIED");
        check_disguise(walk, manifest->record);
    }
    walk->n_images += !manifest->is_index && !image_is_attestation(manifest);
    if (manifest->is_root) {
        check_root(visit->input, walk, manifest);
    }
    if (walk->settings->refuses_foreign_layers && manifest->has_external) {
        refuse(walk, "FOREIGN_LAYER", "has a foreign layer, which is not in this registry",
               "build it with all layers pushed here");
    }
    if (walk->settings->max_layers > 0 && !manifest->is_index &&
        manifest->layers > walk->settings->max_layers) {
        snprintf(text, sizeof text, "has %zu layers, at most %u are allowed", manifest->layers,
                 (unsigned)walk->settings->max_layers);
        refuse(walk, "TOO_MANY_LAYERS", text, "build it with fewer layers");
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
            refuse(&walk, "IMAGE_INCOMPLETE", "is not there as a whole", "push it again");
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        snprintf(out->text, sizeof out->text, "%zu %s of the shape that is wanted",
                 input->promotion->n_items,
                 gate_words(input->txn, input->promotion, input->promotion->n_items, "image is",
                            "images are"));
    }
}

static const char *const members[] = {
    "mediaTypes",      "artifactTypes", "platforms", "topLevelOnly",
    "noForeignLayers", "maxLayers",     NULL};

const struct gate_kind gate_kind_shape = {
    .name = "shape", .members = members, .parse = parse, .decide = decide};
