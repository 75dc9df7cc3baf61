#ifndef NODE_API_BACKUP_BACKUPS_H
#define NODE_API_BACKUP_BACKUPS_H

#include "node/core/route.h"

/* With ?inventory=true: the number of bytes before the inventory. */
#define STATE_SIZE_HEADER "X-Caisson-State-Size"

/* Routes for `caisson backup create`, for administrators. The state contains everything, including
 * hashes of passwords and keys.
 *
 *   PUT    /api/v1/backups/{backup}        {"for": "1h"}: begin or extend it; nothing is
 *                                          collected meanwhile; 204
 *   GET    /api/v1/backups/{backup}/state  the catalog (store/catalog/snapshot_stream.h);
 *                                          ?inventory=true: followed by its inventory
 *                                          (store/catalog/machine/inventory.h)
 *   GET    /api/v1/backups/{backup}/blobs/{digest}
 *                                          content of any repository
 *   DELETE /api/v1/backups/{backup}        end it; ?complete=true: it is complete;
 *                                          ?partial=true: it lacks only what is in the bucket;
 *                                          204 */
extern const struct route routes_backups[];

#endif
