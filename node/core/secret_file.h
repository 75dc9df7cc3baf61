#ifndef NODE_CORE_SECRET_FILE_H
#define NODE_CORE_SECRET_FILE_H

#include "base/bytes.h"
#include "base/error.h"

/* Read a small secret from a file written by people, without trailing white space. directory and
 * out as for plain_text_read(); call secret_release() in any case. ERROR_INVALID: the file is
 * empty, or is no text. */
enum error secret_file_read(const char *directory, const char *name, size_t limit,
                            struct buffer *out, struct reason *why);
/* Wipe and release. */
void secret_release(struct buffer *secret);

#endif
