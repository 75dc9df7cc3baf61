#include "base/assert.h"

#include "base/log.h"
#include "base/log_writer.h"

#include <execinfo.h>
#include <signal.h>
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

#define REPORT_SECONDS 5u

static void abort_now(int number)
{
    (void)number;
    abort();
}

_Noreturn void assert_failed(const char *kind, const char *text, const char *file, int line)
{
    void *frames[32];
    int n;

    /* The process must also end if nobody reads its standard error. */
    (void)signal(SIGALRM, abort_now);
    alarm(REPORT_SECONDS);
    fprintf(stderr, "caisson: %s failed: %s (%s:%d)\n", kind, text, file, line);
    n = backtrace(frames, (int)(sizeof frames / sizeof frames[0]));
    backtrace_symbols_fd(frames, n, STDERR_FILENO);
    abort();
}

_Noreturn void fail_stop(const char *format, ...)
{
    char text[512];
    va_list args;

    va_start(args, format);
    vsnprintf(text, sizeof text, format, args);
    va_end(args);
    LOG_ERROR("stopping: %s", text);
    log_writer_flush();
    /* No destructors: another thread may be in the middle of the work that failed. */
    _exit(EXIT_FAIL_STOP);
}
