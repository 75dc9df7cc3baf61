#ifndef NODE_CONTENT_REPAIR_BACKLOG_H
#define NODE_CONTENT_REPAIR_BACKLOG_H

#include "base/error.h"

#include <stdint.h>

/* The content from before this node's start that it should hold, and that lacks copies until the
 * repair (node/content/repair.h) has fetched it. Later pushes do not count, so it only shrinks.
 * Neither does content that is lost, has an object in the bucket, or can be fetched from a remote.
 * Files that the log lists for this node count until it has found them on its disk. */

struct consensus_status;
struct worker;

enum repair_backlog_state {
    REPAIR_BACKLOG_UNKNOWN,      /* The catalog is still behind. */
    REPAIR_BACKLOG_LOOKING,      /* The node has not looked at all of its files yet. */
    REPAIR_BACKLOG_COMING,       /* The repair is fetching it. */
    REPAIR_BACKLOG_OUT_OF_REACH, /* All that is left is on members that are away. */
    REPAIR_BACKLOG_STUCK,        /* The disk is full, or for minutes there were only failures. */
    REPAIR_BACKLOG_NONE,
};

struct repair_backlog {
    /* Private. */
    struct worker *worker;
    uint64_t index, before_ms; /* The log's end and time at the first look; 0: not known yet. */
    /* At the last progress: */
    uint64_t progress_ms, n_blobs, fetched, failed;
};

void repair_backlog_init(struct repair_backlog *backlog, struct worker *worker);
/* Call it about once a second, while the node has a quorum. why: what is missing, if it is
 * LOOKING, COMING or STUCK. */
enum repair_backlog_state repair_backlog_look(struct repair_backlog *backlog,
                                              const struct consensus_status *log,
                                              struct reason *why);

#endif
