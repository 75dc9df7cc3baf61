/* What each host does about its files, a few times a second: filing, repair, collection. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "raft/core.h"
#include "raft/log_clock.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/command.h"
#include "store/catalog/content/collection.h"
#include "store/catalog/content/copy_rule.h"
#include "store/catalog/content/grace.h"
#include "store/catalog/content/grace_watch.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/level.h"
#include "store/catalog/placement.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"
#include "tests/lib/old_commands.h"
#include "tests/sim/world/bucket.h"
#include "tests/sim/world/carry.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/files_private.h"
#include "tests/sim/world/retention.h"
#include "tests/sim/world/world.h"

#include <raft.h>

constexpr unsigned TICK_US = 200000;
constexpr unsigned FETCH_US = 3000000; /* Then it is asked for again. */
constexpr unsigned FILE_US = 500000;   /* Then it is filed again. */
constexpr unsigned COLLECT_N = 16;
#define ACTOR bytes_of_string("node")

/* --- repair ----------------------------------------------------------------------------------- */

static struct host *host_of(uint64_t node_id)
{
    struct world *world = world_current();

    for (unsigned i = 0; i < world->n_hosts; i++) {
        if (world->hosts[i].node_id == node_id) {
            return &world->hosts[i];
        }
    }
    return NULL;
}

struct fetch {
    struct host *to, *from;
    uint64_t life, as_of_ms;
    unsigned content;
};

static void fetch_written(void *data)
{
    const struct fetch *fetch = data;

    if (!fetch->to->is_stopping) {
        files_note_holder(fetch->to, fetch->to->node_id, fetch->content, fetch->as_of_ms);
    }
}

static void fetch_came(void *data, uint64_t life)
{
    struct fetch *fetch = data;

    if (fetch->life == life) {
        file_write(fetch->to, fetch->content, fetch_written, fetch);
    }
}

static void fetch_asked(void *data, uint64_t life)
{
    struct fetch *fetch = data;

    (void)life;
    if (fetch->from->files.items[fetch->content].is_there) {
        carry(fetch->from, fetch->to, fetch_came, fetch);
    }
}

static void fetch_start(struct host *host, struct catalog_txn *txn, unsigned content,
                        const uint64_t *holders, size_t n_holders)
{
    struct file *file = &host->files.items[content];
    struct fetch *fetch;
    struct host *from = host_of(holders[draw(0, n_holders - 1)]);

    if (from == NULL || engine_now() < file->fetched_us + FETCH_US) {
        return;
    }
    file->fetched_us = engine_now();
    fetch = seed_alloc(sizeof *fetch);
    *fetch = (struct fetch){host, from, host->life, catalog_last_stamp(txn), content};
    files_hear(host, fetch->as_of_ms);
    carry(host, from, fetch_asked, fetch);
}

static void fetch_from_bucket(struct host *host, struct catalog_txn *txn, unsigned content,
                              const struct blob_record *blob)
{
    struct fetch *fetch = seed_alloc(sizeof *fetch);

    *fetch = (struct fetch){host, NULL, host->life, catalog_last_stamp(txn), content};
    files_hear(host, fetch->as_of_ms);
    if (bucket_has(content, blob)) {
        file_write(host, content, fetch_written, fetch);
    }
}

/* As node/content/flusher.c, but often late, so that faults and drops come in between. */
static void file_unfiled(struct host *host, struct catalog_txn *txn,
                         const struct placement *placement, unsigned content,
                         const struct blob_record *blob)
{
    struct file *file = &host->files.items[content];
    struct fetch *fetch;

    if (engine_now() < file->filed_us + FILE_US || !one_in(3) ||
        !blob_is_due_for_filing(placement, blob, COPIES_DEFAULT, host->node_id,
                                files_agreed_time(host, txn))) {
        return;
    }
    file->filed_us = engine_now();
    fetch = seed_alloc(sizeof *fetch);
    *fetch = (struct fetch){host, NULL, host->life, catalog_last_stamp(txn), content};
    files_hear(host, fetch->as_of_ms);
    if (is_holder(blob->holders, blob->n_holders, host->node_id)) {
        fetch_written(fetch);
    } else {
        file_write(host, content, fetch_written, fetch);
    }
}

static void file_remove(struct host *host, unsigned content)
{
    struct file *file = &host->files.items[content];

    trace_line("h%u: removes content %u", host->number, content);
    file->is_there = false;
    file->removed_at = host->last_applied;
}

/* A copy that the log let go of; it may have been claimed since. */
static void look_at_release(struct host *host, unsigned content, const struct blob_record *blob,
                            uint64_t now_ms)
{
    const struct file *file = &host->files.items[content];

    for (size_t i = 0; i < blob->n_releases; i++) {
        if (blob->releases[i].member != host->node_id || !file->is_there) {
            continue;
        }
        if (file->mark_ms < blob->releases[i].time_ms) {
            file_remove(host, content);
        } else if (!host->files.is_proposing) {
            files_hear(host, now_ms);
            files_note_holder(host, host->node_id, content, now_ms);
        }
    }
}

/* Where the command can carry the evidence, it is sent even if that is too weak: apply decides. */
void files_release(struct host *host, struct catalog_txn *txn, unsigned content,
                   const struct blob_record *blob, uint64_t object, bool is_turn)
{
    bool carries_evidence = catalog_level(txn) >= LEVEL_8;
    struct copy_evidence asked, evidence = {.object = object};
    struct buffer command;
    struct command_id id;
    struct digest digest;

    copies_to_confirm(txn, blob, host->node_id, COPY_RELEASE, &asked);
    for (size_t i = 0; i < asked.n_holders; i++) {
        const struct host *holder = host_of(asked.holders[i]);

        if (holder != NULL && holder->is_up && holder->files.items[content].is_there) {
            evidence.holders[evidence.n_holders++] = asked.holders[i];
        }
    }
    if (!carries_evidence && !copy_may_go(txn, blob, host->node_id, COPY_RELEASE, &evidence)) {
        return;
    }
    content_digest(content, &digest);
    buffer_init(&command, COMMAND_MAX);
    command_id_make(&id);
    if (carries_evidence) {
        command_blob_release_confirmed(&command, &id, host->node_id, &digest, &evidence, 1);
    } else {
        command_blob_release(&command, &id, host->node_id, &digest, 1);
    }
    files_propose(host, &command, is_turn);
}

/* What the log says that this host has, it has; what it should have it fetches. */
static void look_at_content(struct host *host, struct catalog_txn *txn,
                            const struct placement *placement, unsigned content)
{
    const struct file *file = &host->files.items[content];
    uint64_t holders[HOLDERS_MAX];
    struct blob_record blob;
    struct digest digest;
    size_t n;

    content_digest(content, &digest);
    if (catalog_blob(txn, &digest, &blob) != OK) {
        return;
    }
    n = catalog_live_holders(txn, &blob, holders);
    /* After a restart the catalog may be behind the disk for a while. */
    if (is_holder(holders, n, host->node_id) && !file->is_there &&
        catalog_txn_index(txn) >= file->removed_at) {
        violation("I-15: h%u has no file of content %u, though the log names it as a holder",
                  host->number, content);
    }
    look_at_release(host, content, &blob, catalog_last_stamp(txn));
    if (blob.is_unfiled) {
        file_unfiled(host, txn, placement, content, &blob);
    }
    switch (blob_duty(placement, &blob, COPIES_DEFAULT, host->node_id)) {
    case DUTY_NONE:
        if (blob_is_cold(&blob) && !world_current()->is_calm && one_in(10)) { /* A pull. */
            fetch_from_bucket(host, txn, content, &blob);
        }
        break;
    case DUTY_REPAIR:
    case DUTY_MOVE:
        if (n > 0) {
            fetch_start(host, txn, content, holders, n);
        } else {
            fetch_from_bucket(host, txn, content, &blob);
        }
        break;
    case DUTY_RELEASE:
        if (!host->files.is_proposing) {
            files_release(host, txn, content, &blob, 0, true);
        }
        break;
    }
}

/* --- collection ------------------------------------------------------------------------------- */

static void remove_dropped(struct host *host, struct catalog_txn *txn)
{
    struct drop drop;

    DROP_FOR_EACH (drop, txn, &host->files.cursor) {
        for (unsigned i = 0; i < CONTENTS; i++) {
            const struct file *file = &host->files.items[i];
            struct digest digest;

            content_digest(i, &digest);
            if (file->is_there && digest_equal(&digest, &drop.digest) &&
                (file->mark_ms < drop.time_ms || world_current()->bug == BUG_GENERATION_IGNORED)) {
                file_remove(host, i);
            }
        }
        host->files.cursor = drop;
    }
}

/* Files that nobody has told the log about for a grace period: of unknown content, which goes; or
 * copies of which whoever asked for them never heard. */
static void walk(struct host *host, struct catalog_txn *txn)
{
    struct digest unknown[CONTENTS];
    struct collection_setting setting;
    struct buffer command;
    struct command_id id;
    size_t n = 0;

    catalog_collection_setting(txn, &setting);
    for (unsigned i = 0; i < CONTENTS; i++) {
        struct file *file = &host->files.items[i];
        struct blob_record blob;

        if (!file->is_there || file->mark_ms + setting.grace_ms >= files_log_time(host)) {
            continue;
        }
        content_digest(i, &unknown[n]);
        if (catalog_blob(txn, &unknown[n], &blob) != OK) {
            n++;
        } else if (!is_holder(blob.holders, blob.n_holders, host->node_id)) {
            files_hear(host, catalog_last_stamp(txn));
            file->mark_ms = host->files.heard_ms;
            files_note_holder(host, host->node_id, i, catalog_last_stamp(txn));
        }
    }
    if (n > 0) {
        buffer_init(&command, COMMAND_MAX);
        command_id_make(&id);
        command_drop_unknown(&command, &id, ACTOR, unknown, n);
        files_propose(host, &command, true);
    }
}

static void collect(struct host *host, struct catalog_txn *txn)
{
    struct collection_setting setting;
    struct grace_due first;
    uint64_t end_ms;
    struct buffer command;
    struct command_id id;

    catalog_collection_setting(txn, &setting);
    grace_watch_poll(&host->files.graces, engine_now() / 1000, catalog_last_stamp(txn),
                     log_clock_ms(host->consensus), setting.grace_ms);
    end_ms = grace_watch_end(&host->files.graces, engine_now() / 1000);
    if (host->consensus->raft.state == RAFT_LEADER && grace_first_due(txn, end_ms, &first)) {
        buffer_init(&command, COMMAND_MAX);
        command_id_make(&id);
        command_collect(&command, &id, ACTOR, end_ms, COLLECT_N);
        files_propose(host, &command, true);
    }
}

/* --- a host's turn ---------------------------------------------------------------------------- */

static void turn(void *data, uint64_t life)
{
    struct host *host = data;
    struct files *files = &host->files;
    struct placement placement;
    struct catalog_txn txn;
    uint64_t log_ms;

    if (host->life != life || host->is_stopping || host->consensus == NULL) {
        return;
    }
    if (files->life != life) {
        files->life = life;
        files->cursor = (struct drop){};
        files->graces = (struct grace_watch){};
        files->is_proposing = false;
    }
    catalog_read(host->catalog, &txn);
    log_ms = catalog_last_stamp(&txn);
    if (log_ms != files->log_ms) {
        files->log_ms = log_ms;
        files->steady_us = engine_now();
    }
    remove_dropped(host, &txn);
    catalog_placement(&txn, &placement);
    for (unsigned i = 0; i < CONTENTS; i++) {
        if (files_go_in_log()) {
            files_check_kept(&txn, i);
        }
        look_at_content(host, &txn, &placement, i);
    }
    if (!files->is_proposing) {
        collect(host, &txn);
    }
    if (!files->is_proposing && one_in(10)) {
        walk(host, &txn);
    }
    if (!files->is_proposing) {
        retention_turn(host, &txn);
    }
    bucket_turn(host, &txn);
    catalog_read_end(&txn);
}

static void tick(void *data, uint64_t word)
{
    struct host *host = data;

    if (host->is_up && host->consensus != NULL && !host->is_stopping) {
        loop_post(host, turn, host, host->life);
    }
    engine_at(engine_now() + TICK_US, tick, host, word);
}

void files_start(void)
{
    struct world *world = world_current();

    for (unsigned i = 0; i < world->n_hosts; i++) {
        engine_at(engine_now() + draw(0, TICK_US), tick, &world->hosts[i], 0);
    }
}
