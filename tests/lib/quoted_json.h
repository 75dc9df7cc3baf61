#ifndef TESTS_LIB_QUOTED_JSON_H
#define TESTS_LIB_QUOTED_JSON_H

#include <jansson.h>

/* JSON for tables, written with single quotes so that it needs no backslashes: "{'id': 'CVE-1'}".
 */

/* The text with double quotes. The caller frees it. */
char *quoted_text(const char *quoted);

/* The value, which must be valid JSON. The caller owns it. */
json_t *quoted_json(const char *quoted);

/* Check that the object has each member of the quoted object with an equal value. A null stands for
 * a member that must be missing. row: the name that a failure reports. */
void assert_quoted_members(const char *row, const json_t *object, const char *quoted);

#endif
