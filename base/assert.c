#include "base/assert.h"

#include "base/crash.h"
#include "base/log.h"
#include "base/log_writer.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

[[noreturn]] void assert_failed(const char *kind, const char *text, const char *file, int line)
{
    char cause[1024];

    snprintf(cause, sizeof cause, "%s failed: %.800s (%s:%d)", kind, text, file, line);
    crash_report(cause);
    abort();
}

[[noreturn]] void fail_stop(const char *format, ...)
{
    char text[1024], entry[CRASH_TEXT_MAX];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    if (crash_describe_entry(entry)) {
        LOG_ERROR("%s", entry);
    }
    LOG_ERROR("stopping: %s", text);
    log_writer_flush();
    /* No destructors: another thread may be in the middle of the work that failed. */
    _exit(EXIT_FAIL_STOP);
}
