#ifndef NODE_CONTENT_REPAIR_STATE_H
#define NODE_CONTENT_REPAIR_STATE_H

#include "base/list.h"
#include "node/content/damage_report.h"
#include "node/content/holder_updates.h"
#include "node/content/repair.h"
#include "node/content/repair_fetch.h"
#include "node/content/transfer_rate.h"
#include "node/core/control/control.h"
#include "node/core/periodic.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#include <stdatomic.h>
#include <uv.h>

/* The private state of the repair, shared by its files. */

#define REPAIR_TICK_MS     250
#define REPAIR_QUEUE_MAX   256 /* Blobs waiting for a fetch. */
#define REPAIR_FETCHES_MAX 16
#define REPAIR_COUNT_MS    1000
#define REPAIR_RETRY_MS    5000 /* Pause after a failed fetch. */
/* Content to move at a time, so that content without enough copies does not wait long behind it. */
#define MOVE_QUEUE_BYTES (32u * 1024 * 1024)

struct want {
    struct list link;
    struct digest digest;
    bool is_urgent;  /* Requested by a reader: fetch it even if the log lists this node. */
    uint64_t due_ms; /* Just pushed: do not fetch it earlier. 0: all others. */
};

/* A state of the catalog, and the number of copies it was examined for. */
struct repair_view {
    uint64_t index;
    unsigned copies; /* 0: not examined. */
};

struct fetch_slot {
    struct repair *repair;
    struct repair_fetch fetch;
    bool is_busy;
};

struct repair {
    struct worker *worker;
    uint64_t interval_ms, free_min, next_walk_ms, next_count_ms;
    uint64_t move_bytes_per_second;
    struct transfer_limit repairing, moving;
    uint64_t told_index; /* Index of the last reported facts; do not walk an older catalog. */
    unsigned concurrency;
    struct periodic job;
    struct list queue; /* Wants, on the loop only. */
    size_t n_queue;
    enum placement_duty walked; /* The duty of the queue's content. */
    struct table_key cursor, move_cursor;
    struct repair_view idle;    /* State in which a walk found nothing to do. */
    struct repair_view counted; /* State of the following counts: */
    struct replication_count replication;
    struct member_share share;
    struct fetch_slot slots[REPAIR_FETCHES_MAX];
    unsigned n_busy;
    struct control_propose propose;
    bool is_proposing;
    atomic_bool is_quiet;
    struct holder_updates notes;
    struct damage_report damage;
    struct transfer_rate rate;
    struct digest unwritten; /* The content of status.write_failure; algorithm 0: none. */
    uv_mutex_t lock;         /* Guards the fields below. */
    struct list urgent;
    size_t n_urgent;
    struct repair_status status;
};

#endif
