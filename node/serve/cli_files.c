#include "node/serve/cli_files.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/content/blob_range.h"
#include "node/core/config.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/fair.h"
#include "node/http/file.h"
#include "node/http/response.h"
#include "node/serve/private.h"

#include <elf.h>
#include <errno.h>
#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <time.h>
#include <unistd.h>

/* Each request waits for a look at the file on a background thread, so that an upgrade of the
 * package shows at once. Anybody may ask, so the requests of a worker share one look, and its
 * downloads one descriptor: they can fill neither the queue nor the table of open files. */

constexpr int WAITING_MAX =
    1024; /* Requests for one look, which takes long only if the disk hangs. */
constexpr unsigned PIECE_SIZE = 64 * 1024;
constexpr int COARSE_S = 2; /* Two changes within this time may give a file the same timestamps. */

static const struct {
    const char *name, *uname; /* As in Debian and OCI, and as `uname -m` prints it. */
} architectures[CLI_ARCHITECTURES] = {{"amd64", "x86_64"}, {"arm64", "aarch64"}};

struct cli_open {
    struct cli_file *file;
    int fd;
    unsigned n_users;
};

struct cli_look {
    struct background_job job;
    struct cli_file *file;
    const char *architecture;
    char path[CONFIG_TEXT_MAX + 32];
    /* The background thread's, until it is done. */
    struct cli_checksum checksum;
    int fd;
    enum error error;
    struct reason why;
    /* The loop's. */
    struct exchange *waiting[WAITING_MAX];
    size_t n_waiting;
};

/* Packages set the time of modification, but nobody can set that of the last change. */
static bool is_unchanged(const struct stat *a, const struct stat *b)
{
    return a->st_dev == b->st_dev && a->st_ino == b->st_ino && a->st_size == b->st_size &&
           a->st_ctim.tv_sec == b->st_ctim.tv_sec && a->st_ctim.tv_nsec == b->st_ctim.tv_nsec;
}

/* --- in the background ------------------------------------------------------------------------ */

static enum error hash_file(struct cli_look *look, const struct stat *status)
{
    uint8_t piece[PIECE_SIZE];
    struct hasher hasher;
    struct digest digest;
    struct stat after;
    ssize_t n;
    int failure;

    look->checksum.status = *status;
    look->checksum.is_lasting = llabs(time(NULL) - status->st_ctim.tv_sec) > COARSE_S;
    hasher_init(&hasher, DIGEST_SHA256);
    do {
        n = read(look->fd, piece, sizeof piece);
        failure = n < 0 ? errno : 0;
        hasher_update(&hasher, bytes_of(piece, n > 0 ? (size_t)n : 0));
    } while (n > 0 || failure == EINTR);
    hasher_peek(&hasher, &digest);
    digest_format_hex(&digest, look->checksum.hex);
    if (failure != 0) {
        return fail_errno(&look->why, failure, "reading %s", look->path);
    }
    if (fstat(look->fd, &after) != 0 || !is_unchanged(status, &after)) {
        return fail(&look->why, ERROR_IO, "%s changed while it was read", look->path);
    }
    return OK;
}

/* An interrupted copy would get a matching checksum. A program ends with its table of sections. */
static bool is_cut_short(int fd, const struct stat *status)
{
    Elf64_Ehdr header;
    ssize_t n = pread(fd, &header, sizeof header, 0);
    uint64_t size = (uint64_t)status->st_size;

    if (n < SELFMAG || memcmp(header.e_ident, ELFMAG, SELFMAG) != 0) {
        return false;
    }
    return (size_t)n < sizeof header || header.e_shoff > size ||
           (uint64_t)header.e_shnum * header.e_shentsize > size - header.e_shoff;
}

static enum error open_file(struct cli_look *look)
{
    struct stat status;

    look->fd = open(look->path, O_RDONLY | O_CLOEXEC | O_NONBLOCK); /* A pipe would wait. */
    if (look->fd < 0 && errno == ENOENT) {
        return ERROR_NOT_FOUND;
    }
    if (look->fd < 0 || fstat(look->fd, &status) != 0) {
        return fail_errno(&look->why, errno, "opening %s", look->path);
    }
    /* A shell would run an empty file as a script, and each command of a job would succeed. */
    if (!S_ISREG(status.st_mode) || status.st_size == 0) {
        return fail(&look->why, ERROR_IO, "%s is empty or not a regular file", look->path);
    }
    if (look->checksum.is_lasting && is_unchanged(&look->checksum.status, &status)) {
        return OK;
    }
    if (is_cut_short(look->fd, &status)) {
        return fail(&look->why, ERROR_IO, "%s is an incomplete executable; copy it again",
                    look->path);
    }
    return hash_file(look, &status);
}

static void look_run(struct background_job *job)
{
    struct cli_look *look = container_of(job, struct cli_look, job);

    look->error = open_file(look);
    if (look->error != OK && look->fd >= 0) {
        close(look->fd);
    }
}

/* --- on the loop ------------------------------------------------------------------------------ */

static void open_release(void *data)
{
    struct cli_open *shared = data;

    if (--shared->n_users == 0) {
        if (shared->file->open == shared) {
            shared->file->open = NULL;
        }
        close(shared->fd);
        free(shared);
    }
}

/* Takes the look's descriptor. Downloads of a file that was replaced keep their own. */
static struct cli_open *open_share(const struct cli_look *look)
{
    struct cli_file *file = look->file;

    if (file->open != NULL && is_unchanged(&file->checksum.status, &look->checksum.status)) {
        close(look->fd);
    } else {
        file->open = memory_zero(sizeof *file->open);
        file->open->file = file;
        file->open->fd = look->fd;
    }
    file->checksum = look->checksum;
    file->open->n_users++;
    return file->open;
}

static bool wants_checksum(const struct exchange *exchange)
{
    return bytes_ends_with(exchange_parameter(exchange, "file"), BYTES_LITERAL(".sha256"));
}

static void answer(struct exchange *exchange, struct cli_open *shared)
{
    const struct cli_checksum *checksum = &shared->file->checksum;
    const struct file_check check = {.data = shared, .chunk_size = 4096, .release = open_release};
    char text[DIGEST_HEX_MAX + 16];

    snprintf(text, sizeof text, "sha256:%s", checksum->hex);
    exchange_set_header(exchange, "ETag", "\"%s\"", text);
    if (etag_list_names(exchange_header(exchange, "If-None-Match"), text)) {
        exchange_answer(exchange, 304, NULL, BYTES_NONE);
    } else if (wants_checksum(exchange)) {
        snprintf(text, sizeof text, "%s  caisson\n", checksum->hex);
        exchange_answer(exchange, 200, "text/plain; charset=utf-8", bytes_of_string(text));
    } else {
        exchange_set_header(exchange, "Content-Disposition", "attachment; filename=\"caisson\"");
        exchange_start(exchange, 200, "application/octet-stream", checksum->status.st_size);
        shared->n_users++;
        exchange_send_file(exchange, shared->fd, 0, (uint64_t)checksum->status.st_size, &check);
    }
}

/* The caller has no login, so only the log has the path. */
static void refuse(struct exchange *exchange, const struct cli_look *look)
{
    struct reason why;

    if (look->error == ERROR_NOT_FOUND) {
        reason_set(&why,
                   "this node has no CLI binary for linux-%s; an administrator can install the "
                   "package caisson-cli on each node, or build the file with scripts/static and "
                   "put it into cli_dir",
                   look->architecture);
        exchange_fail(exchange, ERROR_NOT_FOUND, &why);
    } else {
        reason_set(
            &why,
            "this node cannot read its CLI binary for linux-%s; see the node's log for the reason",
            look->architecture);
        exchange_fail_later(exchange, 0, &why);
    }
}

static void look_done(struct background_job *job)
{
    struct cli_look *look = container_of(job, struct cli_look, job);
    struct cli_open *shared = look->error == OK ? open_share(look) : NULL;

    look->file->look = NULL;
    if (look->error != look->file->error && look->error != OK && look->error != ERROR_NOT_FOUND) {
        LOG_WARN("the CLI binary in cli_dir cannot be served: %s", look->why.text);
    }
    look->file->error = look->error;
    for (size_t i = 0; i < look->n_waiting; i++) {
        struct exchange *exchange = look->waiting[i];

        exchange_set_header(exchange, "Cache-Control", "no-cache"); /* Upgrades change it. */
        if (shared != NULL) {
            answer(exchange, shared);
        } else {
            refuse(exchange, look);
        }
        exchange_release(exchange);
    }
    if (shared != NULL) {
        open_release(shared);
    }
    free(look);
}

/* The running look at the file of an architecture, or else a new one. */
static struct cli_look *look_at(struct worker *worker, size_t architecture)
{
    struct cli_file *file = &worker->node->cli_files[worker->number][architecture];
    struct cli_look *look = file->look;
    bool is_taken;

    if (look == NULL) {
        look = file->look = memory_zero(sizeof *look);
        look->file = file;
        look->architecture = architectures[architecture].name;
        look->checksum = file->checksum;
        snprintf(look->path, sizeof look->path, "%s/caisson-linux-%s",
                 worker->node->config->cli_dir, look->architecture);
        look->job =
            (struct background_job){.client = BACKGROUND_NODE, .run = look_run, .done = look_done};
        is_taken = background_start(&worker->mailbox, &look->job);
        CHECK(is_taken);
    }
    return look;
}

static bool find_architecture(const struct exchange *exchange, size_t *out)
{
    struct bytes asked = exchange_parameter(exchange, "file");
    const char *suffix = wants_checksum(exchange) ? ".sha256" : "";
    char name[32], uname[32];

    for (*out = 0; *out < CLI_ARCHITECTURES; ++*out) {
        snprintf(name, sizeof name, "linux-%s%s", architectures[*out].name, suffix);
        snprintf(uname, sizeof uname, "linux-%s%s", architectures[*out].uname, suffix);
        if (bytes_equal_string(asked, name) || bytes_equal_string(asked, uname)) {
            return true;
        }
    }
    return false;
}

static void get_file(struct exchange *exchange)
{
    struct cli_look *look;
    struct reason why;
    size_t architecture;

    if (fair_refuses(exchange)) { /* Public routes are not limited unless they ask for it. */
        return;
    }
    if (!find_architecture(exchange, &architecture)) {
        reason_set(&why, "the CLI is available only as /cli/linux-amd64 and /cli/linux-arm64");
        exchange_fail(exchange, ERROR_NOT_FOUND, &why);
        return;
    }
    look = look_at(exchange_worker(exchange), architecture);
    if (look->n_waiting == WAITING_MAX) {
        reason_set(&why, "too many requests are waiting for the CLI binary; try again");
        exchange_fail_later(exchange, 0, &why);
        return;
    }
    exchange_hold(exchange);
    look->waiting[look->n_waiting++] = exchange;
}

const struct route routes_cli_files[] = {
    ROUTE(HTTP_GET_ | HTTP_HEAD_, "/cli/{file}", ACCESS_PUBLIC, get_file),
    {},
};
