#ifndef STORE_CATALOG_KEYS_H
#define STORE_CATALOG_KEYS_H

#include "base/bytes.h"
#include "store/catalog/table.h"

struct digest;

/* Keys of the catalog's tables, made of names and digests. */
struct table_key key_of_name(struct bytes name);
struct table_key key_of_names(struct bytes first, struct bytes second);
struct table_key key_of_digest(const struct digest *digest);
struct table_key key_of_name_digest(struct bytes name, const struct digest *digest);
/* The packed digest at the end of a key, from table_key_add_digest(), after a first part of
 * prefix_size bytes. */
void key_last_digest(struct bytes key, size_t prefix_size, struct digest *out);
/* The number at offset in the key, as table_key_add_uint() put it there. */
uint64_t key_number(struct bytes key, size_t offset);
constexpr unsigned KEY_NUMBER_SIZE = 8; /* Its bytes. */

/* Decode the first part of *key, and drop it with its separator. The name must not be the last
 * part. */
struct bytes key_take_name(struct bytes *key);
void key_take_digest(struct bytes *key, struct digest *out);
uint64_t key_take_number(struct bytes *key);

#endif
