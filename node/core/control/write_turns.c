#include "node/core/control/write_turns.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/shares.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "raft/propose.h"

#include <stdlib.h>

/* The control thread's time for the commands that one account has in the log at once. */
constexpr uint64_t BUSY_NS = 5000000;
constexpr unsigned WINDOW_FIRST = 2;
constexpr unsigned WINDOW_AFTER_ERROR = 64;

/* An account that has commands under way on this worker. */
struct writer {
    struct list link;
    struct worker *worker;
    uint64_t account;
    size_t window; /* How many of them may be in the log. */
    size_t n_proposed, n_waiting;
    struct list waiting;
};

struct write {
    struct list link;
    struct task refusal;
    struct writer *writer; /* NULL if it takes no turn. */
    uint64_t account;
    size_t share; /* What it holds of the account's share. */
    struct control_propose *request;
    void *data; /* The request's. */
    control_propose_cb cb;
    struct buffer auth;
    struct log_origin origin;
    uint64_t busy_ns; /* catalog_machine_busy_ns() when it was proposed. */
};

static thread_local struct list writers;
static struct shares shares; /* Bytes of the commands that the node's requests wait for. */

static struct writer *writer_find(struct worker *worker, uint64_t account)
{
    struct writer *writer;

    if (writers.next == NULL) {
        list_init(&writers);
    }
    LIST_FOR_EACH (link, &writers) {
        writer = container_of(link, struct writer, link);
        if (writer->account == account) {
            return writer;
        }
    }
    writer = memory_alloc(sizeof *writer);
    *writer = (struct writer){.worker = worker, .account = account, .window = WINDOW_FIRST};
    list_init(&writer->waiting);
    list_append(&writers, &writer->link);
    return writer;
}

/* The window doubles in each round in which the control thread has time to spare, and otherwise
 * shrinks just as fast. It grows faster if the log fails, since each round then takes seconds. */
static void adapt(struct writer *writer, uint64_t spent_ns, enum error error)
{
    if (spent_ns > BUSY_NS) {
        writer->window -= writer->window > 1;
    } else if (writer->n_waiting > 0) {
        writer->window += error == OK ? 1 : WINDOW_AFTER_ERROR;
    }
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result);

static void propose_waiting(struct writer *writer)
{
    const struct log_origin before = log_origin();

    while (writer->n_waiting > 0 && writer->n_proposed < writer->window) {
        struct write *write = container_of(writer->waiting.next, struct write, link);

        list_remove(&write->link);
        writer->n_waiting--;
        writer->n_proposed++;
        write->busy_ns = catalog_machine_busy_ns();
        log_origin_set(&write->origin);
        control_propose_authorized(writer->worker, write->request, &write->auth, proposed_cb);
    }
    log_origin_set(&before);
}

static void finish(struct write *write, enum error error, const struct command_result *result)
{
    shares_give_back(&shares, write->account, write->share);
    write->request->data = write->data;
    write->cb(write->request, error, result);
    buffer_release(&write->auth);
    free(write);
}

static void end_turn(const struct write *write, enum error error)
{
    struct writer *writer = write->writer;

    writer->n_proposed--;
    adapt(writer, catalog_machine_busy_ns() - write->busy_ns, error);
    propose_waiting(writer);
    if (writer->n_proposed == 0) {
        list_remove(&writer->link);
        free(writer);
    }
}

static void proposed_cb(struct control_propose *request, enum error error,
                        const struct command_result *result)
{
    struct write *write = request->data;

    if (write->writer != NULL) {
        end_turn(write, error);
    }
    finish(write, error, result);
}

static void refusal_run(struct task *task)
{
    static const struct reason why = {"too many writes of your account are waiting at this node, "
                                      "so this one was not made; try again"};
    struct write *write = container_of(task, struct write, refusal);

    buffer_release(&write->request->bytes);
    write->request->why = &why;
    log_origin_set(&write->origin);
    finish(write, ERROR_UNAVAILABLE, NULL);
    log_origin_set(&log_origin_none);
}

/* The log limits both the bytes and the number of waiting commands. A minimum for each command lets
 * one share cover both. */
static bool take_share(struct write *write)
{
    const size_t least = PROPOSALS_OWN_BYTES_MAX / PROPOSALS_OWN_MAX;
    const size_t size = write->request->bytes.size > least ? write->request->bytes.size : least;

    if (!shares_take(&shares, PROPOSALS_OWN_BYTES_MAX, write->account, size)) {
        return false;
    }
    write->share = size;
    return true;
}

void write_turns_propose(struct worker *worker, uint64_t account, enum write_kind kind,
                         struct control_propose *request, struct buffer auth_taken,
                         control_propose_cb cb)
{
    struct write *write = memory_alloc(sizeof *write);

    *write = (struct write){.refusal.run = refusal_run,
                            .account = account,
                            .request = request,
                            .data = request->data,
                            .cb = cb,
                            .auth = auth_taken,
                            .origin = log_origin()};
    request->data = write;
    if (!take_share(write)) {
        mailbox_post(&worker->mailbox, &write->refusal);
        return;
    }
    if (kind == WRITE_OF_PUSH) {
        control_propose_authorized(worker, request, &write->auth, proposed_cb);
        return;
    }
    write->writer = writer_find(worker, account);
    list_append(&write->writer->waiting, &write->link);
    write->writer->n_waiting++;
    propose_waiting(write->writer);
}
