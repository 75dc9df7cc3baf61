/* Workers' requests to the log. The path of a write:
 *
 *   worker -> propose_run -> the log -> applied here -> propose_answer, on the worker
 *
 * It fails before the log if it is too large, if some member does not know its kind, or if the node
 * stops; and in the log if there is no leader for CONTROL_ELECTION_MS. It also fails if this node
 * does not apply it within CONTROL_APPLIED_MS of its commit, or if the control thread is stuck.
 * That thread never touches the caller's request: it works on a call (node/core/control/calls.h),
 * which may outlive the request. Reads take the same path, without a command. */

#include "node/core/control/control.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "node/core/config.h"
#include "node/core/control/announcer.h"
#include "node/core/control/calls.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/floor.h"
#include "node/core/control/label_watch.h"
#include "node/core/control/leader_space.h"
#include "node/core/control/level_file.h"
#include "node/core/log_time.h"
#include "node/core/worker.h"
#include "promotion/views/shortfalls.h"
#include "raft/consensus.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/level.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <jansson.h>
#include <stdio.h>
#include <stdlib.h>

/* Interval for comparing Raft's configuration with the catalog's members. */
constexpr int MEMBERS_TICK_MS = 100;
/* Longer than the log's timeouts, so that these decide as long as the control thread runs. */
constexpr int CALL_LIMIT_MS = CONTROL_ELECTION_MS + CONTROL_APPLIED_MS + 1000;

static_assert(CATALOG_RESULTS_KEPT >= COMMANDS_REMEMBERED, "retries happen once");

struct control {
    uv_loop_t *loop;
    struct mailbox mailbox;
    struct calls *calls;
    struct consensus *consensus;
    struct catalog *catalog;
    uv_timer_t members_timer;
    struct announcer announcer;
    struct label_watch labels;
    struct leader_room room;
    const char *data_dir;
    unsigned filed_level; /* For level_file_update(). */
    bool stopping;
    bool is_winding_down; /* See control_wind_down(). */
    void (*closed_cb)(void *data);
    void *closed_data;
};

/* --- members: keep Raft's configuration equal to the catalog's -------------------------------- */

/* The catalog's members, for Raft; returns their number. */
static size_t list_members(struct catalog *catalog, struct member out[CONSENSUS_MEMBERS_MAX])
{
    struct member_record record;
    struct catalog_txn txn;
    size_t n = 0;

    catalog_read(catalog, &txn);
    MEMBER_FOR_EACH (record, &txn) {
        if (n == CONSENSUS_MEMBERS_MAX || record.raft_address.size >= sizeof out->address) {
            LOG_ERROR("node %016llx does not fit in the member table and is ignored",
                      (unsigned long long)record.id);
            continue;
        }
        out[n] =
            (struct member){.id = record.id, .is_nonvoting = !member_should_vote(&record.labels)};
        memcpy(out[n++].address, record.raft_address.data, record.raft_address.size);
    }
    catalog_read_end(&txn);
    return n;
}

static bool find_name(void *catalog, uint64_t id, char *name, size_t size)
{
    struct member_record record;
    struct catalog_txn txn;
    bool is_found;

    catalog_read(catalog, &txn);
    is_found = catalog_member(&txn, id, &record) == OK;
    if (is_found) {
        snprintf(name, size, BYTES_FMT, BYTES_ARG(record.name));
    }
    catalog_read_end(&txn);
    return is_found;
}

static void wind_down_poll(struct control *control)
{
    struct consensus_status status;

    consensus_status(control->consensus, &status);
    if (!status.has_quorum) {
        consensus_cancel(control->consensus);
    }
}

static uint64_t level_index(struct catalog *catalog)
{
    struct catalog_txn txn;
    uint64_t index;

    catalog_read(catalog, &txn);
    index = catalog_level_index(&txn);
    catalog_read_end(&txn);
    return index;
}

static void members_timer_cb(uv_timer_t *timer)
{
    struct control *control = container_of(timer, struct control, members_timer);
    struct member members[CONSENSUS_MEMBERS_MAX];
    size_t n = list_members(control->catalog, members);

    if (n > 0 && !control->stopping) {
        consensus_want_members(control->consensus, members, n);
        announcer_tick(&control->announcer);
        level_file_update(control->data_dir, control->catalog, &control->filed_level);
        consensus_want_checkpoint(control->consensus, level_index(control->catalog));
        leader_room_tick(&control->room);
        label_watch_tick(&control->labels);
        consensus_machine_is_full(control->consensus, !catalog_has_room(control->catalog));
    }
    if (control->is_winding_down && !control->stopping) {
        wind_down_poll(control);
    }
}

/* --- life ------------------------------------------------------------------------------------- */

static void progress_cb(void *consensus)
{
    consensus_note_progress(consensus);
}

struct control *control_open(uv_loop_t *loop, struct consensus *consensus, struct catalog *catalog,
                             const struct own_member *self, struct blob_store *blobs,
                             const struct config *config)
{
    struct control *control = memory_zero(sizeof *control);

    PRE(consensus != NULL && self->id != 0);
    consensus_name_members(consensus, find_name, catalog);
    catalog_watch_progress(catalog, progress_cb, consensus);
    announcer_init(&control->announcer, consensus, catalog, self);
    leader_room_init(&control->room, consensus, catalog, blobs, config->free_space_mark);
    label_watch_init(&control->labels, consensus, catalog, config);
    control->data_dir = config->data_dir;
    control->loop = loop;
    control->consensus = consensus;
    control->catalog = catalog;
    mailbox_init(&control->mailbox, loop);
    control->calls = calls_open(&control->mailbox, consensus, config->workers, CALL_LIMIT_MS);
    CHECK(uv_timer_init(loop, &control->members_timer) == 0);
    CHECK(uv_timer_start(&control->members_timer, members_timer_cb, MEMBERS_TICK_MS,
                         MEMBERS_TICK_MS) == 0);
    return control;
}

static void control_stopped_cb(void *data)
{
    struct control *control = data;

    catalog_watch_progress(control->catalog, NULL, NULL);
    control->consensus = NULL;
    mailbox_close(&control->mailbox, NULL);
    control->closed_cb(control->closed_data);
}

void control_wind_down(struct control *control, bool is_over)
{
    PRE(!control->stopping);
    control->is_winding_down = true;
    if (is_over) {
        consensus_cancel(control->consensus);
    }
}

void control_stop(struct control *control, void (*closed_cb)(void *data), void *data)
{
    PRE(!control->stopping);
    control->stopping = true;
    control->closed_cb = closed_cb;
    control->closed_data = data;
    uv_close((uv_handle_t *)&control->members_timer, NULL);
    consensus_stop(control->consensus, control_stopped_cb, control);
}

void control_release(struct control *control)
{
    PRE(control->consensus == NULL);
    calls_release(control->calls);
    free(control);
}

void control_note(struct control *control, uint64_t waits_ms)
{
    PRE(control->consensus != NULL);
    consensus_note(control->consensus, waits_ms);
}

void control_signs(struct control *control, uint64_t signs)
{
    PRE(control->consensus != NULL);
    consensus_signs(control->consensus, signs);
}

void control_note_current(struct control *control, uint64_t age_ms)
{
    consensus_note_current(control->consensus, age_ms);
}

void control_report(struct control *control, const struct member_report *report)
{
    PRE(control->consensus != NULL);
    consensus_report(control->consensus, report);
}

void control_status(struct control *control, struct consensus_status *out)
{
    PRE(control->consensus != NULL);
    consensus_status(control->consensus, out);
}

/* --- proposing -------------------------------------------------------------------------------- */

static const struct reason why_stuck = {
    "this node's Raft log did not respond in time, probably because its disk hangs. The change may "
    "or may not take effect: check on another node before you repeat it"};
static const struct reason why_unseen = {
    "the change was made, but this node is behind and cannot show its result: check on another "
    "node before you repeat it"};
static const struct reason why_behind = {
    "the change was not made, and this node is behind: send the request to another node"};

struct propose_call {
    struct call call;
    struct control_propose *request; /* Only for the worker, until it has answered. */
    unsigned flags;
    bool is_dry_run;
    struct proposal proposal;
    struct read_index seen; /* Waits until this node has applied it, too. */
    struct buffer bytes;    /* The command, later its result. */
    json_t *difference;
    enum error status;
    const struct reason *why;
};

static void propose_answer(struct control_propose *request)
{
    struct buffer bytes = request->bytes;
    struct command_result result = {.error = OK};

    log_origin_set(&request->request);
    if (request->status == OK) {
        request->status = command_result_read(buffer_view(&bytes), &result);
    }
    /* The callback may free the request. */
    request->cb(request, request->status, request->status == OK ? &result : NULL);
    buffer_release(&bytes);
    log_origin_set(&log_origin_none);
}

static void propose_call_answer(struct call *call, bool has_returned)
{
    struct propose_call *propose = container_of(call, struct propose_call, call);
    struct control_propose *request = propose->request;

    if (has_returned) {
        request->status = propose->status;
        request->why = propose->why;
        request->difference = propose->difference;
        request->bytes = propose->bytes;
        propose->bytes = (struct buffer){};
    } else {
        request->status = ERROR_UNAVAILABLE;
        request->why = &why_stuck;
    }
    propose_answer(request);
}

static void propose_call_release(struct call *call)
{
    struct propose_call *propose = container_of(call, struct propose_call, call);

    buffer_release(&propose->bytes);
    json_decref(propose->difference);
    free(propose);
}

static void propose_return(struct propose_call *propose, enum error error)
{
    propose->status = error;
    call_return(&propose->call);
}

/* If this node has not applied the command, the old state in its catalog would mislead the caller.
 * Nothing may call that a refusal, so it is an error without a result. */
static void propose_seen_cb(struct read_index *read, enum error error, uint64_t index)
{
    struct propose_call *propose = container_of(read, struct propose_call, seen);
    struct command_result result;

    (void)index;
    if (error == OK || (propose->flags & PROPOSE_MAY_BE_UNSEEN) != 0) {
        propose_return(propose, OK);
        return;
    }
    if (command_result_read(buffer_view(&propose->bytes), &result) == OK) {
        propose->why = result.error == OK ? &why_unseen : &why_behind;
    }
    propose_return(propose, ERROR_UNAVAILABLE);
}

static void propose_applied_cb(struct proposal *proposal, enum error error, uint64_t index,
                               struct bytes result)
{
    struct propose_call *propose = container_of(proposal, struct propose_call, proposal);
    struct control *control = propose->call.worker->control;

    buffer_clear(&propose->bytes);
    if (error == ERROR_BUSY) { /* The log is busy, not the client's target: answer 503. */
        error = ERROR_UNAVAILABLE;
    }
    if (error == OK) {
        buffer_append(&propose->bytes, result);
        error = buffer_status(&propose->bytes);
    }
    if (error == OK && catalog_applied_index(control->catalog) < index) {
        consensus_wait_applied(control->consensus, &propose->seen, index, CONTROL_APPLIED_MS,
                               propose_seen_cb);
        return;
    }
    propose_return(propose, error);
}

static void try_command(struct control *control, struct propose_call *propose)
{
    struct buffer command = propose->bytes;
    uint64_t began_ns = clock_monotonic_ns();

    consensus_publish(control->consensus);
    buffer_init(&propose->bytes, command.limit);
    propose->difference = catalog_try(control->catalog, buffer_view(&command),
                                      agreed_time_ms(propose->call.worker), shortfalls_note,
                                      &propose->bytes);
    catalog_machine_add_busy(clock_monotonic_ns() - began_ns);
    buffer_release(&command);
    propose_return(propose, buffer_status(&propose->bytes));
}

static void propose_run(struct call *call)
{
    struct propose_call *propose = container_of(call, struct propose_call, call);
    struct control *control = call->worker->control;

    if (control->stopping) {
        propose_return(propose, ERROR_UNAVAILABLE);
        return;
    }
    if (propose->is_dry_run) {
        try_command(control, propose);
        return;
    }
    FAILPOINT("control.before_propose");
    ((propose->flags & PROPOSE_ANNOUNCED) != 0 ? consensus_propose_announced : consensus_propose)(
        control->consensus, &propose->proposal, buffer_view(&propose->bytes), CONTROL_ELECTION_MS,
        propose_applied_cb);
}

static void propose_start(struct control_propose *request)
{
    static const struct call_kind kind = {propose_run, propose_call_answer, propose_call_release};
    struct propose_call *propose = memory_zero(sizeof *propose);

    propose->request = request;
    propose->flags = request->flags;
    propose->is_dry_run = request->is_dry_run;
    propose->bytes = request->bytes;
    request->bytes = (struct buffer){};
    call_start(request->worker->control->calls, request->worker, &propose->call, &kind);
}

static void refused_run(struct task *task)
{
    struct control_propose *request = container_of(task, struct control_propose, task);

    CHECK(request->worker->control_pending > 0);
    request->worker->control_pending--;
    propose_answer(request);
}

/* Answer without the control thread, from the worker's loop. */
static void propose_refuse(struct control_propose *request, enum error error)
{
    request->worker->control_pending++;
    request->status = error;
    request->task.run = refused_run;
    mailbox_post(&request->worker->mailbox, &request->task);
}

/* Below the floor, only a node can be deleted, and old members could not read these additions. */
static enum error add_client(struct worker *worker, struct buffer *command,
                             const struct buffer *auth)
{
    if (buffer_status(command) != OK || buffer_status(auth) != OK) {
        return ERROR_TOO_LARGE;
    }
    if (floor_check(worker, NULL) != OK) {
        return OK;
    }
    command_add_address(command);
    if (auth->size > 0) {
        command_add_auth_context(command, buffer_view(auth));
    }
    return buffer_status(command);
}

void control_propose_authorized(struct worker *worker, struct control_propose *request,
                                const struct buffer *auth, control_propose_cb cb)
{
    struct reason why;
    enum error error;

    PRE(request->bytes.limit > 0 && cb != NULL);
    request->worker = worker;
    request->request = log_origin();
    request->begun_ms = uv_now(&worker->loop);
    request->cb = cb;
    request->difference = NULL;
    request->why = NULL;
    if (add_client(worker, &request->bytes, auth) != OK) {
        propose_refuse(request, ERROR_TOO_LARGE);
        return;
    }
    error = catalog_may_propose(worker->catalog, buffer_view(&request->bytes), &why);
    if (error != OK) {
        buffer_clear(&request->bytes);
        command_result_write(&request->bytes, error, why.text, 0, BYTES_NONE);
        propose_refuse(request, OK);
        return;
    }
    propose_start(request);
}

void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb)
{
    request->is_dry_run = false;
    request->flags = 0;
    control_propose_authorized(worker, request, &(const struct buffer){}, cb);
}

/* --- reading ---------------------------------------------------------------------------------- */

struct read_call {
    struct call call;
    struct control_read *request; /* Only for the worker, until it has answered. */
    struct read_index read;
    uint64_t min_index;
    enum error status;
};

static void read_answer(struct call *call, bool has_returned)
{
    struct read_call *read = container_of(call, struct read_call, call);
    struct control_read *request = read->request;

    log_origin_set(&request->request);
    request->cb(request, has_returned ? read->status : ERROR_UNAVAILABLE);
    log_origin_set(&log_origin_none);
}

static void read_release(struct call *call)
{
    free(container_of(call, struct read_call, call));
}

static void read_done_cb(struct read_index *wait, enum error error, uint64_t index)
{
    struct read_call *read = container_of(wait, struct read_call, read);

    (void)index;
    read->status = error;
    call_return(&read->call);
}

static void read_run(struct call *call)
{
    struct read_call *read = container_of(call, struct read_call, call);
    struct control *control = call->worker->control;

    if (control->stopping) {
        read_done_cb(&read->read, ERROR_UNAVAILABLE, 0);
    } else if (read->min_index > 0) {
        consensus_wait_applied(control->consensus, &read->read, read->min_index, CONTROL_APPLIED_MS,
                               read_done_cb);
    } else {
        consensus_read_index(control->consensus, &read->read, CONTROL_ELECTION_MS, read_done_cb);
    }
}

static void read_start(struct worker *worker, struct control_read *request, uint64_t min_index,
                       control_read_cb cb)
{
    static const struct call_kind kind = {read_run, read_answer, read_release};
    struct read_call *read = memory_zero(sizeof *read);

    PRE(cb != NULL);
    request->request = log_origin();
    request->cb = cb;
    read->request = request;
    read->min_index = min_index;
    call_start(worker->control->calls, worker, &read->call, &kind);
}

void control_read(struct worker *worker, struct control_read *request, control_read_cb cb)
{
    read_start(worker, request, 0, cb);
}

void control_wait_applied(struct worker *worker, struct control_read *request, uint64_t index,
                          control_read_cb cb)
{
    PRE(index > 0);
    read_start(worker, request, index, cb);
}

/* --- leadership ------------------------------------------------------------------------------- */

struct transfer_call {
    struct call call;
    struct control_transfer *request; /* Only for the worker, until it has answered. */
    uint64_t member;
    enum error status;
    struct reason why;
};

static void transfer_answer(struct call *call, bool has_returned)
{
    struct transfer_call *transfer = container_of(call, struct transfer_call, call);
    struct control_transfer *request = transfer->request;

    request->why = has_returned ? transfer->why : why_stuck;
    log_origin_set(&request->request);
    request->cb(request, has_returned ? transfer->status : ERROR_UNAVAILABLE);
    log_origin_set(&log_origin_none);
}

static void transfer_release(struct call *call)
{
    free(container_of(call, struct transfer_call, call));
}

static void transfer_run(struct call *call)
{
    struct transfer_call *transfer = container_of(call, struct transfer_call, call);
    struct control *control = call->worker->control;

    transfer->status = control->stopping ? ERROR_UNAVAILABLE
                                         : consensus_hand_over(control->consensus, transfer->member,
                                                               &transfer->why);
    call_return(call);
}

void control_transfer(struct worker *worker, struct control_transfer *request, uint64_t member,
                      control_transfer_cb cb)
{
    static const struct call_kind kind = {transfer_run, transfer_answer, transfer_release};
    struct transfer_call *transfer = memory_zero(sizeof *transfer);

    PRE(cb != NULL);
    request->request = log_origin();
    request->cb = cb;
    transfer->request = request;
    transfer->member = member;
    call_start(worker->control->calls, worker, &transfer->call, &kind);
}
