#ifndef PROMOTION_GATES_CAUSE_H
#define PROMOTION_GATES_CAUSE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/wording/message.h"

#include <stddef.h>

/* Why the evidence that a gate wants is missing. Often several attachments do not count, and the
 * gate names the one that comes closest to what it wants. Causes are only noted from LEVEL_11 on.
 * Private to promotion/gates/. */

struct evidence_case;

/* From the least to the most relevant. */
enum cause_rank {
    CAUSE_NONE,
    CAUSE_UNRELATED,  /* Evidence of another kind was rejected. */
    CAUSE_UNSIGNED,   /* Build tools add such statements unasked. */
    CAUSE_OTHER_GATE, /* An attestation, where a signature is wanted. */
    CAUSE_UNREADABLE, /* Evidence of an unknown kind was rejected. */
    CAUSE_UNFIT,      /* It is of the wanted kind, but does not meet the gate's settings. */
    CAUSE_REJECTED,   /* Evidence of the wanted kind was rejected. */
};

struct cause {
    enum cause_rank rank;
    struct digest evidence;
    enum message_code why; /* SAY_NOTHING: the verifier refused it. */
    struct bytes refusal;  /* What the verifier wrote, borrowed from the transaction. */
};

/* Keep this cause for the case, if it is more relevant than those before it. */
void cause_note(struct evidence_case *one, enum cause_rank rank, const struct digest *evidence,
                enum message_code why);
/* Note the causes among all findings of the case. Call it before any fact is dropped, and after
 * one->is_wanted is set. */
void cause_find(struct evidence_case *one);
/* Add the cause to the outcome's text. The case must have a cause. */
void cause_describe(struct evidence_case *one);
/* After the check: if the gate fails for evidence that is outdated or does not match, also name
 * rejected evidence of the wanted kind, which may have been meant to replace it. */
void cause_add_rejection(struct evidence_case *one);

#endif
