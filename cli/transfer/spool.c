#include "cli/transfer/spool.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/options.h"
#include "cli/progress.h"
#include "cli/transfer/tar.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <unistd.h>
#include <zlib.h>
#include <zstd.h>
#include <zstd_errors.h>

constexpr size_t PIECE_SIZE = 256 << 10;
constexpr int GZIP_WINDOW = MAX_WBITS + 16; /* zlib's way to ask for the frame of gzip. */

struct spool {
    int input, output;
    const char *directory; /* The directory of output. */
    uint64_t n_read, n_written, room;
    struct progress progress; /* The progress of reading the input. */
    size_t n;                 /* Bytes in `in`; 0: the input has ended. */
    uint8_t in[PIECE_SIZE], out[PIECE_SIZE];
};

/* --- input and output ------------------------------------------------------------------------- */

/* Read the next piece; only the last one is short. */
static enum error refill(struct spool *spool, struct reason *why)
{
    ssize_t n = 1;

    for (spool->n = 0; spool->n < PIECE_SIZE && n != 0;) {
        n = read(spool->input, spool->in + spool->n, PIECE_SIZE - spool->n);
        if (n < 0 && errno != EINTR) {
            return fail_errno(why, errno, "read");
        }
        spool->n += n > 0 ? (size_t)n : 0;
    }
    spool->n_read += spool->n;
    (void)progress_add(&spool->progress, spool->n);
    return OK;
}

/* A small file may unpack to any size, and others need the disk, too: a node, for example. */
static uint64_t room_in(const char *directory)
{
    struct statvfs disk;

    return statvfs(directory, &disk) == 0 && disk.f_blocks > 0
               ? (uint64_t)disk.f_bavail * disk.f_frsize / 10 * 9
               : UINT64_MAX;
}

static enum error open_output(struct spool *spool, struct reason *why)
{
    char path[PATH_MAX];

    spool->directory = cli_scratch_directory();
    spool->room = room_in(spool->directory);
    snprintf(path, sizeof path, "%s/caisson-archive-XXXXXX", spool->directory);
    spool->output = mkostemp(path, O_CLOEXEC);
    return spool->output >= 0 && unlink(path) == 0
               ? OK
               : fail_errno(why, errno,
                            "create a temporary file in %s (set TMPDIR to use another location)",
                            spool->directory);
}

static enum error put(struct spool *spool, const uint8_t *data, size_t size, struct reason *why)
{
    enum error error =
        size <= spool->room - spool->n_written
            ? durable_write_at(spool->output, bytes_of(data, size), spool->n_written, why)
            : fail(why, ERROR_FULL, "it would use more than 90 percent of the free space");
    bool ends_header = spool->n_written < TAR_BLOCK && spool->n_written + size >= TAR_BLOCK;

    if (error != OK) {
        reason_prefix(why, "its temporary copy in %s (set TMPDIR to use another location)",
                      spool->directory);
        return error;
    }
    spool->n_written += size;
    /* Something else than an archive shall not fill the disk before it is refused. */
    return ends_header ? tar_check_start(spool->output, why) : OK;
}

static enum error cut(const struct spool *spool, const char *name, struct reason *why)
{
    return fail(why, ERROR_CORRUPT, "it is truncated: it ends at byte %" PRIu64 ", inside %s data",
                spool->n_read, name);
}

/* --- formats ---------------------------------------------------------------------------------- */

static enum error copy_plain(struct spool *spool, struct reason *why)
{
    enum error error = OK;

    while (error == OK && spool->n > 0) {
        error = put(spool, spool->in, spool->n, why);
        error = error == OK ? refill(spool, why) : error;
    }
    return error;
}

/* Inflate the current piece. *state: the last result of inflate(). */
static enum error inflate_piece(struct spool *spool, z_stream *stream, int *state,
                                struct reason *why)
{
    enum error error = OK;

    stream->next_in = spool->in;
    stream->avail_in = (uInt)spool->n;
    /* Output may be pending after the last byte of input, but not after that of a member, whose
     * trailer is read last. */
    while (error == OK && stream->avail_in > 0) {
        /* After a member comes another one, or the zeros with which tar fills a record. */
        if (*state == Z_STREAM_END && *stream->next_in == 0) {
            stream->next_in++;
            stream->avail_in--;
            continue;
        }
        if (*state == Z_STREAM_END) {
            (void)inflateReset(stream);
        }
        stream->next_out = spool->out;
        stream->avail_out = (uInt)PIECE_SIZE;
        *state = inflate(stream, Z_NO_FLUSH);
        error = *state == Z_OK || *state == Z_STREAM_END
                    ? put(spool, spool->out, PIECE_SIZE - stream->avail_out, why)
                    : fail(why, ERROR_CORRUPT, "its gzip data is damaged: %s",
                           stream->msg != NULL ? stream->msg : zError(*state));
    }
    return error;
}

static enum error copy_gzip(struct spool *spool, struct reason *why)
{
    z_stream stream = {.next_in = NULL};
    int state = inflateInit2(&stream, GZIP_WINDOW);
    enum error error = OK;

    CHECK(state == Z_OK);
    while (error == OK && spool->n > 0) {
        error = inflate_piece(spool, &stream, &state, why);
        error = error == OK ? refill(spool, why) : error;
    }
    (void)inflateEnd(&stream);
    return error == OK && state != Z_STREAM_END ? cut(spool, "gzip", why) : error;
}

static enum error zstd_failed(size_t code, struct reason *why)
{
    return ZSTD_getErrorCode(code) == ZSTD_error_frameParameter_windowTooLarge
               ? fail(why, ERROR_UNSUPPORTED,
                      "its zstd data needs more than 128 MiB of memory: use `zstd -dc --long=31 "
                      "FILE | caisson image import -`")
               : fail(why, ERROR_CORRUPT, "its zstd data is damaged: %s", ZSTD_getErrorName(code));
}

static enum error copy_zstd(struct spool *spool, struct reason *why)
{
    ZSTD_DStream *stream = ZSTD_createDStream();
    enum error error = OK;
    size_t state = 0; /* 0: between two frames. */

    CHECK(stream != NULL);
    while (error == OK && spool->n > 0) {
        ZSTD_inBuffer in = {.src = spool->in, .size = spool->n};

        /* libzstd takes the last byte of a frame only when it has handed out all the output. */
        while (error == OK && in.pos < in.size) {
            ZSTD_outBuffer out = {.dst = spool->out, .size = PIECE_SIZE};

            state = ZSTD_decompressStream(stream, &out, &in);
            error = ZSTD_isError(state) ? zstd_failed(state, why)
                                        : put(spool, spool->out, out.pos, why);
        }
        error = error == OK ? refill(spool, why) : error;
    }
    (void)ZSTD_freeDStream(stream);
    return error == OK && state != 0 ? cut(spool, "zstd", why) : error;
}

struct format {
    const char *name, *magic;
    enum error (*copy)(struct spool *spool, struct reason *why); /* NULL: it is refused. */
};

static const struct format formats[] = {
    {"gzip", "\x1f\x8b\x08", copy_gzip},     {"zstd", "\x28\xb5\x2f\xfd", copy_zstd},
    {"zstd", "\x50\x2a\x4d\x18", copy_zstd}, /* pzstd begins with a frame to skip. */
    {"xz", "\xfd\x37\x7a\x58\x5a", NULL},    {"bzip2", "BZh", NULL},
    {"lz4", "\x04\x22\x4d\x18", NULL},
};

static const struct format *format_of(struct bytes start)
{
    for (size_t i = 0; i < sizeof formats / sizeof formats[0]; i++) {
        if (bytes_starts_with(start, bytes_of_string(formats[i].magic))) {
            return &formats[i];
        }
    }
    return NULL;
}

const char *spool_compression(struct bytes start)
{
    const struct format *format = format_of(start);

    return format != NULL ? format->name : NULL;
}

/* --- archives --------------------------------------------------------------------------------- */

static enum error make_output(struct spool *spool, struct reason *why)
{
    const struct format *format = format_of(bytes_of(spool->in, spool->n));
    struct stat status;
    enum error error;

    if (spool->n == 0) {
        return fail(why, ERROR_UNSUPPORTED, "it is empty");
    }
    if (format != NULL && format->copy == NULL) {
        return fail(why, ERROR_UNSUPPORTED,
                    "it is compressed with %s, not with gzip or zstd: use `%s -dc FILE | caisson "
                    "image import -`",
                    format->name, format->name);
    }
    if (format == NULL && fstat(spool->input, &status) == 0 && S_ISREG(status.st_mode)) {
        spool->output = fcntl(spool->input, F_DUPFD_CLOEXEC, 0);
        return spool->output >= 0 ? OK : fail_errno(why, errno, "open it again");
    }
    error = open_output(spool, why);
    if (error != OK) {
        return error;
    }
    return format != NULL ? format->copy(spool, why) : copy_plain(spool, why);
}

enum error spool_archive(int input, int *out, struct reason *why)
{
    struct spool *spool;
    struct stat status;
    enum error error;

    if (isatty(input)) {
        return fail(why, ERROR_UNSUPPORTED, "it is a terminal, not an archive");
    }
    spool = memory_zero(sizeof *spool);
    spool->input = input;
    spool->output = -1;
    progress_begin(&spool->progress, "Reading",
                   fstat(input, &status) == 0 && S_ISREG(status.st_mode) ? (uint64_t)status.st_size
                                                                         : 0);
    error = refill(spool, why);
    if (error == OK) {
        error = make_output(spool, why);
    }
    progress_end(&spool->progress);
    if (error == OK) {
        *out = spool->output;
    } else if (spool->output >= 0) {
        close(spool->output);
    }
    free(spool);
    return error;
}
