#ifndef NODE_SERVE_IDENTITY_KEEPER_H
#define NODE_SERVE_IDENTITY_KEEPER_H

#include "base/bytes.h"
#include "base/error.h"

#include <sys/types.h>
#include <uv.h>

/* A running node has node.json, its key and its certificates in memory, and would miss the files
 * only at its next start. So it compares them every few seconds, and writes again what was deleted
 * or changed. It also takes the directory's lock again if that file was deleted. While this fails,
 * self.lacks_identity_files is set. It also stores whether the node is shut out or stranded
 * (raft/exclusion.h). It runs on the control thread, and reads in libuv's pool. */

struct node;

enum keeper_standing { STANDING_UNKNOWN, STANDING_IN_QUORUM, STANDING_SHUT_OUT, STANDING_STRANDED };

struct identity_keeper {
    bool is_working; /* The pool reads node->files, so a renewal must wait. */
    /* Private. */
    struct node *node;
    uv_timer_t timer;
    uv_work_t work;
    struct buffer identity; /* The text of node.json at the start. */
    dev_t device;           /* With inode, identifies the data directory. */
    ino_t inode;
    enum keeper_standing standing, stored_standing;
    enum error error;
    struct reason why;
};

/* Call it when the start has made its last change to node.json. Blocking. */
void identity_keeper_start(struct identity_keeper *keeper, struct node *node);
/* Work in the pool ends by itself. */
void identity_keeper_close(struct identity_keeper *keeper);
/* Call it after the loop has ended. */
void identity_keeper_release(struct identity_keeper *keeper);

#endif
