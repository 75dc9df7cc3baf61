#ifndef BASE_TEXT_JSON_CONDITION_H
#define BASE_TEXT_JSON_CONDITION_H

#include "base/error.h"

#include <jansson.h>

/* A condition on one value of a JSON document: {"pointer": "/summary/coverage", "op": ">=",
 * "value": 80}. Pointers are those of RFC 6901; "" is the whole document. Numbers are compared as
 * numbers, strings as bytes; values of different types satisfy only "!=". */

enum json_operator {
    JSON_EQUAL,
    JSON_UNEQUAL,
    JSON_LESS,
    JSON_AT_MOST,
    JSON_MORE,
    JSON_AT_LEAST,
    JSON_IN,      /* Value: a list; one element is equal. */
    JSON_MATCHES, /* Value: a string with '*' for any characters. */
    JSON_EXISTS,  /* Value: true (the default) or false. */
};

struct json_condition {
    const char *pointer;
    enum json_operator operator;
    const json_t *value; /* Borrowed from the document. */
};

/* ERROR_INVALID with a sentence that begins with place. */
enum error json_condition_parse(const json_t *object, const char *place, struct json_condition *out,
                                struct reason *why);
/* A missing value satisfies only "exists: false". */
bool json_condition_holds(const struct json_condition *condition, const json_t *document);
/* ">=", and the value to compare with ("": none), for sentences. */
const char *json_condition_operator(const struct json_condition *condition);
void json_condition_wanted(const struct json_condition *condition, char *text, size_t size);
/* The value at the pointer, as a short text. */
void json_condition_value(const struct json_condition *condition, const json_t *document,
                          char *text, size_t size);

#endif
