#include "promotion/evaluation/history_check.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/gates/gate.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/notes.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/environment.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/objection.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned NAMED_MAX = 3;     /* Images in the text. */
constexpr unsigned REASON_SIZE = 200; /* The room for a quoted reason. */
constexpr size_t DECISION_SIZE = 600; /* For the message that has it. */

static const struct {
    const char *code, *meaning;
} kinds[] = {
    [OBJECTION_OLDER] = {"OLDER_RELEASE", "is older than what the stage has"},
    [OBJECTION_REJECTED] = {"WAS_REJECTED", "was rejected before"},
    [OBJECTION_REBUILT] = {"VERSION_TAKEN", "has the version of another image"},
    [OBJECTION_LOWERS_TAG] = {"OLDER_RELEASE", "is older than what the stage has"},
    [OBJECTION_RETURNS_TAG] = {"WAS_REPLACED", "was replaced"},
    [OBJECTION_REPLACED] = {"WAS_REPLACED", "was replaced"},
    [OBJECTION_WITHDRAWN] = {"WAS_WITHDRAWN", "was rolled back or withdrawn"},
};

struct history_finding {
    const struct promotion_item *item;
    struct objection objection;
};

/* Whoever can read an outcome's text sees the targets of these items. */
struct readers {
    const struct promotion_item *items;
    size_t n_items;
};

/* --- the text --------------------------------------------------------------------------------- */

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

/* Says who decided against the release. The earlier promotion may have been cut from the history.
 */
static void write_decision(struct catalog_txn *txn, const struct readers *readers, const char *id,
                           char out[DECISION_SIZE])
{
    struct promotion earlier;
    char reason[REASON_SIZE] = "";
    bool is_rejection;

    if (promotion_load(txn, bytes_of_string(id), &earlier) != OK) {
        return;
    }
    is_rejection = earlier.state == PROMOTION_REJECTED;
    if (may_quote(txn, readers, &earlier)) {
        snprintf(reason, sizeof reason, BYTES_FMT,
                 BYTES_ARG(is_rejection ? earlier.text : earlier.reason));
        letters_mark_cut(reason, sizeof reason);
    }
    message_write(
        out, DECISION_SIZE,
        is_rejection ? MESSAGE(SAY_IN_PROMOTION, id, rejection_actor(&earlier), reason)
                     : MESSAGE(SAY_IN_REVISION, earlier.stage_revision, earlier.requester, reason));
    promotion_destroy(&earlier);
}

/* Says what speaks against a release. other: the release that it is compared with. */
static void write_objection(struct catalog_txn *txn, const struct readers *readers,
                            const struct history_finding *finding, struct message other, char *out,
                            size_t size)
{
    const struct objection *objection = &finding->objection;
    const struct promotion_item *item = finding->item;
    const bool is_inherited = objection->is_by_label && objection->is_renewed;
    char decision[DECISION_SIZE] = "";

    switch (objection->kind) {
    case OBJECTION_OLDER:
        message_write(out, size, MESSAGE(SAY_IS_OLDER, other));
        break;
    case OBJECTION_REJECTED:
        write_decision(txn, readers, objection->promotion, decision);
        message_write(out, size, MESSAGE(SAY_WAS_REJECTED, message_quote(decision)));
        break;
    case OBJECTION_LOWERS_TAG:
        message_write(out, size,
                      objection->tag[0] != '\0' ? MESSAGE(SAY_IS_BELOW_TAG, other, objection->tag)
                                                : MESSAGE(SAY_IS_BELOW_HEAD, other));
        break;
    case OBJECTION_REBUILT:
        message_write(out, size,
                      MESSAGE(index_lists(txn, item->source, &item->root, &objection->earlier)
                                  ? SAY_TAKEN_BY_PART
                                  : SAY_REBUILDS,
                              objection->tag));
        break;
    case OBJECTION_RETURNS_TAG:
        message_write(out, size, MESSAGE(SAY_HAS_LOST_TAG, objection->tag, other));
        break;
    case OBJECTION_REPLACED:
        message_write(out, size, MESSAGE(SAY_WAS_REPLACED, other));
        break;
    case OBJECTION_WITHDRAWN:
        write_decision(txn, readers, objection->promotion, decision);
        message_write(
            out, size,
            MESSAGE(objection->is_withdrawn_by_name ? SAY_WAS_WITHDRAWN : SAY_WAS_ROLLED_BACK,
                    message_quote(decision),
                    MESSAGE(is_inherited ? SAY_UNLESS_INHERITED : SAY_NOTHING)));
        break;
    case OBJECTION_NONE:
        IMPOSSIBLE("a finding has an objection");
    }
}

static void add_finding(struct catalog_txn *txn, const struct readers *readers,
                        const struct history_finding *finding, struct gate_outcome *out)
{
    const struct objection *objection = &finding->objection;
    const struct bytes target = finding->item->target;
    const bool is_rebuild =
        strcmp(objection->other, objection->name) == 0 && !objection->is_by_label &&
        (objection->kind == OBJECTION_REPLACED ? !replays_below(txn, LEVEL_11)
                                               : catalog_level(txn) >= LEVEL_12);
    const struct message other = is_rebuild ? MESSAGE(SAY_A_REBUILD)
                                 : objection->other[0] != '\0'
                                     ? MESSAGE(SAY_QUOTE, objection->other)
                                     : MESSAGE(SAY_NOTHING);
    char fault[2 * DECISION_SIZE];

    write_objection(txn, readers, finding, other, fault, sizeof fault);
    if (objection->is_by_label ||
        (objection->is_renewed && !digest_equal(&objection->earlier, &finding->item->root))) {
        gate_say_more(out,
                      MESSAGE(SAY_RELEASE_OF_COMMIT, target, objection->name, message_quote(fault),
                              other.code != SAY_NOTHING ? other : MESSAGE(SAY_AN_IMAGE)));
    } else {
        gate_say_more(out, MESSAGE(objection->is_renewed ? SAY_RELEASE_OF_IMAGE : SAY_RELEASE,
                                   target, objection->name, message_quote(fault)));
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
    const struct objection *objection = &finding->objection;
    const struct digest *image = &objection->earlier;
    struct manifest_record manifest;
    uint64_t last = 0;

    if (objection->kind < OBJECTION_RETURNS_TAG || objection->is_renewed ||
        objection->is_image_current ||
        catalog_manifest(txn, item->target, image, &manifest) != OK) {
        return 0;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        struct bytes tag = item->tags[i].name;
        uint64_t revision = words_have(item->notes, NOTE_ADDED, tag)
                                ? 0
                                : revision_of_tag(txn, item->target, tag, image);

        last = revision > last ? revision : last;
    }
    /* An automatic promotion may have only a channel, which its plan has left out. */
    WORD_FOR_EACH (note, item->notes) {
        if (last == 0 && (note.data[0] == NOTE_WISH || note.data[0] == NOTE_NAME)) {
            last = revision_of_tag(txn, item->target, word_unmarked(note), image);
        }
    }
    /* The release that has left may have had another spelling of its name. */
    if (last == 0 && catalog_level(txn) >= LEVEL_12) {
        last = revision_of_tag(txn, item->target,
                               bytes_of_string(objection->kind == OBJECTION_WITHDRAWN
                                                   ? objection->other
                                                   : objection->name),
                               image);
    }
    return last;
}

static const enum message_code renewals[] = {[RENEWAL_NAME] = FIX_BY_NAME,
                                             [RENEWAL_VERSION] = FIX_BY_VERSION,
                                             [RENEWAL_COMMIT] = FIX_BY_COMMIT,
                                             [RENEWAL_BOTH] = FIX_BY_BOTH};

/* Images inherit labels, so the commit may be that of the base image. */
static void advise_on_label(const struct stage *stage, const struct promotion_item *item,
                            struct gate_outcome *out)
{
    struct buffer options;

    buffer_init(&options, sizeof out->next);
    for (size_t i = 0; i < item->n_tags; i++) {
        buffer_print(&options, " --tag " BYTES_FMT, BYTES_ARG(item->tags[i].name));
    }
    gate_advise(out,
                MESSAGE(FIX_LABEL, item->source, &item->root, stage->name, buffer_view(&options)));
    buffer_release(&options);
}

/* findings: the weightiest ones, of which the first goes backward. */
static void advise(struct catalog_txn *txn, const struct stage *stage,
                   const struct history_finding *findings, size_t n, struct gate_outcome *out)
{
    const struct objection *first = &findings[0].objection;
    /* Only a lower version can enter without the stage's channel. */
    const bool may_omit_tag =
        first->kind == OBJECTION_LOWERS_TAG &&
        (replays_below(txn, LEVEL_11) ||
         (first->tag[0] != '\0' && (stage->channel == NULL || first->renewal == RENEWAL_VERSION)));
    char rollbacks[GATE_NEXT_SIZE] = "";

    if (first->is_by_label) {
        advise_on_label(stage, findings[0].item, out);
        return;
    }
    for (size_t i = 0; i < n && i < NAMED_MAX; i++) {
        uint64_t revision = revision_to_restore(txn, &findings[i]);

        if (revision != 0) {
            message_append(rollbacks, sizeof rollbacks,
                           MESSAGE(FIX_TO_REVISION, findings[i].item->target, revision));
        }
    }
    gate_advise(out, MESSAGE(may_omit_tag ? FIX_OMIT_TAG_OR_RENEW : FIX_RENEW,
                             MESSAGE(renewals[first->renewal]),
                             rollbacks[0] != '\0' ? MESSAGE(SAY_ALL_OF, message_quote(rollbacks))
                                                  : MESSAGE(SAY_NOTHING)));
}

/* --- the outcome ------------------------------------------------------------------------------ */

/* Only the text is kept when a promotion ends, so that of a refusal has the remedy too. */
static void write_outcome(struct catalog_txn *txn, const struct stage *stage,
                          const struct readers *readers, const struct history_finding *findings,
                          size_t n, enum gate_result result, struct gate_outcome *out)
{
    *out = (struct gate_outcome){.id = HISTORY_CHECK,
                                 .type = HISTORY_CHECK,
                                 .result = result,
                                 .code = kinds[findings[0].objection.kind].code};
    for (size_t i = 0; i < n && i < NAMED_MAX; i++) {
        add_finding(txn, readers, &findings[i], out);
    }
    if (n > NAMED_MAX) {
        gate_say_more(out, MESSAGE(SAY_MORE_RELEASES, n - NAMED_MAX));
    }
    if (result == GATE_WARN) {
        gate_advise(out, MESSAGE(FIX_OLD_JOB));
        return;
    }
    advise(txn, stage, findings, n, out);
    if (stage->override.min > 0) {
        gate_say(out, MESSAGE(SAY_HISTORY_FAILS, message_quote(out->text)));
        gate_advise(out, MESSAGE(FIX_OR_OVERRIDE_HISTORY, message_quote(out->next)));
    } else {
        gate_say(out,
                 MESSAGE(SAY_HISTORY_ENDS, message_quote(out->text), message_quote(out->next)));
        gate_advise(out, MESSAGE(FIX_SUPERSEDED));
    }
}

/* --- the check -------------------------------------------------------------------------------- */

static unsigned weight_of(const struct objection *objection)
{
    return objection_goes_back(objection) * (OBJECTION_WITHDRAWN + 1u) + objection->kind;
}

/* Inserts the finding among the NAMED_MAX weightiest of n earlier ones, after its equals. */
static void keep_finding(struct history_finding findings[NAMED_MAX + 1], size_t n,
                         const struct history_finding *finding)
{
    size_t at = n < NAMED_MAX ? n : NAMED_MAX;

    for (; at > 0 && weight_of(&findings[at - 1].objection) < weight_of(&finding->objection);
         at--) {
        findings[at] = findings[at - 1];
    }
    findings[at] = *finding;
}

/* A request that was open when forward_only became the default gets only a warning, as long as its
 * repository is as its approvers saw it. */
static bool is_spared(struct catalog_txn *txn, const struct stage *stage,
                      const struct promotion *promotion, const struct promotion_item *item)
{
    struct list_change last;

    return !stage->states_forward_only && !promotion_has_rules_of(txn, promotion, LEVEL_12) &&
           (!list_change_find(txn, item->target, &ENVIRONMENT_NOW, &last) ||
            last.time_ms < catalog_level_since(txn, LEVEL_12) || last.promotion.size == 0);
}

/* A promotion from before the level keeps its gates, unless the pipeline asks for the guarantee.
 * One that is only planned may have no time yet. */
static bool applies(struct catalog_txn *txn, const struct stage *stage,
                    const struct promotion *promotion)
{
    bool is_checked = promotion->created_ms == 0 ||
                      promotion->created_ms >= catalog_level_since(txn, LEVEL_10);

    for (size_t i = 0; i < promotion->n_items && !is_checked; i++) {
        is_checked = stage_is_forward_only(txn, stage) &&
                     !is_spared(txn, stage, promotion, &promotion->items[i]);
    }
    return is_checked && !replays_below(txn, LEVEL_10) && promotion_is_release(promotion);
}

bool history_check(struct catalog_txn *txn, const struct stage *stage,
                   const struct promotion *promotion, struct gate_outcome *out)
{
    struct history_finding findings[NAMED_MAX + 1];
    bool fails = false;
    size_t n = 0;

    if (!applies(txn, stage, promotion)) {
        return false;
    }
    for (size_t i = 0; i < promotion->n_items; i++) {
        struct history_finding finding = {.item = &promotion->items[i]};

        objection_find(txn, stage, promotion, &promotion->items[i], &finding.objection);
        if (finding.objection.kind != OBJECTION_NONE) {
            keep_finding(findings, n++, &finding);
            fails |= stage_is_forward_only(txn, stage) && objection_goes_back(&finding.objection) &&
                     !is_spared(txn, stage, promotion, finding.item);
        }
    }
    if (n > 0) {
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

    objection_find(txn, stage, NULL, item, &finding.objection);
    if (finding.objection.kind == OBJECTION_NONE) {
        return false;
    }
    write_outcome(txn, stage, &(struct readers){item, 1}, &finding, 1, GATE_WARN, out);
    *is_ruled_out =
        objection_goes_back(&finding.objection) &&
        (stage_is_forward_only(txn, stage) || finding.objection.kind == OBJECTION_WITHDRAWN);
    return true;
}

bool history_check_fails(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion *promotion)
{
    struct gate_outcome outcome;

    return stage_is_forward_only(txn, stage) && history_check(txn, stage, promotion, &outcome) &&
           outcome.result == GATE_FAIL;
}

void history_check_add_warning(const struct gate_outcome *outcome, json_t *details)
{
    json_object_set_new(details, "warning",
                        json_pack("{s:s, s:o}", "code", outcome->code, "text",
                                  message_to_json(bytes_of_string(outcome->text))));
}

const char *history_check_meaning(struct bytes code)
{
    for (size_t i = OBJECTION_OLDER; i <= OBJECTION_WITHDRAWN; i++) {
        if (bytes_equal_string(code, kinds[i].code)) {
            return kinds[i].meaning;
        }
    }
    return NULL;
}
