#include "cli/respell.h"

#include <stddef.h>
#include <string.h>

static const struct spelling {
    const char *released, *today;
} spellings[] = {
    {"caisson status-check", "caisson check create"},
    {"caisson freeze lift", "caisson hold delete"},
    {"caisson quarantine lift", "caisson hold delete"},
    {"caisson verify-copies", "caisson image verify"},
    {"caisson drill handover", "caisson drill run handover"},
    {"caisson drill --help", "caisson drill run --help"},
    {"caisson pipeline apply", "caisson apply"},
    {"caisson env", "caisson stage history"},
    {NULL, NULL},
};

const char *cli_respell(const char *text, char out[RESPELLED_MAX])
{
    size_t used = 0;

    for (const char *at = text; *at != '\0';) {
        const struct spelling *found = spellings;
        size_t size;

        while (found->released != NULL &&
               strncmp(at, found->released, strlen(found->released)) != 0) {
            found++;
        }
        size = found->released != NULL ? strlen(found->today) : 1;
        if (used + size >= RESPELLED_MAX) {
            return text;
        }
        memcpy(out + used, found->released != NULL ? found->today : at, size);
        used += size;
        at += found->released != NULL ? strlen(found->released) : 1;
    }
    out[used] = '\0';
    return out;
}
