#include "base/tar_block.h"

#include <stdio.h>
#include <string.h>

/* The offset and the size of each field. */
#define NAME 0, 100
#define SIZE 124, 12
#define SUM  148, 8
constexpr int TYPE = 156;
#define LINK 157, 100
constexpr int MAGIC = 257;
#define PREFIX 345, 155
constexpr unsigned SUM_AT = 148;
constexpr unsigned SUM_SIZE = 8;

constexpr uint64_t SIZE_MOST = (uint64_t)1 << 60;

static struct bytes field(const uint8_t *block, size_t offset, size_t size)
{
    return bytes_of(block + offset, strnlen((const char *)block + offset, size));
}

/* Octal digits between spaces, or GNU's form for large numbers: 0x80, then big-endian. */
static bool read_number(const uint8_t *block, size_t offset, size_t size, uint64_t *out)
{
    const uint8_t *at = block + offset, *end = at + size;

    *out = 0;
    if (*at == 0x80) {
        for (at++; at < end && *out < SIZE_MOST; at++) {
            *out = *out << 8 | *at;
        }
        return at == end && *out < SIZE_MOST;
    }
    while (at < end && *at == ' ') {
        at++;
    }
    for (; at < end && *at >= '0' && *at <= '7'; at++) {
        *out = *out << 3 | (uint64_t)(*at - '0');
    }
    return at == end || *at == ' ' || *at == '\0';
}

/* Check the header's sum: all bytes, with spaces in place of the sum. Old programs add signed
 * bytes. */
bool tar_block_sum_is_right(const uint8_t *block)
{
    uint64_t stated;
    int64_t plain = 0, with_sign = 0;

    for (size_t i = 0; i < TAR_BLOCK; i++) {
        uint8_t byte = i >= SUM_AT && i < SUM_AT + SUM_SIZE ? ' ' : block[i];

        plain += byte;
        with_sign += (int8_t)byte;
    }
    return read_number(block, SUM, &stated) &&
           ((int64_t)stated == plain || (int64_t)stated == with_sign);
}

bool tar_block_is_end(const uint8_t *block)
{
    return block[0] == 0 && memcmp(block, block + 1, TAR_BLOCK - 1) == 0;
}

uint8_t tar_block_type(const uint8_t *block)
{
    return block[TYPE];
}

bool tar_block_size(const uint8_t *block, uint64_t *out)
{
    return read_number(block, SIZE, out);
}

/* Only POSIX headers, in which "ustar" ends with a NUL, have a prefix. */
void tar_block_path(const uint8_t *block, char out[TAR_BLOCK_PATH_MAX + 1])
{
    struct bytes name = field(block, NAME), prefix = field(block, PREFIX);

    if (prefix.size > 0 && memcmp(block + MAGIC, "ustar", 6) == 0) {
        snprintf(out, TAR_BLOCK_PATH_MAX + 1, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(prefix),
                 BYTES_ARG(name));
    } else {
        snprintf(out, TAR_BLOCK_PATH_MAX + 1, BYTES_FMT, BYTES_ARG(name));
    }
}

struct bytes tar_block_link(const uint8_t *block)
{
    return field(block, LINK);
}
