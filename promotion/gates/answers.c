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
    if (is_root) {
        answers->root = *one->out;
        answers->is_root_bare = one->is_bare;
        return;
    }
    answer_merge(&answers->images, one->out);
    if (!one->is_lacking) {
        answer_merge(&answers->against, one->out);
    }
    answers->has_images = answers->has_images || !one->is_bare || one->ignored.algorithm != 0;
}

void answers_merge(const struct evidence_answers *answers, const struct evidence_rule *rule,
                   struct gate_outcome *out)
{
    if (answers->is_root_bare && answers->has_images) {
        answer_merge(out, &answers->images);
        return;
    }
    answer_merge(out, &answers->root);
    if (rule->is_veto && !gate_result_passes(answers->against.result)) {
        answer_merge(out, &answers->against);
    }
}
