#ifndef PROMOTION_WORDING_TEMPLATE_H
#define PROMOTION_WORDING_TEMPLATE_H

#include "promotion/wording/message.h"

/* Fills the placeholders of promotion/wording/sentences.def. Private to promotion/wording/. */

struct template_set {
    /* Returns the template for a code other than SAY_NOTHING. */
    const char *(*find)(const struct template_set *set, enum message_code code);
    /* Only for templates with placeholders such as {1/RULE}: shortens the value, which begins at
     * start and ends with out. {0/RULE} shortens the clause so far. */
    void (*cut)(const struct template_set *set, struct bytes rule, size_t start,
                struct buffer *out);
};

/* The templates of sentences.def. */
extern const struct template_set template_sentences;

/* Appends the sentence for a written message. */
void template_fill(const struct template_set *set, struct bytes written, struct buffer *out);

#endif
