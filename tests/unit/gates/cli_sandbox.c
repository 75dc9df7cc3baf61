#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "cli/drill/program.h"
#include "cli/scans/sandbox.h"
#include "tests/lib/directory.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <netinet/in.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/file.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr uint64_t MIB = 1 << 20;

static struct buffer output;
static struct reason why;

static enum error run(struct sandbox_call call, const char *script)
{
    call.name = "bash";
    call.program = call.program != NULL ? call.program : "/bin/bash";
    call.arguments = (const char *const[]){"-c", script, NULL};
    call.environment = (const char *const[]){"GIVEN=yes", NULL};
    buffer_release(&output);
    why.text[0] = '\0';
    return sandbox_run(&call, &output, &why);
}

#define RUN(script, ...) run((struct sandbox_call){.name = NULL, __VA_ARGS__}, script)

static void assert_says(const char *text)
{
    if (strstr(why.text, text) == NULL) {
        fail_msg("\"%s\" is not in \"%s\"", text, why.text);
    }
}

/* Many containers allow no user namespaces. Asks bubblewrap itself, so that no mistake of ours
 * skips a test. */
static void need_sandbox(void)
{
    static const char *const arguments[] = {
        "bwrap", "--unshare-all", "--unshare-user", "--ro-bind", "/",
        "/",     "--dev",         "/dev",           "true",      NULL};

    if (drill_run_program(arguments, NULL, 600000, &why) != OK) {
        print_message("bubblewrap does not work here: %s\n", why.text);
        skip();
    }
}

static void test_sandbox_run__passes_input_and_output(void **)
{
    need_sandbox();
    assert_int_equal(RUN("cat /input -; echo noise >&2", .input = BYTES_LITERAL("list")), OK);
    assert_string_equal(buffer_string(&output), "list");
}

static void test_sandbox_run__shows_nothing_of_ours(void **)
{
    int inherited = fcntl(STDERR_FILENO, F_DUPFD, 77);

    need_sandbox();
    assert_int_equal(inherited, 77);
    assert_int_equal(setenv("CAISSON_PASSWORD", "secret", 1), 0);
    assert_int_equal(RUN("echo $GIVEN $CAISSON_PASSWORD $UID; ls -A /tmp\n"
                         "for p in /etc /home /root /var /run /proc; do ls -d $p; done\n"
                         "for d in 3 4 77; do true >&$d && echo $d; done; true",
                         .start_ms = 0),
                     OK);
    assert_string_equal(buffer_string(&output), "yes 65534\n");
    close(inherited);
}

static void test_sandbox_run__has_no_network(void **)
{
    struct sockaddr_in address = {.sin_family = AF_INET, .sin_addr = {htonl(INADDR_LOOPBACK)}};
    socklen_t size = sizeof address;
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    char script[64];

    need_sandbox();
    assert_int_equal(bind(listener, (struct sockaddr *)&address, size), 0);
    assert_int_equal(listen(listener, 1), 0);
    assert_int_equal(getsockname(listener, (struct sockaddr *)&address, &size), 0);
    snprintf(script, sizeof script, "true >/dev/tcp/127.0.0.1/%d", ntohs(address.sin_port));
    assert_int_equal(RUN(script, .start_ms = 0), ERROR_IO);
    assert_says("Connection refused");
    close(listener);
}

static void test_sandbox_run__writes_only_where_it_may(void **)
{
    struct test_directory one, other;

    need_sandbox();
    test_directory_make(&one);
    test_directory_make(&other);
    assert_int_equal(RUN("for p in / /dev /dev/shm /usr /one /other /tmp; do\n"
                         "[ -w $p ] && echo $p; done; touch /one/new /other/new; true",
                         .mounts = {{one.path, "/one", false}, {other.path, "/other", true}}),
                     OK);
    assert_string_equal(buffer_string(&output), "/other\n/tmp\n");
    assert_int_equal(test_directory_count(one.path, ""), 0);
    assert_int_equal(test_directory_count(other.path, ""), 1);
    test_directory_remove(&one);
    test_directory_remove(&other);
}

static void test_sandbox_run__ends_at_each_limit(void **)
{
    need_sandbox();
    assert_int_equal(RUN("exec >&- 2>&-; sleep 3600", .limits = {.time_ms = 200}), ERROR_TIMEOUT);
    assert_says("did not end within");
    assert_int_equal(RUN("yes", .limits = {.output = MIB}), ERROR_TOO_LARGE);
    assert_says("printed more than 1.0 MiB");
    assert_int_equal(RUN("yes >&2", .limits = {.output = MIB}), ERROR_TOO_LARGE);
    assert_int_equal(RUN("head -c 2M /dev/zero >/tmp/x", .limits = {.disk = MIB}), ERROR_IO);
    assert_says("filled its disk of 1.0 MiB");
    assert_int_equal(RUN("ulimit -Hd", .limits = {.memory = 64 * MIB}), OK);
    assert_string_equal(buffer_string(&output), "65536\n");
    assert_int_equal(RUN("(echo fatal error: out of memory; seq 50000) >&2; exit 2", .start_ms = 0),
                     ERROR_IO);
    assert_says("needs more than 4.0 GiB of memory");
}

/* A child that still lives would hold the lock for an hour. */
static void test_sandbox_run__leaves_no_process(void **)
{
    struct test_directory folder;
    int lock;

    need_sandbox();
    test_directory_make(&folder);
    assert_int_equal(RUN("exec 9</folder; flock 9; setsid sleep 3600 & yes",
                         .mounts = {{folder.path, "/folder", false}}, .limits = {.output = MIB}),
                     ERROR_TOO_LARGE);
    for (uint64_t ms = 1; ms < 8; ms++) { /* Also while bubblewrap starts. */
        assert_int_equal(RUN("exec 9</folder; flock 9; sleep 3600",
                             .mounts = {{folder.path, "/folder", false}},
                             .limits = {.time_ms = ms}),
                         ERROR_TIMEOUT);
    }
    assert_int_equal(RUN("true", .start_ms = 0), OK);
    lock = open(folder.path, O_RDONLY);
    assert_int_equal(flock(lock, LOCK_EX), 0);
    close(lock);
    test_directory_remove(&folder);
}

/* The caller is killed at many moments of bubblewrap's start. Orphans become our children. */
static void test_sandbox_run__ends_with_a_killed_caller(void **)
{
    uint64_t deadline_ms;

    need_sandbox();
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 1), 0);
    assert_int_equal(RUN("true", .start_ms = 0), OK);
    assert_int_equal(waitpid(-1, NULL, WNOHANG), -1); /* A normal end leaves not even a zombie. */
    for (useconds_t delay_us = 0; delay_us < 10000; delay_us += 200) {
        pid_t caller = fork();

        if (caller == 0) {
            _exit(RUN("sleep 127", .start_ms = 0) != OK);
        }
        assert_true(caller > 0);
        usleep(delay_us);
        assert_int_equal(kill(caller, SIGKILL), 0);
    }
    deadline_ms = clock_monotonic_ms() + 30000;
    while (waitpid(-1, NULL, WNOHANG) >= 0) {
        assert_true(clock_monotonic_ms() < deadline_ms);
        usleep(1000);
    }
    assert_int_equal(prctl(PR_SET_CHILD_SUBREAPER, 0), 0);
}

static void test_sandbox_run__names_the_cause(void **)
{
    need_sandbox();
    assert_int_equal(RUN("printf 'first\\n\\t* last\\tline\\xff\\n\\n' >&2; exit 3", .start_ms = 0),
                     ERROR_IO);
    assert_string_equal(why.text, "bash failed with exit code 3: * last line?");
    assert_int_equal(RUN("seq -s: 5000 >&2; exit 1", .start_ms = 0), ERROR_IO);
    assert_says(":4999:5000");
    assert_int_equal(RUN("kill -KILL $$", .start_ms = 0), ERROR_IO);
    assert_says("was killed");
    assert_int_equal(RUN("true", .program = "/no/such/program"), ERROR_UNSUPPORTED);
    assert_says("/no/such/program");
}

static int release(void **)
{
    buffer_release(&output);
    return 0;
}

int main(void)
{
    const struct CMUnitTest tests[] = {
        cmocka_unit_test(test_sandbox_run__passes_input_and_output),
        cmocka_unit_test(test_sandbox_run__shows_nothing_of_ours),
        cmocka_unit_test(test_sandbox_run__has_no_network),
        cmocka_unit_test(test_sandbox_run__writes_only_where_it_may),
        cmocka_unit_test(test_sandbox_run__ends_at_each_limit),
        cmocka_unit_test(test_sandbox_run__leaves_no_process),
        cmocka_unit_test(test_sandbox_run__ends_with_a_killed_caller),
        cmocka_unit_test(test_sandbox_run__names_the_cause),
    };

    return cmocka_run_group_tests(tests, NULL, release);
}
