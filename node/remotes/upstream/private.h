#ifndef NODE_REMOTES_UPSTREAM_PRIVATE_H
#define NODE_REMOTES_UPSTREAM_PRIVATE_H

#include "base/list.h"
#include "node/core/peers/hop.h"
#include "node/core/peers/outbound.h"
#include "node/remotes/upstream/upstream.h"

#include <uv.h>

/* Shared by the files of this module:
 *
 *   upstream.c     the loop: work that must not run inside libcurl's callbacks
 *   registry.c     state of a remote's registry: pauses, connections, counts
 *   login.c        its logins; login_source.c reads them
 *   transfer.c     one request of a caller, with all hops, logins and retries; answers.c judges
 *                  answers, refusals.c those about logins, lists.c joins pages
 *   api.c          requests to the APIs of products
 *   repositories.c the list of repositories, by the APIs of list_apis.c
 *   reader.c       all this for commands, with reader_blob.c and reader_call.c
 *   patience.c     the waits of commands
 *   challenge.c, link.c, location.c, api_page.c, presets.c, reply.c, tag_page.c: pure */

constexpr int UPSTREAM_TICK_MS = 250;

struct list_limits {
    size_t bytes, tags;
    unsigned pages;
};

struct upstream {
    uv_loop_t *loop;
    struct outbound_rules rules;
    const char *credentials;                /* The directory; "": none. */
    const struct upstream_command *command; /* NULL in a node. */
    uint64_t said_until_ms; /* The end of the last wait that the command was told of. */
    struct upstream_times times;
    struct list_limits list_limits;
    struct hops hops;
    uv_timer_t kick_timer, tick_timer;
    struct list transfers;  /* struct upstream_transfer. */
    struct list registries; /* struct registry; the list is changed under lock. */
    uv_mutex_t lock;        /* Protects the data that upstream_visit() reads on other threads. */
    bool is_closing;
    unsigned open_handles;
    void (*closed_cb)(void *data);
    void *closed_data;
};

#endif
