#include "node/access/directory/filter.h"

#include "base/error.h"

#include <ctype.h>
#include <stdint.h>
#include <string.h>

constexpr unsigned DEPTH_MAX = 32;
#define NAME_BYTES "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789-"

size_t filter_attribute_size(const char *text)
{
    return isalpha((unsigned char)text[0]) ? strspn(text, NAME_BYTES) : 0;
}

/* The length of a comparison such as "(uid=a*)" at the start of text; 0 if it is malformed. */
static size_t comparison_size(const char *text)
{
    size_t i = 1 + strspn(text + 1, NAME_BYTES ".;:"); /* With options and a matching rule. */

    if (i == 1) {
        return 0;
    }
    i += text[i] == '~' || text[i] == '<' || text[i] == '>';
    if (text[i] != '=') {
        return 0;
    }
    for (; text[i] != ')'; i++) {
        if (text[i] == '\0' || text[i] == '(' ||
            (text[i] == '\\' &&
             !(isxdigit((unsigned char)text[i + 1]) && isxdigit((unsigned char)text[i + 2])))) {
            return 0;
        }
    }
    return i + 1;
}

/* Other programs put the typed name in these places. Here such a filter would find nobody. */
static bool has_placeholder(const char *text)
{
    static const char *const marks[] = {"=%s)",         "=%u)",      "={0})",
                                        "={username})", "={input})", "={{"};

    for (size_t i = 0; i < sizeof marks / sizeof marks[0]; i++) {
        if (strstr(text, marks[i]) != NULL) {
            return true;
        }
    }
    return false;
}

enum error filter_tidy(char *text, struct reason *why)
{
    struct {
        size_t n, most;
        /* The parts of each open list are counted here. The text itself is a list of one part. */
    } parts[DEPTH_MAX] = {{0, 1}};
    const char *at = text + strspn(text, FILTER_SPACES);
    size_t depth = 0;

    if (has_placeholder(text)) {
        return fail(why, ERROR_INVALID,
                    "do not add a placeholder for the login name: that name is compared with "
                    "\"login_attribute\"");
    }
    while (*at != '\0') {
        bool may_begin = at[0] == '(' && parts[depth].n < parts[depth].most;
        size_t size = 0;

        if (at[0] == ')' && depth > 0 && parts[depth].n > 0) {
            depth--;
            size = 1;
        } else if (may_begin && (at[1] == '&' || at[1] == '|' || at[1] == '!') &&
                   depth + 1 < DEPTH_MAX) {
            parts[depth++].n++;
            parts[depth].n = 0;
            parts[depth].most = at[1] == '!' ? 1 : SIZE_MAX;
            size = 2;
        } else if (may_begin) {
            parts[depth].n++;
            size = comparison_size(at);
        }
        if (size == 0) {
            return fail(why, ERROR_INVALID,
                        "syntax error at '%.60s'; a filter looks like (&(ou=Sales)(mail=*)), and "
                        "in a value you write \\28, \\29 and \\5c for (, ) and \\",
                        at);
        }
        memmove(text, at, size);
        text += size;
        at += size + strspn(at + size, FILTER_SPACES);
    }
    *text = '\0';
    return depth == 0 && parts[0].n == 1 ? OK : fail(why, ERROR_INVALID, "a closing ) is missing");
}
