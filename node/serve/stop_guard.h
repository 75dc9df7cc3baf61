#ifndef NODE_SERVE_STOP_GUARD_H
#define NODE_SERVE_STOP_GUARD_H

/* Ends a node that was told to stop and cannot. A clean stop writes to the disk, and the control
 * thread may already be waiting for it, so a thread of its own receives SIGTERM and SIGINT. All
 * other threads block them, because the kernel also gives a signal to a thread that waits for the
 * disk, where no handler runs. libuv's handler still tells every loop that listens.
 *
 * After a second signal it ends the process with 128 plus the signal's number. If the disk hangs
 * during a stop, it ends it with EXIT_FAIL_STOP. Both are as safe as a crash: the log is durable.
 */

struct disk_watch;
struct stop_guard;

/* A stop gives up when one test of the disk has lasted this long. */
constexpr unsigned STOP_GUARD_DISK_MS = 10000;

/* Call this before any other thread starts, since threads inherit the blocked signals. Until
 * stop_guard_arm(), the first signal ends the process: a join may wait for minutes, and there is
 * nothing to hand over yet. */
struct stop_guard *stop_guard_open(void);
/* Call this once the node handles the signals. The watch must stay open until the guard closes. */
void stop_guard_arm(struct stop_guard *guard, struct disk_watch *watch);
/* Ends the thread and frees the guard. */
void stop_guard_close(struct stop_guard *guard);

#endif
