#include "node/serve/state.h"

#include "base/bytes.h"
#include "base/disk_watch.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/tls/tls.h"
#include "base/tls/tls_context.h"
#include "node/cluster/client_certificate.h"
#include "node/cluster/data_state.h"
#include "node/cluster/files.h"
#include "node/cluster/tls_identity.h"
#include "node/cluster/zone_file.h"
#include "node/core/client_tls.h"
#include "node/core/config.h"
#include "node/core/config_tls.h"
#include "node/core/control/announcer.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/command_tables.h"
#include "node/core/control/control.h"
#include "node/core/process.h"
#include "node/serve/bootstrap.h"
#include "node/serve/identity.h"
#include "node/serve/ordered.h"
#include "node/serve/private.h"
#include "node/serve/renewal.h"
#include "raft/consensus.h"
#include "raft/exclusion.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/transit.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/table.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>

/* The state that a node needs, opened in the order of dependencies. */

/* --- identity --------------------------------------------------------------------------------- */

struct bytes node_certificate(const struct node *node)
{
    return buffer_view(&node->files->certificate);
}

struct bytes node_key(const struct node *node)
{
    return buffer_view(&node->files->key);
}

struct bytes node_ca(const struct node *node)
{
    return buffer_view(&node->files->ca);
}

const char *node_raft_listen(const struct node *node)
{
    return node->files->identity.raft_listen;
}

const char *node_data_listen(const struct node *node)
{
    return node->files->identity.data_listen;
}

static enum error open_files(struct node *node, struct config *config, struct reason *why)
{
    enum error error;

    node->files = memory_zero(sizeof *node->files);
    error = cluster_start(node->config, node->files, why);
    if (error == OK) {
        config->recorded_plain_http = node->files->identity.plain_http;
        node->self.files = node->files;
        node->self.id = node->files->identity.member;
        node->self.name = node->files->identity.name;
        node->self.cluster = node->files->identity.cluster;
        log_setup(node->config->log_level, node->self.name);
    }
    return error;
}

/* --- TLS -------------------------------------------------------------------------------------- */

static enum error open_tls(struct node *node, struct reason *why)
{
    const struct tls_identity tls_identity = {node->files->key, node->files->certificate,
                                              node->files->ca};
    struct reason late;
    enum error error =
        tls_identity_context(&tls_identity, node->self.cluster, TLS_PEER, &node->peer_tls, why);

    if (error == OK) {
        error = tls_identity_context(&tls_identity, node->self.cluster, TLS_PEER_GREET,
                                     &node->greet_tls, why);
    }
    if (error == OK) {
        error = client_tls_start(node->config, &node->client_files, &node->client_tls, why);
    }
    if (error == OK && config_uses_cluster_ca(node->config)) {
        node->self.awaits_certificate =
            !client_certificate_load(node->config->data_dir, &node->client_tls);
    }
    if (error == OK && node->client_tls == NULL && config_has_tls(node->config)) {
        error = ordered_open(node, why);
    }
    if (error == OK) {
        node->self.is_tls = node->client_tls != NULL;
        node->self.client_tls = node->client_tls;
    }
    if (error == OK && client_tls_has_validity_problem(node->config, node->client_tls, &late)) {
        LOG_WARN("%s", late.text);
    }
    return error;
}

/* --- catalog and blobs ------------------------------------------------------------------------ */

/* Log and catalog overwrite reserved space in place, so that they still work when the disk is
 * full. */
static void keep_in_place(const char *data_dir)
{
    static const char *const names[] = {"log", "meta"};
    char directory[PATH_MAX];

    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        snprintf(directory, sizeof directory, "%s/%s", data_dir, names[i]);
        durable_overwrite_in_place(directory);
    }
}

/* Log, catalog and content may be mounted from different disks. */
static struct disk_watch *watch_disks(const char *data_dir)
{
    static const char *const names[] = {"", "log", "meta", "uploads", "blobs/sha256"};

    return disk_watch_open(data_dir, names, sizeof names / sizeof names[0]);
}

static enum error open_store(struct node *node, struct reason *why)
{
    char directory[PATH_MAX];
    enum error error;

    keep_in_place(node->config->data_dir);
    node->n_rows = command_tables(node->rows, COMMAND_ROWS_MAX);
    snprintf(directory, sizeof directory, "%s/meta", node->config->data_dir);
    error = catalog_open(directory, node->rows, node->n_rows, &node->catalog, why);
    if (error == OK) {
        uint64_t wanted = node->config->log_segment_size;
        uint64_t segment = wanted > 0 ? wanted : LOG_SEGMENT_DEFAULT;

        node->self.follows_crash = catalog_applied_index(node->catalog) == 0;
        segment = segment > LOG_SEGMENT_LEAST ? segment : LOG_SEGMENT_LEAST;
        /* With a full disk, the log has room for about two segments. The catalog preallocates the
         * size of two segments, so that it has room to apply the entries that still fit in the
         * log. */
        catalog_keep_ahead(node->catalog, 2 * segment);
        error = blob_store_open(node->config->data_dir, &node->blobs, why);
    }
    return error;
}

/* --- the log ---------------------------------------------------------------------------------- */

static bool log_is_retired(void *data, uint64_t id)
{
    struct node *node = data;
    struct catalog_txn txn;
    bool is_retired;

    catalog_read(node->catalog, &txn);
    is_retired = catalog_member_is_retired(&txn, id);
    catalog_read_end(&txn);
    return is_retired;
}

static void log_advise(void *data, enum exclusion kind, struct reason *out)
{
    const struct config *config = ((const struct node *)data)->config;
    struct data_state data_state = {.directory = config->data_dir};

    data_state_exclude(&data_state, kind, "");
    data_state_advise(&data_state, config->file, out);
}

/* The log is damaged: let the node join again as a new member. Since files are open and threads
 * running by now, the process restarts itself on the new member's directory. Returns only after a
 * failure. */
static enum error begin_again(struct node *node, struct reason *why)
{
    struct data_state data_state = {.directory = node->config->data_dir};
    enum error error;

    data_state_exclude(&data_state, EXCLUSION_DAMAGED, why->text);
    if (exclusion_store(data_state.directory, EXCLUSION_DAMAGED, data_state.finding.text, why) !=
        OK) {
        LOG_WARN("this node cannot record its damage: %s", why->text);
    }
    /* If a damaged log prevents a node from starting, the node still closes its catalog cleanly. If
     * the node cannot join, its catalog may be the last copy of the state, and `cluster recover`
     * only trusts one that was closed. */
    catalog_publish(node->catalog);
    catalog_close(node->catalog);
    node->catalog = NULL;
    cluster_files_release(node->files);
    error = cluster_start_again(node->config, node->files, &data_state, why);
    return error == OK ? process_reexec(why) : error;
}

static uint64_t log_borrowed_space(void *data)
{
    return transit_borrowed(((struct node *)data)->blobs);
}

static enum error open_log(struct node *node, struct reason *why)
{
    const struct node_identity *identity = &node->files->identity;
    const struct consensus_options options = {
        .loop = &node->loop,
        .directory = node->config->data_dir,
        .id = identity->member,
        .cluster = identity->cluster,
        .address = identity->raft_address,
        .listen = identity->raft_listen,
        .places = node->config->join_peers.items,
        .n_places = node->config->join_peers.n,
        .tls = node->peer_tls,
        .machine = catalog_machine(node->catalog),
        .election_timeout_ms = node->config->election_timeout_ms,
        .heartbeat_ms = node->config->heartbeat_ms,
        .snapshot_threshold = node->config->snapshot_threshold,
        .snapshot_trailing = node->config->snapshot_trailing,
        .segment_size = node->config->log_segment_size,
        .kept_free = node->config->free_space_mark,
        .disk_watch = node->disk_watch,
        .is_retired = log_is_retired,
        .advise = log_advise,
        .borrowed_space = log_borrowed_space,
        .data = node,
    };
    enum error error = consensus_open(&options, &node->consensus, why);

    if (error == ERROR_CORRUPT) {
        return begin_again(node, why);
    }
    if (error == OK && node->has_seceded) {
        consensus_secede(node->consensus);
    }
    if (error == OK) {
        error = bootstrap_open(node->files, node->consensus, node->catalog, &node->bootstrap, why);
    }
    if (error == OK) {
        error = consensus_start(node->consensus, why);
        if (error == ERROR_CORRUPT) {
            return begin_again(node, why);
        }
    }
    if (error == OK) {
        struct own_member self = {identity->member, identity->raft_address, identity->data_address,
                                  node->config->advertise, ""};
        struct zone_file file;
        struct reason unread;

        exclusion_lift(node->config->data_dir, EXCLUSION_DAMAGED);
        if (zone_file_read(node->config->data_dir, &file, &unread) != OK) {
            LOG_WARN("this node's zone may be out of date: %s", unread.text);
        }
        snprintf(self.zone, sizeof self.zone, "%s", file.zone);
        node->control = control_open(&node->loop, node->consensus, node->catalog, &self,
                                     node->blobs, node->config);
    }
    return error;
}

/* --- the whole state -------------------------------------------------------------------------- */

enum error node_state_open(struct node *node, struct config *config, struct reason *why)
{
    enum error error = open_files(node, config, why);

    if (error == OK) {
        error = open_tls(node, why);
    }
    if (error == OK) {
        error = open_store(node, why);
    }
    if (error == OK) {
        ordered_take(node);
        if (node->lacks_certificate) {
            LOG_WARN("clients will refuse this node's certificate until %s has signed one",
                     node->config->acme_directory);
        }
        renewal_at_start(node);
        node->disk_watch = watch_disks(node->config->data_dir);
        error = open_log(node, why);
    }
    return error;
}

void node_state_close(struct node *node)
{
    control_release(node->control);
    bootstrap_release(node->bootstrap);
    disk_watch_close(node->disk_watch);
    catalog_close(node->catalog);
    blob_store_close(node->blobs);
    tls_context_release(node->peer_tls);
    tls_context_release(node->greet_tls);
    if (node->client_tls != NULL) {
        tls_context_release(node->client_tls);
    }
    cluster_files_release(node->files);
    free(node->files);
}
