#include "promotion/hold_check.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "promotion/gates/gate.h"
#include "promotion/gates/gates.h"
#include "promotion/holds.h"

#include <stdio.h>

bool hold_check(struct catalog_txn *txn, const struct stage *stage,
                const struct promotion *promotion, uint64_t now_ms, struct gate_outcome *out)
{
    static const char *const codes[] = {[HOLD_FREEZE] = "FROZEN",
                                        [HOLD_QUARANTINE] = "QUARANTINED",
                                        [HOLD_AUTOMATIC] = "AUTOMATIC_HELD"};
    static const char *const words[] = {[HOLD_FREEZE] = "frozen",
                                        [HOLD_QUARANTINE] = "a digest of it is quarantined",
                                        [HOLD_AUTOMATIC] = "automatic promotions wait, held"};
    char until[CLOCK_TEXT_MAX] = "";
    struct hold hold;

    (void)stage;
    if (!hold_find(txn, promotion, now_ms, &hold)) {
        return false;
    }
    *out = (struct gate_outcome){.type = hold_kind_name(hold.kind), .result = GATE_FAIL};
    snprintf(out->id, sizeof out->id, "%s", out->type);
    out->code = codes[hold.kind];
    out->ready_ms = hold.until_ms;
    out->is_abridged = gate_abridges(txn);
    snprintf(out->text, sizeof out->text, "%s by %.*s: %.*s",
             hold.is_found_by_content ? "an image with the same config and layers is quarantined"
                                      : words[hold.kind],
             BYTES_ARG(hold.actor), BYTES_ARG(gate_quote(out, hold.reason, 200)));
    if (!gate_has_new_texts(txn, promotion)) {
        snprintf(out->next, sizeof out->next, "%s: caisson %s lift %.*s",
                 hold.until_ms != 0 ? "wait for its end, or somebody who may lifts it"
                                    : "somebody who may lifts it",
                 hold.kind == HOLD_QUARANTINE ? "quarantine" : "freeze", BYTES_ARG(hold.id));
        return true;
    }
    if (hold.until_ms != 0) {
        clock_format(hold.until_ms, until);
    }
    snprintf(out->next, sizeof out->next, "%s%s%sask an administrator to run: caisson %s lift %.*s",
             hold.until_ms != 0 ? "wait until " : "", until, hold.until_ms != 0 ? ", or " : "",
             hold.kind == HOLD_QUARANTINE ? "quarantine" : "freeze", BYTES_ARG(hold.id));
    return true;
}
