/* TABLE_REPOSITORIES: name -> [created_ms(, entered_ms(, dated_ms(, promoted_ms)))] */

#include "store/catalog/content/repository_record.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"

enum error catalog_repository(struct catalog_txn *txn, struct bytes repository,
                              struct repository_record *out)
{
    struct unpacker in;
    struct bytes value;
    size_t n;

    if (repository.size == 0 || table_get(txn, TABLE_REPOSITORIES, repository, &value) != OK) {
        return ERROR_REPOSITORY_UNKNOWN;
    }
    unpack_start(&in, value);
    n = unpack_array(&in);
    out->created_ms = unpack_uint(&in);
    out->entered_ms = n > 1 ? unpack_uint(&in) : 0;
    out->dated_ms = n > 2 ? unpack_uint(&in) : 0;
    out->promoted_ms = n > 3 ? unpack_uint(&in) : 0;
    record_check(&in, TABLE_REPOSITORIES);
    return OK;
}

uint64_t catalog_in_stage_since(struct catalog_txn *txn, struct bytes repository, uint64_t since_ms)
{
    struct repository_record record;

    return catalog_repository(txn, repository, &record) == OK && record.entered_ms > since_ms
               ? record.entered_ms
               : since_ms;
}

void repository_store(struct catalog_txn *txn, struct bytes repository,
                      const struct repository_record *record)
{
    size_t n = record->promoted_ms > 0  ? 4
               : record->dated_ms > 0   ? 3
               : record->entered_ms > 0 ? 2
                                        : 1;
    struct buffer value;

    buffer_init(&value, 40);
    pack_array(&value, n);
    pack_uint(&value, record->created_ms);
    if (n > 1) {
        pack_uint(&value, record->entered_ms);
    }
    if (n > 2) {
        pack_uint(&value, record->dated_ms);
    }
    if (n > 3) {
        pack_uint(&value, record->promoted_ms);
    }
    table_put(txn, TABLE_REPOSITORIES, repository, buffer_view(&value));
    buffer_release(&value);
}

void repository_enter(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct repository_record record;
    enum error error = catalog_repository(txn, repository, &record);

    CHECK(error == OK);
    if (!replays_below(txn, LEVEL_7)) {
        record.entered_ms = time_ms;
        repository_store(txn, repository, &record);
    }
}

void repository_note_date(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct repository_record record;
    enum error error = catalog_repository(txn, repository, &record);

    CHECK(error == OK);
    record.dated_ms = time_ms;
    repository_store(txn, repository, &record);
}

void repository_note_promotion(struct catalog_txn *txn, struct bytes repository, uint64_t time_ms)
{
    struct repository_record record;

    if (catalog_repository(txn, repository, &record) == OK && record.promoted_ms == 0) {
        record.promoted_ms = time_ms;
        repository_store(txn, repository, &record);
    }
}
