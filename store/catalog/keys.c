#include "store/catalog/keys.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/table.h"

/* Keys of the catalog's tables, made of names and digests. */

struct table_key key_of_name(struct bytes name)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add(&key, name);
    return key;
}

struct table_key key_of_names(struct bytes first, struct bytes second)
{
    struct table_key key = key_of_name(first);

    table_key_add(&key, second);
    return key;
}

struct table_key key_of_digest(const struct digest *digest)
{
    struct table_key key;

    table_key_init(&key);
    table_key_add_digest(&key, digest);
    return key;
}

struct table_key key_of_name_digest(struct bytes name, const struct digest *digest)
{
    struct table_key key = key_of_name(name);

    table_key_add_digest(&key, digest);
    return key;
}

void key_last_digest(struct bytes key, size_t prefix_size, struct digest *out)
{
    enum error error = digest_unpack(bytes_slice(key, prefix_size + 1, key.size), out);

    if (error != OK) {
        fail_stop("the metadata database is damaged: a key does not end in a digest");
    }
}

uint64_t key_number(struct bytes key, size_t offset)
{
    struct bytes packed = bytes_slice(key, offset, sizeof(uint64_t));
    uint64_t number = 0;

    if (packed.size < sizeof number) {
        fail_stop("the metadata database is damaged: a key lacks its number");
    }
    for (size_t i = 0; i < packed.size; i++) {
        number = number << 8 | packed.data[i];
    }
    return number;
}

static struct bytes key_take(struct bytes *key, size_t size)
{
    struct bytes part = bytes_slice(*key, 0, size);

    *key = bytes_slice(*key, size + 1, key->size);
    return part;
}

struct bytes key_take_name(struct bytes *key)
{
    ptrdiff_t end = bytes_find(*key, '\0');

    if (end < 0) {
        fail_stop("the metadata database is damaged: a key lacks a part");
    }
    return key_take(key, (size_t)end);
}

void key_take_digest(struct bytes *key, struct digest *out)
{
    /* It may contain NULs; its first byte, the algorithm, gives its size. */
    size_t size = key->size > 0 && key->data[0] == DIGEST_SHA256 ? 33 : 65;

    if (digest_unpack(key_take(key, size), out) != OK) {
        fail_stop("the metadata database is damaged: a key lacks its digest");
    }
}

uint64_t key_take_number(struct bytes *key)
{
    return key_number(key_take(key, KEY_NUMBER_SIZE), 0);
}
