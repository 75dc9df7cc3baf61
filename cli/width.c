#include "cli/width.h"

#include <locale.h>
#include <stdint.h>
#include <uv.h>
#include <wchar.h>

static locale_t utf8; /* NULL: the system has none. */

static void open_locale(void)
{
    utf8 = newlocale(LC_CTYPE_MASK, "C.UTF-8", NULL);
}

/* The columns of the first character, and its size. What cannot be read takes one column. */
static size_t first_width(struct bytes text, size_t *size)
{
    static uv_once_t once = UV_ONCE_INIT;
    mbstate_t state = {};
    locale_t before;
    wchar_t character;
    int width = 1;

    *size = 1;
    if (text.data[0] < 0x80) {
        return 1;
    }
    while (*size < text.size && (text.data[*size] & 0xc0) == 0x80) {
        ++*size;
    }
    uv_once(&once, open_locale);
    before = uselocale(utf8);
    if (mbrtowc(&character, (const char *)text.data, *size, &state) == *size) {
        width = wcwidth(character);
    }
    uselocale(before);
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
