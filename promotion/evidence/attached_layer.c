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

/* The signatures of gzip, xz and skippable zstd frames have control characters. Those of bzip2 and
 * zstd have none. A partial pull skips the start, and looks for the table of contents of eStargz or
 * zstd:chunked, whose footer has a NUL. Texts may have a form feed, but never a NUL. */
bool attached_layer_is_text(struct bytes content)
{
    for (size_t i = 0; i < content.size && i < TAR_BLOCK; i++) {
        uint8_t byte = content.data[i];

        if (byte < ' ' && byte != '\t' && byte != '\n' && byte != '\r') {
            return false;
        }
    }
    return bytes_find(content, '\0') < 0 && !bytes_starts_with(content, BYTES_LITERAL("BZh")) &&
           !bytes_starts_with(content, BYTES_LITERAL("\x28\xb5\x2f\xfd")) &&
           (content.size < TAR_BLOCK || !is_tar_header(content.data));
}
