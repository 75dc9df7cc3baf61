#ifndef TESTS_LIB_LOG_COUNT_H
#define TESTS_LIB_LOG_COUNT_H

#include <stdint.h>

/* Calls pass(ms), and returns the number of lines from the level "info" on that were logged
 * meanwhile. Afterwards, nothing is logged. */
unsigned log_count_during(void (*pass)(uint64_t ms), uint64_t ms);

#endif
