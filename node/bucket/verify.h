#ifndef NODE_BUCKET_VERIFY_H
#define NODE_BUCKET_VERIFY_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/bucket/survey.h"

#include <stdint.h>

/* The leader's runs over the whole bucket, one at a time: `bucket verify`, `prune` and `take-over`,
 * and a verify each week. They live in the memory of the node that began them. */

struct bucket;
struct bucket_record;
struct verifier;

constexpr int VERIFY_ID_SIZE = 17;

enum verify_step { VERIFY_CHECKING, VERIFY_WAITING, VERIFY_OVER };

struct verify_report {
    char id[VERIFY_ID_SIZE];
    enum verify_step step;
    uint64_t started_ms, finished_ms;
    struct reason why; /* It ended early; "": it did not. */
    struct survey_result result;
};

struct verify_order {
    struct survey_options options;
    const struct bucket_record *place; /* Copied. */
    bool takes_over;
    struct bytes actor; /* Who ordered a take-over or a prune, for the audit trail. */
};

/* --- from any thread --- */

/* The run begins on the home worker. ERROR_BUSY: another is under way. */
enum error bucket_verify_start(struct bucket *bucket, const struct verify_order *order,
                               struct verify_report *out, struct reason *why);
/* Get the report on the newest run, at most a second old. False: this node has had no run. */
bool bucket_verify_report(struct bucket *bucket, struct verify_report *out);
/* The keys that the last complete run of this node found unknown or foreign. */
uint64_t bucket_unknown_objects(struct bucket *bucket);

/* --- for bucket.c --- */

struct verifier *verifier_open(struct bucket *bucket);
void verifier_tick(struct verifier *verifier);
void verifier_close(struct verifier *verifier, void (*closed_cb)(void *data), void *data);
void verifier_release(struct verifier *verifier);

#endif
