#include "base/text/letters.h"

#include <ctype.h>
#include <string.h>

constexpr int WORD_MAX = 80;

struct bytes letters_start(struct bytes text, size_t size)
{
    while (size > 0 && size < text.size && (text.data[size] & 0xc0) == 0x80) {
        size--;
    }
    return bytes_slice(text, 0, size);
}

void letters_copy(char *out, size_t size, const char *text, size_t n)
{
    n = letters_start(bytes_of(text, n), size - 1).size;
    memcpy(out, text, n);
    out[n] = '\0';
}

void letters_mark_cut(char *text, size_t size)
{
    static const char mark[] = "...";
    size_t end;
    const char *space;

    if (size < sizeof mark || strlen(text) < size - 1) {
        return;
    }
    end = letters_start(bytes_of_string(text), size - sizeof mark).size;
    space = memrchr(text, ' ', end);
    if (space != NULL && text + end - space <= WORD_MAX) {
        end = (size_t)(space - text) + 1;
    }
    memcpy(text + end, mark, sizeof mark);
}

void letters_to_capitals(char *text)
{
    for (; *text != '\0'; text++) {
        *text = (char)toupper((unsigned char)*text);
    }
}

void letters_lower(char *text)
{
    for (; *text != '\0'; text++) {
        if (*text >= 'A' && *text <= 'Z') {
            *text = (char)(*text - 'A' + 'a');
        }
    }
}
