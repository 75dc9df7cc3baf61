#include "promotion/gates/hint.h"

#include "promotion/evidence/evidence.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/findings.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/replay.h"

constexpr int IMAGES_MAX = 16; /* The images of an index that are searched. */

/* Is signed evidence of the wanted kind attached to this other digest? */
static bool has_wanted(const struct evidence_case *one, const struct promotion_item *item,
                       const struct digest *digest)
{
    const struct gate_input *input = one->input;
    struct findings findings;
    bool is_found = false;

    findings_load(input->txn, item->source, digest, NULL, &input->stage->trust, input->now_ms,
                  &findings);
    for (size_t i = 0; i < findings.n_facts && !is_found; i++) {
        is_found = findings.facts[i].signer_kind != SIGNER_NONE &&
                   one->is_wanted(one, &findings.facts[i]);
    }
    findings_release(&findings);
    return is_found;
}

static bool an_image_has_wanted(const struct evidence_case *one, const struct promotion_item *item,
                                const struct manifest_record *index)
{
    struct reference ref;
    size_t n = 0;

    REFERENCE_FOR_EACH (ref, index) {
        if (ref.kind != REFERENCE_MANIFEST) {
            continue;
        }
        if (has_wanted(one, item, &ref.digest)) {
            return true;
        }
        if (++n == IMAGES_MAX) {
            break;
        }
    }
    return false;
}

void evidence_hint(struct evidence_case *one, const struct image_manifest *manifest,
                   const struct promotion_item *item)
{
    if (!one->is_bare || one->is_wanted == NULL || gate_result_passes(one->out->result) ||
        replays_below(one->input->txn, IMAGE_PARTS_LEVEL)) {
        return;
    }
    if (manifest->is_root ? manifest->is_index && an_image_has_wanted(one, item, manifest->record)
                          : has_wanted(one, item, &item->root)) {
        gate_say_more(one->out,
                      MESSAGE(manifest->is_root ? SAY_ATTACHED_TO_IMAGE : SAY_ATTACHED_TO_INDEX));
    }
}
