#include "node/core/admin_socket.h"

#include "base/error.h"

#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/un.h>
#include <unistd.h>

constexpr int BACKLOG = 128;

static_assert(ADMIN_SOCKET_PATH_MAX == sizeof((struct sockaddr_un){}.sun_path),
              "the path must fit into a socket address");

bool admin_socket_path(const char *data_dir, char out[ADMIN_SOCKET_PATH_MAX])
{
    int directory;

    if (snprintf(out, ADMIN_SOCKET_PATH_MAX, "%s/" ADMIN_SOCKET_FILE, data_dir) <
        ADMIN_SOCKET_PATH_MAX) {
        return true;
    }
    directory = open(data_dir, O_PATH | O_DIRECTORY | O_CLOEXEC);
    if (directory < 0) {
        return false;
    }
    snprintf(out, ADMIN_SOCKET_PATH_MAX, "/proc/self/fd/%d/" ADMIN_SOCKET_FILE, directory);
    return true;
}

/* Returns 0 or an errno. Nobody can connect before listen(), so the mode is set in time. */
static int create(uv_pipe_t *pipe, const char *path, uv_connection_cb cb)
{
    int rv;

    if (unlink(path) != 0 && errno != ENOENT) {
        return errno;
    }
    rv = uv_pipe_bind(pipe, path);
    if (rv != 0) {
        return -rv;
    }
    if (chmod(path, S_IRUSR | S_IWUSR) != 0) {
        return errno;
    }
    return -uv_listen((uv_stream_t *)pipe, BACKLOG, cb);
}

enum error admin_socket_listen(uv_pipe_t *pipe, const char *data_dir, uv_connection_cb cb,
                               struct reason *why)
{
    char path[ADMIN_SOCKET_PATH_MAX];
    int rv = admin_socket_path(data_dir, path) ? create(pipe, path, cb) : errno;

    return rv == 0 ? OK : fail_errno(why, rv, "cannot listen on %s/" ADMIN_SOCKET_FILE, data_dir);
}

bool admin_socket_answers(const char *path)
{
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    int fd = socket(AF_UNIX, SOCK_STREAM | SOCK_CLOEXEC | SOCK_NONBLOCK, 0);
    bool answers;

    if (fd < 0) {
        return false;
    }
    snprintf(address.sun_path, sizeof address.sun_path, "%s", path);
    /* EAGAIN: the node listens, but its queue is full. */
    answers = connect(fd, (const struct sockaddr *)&address, sizeof address) == 0 ||
              errno == EAGAIN;
    close(fd);
    return answers;
}
