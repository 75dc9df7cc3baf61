#ifndef BASE_CONTROLS_H
#define BASE_CONTROLS_H

#include "base/bytes.h"

#include <stddef.h>

/* Control characters in text from outside: C0, DEL and C1, which steer a terminal; those that
 * change the direction of text or break its lines; and those that YAML does not allow. Each byte
 * that is not part of a UTF-8 character counts as one, too. */

/* The code of a byte that is not UTF-8. */
constexpr unsigned CONTROL_NOT_UTF8 = 0xfffd;

struct control {
    size_t at, size; /* In bytes. If there is none: the size of the text, and 0. */
    unsigned code;   /* At most U+FFFF. */
};

/* The first control character of text. */
struct control control_find(struct bytes text);

/* For one line on a terminal: replace each control character by '?'. */
void controls_hide(char *text);

/* For quoted text in JSON and YAML: append text with each control character as \u009b. */
void controls_escape(struct buffer *out, struct bytes text);

#endif
