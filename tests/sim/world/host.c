#include "tests/sim/world/host.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/error.h"
#include "node/core/control/catalog_machine.h"
#include "promotion/machine/command_table.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "raft/membership.h"
#include "raft/surviving_state.h"
#include "store/catalog/access/joining.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/command.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/recovery.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"
#include "tests/sim/world/engine.h"
#include "tests/sim/world/identities.h"
#include "tests/sim/world/world.h"

#include <dirent.h>
#include <lmdb.h>
#include <stdio.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

constexpr unsigned MEMBERS_TICK_MS = 250;
constexpr unsigned ROWS_MAX = 256;
constexpr unsigned START_AFTER_US = 2500000;
constexpr unsigned ANNOUNCE_MS = 5000;
constexpr unsigned PACED_SEEDS = 8; /* One in so many. */

/* --- the product's machine, with checks ------------------------------------------------------- */

static void apply(void *data, const struct entry *entry, struct buffer *results)
{
    struct host *host = host_current();
    struct entry copy = *entry;

    copy.is_followed = entry->is_followed && one_in(2);
    /* A busy processor: what is committed is applied in parts. A process that is killed here must
     * not leave a transaction of LMDB's in this one. */
    if (!host->is_in_transaction && one_in(16)) {
        fiber_sleep(draw(0, 100000));
    }
    host->is_in_transaction = copy.is_followed;
    /* The clients are too few to keep a log busy (raft/pace.h). */
    if (host->consensus != NULL && host->consensus->machine.publish != NULL && one_in(2)) {
        host->consensus->pace.is_busy = true;
    }
    if (host->world->bug == BUG_STATE_DIFFERS && host->number == 1 && one_in(100)) {
        copy.time_ms++;
    }
    catalog_machine(data).apply(data, &copy, results);
    if (catalog_applied_index(data) == entry->index) {
        check_applied(host);
    }
}

static void publish(void *data)
{
    struct host *host = host_current();

    catalog_publish(data);
    host->is_in_transaction = false;
    if (catalog_applied_index(data) != host->last_applied) {
        check_applied(host);
    }
}

static enum error restore(void *data, uint64_t index,
                          enum error (*source)(void *, void *, size_t, size_t *), void *source_data,
                          struct reason *why)
{
    enum error error = catalog_machine(data).restore(data, index, source, source_data, why);

    if (error == OK) {
        check_applied(host_current());
    }
    return error;
}

/* --- a process ------------------------------------------------------------------------------- */

static void announced_cb(struct proposal *proposal, enum error error, uint64_t index,
                         struct bytes result)
{
    struct host *host = proposal->data;

    (void)error, (void)index, (void)result;
    host->is_announcing = false;
}

/* As node/core/control/announcer.c does after a move. */
static void announce(struct host *host, struct catalog_txn *txn)
{
    char address[MEMBER_ADDRESS_MAX];
    struct member_record member;
    struct command_id id;
    struct buffer command;

    host_address(host, address);
    if (host->is_announcing || host->is_stopping ||
        catalog_member(txn, host->node_id, &member) != OK ||
        bytes_equal_string(member.raft_address, address)) {
        return;
    }
    member.raft_address = bytes_of_string(address);
    command_id_make(&id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    command_member_put(&command, &id, BYTES_LITERAL("node/moved"), &member, BYTES_NONE, NULL);
    host->announcement.data = host;
    host->is_announcing = true;
    consensus_propose(host->consensus, &host->announcement, buffer_view(&command), ANNOUNCE_MS,
                      announced_cb);
    buffer_release(&command);
}

static void look_at_places(struct host *host, struct catalog_txn *txn)
{
    bool knew = host->knows_places;

    host->knows_places = true;
    for (unsigned i = 0; i < host->world->n_hosts; i++) {
        const struct host *other = &host->world_hosts[i];
        char address[MEMBER_ADDRESS_MAX];
        struct member_record member;

        host_address(other, address);
        host->knows_places = host->knows_places &&
                             catalog_member(txn, other->node_id, &member) == OK &&
                             bytes_equal_string(member.raft_address, address);
    }
    if (host->knows_places && !knew) {
        host->knows_since = catalog_applied_index(host->catalog);
    }
}

bool host_keeps_places(struct host *host)
{
    return host->is_up && host->consensus != NULL && host->knows_places &&
           host->saved_index >= host->knows_since;
}

static void members_timer_cb(uv_timer_t *timer)
{
    struct host *host = container_of(timer, struct host, members_timer);
    struct membership wanted = {.n_wanted = 0};
    struct member_record record;
    struct consensus_status status;
    struct catalog_txn txn;

    consensus_status(host->consensus, &status);
    host->saved_index = status.progress.snapshot_index;
    catalog_read(host->catalog, &txn);
    MEMBER_FOR_EACH (record, &txn) {
        struct member *member = &wanted.wanted[wanted.n_wanted++];

        *member = (struct member){.id = record.id, .is_nonvoting = record.labels.is_nonvoting};
        snprintf(member->address, sizeof member->address, "%.*s", BYTES_ARG(record.raft_address));
    }
    announce(host, &txn);
    look_at_places(host, &txn);
    catalog_read_end(&txn);
    if (wanted.n_wanted > 0 && !host->is_stopping) {
        consensus_want_members(host->consensus, wanted.wanted, wanted.n_wanted);
        /* A real node takes a checkpoint only after an upgrade, which few faults would meet. */
        if (host->world->seed % 7 == 5) {
            host->consensus->gossip.free_bytes = INT64_MAX; /* Virtual disks report no size. */
            consensus_want_checkpoint(host->consensus, status.progress.applied_index / 16 * 16);
        }
    }
}

static bool open_catalog(struct host *host, struct reason *why)
{
    static const struct command_row *rows[ROWS_MAX];
    size_t n = 0;

    for (size_t i = 0; i < catalog_commands_n; i++) {
        rows[n++] = &catalog_commands[i];
    }
    for (size_t i = 0; i < promotion_commands_n; i++) {
        rows[n++] = &promotion_commands[i];
    }
    rows[n++] = &recovery_command;
    CHECK(n <= ROWS_MAX);
    return catalog_open(host->catalog_directory, rows, n, &host->catalog, why) == OK;
}

void host_directory(const struct host *host, char out[32])
{
    snprintf(out, 32, DISK_ROOT "h%u%s", host->number, host->is_recovered ? "/new" : "");
}

const char *host_cluster(const struct host *host)
{
    return host->is_recovered ? RECOVERED_ID : CLUSTER_ID;
}

static bool open_consensus(struct host *host, struct reason *why)
{
    char directory[32], address[MEMBER_ADDRESS_MAX];
    struct consensus_options options = {
        .loop = &host->loop.uv,
        .directory = directory,
        .id = host->node_id,
        .cluster = host_cluster(host),
        .address = address,
        .tls = identity_context(host),
        .machine = catalog_machine(host->catalog),
        .snapshot_threshold = host->world->snapshot_threshold,
        .snapshot_trailing = host->world->snapshot_trailing,
        .segment_size = 4096,
        .data = host,
    };
    bool bootstraps = host->bootstraps;

    options.machine.apply = apply;
    options.machine.publish = host->world->seed % PACED_SEEDS == 0 ? publish : NULL;
    options.machine.restore = restore;
    host_directory(host, directory);
    host_address(host, address);
    if (consensus_open(&options, &host->consensus, why) != OK) {
        return false;
    }
    if (bootstraps && consensus_bootstrap(host->consensus, why) != OK) {
        return false;
    }
    host->bootstraps = false;
    return consensus_start(host->consensus, why) == OK;
}

/* --- what a recovery would find --------------------------------------------------------------- */

/* What the member noted as committed is what the cluster has applied there. */
static void apply_surviving(void *data, const struct entry *entry, struct buffer *results)
{
    const struct checks *checks = &world_current()->checks;
    struct entry copy = *entry;
    struct catalog_txn txn;
    char hash[65];

    copy.is_followed = false;
    catalog_machine(data).apply(data, &copy, results);
    catalog_read(data, &txn);
    catalog_txn_hash(&txn, hash);
    catalog_read_end(&txn);
    CHECK(entry->index < CHECK_INDEXES_MAX);
    if (world_current()->bug != BUG_STATE_DIFFERS &&
        entry->index <= host_current()->surviving.committed &&
        checks->applied[entry->index].hash[0] != '\0' &&
        memcmp(checks->applied[entry->index].hash, hash, sizeof hash) != 0) {
        violation("recovery: h%u noted index %llu as committed, and has another state there",
                  host_current()->number, (unsigned long long)entry->index);
    }
}

/* Before a process runs: read its disk as `caisson cluster recover` does. */
static void read_surviving_state(struct host *host)
{
    struct reason why = {""};
    char directory[32];
    struct surviving_state_options options = {
        .directory = directory, .cluster = CLUSTER_ID, .id = host->node_id};
    enum error error;

    if (!open_catalog(host, &why)) {
        fail_stop("node %llu does not start: %s", (unsigned long long)host->node_id, why.text);
    }
    host_directory(host, directory);
    options.machine = catalog_machine(host->catalog);
    options.machine.apply = apply_surviving;
    error = surviving_state_apply(&options, &host->surviving, &why);
    if (!host->may_stop &&
        ((error != OK && error != ERROR_NOT_FOUND) || host->surviving.damage.text[0] != '\0')) {
        violation("recovery: what h%u has cannot be read: %s%s", host->number, why.text,
                  host->surviving.damage.text);
    }
}

/* The catalog is made anew, as after a crash: it has entries that may never be committed. */
static void drop_catalog(struct host *host)
{
    mdb_env_close(host->catalog->current->mdb);
    host->catalog = NULL;
}

static void found_anew(struct host *host)
{
    struct surviving_state_founder founder = {.cluster = RECOVERED_ID,
                                              .id = host->node_id,
                                              .term = host->surviving.last_term + 1,
                                              .segment_size = 4096};
    char directory[32], address[MEMBER_ADDRESS_MAX];
    struct reason why = {""};

    host->recovers = false;
    host->is_recovered = true;
    host_directory(host, directory);
    host_address(host, address);
    founder.directory = directory;
    founder.address = address;
    founder.machine = catalog_machine(host->catalog);
    tls_identity_recover(host);
    if (surviving_state_bootstrap(&founder, &why) != OK) {
        fail_stop("h%u cannot begin a new cluster: %s", host->number, why.text);
    }
}

static void gone(struct host *host)
{
    host->is_up = false;
    host->life++;
    host->consensus = NULL;
    host->catalog = NULL;
    host->is_in_transaction = false;
    host->paused_until = 0;
    trace_line("h%u: its process is gone", host->number);
}

static void start_again(void *data, uint64_t life)
{
    struct host *host = data;

    if (host->life == life) {
        host_start(host);
    }
}

void host_start_in(struct host *host, uint64_t us)
{
    engine_at(engine_now() + us, start_again, host, host->life);
}

/* After a clean stop, from outside the fiber that it ran in. */
static void stopped(void *data, uint64_t life)
{
    struct host *host = data;

    if (host->life == life) {
        network_drop(host, true);
        fibers_drop(host);
        disk_close_files(&host->disk);
        gone(host);
        host_start_in(host, draw(0, START_AFTER_US));
    }
}

static void host_main(void *data)
{
    struct host *host = data;
    struct reason why = {""};

    loop_open(&host->loop);
    if (host->recovers || one_in(8)) {
        read_surviving_state(host);
        if (host->recovers) {
            found_anew(host);
        }
        drop_catalog(host);
    }
    if (open_catalog(host, &why)) {
        host->last_applied = catalog_applied_index(host->catalog);
    }
    if (host->catalog != NULL) {
        tls_identity_open(host);
    }
    if (host->catalog == NULL || !open_consensus(host, &why)) {
        fail_stop("node %llu does not start: %s", (unsigned long long)host->node_id, why.text);
    }
    tls_identity_start(host);
    CHECK(uv_timer_init(&host->loop.uv, &host->members_timer) == 0);
    uv_timer_start(&host->members_timer, members_timer_cb, MEMBERS_TICK_MS, MEMBERS_TICK_MS);
    loop_run(host, check_turn);
    catalog_close(host->catalog);
    host->catalog_is_kept = true;
    engine_at(engine_now(), stopped, host, host->life);
}

void host_start(struct host *host)
{
    if (host->is_up || host->is_away || host->node_id == 0) {
        return;
    }
    host->is_up = true;
    host->is_without_power = host->is_stopping = host->catalog_is_kept = false;
    host->is_announcing = false;
    memset(&host->announcement, 0, sizeof host->announcement);
    host->last_applied = 0;
    host->tls_offset_ms = 0;
    host->life++;
    trace_line("h%u: starts as node %llu", host->number, (unsigned long long)host->node_id);
    fiber_start(host, host_main, host);
}

void host_recover(struct host *host)
{
    host->recovers = true;
    host_start(host);
}

static void host_drop(struct host *host, bool kernel_lives)
{
    if (!host->is_up) {
        return;
    }
    network_drop(host, kernel_lives);
    fibers_drop(host);
    if (host->catalog != NULL && !host->catalog_is_kept) {
        if (host->catalog->applying.mdb != NULL) {
            table_file_abort(&host->catalog->applying);
        }
        mdb_env_close(host->catalog->current->mdb);
    }
    gone(host);
}

void host_kill(struct host *host)
{
    host_drop(host, true);
    disk_close_files(&host->disk);
}

void host_cut_power(struct host *host)
{
    host_drop(host, false);
    host->is_without_power = true;
    disk_cut(&host->disk);
}

static void closed_cb(void *data)
{
    struct host *host = data;

    host->consensus = NULL;
    loop_stop(host);
}

static void stop_in_loop(void *data, uint64_t life)
{
    struct host *host = data;

    if (host->life == life && host->consensus != NULL && !host->is_stopping) {
        host->is_stopping = true;
        tls_identity_stop(host);
        consensus_stop(host->consensus, closed_cb, host);
    }
}

void host_stop(struct host *host)
{
    if (host->is_up && host->consensus != NULL) {
        loop_post(host, stop_in_loop, host, host->life);
    }
}

void host_pause(struct host *host, uint64_t until_us)
{
    if (host->is_up && host->paused_until < until_us) {
        trace_line("h%u: paused until %llu ms", host->number, (unsigned long long)until_us / 1000);
        host->paused_until = until_us;
    }
}

/* --- life of a machine ----------------------------------------------------------------------- */

static void empty_directory(const char *path)
{
    DIR *dir = opendir(path);
    const struct dirent *item;

    while (dir != NULL && (item = readdir(dir)) != NULL) {
        if (item->d_name[0] != '.') {
            unlinkat(dirfd(dir), item->d_name, 0);
        }
    }
    if (dir != NULL) {
        closedir(dir);
    }
}

void host_address(const struct host *host, char out[MEMBER_ADDRESS_MAX])
{
    snprintf(out, MEMBER_ADDRESS_MAX, HOST_ADDRESS, host->site, host->number);
}

static void format(struct host *host)
{
    struct disk_name root = {.inode = NULL};

    disk_format(&host->disk);
    snprintf(root.path, sizeof root.path, DISK_ROOT "h%u", host->number);
    host->disk.now.items[host->disk.now.n++] = root;
    host->disk.durable.items[host->disk.durable.n++] = root;
    empty_directory(host->catalog_directory);
}

void host_init(struct host *host, struct world *world, unsigned number)
{
    host->world = world;
    host->tls[0] = 1u << 20;
    host->world_hosts = world->hosts;
    host->network = &world->network;
    host->number = number;
    mkdir(host->catalog_directory, 0700);
    format(host);
    host->disk.sync_us = draw(0, 3) == 0 ? draw(2000, 20000) : draw(50, 2000);
    host->disk.lies = world->bug == BUG_SYNC_LIES;
    host->disk.forgets_names = world->bug == BUG_NO_DIRECTORY_SYNC;
}

void host_wipe(struct host *host, uint64_t node_id)
{
    CHECK(!host->is_up);
    format(host);
    files_wipe(host);
    host->node_id = node_id;
    trace_line("h%u: wiped, node %llu now", host->number, (unsigned long long)node_id);
}

void host_release(struct host *host)
{
    host_drop(host, true);
    disk_format(&host->disk);
    empty_directory(host->catalog_directory);
}
