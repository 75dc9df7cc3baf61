#include "cli/duration_option.h"

#include "base/bytes.h"
#include "base/text/duration.h"
#include "base/text/user_value.h"
#include "cli/cli.h"

#include <ctype.h>
#include <string.h>

constexpr int ANY_LENGTH = DURATION_OR_ZERO | DURATION_CENTURY;
constexpr int REWRITTEN_MAX = 16; /* More than any command has options for durations. */

bool cli_wait_is_bare(const struct cli_command *command, const char *name, const char *next)
{
    uint64_t ms;

    if (strcmp(name, "--wait") != 0) {
        return false;
    }
    if (next == NULL || next[0] == '-') {
        return true;
    }
    /* A mistyped duration, such as "90" or "5min", must get the message about durations. Names and
     * digests that start with a digit are longer, or contain a separator. */
    if (isdigit((unsigned char)next[0]) && strlen(next) <= 6 && strpbrk(next, "/:@") == NULL) {
        return false;
    }
    return command->action->arity.most > 0 &&
           duration_parse_as(bytes_of_string(next), ANY_LENGTH, &ms, NULL) != OK;
}

const char *cli_duration_option(const struct cli_option *option, const char *value)
{
    static char rewritten[REWRITTEN_MAX][USER_VALUE_TEXT_MAX];
    static size_t n_rewritten;

    if (!option->is_duration || n_rewritten == REWRITTEN_MAX ||
        bytes_equal_string(user_duration_rewrite(bytes_of_string(value), rewritten[n_rewritten]),
                           value)) {
        return value;
    }
    return rewritten[n_rewritten++];
}
