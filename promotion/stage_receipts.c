#include "promotion/stage_receipts.h"

#include "base/bytes.h"
#include "base/error.h"
#include "promotion/record/promotion.h"
#include "store/catalog/keys.h"
#include "store/catalog/table.h"

bool stage_receipts_are_pending(struct catalog_txn *txn, struct bytes promotion)
{
    struct table_key key;
    struct bytes value;

    if (promotion.size != PROMOTION_ID_SIZE) {
        return false;
    }
    key = key_of_names(BYTES_LITERAL("p"), promotion);
    return table_get(txn, TABLE_STAGE_RECEIPTS, table_key_view(&key), &value) == OK;
}
