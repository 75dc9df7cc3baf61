#ifndef BASE_TEXT_BYTE_SIZE_H
#define BASE_TEXT_BYTE_SIZE_H

#include "base/bytes.h"
#include "base/error.h"

/* Amounts of data, wherever people write one: "2GiB", "1.5 MB", "4096". A whole number of bytes, or
 * a number with up to two decimals of kB, MB, GB, TB (powers of 1,000) or KiB, MiB, GiB, TiB
 * (powers of 1,024). */

constexpr int BYTE_SIZE_TEXT_MAX = 32;

/* ERROR_INVALID with a sentence that names the accepted forms; ERROR_RANGE over most, which is the
 * limit of the caller's type and at least 1 PiB. */
enum error byte_size_parse(struct bytes text, uint64_t most, uint64_t *size, struct reason *why);
/* The same without spaces and decimals: the form that a pipeline in the log has. */
enum error byte_size_parse_first_forms(struct bytes text, uint64_t most, uint64_t *size,
                                       struct reason *why);
/* "1.4 GiB", "873 B". */
void byte_size_format(uint64_t size, char text[BYTE_SIZE_TEXT_MAX]);

#endif
