#ifndef PROMOTION_GATES_GATES_H
#define PROMOTION_GATES_GATES_H

#include "base/digest.h"
#include "base/text/name.h"
#include "promotion/policy/pipeline.h"
#include "promotion/wording/message.h"

/* Outcomes of gates. A gate is a pure decision over the replicated state and a time: the same
 * functions explain a blocked promotion on any node and allow its commit in apply. */

/* From passing to failing. Warn: the gate does not pass, but its mode lets the promotion through.
 * Overridden: it does not pass, but people overrode it (promotion/holds/override.h). */
enum gate_result { GATE_PASS, GATE_WARN, GATE_OVERRIDDEN, GATE_PENDING, GATE_FAIL };

constexpr int GATE_EVIDENCE_MAX = 8;
constexpr size_t GATE_TEXT_SIZE = MESSAGE_SIZE;
constexpr size_t GATE_NEXT_SIZE = MESSAGE_SIZE / 2;
constexpr int GATE_CHECK_SIZE = 129;
constexpr int GATE_HOLD_SIZE = 27;

struct gate_outcome {
    char id[PIPELINE_NAME_MAX + 1];
    const char *type;
    enum gate_result result;
    bool is_for_people; /* If pending: people have to decide. */
    bool is_by_scanner; /* If it fails: by the result of one of the registry's scanners. */
    const char *code;   /* Stable, such as "APPROVALS_MISSING"; "" if it passes. */
    /* These two are written messages (promotion/wording/message.h). */
    char text[GATE_TEXT_SIZE]; /* The actual and the required state. */
    char next[GATE_NEXT_SIZE]; /* The next step; "" if it passes. */
    uint64_t ready_ms;         /* The time when it passes by itself; 0: not by time alone. */
    /* The change_head() of another repository whose changes may let it pass, or 0. Not stored. */
    uint64_t awaited_repository;
    /* The evidence for the outcome, for receipts. */
    struct digest evidence[GATE_EVIDENCE_MAX];
    size_t n_evidence;
    /* Values for short texts (promotion/gates/brief.h). They are not stored. */
    char check[GATE_CHECK_SIZE]; /* The name of the check that does not pass; "": none. */
    size_t tally_at;             /* Where the count of exemptions begins in text; 0: it has none. */
    /* gate_steps() is known to list no more than one step, so that it need not decide the gate
     * again. Not stored. */
    bool is_only_failure;
    /* What text and next are about (promotion/views/topic.h); with neither, the whole promotion.
     * They are not stored. */
    size_t item_number;        /* See gate_is_about(); 0: none. */
    char hold[GATE_HOLD_SIZE]; /* The id of the only hold that they name; "": none. */
};

#endif
