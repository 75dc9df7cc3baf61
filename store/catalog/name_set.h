#ifndef STORE_CATALOG_NAME_SET_H
#define STORE_CATALOG_NAME_SET_H

#include "base/bytes.h"
#include "store/catalog/table.h"

constexpr int NAMES_NEAR = 16;

/* A list of distinct names in the order they were added. Borrowed from the catalog. */
struct names {
    struct bytes near[NAMES_NEAR];
    struct bytes *more; /* NULL: all are near. */
    size_t n, capacity;
};

struct bytes names_at(const struct names *names, size_t i);
/* Add the name unless it is in the list. */
void names_add(struct names *names, struct bytes name);
/* Add a name that is certainly not in the list, without comparing. */
void names_append(struct names *names, struct bytes name);
/* Add the texts of a packed list from a record of the table, each once in it and at most max bytes
 * long. */
void names_add_list(struct names *names, struct bytes list, size_t max, enum table table);

#endif
