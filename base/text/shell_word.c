#include "base/text/shell_word.h"

#include <string.h>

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
        const char *piece = *text == '\'' ? "'\\''" : (const char[]){*text, '\0'};

        if (used + strlen(piece) + sizeof "'" > SHELL_WORD_MAX) {
            return "PATH";
        }
        used = (size_t)(stpcpy(out + used, piece) - out);
    }
    memcpy(out + used, "'", sizeof "'");
    return out;
}
