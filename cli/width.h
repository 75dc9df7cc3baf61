#ifndef CLI_WIDTH_H
#define CLI_WIDTH_H

#include "base/bytes.h"

#include <stddef.h>

/* The columns that UTF-8 text without control characters takes at a terminal: two for a Chinese
 * character, none for an accent that follows its letter. The user's locale plays no part. */

size_t width_of(struct bytes text);
/* The size in bytes of the longest start of text that takes at most so many columns. */
size_t width_cut(struct bytes text, size_t columns);

#endif
