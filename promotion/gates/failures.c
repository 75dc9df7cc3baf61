#include "promotion/gates/failures.h"

#include "promotion/gates/gate.h"
#include "promotion/gates/gate_kind.h"
#include "promotion/gates/scope.h"

#include <string.h>

/* The text leaves room for the clauses that overrides add. */
constexpr size_t NAMED_SIZE = PROMOTION_REFUSAL_MAX - 256;

struct numbering {
    const struct failure_visitor *visitor;
    size_t item_number;
};

static void visit_numbered(void *data, const struct gate_outcome *failure)
{
    const struct numbering *numbering = data;
    struct gate_outcome numbered = *failure;

    numbered.item_number = numbering->item_number;
    numbering->visitor->visit(numbering->visitor->data, &numbered);
}

static void visit_image(const struct gate_input *input, size_t index,
                        const struct failure_visitor *visitor)
{
    const struct failure_visitor numbered = {visit_numbered,
                                             &(struct numbering){visitor, index + 1}};
    const struct gate_kind *kind = input->gate->kind;
    struct promotion promotion = *input->promotion;
    struct gate_outcome outcome = {.result = GATE_PASS, .code = ""};
    struct gate_input alone = *input;

    promotion.items += index;
    promotion.n_items = 1;
    promotion.n_leaving = 0;
    alone.promotion = &promotion;
    if (kind->list_failures != NULL) {
        kind->list_failures(&alone, &numbered);
        return;
    }
    kind->decide(&alone, &outcome);
    /* Such a gate waits only for time or for the registry, so nobody has anything to fix. */
    if (outcome.result != GATE_PASS && outcome.result != GATE_PENDING) {
        visit_numbered(numbered.data, &outcome);
    }
}

void failures_visit(const struct gate_input *input, const struct failure_visitor *visitor)
{
    const struct gate_kind *kind = input->gate->kind;

    if (!kind->judges_each_image) {
        if (kind->list_failures != NULL) {
            kind->list_failures(input, visitor);
        }
        return;
    }
    for (size_t i = 0; i < input->promotion->n_items; i++) {
        if (scope_has_item(input->txn, input->gate, &input->promotion->items[i])) {
            visit_image(input, i, visitor);
        }
    }
}

/* The outcome keeps what belongs to the gate as a whole, such as its id and its evidence. */
static void take_over(struct gate_outcome *out, const struct gate_outcome *failure)
{
    out->result = failure->result;
    out->code = failure->code;
    out->item_number = failure->item_number;
    memcpy(out->text, failure->text, sizeof out->text);
    memcpy(out->next, failure->next, sizeof out->next);
    memcpy(out->check, failure->check, sizeof out->check);
}

void failures_keep_first(void *data, const struct gate_outcome *failure)
{
    struct gate_outcome *out = data;

    if (out->result == GATE_PASS) {
        take_over(out, failure);
    }
}

struct worst {
    struct gate_outcome outcome; /* The first of them, with the texts of all. */
    size_t n, n_omitted;
    size_t n_visited; /* It includes the lesser failures. */
};

static void keep_worst(void *data, const struct gate_outcome *failure)
{
    struct worst *worst = data;
    struct gate_outcome *all = &worst->outcome;

    worst->n_visited++;
    if (failure->result > all->result) {
        *all = *failure;
        worst->n = 1;
        worst->n_omitted = 0;
        return;
    }
    if (failure->result < all->result) {
        return;
    }
    worst->n++;
    if (all->item_number != failure->item_number) {
        all->item_number = 0;
    }
    if (worst->n_omitted == 0 && strlen(all->text) + strlen(failure->text) < NAMED_SIZE) {
        message_append_written(all->text, sizeof all->text, failure->text);
    } else {
        worst->n_omitted++;
    }
}

void failures_name_all(const struct gate_input *input, struct gate_outcome *out)
{
    const struct gate_kind *kind = input->gate->kind;
    struct worst worst UNCLEARED;

    /* The parts of a gate "any" have named their own. */
    if (out->result == GATE_PASS || input->gate->n_parts > 0) {
        return;
    }
    out->is_only_failure = kind->list_failures == NULL &&
                           (!kind->judges_each_image || input->promotion->n_items <= 1);
    if (out->is_only_failure || (kind->list_failures == NULL && out->result == GATE_PENDING)) {
        return;
    }
    worst = (struct worst){.outcome.result = GATE_PASS};
    failures_visit(input, &(struct failure_visitor){keep_worst, &worst});
    out->is_only_failure = worst.n_visited <= 1;
    if (worst.outcome.result < out->result ||
        (worst.outcome.result == out->result && worst.n == 1)) {
        return;
    }
    take_over(out, &worst.outcome);
    if (worst.n_omitted > 0) {
        gate_say_more(out, MESSAGE(SAY_MORE_FAILURES, worst.n_omitted));
    }
}
