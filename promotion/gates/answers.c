#include "promotion/gates/answers.h"

#include "promotion/gates/evidence.h"
#include "promotion/gates/gate.h"

void answer_merge(struct gate_outcome *out, const struct gate_outcome *one)
{
    struct gate_outcome before = *out;
    size_t i;

    if (one->result > out->result || out->text[0] == '\0') {
        *out = *one;
        memcpy(out->evidence, before.evidence, sizeof out->evidence);
        out->n_evidence = before.n_evidence;
    }
    for (i = 0; i < one->n_evidence; i++) {
        gate_cite(out, &one->evidence[i]);
    }
}

void answers_add(struct evidence_answers *answers, const struct evidence_case *one, bool is_root)
{
    enum cause_rank cause = one->is_lacking ? one->cause.rank : CAUSE_NONE;

    if (is_root) {
        answers->root_cause = cause;
        answers->root = *one->out;
        answers->is_root_bare = one->is_bare;
        return;
    }
    /* If all failing images lack evidence, show the one with the most relevant cause. */
    if (one->out->result == answers->images.result && cause > answers->images_cause &&
        answers->against.result < one->out->result) {
        answers->images.text[0] = '\0';
    }
    if (one->out->result > answers->images.result || answers->images.text[0] == '\0') {
        answers->images_cause = cause;
    }
    answer_merge(&answers->images, one->out);
    answers->has_bare_image = answers->has_bare_image || one->is_bare;
    if (!one->is_lacking && !one->is_unfit) {
        answer_merge(&answers->against, one->out);
    }
    answers->has_images = answers->has_images || !one->is_bare || one->ignored.algorithm != 0;
}

/* For a root without evidence that counts. */
static bool do_images_answer(const struct evidence_answers *answers)
{
    enum cause_rank root = answers->root_cause, images = answers->images_cause;

    if (!answers->has_images) {
        return images > root && images > CAUSE_UNSIGNED &&
               answers->images.result >= answers->root.result;
    }
    return !answers->has_bare_image || !gate_result_passes(answers->against.result) ||
           root <= images || root <= CAUSE_UNSIGNED ||
           answers->root.result < answers->images.result;
}

void answers_merge(const struct evidence_answers *answers, const struct evidence_rule *rule,
                   struct gate_outcome *out)
{
    if (answers->is_root_bare && do_images_answer(answers)) {
        answer_merge(out, &answers->images);
        return;
    }
    answer_merge(out, &answers->root);
    if (rule->is_veto && !gate_result_passes(answers->against.result)) {
        answer_merge(out, &answers->against);
    }
}
