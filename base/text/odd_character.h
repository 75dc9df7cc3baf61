#ifndef BASE_TEXT_ODD_CHARACTER_H
#define BASE_TEXT_ODD_CHARACTER_H

#include "base/bytes.h"
#include "base/error.h"

/* Characters that get into files unnoticed, from web pages, word processors and other encodings.
 * People cannot see them, or take them for others, so a message has to name them and their place.
 */

enum odd_kind {
    ODD_NONE,
    ODD_INVISIBLE, /* Spaces other than ' ', and controls other than tabs and line ends. */
    ODD_QUOTE,     /* Typographic. */
    ODD_DASH,
    ODD_NOT_UTF8,
};

struct odd_character {
    enum odd_kind kind;
    size_t at, size; /* In bytes. If there is none: the size of the text, and 0. */
    unsigned code;
};

/* The first one at the offset from, or after it. */
struct odd_character odd_character_find(struct bytes text, size_t from);

/* "line 3, column 5 has an invisible character (U+00A0): ...". odd is one in text, which
 * is the whole file. */
void odd_character_describe(struct bytes text, struct odd_character odd, struct reason *out);

#endif
