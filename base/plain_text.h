#ifndef BASE_PLAIN_TEXT_H
#define BASE_PLAIN_TEXT_H

#include "base/bytes.h"
#include "base/error.h"

/* Text files as editors and shells write them. */

/* Turn the content of a file into UTF-8 if it is UTF-16 or UTF-32, as PowerShell writes it, and
 * remove byte-order marks from the starts of lines, where joined files have them. Everything else
 * stays as it is. No copy is left in memory, since it may be a secret. */
void plain_text_decode(struct buffer *text);
/* durable_read() and plain_text_decode(): for every file that a person gives to a node. Such a file
 * may hang, so an event loop must not call this, but use node/core/files/operator_file.h. */
enum error plain_text_read(const char *directory, const char *name, size_t limit,
                           struct buffer *out, struct reason *why);

/* Leave out a byte-order mark at the start of text. ERROR_INVALID for UTF-16 that was not decoded,
 * and for binary data. */
enum error plain_text(struct bytes *text, struct reason *why);

/* The same, but only the first line, without its "\n" or "\r\n". */
enum error plain_text_line(struct bytes *text, struct reason *why);

#endif
