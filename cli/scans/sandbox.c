#include "cli/scans/sandbox.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/controls.h"
#include "base/durable.h"
#include "base/error.h"
#include "cli/quantity.h"
#include "cli/search_path.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/prctl.h>
#include <sys/resource.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int ARGUMENTS_MAX = 96;
constexpr int POLL_MS = 100;
constexpr size_t PIECE_SIZE = 64 << 10;
constexpr size_t TAIL_SIZE = 4 << 10; /* Kept of stderr. */
constexpr unsigned LINE_SHOWN = 300;

/* The descriptors of bubblewrap, by number. It reports on STATUS, and reads the input from DATA. */
enum { NOTHING, OUTPUT, ERRORS, STATUS, DATA, DESCRIPTORS };

struct run {
    const struct sandbox_call *call;
    struct sandbox_limits limits;
    const char *arguments[ARGUMENTS_MAX];
    size_t n_arguments;
    char disk[24];
    int theirs[DESCRIPTORS], ours[DESCRIPTORS]; /* -1: none. */
    pid_t pid;                                  /* The id of the guard and its process group. */
    struct buffer *output, errors, status;
    uint64_t n_errors; /* Bytes so far. */
    bool lacks_memory, lacks_disk;
};

/* --- starting --------------------------------------------------------------------------------- */

static void add_all(struct run *run, const char *const *arguments)
{
    for (; *arguments != NULL; arguments++) {
        CHECK(run->n_arguments < ARGUMENTS_MAX - 1);
        run->arguments[run->n_arguments++] = *arguments;
    }
}

#define ADD(run, ...) add_all(run, (const char *const[]){__VA_ARGS__, NULL})

/* There is no /proc: scanners do without, and containers and strict units cannot mount one. */
static void make_arguments(struct run *run, const char *bubblewrap)
{
    static const char *const system_folders[] = {"/usr", "/bin", "/lib", "/lib64"};
    const struct sandbox_call *call = run->call;

    ADD(run, bubblewrap, "--unshare-all", "--unshare-user", "--uid", "65534", "--gid", "65534",
        "--cap-drop", "ALL", "--die-with-parent", "--json-status-fd", "3");
    for (size_t i = 0; i < sizeof system_folders / sizeof system_folders[0]; i++) {
        ADD(run, "--ro-bind-try", system_folders[i], system_folders[i]);
    }
    for (size_t i = 0; i < SANDBOX_MOUNTS_MAX; i++) {
        const struct sandbox_mount *mount = &call->mounts[i];

        if (mount->from != NULL) {
            ADD(run, mount->is_writable ? "--bind" : "--ro-bind", mount->from, mount->to);
        }
    }
    if (call->input.size > 0) {
        ADD(run, "--ro-bind-data", "4", SANDBOX_INPUT);
    }
    snprintf(run->disk, sizeof run->disk, "%" PRIu64, run->limits.disk);
    ADD(run, "--ro-bind", call->program, "/program", "--size", run->disk, "--tmpfs", "/tmp");
    /* These two are in memory as well, but without a limit. */
    ADD(run, "--dev", "/dev", "--remount-ro", "/dev", "--remount-ro", "/");
    ADD(run, "--chdir", "/", "/program");
    add_all(run, call->arguments);
}

static enum error open_descriptors(struct run *run, struct reason *why)
{
    for (int i = OUTPUT; i <= STATUS; i++) {
        int ends[2];

        if (pipe2(ends, O_CLOEXEC) != 0) {
            return fail_errno(why, errno, "make a pipe");
        }
        run->ours[i] = ends[0];
        run->theirs[i] = ends[1];
    }
    run->theirs[NOTHING] = open("/dev/null", O_RDONLY | O_CLOEXEC);
    run->theirs[DATA] = memfd_create("input", MFD_CLOEXEC);
    return run->theirs[NOTHING] >= 0 && run->theirs[DATA] >= 0
               ? durable_write_at(run->theirs[DATA], run->call->input, 0, why)
               : fail_errno(why, errno, "open the input of %s", run->call->name);
}

static void close_all(int descriptors[DESCRIPTORS])
{
    for (int i = 0; i < DESCRIPTORS; i++) {
        if (descriptors[i] >= 0) {
            close(descriptors[i]);
            descriptors[i] = -1;
        }
    }
}

/* In the child, where only system calls are safe. posix_spawn() cannot set limits. Go reserves far
 * more addresses than it uses, and databases are mapped, so the limit is on data alone. */
[[noreturn]] static void become_bubblewrap(const struct run *run)
{
    const struct rlimit data = {run->limits.memory, run->limits.memory}, none = {0, 0};
    int n = run->call->input.size > 0 ? DESCRIPTORS : DATA, copies[DESCRIPTORS];
    bool is_ready = setrlimit(RLIMIT_CORE, &none) == 0;
    sigset_t signals;

    (void)setrlimit(RLIMIT_DATA, &data); /* Fails if ours is lower, which then holds. */
    sigemptyset(&signals);
    (void)sigprocmask(SIG_SETMASK, &signals, NULL);
    for (int i = 0; i < n; i++) {
        copies[i] = fcntl(run->theirs[i], F_DUPFD, DESCRIPTORS); /* Out of the way of dup2(). */
    }
    for (int i = 0; i < n; i++) {
        is_ready = is_ready && copies[i] >= 0 && dup2(copies[i], i) == i;
    }
    if (is_ready) {
        closefrom(n);
        execve(run->arguments[0], (char *const *)(uintptr_t)run->arguments,
               (char *const *)(uintptr_t)run->call->environment);
    }
    _exit(127);
}

static void kill_group(int number)
{
    (void)number;
    (void)kill(0, SIGKILL);
}

/* In the child. The first process of a sandbox is bound to the life of bubblewrap only when the
 * sandbox is ready. If bubblewrap dies earlier, that process runs on, or waits for it for ever. So
 * this guard stays between us and bubblewrap, and kills their process group if either dies. */
[[noreturn]] static void become_guard(const struct run *run, pid_t parent)
{
    const struct sigaction action = {.sa_handler = kill_group};
    sigset_t others;
    int status;
    pid_t pid;

    sigfillset(&others);
    sigdelset(&others, SIGHUP);
    /* The session is without our terminal, and has a group of its own. */
    if (setsid() < 0 || sigaction(SIGHUP, &action, NULL) != 0 ||
        sigprocmask(SIG_SETMASK, &others, NULL) != 0 || prctl(PR_SET_PDEATHSIG, SIGHUP) != 0 ||
        getppid() != parent || prctl(PR_SET_CHILD_SUBREAPER, 1) != 0) {
        _exit(127);
    }
    pid = fork();
    if (pid == 0) {
        become_bubblewrap(run);
    }
    (void)dup2(run->theirs[STATUS], 0); /* So that the limit of time holds until the guard ends. */
    closefrom(1);
    if (pid > 0 && waitpid(pid, &status, 0) == pid && WIFEXITED(status)) {
        /* bubblewrap does not wait for that first process, and a container may have no init. */
        (void)wait(NULL);
        _exit(WEXITSTATUS(status));
    }
    kill_group(0);
    _exit(127);
}

static enum error start(struct run *run, struct reason *why)
{
    enum error error = open_descriptors(run, why);
    pid_t parent = getpid();

    if (error == OK) {
        run->pid = fork();
        if (run->pid == 0) {
            become_guard(run, parent);
        }
        error = run->pid > 0 ? OK : fail_errno(why, errno, "start %s", run->call->name);
    }
    close_all(run->theirs);
    return error;
}

/* --- watching --------------------------------------------------------------------------------- */

static bool has_text(const struct buffer *buffer, const char *text)
{
    return memmem(buffer_string(buffer), buffer->size, text, strlen(text)) != NULL;
}

/* Go says what it lacks before a long trace, so the words are looked for as they pass. */
static void take_errors(struct run *run, struct bytes piece)
{
    struct buffer *errors = &run->errors;

    buffer_append(errors, piece);
    if (run->call->log != NULL) {
        buffer_append(run->call->log, piece);
    }
    run->n_errors += piece.size;
    run->lacks_memory = run->lacks_memory || has_text(errors, "out of memory") ||
                        has_text(errors, "cannot allocate memory");
    run->lacks_disk = run->lacks_disk || has_text(errors, "space left on device");
    if (errors->size > TAIL_SIZE) {
        buffer_skip(errors, errors->size - TAIL_SIZE);
    }
}

static void read_piece(struct run *run, int which)
{
    uint8_t piece[PIECE_SIZE];
    ssize_t n = read(run->ours[which], piece, sizeof piece);

    if (n > 0 && which == ERRORS) {
        take_errors(run, bytes_of(piece, (size_t)n));
    } else if (n > 0) {
        buffer_append(which == OUTPUT ? run->output : &run->status, bytes_of(piece, (size_t)n));
    } else if (n == 0 || errno != EINTR) {
        close(run->ours[which]);
        run->ours[which] = -1;
    }
}

/* Read until all pipes are closed. The guard holds one until it ends. */
static enum error watch(struct run *run, struct reason *why)
{
    const struct sandbox_limits *limits = &run->limits;
    const char *name = run->call->name;
    uint64_t start_ms = run->call->start_ms != 0 ? run->call->start_ms : clock_monotonic_ms();

    while (run->ours[OUTPUT] >= 0 || run->ours[ERRORS] >= 0 || run->ours[STATUS] >= 0) {
        struct pollfd pipes[DESCRIPTORS];

        for (int i = 0; i < DESCRIPTORS; i++) {
            pipes[i] = (struct pollfd){.fd = run->ours[i], .events = POLLIN};
        }
        if (poll(pipes, DESCRIPTORS, POLL_MS) < 0 && errno != EINTR) {
            return fail_errno(why, errno, "wait for %s", name);
        }
        for (int i = 0; i < DESCRIPTORS; i++) {
            if (pipes[i].revents != 0) {
                read_piece(run, i);
            }
        }
        if (buffer_status(run->output) != OK || run->n_errors > limits->output) {
            return fail(why, ERROR_TOO_LARGE, "%s printed more than %s and was killed", name,
                        CLI_SIZE(limits->output));
        }
        if (clock_monotonic_ms() - start_ms >= limits->time_ms) {
            return fail(why, ERROR_TIMEOUT, "%s did not end within %s and was killed", name,
                        CLI_DURATION(limits->time_ms));
        }
    }
    return OK;
}

/* --- the end ---------------------------------------------------------------------------------- */

/* A long line is cut to its end, where Go prints the cause. */
static void last_line(const struct buffer *errors, char line[LINE_SHOWN + 1])
{
    const char *text = buffer_string(errors);
    size_t end = errors->size, begin, n = 0;

    while (end > 0 && (uint8_t)text[end - 1] <= ' ') {
        end--;
    }
    for (begin = end; begin > 0 && text[begin - 1] != '\n' && end - begin < LINE_SHOWN;) {
        begin--;
    }
    for (; begin < end; begin++) {
        if ((uint8_t)text[begin] > ' ') {
            line[n++] = text[begin];
        } else if (n > 0) {
            line[n++] = ' ';
        }
    }
    line[n] = '\0';
    controls_hide(line);
}

static enum error explain(const struct run *run, int status, struct reason *why)
{
    const char *name = run->call->name;
    char line[LINE_SHOWN + 1];

    last_line(&run->errors, line);
    if (WIFSIGNALED(status)) {
        return fail(why, ERROR_IO, "%s was killed by a signal", name);
    }
    /* bubblewrap reports an exit code only of a program that it has started. */
    if (!has_text(&run->status, "exit-code")) {
        return fail(why, ERROR_UNSUPPORTED,
                    "cannot start %s in a sandbox, which needs user namespaces: %s", name, line);
    }
    if (run->lacks_memory) {
        return fail(why, ERROR_IO, "%s needs more than %s of memory", name,
                    CLI_SIZE(run->limits.memory));
    }
    if (run->lacks_disk) {
        return fail(why, ERROR_IO, "%s filled its disk of %s: %s", name, CLI_SIZE(run->limits.disk),
                    line);
    }
    /* bubblewrap passes signals on as a shell does. */
    if (WEXITSTATUS(status) == 128 + SIGKILL) {
        return fail(why, ERROR_IO, "%s was killed, probably because its machine ran out of memory",
                    name);
    }
    return fail(why, ERROR_IO, "%s failed with exit code %d%s%s", name, WEXITSTATUS(status),
                line[0] != '\0' ? ": " : "", line);
}

static enum error finish(struct run *run, struct reason *why)
{
    enum error error = watch(run, why);
    int status = 0;

    if (error != OK) {
        /* The group has the first process of the sandbox, whose end is that of all others. */
        (void)kill(run->pid, SIGKILL);
        (void)kill(-run->pid, SIGKILL);
    }
    while (waitpid(run->pid, &status, 0) < 0) {
        if (errno != EINTR) {
            return error != OK ? error : fail_errno(why, errno, "wait for %s", run->call->name);
        }
    }
    return error != OK || status == 0 ? error : explain(run, status, why);
}

static uint64_t or_else(uint64_t value, uint64_t fallback)
{
    return value != 0 ? value : fallback;
}

enum error sandbox_run(const struct sandbox_call *call, struct buffer *output, struct reason *why)
{
    struct run run = {.call = call,
                      .limits = {.time_ms = or_else(call->limits.time_ms, SANDBOX_TIME_MS),
                                 .output = or_else(call->limits.output, SANDBOX_OUTPUT),
                                 .disk = or_else(call->limits.disk, SANDBOX_DISK),
                                 .memory = or_else(call->limits.memory, SANDBOX_MEMORY)},
                      .theirs = {-1, -1, -1, -1, -1},
                      .ours = {-1, -1, -1, -1, -1},
                      .output = output};
    char bubblewrap[PATH_MAX];
    enum error error;

    buffer_init(output, (size_t)run.limits.output);
    if (!search_path_find("bwrap", bubblewrap)) {
        return fail(why, ERROR_UNSUPPORTED,
                    "%s runs in a sandbox, and bwrap is not installed: apt install bubblewrap",
                    call->name);
    }
    make_arguments(&run, bubblewrap);
    buffer_init(&run.errors, TAIL_SIZE + PIECE_SIZE);
    buffer_init(&run.status, TAIL_SIZE);
    error = start(&run, why);
    if (error == OK) {
        error = finish(&run, why);
    }
    close_all(run.ours);
    buffer_release(&run.errors);
    buffer_release(&run.status);
    return error;
}
