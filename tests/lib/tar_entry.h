#ifndef TESTS_LIB_TAR_ENTRY_H
#define TESTS_LIB_TAR_ENTRY_H

#include "base/bytes.h"
#include "node/content/tar_reader.h"

#include <stdio.h>
#include <string.h>

/* Makes the checksum of a tar header right. */
static inline void tar_entry_fix_sum(uint8_t *block)
{
    char digits[16];
    unsigned sum = 0;

    memset(block + 148, ' ', 8);
    for (size_t i = 0; i < TAR_BLOCK; i++) {
        sum += block[i];
    }
    snprintf(digits, sizeof digits, "%06o", sum);
    memcpy(block + 148, digits, 7);
}

/* The same for every block that is not all zeros, so that a fuzzer need not guess checksums. */
static inline void tar_entry_fix_sums(uint8_t *data, size_t size)
{
    static const uint8_t zeros[TAR_BLOCK];

    for (size_t at = 0; at + TAR_BLOCK <= size; at += TAR_BLOCK) {
        if (memcmp(data + at, zeros, TAR_BLOCK) != 0) {
            tar_entry_fix_sum(data + at);
        }
    }
}

/* Appends a ustar entry of any type, such as '0' for a file. A link points to "target". */
static inline void tar_entry_add(struct buffer *tar, char type, const char *path,
                                 struct bytes content)
{
    static const uint8_t zeros[TAR_BLOCK];
    char header[TAR_BLOCK] = {[156] = type, [257] = 'u', 's', 't', 'a', 'r', '\0', '0', '0'};

    snprintf(header, 100, "%s", path);
    snprintf(header + 124, 12, "%011o", (unsigned)content.size);
    snprintf(header + 157, 100, "%s", type == '1' || type == '2' ? "target" : "");
    tar_entry_fix_sum((uint8_t *)header);
    buffer_append(tar, bytes_of(header, sizeof header));
    buffer_append(tar, content);
    buffer_append(tar, bytes_of(zeros, tar_padding(content.size)));
}

#endif
