/* Runs a program whose syncs each take longer, as on a network disk:
 *
 *   bench_base_slow_syncs MICROSECONDS COUNT_FILE PROGRAM [ARGUMENT...]
 *
 * A seccomp filter hands each sync to a child process, which lets it continue after the delay.
 * Unlike LD_PRELOAD, that also works for Go programs, and unlike strace, it does not slow signals
 * or other system calls. Syncs of different threads wait concurrently. The program keeps this
 * process id. COUNT_FILE grows by one byte for each delayed sync. Requires root and Linux 5.19. */

#include <errno.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <poll.h>
#include <sched.h>
#include <signal.h>
#include <stddef.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

constexpr int WAITING_MAX = 4096; /* Further syncs wait in the kernel. */
constexpr int SECOND_NS = 1000000000;

[[noreturn]] static void give_up(const char *what)
{
    perror(what);
    _exit(1);
}

static int64_t now_ns(void)
{
    struct timespec now;

    clock_gettime(CLOCK_MONOTONIC, &now);
    return (int64_t)now.tv_sec * SECOND_NS + now.tv_nsec;
}

/* Returns the descriptor on which the syncs of this process and its children arrive. */
static int intercept_syncs(void)
{
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 3, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_syncfs, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF),
    };
    struct sock_fprog filter = {.len = sizeof steps / sizeof steps[0], .filter = steps};

    /* Without the second flag, each signal of Go's scheduler would restart the delay. */
    return (int)syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER,
                        SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV,
                        &filter);
}

/* All delays are equal, so the oldest sync is always the next one that is due. */
[[noreturn]] static void delay_syncs(int listener, int64_t delay_ns, int count_file)
{
    static struct {
        uint64_t id;
        int64_t due_ns;
    } waiting[WAITING_MAX];
    size_t first = 0, end = 0;

    for (;;) {
        struct pollfd arrival = {listener, end - first < WAITING_MAX ? POLLIN : 0, 0};
        int64_t left_ns = first < end ? waiting[first % WAITING_MAX].due_ns - now_ns() : SECOND_NS;
        struct timespec left = {left_ns / SECOND_NS, left_ns % SECOND_NS};
        struct seccomp_notif sync = {};

        if (left_ns <= 0) {
            struct seccomp_notif_resp answer = {.id = waiting[first++ % WAITING_MAX].id,
                                                .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE};

            /* ENOENT: the thread was killed meanwhile. */
            if ((ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &answer) != 0 && errno != ENOENT) ||
                write(count_file, ".", 1) != 1) {
                give_up("cannot continue a sync");
            }
        } else if (ppoll(&arrival, 1, &left, NULL) > 0 && (arrival.revents & POLLIN) != 0 &&
                   ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &sync) == 0) {
            waiting[end % WAITING_MAX].id = sync.id;
            waiting[end++ % WAITING_MAX].due_ns = now_ns() + delay_ns;
        }
    }
}

int main(int argc, char **argv)
{
    pid_t program = getpid(), child;
    int count_file, listener;

    if (argc < 4) {
        fprintf(stderr, "usage: %s MICROSECONDS COUNT_FILE PROGRAM [ARGUMENT...]\n", argv[0]);
        return 64;
    }
    count_file = open(argv[2], O_WRONLY | O_CREAT | O_APPEND | O_CLOEXEC, 0600);
    if (count_file < 0) {
        give_up(argv[2]);
    }
    listener = intercept_syncs();
    child = listener >= 0 ? fork() : -1;
    if (child < 0) {
        give_up("cannot intercept syncs");
    }
    if (child > 0) {
        execvp(argv[3], argv + 3);
        give_up(argv[3]);
    }
    /* With the usual priority, the delays would grow while all cores are busy. */
    if (prctl(PR_SET_PDEATHSIG, SIGKILL) != 0 || getppid() != program ||
        sched_setscheduler(0, SCHED_FIFO, &(struct sched_param){.sched_priority = 1}) != 0) {
        give_up("cannot start the process that delays syncs");
    }
    delay_syncs(listener, strtoll(argv[1], NULL, 10) * 1000, count_file);
}
