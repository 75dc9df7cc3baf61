#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/wildcard.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* "annotations": conditions on the annotations of the image's manifest. require: each key must be
 * present with that value, in which '*' matches any characters. deny: a key must not be present
 * with such a value. Tools annotate an index or each image in it, so a denied annotation fails
 * anywhere, and a required one may be on the index or on all images. From LEVEL_12 on, a
 * required "*" needs a value, because an unset build argument leaves an empty one. */

constexpr unsigned ANNOTATIONS_SIZE_MAX = 4 * 1024 * 1024;

struct annotations_settings {
    const json_t *require, *deny; /* Objects with string values, or NULL. */
};

static enum error parse_map(const struct gate_document *document, const char *key,
                            const json_t **out, struct reason *why)
{
    const json_t *map = json_object_get(document->object, key), *value;
    const char *name;

    if (map != NULL && (!json_is_object(map) || json_object_size(map) == 0)) {
        return fail(why, ERROR_INVALID, "%s: %s must be an object such as {\"team\": \"*\"}",
                    document->place, key);
    }
    json_object_foreach((json_t *)(uintptr_t)map, name, value)
    {
        if (!json_is_string(value) || name[0] == '\0') {
            return fail(why, ERROR_INVALID, "%s: %s: the value of \"%.64s\" must be a string",
                        document->place, key, name);
        }
    }
    *out = map;
    return OK;
}

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct annotations_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = parse_map(document, "require", &settings->require, why);

    if (error == OK) {
        error = parse_map(document, "deny", &settings->deny, why);
    }
    if (error == OK && settings->require == NULL && settings->deny == NULL) {
        return fail(why, ERROR_INVALID, "%s checks nothing: specify require or deny",
                    document->place);
    }
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

/* One promoted image. */
struct annotations_walk {
    const struct annotations_settings *settings;
    const struct promotion_item *item;
    struct gate_outcome *out;
    bool asks_images;       /* The images of an index are checked, too. */
    bool doubts_unreadable; /* The cluster has LEVEL_8. */
    bool needs_values;      /* It has LEVEL_12. */
    json_t *lacking; /* Required key -> a sentence about an image (or the root) without it. */
    json_t *of_root; /* The annotations of the root. */
    size_t n_images;
};

static bool has(const json_t *annotations, const char *name, const json_t *pattern)
{
    const char *is = json_string_value(json_object_get(annotations, name));

    return is != NULL && wildcard_matches(json_string_value(pattern), is);
}

static bool has_required(const struct annotations_walk *walk, const json_t *annotations,
                         const char *name, const json_t *pattern)
{
    if (walk->needs_values && bytes_equal_string(json_bytes(pattern), "*")) {
        return json_member_bytes(annotations, name).size > 0;
    }
    return has(annotations, name, pattern);
}

/* The image that the walk is about, with the platform if it is known. */
#define PLACE(walk, platform) MESSAGE(SAY_PLATFORM, GATE_IMAGE((walk)->item), platform)

static void note_lacking(struct annotations_walk *walk, const json_t *annotations,
                         const char *platform)
{
    const json_t *value;
    const char *name;

    json_object_foreach((json_t *)(uintptr_t)walk->settings->require, name, value)
    {
        const char *is = json_string_value(json_object_get(annotations, name));
        enum message_code code = is == NULL                            ? SAY_ANNOTATION_MISSING
                                 : is[0] == '\0' && walk->needs_values ? SAY_ANNOTATION_EMPTY
                                                                       : SAY_ANNOTATION_DIFFERS;
        char text[sizeof walk->out->text];

        if (!has_required(walk, annotations, name, value) &&
            json_object_get(walk->lacking, name) == NULL) {
            message_write(text, sizeof text,
                          MESSAGE(code, PLACE(walk, platform), name, is, json_string_value(value)));
            /* The text may be cut within a character. */
            json_object_set_new(walk->lacking, name, json_string_nocheck(text));
        }
    }
}

static void check_denied(const struct annotations_walk *walk, const json_t *annotations,
                         const char *platform)
{
    struct gate_outcome *out = walk->out;
    const json_t *value;
    const char *name;

    if (walk->settings->deny != NULL && json_is_array(annotations)) {
        gate_fail(out, "ANNOTATION_DENIED",
                  MESSAGE(SAY_TOO_MANY_ANNOTATIONS, PLACE(walk, platform)),
                  MESSAGE(FIX_TOO_MANY_ANNOTATIONS));
        return;
    }
    json_object_foreach((json_t *)(uintptr_t)walk->settings->deny, name, value)
    {
        if (has(annotations, name, value)) {
            gate_fail(out, "ANNOTATION_DENIED",
                      MESSAGE(SAY_ANNOTATION_DENIED, PLACE(walk, platform), name,
                              json_member_string(annotations, name)),
                      MESSAGE(FIX_ANNOTATION_DENIED));
            return;
        }
    }
}

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    struct annotations_walk *walk = data;
    json_t *annotations = NULL;

    if (!manifest->is_root && !walk->asks_images) {
        return;
    }
    if (manifest->record->annotations.size > 0 &&
        json_parse(manifest->record->annotations, ANNOTATIONS_SIZE_MAX, &annotations, NULL) != OK) {
        /* Like those that were left out: none is known to be there, or to be absent. */
        annotations = walk->doubts_unreadable ? json_array() : NULL;
    }
    if (manifest->is_root) {
        walk->of_root = json_incref(annotations);
    }
    if (!manifest->is_index && !image_is_attestation(manifest)) {
        walk->n_images++;
        note_lacking(walk, annotations, manifest->platform);
    }
    if (walk->out->result == GATE_PASS) {
        check_denied(walk, annotations, manifest->platform);
    }
    json_decref(annotations);
}

/* A required annotation of the root need not be on its images. */
static void check_required(struct annotations_walk *walk)
{
    struct gate_outcome *out = walk->out;
    const json_t *value;
    const char *name, *text;

    if (walk->n_images == 0) {
        note_lacking(walk, walk->of_root, "");
    }
    json_object_foreach((json_t *)(uintptr_t)walk->settings->require, name, value)
    {
        text = json_member_string(walk->lacking, name);
        if (text != NULL && !has_required(walk, walk->of_root, name, value)) {
            gate_refuse(out, GATE_FAIL, "ANNOTATION_MISSING");
            snprintf(out->text, sizeof out->text, "%s", text);
            gate_advise(out, MESSAGE(FIX_ANNOTATION_MISSING));
            return;
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    size_t i;

    for (i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct annotations_walk walk = {
            .settings = input->gate->settings,
            .item = item,
            .out = out,
            .asks_images = !replays_below(input->txn, IMAGE_PARTS_LEVEL),
            .doubts_unreadable = !replays_below(input->txn, LEVEL_8),
            .needs_values = catalog_level(input->txn) >= LEVEL_12,
            .lacking = json_object()};
        bool is_whole = image_walk(input->txn, item->source, &item->root, visit_manifest, &walk);

        check_required(&walk);
        if (!is_whole && walk.asks_images && out->result == GATE_PASS) {
            gate_fail_incomplete(out, item);
        }
        json_decref(walk.of_root);
        json_decref(walk.lacking);
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_ANNOTATED));
    }
}

static const char *const members[] = {"require", "deny", NULL};

const struct gate_kind gate_kind_annotations = {.name = "annotations",
                                                .members = members,
                                                .judges_each_image = true,
                                                .parse = parse,
                                                .decide = decide};
