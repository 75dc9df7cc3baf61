#include "node/promoter/verify.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/log.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "promotion/evidence/trust.h"
#include "promotion/evidence/trust_verify.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "raft/consensus.h"
#include "store/catalog/command.h"

#include <stdlib.h>

/*   open the keys --> do a task --> propose --> all are applied at this node --> callback
 *                         ^            |
 *                         +------------+
 *
 * Keys that cannot be opened or have changed, and verify_cancel(), skip all further tasks. The
 * caller's struct verify owns wanted and the keys until the callback. */

constexpr int PROPOSING_MAX = 16;

/* The proposal of a task's result; it frees itself. */
struct record {
    struct control_propose propose;
    struct verify *verify;
    const struct evidence_task *task;
};

static const struct evidence_task *task_of(const struct verify *verify)
{
    PRE(verify->next < verify->wanted.n);
    return &verify->wanted.tasks[verify->next];
}

static void log_failure(const struct evidence_task *task, const char *text)
{
    char digest[DIGEST_TEXT_MAX];

    digest_format(&task->evidence, digest);
    if (task->question != NULL) {
        LOG_WARN("the scan report %s was not read, and will be retried later: %s", digest, text);
    } else {
        LOG_WARN("evidence %s in %s was not verified, and will be retried later: %s", digest,
                 task->repository, text);
    }
}

static void applied_cb(struct control_read *read, enum error)
{
    struct verify *verify = container_of(read, struct verify, read);

    verify->cb(verify, verify->n_recorded);
}

/* A follower gets its results from the leader. If it went on before it has applied them, its caller
 * would find the same tasks again. */
static void finish(struct verify *verify)
{
    trust_free(verify->trust);
    verify->trust = NULL;
    evidence_wanted_release(&verify->wanted);
    if (verify->index > 0 && !verify->is_canceled) {
        control_wait_applied(verify->worker, &verify->read, verify->index, applied_cb);
    } else {
        verify->cb(verify, verify->n_recorded);
    }
}

static void next_task(struct verify *verify)
{
    const struct evidence_task *task;

    verify->is_idle = verify->is_canceled || verify->next == verify->wanted.n ||
                      verify->n_proposing == PROPOSING_MAX;
    if (verify->is_idle) {
        if (verify->n_proposing == 0) {
            finish(verify);
        }
        return;
    }
    task = task_of(verify);
    if (task->question != NULL) {
        verify_excerpt(verify, task);
    } else if (task->is_layer) {
        verify_layer(verify, task);
    } else {
        verify_evidence(verify, task);
    }
}

/* --- the ends of a task ----------------------------------------------------------------------- */

void verify_task_skip(struct verify *verify, bool is_recorded)
{
    verify->n_recorded += is_recorded;
    verify->next++;
    next_task(verify);
}

void verify_task_fail(struct verify *verify, const char *why)
{
    log_failure(task_of(verify), why);
    verify_task_skip(verify, false);
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct record *record = container_of(request, struct record, propose);
    struct verify *verify = record->verify;

    if (error == OK && result->error == OK) {
        verify->n_recorded++;
        verify->index = result->index > verify->index ? result->index : verify->index;
    } else if (error == OK && result->error == ERROR_CONFLICT) {
        /* The keys or a scan result have changed, so further records may be refused, too. The
         * caller searches again. */
        verify->is_canceled = true;
    } else {
        log_failure(record->task, error == OK ? result->why.text : error_text(error));
    }
    free(record);
    verify->n_proposing--;
    if (verify->is_idle) {
        next_task(verify);
    }
}

void verify_task_propose(struct verify *verify, const struct buffer *command)
{
    struct record *record = memory_zero(sizeof *record);

    record->verify = verify;
    record->task = task_of(verify);
    record->propose.bytes = *command;
    verify->n_proposing++;
    control_propose(verify->worker, &record->propose, proposed_cb);
    verify_task_skip(verify, false);
}

/* --- the start -------------------------------------------------------------------------------- */

/* Runs in libuv's pool, since reading keys takes a while. */
static void open_work(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);
    const struct pipeline *pipeline = verify->wanted.pipeline;

    if (pipeline != NULL) { /* Excerpts need no keys. */
        verify->status = trust_open(pipeline->trust,
                                    finding_trust_number(&pipeline->trust_revision), &verify->trust,
                                    &verify->why);
    }
}

static void opened_cb(struct pool_work *work)
{
    struct verify *verify = container_of(work, struct verify, work);

    if (verify->status != OK) {
        /* Documents are checked before they are stored, so this one must be from a newer
         * version. */
        LOG_ERROR("pipeline %s: evidence cannot be verified: %s", verify->wanted.pipeline->name,
                  verify->why.text);
        verify->trust = NULL;
        verify->is_canceled = true;
    }
    next_task(verify);
}

void verify_start(struct worker *worker, struct verify *verify, struct evidence_wanted *wanted,
                  verify_cb cb)
{
    PRE(wanted->n > 0);
    *verify = (struct verify){.data = verify->data, .worker = worker, .wanted = *wanted, .cb = cb};
    *wanted = (struct evidence_wanted){};
    pool_start(&worker->loop, &verify->work, open_work, opened_cb);
}

void verify_cancel(struct verify *verify)
{
    verify->is_canceled = true;
}
