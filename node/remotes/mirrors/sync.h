#ifndef NODE_REMOTES_MIRRORS_SYNC_H
#define NODE_REMOTES_MIRRORS_SYNC_H

#include "base/bytes.h"
#include "base/list.h"
#include "store/catalog/mirrors/mirrored.h"
#include "store/catalog/mirrors/mirrors.h"
#include "store/catalog/remotes/mirror_settings.h"

#include <stdint.h>

/* One sync of one repository of a mirror: list the tags, get the digests of their images,
 * and fetch missing images with all attachments. It ends with a log entry about the mirror's
 * progress. If it is cut short, the fetched content stays, so that the next one, here or on another
 * member, only has to do the rest.
 *
 * Runs on the home worker (node/remotes/remotes.h). */

struct sync;
struct worker;

struct sync_plan {
    char mirror[MIRROR_NAME_MAX + 1];
    char repository[NAME_MAX_SIZE + 1]; /* Or MIRROR_LIST. */
    uint64_t revision;                  /* Revision of the mirror's settings. */
    uint64_t now_ms;                    /* In log time. */
    uint64_t pulls;                     /* Limit on its pulls; UINT64_MAX: none. */
    bool is_whole;                      /* Also check present images for new attachments. */
};

/* The sync is freed after it. */
typedef void (*sync_cb)(struct sync *sync, void *data);

/* NULL if the mirror or its remote has changed or is gone. Otherwise the callback runs later, never
 * inside the call. */
struct sync *sync_start(struct worker *worker, const struct sync_plan *plan, sync_cb cb,
                        void *data);
/* End it soon, without an entry. The callback may run inside the call. */
void sync_cancel(struct sync *sync);
const struct sync_plan *sync_plan_of(const struct sync *sync);
struct bytes sync_remote(const struct sync *sync); /* Valid as long as the sync. */
/* For the owner's list. */
struct list *sync_link(struct sync *sync);
struct sync *sync_of_link(struct list *link);

#endif
