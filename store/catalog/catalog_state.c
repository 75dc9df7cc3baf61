#include "store/catalog/catalog_state.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"

#include <stdio.h>

/* The table files of a catalog: references to them, and the state in the current one. */

struct table_file *catalog_hold_file(struct catalog *catalog)
{
    struct table_file *file;

    pthread_mutex_lock(&catalog->lock);
    file = catalog->current;
    file->references++;
    pthread_mutex_unlock(&catalog->lock);
    return file;
}

void catalog_drop_file(struct catalog *catalog, struct table_file *file)
{
    bool is_last;

    pthread_mutex_lock(&catalog->lock);
    CHECK(file->references > 0);
    is_last = --file->references == 0;
    pthread_mutex_unlock(&catalog->lock);
    if (is_last) {
        table_file_close(file);
    }
}

enum error catalog_new_file(struct catalog *catalog, struct table_file **out, struct reason *why)
{
    char name[64];

    snprintf(name, sizeof name, TABLE_FILE_PREFIX "%llu.mdb",
             (unsigned long long)catalog->n_files++);
    table_file_remove(catalog->directory, name);
    return table_file_open(catalog->directory, name, out, why);
}

void catalog_swap_file(struct catalog *catalog, struct table_file *file)
{
    struct table_file *old;

    pthread_mutex_lock(&catalog->lock);
    old = catalog->current;
    catalog->current = file;
    if (old != NULL) {
        old->is_obsolete = true;
    }
    pthread_mutex_unlock(&catalog->lock);
    if (old != NULL) {
        catalog_drop_file(catalog, old);
    }
}

void catalog_load_state(struct catalog *catalog)
{
    struct catalog_txn txn = {.catalog = catalog};
    struct local_record local;
    struct unpacker in;
    struct bytes value;

    table_file_begin(catalog->current, false, &txn);
    table_file_local(&txn, &local);
    __atomic_store_n(&catalog->applied_index, local.applied_index, __ATOMIC_RELEASE);
    catalog->state = (struct apply_state){};
    if (table_get(&txn, TABLE_META, STATE_KEY, &value) == OK) {
        unpack_start(&in, value);
        unpack_array_of(&in, 4);
        catalog->state.index = unpack_uint(&in);
        catalog->state.term = unpack_uint(&in);
        catalog->state.stamp_ms = unpack_uint(&in);
        catalog->state.next_sequence = unpack_uint(&in);
        if (unpack_end(&in) != OK) {
            fail_stop("the metadata database in %s is damaged: record \"state\"",
                      catalog->directory);
        }
    }
    table_file_abort(&txn);
}
