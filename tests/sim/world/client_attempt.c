/* An operation's way to a host and back, as often as it takes. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "promotion/lifecycle/commands.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/table.h"
#include "tests/sim/world/client_private.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/world.h"

#include <raft.h>
#include <stdlib.h>

constexpr unsigned PROPOSE_MS = 3000;
constexpr unsigned ANSWER_US = 3500000;
constexpr unsigned AGAIN_US = 60000;
constexpr unsigned ATTEMPTS_MAX = 4;

/* An operation at a host. Freed when it is answered; of a process that died, never. */
struct attempt {
    struct operation *operation;
    struct host *host;
    uint64_t life;
    struct proposal proposal;
    struct read_index read;
};

static void again(void *data, uint64_t ticket)
{
    struct operation *operation = data;

    if (operation->outcome == OUTCOME_OPEN && operation->ticket == ticket) {
        operation_send(operation);
    }
}

/* No answer, or one that says nothing about the outcome. */
static void try_again(struct operation *operation, uint64_t wait_us)
{
    operation->ticket++;
    if (operation->kind != OPERATION_ADMIN && !world_current()->is_calm &&
        operation->attempts >= ATTEMPTS_MAX) {
        operation_end(operation, OUTCOME_UNKNOWN, ERROR_UNAVAILABLE);
        return;
    }
    if (world_current()->bug == BUG_COMMAND_ID_IGNORED && operation->command.size > 0 &&
        operation->kind != OPERATION_APPROVE) {
        buffer_release(&operation->command);
        command_id_make(&operation->id);
    }
    engine_at(engine_now() + wait_us, again, operation, operation->ticket);
}

static void no_answer(void *data, uint64_t ticket)
{
    struct operation *operation = data;

    if (operation->outcome == OUTCOME_OPEN && operation->ticket == ticket) {
        try_again(operation, AGAIN_US);
    }
}

/* --- an answer ------------------------------------------------------------------------------- */

struct answer {
    struct operation *operation;
    enum error status; /* Not OK: nothing is known. */
    enum error error;
    uint64_t seen;
};

static void take_answer(void *data, uint64_t word)
{
    struct answer *answer = data;
    struct operation *operation = answer->operation;

    (void)word;
    if (operation->outcome == OUTCOME_OPEN) {
        if (answer->status == OK) {
            operation->seen = answer->seen;
            if (operation->kind == OPERATION_GET) {
                clients_of()->last_seen[operation->tag] = answer->seen;
            }
            operation_end(operation, OUTCOME_DONE, answer->error);
        } else {
            try_again(operation, AGAIN_US);
        }
    }
    free(answer);
}

static void give_answer(struct operation *operation, enum error status, enum error error,
                        uint64_t seen)
{
    struct answer *answer = memory_zero(sizeof *answer);

    *answer = (struct answer){operation, status, error, seen};
    engine_at(engine_now() + draw(50, 1500), take_answer, answer, 0);
}

/* Promotions answer with a status of their own. */
static enum error error_of(const struct operation *operation, const struct command_result *result)
{
    struct promotion_result promotion;

    if (result->error == OK &&
        (operation->kind == OPERATION_PROMOTE || operation->kind == OPERATION_APPROVE ||
         operation->kind == OPERATION_COMMIT)) {
        CHECK(promotion_result_read(result->body, &promotion) == OK);
        return promotion.status;
    }
    return result->error;
}

static void proposal_done(struct proposal *proposal, enum error status, uint64_t index,
                          struct bytes bytes)
{
    struct attempt *attempt = container_of(proposal, struct attempt, proposal);
    struct operation *operation = attempt->operation;
    struct command_result result;

    (void)index;
    if (status != OK) {
        give_answer(operation, status, OK, 0);
    } else {
        CHECK(command_result_read(bytes, &result) == OK);
        give_answer(operation, OK, error_of(operation, &result), 0);
    }
    free(attempt);
}

static uint64_t value_of(const struct digest *digest)
{
    const struct clients *clients = clients_of();

    for (size_t i = 0; i < clients->n; i++) {
        const struct operation *operation = &clients->operations[i];

        if (operation->value != 0 && digest_equal(&operation->digest, digest)) {
            return operation->value;
        }
    }
    return UINT64_MAX;
}

static void answer_get(struct operation *operation, struct host *host)
{
    struct tag_record record;
    struct catalog_txn txn;
    enum error error;

    catalog_read(host->catalog, &txn);
    error = catalog_tag(&txn, bytes_of_string(DEV_REPOSITORY),
                        bytes_of_string(tag_names[operation->tag]), &record);
    give_answer(operation, OK, error, error == OK ? value_of(&record.digest) : 0);
    catalog_read_end(&txn);
}

static void read_done(struct read_index *read, enum error status, uint64_t index)
{
    struct attempt *attempt = container_of(read, struct attempt, read);

    (void)index;
    if (status != OK) {
        give_answer(attempt->operation, status, OK, 0);
    } else {
        answer_get(attempt->operation, attempt->host);
    }
    free(attempt);
}

/* --- a question ------------------------------------------------------------------------------ */

/* In the host's loop. */
static void run_attempt(void *data, uint64_t life)
{
    struct attempt *attempt = data;
    struct operation *operation = attempt->operation;
    struct host *host = attempt->host;

    if (host->life != life || host->consensus == NULL || host->is_stopping ||
        operation->outcome != OUTCOME_OPEN) {
        free(attempt);
        return;
    }
    if (operation->kind == OPERATION_GET) {
        if (world_current()->bug == BUG_READ_WITHOUT_QUORUM &&
            host->consensus->raft.state == RAFT_LEADER) {
            answer_get(operation, host);
            free(attempt);
        } else {
            consensus_read_index(host->consensus, &attempt->read, PROPOSE_MS, read_done);
        }
        return;
    }
    if (!operation_build(operation, host)) {
        give_answer(operation, OK, ERROR_NOT_FOUND, 0);
        free(attempt);
        return;
    }
    CHECK(buffer_status(&operation->command) == OK);
    consensus_propose(host->consensus, &attempt->proposal, buffer_view(&operation->command),
                      PROPOSE_MS, proposal_done);
}

static void deliver(void *data, uint64_t word)
{
    struct attempt *attempt = data;
    struct host *host = attempt->host;

    (void)word;
    if (host->is_up && host->consensus != NULL) {
        attempt->life = host->life;
        loop_post(host, run_attempt, attempt, host->life);
        return;
    }
    if (!host->is_without_power) {
        give_answer(attempt->operation, ERROR_UNAVAILABLE, OK, 0); /* Refused. */
    }
    free(attempt);
}

void operation_send(struct operation *operation)
{
    struct world *world = world_current();
    struct attempt *attempt = memory_zero(sizeof *attempt);

    attempt->operation = operation;
    if (!operation->is_stuck_to_host) {
        operation->host = (unsigned)draw(0, world->n_hosts - 1);
    }
    attempt->host = &world->hosts[operation->host];
    operation->attempts++;
    operation->ticket++;
    engine_at(engine_now() + draw(50, 1500), deliver, attempt, 0);
    engine_at(engine_now() + ANSWER_US, no_answer, operation, operation->ticket);
}
