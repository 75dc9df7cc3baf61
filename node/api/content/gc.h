#ifndef NODE_API_CONTENT_GC_H
#define NODE_API_CONTENT_GC_H

#include "base/error.h"
#include "node/core/route.h"
#include "store/catalog/history_lifetimes.h"

#include <jansson.h>
#include <stdint.h>

struct api_call;
struct catalog_txn;
struct untagged_setting;
struct worker;

/* Garbage collection under /api/v1, for administrators (store/catalog/content/collection.h,
 * store/catalog/untagged_lifetime.h):
 *
 *   GET    /api/v1/gc               settings, the last collection, content that is due
 *   POST   /api/v1/gc               collect now
 *   GET    /api/v1/gc/preview       the content it would remove, and what waits; with ?untagged=
 *                                   and &repositories=, as if that setting were made ("unset":
 *                                   removed)
 *   GET    /api/v1/gc/why/{digest}  why content is kept, and until when
 *   PUT    /api/v1/gc/settings      {"lease"}, {"untagged", "repositories"}; less than 10 minutes
 *                                   needs "force": true. Or any of {"audit", "tag_history",
 *                                   "promotions"}
 *   DELETE /api/v1/gc/settings      ?repositories=
 *
 * and leases on running images, for users who may push to the repository or approve there:
 *
 *   GET    /api/v1/leases           ?repository=
 *   PUT    /api/v1/leases           {"repository", "digest", "holder", "for"}
 *   DELETE /api/v1/leases           ?repository=&digest=&holder= */
extern const struct route routes_gc[];
extern const struct route routes_leases[];

struct gc_preview_options {
    size_t rows_max;   /* The most items of all kinds. */
    size_t images_max; /* The most untagged images that are named. */
    size_t work_max;   /* The most untagged manifests and references that are examined. */
    const struct untagged_setting *draft; /* NULL: only the stored settings apply. */
    bool ignores_limit;                   /* As in struct deletion. */
};
/* The content that a collection would remove now, and what waits. The caller owns it. */
json_t *gc_preview_json(struct worker *worker, struct catalog_txn *txn,
                        const struct gc_preview_options *options);

/* A sentence that says how much `gc run --now` would free, for the answer 507. It belongs to the
 * thread, until its next call. Most calls read nothing from the catalog. */
const char *gc_advice(struct worker *worker);

/* Why unused content is not collected yet. */
enum gc_wait_reason {
    GC_WAIT_DELETED,  /* The undo period of a deletion. gc.release ends it. */
    GC_WAIT_UNDO,     /* The undo period of a rule or an expiry. gc.release ends it. */
    GC_WAIT_PUSH,     /* A grace period on which a push may rely. */
    GC_WAIT_PULL,     /* An untagged image was pulled recently. */
    GC_WAIT_UNTAGGED, /* The time limit for untagged images. */
    GC_WAIT_RESTORED, /* The wait after a restore. */
    GC_WAIT_BACKUP,   /* It is due, but a backup is running. */
    GC_WAIT_REASONS
};
struct gc_wait {
    uint64_t bytes;
    uint64_t until_ms; /* The time of day at which the last of it is due; UINT64_MAX: never. */
};
void gc_wait_add(struct gc_wait *wait, uint64_t bytes, uint64_t until_ms);

/* The preview's member "untagged", at the time of day now_ms. The caller owns it. Adds the images
 * that wait to waits. */
json_t *gc_untagged_json(struct catalog_txn *txn, uint64_t now_ms,
                         const struct gc_preview_options *options,
                         struct gc_wait waits[GC_WAIT_REASONS]);
/* The step of GET /api/v1/gc/why/{digest}. */
enum error gc_why_get(struct api_call *call);

/* --- gc_settings.c ---------------------------------------------------------------------------- */

#define GC_FOREVER "forever" /* In place of a duration. */

enum error gc_settings_put(struct api_call *call);
enum error gc_untagged_delete(struct api_call *call);
/* {"audit": "365d", "tag_history": "forever", ...}; the caller owns it. */
json_t *gc_history_json(struct history_lifetimes lifetimes);
extern const struct setting_handler gc_grace_handler;
extern const struct setting_handler gc_untagged_handler;
extern const struct setting_handler gc_history_handler;

#endif
