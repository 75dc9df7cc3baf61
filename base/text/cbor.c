#include "base/text/cbor.h"

#include "base/bytes.h"

constexpr int ITEMS_MAX = 10000; /* The most items to skip. */

static struct cbor_item bad(struct cbor_reader *in)
{
    in->is_bad = true;
    in->rest = BYTES_NONE;
    return (struct cbor_item){.type = CBOR_OTHER};
}

/* Read the argument of a head: the low five bits of the first byte, or the 1, 2, 4 or 8 bytes after
 * it. */
static bool read_value(struct cbor_reader *in, unsigned low, uint64_t *value)
{
    size_t size = low < 24 ? 0 : (size_t)1 << (low - 24);

    if (low > 27 || in->rest.size < size) {
        return false;
    }
    *value = size == 0 ? low : 0;
    for (size_t i = 0; i < size; i++) {
        *value = *value << 8 | in->rest.data[i];
    }
    in->rest = bytes_slice(in->rest, size, in->rest.size);
    return true;
}

static bool is_shortest(unsigned low, uint64_t value)
{
    return low < 24 || (low == 24 ? value >= 24 : value >> (4U << (low - 24)) != 0);
}

struct cbor_item cbor_next(struct cbor_reader *in)
{
    struct cbor_item item = {.type = CBOR_OTHER};
    unsigned head;

    if (in->rest.size == 0) {
        return bad(in);
    }
    head = in->rest.data[0];
    in->rest = bytes_slice(in->rest, 1, in->rest.size);
    item.type = head >> 5;
    if (!read_value(in, head & 31, &item.value) ||
        (item.type != CBOR_OTHER && !is_shortest(head & 31, item.value))) {
        return bad(in);
    }
    if (item.type == CBOR_BYTES || item.type == CBOR_TEXT) {
        if (item.value > in->rest.size) {
            return bad(in);
        }
        item.data = bytes_slice(in->rest, 0, (size_t)item.value);
        in->rest = bytes_slice(in->rest, (size_t)item.value, in->rest.size);
    }
    return item;
}

struct cbor_item cbor_expect(struct cbor_reader *in, enum cbor_type type)
{
    struct cbor_item item = cbor_next(in);

    return item.type == type ? item : bad(in);
}

/* The number of items directly inside this one. */
static uint64_t count_inner(const struct cbor_item *item)
{
    switch (item->type) {
    case CBOR_ARRAY:
        return item->value;
    case CBOR_MAP:
        return item->value > ITEMS_MAX ? item->value : 2 * item->value;
    default:
        return item->type == CBOR_TAG;
    }
}

/* Counts the remaining items instead of recursing, so depth costs nothing. */
void cbor_skip(struct cbor_reader *in)
{
    uint64_t left = 1;

    for (size_t n = 0; left > 0 && !in->is_bad; n++) {
        struct cbor_item item = cbor_next(in);

        if (n == ITEMS_MAX || count_inner(&item) > ITEMS_MAX) {
            bad(in);
        }
        left += count_inner(&item) - 1;
    }
}

bool cbor_is_done(const struct cbor_reader *in)
{
    return !in->is_bad && in->rest.size == 0;
}

void cbor_append_head(struct buffer *out, enum cbor_type type, uint64_t value)
{
    unsigned low = value < 24 ? (unsigned)value : 24;
    size_t size = 0;

    if (value >= 24) {
        size = value > UINT32_MAX ? 8 : value > UINT16_MAX ? 4 : value > UINT8_MAX ? 2 : 1;
        low = size == 8 ? 27 : size == 4 ? 26 : size == 2 ? 25 : 24;
    }
    buffer_append_byte(out, (uint8_t)((unsigned)type << 5 | low));
    while (size > 0) {
        buffer_append_byte(out, (uint8_t)(value >> (8 * --size)));
    }
}
