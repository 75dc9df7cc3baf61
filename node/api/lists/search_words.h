#ifndef NODE_API_LISTS_SEARCH_WORDS_H
#define NODE_API_LISTS_SEARCH_WORDS_H

#include "base/bytes.h"

/* Matches what people type, such as "checkout 2.4", with repositories and tags. Each word must be a
 * part of a name, as for text_contains() of page.h. */

constexpr size_t SEARCH_WORDS_MAX = 8;

struct search_words {
    struct bytes all[SEARCH_WORDS_MAX];
    size_t n;
};

/* Splits the text at spaces, and borrows from it. The last word takes what is too much. */
struct search_words search_words_of(struct bytes text);
/* The words that the name does not contain. */
struct search_words search_words_beyond(const struct search_words *words, struct bytes name);
/* Does the tag contain all the words? A commit ID also matches its abbreviation in the tag. */
bool search_words_match_tag(const struct search_words *words, struct bytes tag);

#endif
