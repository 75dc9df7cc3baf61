#ifndef CLI_TRANSFER_EXPORT_PLAN_H
#define CLI_TRANSFER_EXPORT_PLAN_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/error.h"
#include "cli/transfer/export_choice.h"

#include <jansson.h>
#include <stddef.h>
#include <stdint.h>

/* The content of an export: the requested images with their platforms, and everything attached to
 * them, by the referrers API or by tags such as sha256-<hex>.sig. */

struct remote_names;
struct source;

/* All borrowed for the life of the plan. */
struct export_request {
    struct source *source;
    char *const *arguments; /* As for export_choices_read(). */
    size_t n;
    const struct remote_names *platforms; /* Empty: all. */
    const struct digest_set *elsewhere;   /* Digests that the other side has. */
};

struct export_item {
    struct digest digest;
    uint64_t size;
    const char *repository; /* Owned by the plan. */
    bool is_manifest;
    bool is_external; /* A layer that the registry may lack. */
    bool is_written;  /* By an earlier attempt. For the caller. */
};

struct export_plan {
    struct export_request request;
    struct export_choices choices;
    struct export_item *items; /* In the order of copying. */
    size_t n, capacity;
    uint64_t bytes;           /* The size of all items. */
    struct digest_set wanted; /* The items' digests. */
    struct digest_set without;
    struct buffer left_out; /* Digests omitted because they are in `elsewhere`, one a line. */
    size_t n_left_out;
    json_t *index;   /* The list "manifests" of index.json. */
    json_t *images;  /* The list for the cluster to sign: [{"repository", "tag", "digest"}]. */
    json_t *skipped; /* Sentences about what was passed over, or asked for in vain. */
};

/* ERROR_NOT_FOUND: one of the arguments chooses nothing. Call export_plan_release() in any case. */
enum error export_plan_make(const struct export_request *request, struct export_plan *out,
                            struct reason *why);
void export_plan_release(struct export_plan *plan);

#endif
