#ifndef PROMOTION_VIEWS_TOPIC_H
#define PROMOTION_VIEWS_TOPIC_H

#include "base/bytes.h"

#include <jansson.h>

/* What a text of a promotion is about, which decides who may read it (node/api/promotion/sight.h).
 * An evaluation knows the image or the hold behind each outcome. Of a stored text, only its code
 * and the type of its gate are known. */

struct gate_outcome;

enum topic_kind {
    TOPIC_PROMOTION, /* Any of its images, or unknown. */
    TOPIC_NO_IMAGE,  /* Only the pipeline, people, the time, or the ids of other promotions. */
    TOPIC_ITEM,
    TOPIC_HOLD,
};

struct topic {
    enum topic_kind kind;
    size_t item;        /* For TOPIC_ITEM: its index in the promotion. */
    struct bytes hold;  /* For TOPIC_HOLD: its id, borrowed from the gate's view. */
    bool is_of_targets; /* It tells the record of the target: promotion/evaluation/history_check.h.
                         */
    bool is_in_summary; /* The promotion's summary may quote the text. */
};

#define TOPIC_WHOLE ((struct topic){.kind = TOPIC_PROMOTION})

/* The topic of a stored text with this code, which may be empty. */
struct topic topic_of_code(struct bytes code);

/* Note the outcome's topic in the view of its gate. The note must not be stored or sent. */
void topic_add(const struct gate_outcome *outcome, bool is_in_summary, json_t *gate);
/* The topic of the texts in the view of a gate, with or without that note. */
struct topic topic_of_gate(const json_t *gate);
/* Remove the note, if there is one. */
void topic_remove(json_t *gate);

#endif
