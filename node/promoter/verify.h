#ifndef NODE_PROMOTER_VERIFY_H
#define NODE_PROMOTER_VERIFY_H

#include "base/error.h"
#include "base/pool.h"
#include "node/core/control/control.h"
#include "promotion/evaluation/evidence_wanted.h"

/* Reads what gates depend on and apply cannot read, one task after the other, and proposes a record
 * of each: evidence (verify_evidence.c), excerpts of scan reports (verify_excerpt.c), and the forms
 * of layers (verify_layer.c).
 *
 * The next task does not wait for the record, so that several records share a sync of the log. Any
 * node may do this, even two at once: their records are equal. Evidence that cannot be read,
 * because no holder answers, or whose report cannot be stored, is left for later. All other
 * evidence is recorded, trusted or not, and not verified again. */

struct trust;
struct verify;
struct worker;

/* How often a request looks for tasks while it makes progress. Excerpts are known only after their
 * evidence, a round has at most EVIDENCE_TASKS_MAX tasks, and more evidence may keep arriving. */
constexpr unsigned VERIFY_ROUNDS_MAX = 64;

/* n_recorded: tasks whose record is now in the catalog, including this node's. */
typedef void (*verify_cb)(struct verify *verify, size_t n_recorded);

struct verify {
    void *data; /* The owner's. */
    /* Private. */
    struct worker *worker;
    struct evidence_wanted wanted;
    struct trust *trust;
    enum error status; /* From opening the keys. */
    struct reason why;
    size_t next, n_recorded;
    struct pool_work work;
    struct control_read read;
    uint64_t index;     /* The entry of the last record. */
    size_t n_proposing; /* Records that are proposed, but not yet applied. */
    bool is_idle;       /* No task is under way, so the end of a proposal continues. */
    bool is_canceled;
    verify_cb cb;
};

/* Takes over wanted with its memory; it has at least one task. The callback never runs inside the
 * call. */
void verify_start(struct worker *worker, struct verify *verify, struct evidence_wanted *wanted,
                  verify_cb cb);
/* Start no further task; the callback still runs. */
void verify_cancel(struct verify *verify);

/* --- between verify.c and the files that do its tasks ----------------------------------------- */

/* Do the task on the worker's loop. It is borrowed until its end. Each frees its memory, and then
 * calls exactly one of the functions below, possibly before it returns. */
void verify_evidence(struct verify *verify, const struct evidence_task *task);
void verify_excerpt(struct verify *verify, const struct evidence_task *task);
void verify_layer(struct verify *verify, const struct evidence_task *task);

/* Takes the command. */
void verify_task_propose(struct verify *verify, const struct buffer *command);
/* The task is left for a later run. */
void verify_task_fail(struct verify *verify, const char *why);
/* The task is not needed: its record exists already, or its evidence is gone. */
void verify_task_skip(struct verify *verify, bool is_recorded);

#endif
