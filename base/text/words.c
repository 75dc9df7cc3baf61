#include "base/text/words.h"

bool words_take(struct bytes *rest, struct bytes *word)
{
    ptrdiff_t end = rest->size > 0 ? bytes_find(*rest, ' ') : -1;

    if (end < 0) {
        return false;
    }
    *word = bytes_slice(*rest, 0, (size_t)end);
    *rest = bytes_slice(*rest, (size_t)end + 1, rest->size);
    return true;
}

struct bytes word_unmarked(struct bytes word)
{
    return bytes_slice(word, 1, word.size);
}

bool words_have(struct bytes text, char mark, struct bytes word)
{
    WORD_FOR_EACH (one, text) {
        if (mark == 0 ? bytes_equal(one, word)
                      : one.data[0] == (uint8_t)mark && bytes_equal(word_unmarked(one), word)) {
            return true;
        }
    }
    return false;
}

void words_add(struct buffer *set, char mark, struct bytes word)
{
    if (set->size + word.size + 2 >= WORDS_SIZE_MAX || words_have(buffer_view(set), mark, word)) {
        return;
    }
    if (mark != 0) {
        buffer_append_byte(set, (uint8_t)mark);
    }
    buffer_append(set, word);
    buffer_append_byte(set, ' ');
}

void words_remove(struct buffer *set, struct bytes word)
{
    struct buffer rest;

    buffer_init(&rest, WORDS_SIZE_MAX);
    WORD_FOR_EACH (one, buffer_view(set)) {
        if (!bytes_equal(one, word)) {
            words_add(&rest, 0, one);
        }
    }
    buffer_release(set);
    *set = rest;
}
