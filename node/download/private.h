#ifndef NODE_DOWNLOAD_PRIVATE_H
#define NODE_DOWNLOAD_PRIVATE_H

#include "base/list.h"
#include "node/core/control/periodic.h"
#include "node/download/wrong.h"

#include <stdatomic.h>
#include <stdint.h>

/* The inside of struct downloads, for the files of node/download/ and for origins. The first fields
 * never change; the others, except the atomic ones, belong to the home worker's thread. */

struct origin;
struct owner_order;
struct worker;

/* One member's answer to another whose download began with wrong content (node/download/wrong.h):
 * the status of ERROR_DIGEST in node/http/error.c. */
constexpr unsigned DOWNLOAD_WRONG_STATUS = 400;
/* The same for ERROR_IO, the member's own trouble. After it, every release asks the next member. */
constexpr unsigned DOWNLOAD_TROUBLE_STATUS = 500;

struct downloads {
    struct worker *home;
    const struct origin *origin;
    void *data; /* The origin's. */
    uint64_t free_min, opened_ms;
    size_t items_max;
    struct periodic job; /* Ticks only while one of the lists has something. */
    struct list items;
    struct list waiting; /* Followers that wait for room, or for a first byte. */
    bool is_closed;      /* For followers that leave later. */
    struct wrong_digests wrong;
    struct owner_order *order; /* The lookups of remotes use it too. */
    atomic_uint_fast64_t n_items, n_followers, n_wrong;
};

#endif
