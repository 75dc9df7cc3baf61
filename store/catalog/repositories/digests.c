#include "store/catalog/repositories/digests.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

#define PREFIX "sha256:"
constexpr unsigned DIGITS_MAX = 64;

/* The value of a hexadecimal digit; 16: not a digit. */
static unsigned value_of(uint8_t digit)
{
    if (digit >= '0' && digit <= '9') {
        return digit - (unsigned)'0';
    }
    return digit >= 'a' && digit <= 'f' ? digit - (unsigned)'a' + 10 : 16;
}

bool digits_read(struct bytes text, struct bytes *digits)
{
    size_t i;

    *digits = bytes_starts_with(text, BYTES_LITERAL(PREFIX))
                  ? bytes_slice(text, sizeof PREFIX - 1, text.size)
                  : text;
    for (i = 0; i < digits->size && value_of(digits->data[i]) < 16; i++) {
    }
    return i == digits->size && i >= DIGITS_MIN && i <= DIGITS_MAX;
}

struct digits_walk digits_walk(struct catalog_txn *txn, struct bytes digits)
{
    struct digest first = {.algorithm = DIGEST_SHA256, .size = DIGITS_MAX / 2};
    struct table_key from;

    for (size_t i = 0; i < digits.size; i++) {
        first.raw[i / 2] |= (uint8_t)(value_of(digits.data[i]) << (i % 2 == 0 ? 4 : 0));
    }
    from = key_of_digest(&first);
    /* The prefix is the algorithm and the whole bytes. */
    return (struct digits_walk){
        .cursor = table_cursor(txn, TABLE_MANIFESTS, table_key_view(&from), 1 + digits.size / 2),
        .digits = digits};
}

struct digits_walk digits_walk_after(struct catalog_txn *txn, const struct digest *after)
{
    struct table_key from = {.size = 0};

    if (after->algorithm != 0) {
        from = key_of_digest(after);
    }
    return (struct digits_walk){
        .cursor = table_cursor(txn, TABLE_MANIFESTS, table_key_view(&from), 0), .last = *after};
}

bool digits_walk_next(struct digits_walk *walk, struct digest *out)
{
    size_t n = walk->digits.size;

    while (table_cursor_next(&walk->cursor)) {
        key_take_digest(&walk->cursor.key, out);
        if (n % 2 == 1 && out->raw[n / 2] >> 4 != value_of(walk->digits.data[n - 1])) {
            return false;
        }
        if (!digest_equal(out, &walk->last)) {
            walk->last = *out;
            return true;
        }
    }
    return false;
}

void digits_walk_close(struct digits_walk *walk)
{
    table_cursor_close(&walk->cursor);
}
