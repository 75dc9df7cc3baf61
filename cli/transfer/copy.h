#ifndef CLI_TRANSFER_COPY_H
#define CLI_TRANSFER_COPY_H

#include "base/error.h"
#include "cli/transfer/import_history.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"

#include <stdint.h>

/* Copies the images of a plan into the cluster, several at once, each with all of its content and
 * attachments. */

struct copy_options {
    struct source *source;
    struct target *target;
    struct import_history *history; /* NULL: only images that the source has now may be replaced. */
    bool is_overwriting;            /* Also replace images that the source never had. */
    bool is_release; /* Prepare the images of promotion-only stages for release_finish(). */
};

struct copy_result {
    uint64_t n_copied; /* Tags and untagged images. */
    uint64_t n_blobs, bytes;
    bool is_dry_run; /* The target only pretended. */
};

/* Fills in the plan's images. before: the plan of the previous round, which loses its images; NULL:
 * none. Returns OK even if some images failed. An error stops everything, because further ones
 * would fail, too: the cluster is full, or one side does not answer. */
enum error copy_plan(const struct copy_options *options, struct plan *plan, struct plan *before,
                     struct copy_result *result, struct reason *why);

#endif
