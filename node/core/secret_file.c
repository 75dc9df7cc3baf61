#include "node/core/secret_file.h"

#include "base/memory.h"
#include "base/plain_text.h"

#include <ctype.h>

enum error secret_file_read(const char *directory, const char *name, size_t limit,
                            struct buffer *out, struct reason *why)
{
    enum error error = plain_text_read(directory, name, limit, out, why);

    if (error != OK) {
        return error;
    }
    if (plain_text(&(struct bytes){out->data, out->size}, why) != OK) {
        reason_prefix(why, "%s", name);
        return ERROR_INVALID;
    }
    while (out->size > 0 && isspace(out->data[out->size - 1])) {
        buffer_set_size(out, out->size - 1);
    }
    return out->size > 0 ? OK : fail(why, ERROR_INVALID, "%s is empty", name);
}

void secret_release(struct buffer *secret)
{
    if (secret->data != NULL) {
        memory_wipe(secret->data, secret->capacity);
    }
    buffer_release(secret);
}
