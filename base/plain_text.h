#ifndef BASE_PLAIN_TEXT_H
#define BASE_PLAIN_TEXT_H

#include "base/bytes.h"
#include "base/error.h"

/* Text files as editors and shells write them: UTF-8, or UTF-16 with a byte-order mark. */

#define PLAIN_TEXT_REFUSAL                                                                         \
    "this is not UTF-8 text (it is binary, UTF-32, or UTF-16 that is damaged or lacks its "        \
    "byte-order mark): save it as UTF-8"

/* Does the text begin with the byte-order mark of UTF-16, in either order? */
bool plain_text_is_utf16(struct bytes start);

/* Turn the content of a file into UTF-8 if it is UTF-16, and remove byte-order marks from the
 * starts of lines, where joined files have them. Everything else stays as it is, for plain_text()
 * or a parser to refuse. No copy is left in memory, since it may be a secret. */
void plain_text_decode(struct buffer *text);
/* durable_read() and plain_text_decode(): for every file that a person gives to a node. Such a file
 * may hang, so an event loop must not call this, but use node/core/files/operator_file.h. */
enum error plain_text_read(const char *directory, const char *name, size_t limit,
                           struct buffer *out, struct reason *why);

/* Leave out a byte-order mark at the start of text. ERROR_INVALID for UTF-16 that was not decoded,
 * and for binary data. */
enum error plain_text(struct bytes *text, struct reason *why);

/* The same, but only the first line, without its end. */
enum error plain_text_line(struct bytes *text, struct reason *why);

/* Returns the first line without its LF, CR LF or CR, and moves text to the next line. */
struct bytes plain_text_take_line(struct bytes *text);

#endif
