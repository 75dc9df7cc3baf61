#include "cli/backup/rclone.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int ARGUMENTS_MAX = 24;
constexpr int NO_DIRECTORY = 3; /* rclone's exit code for a missing directory. */

/* Takes one line, without its line end. */
typedef void (*line_taker)(void *data, const char *line);

/* This program ignores SIGPIPE; rclone starts with the default action. */
static void set_signals(posix_spawnattr_t *attributes)
{
    sigset_t pipe;

    sigemptyset(&pipe);
    sigaddset(&pipe, SIGPIPE);
    posix_spawnattr_init(attributes);
    posix_spawnattr_setsigdefault(attributes, &pipe);
    posix_spawnattr_setflags(attributes, POSIX_SPAWN_SETSIGDEF);
}

/* output -1: nothing that it prints is wanted, not even errors. */
static int start(const char *const *arguments, int output, pid_t *pid)
{
    const char *all[ARGUMENTS_MAX + 2] = {"rclone"};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    size_t n = 1;
    int rv;

    for (; arguments[n - 1] != NULL; n++) {
        CHECK(n <= ARGUMENTS_MAX);
        all[n] = arguments[n - 1];
    }
    set_signals(&attributes);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_addopen(&actions, STDIN_FILENO, "/dev/null", O_RDONLY, 0);
    if (output >= 0) {
        posix_spawn_file_actions_adddup2(&actions, output, STDOUT_FILENO);
    } else {
        posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
        posix_spawn_file_actions_adddup2(&actions, STDOUT_FILENO, STDERR_FILENO);
    }
    rv = posix_spawnp(pid, all[0], &actions, &attributes, (char *const *)(uintptr_t)all, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    return rv;
}

static void read_lines(int input, line_taker take, void *data)
{
    FILE *file = fdopen(input, "r");
    char *line = NULL;
    size_t capacity = 0;
    ssize_t size;

    CHECK(file != NULL);
    while ((size = getline(&line, &capacity, file)) >= 0) {
        if (size > 0 && line[size - 1] == '\n') {
            line[size - 1] = '\0';
        }
        if (take != NULL) {
            take(data, line);
        }
    }
    free(line);
    fclose(file);
}

static enum error wait_for(pid_t pid, struct reason *why)
{
    int status = 0;

    while (waitpid(pid, &status, 0) < 0) {
        if (errno != EINTR) {
            return fail_errno(why, errno, "wait for rclone");
        }
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == 0) {
        return OK;
    }
    if (WIFEXITED(status) && WEXITSTATUS(status) == NO_DIRECTORY) {
        return fail(why, ERROR_NOT_FOUND, "rclone cannot find the directory");
    }
    return fail(why, ERROR_IO, "rclone failed with %s %d; see its output above",
                WIFEXITED(status) ? "exit code" : "signal",
                WIFEXITED(status) ? WEXITSTATUS(status) : WTERMSIG(status));
}

/* Run rclone. arguments: end with NULL; take: gets each line of its output. ERROR_NOT_FOUND: the
 * directory does not exist. */
static enum error run(const char *const *arguments, line_taker take, void *data, struct reason *why)
{
    int ends[2], rv;
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return fail_errno(why, errno, "make a pipe");
    }
    rv = start(arguments, ends[1], &pid);
    close(ends[1]);
    if (rv != 0) {
        close(ends[0]);
        return rv == ENOENT ? fail(why, ERROR_UNSUPPORTED,
                                   "rclone is not installed; on Debian, run apt install rclone")
                            : fail_errno(why, rv, "run rclone");
    }
    read_lines(ends[0], take, data);
    return wait_for(pid, why);
}

/* --- requests --------------------------------------------------------------------------------- */

/* The caller free()s it. */
static char *join(const char *remote, const char *path)
{
    size_t size = strlen(remote);
    bool is_joined = remote[size - 1] == ':' || remote[size - 1] == '/';
    struct buffer text;

    buffer_init(&text, size + strlen(path) + 1);
    buffer_print(&text, "%s%s%s", remote, is_joined ? "" : "/", path);
    CHECK(buffer_status(&text) == OK);
    return (char *)buffer_take(&text, &size);
}

/* Before it writes, rclone creates the bucket, unless it has listed it; and a key for one bucket
 * may not do that. So try it once here, and never again. If the bucket is really missing, the first
 * write says so. */
void rclone_prepare(const char *remote)
{
    const char *const arguments[] = {"mkdir", "--retries=1", "--low-level-retries=1", remote, NULL};
    struct reason unused;
    pid_t pid;

    if (start(arguments, -1, &pid) == 0) {
        (void)wait_for(pid, &unused);
    }
    CHECK(setenv("RCLONE_S3_NO_CHECK_BUCKET", "true", 0) == 0);
    CHECK(setenv("RCLONE_GCS_NO_CHECK_BUCKET", "true", 0) == 0);
    CHECK(setenv("RCLONE_AZUREBLOB_NO_CHECK_CONTAINER", "true", 0) == 0);
}

enum error rclone_send(const char *remote, const char *directory, struct reason *why)
{
    /* A damaged file may have the same size and time as the good one. After an upload to S3, rclone
     * would ask for the new version by its ID, which R2 does not support, and AWS allows only with
     * s3:GetObjectVersion. The bucket still checks the MD5 sum of each file or part. */
    enum error error = run((const char *const[]){"copy", "--ignore-times", "--no-traverse",
                                                 "--s3-no-head", directory, remote, NULL},
                           NULL, NULL, why);

    return error == ERROR_NOT_FOUND ? ERROR_IO : error;
}

enum error rclone_fetch(const char *remote, const char *list, const char *directory,
                        struct reason *why)
{
    return run((const char *const[]){"copy", "--no-traverse", "--files-from-raw", list, remote,
                                     directory, NULL},
               NULL, NULL, why);
}

struct listing {
    void (*visit)(void *data, const char *path, uint64_t size);
    void *data;
    enum rclone_files which;
};

/* The storage classes of S3 and Azure whose files cannot be read without a request to restore them.
 * Case matters, because Google's class ARCHIVE can be read at once. */
static bool is_archived(struct bytes tier)
{
    return bytes_equal_string(tier, "GLACIER") || bytes_equal_string(tier, "DEEP_ARCHIVE") ||
           bytes_equal_string(tier, "Archive");
}

/* "123;STANDARD;blobs/sha256/ab/...". The storage class may be empty. */
static void take_file(void *data, const char *line)
{
    const struct listing *listing = data;
    const char *tier = strchr(line, ';'), *path = tier != NULL ? strchr(tier + 1, ';') : NULL;
    enum rclone_files kind;
    uint64_t size;

    if (path == NULL || bytes_to_uint(bytes_of(line, (size_t)(tier - line)), &size) != OK) {
        return;
    }
    kind = is_archived(bytes_of(tier + 1, (size_t)(path - tier - 1))) ? RCLONE_ARCHIVED
                                                                      : RCLONE_READABLE;
    if ((listing->which & kind) != 0) {
        listing->visit(listing->data, path + 1, size);
    }
}

/* Newer versions of rclone hide the storage class for most providers of S3, unless the feature
 * GetTier is forced on, which is what the "!" does. */
static enum error list_files(const char *remote, const char *option, const char *filter,
                             struct listing *listing, struct reason *why)
{
    enum error error = run((const char *const[]){"lsf", "--recursive", "--files-only", "--disable",
                                                 "!GetTier", "--format", "sTp", "--separator", ";",
                                                 option, filter, remote, NULL},
                           take_file, listing, why);

    return error == ERROR_NOT_FOUND ? OK : error;
}

/* Uses a filter, because rclone reports an error for a directory that does not exist yet. */
enum error rclone_list(const char *remote, const char *below, enum rclone_files which,
                       void (*visit)(void *data, const char *path, uint64_t size), void *data,
                       struct reason *why)
{
    struct listing listing = {visit, data, which};
    char filter[64];

    CHECK(snprintf(filter, sizeof filter, "/%s/**", below) < (int)sizeof filter);
    return list_files(remote, "--include", filter, &listing, why);
}

enum error rclone_list_named(const char *remote, const char *list, enum rclone_files which,
                             void (*visit)(void *data, const char *path, uint64_t size), void *data,
                             struct reason *why)
{
    struct listing listing = {visit, data, which};

    return list_files(remote, "--files-from-raw", list, &listing, why);
}

enum error rclone_move(const char *remote, const char *from, const char *to, struct reason *why)
{
    char *old = join(remote, from), *new = join(remote, to);
    enum error error = run((const char *const[]){"moveto", "--s3-no-check-bucket", old, new, NULL},
                           NULL, NULL, why);

    free(old);
    free(new);
    return error;
}

enum error rclone_remove(const char *remote, const char *list, struct reason *why)
{
    return run((const char *const[]){"delete", "--files-from-raw", list, remote, NULL}, NULL, NULL,
               why);
}
