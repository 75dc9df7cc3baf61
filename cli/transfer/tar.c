#include "cli/transfer/tar.h"

#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"

#include <inttypes.h>
#include <stdio.h>
#include <sys/stat.h>

/* The fields of a header (POSIX, "ustar Interchange Format"): offset and size. */
#define NAME  0, 100
#define MODE  100, 8
#define OWNER 108, 8
#define GROUP 116, 8
#define SIZE  124, 12
#define TIME  136, 12
#define SUM   148, 8
constexpr int TYPE = 156;
constexpr unsigned SUM_AT = 148;
constexpr unsigned SUM_SIZE = 8;

/* Size of the pax records or the long name before an entry. */
constexpr unsigned EXTENSION_MAX = 64 * 1024;
constexpr uint64_t OCTAL_MOST = 077777777777;

struct reader {
    int descriptor;
    bool is_layer;
    uint64_t at, end; /* end: size of the file. */
    uint8_t block[TAR_BLOCK];
    /* Values from extensions, for the next entry. */
    char path[TAR_PATH_MAX + 1];
    uint64_t size;
    bool has_path, has_size;
};

/* --- headers ---------------------------------------------------------------------------------- */

static enum error not_tar(struct reason *why)
{
    return fail(why, ERROR_UNSUPPORTED, "it is not a tar archive");
}

static enum error cut(const struct reader *in, struct reason *why)
{
    return fail(why, ERROR_CORRUPT, "it is truncated: it ends at byte %" PRIu64 ", inside an entry",
                in->end);
}

/* --- extensions ------------------------------------------------------------------------------- */

static enum error take_path(struct reader *in, struct bytes path, struct reason *why)
{
    if (path.size > TAR_PATH_MAX) {
        return fail(why, ERROR_UNSUPPORTED, "it has a path of %zu bytes", path.size);
    }
    snprintf(in->path, sizeof in->path, BYTES_FMT, BYTES_ARG(path));
    in->has_path = true;
    return OK;
}

static enum error bad_records(const struct reader *in, struct reason *why)
{
    return fail(why, ERROR_CORRUPT, "the extended header at byte %" PRIu64 " is damaged", in->at);
}

/* Read records "LENGTH KEY=VALUE\n"; LENGTH counts the whole record. */
static enum error read_records(struct reader *in, struct bytes text, struct reason *why)
{
    enum error error = OK;

    while (text.size > 0 && error == OK) {
        ptrdiff_t space = bytes_find(text, ' '), equal;
        struct bytes record, key, value;
        uint64_t length;

        if (space < 1 || bytes_to_uint(bytes_slice(text, 0, (size_t)space), &length) != OK ||
            length > text.size || length < (size_t)space + 3 || text.data[length - 1] != '\n') {
            return bad_records(in, why);
        }
        record = bytes_slice(text, (size_t)space + 1, (size_t)length - (size_t)space - 2);
        text = bytes_slice(text, (size_t)length, text.size);
        equal = bytes_find(record, '=');
        if (equal < 1) {
            return bad_records(in, why);
        }
        key = bytes_slice(record, 0, (size_t)equal);
        value = bytes_slice(record, (size_t)equal + 1, record.size);
        if (bytes_equal_string(key, "path")) {
            error = take_path(in, value, why);
        } else if (bytes_equal_string(key, "size")) {
            in->has_size = true;
            error = bytes_to_uint(value, &in->size) == OK ? OK : bad_records(in, why);
        } else if (bytes_starts_with(key, BYTES_LITERAL("GNU.sparse."))) {
            error = fail(why, ERROR_UNSUPPORTED,
                         "it has sparse files: create the archive without --sparse");
        }
    }
    return error;
}

/* Read an entry with extensions for the next one. */
static enum error read_extension(struct reader *in, uint8_t type, uint64_t size, struct reason *why)
{
    uint8_t *data;
    struct buffer content;
    enum error error;
    size_t n = 0;

    if (size > EXTENSION_MAX) {
        return fail(why, ERROR_UNSUPPORTED, "it has an extended header of %" PRIu64 " bytes", size);
    }
    buffer_init(&content, EXTENSION_MAX + 1);
    buffer_reserve(&content, (size_t)size + 1);
    data = content.data;
    error = durable_read_at(in->descriptor, data, (size_t)size, in->at + TAR_BLOCK, &n, why);
    if (error == OK && n < size) {
        error = cut(in, why);
    }
    if (error == OK && type == 'x') {
        error = read_records(in, bytes_of(data, n), why);
    } else if (error == OK && type == 'L') {
        error = take_path(in, bytes_of(data, strnlen((const char *)data, n)), why);
    }
    buffer_release(&content);
    return error;
}

/* --- entries ---------------------------------------------------------------------------------- */

static enum tar_kind kind_of(uint8_t type, const char *path)
{
    size_t size = strlen(path);

    switch (type) {
    case '\0':
    case '0':
    case '7':
        /* The oldest archives mark directories only by their names. */
        return size > 0 && path[size - 1] == '/' ? TAR_DIRECTORY : TAR_FILE;
    case '1':
    case '2':
        return TAR_LINK;
    case '5':
        return TAR_DIRECTORY;
    default:
        return TAR_OTHER;
    }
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

static enum error read_entry(struct reader *in, struct tar_entry *entry, tar_visit visit,
                             void *data, struct reason *why)
{
    const char *path = in->path;
    char link[101];

    if (!in->has_path) {
        tar_block_path(in->block, in->path);
    }
    path += in->is_layer ? strspn(path, "/") : 0;
    while (path[0] == '.' && path[1] == '/') {
        path += 2 + strspn(path + 2, "/");
    }
    if (leads_out(path)) {
        return fail(why, ERROR_INVALID, "the path \"%.200s\" points outside the archive", path);
    }
    snprintf(link, sizeof link, BYTES_FMT, BYTES_ARG(tar_block_link(in->block)));
    entry->link = strlen(link) < 100 ? link : "";
    entry->path = path;
    entry->kind = kind_of(tar_block_type(in->block), path);
    entry->offset = in->at + TAR_BLOCK;
    return visit(data, entry, why);
}

/* Read the header at in->at, an entry or an extension, and advance past it. */
static enum error read_header(struct reader *in, struct tar_entry *entry, tar_visit visit,
                              void *data, struct reason *why)
{
    uint8_t type = tar_block_type(in->block);
    bool is_extension = type == 'x' || type == 'g' || type == 'L' || type == 'K';
    enum error error;

    if (!tar_block_sum_is_right(in->block) || !tar_block_size(in->block, &entry->size)) {
        return in->at == 0
                   ? not_tar(why)
                   : fail(why, ERROR_CORRUPT, "the header at byte %" PRIu64 " is damaged", in->at);
    }
    if (type == 'S') {
        return fail(why, ERROR_UNSUPPORTED,
                    "it has sparse files: create the archive without --sparse");
    }
    if (type >= '1' && type <= '6') {
        entry->size = 0; /* Links, devices and directories have no content. */
    } else if (!is_extension && in->has_size) {
        entry->size = in->size;
    }
    if (in->end - in->at < TAR_BLOCK || entry->size > in->end - in->at - TAR_BLOCK) {
        return cut(in, why);
    }
    error = is_extension ? read_extension(in, type, entry->size, why)
                         : read_entry(in, entry, visit, data, why);
    in->at += TAR_BLOCK + entry->size + tar_padding(entry->size);
    if (!is_extension) {
        in->has_path = in->has_size = false;
    }
    return error;
}

enum error tar_check_start(int descriptor, struct reason *why)
{
    uint8_t block[TAR_BLOCK];
    size_t n = 0;
    enum error error = durable_read_at(descriptor, block, sizeof block, 0, &n, why);

    return error == OK && (n < sizeof block || !tar_block_sum_is_right(block)) ? not_tar(why)
                                                                               : error;
}

static enum error read_all(int descriptor, bool is_layer, tar_visit visit, void *data,
                           struct reason *why)
{
    struct reader in = {.descriptor = descriptor, .is_layer = is_layer};
    struct tar_entry entry = {.path = NULL};
    struct stat status;
    enum error error = OK;

    if (fstat(descriptor, &status) != 0 || !S_ISREG(status.st_mode)) {
        return fail(why, ERROR_UNSUPPORTED, "it is not a seekable file");
    }
    in.end = (uint64_t)status.st_size;
    while (error == OK && !(is_layer && in.at >= in.end)) {
        size_t n = 0;

        error = durable_read_at(descriptor, in.block, TAR_BLOCK, in.at, &n, why);
        if (error == OK && n < TAR_BLOCK) {
            return in.at == 0 ? not_tar(why)
                              : fail(why, ERROR_CORRUPT,
                                     "it is truncated: it ends at byte %" PRIu64
                                     " without an end-of-archive marker",
                                     in.end);
        }
        if (error == OK && tar_block_is_end(in.block)) {
            return OK;
        }
        if (error == OK) {
            error = read_header(&in, &entry, visit, data, why);
        }
    }
    return error;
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

size_t tar_padding(uint64_t size)
{
    return (size_t)(-size % TAR_BLOCK);
}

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
