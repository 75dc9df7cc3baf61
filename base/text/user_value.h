#ifndef BASE_TEXT_USER_VALUE_H
#define BASE_TEXT_USER_VALUE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The further spellings that options and files accept: "1y", "10Gi", "yes" and "no", and one text
 * and a list in place of each other.
 *
 * The parsers in duration.h, byte_size.h and document.h cannot accept them, because they also read
 * the log, which every version must understand in the same way. So a value is rewritten
 * before it is sent or stored. */

constexpr int USER_VALUE_TEXT_MAX = 48;

/* Reads true, false, yes or no, in any case. ERROR_INVALID: it is none of these. */
enum error user_bool_parse(struct bytes text, bool *value, struct reason *why);
/* Like byte_size_parse(), but also reads "10Gi". For "10G", why suggests what may be meant. */
enum error user_size_parse(struct bytes text, uint64_t most, uint64_t *size, struct reason *why);

/* Both return text itself, unless it has one of these spellings. Then they return a view of
 * rewritten, which ends with a NUL: "365d" for "1y", and "10GiB" for "10Gi". */
struct bytes user_duration_rewrite(struct bytes text, char rewritten[USER_VALUE_TEXT_MAX]);
struct bytes user_size_rewrite(struct bytes text, char rewritten[USER_VALUE_TEXT_MAX]);

/* For a value that should be a list. Returns a list of one item for a text, and a deep copy of any
 * other value. The caller owns the result, which is NULL for NULL. */
json_t *user_list_read(json_t *value);
/* Replaces this member of the object with a list of one item, if the member is a text. */
void user_list_read_member(json_t *object, const char *key);
/* For a value that should be a text. Returns the item of a list of one text, and any other value as
 * it is. The caller owns a reference. */
json_t *user_text_read(json_t *value);

#endif
