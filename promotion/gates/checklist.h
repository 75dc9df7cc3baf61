#ifndef PROMOTION_GATES_CHECKLIST_H
#define PROMOTION_GATES_CHECKLIST_H

#include <jansson.h>

struct gate;

/* Appends {"id", "text"} for each question of the gate, which may be of any type, and of its parts.
 * "text" is absent if the question has none. */
void checklist_list_questions(const struct gate *gate, json_t *list);

#endif
