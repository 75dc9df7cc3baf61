#include "cli/json_file.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "cli/cli.h"
#include "cli/report.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/file.h>
#include <time.h>
#include <unistd.h>

constexpr unsigned FILE_MAX = 4 * 1024 * 1024;
constexpr unsigned LOCK_MS = 10000; /* A change takes milliseconds. */
constexpr int LOCK_PAUSE_NS = 20000000;

bool json_file_exists(const char *path)
{
    return access(path, F_OK) == 0;
}

int json_file_read(const char *path, json_t **out)
{
    struct reason why = {""};
    json_error_t wrong = {.text = ""};
    struct buffer text;
    enum error error = plain_text_read("", path, FILE_MAX, &text, &why);
    int code = CLI_OK;

    *out = NULL;
    error = error != OK ? error : plain_text(&(struct bytes){text.data, text.size}, &why);
    if (error == ERROR_NOT_FOUND || (error == OK && text.size == 0)) {
        *out = json_object();
    } else if (error != OK) {
        code = cli_fail(CLI_FAILED, "cannot read %s: %s", path, why.text);
    } else {
        *out = json_loadb((const char *)text.data, text.size, 0, &wrong);
        if (!json_is_object(*out)) {
            json_decref(*out);
            *out = NULL;
            code = cli_fail(CLI_FAILED, "%s is not a JSON object, and was not changed: %s", path,
                            wrong.text[0] != '\0' ? wrong.text : "correct or remove it");
        }
    }
    memory_wipe(text.data, text.size);
    buffer_release(&text);
    return code;
}

/* Follow symbolic links: the file behind a link is replaced, not the link. */
static void resolve(const char *path, char real[PATH_MAX])
{
    if (realpath(path, real) == NULL) {
        snprintf(real, PATH_MAX, "%s%s", strchr(path, '/') != NULL ? "" : "./", path);
    }
}

int json_file_write(const char *path, const json_t *content)
{
    char *text = json_dumps(content, JSON_INDENT(2));
    char real[PATH_MAX], *name;
    struct reason why = {""};
    enum error error;

    resolve(path, real);
    name = strrchr(real, '/');
    if (text == NULL || name == NULL) {
        free(text);
        return cli_fail(CLI_FAILED, "cannot write %s", path);
    }
    *name++ = '\0';
    error = durable_make_directory(real, &why);
    if (error == OK) {
        error = durable_replace(real, name, bytes_of_string(text), &why);
    }
    if (error == ERROR_NOT_FOUND) {
        error = durable_write(real, name, 0600, bytes_of_string(text), &why);
    }
    memory_wipe(text, strlen(text));
    free(text);
    return error == OK ? CLI_OK : cli_fail(CLI_FAILED, "cannot write %s: %s", path, why.text);
}

/* --- locks ------------------------------------------------------------------------------------ */

/* Open the lock file; -1 if it cannot be created. */
static int open_lock(const char *path)
{
    char real[PATH_MAX], name[PATH_MAX + sizeof ".lock"], *slash;
    struct reason why;

    resolve(path, real);
    snprintf(name, sizeof name, "%s.lock", real);
    slash = strrchr(real, '/');
    if (slash != NULL && slash != real) {
        *slash = '\0';
        if (durable_make_directory(real, &why) != OK) {
            return -1; /* json_file_write() will report the reason. */
        }
    }
    return open(name, O_RDWR | O_CREAT | O_CLOEXEC | O_NOFOLLOW, 0600);
}

int json_file_lock(const char *path, int *lock)
{
    const struct timespec pause = {.tv_nsec = LOCK_PAUSE_NS};
    uint64_t end_ms = clock_monotonic_ms() + LOCK_MS;

    *lock = open_lock(path);
    while (*lock >= 0 && flock(*lock, LOCK_EX | LOCK_NB) != 0) {
        if (errno != EWOULDBLOCK && errno != EINTR) { /* The file system has no locks. */
            break;
        }
        if (clock_monotonic_ms() >= end_ms) {
            json_file_unlock(*lock);
            *lock = -1;
            return cli_fail(CLI_FAILED, "another login is changing %s: try again", path);
        }
        (void)nanosleep(&pause, NULL);
    }
    return CLI_OK;
}

void json_file_unlock(int lock)
{
    if (lock >= 0) {
        close(lock);
    }
}
