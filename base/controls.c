#include "base/controls.h"

#include "base/bytes.h"

#include <string.h>
#include <unistr.h>

/* The log's commands depend on this list, so it must not follow a library's version of Unicode. */
static bool is_control(unsigned code)
{
    static const unsigned ranges[][2] = {
        {0x0000, 0x001f}, /* C0 */
        {0x007f, 0x009f}, /* DEL, C1 */
        {0x061c, 0x061c}, /* The Arabic letter mark */
        {0x200e, 0x200f}, /* Marks of direction */
        {0x2028, 0x202e}, /* Separators of lines and paragraphs; embeddings, overrides */
        {0x2066, 0x206f}, /* Isolates; mirroring and shaping */
        {0xfeff, 0xfeff}, /* The byte-order mark */
        {0xfffe, 0xffff}, /* No characters */
    };

    for (size_t i = 0; i < sizeof ranges / sizeof ranges[0]; i++) {
        if (code >= ranges[i][0] && code <= ranges[i][1]) {
            return true;
        }
    }
    return false;
}

struct control control_find(struct bytes text)
{
    size_t at = 0;

    while (at < text.size) {
        ucs4_t code;
        int size;

        if (text.data[at] >= ' ' && text.data[at] <= '~') {
            at++;
            continue;
        }
        size = u8_mbtoucr(&code, text.data + at, text.size - at);
        if (size < 0) {
            return (struct control){at, 1, CONTROL_NOT_UTF8};
        }
        if (is_control(code)) {
            return (struct control){at, (size_t)size, code};
        }
        at += (size_t)size;
    }
    return (struct control){text.size, 0, 0};
}

void controls_hide(char *text)
{
    struct bytes rest = bytes_of_string(text);

    while (rest.size > 0) {
        struct control control = control_find(rest);

        memmove(text, rest.data, control.at);
        text += control.at;
        if (control.size > 0) {
            *text++ = '?';
        }
        rest = bytes_slice(rest, control.at + control.size, rest.size);
    }
    *text = '\0';
}

void controls_escape(struct buffer *out, struct bytes text)
{
    while (text.size > 0) {
        struct control control = control_find(text);

        buffer_append(out, bytes_slice(text, 0, control.at));
        if (control.size > 0) {
            buffer_print(out, "\\u%04x", control.code);
        }
        text = bytes_slice(text, control.at + control.size, text.size);
    }
}
