#include "promotion/evidence/attached_layer.h"

#include "base/bytes.h"

constexpr size_t TAR_BLOCK = 512;
constexpr size_t TAR_SUM_AT = 148;
constexpr size_t TAR_SUM_SIZE = 8;

/* A tar header can be written in printable characters, and even as part of a JSON text. Only its
 * checksum, an octal number between spaces, is required by all readers. Some add signed bytes. */
static bool is_tar_header(const uint8_t block[static TAR_BLOCK])
{
    const uint8_t *field = block + TAR_SUM_AT, *end = field + TAR_SUM_SIZE;
    long stated = 0, sum = 0, signed_sum = 0;

    for (size_t i = 0; i < TAR_BLOCK; i++) {
        uint8_t byte = i >= TAR_SUM_AT && i < TAR_SUM_AT + TAR_SUM_SIZE ? ' ' : block[i];

        sum += byte;
        signed_sum += (int8_t)byte;
    }
    while (field < end && *field <= ' ') {
        field++;
    }
    for (; field < end && *field >= '0' && *field <= '7'; field++) {
        stated = 8 * stated + (*field - '0');
    }
    return stated == sum || stated == signed_sum;
}

static bool is_compressed(struct bytes content)
{
    static const char *const signatures[] = {"\x1f\x8b", "BZh", "\xfd\x37zXZ", "\x28\xb5\x2f\xfd"};

    for (size_t i = 0; i < sizeof signatures / sizeof signatures[0]; i++) {
        if (bytes_starts_with(content, bytes_of_string(signatures[i]))) {
            return true;
        }
    }
    /* A skippable frame of zstd. */
    return bytes_starts_with(bytes_slice(content, 1, content.size), BYTES_LITERAL("\x2a\x4d\x18"));
}

/* A block of zeros ends an archive, and so is an empty one, whatever follows. */
bool layer_may_be_archive(struct bytes beginning)
{
    static const uint8_t zeros[TAR_BLOCK];

    return bytes_starts_with(bytes_of(zeros, sizeof zeros), bytes_slice(beginning, 0, TAR_BLOCK)) ||
           is_compressed(beginning) ||
           (beginning.size >= TAR_BLOCK && is_tar_header(beginning.data));
}

/* A partial pull skips the start, and looks for the table of contents of eStargz or zstd:chunked,
 * whose footer has a NUL. Texts may have a form feed, but never a NUL. */
bool attached_layer_is_text(struct bytes content)
{
    for (size_t i = 0; i < content.size && i < TAR_BLOCK; i++) {
        uint8_t byte = content.data[i];

        if (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') {
            return false;
        }
    }
    return content.size == 0 || (bytes_find(content, '\0') < 0 && !layer_may_be_archive(content));
}
