#include "base/text/letters.h"

#include <ctype.h>
#include <string.h>

constexpr int WORD_MAX = 80;

void letters_copy(char *out, size_t size, const char *text, size_t n)
{
    if (n >= size) {
        for (n = size - 1; n > 0 && ((unsigned char)text[n] & 0xc0) == 0x80; n--) {
        }
    }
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
    for (end = size - sizeof mark; end > 0 && ((unsigned char)text[end] & 0xc0) == 0x80; end--) {
    }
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
