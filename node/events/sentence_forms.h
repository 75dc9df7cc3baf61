#ifndef NODE_EVENTS_SENTENCE_FORMS_H
#define NODE_EVENTS_SENTENCE_FORMS_H

#include "base/bytes.h"

/* The wording of each type of event, and so of each action of the audit trail. Types are
 * "noun.verb". */

/* {word} stands for a word of node/events/sentence.c, or else for that member of the event's data
 * or details. */
struct sentence_form {
    const char *type, *text;
    const char *quote;   /* The member whose text follows a colon, if it has one. */
    const char *removal; /* The text for a rollback in which no image enters. */
    /* The event's reader may want to decide about this member, so the sentence ends with it. */
    const char *named;
    bool has_values; /* The text says all that matters of "before" and "after". */
};

/* Returns the form of a type, or NULL if it has none of its own. */
const struct sentence_form *sentence_form_of(struct bytes type);
/* For a type without a form, in which an object is added, changed or removed: returns what people
 * call that object, such as "the retention rule". NULL for any other type. */
const char *sentence_noun_of(struct bytes type);

#endif
