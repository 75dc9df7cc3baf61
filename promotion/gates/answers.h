#ifndef PROMOTION_GATES_ANSWERS_H
#define PROMOTION_GATES_ANSWERS_H

#include "promotion/gates/cause.h"
#include "promotion/gates/gates.h"

/* A gate's combined answer about the digests of one promoted image. Private to promotion/.
 *
 * Tools attach evidence to an index, or to each image in it. A gate that needs evidence about the
 * whole takes it from the index or, if that has none, from all images. Evidence against one of the
 * images always counts. If both lack evidence, the answer is the one with the more relevant cause,
 * unless that one is more lenient. */

struct evidence_case;
struct evidence_rule;

struct evidence_answers {
    struct gate_outcome root, images; /* images: the worst. */
    struct gate_outcome against;      /* The worst due to an image's evidence, not to a lack of
                                       * it. */
    bool is_root_bare;                /* The root has no evidence that counts. */
    bool has_images;                  /* An image has evidence. */
    bool has_bare_image;              /* An image has none that counts. */
    enum cause_rank root_cause, images_cause; /* Why root and images lack evidence. */
};

/* Merge one into out: the worse outcome wins, and the evidence cited by both is kept. */
void answer_merge(struct gate_outcome *out, const struct gate_outcome *one);

/* Add the outcome of a checked case. */
void answers_add(struct evidence_answers *answers, const struct evidence_case *one, bool is_root);
/* Merge the answer for the whole into out. */
void answers_merge(const struct evidence_answers *answers, const struct evidence_rule *rule,
                   struct gate_outcome *out);

#endif
