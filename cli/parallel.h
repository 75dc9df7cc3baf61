#ifndef CLI_PARALLEL_H
#define CLI_PARALLEL_H

#include "base/error.h"

#include <stddef.h>

/* Process items 0 to n - 1 with several threads. After the first error, running calls finish, and
 * no further ones start. The result is that of the earliest item that failed. */
enum error parallel_run(size_t n, enum error (*work)(void *data, size_t i, struct reason *why),
                        void *data, struct reason *why);
/* For work whose last part must be done in order: waits until the calls for all earlier items have
 * returned. Returns ERROR_CANCELED if one of them failed. Outside work(), it returns OK at once. */
enum error parallel_await_turn(void);

#endif
