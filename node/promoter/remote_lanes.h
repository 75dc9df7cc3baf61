#ifndef NODE_PROMOTER_REMOTE_LANES_H
#define NODE_PROMOTER_REMOTE_LANES_H

#include "base/digest.h"
#include "base/list.h"
#include "base/text/name.h"
#include "node/core/control/periodic.h"
#include "node/remotes/images/image_fetch.h"
#include "node/remotes/tags.h"
#include "store/catalog/name.h"
#include "store/catalog/remotes/remotes.h"

#include <stddef.h>

/* The tags of remotes that automatic stages follow, in one list for each remote, so that a registry
 * that does not answer delays no other. */

struct catalog;
struct remote_watch;

struct watched_tag {
    char pipeline[PIPELINE_NAME_MAX + 1], stage[PIPELINE_NAME_MAX + 1];
    char repository[NAME_MAX_SIZE + 1], tag[TAG_MAX_SIZE + 1];
    struct digest here, target; /* The images that the tag names in the remote and in the stage. */
};

enum lane_state {
    LANE_IDLE,
    LANE_DUE, /* It has tags. */
    LANE_BUSY /* Its tags are being processed; it is idle afterwards. */
};

/* One remote. */
struct lane {
    struct list link;
    char remote[REMOTE_NAME_MAX + 1];
    enum lane_state state;
    bool is_asking; /* This turn asks the registry, not only the catalog. */
    struct watched_tag *tags;
    size_t n_tags, next;
    unsigned turn; /* 0: the next one asks the registry. */
    /* While the lane is busy. */
    struct remote_watch *watch;
    struct remote_tag_request request;
    struct image_fetch fetch;
    struct periodic_proposal propose;
    /* Private. Tags that earlier turns handled: turns that asked the registry, and others. */
    size_t n_asked, n_read;
    size_t n_passed; /* How many of those tags this turn has skipped. */
    size_t capacity;
    bool has_more;
};

/* Start a turn: list the tags of all remotes whose lanes are idle. New remotes get a lane; idle
 * lanes of deleted remotes are freed. */
void lanes_list(struct list *lanes, struct catalog *catalog);
void lane_free(struct lane *lane);

#endif
