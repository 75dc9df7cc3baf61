/* Every way in which a process can die, inside and outside of a log entry. */

#include "base/crash.h"
#include "base/memory.h"

#include "base/assert.h"
#include "tests/lib/test.h"

#include <signal.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

static volatile bool is_true = true;

static void fail_check(void)
{
    CHECK(!is_true);
}

/* The product wraps around to 8 bytes. */
static void allocate_too_many(void)
{
    free(memory_alloc_array(SIZE_MAX / 8 + 2, 8));
}

static void stop(void)
{
    fail_stop("a record is malformed");
}

static void write_forbidden(void)
{
    *(volatile char *)mmap(NULL, 1, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS, -1, 0) = 1;
}

static void write_behind_file(void)
{
    *(volatile char *)mmap(NULL, 1, PROT_WRITE, MAP_SHARED, memfd_create("empty", 0), 0) = 1;
}

static void send_signal(void)
{
    (void)kill(getpid(), SIGFPE);
}

static void overflow(void) /* NOLINT(misc-no-recursion) */
{
    volatile char room[1000];

    room[0] = 1;
    if (is_true) {
        overflow();
    }
    room[1] = room[0];
}

static const struct way {
    void (*die)(void);
    int signal; /* 0: the process exits with EXIT_FAIL_STOP. */
    const char *words;
} ways[] = {
    {fail_check, SIGABRT, "caisson: check failed: !is_true ("},
    {allocate_too_many, SIGABRT, "caisson: check failed: !ckd_mul("},
    {abort, SIGABRT, "caisson: fatal signal SIGABRT"},
    {write_forbidden, SIGSEGV, "caisson: fatal signal SIGSEGV"},
    {overflow, SIGSEGV, "caisson: fatal signal SIGSEGV"},
    {write_behind_file, SIGBUS, "caisson: fatal signal SIGBUS"},
    {send_signal, SIGFPE, "caisson: fatal signal SIGFPE"},
    {stop, 0, "stopping: a record is malformed"},
};

[[noreturn]] static void run_child(const struct way *way, bool is_in_entry)
{
    (void)setrlimit(RLIMIT_CORE, &(struct rlimit){0, 0});
    (void)setrlimit(RLIMIT_STACK, &(struct rlimit){1u << 20, 1u << 20});
    if (way->signal != 0) {
        (void)signal(way->signal, SIG_DFL); /* Instead of the handler of cmocka. */
    }
    crash_handle_signals();
    crash_begin_entry(4711);
    crash_note_command("tag.delete");
    if (!is_in_entry) {
        crash_end_entry();
    }
    way->die();
    _exit(0);
}

static void check_way(const struct way *way, bool is_in_entry)
{
    char text[16384] = "";
    int status, log = memfd_create("log", 0);
    pid_t child = fork();
    const char *advice;

    if (child == 0) {
        dup2(log, STDERR_FILENO);
        run_child(way, is_in_entry);
    }
    assert_int_equal(waitpid(child, &status, 0), child);
    assert_true(pread(log, text, sizeof text - 1, 0) > 0);
    close(log);
    if (way->signal != 0) {
        assert_true(WIFSIGNALED(status) && WTERMSIG(status) == way->signal);
        assert_int_equal(strstr(text, "The last applied entry is 4711") != NULL, !is_in_entry);
    } else {
        assert_true(WIFEXITED(status) && WEXITSTATUS(status) == EXIT_FAIL_STOP);
    }
    assert_non_null(strstr(text, way->words));
    assert_int_equal(strstr(text, "log entry 4711 (command tag.delete)") != NULL, is_in_entry);
    advice = strstr(text, "--before 4711 --dry-run` to see which changes these are");
    assert_int_equal(advice != NULL, is_in_entry);
    assert_true(advice == NULL || strstr(advice + 1, "--before") == NULL);
}

static void test_crash__names_the_entry_once_and_keeps_the_exit_status(void **)
{
    for (size_t i = 0; i < sizeof ways / sizeof ways[0]; i++) {
        check_way(&ways[i], true);
        check_way(&ways[i], false);
    }
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_crash__names_the_entry_once_and_keeps_the_exit_status),
    };

    return cmocka_run_group_tests(tests, NULL, NULL);
}
