#include "node/api/lists/markdown_process.h"

#include "base/clock.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/api/lists/markdown.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/audit.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <signal.h>
#include <spawn.h>
#include <stddef.h>
#include <stdlib.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/time.h>
#include <sys/wait.h>
#include <unistd.h>

/* The child's standard input is a socket. It reads the text from there, sends the byte READY once
 * its limits apply, and then sends the document as JSON. Success does not depend on its exit
 * status, because that is lost if the node is process 1 of a container, which ignores SIGCHLD. */

#define CHILD_OPTION "--parse-markdown-for-node"
constexpr char READY = 'R';
constexpr size_t INPUT_MAX = MARKDOWN_TEXT_MAX + 1; /* One more byte shows that the text is cut. */
constexpr size_t OUTPUT_MAX = 32 * MARKDOWN_TEXT_MAX;
constexpr int PATIENCE_S = 10; /* Elapsed time, which matters only if the child gets no CPU time. */

#ifdef __aarch64__
#define ARCHITECTURE AUDIT_ARCH_AARCH64
#else
#define ARCHITECTURE AUDIT_ARCH_X86_64
#endif

static bool send_all(int fd, struct bytes rest)
{
    while (rest.size > 0) {
        ssize_t n = send(fd, rest.data, rest.size, MSG_NOSIGNAL);

        if (n < 0 && errno != EINTR) {
            return false;
        }
        rest = bytes_slice(rest, n > 0 ? (size_t)n : 0, rest.size);
    }
    return true;
}

/* Reads until the other side has finished. False: it failed, sent too much, or took too long. */
static bool receive_all(int fd, struct buffer *out)
{
    uint64_t deadline_ms = clock_monotonic_ms() + PATIENCE_S * UINT64_C(1000);
    uint8_t piece[16384];
    ssize_t n;

    do {
        n = read(fd, piece, sizeof piece);
        buffer_append(out, bytes_of(piece, n > 0 ? (size_t)n : 0));
    } while ((n > 0 || (n < 0 && errno == EINTR)) && buffer_status(out) == OK &&
             clock_monotonic_ms() < deadline_ms);
    return n == 0;
}

/* --- the child -------------------------------------------------------------------------------- */

static bool set_limit(int resource, rlim_t value)
{
    return setrlimit(resource, &(struct rlimit){value, value}) == 0;
}

/* The limit is relative, because libraries and sanitizers have mapped much already. */
static bool limit_memory(void)
{
    char text[128] = "";
    int fd = open("/proc/self/statm", O_RDONLY | O_CLOEXEC);
    ssize_t n = fd >= 0 ? read(fd, text, sizeof text - 1) : -1;

    if (fd >= 0) {
        close(fd);
    }
    return n > 0 &&
           set_limit(RLIMIT_AS, strtoull(text, NULL, 10) * (rlim_t)getpagesize() + MARKDOWN_MEMORY);
}

#define ALLOW(call)                                                                                \
    BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, call, 0, 1), BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW)

/* Afterwards, the process can only use its socket, manage its memory and exit. */
static bool forbid_system_calls(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, arch)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, ARCHITECTURE, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_KILL_PROCESS),
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        ALLOW(SYS_sendto),
        ALLOW(SYS_brk),
        ALLOW(SYS_mmap),
        ALLOW(SYS_mremap),
        ALLOW(SYS_munmap),
        ALLOW(SYS_madvise),
        ALLOW(SYS_exit_group),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | EPERM),
    };
    struct sock_fprog program = {sizeof steps / sizeof *steps, steps};

    /* EINVAL means that the kernel or an emulator has no seccomp. The other limits still apply. */
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 &&
           (prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &program) == 0 || errno == EINVAL);
}

static bool run_child(void)
{
    struct buffer text, output;
    json_t *document;

    json_set_alloc_funcs(memory_alloc, free); /* Without memory, it must stop and not omit parts. */
    json_object_seed(0);
    buffer_init(&text, INPUT_MAX);
    if (!receive_all(STDIN_FILENO, &text) || !limit_memory() ||
        !set_limit(RLIMIT_CPU, MARKDOWN_CPU_S) || prctl(PR_SET_DUMPABLE, 0, 0, 0, 0) != 0 ||
        !forbid_system_calls() || !send_all(STDIN_FILENO, bytes_of(&(char){READY}, 1))) {
        return false;
    }
    document = markdown_json(buffer_view(&text), false);
    json_object_del(document, "text");
    buffer_init(&output, OUTPUT_MAX);
    json_write(&output, document);
    return send_all(STDIN_FILENO, buffer_view(&output));
}

/* This runs before main(), so that every program that can start the child can also be it. glibc
 * passes the arguments to such functions. */
[[gnu::constructor]]
static void become_child(int argc, char **argv)
{
    if (argc == 2 && strcmp(argv[1], CHILD_OPTION) == 0) {
        _exit(run_child() ? EXIT_SUCCESS : EXIT_FAILURE);
    }
}

/* --- the node --------------------------------------------------------------------------------- */

/* Returns 0 or an errno value. The child gets no secret from the environment, and no open file. */
static int spawn(int socket, pid_t *pid)
{
    char name[] = "caisson", option[] = CHILD_OPTION;
    char *arguments[] = {name, option, NULL}, *environment[] = {NULL, NULL};
    posix_spawn_file_actions_t actions;
    int code = posix_spawn_file_actions_init(&actions);

    if (code != 0) {
        return code;
    }
    for (char **variable = environ; *variable != NULL; variable++) {
        if (bytes_starts_with(bytes_of_string(*variable), BYTES_LITERAL("LD_LIBRARY_PATH="))) {
            environment[0] = *variable;
        }
    }
    code = posix_spawn_file_actions_adddup2(&actions, socket, STDIN_FILENO);
    code = code != 0 ? code : posix_spawn_file_actions_addclosefrom_np(&actions, STDOUT_FILENO);
    /* This link leads to the running program even after an upgrade has replaced its file. */
    code = code != 0 ? code
                     : posix_spawn(pid, "/proc/self/exe", &actions, NULL, arguments, environment);
    posix_spawn_file_actions_destroy(&actions);
    return code;
}

/* Waits for the child. Returns true if it ended by itself or at its limit on CPU time, and false if
 * something else may have killed it, such as the kernel when the machine has no memory left. */
static bool reap(pid_t pid, uint64_t began_ms)
{
    /* The kernel counts CPU time for the limit in ticks, so the two measures differ. */
    const uint64_t near_limit_ms = MARKDOWN_CPU_S * UINT64_C(1000) / 2;
    struct rusage usage;
    struct timeval cpu;
    pid_t ended;
    int status;

    do {
        ended = wait4(pid, &status, 0, &usage);
    } while (ended < 0 && errno == EINTR);
    if (ended < 0) { /* Without a status, the elapsed time is the only evidence. */
        return clock_monotonic_ms() - began_ms >= near_limit_ms;
    }
    timeradd(&usage.ru_utime, &usage.ru_stime, &cpu);
    return !WIFSIGNALED(status) || WTERMSIG(status) == SIGSEGV ||
           (uint64_t)(cpu.tv_sec * 1000 + cpu.tv_usec / 1000) >= near_limit_ms;
}

/* Gives the text to a child, and collects what it sends until it ends. *is_own_end is the result of
 * reap(). */
static enum error ask_child(struct bytes text, struct buffer *output, bool *is_own_end,
                            struct reason *why)
{
    const uint64_t began_ms = clock_monotonic_ms();
    const struct timeval patience = {.tv_sec = PATIENCE_S};
    bool has_ended;
    int ends[2], code;
    pid_t pid = 0;

    if (socketpair(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC, 0, ends) != 0) {
        return fail_errno(why, errno, "creating a socket");
    }
    code = spawn(ends[1], &pid);
    close(ends[1]);
    if (code != 0) {
        close(ends[0]);
        return fail_errno(why, code, "starting /proc/self/exe");
    }
    has_ended = setsockopt(ends[0], SOL_SOCKET, SO_SNDTIMEO, &patience, sizeof patience) == 0 &&
                setsockopt(ends[0], SOL_SOCKET, SO_RCVTIMEO, &patience, sizeof patience) == 0 &&
                send_all(ends[0], text) && shutdown(ends[0], SHUT_WR) == 0 &&
                receive_all(ends[0], output);
    close(ends[0]);
    /* Where SIGCHLD is ignored, the id of a child that has ended may belong to another process. */
    if (!has_ended && waitpid(pid, NULL, WNOHANG) == 0) {
        (void)kill(pid, SIGKILL);
    }
    *is_own_end = reap(pid, began_ms);
    if (!has_ended) {
        return fail(why, ERROR_UNAVAILABLE, "its process failed or did not respond within %d s",
                    PATIENCE_S);
    }
    return output->size > 0 && output->data[0] == READY
               ? OK
               : fail(why, ERROR_UNAVAILABLE, "its process could not start or set its limits");
}

static bool take_tree(struct bytes answer, json_t *document)
{
    json_t *parsed = NULL;
    bool is_whole = json_parse(answer, OUTPUT_MAX, &parsed, NULL) == OK &&
                    json_is_array(json_object_get(parsed, "tree")) &&
                    json_is_boolean(json_object_get(parsed, "is_cut"));

    if (is_whole) {
        json_object_update_existing(document, parsed);
    }
    json_decref(parsed);
    return is_whole;
}

enum error markdown_parse_apart(struct bytes text, json_t **out, struct reason *why)
{
    bool is_own_end = false;
    struct buffer output;
    struct reason cause;
    enum error error;

    *out = markdown_json(text, true);
    buffer_init(&output, OUTPUT_MAX);
    error = ask_child(bytes_slice(text, 0, INPUT_MAX), &output, &is_own_end, &cause);
    if (error != OK) {
        error = ERROR_UNAVAILABLE;
    } else if (!take_tree(bytes_slice(buffer_view(&output), 1, output.size), *out)) {
        error = is_own_end ? ERROR_INVALID
                           : fail(&cause, ERROR_UNAVAILABLE,
                                  "its process was killed or ran out of memory");
    }
    buffer_release(&output);
    if (error == ERROR_UNAVAILABLE) {
        LOG_WARN("a README is shown as plain text, because the Markdown parser did not run: %s",
                 cause.text);
        return fail(why, error,
                    "the node could not run its Markdown parser; its log has the reason");
    }
    return error == OK ? OK
                       : fail(why, error,
                              "the Markdown parser failed on it, or needed more than %u s of CPU "
                              "time or %zu MiB of memory",
                              MARKDOWN_CPU_S, MARKDOWN_MEMORY >> 20);
}
