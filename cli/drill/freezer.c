#include "cli/drill/freezer.h"

#include "base/assert.h"
#include "base/error.h"
#include "cli/drill/program.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/fs.h>
#include <sys/ioctl.h>
#include <sys/stat.h>
#include <sys/wait.h>
#include <unistd.h>

constexpr int PROGRAM_MS = 60000;

static enum error make(const char *image, const char *size, const char *path, struct reason *why)
{
    const char *const mkfs[] = {"mkfs.ext4", "-q", "-m0", "-b4096", image, size, NULL};
    const char *const mount[] = {"mount", "-o", "loop,nosuid,nodev,noexec", image, path, NULL};
    int fd = open(image, O_WRONLY | O_CREAT | O_EXCL | O_CLOEXEC, 0600);
    enum error error;

    if (fd < 0) {
        return fail_errno(why, errno, "cannot create %s", image);
    }
    close(fd);
    error = drill_run_program(mkfs, NULL, PROGRAM_MS, why);
    error = error == OK ? drill_run_program(mount, NULL, PROGRAM_MS, why) : error;
    if (error != OK) {
        reason_prefix(why,
                      "hang-disk needs mkfs.ext4 (Debian's e2fsprogs), mount and a loop device");
    }
    return error;
}

static enum error open_root(const char *path, int *root, struct reason *why)
{
    struct stat own, parent;

    *root = open(path, O_RDONLY | O_DIRECTORY | O_NOFOLLOW | O_CLOEXEC);
    if (*root < 0) {
        return fail_errno(why, errno, "cannot open %s", path);
    }
    if (fstat(*root, &own) != 0 || fstatat(*root, "..", &parent, 0) != 0 ||
        own.st_dev == parent.st_dev) {
        close(*root);
        return fail(why, ERROR_IO, "%s is not a separate file system after mount", path);
    }
    (void)fchmod(*root, 0700);
    (void)unlinkat(*root, "lost+found", AT_REMOVEDIR);
    return OK;
}

/* In the child. The read ends when the drill closes its end of the pipe, or dies. */
[[noreturn]] static void guard(int root, const int ends[2])
{
    char byte;

    (void)setsid();
    close(ends[1]);
    while (read(ends[0], &byte, 1) < 0 && errno == EINTR) {
    }
    (void)ioctl(root, FITHAW, 0);
    _exit(0);
}

enum error drill_freezer_open(struct drill_freezer *freezer, const char *image, const char *size,
                              const char *path, struct reason *why)
{
    enum error error = make(image, size, path, why);
    int root = -1, ends[2];
    pid_t pid;

    error = error == OK ? open_root(path, &root, why) : error;
    if (error != OK) {
        return error;
    }
    if (pipe2(ends, O_CLOEXEC) != 0) {
        error = fail_errno(why, errno, "cannot make a pipe");
        close(root);
        return error;
    }
    pid = fork();
    if (pid == 0) {
        guard(root, ends);
    }
    if (pid < 0) {
        error = fail_errno(why, errno, "cannot start the process that thaws %s", path);
        close(ends[1]);
        close(root);
    } else {
        *freezer = (struct drill_freezer){.guard = pid, .root = root, .lifeline = ends[1]};
    }
    close(ends[0]);
    return error;
}

enum error drill_freezer_set(const struct drill_freezer *freezer, bool is_frozen,
                             struct reason *why)
{
    PRE(freezer->guard > 0);
    if (ioctl(freezer->root, is_frozen ? FIFREEZE : FITHAW, 0) == 0 ||
        (!is_frozen && errno == EINVAL)) {
        return OK;
    }
    return fail_errno(why, errno, "cannot %s the node's disk", is_frozen ? "freeze" : "thaw");
}

void drill_freezer_close(struct drill_freezer *freezer)
{
    if (freezer->guard > 0) {
        (void)ioctl(freezer->root, FITHAW, 0);
        close(freezer->lifeline);
        close(freezer->root);
        (void)waitpid(freezer->guard, NULL, 0);
        freezer->guard = 0;
    }
}
