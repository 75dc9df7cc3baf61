#include "cli/transfer/tar.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

/* The fields of a header (POSIX, "ustar Interchange Format"): offset and size. */
#define MODE  100, 8
#define OWNER 108, 8
#define GROUP 116, 8
#define SIZE  124, 12
#define TIME  136, 12
constexpr int TYPE = 156;
constexpr unsigned SUM_AT = 148;
constexpr unsigned SUM_SIZE = 8;

constexpr uint64_t OCTAL_MOST = 077777777777;

/* --- reading ---------------------------------------------------------------------------------- */

static enum error read_file(void *data, void *out, size_t size, uint64_t offset, size_t *n,
                            struct reason *why)
{
    return durable_read_at(*(const int *)data, out, size, offset, n, why);
}

static bool leads_out(const char *path)
{
    const char *at = path;

    for (;;) {
        size_t size = strcspn(at, "/");

        if (size == 2 && memcmp(at, "..", 2) == 0) {
            return true;
        }
        if (at[size] == '\0') {
            return path[0] == '/';
        }
        at += size + 1;
    }
}

/* Also removes a leading "./" from the path. end is the size of the file. */
static enum error check_entry(struct tar_entry *entry, bool is_layer, uint64_t end,
                              struct reason *why)
{
    const char *path = entry->path + (is_layer ? strspn(entry->path, "/") : 0);

    while (path[0] == '.' && path[1] == '/') {
        path += 2 + strspn(path + 2, "/");
    }
    entry->path = path;
    if (strlen(path) > TAR_PATH_MAX) {
        return fail(why, ERROR_UNSUPPORTED, "it has a path of %zu bytes", strlen(path));
    }
    if (leads_out(path)) {
        return fail(why, ERROR_INVALID, "the path \"%.200s\" points outside the archive", path);
    }
    return entry->offset + entry->size <= end
               ? OK
               : fail(why, ERROR_CORRUPT,
                      "it is truncated: it ends at byte %" PRIu64 ", inside an entry", end);
}

enum error tar_check_start(int descriptor, struct reason *why)
{
    struct tar_reader *reader = tar_reader_open(read_file, &descriptor, why);
    struct tar_entry entry;
    enum error error = tar_reader_next(reader, &entry);

    tar_reader_close(reader);
    if (error == ERROR_NOT_FOUND) {
        return fail(why, ERROR_UNSUPPORTED, "it is not a tar archive");
    }
    return error == ERROR_CORRUPT ? OK : error; /* The rest of the headers may still come. */
}

static enum error read_all(int descriptor, bool is_layer, tar_visit visit, void *data,
                           struct reason *why)
{
    struct tar_reader *reader;
    struct tar_entry entry;
    struct stat status;
    enum error error = OK, found = OK;

    if (fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode)) {
        return fail(why, ERROR_UNSUPPORTED, "it is not a seekable file");
    }
    reader = tar_reader_open(read_file, &descriptor, why);
    while (error == OK && (found = tar_reader_next(reader, &entry)) == OK) {
        error = check_entry(&entry, is_layer, (uint64_t)status.st_size, why);
        error = error != OK ? error : visit(data, &entry, why);
    }
    tar_reader_close(reader);
    if (found != ERROR_NOT_FOUND) {
        return error != OK ? error : found;
    }
    return is_layer || entry.size > 0
               ? OK
               : fail(why, ERROR_CORRUPT, "it is truncated: it has no end-of-archive marker");
}

enum error tar_read(int descriptor, tar_visit visit, void *data, struct reason *why)
{
    return read_all(descriptor, false, visit, data, why);
}

enum error tar_read_layer(int descriptor, tar_visit visit, void *data, struct reason *why)
{
    return read_all(descriptor, true, visit, data, why);
}

/* --- writing ---------------------------------------------------------------------------------- */

static void put_octal(uint8_t *block, size_t offset, size_t size, uint64_t value)
{
    char text[24];

    snprintf(text, sizeof text, "%0*" PRIo64, (int)size - 1, value);
    memcpy(block + offset, text, size);
}

static void put_header(struct buffer *out, const char *path, uint64_t size, uint8_t type)
{
    static const uint8_t magic[8] = {'u', 's', 't', 'a', 'r', 0, '0', '0'};
    uint8_t block[TAR_BLOCK] = {};
    unsigned sum = 0;

    memcpy(block, path, strnlen(path, 100));
    put_octal(block, MODE, 0644);
    put_octal(block, OWNER, 0);
    put_octal(block, GROUP, 0);
    put_octal(block, SIZE, size <= OCTAL_MOST ? size : 0);
    put_octal(block, TIME, 0);
    memset(block + SUM_AT, ' ', SUM_SIZE);
    block[TYPE] = type;
    memcpy(block + 257, magic, sizeof magic);
    for (size_t i = 0; i < TAR_BLOCK; i++) {
        sum += block[i];
    }
    put_octal(block, SUM_AT, 7, sum);
    buffer_append(out, bytes_of(block, sizeof block));
}

/* A pax record counts the digits of its own length. */
static void put_record(struct buffer *out, const char *key, const char *value)
{
    size_t rest = strlen(key) + strlen(value) + 3, length = rest + 1;

    while ((size_t)snprintf(NULL, 0, "%zu", length) + rest != length) {
        length++;
    }
    buffer_print(out, "%zu %s=%s\n", length, key, value);
}

static void put_zeros(struct buffer *out, size_t n)
{
    static const uint8_t zeros[2 * TAR_BLOCK];

    buffer_append(out, bytes_of(zeros, n));
}

void tar_header(struct buffer *out, const char *path, uint64_t size)
{
    struct buffer records;
    char text[24];

    buffer_init(&records, TAR_PATH_MAX + 100);
    if (strlen(path) > 100) {
        put_record(&records, "path", path);
    }
    if (size > OCTAL_MOST) {
        snprintf(text, sizeof text, "%" PRIu64, size);
        put_record(&records, "size", text);
    }
    if (records.size > 0) {
        put_header(out, "pax", records.size, 'x');
        buffer_append(out, buffer_view(&records));
        put_zeros(out, tar_padding(records.size));
    }
    put_header(out, path, size, '0');
    buffer_release(&records);
}

void tar_end(struct buffer *out)
{
    put_zeros(out, (size_t)2 * TAR_BLOCK);
}
