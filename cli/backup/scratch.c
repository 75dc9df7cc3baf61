#include "cli/backup/scratch.h"

#include "base/error.h"
#include "cli/options.h"

#include <errno.h>
#include <fcntl.h>
#include <ftw.h>
#include <signal.h>
#include <spawn.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr int OPEN_MAX_DIRECTORIES = 16;

/* All temporary directories are below one, which this program removes when it exits. A signal such
 * as Ctrl-C prevents that, so a shell also removes it, once the pipe that only this program holds
 * open is closed. The shell removes it twice, because rclone may write for a moment longer. */
static const char watch[] = "read -r end; [ -d \"$1\" ] || exit 0; rm -rf -- \"$1\"; sleep 2; "
                            "exec rm -rf -- \"$1\"";
static char own[PATH_MAX]; /* "": none yet. */

static void remove_own(void)
{
    scratch_remove(own);
}

/* Without a shell, only a normal exit removes the directory. */
static void start_watch(void)
{
    const char *const arguments[] = {"sh", "-c", watch, "sh", own, NULL};
    posix_spawn_file_actions_t actions;
    posix_spawnattr_t attributes;
    sigset_t signals;
    int ends[2], rv;
    pid_t pid;

    if (pipe2(ends, O_CLOEXEC) != 0) {
        return;
    }
    sigemptyset(&signals); /* Signals that end this program must not end the shell. */
    sigaddset(&signals, SIGHUP);
    sigaddset(&signals, SIGINT);
    sigaddset(&signals, SIGQUIT);
    sigaddset(&signals, SIGTERM);
    posix_spawnattr_init(&attributes);
    posix_spawnattr_setsigmask(&attributes, &signals);
    posix_spawnattr_setflags(&attributes, POSIX_SPAWN_SETSIGMASK);
    posix_spawn_file_actions_init(&actions);
    posix_spawn_file_actions_adddup2(&actions, ends[0], STDIN_FILENO);
    posix_spawn_file_actions_addopen(&actions, STDOUT_FILENO, "/dev/null", O_WRONLY, 0);
    posix_spawn_file_actions_addopen(&actions, STDERR_FILENO, "/dev/null", O_WRONLY, 0);
    rv = posix_spawnp(&pid, arguments[0], &actions, &attributes,
                      (char *const *)(uintptr_t)arguments, environ);
    posix_spawn_file_actions_destroy(&actions);
    posix_spawnattr_destroy(&attributes);
    close(ends[0]);
    if (rv != 0) {
        close(ends[1]); /* Otherwise it stays open until this program ends, which is the signal. */
    }
}

static enum error make_own(struct reason *why)
{
    const char *parent = cli_scratch_directory();

    if (snprintf(own, sizeof own, "%s/caisson-backup-XXXXXX", parent) >= (int)sizeof own) {
        own[0] = '\0';
        return fail(why, ERROR_INVALID, "the path in TMPDIR is too long");
    }
    if (mkdtemp(own) == NULL) {
        own[0] = '\0';
        return fail_errno(why, errno,
                          "create a temporary directory in %s (set TMPDIR to use another location)",
                          parent);
    }
    (void)atexit(remove_own);
    start_watch();
    return OK;
}

enum error scratch_make(char path[PATH_MAX], struct reason *why)
{
    enum error error = own[0] == '\0' ? make_own(why) : OK;

    path[0] = '\0';
    if (error != OK) {
        return error;
    }
    if (snprintf(path, PATH_MAX, "%s/XXXXXX", own) >= PATH_MAX) {
        path[0] = '\0';
        return fail(why, ERROR_INVALID, "the path in TMPDIR is too long");
    }
    if (mkdtemp(path) == NULL) {
        path[0] = '\0';
        return fail_errno(why, errno, "create a directory in %s", own);
    }
    return OK;
}

static int remove_one(const char *path, const struct stat *, int flag, struct FTW *)
{
    (void)flag;
    return remove(path);
}

void scratch_remove(const char *path)
{
    if (path[0] != '\0') {
        (void)nftw(path, remove_one, OPEN_MAX_DIRECTORIES, FTW_DEPTH | FTW_PHYS);
    }
}
