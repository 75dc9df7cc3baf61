#ifndef PROMOTION_GATES_GATE_SIGNERS_H
#define PROMOTION_GATES_GATE_SIGNERS_H

#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Whose evidence a gate can accept, and the faults that follow: it accepts nobody's, or that of
 * several signers without naming them. Both functions are pure. They take the document of a valid
 * pipeline, and that of one of its gates. */

enum gate_fault_kind {
    GATE_FAULT_NONE,
    GATE_FAULT_IMPOSSIBLE, /* No evidence can satisfy it. */
    GATE_FAULT_LAPSED,     /* The same, but only because signers were revoked or have expired. */
    GATE_FAULT_UNNAMED,    /* It must name its signers. */
};

struct gate_fault {
    enum gate_fault_kind kind;
    struct reason cause, remedy;
};

/* now_ms: the time of day, or 0 to take no signer as expired. */
struct gate_fault gate_signers_fault(const json_t *pipeline, const json_t *gate, uint64_t now_ms);
/* Returns a new object whose keys are the IDs of the signers whose evidence can count for the gate.
 * It leaves out the registry's scanners, and takes no signer as expired. */
json_t *gate_signers_list(const json_t *pipeline, const json_t *gate);

#endif
