#ifndef TESTS_LIB_TRACED_CALLS_H
#define TESTS_LIB_TRACED_CALLS_H

/* Replaces the system calls that make a file durable by wrappers that write down their order, and
 * fail when told to. A fake: see tests/CMakeLists.txt. */

/* Begin a new trace, whose n-th call fails with that errno; 0: none. */
void trace_start(int n, int error);
void trace_stop(void);
/* One letter a call: w pwrite, d fdatasync, r renameat2, f fsync, s syncfs. */
const char *trace_text(void);

/* The release of the kernel (borrowed) and the file system's magic number, whatever the test runs
 * on. At first: Linux 6.1 and ext4. */
void trace_pretend(const char *release, unsigned magic);

#endif
