#include "node/core/process.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr int ARGUMENTS_MAX = 256;
constexpr unsigned COMMAND_MAX = 128 * 1024;

/* libcurl's sockets would stay open, and their other ends would wait for nobody. */
static void close_sockets_at_exec(void)
{
    DIR *descriptors = opendir("/proc/self/fd");
    const struct dirent *entry;
    struct stat info;

    if (descriptors == NULL) {
        return;
    }
    while ((entry = readdir(descriptors)) != NULL) {
        int fd = (int)strtol(entry->d_name, NULL, 10);

        if (fd > STDERR_FILENO && fstat(fd, &info) == 0 && S_ISSOCK(info.st_mode)) {
            (void)fcntl(fd, F_SETFD, FD_CLOEXEC);
        }
    }
    closedir(descriptors);
}

enum error process_reexec(struct reason *why)
{
    char *arguments[ARGUMENTS_MAX + 1];
    struct buffer command;
    size_t n = 0;
    enum error error = durable_read("/proc/self", "cmdline", COMMAND_MAX, &command, why);

    /* Each argument ends with a NUL. */
    for (size_t at = 0; error == OK && at < command.size && n < ARGUMENTS_MAX; n++) {
        arguments[n] = (char *)command.data + at;
        at += strlen(arguments[n]) + 1;
    }
    arguments[n] = NULL;
    if (error == OK) {
        close_sockets_at_exec();
        execv("/proc/self/exe", arguments);
        error = fail_errno(why, errno, "start again");
    }
    buffer_release(&command);
    return error;
}
