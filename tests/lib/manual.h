#ifndef TESTS_LIB_MANUAL_H
#define TESTS_LIB_MANUAL_H

/* Pages of docs/, which tests compare with the program. Such a test runs at the root of the tree:
 * tests/CMakeLists.txt lists it. */

#include "base/bytes.h"
#include "tests/lib/test.h"

#include <ctype.h>
#include <stdio.h>
#include <string.h>

/* The caller releases it. */
void manual_read(const char *path, struct buffer *out);

/* From the heading to the next one of its level. */
struct bytes manual_section(const struct buffer *page, const char *heading);

/* The word is there, not as a part of a longer one. */
bool manual_has(struct bytes text, const char *word);

/* The name stands there as code. */
bool manual_names(struct bytes text, const char *name);

#endif
