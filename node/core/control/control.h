#ifndef NODE_CORE_CONTROL_CONTROL_H
#define NODE_CORE_CONTROL_CONTROL_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/log.h"
#include "base/mailbox.h"
#include "raft/consensus.h"

/* Connects worker threads to the control thread, which runs the log: proposals, consistent reads
 * and leadership transfers. Each request is embedded in its owner, and its callback is called on
 * the worker's loop. If the control thread is stuck, as on a hung disk, the callback gets
 * ERROR_UNAVAILABLE (node/core/control/calls.h). */

struct blob_store;
struct catalog;
struct command_result;
struct config;
struct consensus;
struct control;
struct control_propose;
struct control_read;
struct json_t;
struct own_member;
struct worker;

/* Call on the control thread, with a started consensus. config: the free disk space that this
 * member needs to lead. */
struct control *control_open(uv_loop_t *loop, struct consensus *consensus, struct catalog *catalog,
                             const struct own_member *self, struct blob_store *blobs,
                             const struct config *config);
/* A stop has begun: without a quorum, waiting proposals and reads end as soon as that is noticed,
 * and new ones immediately. With is_over set, all end now. Call on the control thread. */
void control_wind_down(struct control *control, bool is_over);
/* Stop taking part in the log. After closed_cb, run the loop until it is empty and call
 * control_release(). */
void control_stop(struct control *control, void (*closed_cb)(void *data), void *data);
void control_release(struct control *control);
/* Tell the other members how long this member's collector still waits before it collects content
 * that is due. Thread-safe, like the functions below. */
void control_note(struct control *control, uint64_t waits_ms);
/* Tell the other members how the bucket treats this one: enum bucket_sign. */
void control_signs(struct control *control, uint64_t signs);
/* Tell the other members the age of this one's state; see consensus_note_current(). */
void control_note_current(struct control *control, uint64_t age_ms);
/* Tell the other members this one's troubles and whom it reaches; see consensus_report(). */
void control_report(struct control *control, const struct member_report *report);
/* The newest status of the log. */
void control_status(struct control *control, struct consensus_status *out);

/* How long writes, and reads that need the leader, wait for the end of an election before 503.
 * Without a reachable majority they fail sooner. */
constexpr int CONTROL_ELECTION_MS = 10000;
/* How long a request waits for this node to apply an entry. */
constexpr int CONTROL_APPLIED_MS = 2000;
/* result is decoded; its body is borrowed for the call. An error other than OK is no refusal: the
 * command may have been applied, or may still be. */
typedef void (*control_propose_cb)(struct control_propose *request, enum error error,
                                   const struct command_result *result);

enum propose_flag {
    /* The command makes new content readable by its digest: see consensus_propose_announced(). */
    PROPOSE_ANNOUNCED = 1,
    /* The caller does not depend on reading the command's effect, so it gets the result even if
     * this node has not applied the command within CONTROL_APPLIED_MS. */
    PROPOSE_MAY_BE_UNSEEN = 2,
};

struct control_propose {
    void *data; /* The owner's. */
    /* Only try the command on this node's catalog (catalog_try()). If it succeeds, the callback
     * may borrow its difference. */
    bool is_dry_run;
    struct json_t *difference;
    struct buffer bytes; /* The command, later its result. */
    /* If the callback gets an error: what is known about the outcome, for the client; or NULL. */
    const struct reason *why;
    /* Private. */
    unsigned flags; /* enum propose_flag */
    struct task task;
    struct worker *worker;
    struct log_origin request;
    uint64_t begun_ms; /* By the clock of the worker's loop, for batch_pause_ms(). */
    enum error status;
    control_propose_cb cb;
};

/* Propose the command in request->bytes: call buffer_init() with COMMAND_SIZE_MAX, then one of the
 * command_*() encoders. The buffer is released after the callback.
 *
 * The callback is called once this node has applied the command, too, so that a later
 * catalog_read() sees it. If this node is too far behind for that, the error is ERROR_UNAVAILABLE.
 * If some member does not know the command's kind yet, the result is ERROR_UNSUPPORTED.
 *
 * This is for the node's own work. Commands that a request causes go through exchange_propose()
 * (node/http/handler/propose.h); scripts/check-layers sees to that. */
void control_propose(struct worker *worker, struct control_propose *request, control_propose_cb cb);
/* For exchange_propose(): the same with a packed auth context, which may be empty. */
void control_propose_authorized(struct worker *worker, struct control_propose *request,
                                const struct buffer *auth, control_propose_cb cb);

typedef void (*control_read_cb)(struct control_read *request, enum error error);

struct control_read {
    void *data;
    /* Private. */
    struct log_origin request;
    control_read_cb cb;
};

/* After the callback, a catalog_read() on this node sees everything that any node acknowledged
 * before this call (a quorum confirmed the leader). */
void control_read(struct worker *worker, struct control_read *request, control_read_cb cb);
/* After the callback, a catalog_read() on this node sees index. */
void control_wait_applied(struct worker *worker, struct control_read *request, uint64_t index,
                          control_read_cb cb);

/* Transfer leadership to a member (0: any). Must be called at the leader; the status shows the
 * outcome. */
struct control_transfer;
typedef void (*control_transfer_cb)(struct control_transfer *request, enum error error);

struct control_transfer {
    void *data;
    struct reason why;
    /* Private. */
    struct log_origin request;
    control_transfer_cb cb;
};

void control_transfer(struct worker *worker, struct control_transfer *request, uint64_t member,
                      control_transfer_cb cb);

#endif
