#include "promotion/gates/scope.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <string.h>

/* A name that nothing can have would turn the gate off. So would the media type of an image:
 * whoever pushes an image can state another one. */
static enum error check_name(const char *name, const char *place, struct reason *why)
{
    static const char *const of_images[] = {"application/vnd.oci.image.",
                                            "application/vnd.docker.container.image.",
                                            "application/vnd.docker.distribution."};

    if (strcmp(name, ARTIFACT_IMAGE) != 0 && strcmp(name, "chart") != 0 &&
        strcmp(name, ARTIFACT_MODEL) != 0 &&
        (strchr(name, '/') == NULL || strpbrk(name, "* ") != NULL)) {
        return fail(why, ERROR_INVALID,
                    "%s: %s: \"%.64s\" is not a kind of artifact; write image, chart, model, or a "
                    "whole artifact type such as application/vnd.wasm.config.v0+json",
                    place, field_name("appliesTo"), name);
    }
    for (size_t i = 0; i < sizeof of_images / sizeof of_images[0]; i++) {
        if (strncmp(name, of_images[i], strlen(of_images[i])) == 0) {
            return fail(why, ERROR_INVALID,
                        "%s: %s: an image can state any type, so write image instead of \"%.64s\"",
                        place, field_name("appliesTo"), name);
        }
    }
    return OK;
}

enum error scope_parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    enum error error = document_list(document->object, document->place, "appliesTo",
                                     "kinds of artifacts, such as image", &gate->applies_to, why);
    unsigned level;

    if (error != OK || gate->applies_to == NULL) {
        return error;
    }
    for (size_t i = 0; i < json_array_size(gate->applies_to) && error == OK; i++) {
        error = check_name(json_string_value(json_array_get(gate->applies_to, i)), document->place,
                           why);
    }
    for (size_t i = 0; i < gate->n_parts; i++) {
        gate->parts[i].applies_to = gate->applies_to;
    }
    level = json_list_has(gate->applies_to, BYTES_LITERAL(ARTIFACT_MODEL)) ? LEVEL_12 : LEVEL_8;
    gate->level = gate->level > level ? gate->level : level;
    return error;
}

struct kind_search {
    struct bytes name;
    bool is_found;
};

static bool may_be(const struct image_manifest *manifest, struct bytes name)
{
    const struct manifest_record *record = manifest->record;
    bool may_run = artifact_may_run(record);

    if (!may_run && !manifest->is_index && record->artifact_type.size == 0) {
        return true;
    }
    if (bytes_equal_string(name, ARTIFACT_IMAGE)) {
        return may_run;
    }
    return artifact_is_taken_as(record, name) ||
           (artifact_has_unknown_config(record) && !image_is_attestation(manifest));
}

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    struct kind_search *search = data;

    search->is_found = search->is_found || may_be(manifest, search->name);
}

static bool may_be_of_kind(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest, const char *name)
{
    struct kind_search search = {bytes_of_string(name), false};

    return !image_walk(txn, repository, digest, visit_manifest, &search) || search.is_found;
}

bool scope_may_be_image(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest)
{
    return may_be_of_kind(txn, repository, digest, ARTIFACT_IMAGE);
}

bool scope_has_artifact(struct catalog_txn *txn, const json_t *kinds, struct bytes repository,
                        const struct digest *digest)
{
    for (size_t i = 0; i < json_array_size(kinds); i++) {
        if (may_be_of_kind(txn, repository, digest, json_string_value(json_array_get(kinds, i)))) {
            return true;
        }
    }
    return kinds == NULL;
}

bool scope_has_item(struct catalog_txn *txn, const struct gate *gate,
                    const struct promotion_item *item)
{
    return scope_has_artifact(txn, gate->applies_to, item->source, &item->root);
}

bool scope_has_part(struct catalog_txn *txn, const struct gate *gate,
                    const struct promotion_item *item, const struct digest *part)
{
    for (size_t i = 0; i < json_array_size(gate->applies_to); i++) {
        const char *name = json_string_value(json_array_get(gate->applies_to, i));

        if (strcmp(name, ARTIFACT_IMAGE) != 0) {
            return true; /* The index itself may be of this kind, whatever its parts are. */
        }
    }
    return gate->applies_to == NULL || scope_may_be_image(txn, item->source, part);
}

bool scope_has_any(struct catalog_txn *txn, const struct gate *gate,
                   const struct promotion *promotion)
{
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (scope_has_item(txn, gate, &promotion->items[i])) {
            return true;
        }
    }
    return gate->applies_to == NULL;
}

void scope_narrow(struct catalog_txn *txn, const struct gate *gate,
                  const struct promotion *promotion, struct promotion *out)
{
    *out = *promotion;
    out->items = memory_zero_array(promotion->n_items + 1, sizeof *out->items);
    out->n_items = out->n_leaving = 0;
    for (size_t i = 0; i < promotion->n_items; i++) {
        if (scope_has_item(txn, gate, &promotion->items[i])) {
            out->items[out->n_items++] = promotion->items[i];
        }
    }
}
