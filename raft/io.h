#ifndef RAFT_IO_H
#define RAFT_IO_H

#include "base/list.h"
#include "base/mailbox.h"
#include "raft/disk/storage.h"
#include "raft/links/member_name.h"

#include <raft.h>

/* libraft's access to disk and network: a struct raft_io made of storage and transport. The guard
 * stands between it and libraft. Errors reach libraft only through callbacks: an unsent message is
 * lost, a failed write stops the process.
 *
 * libraft takes a term and a vote as durable once it has set them, but the loop must not wait for
 * the disk. So until they are durable, its messages are held back, and it gets no ticks.
 *
 * Members are written "<id>@<address>" in libraft's configuration, so that a member may come back
 * at an address under a new id while the old one is still being removed; io strips the id before
 * the transport sees it. */

struct storage;
struct transport;

constexpr int IO_ADDRESS_MAX = 128;

struct io {
    struct raft_io raft_io; /* Hand this one to guard_init(). */
    struct storage *storage;
    struct transport *transport; /* NULL once it is closed. */
    struct member_names names;
    bool is_timer_held; /* Set by the owner, who then calls io_tick() in place of the timer. */
    /* Private. */
    uv_loop_t *loop;
    uv_timer_t timer;
    uv_idle_t idle;         /* Active while something waits in done. */
    struct mailbox mailbox; /* For pool threads that need the loop. */
    struct list done;       /* Callbacks due in the next turn of the loop. */
    struct list held;       /* Messages that wait for the vote. */
    struct list sends;      /* Snapshots on their way to peers. */
    uint64_t refused_by,
        refused_ms; /* The last transfer that failed: see io_snapshot_is_backing_off(). */
    /* The index of the last snapshot whose transfer may have failed because of its file. */
    uint64_t suspect_index;
    struct io_put *put; /* The snapshot that is being written or installed. */
    struct io_incoming *incoming;
    struct snapshot_content content;
    raft_io_tick_cb tick;
    raft_io_recv_cb recv;
    raft_io_close_cb close_cb;
    uint64_t vote_ms; /* When term or vote ceased to be durable. */
    bool is_started;
};

/* The caller opens storage and transport and fills both in before raft_init(); raft_close() closes
 * them. content: writes local snapshots; each one has its own view. */
void io_init(struct io *io, uv_loop_t *loop, struct snapshot_content content);
/* Pass a message from the transport to libraft; dropped unless started. */
void io_receive(struct io *io, struct raft_message *message);
/* Run libraft's tick ahead of time, once started. */
void io_tick(struct io *io);
/* For storage_options.vote_stored: sends what was held back. Returns how long term and vote were
 * not durable, in milliseconds. */
uint64_t io_vote_stored(struct io *io);

/* "<id>@<address>" into out, and the address in it. */
void io_member_address(char out[IO_ADDRESS_MAX], uint64_t id, const char *address);
const char *io_plain_address(const char *member_address);

#endif
