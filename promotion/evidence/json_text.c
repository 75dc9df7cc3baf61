#include "promotion/evidence/json_text.h"

size_t json_text_string_end(struct bytes text, size_t i)
{
    for (i++; i < text.size && text.data[i] != '"'; i++) {
        i += text.data[i] == '\\';
    }
    return i < text.size ? i + 1 : text.size;
}

size_t json_text_skip_space(struct bytes text, size_t i)
{
    while (i < text.size &&
           (text.data[i] == ' ' || (text.data[i] >= '\t' && text.data[i] <= '\r'))) {
        i++;
    }
    return i;
}

size_t json_text_value_of(struct bytes text, size_t i)
{
    i = json_text_skip_space(text, i);
    return i < text.size && text.data[i] == ':' ? json_text_skip_space(text, i + 1) : text.size;
}

size_t json_text_list_end(struct bytes text, size_t i)
{
    size_t depth = 0;

    while (i < text.size) {
        uint8_t c = text.data[i];

        if (c == '"') {
            i = json_text_string_end(text, i);
            continue;
        }
        depth += c == '[' || c == '{';
        if ((c == ']' || c == '}') && --depth == 0) {
            return i;
        }
        i++;
    }
    return text.size;
}
