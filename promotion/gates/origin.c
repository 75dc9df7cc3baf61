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
    struct bytes repository;
    struct gate_outcome *out;
};

static void refuse(const struct origin_walk *walk, const struct image_manifest *manifest,
                   enum origin_part part, const char *is)
{
    struct gate_outcome *out = walk->out;
    bool has_platform = manifest->platform[0] != '\0';

    gate_refuse(out, GATE_FAIL, "ORIGIN_DENIED");
    snprintf(out->text, sizeof out->text, "%.*s%s%s%s: %s of the job is %.*s, wanted: %.*s",
             BYTES_ARG(walk->repository), has_platform ? " (" : "", manifest->platform,
             has_platform ? ")" : "", origin_part_names[part], gate_width(out, 80),
             is[0] != '\0' ? is : "not known", gate_width(out, 80), walk->settings->wanted[part]);
    snprintf(out->next, sizeof out->next, "promote an image that such a job built and pushed");
}

static void refuse_missing(const struct origin_walk *walk, const struct image_manifest *manifest)
{
    struct gate_outcome *out = walk->out;
    struct bytes pusher = manifest->record->pusher;
    bool has_platform = manifest->platform[0] != '\0';

    gate_refuse(out, GATE_FAIL, "ORIGIN_MISSING");
    snprintf(out->text, sizeof out->text, "%.*s%s%s%s was first pushed by %.*s, not by a job",
             BYTES_ARG(walk->repository), has_platform ? " (" : "", manifest->platform,
             has_platform ? ")" : "", pusher.size > 0 ? (int)pusher.size : 11,
             pusher.size > 0 ? (const char *)pusher.data : "the cluster");
    snprintf(out->next, sizeof out->next,
             "let a job build and push the image, with a login by its own token");
}

static void visit(void *data, const struct image_manifest *manifest)
{
    const struct origin_walk *walk = data;
    struct image_origin origin;

    if (walk->out->result != GATE_PASS) {
        return;
    }
    if (manifest->record->origin.size == 0 ||
        origin_read(manifest->record->origin, &origin) != OK) {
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
        struct origin_walk walk = {input->gate->settings, item->source, out};
        bool is_whole = image_walk(input->txn, item->source, &item->root, visit, &walk);

        if (!is_whole && out->result == GATE_PASS) {
            gate_refuse(out, GATE_FAIL, "IMAGE_INCOMPLETE");
            snprintf(out->text, sizeof out->text, "the image of %.*s is not there as a whole",
                     BYTES_ARG(item->source));
            snprintf(out->next, sizeof out->next, "push it again");
        }
        gate_blame(out, input->promotion, i);
    }
    if (out->result == GATE_PASS) {
        snprintf(out->text, sizeof out->text, "jobs pushed all that is promoted, as wanted");
    }
}

const struct gate_kind gate_kind_origin = {.name = "origin",
                                           .level = LEVEL_4,
                                           .members = origin_part_names,
                                           .parse = parse,
                                           .decide = decide};
