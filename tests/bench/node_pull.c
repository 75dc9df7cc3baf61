/* What checking content on its way out costs: one worker of the HTTP server, one blob, sent with
 * the check that node/content/blob_serve.c makes, and without any. scripts/bench runs it.
 *
 *   bench_node_pull DIRECTORY BYTES        serves /checked and /plain until it is killed
 *
 * The first line of its output is its port. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/access/access.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/file.h"
#include "node/http/listener.h"
#include "node/http/response.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/chunk_sums.h"
#include "store/blobs/place.h"
#include "store/blobs/read.h"
#include "store/blobs/scan.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

static struct {
    struct blob_store *blobs;
    struct digest digest;
} content;

struct checked_file {
    struct blob_check *check;
    uint64_t size;
};

static enum error check_run(void *data, int fd, uint64_t offset, uint64_t length,
                            struct reason *why)
{
    struct checked_file *file = data;
    uint64_t left = file->size - offset;

    (void)fd;
    return blob_check_range(file->check, offset, length < left ? length : left, why);
}

static void check_release(void *data)
{
    struct checked_file *file = data;

    blob_check_close(file->check);
    free(file);
}

static void serve(struct exchange *exchange, bool is_checked)
{
    struct checked_file *file = memory_zero(sizeof *file);
    const struct file_check check = {
        .data = file, .chunk_size = CHUNK_SIZE, .run = check_run, .release = check_release};
    int fd;

    CHECK(blob_open(content.blobs, &content.digest, &fd, &file->size, NULL) == OK);
    exchange_start(exchange, 200, "application/octet-stream", (int64_t)file->size);
    if (is_checked) {
        CHECK(blob_check_open(content.blobs, &content.digest, fd, file->size, &file->check, NULL) ==
              OK);
        exchange_send_file(exchange, fd, 0, file->size, &check);
    } else {
        exchange_send_file(exchange, fd, 0, file->size, NULL);
        free(file);
    }
}

static void get_checked(struct exchange *exchange)
{
    serve(exchange, true);
}

static void get_plain(struct exchange *exchange)
{
    serve(exchange, false);
}

static void make_content(const char *directory, size_t size)
{
    uint8_t *data = memory_alloc(size);
    struct reason why = {""};

    random_bytes(data, size);
    digest_of(DIGEST_SHA256, bytes_of(data, size), &content.digest);
    if (blob_store_open(directory, &content.blobs, &why) != OK ||
        blob_save(content.blobs, &content.digest, bytes_of(data, size), &why) != OK) {
        fprintf(stderr, "bench_node_pull: %s\n", why.text);
        exit(1);
    }
    free(data);
}

int main(int argc, char **argv)
{
    static const struct route routes[] = {
        ROUTE(HTTP_GET_, "/checked", ACCESS_PUBLIC, get_checked),
        ROUTE(HTTP_GET_, "/plain", ACCESS_PUBLIC, get_plain),
        {},
    };
    static const struct route *const tables[] = {routes, NULL};
    static struct worker worker;
    struct http_listener_options options = {
        .worker = &worker, .address = "127.0.0.1:0", .routes = tables};
    struct http_listener *listener;
    char address[64];

    if (argc != 3) {
        fprintf(stderr, "Usage: bench_node_pull DIRECTORY BYTES\n");
        return 64;
    }
    signal(SIGPIPE, SIG_IGN);
    make_content(argv[1], (size_t)strtoull(argv[2], NULL, 10));
    worker_init(&worker, 0);
    worker.access = access_cache_open(true);
    CHECK(http_listener_open(&options, &listener, NULL) == OK);
    http_listener_address(listener, address);
    printf("%s\n", strrchr(address, ':') + 1);
    fflush(stdout);
    return uv_run(&worker.loop, UV_RUN_DEFAULT);
}
