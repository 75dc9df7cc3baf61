#include "cli/shell_word.h"

#include "base/assert.h"

#include <string.h>

const char *shell_word(const char *text, char out[SHELL_WORD_MAX])
{
    static const char plain[] =
        "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789/._-+@:";
    char *end = out;

    CHECK(strlen(text) < PATH_MAX);
    if (text[0] != '\0' && text[strspn(text, plain)] == '\0') {
        return text;
    }
    *end++ = '\'';
    for (; *text != '\0'; text++) {
        if (*text == '\'') {
            end = stpcpy(end, "'\\''");
        } else {
            *end++ = *text;
        }
    }
    memcpy(end, "'", sizeof "'");
    return out;
}
