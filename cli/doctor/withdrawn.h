#ifndef CLI_DOCTOR_WITHDRAWN_H
#define CLI_DOCTOR_WITHDRAWN_H

#include <jansson.h>

struct findings;

/* Judge the answer of /api/v1/withdrawn-tags. A withdrawn image is a problem if a channel serves
 * it, or if a tool may select it from the tag list. Older ones that are listed get a note. */
void withdrawn_tags_find(const json_t *answer, struct findings *out);

#endif
