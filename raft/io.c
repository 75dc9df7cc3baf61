/* See io.h. Storage and transport call back from the loop. An operation without a callback (a
 * message that was copied into a link's queue) completes in the next turn, because libraft does not
 * expect an answer inside its call. */

#include "raft/io.h"

#include "base/assert.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"
#include "base/memory.h"
#include "base/random.h"
#include "raft/disk/storage.h"
#include "raft/disk/storage_snapshot.h"
#include "raft/io_snapshot.h"
#include "raft/links/frame_message.h"
#include "raft/links/transport.h"

#include <inttypes.h>
#include <stdio.h>
#include <stdlib.h>

static struct io *io_of(struct raft_io *raft_io)
{
    return container_of(raft_io, struct io, raft_io);
}

/* --- answers in the next turn ---------------------------------------------------------------- */

struct io_done {
    struct list link;
    struct raft_io_send *send;
    raft_io_send_cb send_cb;
    struct raft_io_snapshot_get *get;
    raft_io_snapshot_get_cb get_cb;
    int status;
};

static void complete_get(struct io *io, const struct io_done *done)
{
    struct raft_snapshot *snapshot = storage_snapshot_get(io->storage);

    done->get_cb(done->get, snapshot, snapshot != NULL ? 0 : RAFT_NOTFOUND);
}

static void complete_all(struct io *io)
{
    while (!list_is_empty(&io->done)) {
        struct io_done *done = container_of(io->done.next, struct io_done, link);

        list_remove(&done->link);
        CHECK(io->done.next != &done->link);
        if (done->get != NULL) {
            complete_get(io, done);
        } else if (done->send_cb != NULL) {
            /* None for a TimeoutNow. */
            done->send_cb(done->send, done->status);
        }
        free(done);
    }
}

static void idle_cb(uv_idle_t *idle)
{
    struct io *io = idle->data;

    complete_all(io);
    if (io->is_started) {
        storage_write_vote(io->storage);
    }
    uv_idle_stop(&io->idle);
}

static struct io_done *complete_later(struct io *io)
{
    struct io_done *done = memory_zero(sizeof *done);

    list_append(&io->done, &done->link);
    uv_idle_start(&io->idle, idle_cb);
    return done;
}

/* --- network --------------------------------------------------------------------------------- */

void io_member_address(char out[IO_ADDRESS_MAX], uint64_t id, const char *address)
{
    snprintf(out, IO_ADDRESS_MAX, "%" PRIx64 "@%s", id, address);
}

const char *io_plain_address(const char *member_address)
{
    const char *at = strchr(member_address, '@');

    return at != NULL ? at + 1 : member_address;
}

struct io_held {
    struct list link;
    struct raft_message message;
    char address[IO_ADDRESS_MAX];
};

/* Keeps the newest message of each kind for each member, which bounds the memory while a disk
 * hangs. False: the message is lost. Only a leader sends other kinds, and its vote is durable. */
static bool hold(struct io *io, const struct raft_message *message)
{
    struct io_held *held;

    if (message->type != RAFT_IO_REQUEST_VOTE && message->type != RAFT_IO_REQUEST_VOTE_RESULT &&
        message->type != RAFT_IO_APPEND_ENTRIES_RESULT) {
        return false;
    }
    LIST_FOR_EACH (link, &io->held) {
        held = container_of(link, struct io_held, link);
        if (held->message.server_id == message->server_id && held->message.type == message->type) {
            list_remove(link);
            free(held);
            break;
        }
    }
    held = memory_zero(sizeof *held);
    held->message = *message;
    snprintf(held->address, sizeof held->address, "%s", message->server_address);
    held->message.server_address = held->address;
    list_append(&io->held, &held->link);
    return true;
}

static void release_held(struct io *io)
{
    LIST_FOR_EACH (link, &io->held) {
        struct io_held *held = container_of(link, struct io_held, link);

        list_remove(link);
        if (io->is_started) {
            (void)transport_send(io->transport, &held->message);
        }
        free(held);
    }
}

/* libraft 0.15 assumes that a vote is stored at once, so its messages are delayed until the
 * write has finished. Returns false if the message is lost. */
static bool send_or_hold(struct io *io, const struct raft_message *message)
{
    if (!storage_vote_is_durable(io->storage)) {
        return hold(io, message);
    }
    return message->type != RAFT_IO_INSTALL_SNAPSHOT && transport_send(io->transport, message);
}

static int io_send(struct raft_io *raft_io, struct raft_io_send *request,
                   const struct raft_message *message, raft_io_send_cb cb)
{
    struct io *io = io_of(raft_io);
    struct raft_message plain = *message;
    struct io_done *done;

    plain.server_address = io_plain_address(message->server_address);
    if (message->type == RAFT_IO_INSTALL_SNAPSHOT && storage_vote_is_durable(io->storage) &&
        !io_snapshot_is_backing_off(io, message->server_id)) {
        io_send_snapshot(io, request, &plain, cb);
        return 0;
    }
    done = complete_later(io);
    done->send = request;
    done->send_cb = cb;
    /* libraft probes a peer again if a send to it failed. */
    done->status = send_or_hold(io, &plain) ? 0 : RAFT_NOCONNECTION;
    return 0;
}

/* After the link to a dead leader broke, its last messages may still arrive on the other link, and
 * make it look alive for another election time-out. Without a link, no answer could reach it
 * anyway. */
static bool is_from_lost_leader(const struct io *io, const struct raft_message *message)
{
    struct transport_peer peer;

    return message->type == RAFT_IO_APPEND_ENTRIES &&
           transport_peer(io->transport, message->server_id, &peer) && !peer.up;
}

void io_receive(struct io *io, struct raft_message *message)
{
    if (io->is_started && !is_from_lost_leader(io, message)) {
        io->recv(&io->raft_io, message);
    } else {
        frame_release_message(message);
    }
}

/* --- disk ------------------------------------------------------------------------------------ */

static int io_load(struct raft_io *raft_io, raft_term *term, raft_id *voted_for,
                   struct raft_snapshot **snapshot, raft_index *start_index,
                   struct raft_entry **entries, size_t *n_entries)
{
    storage_load(io_of(raft_io)->storage, term, voted_for, snapshot, start_index, entries,
                 n_entries);
    return 0;
}

static int io_bootstrap(struct raft_io *raft_io, const struct raft_configuration *configuration)
{
    struct reason why;

    return storage_bootstrap(io_of(raft_io)->storage, configuration, &why) == OK
               ? 0
               : RAFT_CANTBOOTSTRAP;
}

static int io_recover(struct raft_io *, const struct raft_configuration *)
{
    return RAFT_INVALID; /* A lost quorum is restored from a backup, not by rewriting a log. */
}

/* The write begins in the next turn, so that it includes the vote that often follows a term. */
static void vote_changes(struct io *io)
{
    if (storage_vote_is_durable(io->storage)) {
        io->vote_ms = uv_now(io->loop);
    }
    uv_idle_start(&io->idle, idle_cb);
}

static int io_set_term(struct raft_io *raft_io, raft_term term)
{
    struct io *io = io_of(raft_io);

    vote_changes(io);
    storage_set_term(io->storage, term);
    return 0;
}

static int io_set_vote(struct raft_io *raft_io, raft_id id)
{
    struct io *io = io_of(raft_io);

    vote_changes(io);
    storage_set_vote(io->storage, id);
    return 0;
}

uint64_t io_vote_stored(struct io *io)
{
    release_held(io);
    return uv_now(io->loop) - io->vote_ms;
}

static int io_append(struct raft_io *raft_io, struct raft_io_append *request,
                     const struct raft_entry entries[], unsigned n, raft_io_append_cb cb)
{
    storage_append(io_of(raft_io)->storage, request, entries, n, cb);
    return 0;
}

static int io_truncate(struct raft_io *raft_io, raft_index index)
{
    storage_truncate(io_of(raft_io)->storage, index);
    return 0;
}

static int io_snapshot_get(struct raft_io *raft_io, struct raft_io_snapshot_get *request,
                           raft_io_snapshot_get_cb cb)
{
    struct io_done *done = complete_later(io_of(raft_io));

    done->get = request;
    done->get_cb = cb;
    return 0;
}

/* --- time, chance, life ---------------------------------------------------------------------- */

static raft_time io_time(struct raft_io *raft_io)
{
    return uv_now(io_of(raft_io)->loop);
}

static int io_random(struct raft_io *, int min, int max)
{
    PRE(min <= max);
    return min + (int)(random_u64() % (uint64_t)(max - min + 1));
}

void io_tick(struct io *io)
{
    PRE(io->is_started);
    if (storage_vote_is_durable(io->storage)) {
        io->tick(&io->raft_io);
    }
}

static void timer_cb(uv_timer_t *timer)
{
    struct io *io = timer->data;

    if (!io->is_timer_held) {
        io_tick(io);
    }
}

static int io_init_cb(struct raft_io *, raft_id id, const char *address)
{
    (void)id;
    (void)address;
    return 0;
}

static int io_start(struct raft_io *raft_io, unsigned msecs, raft_io_tick_cb tick,
                    raft_io_recv_cb recv)
{
    struct io *io = io_of(raft_io);

    io->tick = tick;
    io->recv = recv;
    io->is_started = true;
    uv_timer_start(&io->timer, timer_cb, msecs, msecs);
    transport_start(io->transport);
    return 0;
}

static void idle_closed_cb(uv_handle_t *handle)
{
    struct io *io = handle->data;

    io->close_cb(&io->raft_io);
}

/* Runs in a turn after the mailbox's handle is closed, so that the callback may free io. */
static void timer_closed_cb(uv_handle_t *handle)
{
    struct io *io = handle->data;

    uv_close((uv_handle_t *)&io->idle, idle_closed_cb);
}

static void close_handles(struct io *io)
{
    mailbox_close(&io->mailbox, NULL);
    uv_close((uv_handle_t *)&io->timer, timer_closed_cb);
}

static void storage_closed_cb(void *data)
{
    struct io *io = data;

    CHECK(list_is_empty(&io->sends) && io->put == NULL && io->incoming == NULL);
    close_handles(io);
}

static void transport_closed_cb(void *data)
{
    struct io *io = data;

    io->transport = NULL;
    complete_all(io);
    storage_close(io->storage, storage_closed_cb, io);
}

static void io_close(struct raft_io *raft_io, raft_io_close_cb cb)
{
    struct io *io = io_of(raft_io);

    io->close_cb = cb;
    io->is_started = false;
    release_held(io);
    uv_timer_stop(&io->timer);
    transport_close(io->transport, transport_closed_cb, io);
}

void io_init(struct io *io, uv_loop_t *loop, struct snapshot_content content)
{
    *io = (struct io){.loop = loop, .content = content};
    list_init(&io->done);
    list_init(&io->held);
    list_init(&io->sends);
    uv_timer_init(loop, &io->timer);
    uv_idle_init(loop, &io->idle);
    io->timer.data = io;
    io->idle.data = io;
    mailbox_init(&io->mailbox, loop);
    io->raft_io = (struct raft_io){
        .version = 1,
        .init = io_init_cb,
        .close = io_close,
        .load = io_load,
        .start = io_start,
        .bootstrap = io_bootstrap,
        .recover = io_recover,
        .set_term = io_set_term,
        .set_vote = io_set_vote,
        .send = io_send,
        .append = io_append,
        .truncate = io_truncate,
        .snapshot_put = io_snapshot_put,
        .snapshot_get = io_snapshot_get,
        .time = io_time,
        .random = io_random,
    };
}
