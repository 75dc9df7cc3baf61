#include "promotion/gates/scan_incomplete.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/evidence/scan_gaps.h"
#include "promotion/gates/evidence.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/gates.h"
#include "promotion/gates/vulnerabilities.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "store/catalog/replay.h"

#include <stdio.h>
#include <string.h>

/* What closes each gap. */
static const char *const remedies[SCAN_GAP_N] = {
    [SCAN_GAP_UNIDENTIFIED_ARCHIVES] = "give the scanner a Java index, or keep their metadata",
    [SCAN_GAP_UNREAD_SYSTEM] = "keep the database of the package manager in the image",
    [SCAN_GAP_UNSUPPORTED_SYSTEM] = "build it on a system that the scanner supports",
    [SCAN_GAP_END_OF_LIFE] = "build it on a release that still gets security updates",
    [SCAN_GAP_UNKNOWN_LAYERS] = "build it with layers of the standard media types",
    [SCAN_GAP_UNSUPPORTED_LANGUAGE] = "give the scanner a full database, or correct the version",
    [SCAN_GAP_OLD_WORKER] = "upgrade the scan workers and scan it again",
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
    char names[SCAN_GAP_N * 32] = "", next[GATE_NEXT_SIZE], digest[DIGEST_TEXT_MAX];
    size_t used;

    for (enum scan_gap gap = first; gap < SCAN_GAP_N; gap++) {
        used = strlen(names);
        if ((refused->gaps & SCAN_GAP_BIT(gap)) != 0) {
            snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "",
                     scan_gap_names[gap]);
        }
    }
    if (first == SCAN_GAP_OLD_WORKER) {
        digest_format(one->subject, digest);
        snprintf(next, sizeof next,
                 "add %s to the gate's allow_incomplete, or %s: caisson scan run " BYTES_FMT "@%s",
                 names, remedies[first], BYTES_ARG(one->item->source), digest);
    } else {
        snprintf(next, sizeof next, "%s; or accept the risk: add %s to the gate's allow_incomplete",
                 remedies[first], names);
    }
    evidence_fail(one, "SCAN_INCOMPLETE", next, "the scan by %.*s is incomplete (%s): %s",
                  BYTES_ARG(author), names, refused->text);
}
