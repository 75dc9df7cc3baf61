#ifndef TESTS_LIB_TEST_H
#define TESTS_LIB_TEST_H

/* cmocka with the headers that it needs before it, in this order. */
/* clang-format off */
#include <setjmp.h>
#include <stdarg.h>
#include <stddef.h>
#include <stdint.h>
#include <cmocka.h>
/* clang-format on */

#define COUNT(array) (sizeof(array) / sizeof(array)[0])

/* Like assert_int_equal(), but a failure names the row of a table. */
static inline void assert_row_equal(const char *row, int found, int expected)
{
    if (found != expected) {
        fail_msg("%s: expected %d, but found %d", row, expected, found);
    }
}

#endif
