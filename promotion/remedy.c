#include "promotion/remedy.h"

#include <stdbool.h>
#include <stdio.h>
#include <string.h>

#define ANY_ARGUMENTS (-1)

struct spelling {
    const char *lead; /* What stands before the command; "": it begins the text. */
    const char *released, *today;
    int n_arguments; /* The number of words between the command and the end of the text. */
};

static const struct spelling of_gates[] = {
    {" has to run: ", "caisson status-check", "caisson check create", ANY_ARGUMENTS},
    {": ", "caisson drill handover", "caisson drill run handover", ANY_ARGUMENTS},
    {": see ", "caisson drill --help", "caisson drill run --help", 0},
    {": ", "caisson freeze lift", "caisson hold delete", 1},
    {": ", "caisson quarantine lift", "caisson hold delete", 1},
    {"", "caisson verify-copies", "caisson image verify", ANY_ARGUMENTS},
    {0},
};

static const struct spelling of_errors[] = {
    {"): wait for the end, or run ", "caisson freeze lift", "caisson hold delete", 1},
    {" that contain it, or run ", "caisson quarantine lift", "caisson hold delete", 1},
    {" nothing to go back to: see ", "caisson env", "caisson stage history", 0},
    {"`, or make it with `", "caisson pipeline apply", "caisson apply", 2},
    {" waits: put one with ", "caisson pipeline apply", "caisson apply", 0},
    {0},
};

static bool follows_lead(const char *text, const char *command, const char *lead)
{
    size_t before = (size_t)(command - text), size = strlen(lead);

    return size == 0 ? before == 0 : before >= size && memcmp(command - size, lead, size) == 0;
}

static bool has_arguments(const char *rest, int wanted)
{
    int n = 0;

    if (*rest != ' ' && *rest != '\0') {
        return false; /* The command is only the start of a longer word. */
    }
    for (; *rest != '\0'; rest++) {
        n += *rest == ' ';
    }
    return wanted == ANY_ARGUMENTS || n == wanted;
}

static const char *respell(const struct spelling *spellings, const char *text, char *out,
                           size_t size)
{
    for (const struct spelling *one = spellings; one->released != NULL; one++) {
        for (const char *at = text; (at = strstr(at, one->released)) != NULL; at++) {
            const char *rest = at + strlen(one->released);

            if (follows_lead(text, at, one->lead) && has_arguments(rest, one->n_arguments)) {
                snprintf(out, size, "%.*s%s%s", (int)(at - text), text, one->today, rest);
                return out;
            }
        }
    }
    snprintf(out, size, "%s", text);
    return out;
}

const char *remedy_respell(const char *remedy, char *out, size_t size)
{
    return respell(of_gates, remedy, out, size);
}

const char *remedy_respell_in_error(const char *message, char *out, size_t size)
{
    return respell(of_errors, message, out, size);
}
