#include "cli/report.h"

#include "base/assert.h"
#include "base/controls.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/cli.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

/* Messages and exit codes of commands. */

[[gnu::format(printf, 3, 0)]]
static void print_line(FILE *out, const char *start, const char *format, va_list args)
{
    va_list again;
    char *text;
    int size;

    va_copy(again, args);
    size = vsnprintf(NULL, 0, format, again);
    va_end(again);
    CHECK(size >= 0);
    text = memory_alloc((size_t)size + 1);
    vsnprintf(text, (size_t)size + 1, format, args);
    controls_hide(text);
    fprintf(out, "%s%s\n", start, text);
    free(text);
}

void cli_line(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    print_line(stdout, "", format, args);
    va_end(args);
}

[[gnu::format(printf, 1, 0)]]
static void print_failure(const char *format, va_list args)
{
    print_line(stderr, "caisson: ", format, args);
}

void cli_note(const char *format, ...)
{
    va_list args;

    va_start(args, format);
    print_failure(format, args);
    va_end(args);
}

int cli_fail(enum cli_exit code, const char *format, ...)
{
    va_list args;

    PRE(code != CLI_OK);
    va_start(args, format);
    print_failure(format, args);
    va_end(args);
    return (int)code;
}

int cli_fail_with(enum error error, const struct reason *why)
{
    enum cli_exit code = CLI_FAILED;

    switch (error) {
    case ERROR_UNAVAILABLE:
    case ERROR_TIMEOUT:
        code = CLI_NO_QUORUM;
        break;
    case ERROR_CONFLICT:
    case ERROR_EXISTS:
        code = CLI_CONFLICT;
        break;
    case ERROR_DENIED:
    case ERROR_GATE:
        code = CLI_BLOCKED;
        break;
    default:
        break;
    }
    return cli_fail(code, "%s", why->text[0] != '\0' ? why->text : error_text(error));
}

const char *cli_plural(int64_t n)
{
    return n == 1 ? "" : "s";
}
