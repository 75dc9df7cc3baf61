#ifndef PROMOTION_GATES_FAILURES_H
#define PROMOTION_GATES_FAILURES_H

/* A gate stops at its first failure. These functions find the others, so that people can fix all of
 * them at once, and so that the record of an override has everything that was overridden. */

struct gate_input;
struct gate_outcome;

struct failure_visitor {
    /* The outcome is only valid during the call. */
    void (*visit)(void *data, const struct gate_outcome *failure);
    void *data;
};

/* Visits each failure of the gate, in the order of the images. It visits none if the gate judges
 * the promotion only as a whole. */
void failures_visit(const struct gate_input *input, const struct failure_visitor *visitor);

/* A visitor for decide(): the first failure becomes the outcome, which data points to. */
void failures_keep_first(void *data, const struct gate_outcome *failure);

/* out: the gate's decision. If it is no pass, its text then names all failures that are as bad as
 * the worst one, which also decides the result. It also sets out->is_only_failure. */
void failures_name_all(const struct gate_input *input, struct gate_outcome *out);

#endif
