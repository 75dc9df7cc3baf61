#include "tests/lib/traced_calls.h"

#include <dlfcn.h>
#include <errno.h>
#include <linux/magic.h>
#include <pthread.h>
#include <stdio.h>
#include <sys/statfs.h>
#include <sys/utsname.h>
#include <unistd.h>

static char trace[4096];
static size_t trace_size;
static int fail_at; /* The n-th traced call fails; 0: none. */
static int fail_with;
static bool tracing;
static pthread_mutex_t trace_lock = PTHREAD_MUTEX_INITIALIZER;

static bool traced(char letter)
{
    bool failing;

    pthread_mutex_lock(&trace_lock);
    if (!tracing || trace_size + 1 >= sizeof trace) {
        pthread_mutex_unlock(&trace_lock);
        return false;
    }
    trace[trace_size++] = letter;
    trace[trace_size] = '\0';
    failing = fail_at > 0 && trace_size == (size_t)fail_at;
    pthread_mutex_unlock(&trace_lock);
    if (failing) {
        errno = fail_with;
    }
    return failing;
}

void trace_start(int n, int error)
{
    pthread_mutex_lock(&trace_lock);
    trace_size = 0;
    trace[0] = '\0';
    fail_at = n;
    fail_with = error;
    tracing = true;
    pthread_mutex_unlock(&trace_lock);
}

void trace_stop(void)
{
    pthread_mutex_lock(&trace_lock);
    tracing = false;
    pthread_mutex_unlock(&trace_lock);
}

const char *trace_text(void)
{
    return trace;
}

#define REAL(name) ((typeof(&(name)))dlsym(RTLD_NEXT, #name))

ssize_t pwrite(int fd, const void *data, size_t size, off_t offset)
{
    return traced('w') ? -1 : REAL(pwrite)(fd, data, size, offset);
}

int fdatasync(int fd)
{
    return traced('d') ? -1 : REAL(fdatasync)(fd);
}

int fsync(int fd)
{
    return traced('f') ? -1 : REAL(fsync)(fd);
}

/* Not the real one, which would wait for all that other tests have written. */
int syncfs(int fd)
{
    (void)fd;
    return traced('s') ? -1 : 0;
}

static const char *kernel = "6.1.0-18-amd64";
static unsigned file_system = EXT4_SUPER_MAGIC;

void trace_pretend(const char *release, unsigned magic)
{
    kernel = release;
    file_system = magic;
}

int uname(struct utsname *out)
{
    int rv = REAL(uname)(out);

    snprintf(out->release, sizeof out->release, "%s", kernel);
    return rv;
}

int fstatfs(int fd, struct statfs *out)
{
    int rv = REAL(fstatfs)(fd, out);

    out->f_type = (typeof(out->f_type))file_system;
    return rv;
}

int renameat2(int from_directory, const char *from, int to_directory, const char *to,
              unsigned flags)
{
    return traced('r') ? -1 : REAL(renameat2)(from_directory, from, to_directory, to, flags);
}
