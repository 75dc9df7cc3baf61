#ifndef BASE_TEXT_LETTERS_H
#define BASE_TEXT_LETTERS_H

#include "base/bytes.h"

#include <stddef.h>

/* The longest start of text that has at most size bytes and cuts no character. The text need not be
 * valid UTF-8. Stored records depend on the exact result. */
struct bytes letters_start(struct bytes text, size_t size);

/* Copy the first n bytes of text, or as many as fit, without cutting a character: the result is
 * valid UTF-8 if text was. */
void letters_copy(char *out, size_t size, const char *text, size_t n);

/* If text fills its buffer of size bytes, and so was probably cut, end it with "...": after a whole
 * word if one ends nearby, otherwise after a whole character. */
void letters_mark_cut(char *text, size_t size);

/* Change ASCII letters to capitals, in place. Ids are compared in this form. */
void letters_to_capitals(char *text);

/* Turn the ASCII letters of a text into lower case, in place. */
void letters_lower(char *text);

#endif
