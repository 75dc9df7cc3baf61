#include "base/text/shell_word.h"

#include <string.h>

#define APOSTROPHE "'\\''"

const char *shell_word(const char *text, char out[SHELL_WORD_MAX])
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:";
    size_t used = 0;

    if (text[0] != '\0' && text[strspn(text, plain)] == '\0') {
        return text;
    }
    out[used++] = '\'';
    for (; *text != '\0'; text++) {
        size_t size = *text == '\'' ? strlen(APOSTROPHE) : 1;

        if (used + size + sizeof "'" > SHELL_WORD_MAX) {
            return "PATH";
        }
        memcpy(out + used, *text == '\'' ? APOSTROPHE : text, size);
        used += size;
    }
    memcpy(out + used, "'", sizeof "'");
    return out;
}
