#include "base/bytes.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/document.h"
#include "base/text/wildcard.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/origins.h"
#include "store/catalog/replay.h"

#include <stdio.h>

/* "origin": a job pushed the image, and the job's token had the claims that the gate requires. In
 * an index, this must be true of every manifest: a job can push an index of images that somebody
 * else pushed. */

struct origin_settings {
    const char *wanted[ORIGIN_PARTS]; /* Patterns; NULL: anything. */
};

static enum error parse(const struct gate_document *document, struct gate *gate, struct reason *why)
{
    struct origin_settings *settings = gate->settings = memory_zero(sizeof *settings);
    enum error error = OK;

    for (size_t i = 0; i < ORIGIN_PARTS && error == OK; i++) {
        error = document_string(document->object, document->place, origin_part_names[i],
                                &settings->wanted[i], why);
    }
    if (error == OK && settings->wanted[FROM_ISSUER] == NULL) {
        return fail(why, ERROR_INVALID,
                    "%s requires an issuer from caisson issuer list, because other issuers can "
                    "have repositories with the same name",
                    document->place);
    }
    return error;
}

/* --- deciding --------------------------------------------------------------------------------- */

struct origin_walk {
    const struct origin_settings *settings;
    const struct promotion_item *item;
    struct gate_outcome *out;
};

static void refuse(const struct origin_walk *walk, const struct image_manifest *manifest,
                   enum origin_part part, const char *is)
{
    gate_fail(walk->out, "ORIGIN_DENIED",
              MESSAGE(is[0] != '\0' ? SAY_ORIGIN_DENIED : SAY_ORIGIN_UNKNOWN,
                      MESSAGE(SAY_PLATFORM, GATE_IMAGE(walk->item), manifest->platform),
                      origin_part_names[part], is, walk->settings->wanted[part]),
              MESSAGE(FIX_ORIGIN_DENIED));
}

static void refuse_missing(const struct origin_walk *walk, const struct image_manifest *manifest)
{
    struct bytes pusher = manifest->record->pusher;

    gate_fail(walk->out, "ORIGIN_MISSING",
              MESSAGE(pusher.size > 0 ? SAY_PUSHED_BY_USER : SAY_PUSHED_BY_CLUSTER,
                      MESSAGE(SAY_PLATFORM, GATE_IMAGE(walk->item), manifest->platform), pusher),
              MESSAGE(FIX_ORIGIN_MISSING));
}

static void visit(void *data, const struct image_manifest *manifest)
{
    const struct origin_walk *walk = data;
    struct image_origin origin;

    if (walk->out->result != GATE_PASS) {
        return;
    }
    if (origin_read(manifest->record->origin, &origin) != OK || !origin_has_job(&origin)) {
        refuse_missing(walk, manifest);
        return;
    }
    for (size_t i = 0; i < ORIGIN_PARTS; i++) {
        const char *wanted = walk->settings->wanted[i];
        char is[ORIGIN_TEXT_MAX + 1];

        snprintf(is, sizeof is, "%.*s", BYTES_ARG(origin.parts[i]));
        if (wanted != NULL && (is[0] == '\0' || !wildcard_matches(wanted, is))) {
            refuse(walk, manifest, (enum origin_part)i, is);
            return;
        }
    }
}

static void decide(const struct gate_input *input, struct gate_outcome *out)
{
    for (size_t i = 0; i < input->promotion->n_items && out->result == GATE_PASS; i++) {
        const struct promotion_item *item = &input->promotion->items[i];
        struct origin_walk walk = {input->gate->settings, item, out};
        bool is_whole = image_walk(input->txn, item->source, &item->root, visit, &walk);

        if (!is_whole && out->result == GATE_PASS) {
            gate_fail_incomplete(out, item);
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        gate_say(out, MESSAGE(SAY_ORIGINS));
    }
}

const struct gate_kind gate_kind_origin = {.name = "origin",
                                           .level = LEVEL_4,
                                           .members = origin_part_names,
                                           .judges_each_image = true,
                                           .parse = parse,
                                           .decide = decide};
