#ifndef PROMOTION_EVALUATION_EVALUATE_H
#define PROMOTION_EVALUATION_EVALUATE_H

#include "promotion/gates/gates.h"
#include "promotion/policy/pipeline.h"

/* Determines whether a promotion is ready, and if not, why. The evaluation checks everything
 * that a commit depends on: the requester still has permission, the plan is current, each tag
 * points to the expected digest, every blob is on enough nodes, and the stage's gates pass. It
 * is deterministic and has no side effects. apply runs it before a commit, and any node can run
 * it to explain a promotion. */

struct catalog_txn;
struct promotion;

enum evaluation_result {
    EVALUATION_READY,
    EVALUATION_WAITING,  /* It waits for time to pass, or for copies of blobs. */
    EVALUATION_APPROVAL, /* It waits for approvals, and perhaps also for time to pass. */
    EVALUATION_BLOCKED,  /* A gate fails, so something has to change. */
    EVALUATION_CHANGED,  /* The plan changed and has to be made again. */
    EVALUATION_MOVED,    /* A tag or a release changed: this promotion can no longer commit. */
    EVALUATION_LAPSED, /* Its requester no longer has permission, so it is about to be cancelled. */
    EVALUATION_CLOSED, /* The promotion is not open. */
};

/* What a commit would do with the promotion's reservations of content
 * (promotion/evaluation/storage.h). */
enum reservation_change { RESERVATION_KEEP, RESERVATION_MAKE, RESERVATION_END };

constexpr int EVALUATION_GATES_MAX = GATES_MAX + 9;

struct evaluation {
    enum evaluation_result result;
    const char *code; /* The code of the first gate that does not pass, or "" if all pass. */
    struct gate_outcome gates[EVALUATION_GATES_MAX];
    size_t n_gates;
    /* A gate reads evidence, even if it only warns: promotion/evaluation/evidence_wanted.h. */
    bool asks_for_evidence;
    /* Such a gate stops the promotion, and an attachment may change that. */
    bool lacks_evidence;
    /* The leader has to act outside the log: call a webhook or merge attachments. */
    bool has_work;
    /* Only evaluate_stored() sets the remaining fields. */
    enum reservation_change reservation;
    bool is_fetching;    /* It waits for nothing but layers from the bucket. */
    bool awaits_bucket;  /* Its layers are reserved and being fetched, and no commit is due. */
    bool is_unconfirmed; /* It would be ready, but the last check of its files did not pass. */
    bool gives_way;      /* It would be ready, but another promotion goes first (commit_order.h). */
    bool has_new_items;  /* A rollback has followed other changes (releases/rollback_rest.h). */
};

/* Evaluate a promotion that was planned in this transaction. */
void evaluate_planned(struct catalog_txn *txn, const struct pipeline *pipeline,
                      const struct promotion *promotion, uint64_t now_ms, struct evaluation *out);
/* The same without the stage's gates, for a reader that only asks whether a request would stay
 * open. */
void evaluate_without_gates(struct catalog_txn *txn, const struct pipeline *pipeline,
                            const struct promotion *promotion, uint64_t now_ms,
                            struct evaluation *out);
/* Plan a stored promotion again and evaluate it. The caller has loaded it with promotion_load(); it
 * then holds the new plan. */
void evaluate_stored(struct catalog_txn *txn, struct promotion *promotion, uint64_t now_ms,
                     struct evaluation *out);
/* Like evaluate_stored(), but without regard to other promotions that are ready too. */
void evaluate_alone(struct catalog_txn *txn, struct promotion *promotion, uint64_t now_ms,
                    struct evaluation *out);
/* Returns true if a commit command would have an effect: commit the promotion, plan it again,
 * close it, or change its reservations. */
bool evaluation_is_due(const struct evaluation *evaluation);

#endif
