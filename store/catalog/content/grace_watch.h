#ifndef STORE_CATALOG_CONTENT_GRACE_WATCH_H
#define STORE_CATALOG_CONTENT_GRACE_WATCH_H

#include <stdint.h>

/* Finds the grace periods that are certainly over, even if clocks jump: see struct grace_watch in
 * store/catalog/content/collection.h. */

struct grace_watch;

/* Call this often, with the newest entry's time and the time that an entry would get now. */
void grace_watch_poll(struct grace_watch *watch, uint64_t steady_ms, uint64_t log_ms,
                      uint64_t next_ms, uint64_t grace_ms);
/* Grace periods that ended by the returned time, in the log's time, are over. 0: none. */
uint64_t grace_watch_end(const struct grace_watch *watch, uint64_t steady_ms);
/* The time until a grace period that ends at until_ms counts as over, if no clock jumps; 0: it does
 * now. */
uint64_t grace_watch_wait(const struct grace_watch *watch, uint64_t steady_ms, uint64_t grace_ms,
                          uint64_t until_ms);

#endif
