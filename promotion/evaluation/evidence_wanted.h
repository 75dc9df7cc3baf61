#ifndef PROMOTION_EVALUATION_EVIDENCE_WANTED_H
#define PROMOTION_EVALUATION_EVIDENCE_WANTED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/access/account_name.h"
#include "store/catalog/name.h"

#include <jansson.h>

/* Evidence that a node has to verify before the gates of a promotion can be decided: it is attached
 * to the promotion's images and has no finding yet. The same goes for scan reports of which a gate
 * needs an excerpt (promotion/gates/scan_judge.h). */

struct catalog_txn;
struct evaluation;
struct pipeline;
struct promotion;

constexpr int EVIDENCE_MEDIA_TYPE_MAX = 255;

struct evidence_task {
    char repository[NAME_MAX_SIZE + 1];
    struct digest subject, evidence;
    uint64_t subject_size;
    char subject_media_type[EVIDENCE_MEDIA_TYPE_MAX + 1];
    bool is_chart; /* The task is to read the subcharts of the subject, which is the evidence. */
    /* The task is to find the form of evidence, which is a layer (promotion/record/layer_forms.h).
     */
    bool is_layer;
    /* Not NULL: the task is an excerpt, and evidence is the blob of the report. */
    json_t *question;
    struct digest question_digest;
    /* Below LEVEL_12, the row of this scanner and the subject keeps the excerpt; else "". */
    char scanner[ACCOUNT_NAME_MAX + 1];
};

constexpr int EVIDENCE_TASKS_MAX = 256;

struct evidence_wanted {
    struct pipeline *pipeline; /* Its keys count; may be NULL if no evidence is wanted. */
    struct evidence_task *tasks;
    size_t n; /* At most EVIDENCE_TASKS_MAX: call again when those are done. */
};

/* Find the evidence for a planned and evaluated promotion; none if no gate reads evidence. The
 * unread layers of its attachments are always wanted. Always release the result. */
void evidence_wanted_find(struct catalog_txn *txn, const struct promotion *promotion,
                          const struct evaluation *evaluation, uint64_t now_ms,
                          struct evidence_wanted *out);
/* The same, but only those layers. */
void evidence_wanted_find_layers(struct catalog_txn *txn, const struct promotion *promotion,
                                 struct evidence_wanted *out);
/* The same, but only excerpts. */
void evidence_wanted_find_excerpts(struct catalog_txn *txn, const struct promotion *promotion,
                                   const struct evaluation *evaluation, uint64_t now_ms,
                                   struct evidence_wanted *out);
/* Add the excerpts for a promotion that was planned with this pipeline; out may be all zero. */
void evidence_wanted_add_excerpts(struct catalog_txn *txn, const struct pipeline *pipeline,
                                  const struct promotion *promotion, uint64_t now_ms,
                                  struct evidence_wanted *out);

/* The evidence of images in a stage is verified again this long before its finding expires. */
constexpr uint64_t EVIDENCE_RENEWAL_MS = 7 * 24 * 3600 * 1000;

/* Add the evidence of an image in a stage that has no finding under these keys, or whose finding
 * expires soon. out may be all zero. The caller sets out->pipeline, and releases the result.
 *
 * That reads all repositories that have the image, so a walk over all images would take quadratic
 * time. Such a walk passes the same JSON object as settled to all its calls, and others pass NULL.
 * It remembers the images that are in many repositories, and have nothing due there. */
void evidence_wanted_add_due(struct catalog_txn *txn, struct bytes repository,
                             const struct digest *image, const struct digest *trust,
                             uint64_t now_ms, json_t *settled, struct evidence_wanted *out);
void evidence_wanted_release(struct evidence_wanted *wanted);

#endif
