#ifndef BASE_JSON_SPAN_H
#define BASE_JSON_SPAN_H

#include "base/bytes.h"
#include "base/error.h"

#include <stddef.h>

/* JSON that is read where it stands, without any allocation. A tree (base/json.h) takes up to 80
 * times the size of its text, so this is for large documents of which only a part is needed.
 *
 * A span is the text of one value, within a document that json_span_check() has accepted. An empty
 * span is a missing value. It may be passed to every function, and so may a value of the wrong
 * type.
 *
 * The check is weaker than that of json_parse(): it allows repeated keys, of which the first
 * counts, and bytes that are not UTF-8. So no gate may decide by a span. */

/* Checks that the text is one object or list of at most JSON_DEPTH_MAX levels, and sets *out to it.
 * ERROR_INVALID. */
enum error json_span_check(struct bytes text, struct bytes *out, struct reason *why);

/* Sets out[i] to the member keys[i], in one pass over the object. Keys have less than 64 bytes, and
 * the list ends with NULL. */
void json_span_members(struct bytes object, const char *const *keys, struct bytes *out);
/* The value at a path of keys, such as "builder.id". */
struct bytes json_span_at(struct bytes value, const char *path);
/* Moves *item, which is empty at first, to the next item of the list. False: there is none. */
bool json_span_next(struct bytes list, struct bytes *item);

bool json_span_is_string(struct bytes value);
/* Writes the first size bytes of a string to out, without quotes and escapes, and returns them. The
 * text is never longer than the span, and out may be the span's own memory. */
struct bytes json_span_text(struct bytes value, void *out, size_t size);

/* --- the memory of trees ---------------------------------------------------------------------- */

/* At most this many bytes are in the tree that json_parse() makes of the text, which need not be
 * valid. */
size_t json_tree_size(struct bytes text);
/* The same for any text of size bytes with at most n values, as json_parse() counts them. */
size_t json_tree_size_max(size_t size, size_t n);

#endif
