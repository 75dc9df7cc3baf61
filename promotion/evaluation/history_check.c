#include "promotion/evaluation/history_check.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/gates/gate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/precedent.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <inttypes.h>
#include <stdio.h>
#include <string.h>

constexpr unsigned NAMED_MAX = 3;     /* Images in the text. */
constexpr unsigned REASON_SIZE = 200; /* The room for a quoted reason. */

static const struct {
    const char *code, *meaning;
} kinds[] = {
    [PRECEDENT_OLDER] = {"OLDER_RELEASE", "is older than what the stage has"},
    [PRECEDENT_REJECTED] = {"WAS_REJECTED", "was rejected before"},
    [PRECEDENT_LOWERS_TAG] = {"OLDER_RELEASE", "is older than what the stage has"},
    [PRECEDENT_RETURNS_TAG] = {"WAS_REPLACED", "was replaced"},
    [PRECEDENT_REPLACED] = {"WAS_REPLACED", "was replaced"},
    [PRECEDENT_WITHDRAWN] = {"WAS_WITHDRAWN", "was rolled back or withdrawn"},
};

struct history_finding {
    const struct promotion_item *item;
    struct precedent precedent;
};

/* Whoever can read an outcome's text sees the targets of these items. */
struct readers {
    const struct promotion_item *items;
    size_t n_items;
};

/* --- the text --------------------------------------------------------------------------------- */

static void write_reason(struct buffer *out, struct bytes person, struct bytes reason)
{
    char quoted[REASON_SIZE];

    buffer_print(out, " by " BYTES_FMT, BYTES_ARG(person));
    if (reason.size > 0) {
        snprintf(quoted, sizeof quoted, BYTES_FMT, BYTES_ARG(reason));
        letters_mark_cut(quoted, sizeof quoted);
        buffer_print(out, " (%s)", quoted);
    }
}

static bool has_target(const struct readers *readers, struct bytes target)
{
    for (size_t i = 0; i < readers->n_items; i++) {
        if (bytes_equal(readers->items[i].target, target)) {
            return true;
        }
    }
    return false;
}

/* Only those who see all images of a promotion may read what people wrote into it. */
static bool may_quote(struct catalog_txn *txn, const struct readers *readers,
                      const struct promotion *earlier)
{
    for (size_t i = 0; !replays_below(txn, LEVEL_11) && i < promotion_size(earlier); i++) {
        if (!has_target(readers, earlier->items[i].target)) {
            return false;
        }
    }
    return true;
}

/* The earlier promotion may have been cut from the history. */
static void write_decision(struct catalog_txn *txn, const struct readers *readers, const char *id,
                           struct buffer *out)
{
    struct promotion earlier;

    if (promotion_load(txn, bytes_of_string(id), &earlier) != OK) {
        return;
    }
    if (!may_quote(txn, readers, &earlier)) {
        earlier.text = earlier.reason = BYTES_NONE;
    }
    if (earlier.state == PROMOTION_REJECTED) {
        buffer_print(out, " in promotion %s", id);
        write_reason(out, rejection_actor(&earlier), earlier.text);
    } else {
        buffer_print(out, " in revision %" PRIu64, earlier.stage_revision);
        write_reason(out, earlier.requester, earlier.reason);
    }
    promotion_destroy(&earlier);
}

static void write_finding(struct catalog_txn *txn, const struct readers *readers,
                          const struct history_finding *finding, struct buffer *out)
{
    const struct precedent *precedent = &finding->precedent;
    const char *other = precedent->other;

    buffer_print(out, BYTES_FMT " %s ", BYTES_ARG(finding->item->target), precedent->name);
    if (precedent->is_renewed && !digest_equal(&precedent->earlier, &finding->item->root)) {
        buffer_print(out, "is built from the same commit as %s, which ",
                     other[0] != '\0' ? other : "an image");
    } else if (precedent->is_renewed) {
        buffer_append_string(out, "is an image that ");
    }
    switch (precedent->kind) {
    case PRECEDENT_OLDER:
        buffer_print(out, "is older than the leading release %s", other);
        break;
    case PRECEDENT_REJECTED:
        buffer_append_string(out, "was rejected");
        write_decision(txn, readers, precedent->promotion, out);
        break;
    case PRECEDENT_LOWERS_TAG:
        buffer_print(out, "is older than %s, which has the tag " BYTES_FMT, other,
                     BYTES_ARG(precedent->tag));
        break;
    case PRECEDENT_RETURNS_TAG:
        buffer_print(out, "has lost the tag " BYTES_FMT "%s%s", BYTES_ARG(precedent->tag),
                     other[0] != '\0' ? " to " : "", other);
        break;
    case PRECEDENT_REPLACED:
        if (strcmp(other, precedent->name) == 0 && !replays_below(txn, LEVEL_11)) {
            other = "a rebuild";
        }
        buffer_print(out, "was replaced%s%s", other[0] != '\0' ? " by " : "", other);
        break;
    case PRECEDENT_WITHDRAWN:
        buffer_append_string(out,
                             precedent->is_withdrawn_by_name ? "was withdrawn" : "was rolled back");
        write_decision(txn, readers, precedent->promotion, out);
        break;
    case PRECEDENT_NONE:
        IMPOSSIBLE("a finding has a precedent");
    }
}

/* --- the remedy ------------------------------------------------------------------------------- */

/* The revision of the last promotion that set this tag on the image. 0: there is none, or it was
 * cut from the history. */
static uint64_t revision_of_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                const struct digest *image)
{
    struct tag_interval interval;
    struct promotion promotion;
    uint64_t revision;

    if (!tag_last_named(txn, repository, tag, image, &interval) ||
        promotion_load(txn, interval.from_promotion, &promotion) != OK) {
        return 0;
    }
    revision = promotion.stage_revision;
    promotion_destroy(&promotion);
    return revision;
}

/* The revision at which the release that has left got the last of the wanted tags. 0: no rollback
 * brings it back. */
static uint64_t revision_to_restore(struct catalog_txn *txn, const struct history_finding *finding)
{
    const struct promotion_item *item = finding->item;
    const struct digest *image = &finding->precedent.earlier;
    struct manifest_record manifest;
    uint64_t last = 0;

    if (finding->precedent.kind < PRECEDENT_RETURNS_TAG || finding->precedent.is_renewed ||
        finding->precedent.is_image_current ||
        catalog_manifest(txn, item->target, image, &manifest) != OK) {
        return 0;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        uint64_t revision = revision_of_tag(txn, item->target, item->tags[i].name, image);

        last = revision > last ? revision : last;
    }
    return last;
}

static const char *new_name_for(const struct build_name *name)
{
    if (name->tag.size == 0) {
        return HISTORY_NEW_NAME ", and promote that tag too";
    }
    return name->commit.size > 0 ? "a new commit ID" : "a new, higher version";
}

/* findings: the weightiest ones, of which the first goes backward. */
static void write_remedy(struct catalog_txn *txn, const struct stage *stage,
                         const struct history_finding *findings, size_t n, struct buffer *out)
{
    const struct precedent *first = &findings[0].precedent;
    const char *separator = ", or go back with ";

    if (replays_below(txn, LEVEL_11)) {
        buffer_append_string(out,
                             first->kind == PRECEDENT_LOWERS_TAG
                                 ? "leave out that tag, or use caisson rollback"
                                 : "use caisson rollback, or promote under a new, higher version");
        return;
    }
    /* Only a lower version can enter without the stage's channel. */
    if (first->kind == PRECEDENT_LOWERS_TAG &&
        (stage->channel == NULL || (first->build.tag.size > 0 && first->build.commit.size == 0))) {
        buffer_append_string(out, "leave out that tag, or ");
    }
    buffer_print(out, "release it under %s", new_name_for(&first->build));
    for (size_t i = 0; i < n && i < NAMED_MAX; i++) {
        uint64_t revision = revision_to_restore(txn, &findings[i]);

        if (revision != 0) {
            buffer_print(out, "%scaisson rollback " BYTES_FMT " --to-revision %" PRIu64, separator,
                         BYTES_ARG(findings[i].item->target), revision);
            separator = " and ";
        }
    }
}

/* --- the outcome ------------------------------------------------------------------------------ */

/* Only the text is kept when a promotion ends, so that of a refusal has the remedy too. */
static void write_outcome(struct catalog_txn *txn, const struct stage *stage,
                          const struct readers *readers, const struct history_finding *findings,
                          size_t n, enum gate_result result, struct gate_outcome *out)
{
    struct buffer text, remedy;

    *out = (struct gate_outcome){.id = HISTORY_CHECK,
                                 .type = HISTORY_CHECK,
                                 .result = result,
                                 .code = kinds[findings[0].precedent.kind].code};
    buffer_init(&text, 4 * GATE_TEXT_SIZE);
    for (size_t i = 0; i < n && i < NAMED_MAX; i++) {
        buffer_append_string(&text, i > 0 ? "; " : "");
        write_finding(txn, readers, &findings[i], &text);
    }
    if (n > NAMED_MAX) {
        buffer_print(&text, "; and %zu more images", n - NAMED_MAX);
    }
    buffer_init(&remedy, 4 * GATE_TEXT_SIZE);
    if (result == GATE_FAIL) {
        write_remedy(txn, stage, findings, n, &remedy);
    }
    if (result == GATE_WARN) {
        snprintf(out->next, sizeof out->next,
                 "make sure that this is not an old job running again");
    } else if (stage->override.min > 0) {
        buffer_append_string(&text, ", and the pipeline is forward_only");
        snprintf(out->next, sizeof out->next, "%s, or override the check " HISTORY_CHECK,
                 buffer_string(&remedy));
    } else {
        buffer_print(&text, ", and the pipeline is forward_only: %s", buffer_string(&remedy));
        snprintf(out->next, sizeof out->next, "such a promotion is closed as superseded");
    }
    snprintf(out->text, sizeof out->text, "%s", buffer_string(&text));
    letters_mark_cut(out->text, sizeof out->text);
    buffer_release(&remedy);
    buffer_release(&text);
}

/* --- the check -------------------------------------------------------------------------------- */

static unsigned weight_of(const struct precedent *precedent)
{
    return precedent_goes_back(precedent) * (PRECEDENT_WITHDRAWN + 1u) + precedent->kind;
}

/* Inserts the finding among the NAMED_MAX weightiest of n earlier ones, after its equals. */
static void keep_finding(struct history_finding findings[NAMED_MAX + 1], size_t n,
                         const struct history_finding *finding)
{
    size_t at = n < NAMED_MAX ? n : NAMED_MAX;

    for (; at > 0 && weight_of(&findings[at - 1].precedent) < weight_of(&finding->precedent);
         at--) {
        findings[at] = findings[at - 1];
    }
    findings[at] = *finding;
}

/* A promotion from before the level keeps its gates, unless the pipeline asks for the guarantee.
 * One that is only planned may have no time yet. */
static bool applies(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion)
{
    return !replays_below(txn, LEVEL_10) && promotion_is_release(promotion) &&
           (stage->is_forward_only || promotion->created_ms == 0 ||
            promotion->created_ms >= catalog_level_since(txn, LEVEL_10));
}

bool history_check(struct catalog_txn *txn, const struct stage *stage,
                   const struct promotion *promotion, struct gate_outcome *out)
{
    struct history_finding findings[NAMED_MAX + 1];
    size_t n = 0;

    if (!applies(txn, stage, promotion)) {
        return false;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct history_finding finding = {.item = &promotion->items[i]};

        precedent_find(txn, stage, &promotion->items[i], &finding.precedent);
        if (finding.precedent.kind != PRECEDENT_NONE) {
            keep_finding(findings, n++, &finding);
        }
    }
    if (n > 0) {
        bool fails = stage->is_forward_only && precedent_goes_back(&findings[0].precedent);
        const struct readers readers = n == 1
                                           ? (struct readers){findings[0].item, 1}
                                           : (struct readers){promotion->items, promotion->n_items};

        write_outcome(txn, stage, &readers, findings, n, fails ? GATE_FAIL : GATE_WARN, out);
    }
    if (n == 1) {
        gate_is_about(out, promotion, findings[0].item);
    }
    return n > 0;
}

bool history_check_foresee(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion_item *item, struct gate_outcome *out,
                           bool *is_ruled_out)
{
    struct history_finding finding = {.item = item};

    precedent_find(txn, stage, item, &finding.precedent);
    if (finding.precedent.kind == PRECEDENT_NONE) {
        return false;
    }
    write_outcome(txn, stage, &(struct readers){item, 1}, &finding, 1, GATE_WARN, out);
    *is_ruled_out = precedent_goes_back(&finding.precedent) &&
                    (stage->is_forward_only || finding.precedent.kind == PRECEDENT_WITHDRAWN);
    return true;
}

bool history_check_fails(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion)
{
    struct gate_outcome outcome;

    return stage->is_forward_only && history_check(txn, stage, promotion, &outcome) &&
           outcome.result == GATE_FAIL;
}

void history_check_add_warning(const struct gate_outcome *outcome, json_t *details)
{
    json_object_set_new(details, "warning",
                        json_pack("{s:s, s:o}", "code", outcome->code, "text",
                                  json_of_text(bytes_of_string(outcome->text))));
}

const char *history_check_meaning(struct bytes code)
{
    for (size_t i = PRECEDENT_OLDER; i <= PRECEDENT_WITHDRAWN; i++) {
        if (bytes_equal_string(code, kinds[i].code)) {
            return kinds[i].meaning;
        }
    }
    return NULL;
}
