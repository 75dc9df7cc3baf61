#include "base/hex.h"

#include "base/bytes.h"

void hex_format(struct bytes bytes, char *text)
{
    static const char digits[] = "0123456789abcdef";
    size_t i;

    for (i = 0; i < bytes.size; i++) {
        text[2 * i] = digits[bytes.data[i] >> 4];
        text[2 * i + 1] = digits[bytes.data[i] & 15];
    }
    text[2 * i] = '\0';
}

/* -1: it is no digit. A test for each kind of digit would be mispredicted for half of a hash. */
static int value_of(uint8_t digit)
{
    static const uint8_t successors[UINT8_MAX + 1] = {['0'] = 1,  2,  3,  4,  5,  6, 7, 8, 9, 10,
                                                      ['a'] = 11, 12, 13, 14, 15, 16};

    return successors[digit] - 1;
}

bool hex_parse(struct bytes text, uint8_t *out, size_t size)
{
    if (text.size != 2 * size) {
        return false;
    }
    for (size_t i = 0; i < size; i++) {
        int high = value_of(text.data[2 * i]), low = value_of(text.data[2 * i + 1]);

        if (high < 0 || low < 0) {
            return false;
        }
        out[i] = (uint8_t)(high << 4 | low);
    }
    return true;
}

bool hex_parse_u64(struct bytes text, uint64_t *out)
{
    uint8_t wide[8];

    if (!hex_parse(text, wide, sizeof wide)) {
        return false;
    }
    *out = 0;
    for (size_t i = 0; i < sizeof wide; i++) {
        *out = *out << 8 | wide[i];
    }
    return true;
}
