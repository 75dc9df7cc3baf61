#ifndef BASE_TEXT_WORDS_H
#define BASE_TEXT_WORDS_H

#include "base/bytes.h"

/* Short sets of tags and names, stored as one text in which a space follows each word. A word may
 * begin with a mark that says what it is. */

constexpr size_t WORDS_SIZE_MAX = 8 * 1024;

/* The words (struct bytes) of a text, borrowed from it. */
#define WORD_FOR_EACH(word, text)                                                                  \
    for (struct bytes word##_rest = (text), word; words_take(&word##_rest, &(word));)
bool words_take(struct bytes *rest, struct bytes *word);

/* mark: 0 if the word has none. */
bool words_have(struct bytes text, char mark, struct bytes word);
/* Does nothing if the set has the word, or no room for it. */
void words_add(struct buffer *set, char mark, struct bytes word);
void words_remove(struct buffer *set, struct bytes word);
/* A word without its mark. */
struct bytes word_unmarked(struct bytes word);

#endif
