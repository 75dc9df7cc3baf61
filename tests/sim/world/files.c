#include "tests/sim/world/files.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "raft/consensus.h"
#include "raft/log_clock.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/placement.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/sim/world/carry.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/world.h"

#include <stdio.h>

constexpr unsigned PROPOSE_MS = 3000;

struct bytes content_bytes(unsigned content, char text[CONTENT_TEXT_MAX])
{
    snprintf(text, CONTENT_TEXT_MAX, "content %u", content);
    return bytes_of_string(text);
}

void content_digest(unsigned content, struct digest *out)
{
    char text[CONTENT_TEXT_MAX];

    digest_of(DIGEST_SHA256, content_bytes(content, text), out);
}

bool files_go_in_log(void)
{
    return world_current()->seed % 5 == 3;
}

void files_hear(struct host *host, uint64_t log_time_ms)
{
    if (host->files.heard_ms < log_time_ms) {
        host->files.heard_ms = log_time_ms;
    }
}

uint64_t files_log_time(struct host *host)
{
    return host->files.log_ms + (engine_now() - host->files.steady_us) / 1000;
}

uint64_t files_agreed_time(struct host *host, struct catalog_txn *txn)
{
    uint64_t newest_ms = catalog_last_stamp(txn), now_ms = files_log_time(host);
    uint64_t clocks_ms = log_clock_ms(host->consensus);

    now_ms = now_ms > clocks_ms ? now_ms : clocks_ms;
    return now_ms > newest_ms ? now_ms : newest_ms;
}

struct writing {
    struct host *host;
    uint64_t life, mark_ms;
    unsigned content;
    void (*cb)(void *data);
    void *data;
};

static void written(void *data, uint64_t life)
{
    struct writing *writing = data;
    struct file *file = &writing->host->files.items[writing->content];

    if (writing->life != life) {
        return;
    }
    if (!file->is_there || file->mark_ms < writing->mark_ms) {
        file->mark_ms = writing->mark_ms;
    }
    file->is_there = true;
    writing->cb(writing->data);
}

static void write_done(void *data, uint64_t life)
{
    struct host *host = ((struct writing *)data)->host;

    if (host->life == life && host->is_up) {
        loop_post(host, written, data, life);
    }
}

void file_write(struct host *host, unsigned content, void (*cb)(void *data), void *data)
{
    struct writing *writing = seed_alloc(sizeof *writing);

    *writing = (struct writing){host, host->life, host->files.heard_ms, content, cb, data};
    engine_at(engine_now() + host->disk.sync_us + draw(0, 3000), write_done, writing, host->life);
}

void files_wipe(struct host *host)
{
    host->files = (struct files){};
}

/* --- copying ---------------------------------------------------------------------------------- */

/* One copy of a copying, on its way to a host and back. */
struct copy {
    struct copying *copying;
    struct host *host;
    uint64_t node_id; /* Whose disk it was written to. */
};

struct note {
    struct proposal proposal;
    struct host *host;
    bool is_turn; /* The host's own proposal: one at a time. */
};

static void noted(struct proposal *proposal, enum error, uint64_t index, struct bytes result)
{
    struct note *note = container_of(proposal, struct note, proposal);

    (void)index;
    (void)result;
    if (note->is_turn) {
        note->host->files.is_proposing = false;
    }
}

void files_propose(struct host *host, struct buffer *command, bool is_turn)
{
    struct note *note = seed_alloc(sizeof *note);

    note->host = host;
    note->is_turn = is_turn;
    host->files.is_proposing |= is_turn;
    CHECK(buffer_status(command) == OK);
    consensus_propose(host->consensus, &note->proposal, buffer_view(command), PROPOSE_MS, noted);
    buffer_release(command);
}

void files_note_holder(struct host *host, uint64_t holder, unsigned content, uint64_t as_of_ms)
{
    struct buffer command;
    struct command_id id;
    struct digest digest;

    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    content_digest(content, &digest);
    command_blob_holders(&command, &id, holder, &digest, 1, true, as_of_ms);
    files_propose(host, &command, false);
}

static void copy_told(void *data, uint64_t life)
{
    struct copy *copy = data;
    struct copying *copying = copy->copying;

    if (copying->life != life || copying->host->is_stopping) {
        return;
    }
    if (copying->is_called) {
        files_note_holder(copying->host, copy->node_id, copying->content, copying->as_of_ms);
        return;
    }
    copying->holders[copying->n_holders++] = copy->node_id;
    if (copying->n_holders >= WRITE_QUORUM_DEFAULT &&
        files_span_zones(copying->holders, copying->n_holders)) {
        copying->is_called = true;
        copying->cb(copying);
    }
}

static void copy_written(void *data)
{
    struct copy *copy = data;

    carry(copy->host, copy->copying->host, copy_told, copy);
}

static void copy_asked(void *data, uint64_t life)
{
    struct copy *copy = data;

    (void)life;
    copy->node_id = copy->host->node_id;
    files_hear(copy->host, copy->copying->as_of_ms);
    file_write(copy->host, copy->copying->content, copy_written, copy);
}

static void copy_to(struct copying *copying, struct host *to)
{
    struct copy *copy = seed_alloc(sizeof *copy);

    *copy = (struct copy){copying, to, 0};
    carry(copying->host, to, copy_asked, copy);
}

/* To the host itself, and to those that should hold it; now and then to all, as when one of them
 * did not answer. */
void files_copy(struct copying *copying, struct host *host, unsigned content, unsigned slot,
                void (*cb)(struct copying *copying), void *data)
{
    struct world *world = world_current();
    struct placement placement;
    struct catalog_txn txn;
    bool is_for_all = one_in(4);

    catalog_read(host->catalog, &txn);
    catalog_placement(&txn, &placement);
    *copying = (struct copying){.host = host,
                                .life = host->life,
                                .content = content,
                                .as_of_ms = catalog_last_stamp(&txn),
                                .cb = cb,
                                .data = data};
    catalog_read_end(&txn);
    for (unsigned i = 0; i < world->n_hosts; i++) {
        struct host *to = &world->hosts[i];

        if (to == host || is_for_all ||
            placement_wants(&placement, slot, COPIES_DEFAULT, to->node_id)) {
            copy_to(copying, to);
        }
    }
}
