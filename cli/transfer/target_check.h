#ifndef CLI_TRANSFER_TARGET_CHECK_H
#define CLI_TRANSFER_TARGET_CHECK_H

#include "base/error.h"
#include "base/text/duration.h"

#include <jansson.h>

/* Asks the cluster whether it would take images, before any is sent. Thread-safe. */

struct target;

/* All members are borrowed. */
struct target_question {
    const char *repository;
    bool as_release;
    json_t *tags;    /* {tag: digest, ...}, or NULL. */
    json_t *digests; /* Other manifests and blobs, or NULL. */
};

struct target_verdict {
    bool is_release; /* The images cannot be pushed, but enter a stage (cli/transfer/release.h). */
    bool needs_release; /* They could, but as_release was not set. */
    bool needs_vote, allows_sparse;
    char untagged_limit[DURATION_TEXT_MAX]; /* "": untagged images are kept forever. */
    struct reason refusal;                  /* "": it would take them. */
};

/* OK also for a refusal. Otherwise the errors of endpoint_ask() and endpoint_refused(). */
enum error target_check(struct target *target, const struct target_question *question,
                        struct target_verdict *out, struct reason *why);
/* The same, but a refusal is ERROR_DENIED. */
enum error target_check_passes(struct target *target, const struct target_question *question,
                               struct reason *why);

#endif
