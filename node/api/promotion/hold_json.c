#include "node/api/promotion/hold_json.h"

#include "base/json.h"
#include "promotion/record/hold_records.h"
#include "promotion/views/view.h"
#include "store/catalog/stamps.h"

json_t *hold_json(struct catalog_txn *txn, const struct hold *hold, uint64_t now_ms)
{
    json_t *object = view_hold(txn, hold);

    if (hold->from_ms > stamp_time(txn, hold->time_ms)) {
        json_object_set_new(object, "since", json_of_time(hold->from_ms));
    }
    if (hold_is_scheduled(hold, now_ms)) {
        json_object_set_new(object, "scheduled", json_true());
    }
    return object;
}
