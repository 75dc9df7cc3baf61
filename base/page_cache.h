#ifndef BASE_PAGE_CACHE_H
#define BASE_PAGE_CACHE_H

#include "base/error.h"

#include <stddef.h>
#include <stdint.h>

/* Tells which bytes of a file are in memory. A loop may send those itself; the pool reads the
 * others first, so that a slow disk does not delay other connections. Any thread. */

/* Whether the whole range is in the page cache now. Cheap: reads no data. False if the kernel
 * cannot tell. The kernel may drop the range at any time afterwards. */
bool page_cache_holds(int fd, uint64_t offset, size_t size);
/* Read the range (blocking) and discard it, which leaves it in the page cache. ERROR_IO;
 * ERROR_CORRUPT when the file ends earlier. */
enum error page_cache_load(int fd, uint64_t offset, size_t size, struct reason *why);

#endif
