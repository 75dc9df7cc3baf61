#include "node/core/secret_program.h"

#include "base/assert.h"
#include "base/memory.h"
#include "base/turn.h"
#include "node/core/secret_file.h"

#include <fcntl.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr uint64_t PROGRAM_MS = 20000;
constexpr int PIECE_SIZE = 4096;

/* It ends when the program and its output have ended, and is freed once libuv has closed its
 * handles. */
struct secret_program {
    void (*done)(void *data, enum error error, struct bytes text, const struct reason *why);
    void *data;
    char *name;
    size_t limit;
    uv_process_t process;
    uv_pipe_t output;
    uv_timer_t timer;
    struct buffer text;
    char piece[PIECE_SIZE];
    int64_t status;
    int signal;
    unsigned n_handles;
    bool has_exited, has_ended, is_late;
};

/* Programs are counted for the whole process, because SIGCHLD is process-wide too. */
static atomic_uint n_programs;

static void handle_close_cb(uv_handle_t *handle)
{
    struct secret_program *program = handle->data;

    if (--program->n_handles > 0) {
        return;
    }
    secret_release(&program->text);
    memory_wipe(program->piece, sizeof program->piece);
    free(program->name);
    free(program);
    /* libuv leaves SIGCHLD at its default, but as process 1 of a container we must ignore it to
     * reap orphans (node/serve/node.c). */
    if (--n_programs == 0 && getpid() == 1) {
        CHECK(signal(SIGCHLD, SIG_IGN) != SIG_ERR);
    }
}

static void program_close(struct secret_program *program)
{
    uv_close((uv_handle_t *)&program->process, handle_close_cb);
    uv_close((uv_handle_t *)&program->output, handle_close_cb);
    uv_close((uv_handle_t *)&program->timer, handle_close_cb);
}

static enum error judge(const struct secret_program *program, struct reason *why)
{
    const char *name = program->name;

    if (program->is_late) {
        return fail(why, ERROR_TIMEOUT, "%s took more than %" PRIu64 " s", name, PROGRAM_MS / 1000);
    }
    if (program->signal != 0) {
        return fail(why, ERROR_UNAVAILABLE, "%s was terminated by signal %d", name,
                    program->signal);
    }
    if (program->status != 0) {
        return fail(why, ERROR_UNAVAILABLE,
                    "%s failed with status %" PRId64 ": run it as this node's user to see why",
                    name, program->status);
    }
    return buffer_status(&program->text) == OK
               ? OK
               : fail(why, ERROR_TOO_LARGE, "%s prints more than %zu bytes", name, program->limit);
}

static void program_end(struct secret_program *program)
{
    struct bytes text = buffer_view(&program->text);
    struct reason why = {""};
    enum error error;

    if (!program->has_exited || !program->has_ended) {
        return;
    }
    error = judge(program, &why);
    while (text.size > 0 && strchr("\r\n", text.data[text.size - 1]) != NULL) {
        text.size--;
    }
    program_close(program);
    program->done(program->data, error, text, &why);
}

static void exit_cb(uv_process_t *process, int64_t status, int number)
{
    struct secret_program *program = process->data;

    program->status = status;
    program->signal = number;
    program->has_exited = true;
    program_end(program);
}

static void alloc_cb(uv_handle_t *handle, size_t size, uv_buf_t *out)
{
    struct secret_program *program = handle->data;

    (void)size;
    *out = uv_buf_init(program->piece, sizeof program->piece);
}

static void read_cb(uv_stream_t *stream, ssize_t n, const uv_buf_t *piece)
{
    struct secret_program *program = stream->data;

    if (n > 0) {
        buffer_append(&program->text, bytes_of(piece->base, (size_t)n));
    } else if (n < 0) {
        uv_read_stop(stream);
        program->has_ended = true;
        program_end(program);
    }
}

static void program_kill(const struct secret_program *program)
{
    int pid = uv_process_get_pid(&program->process);

    if (!program->has_exited && pid > 0) {
        (void)kill(-pid, SIGKILL);
    }
}

/* exit_cb() reports the end; the output is not waited for. */
static void late_cb(uv_timer_t *timer)
{
    struct secret_program *program = timer->data;

    program->is_late = program->has_ended = true;
    program_kill(program);
    program_end(program);
}

bool secret_program_is(const char *path)
{
    struct stat status;
    char start[4] = "";
    int fd;
    ssize_t n;

    PRE(!turn_is_on_loop());
    if (stat(path, &status) != 0 || !S_ISREG(status.st_mode) || (status.st_mode & 0111) == 0) {
        return false;
    }
    fd = open(path, O_RDONLY | O_CLOEXEC);
    n = fd >= 0 ? read(fd, start, sizeof start) : -1;
    if (fd >= 0) {
        close(fd);
    }
    return (n >= 2 && memcmp(start, "#!", 2) == 0) || (n == 4 && memcmp(start, "\177ELF", 4) == 0);
}

struct secret_program *secret_program_start(uv_loop_t *loop, const struct secret_program_ask *ask,
                                            struct reason *why)
{
    struct secret_program *program = memory_zero(sizeof *program);
    char *arguments[] = {(char *)(uintptr_t)ask->path, (char *)(uintptr_t)ask->argument, NULL};
    uv_stdio_container_t streams[3] = {{.flags = UV_IGNORE}, {}, {.flags = UV_IGNORE}};
    uv_process_options_t options = {.file = ask->path,
                                    .args = arguments,
                                    .cwd = "/",
                                    .exit_cb = exit_cb,
                                    .stdio = streams,
                                    .stdio_count = 3,
                                    /* In a process group of its own. */
                                    .flags = UV_PROCESS_DETACHED};
    int code;

    n_programs++;
    program->done = ask->done;
    program->data = ask->data;
    program->name = memory_string(ask->name);
    program->limit = ask->limit;
    program->n_handles = 3;
    program->process.data = program->output.data = program->timer.data = program;
    buffer_init(&program->text, ask->limit);
    CHECK(uv_pipe_init(loop, &program->output, 0) == 0);
    CHECK(uv_timer_init(loop, &program->timer) == 0);
    /* NOLINTNEXTLINE(clang-analyzer-optin.core.EnumCastOutOfRange): libuv wants both bits. */
    streams[1].flags = UV_CREATE_PIPE | UV_WRITABLE_PIPE;
    streams[1].data.stream = (uv_stream_t *)&program->output;
    code = uv_spawn(loop, &program->process, &options);
    if (code == 0) {
        code = uv_read_start((uv_stream_t *)&program->output, alloc_cb, read_cb);
    }
    if (code != 0) {
        program_close(program);
        (void)fail_errno(why, code, "run %s", ask->name);
        return NULL;
    }
    CHECK(uv_timer_start(&program->timer, late_cb, PROGRAM_MS, 0) == 0);
    return program;
}

void secret_program_cancel(struct secret_program *program)
{
    if (program != NULL) {
        program_kill(program);
        program_close(program);
    }
}
