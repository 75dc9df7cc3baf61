#include "node/content/memory_claim.h"

#include "base/assert.h"
#include "node/core/worker.h"

#include <malloc.h>

constexpr size_t GIVEN_BACK_MIN = 16 * 1024 * 1024;

static void granted_cb(struct background_job *job)
{
    struct memory_claim *claim = container_of(job, struct memory_claim, job);

    claim->is_held = true;
    claim->cb(claim->data);
}

void memory_claim_start(struct worker *worker, struct memory_claim *claim, uint64_t client,
                        size_t size, void (*cb)(void *data), void *data)
{
    bool is_taken;

    PRE(!claim->is_held);
    if (size <= BACKGROUND_SMALL_CLAIM) {
        cb(data);
        return;
    }
    *claim = (struct memory_claim){
        .job = {.client = client, .is_required = true, .done = granted_cb}, .cb = cb, .data = data};
    is_taken = background_claim(&worker->mailbox, &claim->job, size, 0);
    CHECK(is_taken);
}

void memory_claim_end(struct memory_claim *claim)
{
    if (claim->is_held) {
        claim->is_held = false;
        background_release(&claim->job);
    }
}

void memory_give_back(size_t needed)
{
    if (needed > GIVEN_BACK_MIN) {
        (void)malloc_trim(0);
    }
}
