#include "node/api/lists/search_words.h"

#include "base/bytes_trim.h"
#include "node/api/lists/page.h"
#include "promotion/releases/release_list.h"
#include "store/catalog/repositories/digests.h"

struct search_words search_words_of(struct bytes text)
{
    struct search_words words = {};

    for (text = bytes_trim(text); text.size > 0; words.n++) {
        ptrdiff_t space = words.n + 1 < SEARCH_WORDS_MAX ? bytes_find(text, ' ') : -1;

        words.all[words.n] = bytes_slice(text, 0, space < 0 ? text.size : (size_t)space);
        text = bytes_trim(bytes_slice(text, words.all[words.n].size, text.size));
    }
    return words;
}

struct search_words search_words_beyond(const struct search_words *words, struct bytes name)
{
    struct search_words rest = {};

    for (size_t i = 0; i < words->n; i++) {
        if (!text_contains(name, words->all[i])) {
            rest.all[rest.n++] = words->all[i];
        }
    }
    return rest;
}

static bool abbreviates_commit(struct bytes tag, struct bytes word)
{
    struct bytes digits, commit;

    if (!digits_read(word, &digits)) {
        return false;
    }
    commit = tag_commit_id(tag);
    return commit.size > 0 && bytes_starts_with(digits, commit);
}

bool search_words_match_tag(const struct search_words *words, struct bytes tag)
{
    for (size_t i = 0; i < words->n; i++) {
        if (!text_contains(tag, words->all[i]) && !abbreviates_commit(tag, words->all[i])) {
            return false;
        }
    }
    return true;
}
