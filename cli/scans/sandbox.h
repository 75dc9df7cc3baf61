#ifndef CLI_SCANS_SANDBOX_H
#define CLI_SCANS_SANDBOX_H

#include "base/bytes.h"
#include "base/error.h"

#include <limits.h>
#include <stdint.h>

/* Runs a program that reads hostile bytes, under bubblewrap. It has no network, no privileges and
 * none of our variables or descriptors. It sees /usr, its own file, the given mounts, and an empty
 * /tmp in memory. No process of it outlives the call, or this program. */

constexpr unsigned SANDBOX_TIME_MS = 8 * 60 * 1000; /* Less than a claim lasts. */
constexpr uint64_t SANDBOX_OUTPUT = 256 << 20;
constexpr uint64_t SANDBOX_DISK = (uint64_t)2 << 30;
constexpr uint64_t SANDBOX_MEMORY = (uint64_t)4 << 30;

/* Zeros: the defaults above. */
struct sandbox_limits {
    uint64_t time_ms;
    uint64_t output; /* Bytes on stdout, and as many on stderr. */
    uint64_t disk;   /* Bytes in /tmp. */
    uint64_t memory; /* Bytes of data, for each process. */
};

struct sandbox_mount {
    const char *from, *to; /* A file or folder here, and its path inside. */
    bool is_writable;
};

constexpr int SANDBOX_MOUNTS_MAX = 3;
#define SANDBOX_INPUT "/input"

struct sandbox_call {
    const char *name;                                /* For messages: "trivy". */
    const char *program;                             /* Its path here. */
    const char *const *arguments;                    /* Without the program; NULL at the end. */
    const char *const *environment;                  /* "NAME=value"; NULL at the end. */
    struct sandbox_mount mounts[SANDBOX_MOUNTS_MAX]; /* Those without `from` are left out. */
    struct bytes input; /* If there is any, the content of the file SANDBOX_INPUT. */
    struct buffer *log; /* Not NULL: its stderr is appended here. */
    struct sandbox_limits limits;
    uint64_t start_ms; /* The monotonic time from which limits.time_ms counts; 0: now. */
};

/* Run it to its end. Initializes output, which gets its stdout; the caller releases that in any
 * case. ERROR_TIMEOUT, ERROR_TOO_LARGE: it was killed. ERROR_IO: it failed, and why
 * has its last line, which is text from outside. ERROR_UNSUPPORTED: no sandbox can be made here. */
enum error sandbox_run(const struct sandbox_call *call, struct buffer *output, struct reason *why);

#endif
