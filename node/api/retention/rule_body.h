#ifndef NODE_API_RETENTION_RULE_BODY_H
#define NODE_API_RETENTION_RULE_BODY_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/retention/retention_rules.h"

#include <jansson.h>

/* Reads retention rules in the form of the API. */

struct rule_body {
    struct retention_rule rule; /* Borrows from the body and from the lists. */
    struct buffer repositories, tags, stages, kinds;
};

/* Bring the short forms of files into that of the API: one text for a list, and "keep: all". */
void rule_body_expand(json_t *body);
/* ERROR_INVALID with a sentence. Release *out in any case. */
enum error rule_body_read(struct bytes name, const json_t *body, struct rule_body *out,
                          struct reason *why);
void rule_body_release(struct rule_body *body);

/* The settings of the rule, without the time and the author of the last change. */
json_t *rule_json(const struct retention_rule *rule);

#endif
