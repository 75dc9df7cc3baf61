#include "cli/terminal.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/controls.h"
#include "cli/width.h"

#include <errno.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <sys/ioctl.h>
#include <unistd.h>

constexpr int UTF8_MAX = 4;
constexpr int DEFAULT_COLUMNS = 80;
#define ERASE "\r\x1b[K"

/* The terminal's last line. The lock is recursive, since a failed assertion prints, too. */
static struct {
    pthread_mutex_t lock;
    bool has_status;
    bool has_text; /* Output that has not ended its line yet, which a status must not replace. */
} last = {.lock = PTHREAD_RECURSIVE_MUTEX_INITIALIZER_NP};

size_t terminal_columns(int fd)
{
    struct winsize size;

    if (ioctl(fd, TIOCGWINSZ, &size) != 0) {
        return 0;
    }
    return size.ws_col > 0 ? size.ws_col : DEFAULT_COLUMNS;
}

bool terminal_has_status(void)
{
    const char *kind = getenv("TERM");

    return isatty(STDERR_FILENO) == 1 && (kind == NULL || strcmp(kind, "dumb") != 0);
}

/* Past the guard of stderr, which lets no escape sequence through. */
static void write_status(const char *line)
{
    ssize_t written = write(STDERR_FILENO, line, strlen(line));

    (void)written; /* Nothing is lost with a status. */
}

void terminal_status(const char *text)
{
    char line[sizeof ERASE + TERMINAL_STATUS_MAX], *shown = line + strlen(ERASE);
    size_t columns = terminal_columns(STDERR_FILENO);

    if (columns == 0 || !terminal_has_status()) {
        return;
    }
    snprintf(line, sizeof line, ERASE "%s", text);
    controls_hide(shown);
    /* The last column stays free: some terminals begin a new line when it is written. */
    if (width_of(bytes_of_string(shown)) >= columns) {
        size_t size = width_cut(bytes_of_string(shown), columns > 4 ? columns - 4 : 0);

        snprintf(shown + size, TERMINAL_STATUS_MAX - size, "%s", columns > 4 ? "..." : "");
    }
    pthread_mutex_lock(&last.lock);
    if (!last.has_text && (last.has_status || shown[0] != '\0')) {
        write_status(line);
        last.has_status = shown[0] != '\0';
    }
    pthread_mutex_unlock(&last.lock);
}

static bool may_be_cut(struct bytes rest)
{
    return rest.size < UTF8_MAX && rest.data[0] >= 0xc2 && rest.data[rest.size - 1] >= 0x80;
}

/* Returns the end of text that has to wait for more. */
static struct bytes pass_on(FILE *to, struct bytes text)
{
    while (text.size > 0) {
        struct control control = control_find(text);
        bool is_layout = control.code == '\n' || control.code == '\t';
        size_t plain = control.at + (is_layout ? control.size : 0);

        (void)fwrite(text.data, 1, plain, to);
        text = bytes_slice(text, plain, text.size);
        if (control.code == CONTROL_NOT_UTF8 && may_be_cut(text)) {
            break;
        }
        if (control.size > 0 && !is_layout) {
            fprintf(to, "\\u%04x", control.code);
            text = bytes_slice(text, control.size, text.size);
        }
    }
    return text;
}

static ssize_t write_guarded(struct terminal_guard *guard, const char *data, size_t size)
{
    for (size_t done = 0; done < size;) {
        size_t room = sizeof guard->text - guard->size, n = size - done < room ? size - done : room;
        struct bytes rest;

        memcpy(guard->text + guard->size, data + done, n);
        done += n;
        rest = pass_on(guard->to, bytes_of(guard->text, guard->size + n));
        if (rest.size > 0) {
            memmove(guard->text, rest.data, rest.size);
        }
        guard->size = rest.size;
    }
    if ((fflush(guard->to) != 0 || ferror(guard->to) != 0) && guard->errnum == 0) {
        guard->errnum = errno != 0 ? errno : EIO;
    }
    return guard->errnum == 0 ? (ssize_t)size : 0;
}

static ssize_t write_cb(void *cookie, const char *data, size_t size)
{
    struct terminal_guard *guard = cookie;
    ssize_t written;

    if (!guard->is_terminal || size == 0) {
        return write_guarded(guard, data, size);
    }
    pthread_mutex_lock(&last.lock);
    if (last.has_status) {
        write_status(ERASE);
    }
    last.has_status = false;
    last.has_text = data[size - 1] != '\n';
    written = write_guarded(guard, data, size);
    pthread_mutex_unlock(&last.lock);
    return written;
}

FILE *terminal_guard(struct terminal_guard *guard, FILE *to, int buffering)
{
    FILE *stream = fopencookie(guard, "w", (cookie_io_functions_t){.write = write_cb});

    CHECK(stream != NULL);
    *guard = (struct terminal_guard){.to = to, .is_terminal = isatty(fileno(to)) == 1};
    (void)setvbuf(stream, NULL, buffering, 0);
    return stream;
}
