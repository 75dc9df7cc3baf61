#include "store/catalog/bundle_memory.h"

#include "base/assert.h"
#include "base/memory.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/table.h"

#include <stdlib.h>

struct bundle_memory {
    const struct bundle_memory_kind *kind;
    void *data;
    struct bundle_memory *next;
};

void *bundle_memory(struct catalog_txn *txn, const struct bundle_memory_kind *kind)
{
    struct bundle_memory **place = &txn->catalog->bundle_memory;

    /* Only the thread that writes may look at the bundle. */
    if (!txn->is_write || !txn->catalog->is_in_bundle) {
        return NULL;
    }
    while (*place != NULL && (*place)->kind != kind) {
        place = &(*place)->next;
    }
    if (*place == NULL) {
        *place = memory_alloc(sizeof **place);
        **place = (struct bundle_memory){.kind = kind, .data = memory_zero(kind->size)};
    }
    return (*place)->data;
}

void bundle_memory_begin(struct catalog_txn *txn)
{
    PRE(txn->is_write && !txn->catalog->is_in_bundle);
    txn->catalog->is_in_bundle = true;
}

void bundle_memory_end(struct catalog_txn *txn)
{
    struct catalog *catalog = txn->catalog;

    while (catalog->bundle_memory != NULL) {
        struct bundle_memory *memory = catalog->bundle_memory;

        catalog->bundle_memory = memory->next;
        memory->kind->release(memory->data);
        free(memory->data);
        free(memory);
    }
    catalog->is_in_bundle = false;
}
