#include "cli/drill/faults.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "cli/drill/drill.h"
#include "cli/drill/freezer.h"
#include "cli/drill/nodes.h"
#include "cli/drill/program.h"
#include "node/core/config.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <stdio.h>
#include <sys/wait.h>
#include <unistd.h>
#include <uv.h>

constexpr int STOP_MS = 20000;
constexpr int POLL_MS = 10;
constexpr int TEXT = 512;

struct fault_row {
    const char *name, *begin, *end;
};

static const struct fault_row faults[] = {
#define X(id, name, begin, end) {name, begin, end},
    DRILL_FAULT_LIST(X)
#undef X
};

const char *drill_fault_name(enum drill_fault fault)
{
    return faults[fault].name;
}

const char *drill_fault_begin(enum drill_fault fault)
{
    return faults[fault].begin;
}

const char *drill_fault_end(enum drill_fault fault)
{
    return faults[fault].end;
}

enum error drill_fault_parse(const char *name, enum drill_fault *out, struct reason *why)
{
    for (size_t i = 0; i < DRILL_FAULT_N; i++) {
        if (strcmp(faults[i].name, name) == 0) {
            *out = (enum drill_fault)i;
            return OK;
        }
    }
    return fail(why, ERROR_NOT_FOUND,
                "'%.40s' is not a valid kind of drill; choose from handover, kill-leader, pause, "
                "partition, full-disk, hang-disk, rolling-restart, zone, standby, switch-over and "
                "take-over",
                name);
}

enum error drill_faults_can(const struct drill_faults *injector, enum drill_fault fault,
                            struct reason *why)
{
    const char *name = drill_fault_name(fault);

    if (fault == DRILL_HANDOVER && injector->setup->n_nodes < 2) {
        return fail(why, ERROR_UNSUPPORTED,
                    "handover needs a second node, and this cluster has only one: add nodes, or "
                    "choose another kind of drill (see caisson drill run --help)");
    }
    if (fault == DRILL_HANDOVER && drill_count_voters(injector->setup, DRILL_ALL_NODES) < 2) {
        return fail(why, ERROR_UNSUPPORTED,
                    "handover needs a second node that votes: run `caisson node update NAME "
                    "--votes yes`, or choose another kind of drill");
    }
    if (fault == DRILL_ZONE && drill_zone_check(injector->setup, why) != OK) {
        return ERROR_UNSUPPORTED;
    }
    if ((fault == DRILL_STANDBY || fault == DRILL_SWITCH_OVER) && injector->setup->n_standby == 0) {
        return fail(why, ERROR_UNSUPPORTED,
                    "%s needs a standby site with nodes, and this cluster has none: see `caisson "
                    "site create --help`, or use --local",
                    name);
    }
    if (fault == DRILL_HANDOVER || fault == DRILL_SWITCH_OVER || injector->hook != NULL) {
        return OK;
    }
    if (injector->directory == NULL) {
        return fail(why, ERROR_UNSUPPORTED,
                    "%s requires control over the nodes: use --hook COMMAND for machines, "
                    "--cluster-dir DIR for a cluster of scripts/cluster, or --local",
                    name);
    }
    if (fault == DRILL_PARTITION && injector->network[0] == '\0') {
        return fail(why, ERROR_UNSUPPORTED,
                    "partition requires a separate network for each node: use --local as root (it "
                    "creates network namespaces, with Debian's iproute2), or --hook");
    }
    if (fault == DRILL_FULL_DISK && injector->disk == 0) {
        return fail(why, ERROR_UNSUPPORTED,
                    "full-disk requires a node with its own small disk: use --local as root (it "
                    "mounts a tmpfs), or --hook");
    }
    if (fault == DRILL_HANG_DISK && injector->freezer == NULL) {
        return fail(why, ERROR_UNSUPPORTED,
                    "hang-disk requires a node with its own file system: use --local as root (it "
                    "creates one on a loop device), or --hook");
    }
    return OK;
}

/* --- the hook --------------------------------------------------------------------------------- */

struct hook_call {
    const char *arguments[4], *environment[5];
    uint64_t timeout_ms;
    char text[4][TEXT];
};

/* A node that is restarted waits this long for other clients' transfers, by default. */
static uint64_t default_drain_ms(void)
{
    struct config defaults;

    config_init(&defaults);
    return (uint64_t)defaults.drain_seconds * 1000;
}

static void prepare_call(const struct drill_faults *injector, const char *action,
                         const struct drill_node *node, struct hook_call *call)
{
    char (*text)[TEXT] = call->text;

    *call = (struct hook_call){.arguments = {injector->hook, action, node->name},
                               .environment = {text[0], text[1], text[2], text[3]},
                               .timeout_ms = injector->hook_ms == 0 ? DRILL_HOOK_MS
                                                                    : injector->hook_ms};
    if (injector->hook_ms == 0 && strcmp(action, "restart") == 0) {
        call->timeout_ms += default_drain_ms();
    }
    snprintf(text[0], TEXT, "CAISSON_DRILL_ACTION=%s", action);
    snprintf(text[1], TEXT, "CAISSON_DRILL_MEMBER=%s", node->name);
    snprintf(text[2], TEXT, "CAISSON_DRILL_MEMBER_ID=%s", node->id);
    snprintf(text[3], TEXT, "CAISSON_DRILL_URL=%s", node->url);
}

static enum error call_hook(const struct drill_faults *injector, const char *action,
                            unsigned number, struct reason *why)
{
    const struct drill_node *node = &injector->setup->nodes[number];
    struct hook_call call;
    enum error error;

    prepare_call(injector, action, node, &call);
    error = drill_run_program(call.arguments, call.environment, call.timeout_ms, why);
    if (error != OK) {
        reason_prefix(why, "hook, %s %s", action, node->name);
    }
    return error;
}

/* --- a directory of scripts/cluster ----------------------------------------------------------- */

static bool file_has(const char *path, const char *text)
{
    char content[4096];
    int fd = open(path, O_RDONLY | O_CLOEXEC);
    ssize_t n = fd < 0 ? -1 : read(fd, content, sizeof content - 1);

    if (fd >= 0) {
        close(fd);
    }
    for (ssize_t i = 0; i < n; i++) { /* In a command line, each word ends with a NUL. */
        content[i] = content[i] == '\0' ? ' ' : content[i];
    }
    content[n < 0 ? 0 : n] = '\0';
    return strstr(content, text) != NULL;
}

/* The process id with which the node was last started; 0 if there is none. */
static pid_t read_pid(const struct drill_faults *injector, const struct drill_node *node)
{
    char path[TEXT], text[32] = "";
    uint64_t pid;
    FILE *file;

    snprintf(path, sizeof path, "%s/%s.pid", injector->directory, node->name);
    file = fopen(path, "re");
    if (file == NULL) {
        return 0;
    }
    if (fgets(text, sizeof text, file) == NULL) {
        text[0] = '\0';
    }
    fclose(file);
    text[strcspn(text, "\n")] = '\0';
    if (bytes_to_uint(bytes_of_string(text), &pid) != OK || pid == 0 || pid > INT32_MAX) {
        return 0;
    }
    return (pid_t)pid;
}

/* The node's process; 0 if it is dead, or the pid belongs to another process by now. */
static pid_t process_of(const struct drill_faults *injector, const struct drill_node *node)
{
    pid_t pid = read_pid(injector, node);
    char path[TEXT], wanted[TEXT];

    if (pid == 0) {
        return 0;
    }
    if (injector->is_ours) {
        (void)waitpid(pid, NULL, WNOHANG);
    }
    snprintf(path, sizeof path, "/proc/%llu/cmdline", (unsigned long long)pid);
    snprintf(wanted, sizeof wanted, "%s.yaml", node->name);
    return file_has(path, wanted) ? pid : 0;
}

static enum error wait_gone(const struct drill_faults *injector, const struct drill_node *node,
                            struct reason *why)
{
    uint64_t end = clock_monotonic_ms() + STOP_MS;
    pid_t pid;

    while ((pid = process_of(injector, node)) != 0) {
        if (clock_monotonic_ms() >= end) {
            (void)kill(pid, SIGKILL);
            return fail(why, ERROR_TIMEOUT, "%s did not stop within %d s and was killed",
                        node->name, STOP_MS / 1000);
        }
        uv_sleep(POLL_MS);
    }
    return OK;
}

static enum error send_signal(const struct drill_faults *injector, const struct drill_node *node,
                              int number, struct reason *why)
{
    pid_t pid = process_of(injector, node);

    if (pid == 0) {
        return fail(why, ERROR_NOT_FOUND, "%s has no running process in %s", node->name,
                    injector->directory);
    }
    if (kill(pid, number) != 0) {
        return fail_errno(why, errno, "cannot signal %s", node->name);
    }
    return number == SIGKILL || number == SIGTERM ? wait_gone(injector, node, why) : OK;
}

static enum error write_pid(const struct drill_faults *injector, const struct drill_node *node,
                            pid_t pid, struct reason *why)
{
    char path[TEXT];
    FILE *file;

    snprintf(path, sizeof path, "%s/%s.pid", injector->directory, node->name);
    file = fopen(path, "we");
    if (file == NULL) {
        return fail_errno(why, errno, "cannot write %s", path);
    }
    fprintf(file, "%d\n", (int)pid);
    return fclose(file) == 0 ? OK : fail_errno(why, errno, "cannot write %s", path);
}

static enum error start_node(const struct drill_faults *injector, const struct drill_node *node,
                             struct reason *why)
{
    char program[TEXT], config[TEXT], output[TEXT], space[TEXT];
    ssize_t size = readlink("/proc/self/exe", program, sizeof program - 1);
    const char *const plain[] = {program, "serve", "--config", config, NULL};
    const char *const inside[] = {"ip",    "netns",    "exec", space, program,
                                  "serve", "--config", config, NULL};
    enum error error;
    pid_t pid;

    if (size <= 0) {
        return fail_errno(why, errno, "this program cannot find itself");
    }
    program[size] = '\0';
    snprintf(config, sizeof config, "%s/%s.yaml", injector->directory, node->name);
    snprintf(output, sizeof output, "%s/%s/caisson.log", injector->directory, node->name);
    snprintf(space, sizeof space, "%s%s", injector->network, node->name);
    error = drill_start_program(injector->network[0] != '\0' ? inside : plain, output, &pid, why);
    return error == OK ? write_pid(injector, node, pid, why) : error;
}

static enum error set_link(const struct drill_faults *injector, unsigned node, const char *state,
                           struct reason *why)
{
    char name[24];
    const char *const arguments[] = {"ip", "link", "set", name, state, NULL};

    snprintf(name, sizeof name, "%s%u", injector->network, node + 1);
    return drill_run_program(arguments, NULL, 5000, why);
}

/* Fill the rest of the node's disk with a file, or delete that file. */
static enum error fill_disk(const struct drill_faults *injector, const struct drill_node *node,
                            bool is_full, struct reason *why)
{
    static const char zeros[65536];
    char path[TEXT];
    ssize_t n = 1;
    int fd;

    snprintf(path, sizeof path, "%s/%s/balloon", injector->directory, node->name);
    if (!is_full) {
        return unlink(path) == 0 || errno == ENOENT ? OK
                                                    : fail_errno(why, errno, "remove %s", path);
    }
    fd = open(path, O_WRONLY | O_CREAT | O_CLOEXEC, 0600);
    if (fd < 0) {
        return fail_errno(why, errno, "cannot write %s", path);
    }
    for (size_t total = 0; n > 0 && total < (size_t)1 << 30; total += (size_t)n) {
        n = write(fd, zeros, sizeof zeros);
    }
    n = n > 0 ? 0 : errno;
    close(fd);
    return n == ENOSPC ? OK : fail_errno(why, (int)n, "%s cannot be filled", path);
}

static enum error do_here(const struct drill_faults *injector, const char *action, unsigned number,
                          struct reason *why)
{
    const struct drill_node *node = &injector->setup->nodes[number];
    enum error error;

    if (strcmp(action, "kill") == 0) {
        return send_signal(injector, node, SIGKILL, why);
    }
    if (strcmp(action, "pause") == 0 || strcmp(action, "resume") == 0) {
        return send_signal(injector, node, action[0] == 'p' ? SIGSTOP : SIGCONT, why);
    }
    if (strcmp(action, "start") == 0) {
        return process_of(injector, node) != 0 ? OK : start_node(injector, node, why);
    }
    if (strcmp(action, "restart") == 0) {
        error = send_signal(injector, node, SIGTERM, why);
        return error == OK ? start_node(injector, node, why) : error;
    }
    if (strcmp(action, "cut") == 0 || strcmp(action, "heal") == 0) {
        return set_link(injector, number, action[0] == 'c' ? "down" : "up", why);
    }
    if (strcmp(action, "freeze") == 0 || strcmp(action, "thaw") == 0) {
        CHECK(injector->freezer != NULL && number + 1 == injector->disk);
        return drill_freezer_set(injector->freezer, action[0] == 'f', why);
    }
    CHECK(strcmp(action, "fill") == 0 || strcmp(action, "free") == 0);
    error = fill_disk(injector, node, strcmp(action, "fill") == 0, why);
    /* A node that cannot write its log stops, so start it again once there is space. */
    if (error == OK && strcmp(action, "free") == 0 && process_of(injector, node) == 0) {
        error = start_node(injector, node, why);
    }
    return error;
}

enum error drill_faults_do(const struct drill_faults *injector, const char *action, unsigned node,
                           struct reason *why)
{
    PRE(node < drill_count_nodes(injector->setup));
    return injector->hook != NULL ? call_hook(injector, action, node, why)
                                  : do_here(injector, action, node, why);
}

enum error drill_faults_check_child(const struct drill_faults *injector, unsigned node,
                                    struct reason *why)
{
    pid_t pid = read_pid(injector, &injector->setup->nodes[node]);

    PRE(injector->is_ours);
    return pid == 0 ? OK : drill_check_program(pid, "its process", why);
}

enum error drill_faults_rehearse(const struct drill_faults *injector, unsigned node,
                                 bool with_errors, struct buffer *output, struct reason *why)
{
    const struct drill_setup *setup = injector->setup;
    char directory[TEXT];
    const char *const here[] = {"/proc/self/exe", "cluster", "recover", "--data-dir", directory,
                                "--dry-run",      "-o",      "json",    NULL};
    struct hook_call call;

    prepare_call(injector, "rehearse", &setup->nodes[node], &call);
    if (injector->hook == NULL) {
        snprintf(directory, sizeof directory, "%s/%s", injector->directory,
                 setup->nodes[node].name);
    }
    return drill_read_program(injector->hook != NULL ? call.arguments : here, call.environment,
                              setup->max_recovery_ms > call.timeout_ms ? setup->max_recovery_ms
                                                                       : call.timeout_ms,
                              with_errors, output, why);
}

/* --- several nodes at once -------------------------------------------------------------------- */

struct job {
    const struct drill_faults *injector;
    const char *action;
    unsigned node;
    uv_thread_t thread;
    enum error error;
    struct reason why;
};

static void job_thread(void *data)
{
    struct job *job = data;

    job->error = drill_faults_do(job->injector, job->action, job->node, &job->why);
}

enum error drill_faults_do_all(const struct drill_faults *injector, const char *action,
                               uint32_t *nodes, struct reason *why)
{
    struct job jobs[DRILL_NODES_MAX];
    enum error error = OK;
    size_t n = 0;

    for (unsigned node = 0; node < drill_count_nodes(injector->setup); node++) {
        if (drill_nodes_have(*nodes, node)) {
            struct job *job = &jobs[n++];
            int rv;

            *job = (struct job){.injector = injector, .action = action, .node = node};
            rv = uv_thread_create(&job->thread, job_thread, job);
            CHECK(rv == 0);
        }
    }
    for (size_t i = 0; i < n; i++) {
        int rv = uv_thread_join(&jobs[i].thread);

        CHECK(rv == 0);
        if (jobs[i].error == OK) {
            *nodes &= ~DRILL_NODE(jobs[i].node);
        } else if (error == OK) {
            error = jobs[i].error;
            *why = jobs[i].why;
        }
    }
    return error;
}
