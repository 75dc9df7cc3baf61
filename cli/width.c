#include "cli/width.h"

#include <unistr.h>
#include <uniwidth.h>

/* The columns of the first character, and its size. What cannot be read takes one column. */
static size_t first_width(struct bytes text, size_t *size)
{
    ucs4_t code;
    int width;

    *size = (size_t)u8_mbtouc(&code, text.data, text.size);
    width = uc_width(code, "UTF-8");
    return width >= 0 ? (size_t)width : 1;
}

size_t width_of(struct bytes text)
{
    size_t width = 0, size;

    for (size_t at = 0; at < text.size; at += size) {
        width += first_width(bytes_slice(text, at, text.size), &size);
    }
    return width;
}

size_t width_cut(struct bytes text, size_t columns)
{
    size_t at = 0, width = 0, size;

    for (; at < text.size; at += size) {
        width += first_width(bytes_slice(text, at, text.size), &size);
        if (width > columns) {
            break;
        }
    }
    return at;
}
