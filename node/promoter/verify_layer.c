/* Finds out whether the layer of an attachment is a text (promotion/record/layer_forms.h). */

#include "base/assert.h"
#include "base/memory.h"
#include "node/content/manifest_load.h"
#include "node/content/memory_claim.h"
#include "node/promoter/verify.h"
#include "promotion/evaluation/evidence_record.h"
#include "promotion/evidence/attached_layer.h"
#include "promotion/evidence/evidence.h"
#include "promotion/policy/pipeline.h"
#include "raft/consensus.h"
#include "store/catalog/command.h"

#include <stdlib.h>

/* It frees itself. */
struct layer_job {
    struct verify *verify;
    const struct evidence_task *task;
    struct memory_claim claim;
    struct manifest_load load;
};

static void loaded_cb(struct manifest_load *load, enum error error, struct bytes content)
{
    struct layer_job *job = container_of(load, struct layer_job, load);
    const struct evidence_task *task = job->task;
    struct verify *verify = job->verify;
    struct buffer command;
    struct command_id id;

    memory_claim_end(&job->claim);
    free(job);
    if (error != OK) {
        verify_task_fail(verify, error_text(error));
        return;
    }
    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_layer_form_record(&command, &id, BYTES_LITERAL("caisson"),
                              bytes_of_string(verify->wanted.pipeline->name), &task->evidence,
                              attached_layer_is_text(content));
    verify_task_propose(verify, &command);
}

static void granted_cb(void *data)
{
    struct layer_job *job = data;

    blob_load_start(job->verify->worker, &job->load, bytes_of_string(job->task->repository),
                    &job->task->evidence, EVIDENCE_BLOB_MAX, loaded_cb);
}

void verify_layer(struct verify *verify, const struct evidence_task *task)
{
    struct layer_job *job = memory_zero(sizeof *job);

    job->verify = verify;
    job->task = task;
    memory_claim_start(verify->worker, &job->claim, BACKGROUND_NODE, (size_t)task->subject_size,
                       granted_cb, job);
}
