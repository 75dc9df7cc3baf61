#include "node/core/files/operator_file.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/list.h"
#include "base/memory.h"
#include "base/plain_text.h"
#include "node/core/files/system_cas.h"
#include "node/core/secret_file.h"
#include "node/core/secret_program.h"

#include <limits.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

/* Only files that hang keep their threads, so only hundreds of those reach this limit. Further
 * attempts at such files may use half of it. */
constexpr unsigned READERS_MAX = 256;
constexpr uint64_t FIRST_RETRY_MS = (uint64_t)2 * OPERATOR_FILE_MS;

/* A request is in a list of its reader until it has its copy, is canceled, or is late. */
struct file_request {
    struct list link;
    struct file_copy copy; /* Says that the request is late, until the reader replaces it. */
    uv_async_t ready;
    /* Only for the loop. */
    uv_timer_t timer;
    struct file_read *read;
    file_read_cb cb;
};

/* The thread of one file. It frees this when it ends. */
struct reader {
    struct list link;
    enum file_kind kind;
    char *directory, *name; /* "": none. */
    size_t limit;
    struct list served, waiting; /* The requests for the read under way, and for the next one. */
    uint64_t began_ms;           /* When the read under way began. */
    uint64_t retry_ms;           /* When that read has taken this long, another thread tries. */
    bool is_replaced;            /* It gets no more requests. */
};

/* It protects all lists, and the copy of a request that is in one. */
static pthread_mutex_t lock = PTHREAD_MUTEX_INITIALIZER;
static struct list readers = {&readers, &readers};

void file_copy_release(struct file_copy *copy)
{
    secret_release(&copy->text);
    ca_store_release(&copy->cas);
    *copy = (struct file_copy){};
}

void file_copy_move(struct file_copy *from, struct file_copy *to)
{
    file_copy_release(to);
    *to = *from;
    *from = (struct file_copy){};
}

static void write_path(const char *directory, const char *name, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s%s%s", directory, directory[0] != '\0' ? "/" : "", name);
}

/* --- on a reader's thread --------------------------------------------------------------------- */

static enum error read_file(const struct reader *reader, struct file_copy *copy)
{
    char path[PATH_MAX];

    if (reader->kind == FILE_CAS) {
        struct ca_source source = {.file = reader->name};

        if (reader->name[0] == '\0') {
            source = system_cas_find(CAS_FOR_NODE);
        }
        return ca_store_load(&source, &copy->cas, &copy->why);
    }
    if (reader->kind == FILE_TEXT) {
        return plain_text_read(reader->directory, reader->name, reader->limit, &copy->text,
                               &copy->why);
    }
    write_path(reader->directory, reader->name, path);
    copy->is_program = reader->kind == FILE_SECRET_OR_PROGRAM && secret_program_is(path);
    return copy->is_program ? OK
                            : secret_file_read(reader->directory, reader->name, reader->limit,
                                               &copy->text, &copy->why);
}

static void deliver(struct reader *reader, const struct file_copy *copy)
{
    while (!list_is_empty(&reader->served)) {
        struct file_request *request = container_of(reader->served.next, struct file_request, link);

        list_remove(&request->link);
        request->copy = *copy;
        request->copy.cas = ca_store_share(&copy->cas);
        request->copy.text = (struct buffer){.limit = reader->limit};
        if (copy->error == OK && copy->text.size > 0) {
            buffer_append(&request->copy.text, buffer_view(&copy->text));
        }
        CHECK(uv_async_send(&request->ready) == 0);
    }
}

static void reader_free(struct reader *reader)
{
    list_remove(&reader->link);
    free(reader->directory);
    free(reader->name);
    free(reader);
}

static void *reader_run(void *data)
{
    struct reader *reader = data;

    CHECK(pthread_mutex_lock(&lock) == 0);
    while (!list_is_empty(&reader->waiting)) {
        struct file_copy copy = {};

        list_move(&reader->waiting, &reader->served);
        reader->began_ms = clock_monotonic_ms();
        CHECK(pthread_mutex_unlock(&lock) == 0);
        copy.error = read_file(reader, &copy);
        CHECK(pthread_mutex_lock(&lock) == 0);
        reader->retry_ms = FIRST_RETRY_MS;
        deliver(reader, &copy);
        file_copy_release(&copy);
    }
    reader_free(reader);
    CHECK(pthread_mutex_unlock(&lock) == 0);
    return NULL;
}

/* --- on a loop -------------------------------------------------------------------------------- */

/* Call it with the lock held. Returns NULL if no thread can be started. */
static struct reader *start_reader(const struct operator_file *file, const char *directory,
                                   const char *name, uint64_t retry_ms)
{
    struct reader *reader = memory_alloc(sizeof *reader);
    pthread_t thread;

    *reader = (struct reader){.kind = file->kind,
                              .directory = memory_string(directory),
                              .name = memory_string(name),
                              .limit = file->limit,
                              .began_ms = clock_monotonic_ms(),
                              .retry_ms = retry_ms};
    list_init(&reader->served);
    list_init(&reader->waiting);
    list_append(&readers, &reader->link);
    if (pthread_create(&thread, NULL, reader_run, reader) != 0) {
        reader_free(reader);
        return NULL;
    }
    CHECK(pthread_detach(thread) == 0);
    return reader;
}

/* Call it with the lock held. Returns NULL if the file has no thread, and none can be started. */
static struct reader *find_reader(const struct operator_file *file, const char *directory,
                                  const char *name)
{
    struct reader *found = NULL, *next = NULL;
    unsigned n = 0;

    LIST_FOR_EACH (item, &readers) {
        struct reader *reader = container_of(item, struct reader, link);

        if (!reader->is_replaced && reader->kind == file->kind && reader->limit == file->limit &&
            strcmp(reader->directory, directory) == 0 && strcmp(reader->name, name) == 0) {
            found = reader;
        }
        n++;
    }
    if (found == NULL) {
        return n < READERS_MAX ? start_reader(file, directory, name, FIRST_RETRY_MS) : NULL;
    }
    /* A read may never return, although the path leads to a working mount by now. The node tries to
     * read the file again after 10 seconds (FIRST_RETRY_MS), and doubles that delay each time. */
    if (clock_monotonic_ms() - found->began_ms >= found->retry_ms && n < READERS_MAX / 2) {
        next = start_reader(file, directory, name, 2 * found->retry_ms);
    }
    found->is_replaced = next != NULL;
    return next != NULL ? next : found;
}

static void timer_closed_cb(uv_handle_t *timer)
{
    struct file_request *request = timer->data;

    file_copy_release(&request->copy);
    free(request);
}

static void ready_closed_cb(uv_handle_t *ready)
{
    struct file_request *request = ready->data;

    uv_close((uv_handle_t *)&request->timer, timer_closed_cb);
}

void file_read_cancel(struct file_read *read)
{
    struct file_request *request = read->request;

    if (request == NULL) {
        return;
    }
    read->request = NULL;
    CHECK(pthread_mutex_lock(&lock) == 0);
    list_remove(&request->link);
    CHECK(pthread_mutex_unlock(&lock) == 0);
    CHECK(uv_timer_stop(&request->timer) == 0);
    uv_close((uv_handle_t *)&request->ready, ready_closed_cb);
}

static void finish(struct file_request *request)
{
    file_read_cancel(request->read);
    request->cb(request->read, &request->copy);
}

static void ready_cb(uv_async_t *ready)
{
    finish(ready->data);
}

static void late_cb(uv_timer_t *timer)
{
    finish(timer->data);
}

void file_read_start(uv_loop_t *loop, struct file_read *read, const struct operator_file *file,
                     file_read_cb cb)
{
    const char *directory = file->directory != NULL ? file->directory : "";
    const char *name = file->name != NULL ? file->name : "";
    struct file_request *request = memory_zero(sizeof *request);
    struct file_copy *copy = &request->copy;
    struct reader *reader;
    char path[PATH_MAX];

    PRE(read->request == NULL);
    read->request = request;
    request->read = read;
    request->cb = cb;
    list_init(&request->link);
    CHECK(uv_async_init(loop, &request->ready, ready_cb) == 0);
    CHECK(uv_timer_init(loop, &request->timer) == 0);
    request->ready.data = request->timer.data = request;
    CHECK(uv_timer_start(&request->timer, late_cb, OPERATOR_FILE_MS, 0) == 0);
    write_path(directory, file->name != NULL ? name : "the system's CAs", path);
    copy->error = fail(&copy->why, ERROR_TIMEOUT,
                       "reading %s takes more than %u s: check whether its file system hangs", path,
                       OPERATOR_FILE_MS / 1000);

    CHECK(pthread_mutex_lock(&lock) == 0);
    reader = find_reader(file, directory, name);
    if (reader == NULL) {
        reason_set(&copy->why,
                   "no thread is left for reading %s: check whether a file system hangs", path);
    }
    if (reader != NULL && clock_monotonic_ms() - reader->began_ms < OPERATOR_FILE_MS) {
        list_append(&reader->waiting, &request->link);
    } else {
        CHECK(uv_async_send(&request->ready) == 0);
    }
    CHECK(pthread_mutex_unlock(&lock) == 0);
}
