#include "node/core/control/floor.h"

#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

enum error floor_check(struct worker *worker, struct reason *why)
{
    struct catalog_txn txn;
    enum error error;

    if (!worker->may_be_below_floor) {
        return OK;
    }
    catalog_read(worker->catalog, &txn);
    error = catalog_floor_check(&txn, why);
    catalog_read_end(&txn);
    if (error == OK) {
        worker->may_be_below_floor = false; /* The level never falls. */
    }
    return error;
}
