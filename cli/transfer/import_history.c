#include "cli/transfer/import_history.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/own_keys.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

constexpr int LINE_SIZE = 2048;

struct import_history {
    char *source;
    uv_mutex_t lock; /* Guards all members below. */
    FILE *file;      /* NULL: no file. */
    struct digest_set lines;
};

/* The line "https://old.example.com/shop/web@sha256:...", and its digest, which is the key of the
 * set. */
static struct digest write_line(const struct import_history *history, const char *repository,
                                const struct digest *digest, char line[LINE_SIZE])
{
    char text[DIGEST_TEXT_MAX];
    struct digest sum;

    digest_format(digest, text);
    snprintf(line, LINE_SIZE, "%s/%s@%s\n", history->source, repository, text);
    digest_of(DIGEST_SHA256, bytes_of_string(line), &sum);
    return sum;
}

static void read_lines(struct import_history *history)
{
    size_t capacity = 0, size = strlen(history->source);
    struct digest sum;
    char *line = NULL;

    while (getline(&line, &capacity, history->file) > 0) {
        if (strncmp(line, history->source, size) == 0) {
            digest_of(DIGEST_SHA256, bytes_of_string(line), &sum);
            digest_set_add(&history->lines, &sum);
        }
    }
    free(line);
}

struct import_history *import_history_open(const char *source)
{
    struct import_history *history = memory_zero(sizeof *history);
    int rv = uv_mutex_init(&history->lock);
    char path[PATH_MAX], *slash;
    struct reason why;

    CHECK(rv == 0);
    history->source = memory_string(source);
    /* Only registries need this: each file is a new source, and lists its own content. */
    if (strstr(source, "://") != NULL) {
        own_state_path("imported", path);
        slash = strrchr(path, '/');
        CHECK(slash != NULL);
        *slash = '\0';
        if (durable_make_directory(path, &why) == OK) {
            *slash = '/';
            history->file = fopen(path, "a+e");
        }
    }
    if (history->file != NULL) {
        read_lines(history);
    }
    return history;
}

void import_history_close(struct import_history *history)
{
    if (history->file != NULL) {
        (void)fclose(history->file);
    }
    digest_set_release(&history->lines);
    uv_mutex_destroy(&history->lock);
    free(history->source);
    free(history);
}

void import_history_add(struct import_history *history, const char *repository,
                        const struct digest *digest)
{
    char line[LINE_SIZE];
    struct digest sum = write_line(history, repository, digest, line);

    uv_mutex_lock(&history->lock);
    if (digest_set_add(&history->lines, &sum) && history->file != NULL) {
        (void)fputs(line, history->file);
        (void)fflush(history->file); /* The next run needs it even if this one is killed. */
    }
    uv_mutex_unlock(&history->lock);
}

bool import_history_has(struct import_history *history, const char *repository,
                        const struct digest *digest)
{
    char line[LINE_SIZE];
    struct digest sum = write_line(history, repository, digest, line);
    bool has;

    uv_mutex_lock(&history->lock);
    has = digest_set_has(&history->lines, &sum);
    uv_mutex_unlock(&history->lock);
    return has;
}
