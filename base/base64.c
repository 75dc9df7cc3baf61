#include "base/base64.h"

#include "base/bytes.h"
#include "base/error.h"

/* The value of each character plus one; 0: not base64. A table, because the processor cannot
 * predict comparisons of random text. */
static const uint8_t values[256] = {
    0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,
    0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  0,  63,
    0,  63, 0,  64, 53, 54, 55, 56, 57, 58, 59, 60, 61, 62, 0,  0,  0,  0,  0,  0,  0,  1,
    2,  3,  4,  5,  6,  7,  8,  9,  10, 11, 12, 13, 14, 15, 16, 17, 18, 19, 20, 21, 22, 23,
    24, 25, 26, 0,  0,  0,  0,  64, 0,  27, 28, 29, 30, 31, 32, 33, 34, 35, 36, 37, 38, 39,
    40, 41, 42, 43, 44, 45, 46, 47, 48, 49, 50, 51, 52, 0,  0,  0,  0,  0,
};

/* The six bits of a character, or -1. */
static int value_of(uint8_t c)
{
    return values[c] - 1;
}

/* Are all characters from one alphabet that the form allows? */
static bool is_one_alphabet(struct bytes text, enum base64_form form)
{
    bool has_standard = false, has_url = false;

    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];

        if (value_of(c) < 0) {
            return false;
        }
        has_standard |= c == '+' || c == '/';
        has_url |= c == '-' || c == '_';
    }
    return !(has_standard && has_url) && !(form == BASE64_URL && has_standard) &&
           !((form == BASE64_STANDARD || form == BASE64_LOOSE) && has_url);
}

/* Remove the padding; ERROR_INVALID if it does not match the form. */
static enum error strip(struct bytes *text, enum base64_form form)
{
    size_t padding = 0, most = form == BASE64_LOOSE ? text->size : 2;

    while (padding < most && padding < text->size &&
           text->data[text->size - 1 - padding] == (uint8_t)'=') {
        padding++;
    }
    if (padding > 0 && (form == BASE64_URL || (form != BASE64_LOOSE && text->size % 4 != 0))) {
        return ERROR_INVALID;
    }
    if (form == BASE64_STANDARD && text->size % 4 != 0) {
        return ERROR_INVALID;
    }
    text->size -= padding;
    return text->size % 4 == 1 ? ERROR_INVALID : OK;
}

enum error base64_decode(struct bytes text, enum base64_form form, struct buffer *out)
{
    uint32_t bits = 0;
    unsigned n_bits = 0;

    if (strip(&text, form) != OK || !is_one_alphabet(text, form)) {
        return ERROR_INVALID;
    }
    if (text.size / 4 * 3 > out->limit - out->size) {
        return ERROR_TOO_LARGE;
    }
    for (size_t i = 0; i < text.size; i++) {
        bits = (bits << 6 | (uint32_t)value_of(text.data[i])) & 0xffff;
        n_bits += 6;
        if (n_bits >= 8) {
            n_bits -= 8;
            buffer_append_byte(out, (uint8_t)(bits >> n_bits));
        }
    }
    if (form != BASE64_LOOSE && (bits & ((1U << n_bits) - 1)) != 0) {
        return ERROR_INVALID;
    }
    return buffer_status(out);
}

static void encode(struct bytes bytes, const char *digits, bool is_padded, struct buffer *out)
{
    size_t i, k;

    for (i = 0; i < bytes.size; i += 3) {
        size_t n = bytes.size - i < 3 ? bytes.size - i : 3;
        uint32_t group = (uint32_t)bytes.data[i] << 16;

        group |= n > 1 ? (uint32_t)bytes.data[i + 1] << 8 : 0;
        group |= n > 2 ? (uint32_t)bytes.data[i + 2] : 0;
        for (k = 0; k < (is_padded ? 4 : n + 1); k++) {
            buffer_append_byte(out, k <= n ? (uint8_t)digits[group >> (18 - 6 * k) & 63] : '=');
        }
    }
}

#define SHARED_DIGITS "ABCDEFGHIJKLMNOPQRSTUVWXYZabcdefghijklmnopqrstuvwxyz0123456789"

void base64_encode(struct bytes bytes, struct buffer *out)
{
    encode(bytes, SHARED_DIGITS "+/", true, out);
}

void base64_encode_url(struct bytes bytes, struct buffer *out)
{
    encode(bytes, SHARED_DIGITS "-_", false, out);
}
