#ifndef NODE_CORE_YAML_TYPOS_H
#define NODE_CORE_YAML_TYPOS_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>

/* For yaml_tree.c: the mistakes in YAML that people cannot see. text is the whole file. */

/* Lines and characters, from 0. */
struct yaml_place {
    size_t line, column;
};

/* A scalar without quotes, or in single ones. In the other styles, every character is meant. */
struct yaml_word {
    struct bytes value;
    size_t line; /* From 0. */
    bool is_quoted;
};

/* Is the value of this key a text for people, in which every character may be meant? */
bool yaml_key_takes_prose(const char *key);

/* Has it a character that only looks like YAML's syntax, such as a no-break space after a colon?
 * YAML would make it part of the value. True: why names it, with line and column. */
bool yaml_typo_in_word(struct bytes text, const struct yaml_word *word, struct reason *why);

/* Say why the bytes at about this offset are no text. Returns their line, from 1. *names_line tells
 * whether why begins with it. */
size_t yaml_typo_in_bytes(struct bytes text, size_t offset, bool *names_line, struct reason *why);

/* Add the likely cause to the parser's problem at a place; all was well before the line since. */
void yaml_typo_in_syntax(struct bytes text, const char *problem, size_t since,
                         struct yaml_place place, struct reason *why);

#endif
