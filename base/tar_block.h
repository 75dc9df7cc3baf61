#ifndef BASE_TAR_BLOCK_H
#define BASE_TAR_BLOCK_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The fields of one header block of a tar archive (POSIX, "ustar Interchange Format"). Each block
 * has TAR_BLOCK bytes, which may be any bytes. */

constexpr unsigned TAR_BLOCK = 512;
constexpr unsigned TAR_BLOCK_PATH_MAX = 256;

/* Is this the block of zeros that ends an archive? */
bool tar_block_is_end(const uint8_t *block);
bool tar_block_sum_is_right(const uint8_t *block);
/* The type of the entry, such as '0' for a file. */
uint8_t tar_block_type(const uint8_t *block);
/* The size of the content in bytes, which is less than 2^60. False: it is not a number. */
[[nodiscard]] bool tar_block_size(const uint8_t *block, uint64_t *out);
/* The path in the block itself, which an extended header before it may replace. */
void tar_block_path(const uint8_t *block, char out[TAR_BLOCK_PATH_MAX + 1]);
/* The target of a link, borrowed from the block. */
struct bytes tar_block_link(const uint8_t *block);

#endif
