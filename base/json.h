#ifndef BASE_JSON_H
#define BASE_JSON_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* JSON from outside (RFC 8259): jansson, with limits that are checked before it allocates. Valid
 * values that a json_t cannot hold become the nearest one that it can: "\u0000" and halves of
 * surrogate pairs become U+FFFD, integers of more than 64 bits real numbers, and numbers beyond a
 * double 1e308. A byte-order mark is skipped. */

constexpr int JSON_DEPTH_MAX = 32;
constexpr int JSON_TOKENS_MAX = 100000;

/* Parse text of at most limit bytes: an object or a list. Duplicate keys, depth over 32, more than
 * 100,000 tokens or bytes after the value are refused. *out is the caller's (json_decref).
 * ERROR_TOO_LARGE, ERROR_INVALID with line and column. */
enum error json_parse(struct bytes text, size_t limit, json_t **out, struct reason *why);

/* The same for documents of other tools, which may be long: at most n values. */
enum error json_parse_foreign(struct bytes text, size_t limit, size_t n, json_t **out,
                              struct reason *why);

/* Append text as a JSON string with its quotes; YAML reads it as the same text. Control characters
 * (base/controls.h) are escaped, bytes that are not UTF-8 become U+FFFD. */
void json_escape(struct buffer *out, struct bytes text);

/* Append the value, compact, keys sorted: the same value always gives the same bytes. */
void json_write(struct buffer *out, const json_t *value);

/* --- new values, which the caller owns --- */

struct digest;

/* A string, without a last character that was cut in half. JSON null if the text is not UTF-8. */
json_t *json_of_text(struct bytes text);
/* The same, but JSON null for an empty text. */
json_t *json_of_text_or_null(struct bytes text);
/* An RFC 3339 string for milliseconds since 1970. JSON null for 0. */
json_t *json_of_time(uint64_t ms);
/* A string such as "sha256:...". JSON null for a digest that is not set. */
json_t *json_of_digest(const struct digest *digest);

/* --- members of foreign and of stored documents --- */

/* A missing member, or one of another type, gives NULL or the fallback. For bodies and files that
 * Caisson defines, use base/text/document.h. */
const char *json_member_string(const json_t *object, const char *key);
/* The bytes of a string, NULs included; empty when it is missing. Borrowed from object. */
struct bytes json_member_bytes(const json_t *object, const char *key);
/* The same for a value. */
struct bytes json_bytes(const json_t *value);
/* Returns true if the list has a string with exactly this text. */
bool json_list_has(const json_t *list, struct bytes text);
int64_t json_member_int(const json_t *object, const char *key, int64_t fallback);

#endif
