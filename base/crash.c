#include "base/crash.h"

#include <execinfo.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/uio.h>
#include <unistd.h>

constexpr unsigned REPORT_SECONDS = 5;
constexpr int FRAMES_MAX = 32;
constexpr unsigned SIGNAL_STACK_SIZE = 128 * 1024;

static struct {
    int number;
    const char *cause;
    struct sigaction before; /* The default action, or the handler of a sanitizer. */
} fatal[] = {
    {.number = SIGABRT, .cause = "fatal signal SIGABRT"},
    {.number = SIGBUS, .cause = "fatal signal SIGBUS"},
    {.number = SIGFPE, .cause = "fatal signal SIGFPE"},
    {.number = SIGILL, .cause = "fatal signal SIGILL"},
    {.number = SIGSEGV, .cause = "fatal signal SIGSEGV"},
    {.number = SIGTRAP, .cause = "fatal signal SIGTRAP"},
};

static thread_local volatile struct {
    uint64_t index; /* 0 between entries. */
    const char *command;
    bool has_reported;
} own;

static _Atomic uint64_t last_applied;

/* --- the entry -------------------------------------------------------------------------------- */

void crash_begin_entry(uint64_t index)
{
    own.index = index;
    own.command = "not decoded yet";
}

void crash_note_command(const char *name)
{
    own.command = name;
}

void crash_end_entry(void)
{
    atomic_store_explicit(&last_applied, own.index, memory_order_relaxed);
    own.index = 0;
}

bool crash_describe_entry(char text[CRASH_TEXT_MAX])
{
    uint64_t index = own.index;

    if (index == 0) {
        return false;
    }
    snprintf(text, CRASH_TEXT_MAX,
             "the process failed while it applied log entry %" PRIu64 " (command %s). If other "
             "nodes still run, start this node again. If the cause is its disk or its version, fix "
             "that. If every node fails at this entry for another reason, install "
             "a corrected version, which loses nothing. Otherwise you must give up this entry and "
             "all later ones: stop all nodes, and run `caisson cluster recover --data-dir DIR "
             "--before %" PRIu64 " --dry-run` to see which changes these are",
             index, own.command, index);
    return true;
}

/* --- the report ------------------------------------------------------------------------------- */

static void write_line(const char *text)
{
    char prefix[] = "caisson: ", end[] = "\n";
    const struct iovec parts[] = {
        {prefix, sizeof prefix - 1}, {(void *)(uintptr_t)text, strlen(text)}, {end, 1}};
    ssize_t written = writev(STDERR_FILENO, parts, 3);

    (void)written; /* There is nowhere else to say it. */
}

static void abort_now(int number)
{
    (void)number;
    (void)signal(SIGABRT, SIG_DFL);
    abort();
}

void crash_report(const char *cause)
{
    uint64_t last = atomic_load_explicit(&last_applied, memory_order_relaxed);
    char text[CRASH_TEXT_MAX];
    void *frames[FRAMES_MAX];

    if (own.has_reported) {
        return;
    }
    own.has_reported = true;
    (void)signal(SIGALRM, abort_now);
    alarm(REPORT_SECONDS);
    write_line(cause);
    if (crash_describe_entry(text)) {
        write_line(text);
    } else if (last > 0) {
        /* An entry can also leave a state on which other code fails. */
        snprintf(text, sizeof text,
                 "the failure was not in a log entry. The last applied entry is %" PRIu64, last);
        write_line(text);
    }
    /* This comes last, because it may fail on a damaged stack. */
    backtrace_symbols_fd(frames, backtrace(frames, FRAMES_MAX), STDERR_FILENO);
}

/* --- signals ---------------------------------------------------------------------------------- */

static void on_signal(int number, siginfo_t *info, void *)
{
    for (size_t i = 0; i < sizeof fatal / sizeof fatal[0]; i++) {
        if (fatal[i].number == number) {
            (void)sigaction(number, &fatal[i].before, NULL);
            crash_report(fatal[i].cause);
        }
    }
    /* A faulting instruction runs again after the return, so that a core dump or a sanitizer shows
     * the real fault. A signal that was sent, or a trap, does not come again by itself. */
    if (info->si_code <= 0 || number == SIGTRAP) {
        (void)raise(number);
    }
}

void crash_handle_signals(void)
{
    static char stack[SIGNAL_STACK_SIZE];
    const struct sigaction action = {.sa_sigaction = on_signal,
                                     .sa_flags = SA_SIGINFO | SA_ONSTACK};
    stack_t present;
    void *frame;

    /* The first call loads the unwinder, which allocates memory. */
    (void)backtrace(&frame, 1);
    if (sigaltstack(NULL, &present) == 0 && (present.ss_flags & SS_DISABLE) != 0) {
        (void)sigaltstack(&(stack_t){.ss_sp = stack, .ss_size = sizeof stack}, NULL);
    }
    for (size_t i = 0; i < sizeof fatal / sizeof fatal[0]; i++) {
        (void)sigaction(fatal[i].number, &action, &fatal[i].before);
    }
}
