#include "promotion/gates/scan_incomplete.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/reports/scan_gaps.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

/* What closes each gap, except that of an old worker. */
static const enum message_code remedies[SCAN_GAP_N] = {
    [SCAN_GAP_UNIDENTIFIED_ARCHIVES] = FIX_UNIDENTIFIED_ARCHIVES,
    [SCAN_GAP_UNREAD_SYSTEM] = FIX_UNREAD_SYSTEM,
    [SCAN_GAP_UNSUPPORTED_SYSTEM] = FIX_UNSUPPORTED_SYSTEM,
    [SCAN_GAP_END_OF_LIFE] = FIX_END_OF_LIFE,
    [SCAN_GAP_UNKNOWN_LAYERS] = FIX_UNKNOWN_LAYERS,
    [SCAN_GAP_UNSUPPORTED_LANGUAGE] = FIX_UNSUPPORTED_LANGUAGE,
};

static enum scan_gap first_of(unsigned gaps)
{
    enum scan_gap gap = 0;

    PRE(gaps != 0);
    while ((gaps & SCAN_GAP_BIT(gap)) == 0) {
        gap++;
    }
    return gap;
}

void scan_incomplete_find(const struct gate_input *input, const json_t *details,
                          bool is_of_registry, struct refused_gaps *out)
{
    const struct vulnerabilities_settings *settings = input->gate->settings;

    *out = (struct refused_gaps){.gaps = 0};
    if (!replays_below(input->txn, LEVEL_8)) {
        out->gaps = scan_gaps_of(details, is_of_registry) & ~settings->allowed_gaps;
    }
    if (out->gaps != 0) {
        snprintf(out->text, sizeof out->text, "%s", scan_gap_text(details, first_of(out->gaps)));
    }
}

void scan_incomplete_fail(struct evidence_case *one, struct bytes author,
                          const struct refused_gaps *refused)
{
    enum scan_gap first = first_of(refused->gaps);
    char names[SCAN_GAP_N * 32] = "";

    for (enum scan_gap gap = first; gap < SCAN_GAP_N; gap++) {
        if ((refused->gaps & SCAN_GAP_BIT(gap)) != 0) {
            gate_list_add(names, sizeof names, bytes_of_string(scan_gap_names[gap]));
        }
    }
    evidence_fail(one, "SCAN_INCOMPLETE",
                  MESSAGE(SAY_SCAN_INCOMPLETE, author, names, refused->text),
                  first == SCAN_GAP_OLD_WORKER
                      ? MESSAGE(FIX_OLD_WORKER, names, one->item->source, one->subject)
                      : MESSAGE(FIX_GAP, MESSAGE(remedies[first]), names));
}
