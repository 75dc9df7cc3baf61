#include "tests/lib/raft_cluster.h"

/* --- the machine ----------------------------------------------------------------------------- */

uint64_t counter_applied_index(void *data)
{
    return ((struct counter *)data)->applied_index;
}

void counter_apply(void *data, const struct entry *entry, struct buffer *results)
{
    struct counter *counter = data;

    CHECK(entry->index > counter->applied_index);
    CHECK(entry->term > 0 && entry->time_ms > 0);
    for (size_t i = 0; i < entry->n; i++) {
        uint64_t number;

        CHECK(entry->commands[i].size >= sizeof number);
        memcpy(&number, entry->commands[i].data, sizeof number);
        CHECK(number < NUMBERS_MAX);
        if (!counter->seen[number]) {
            counter->seen[number] = true;
            counter->place[number] = ++counter->n;
            counter->hash = (counter->hash ^ number) * 0x100000001b3u;
        }
        buffer_append(&results[i], bytes_of(&counter->place[number], sizeof number));
    }
    counter->applied_index = entry->index;
    counter->n_entries++;
}

void *counter_snapshot_open(void *data, uint64_t *index)
{
    struct counter *counter = data;

    counter->n_snapshots++;
    *index = counter->applied_index;
    return memory_copy(counter, sizeof *counter);
}

enum error counter_snapshot_write(void *view,
                                  enum error (*sink)(void *sink_data, struct bytes piece),
                                  void *sink_data, struct reason *)
{
    return sink(sink_data, bytes_of(view, sizeof(struct counter)));
}

void counter_snapshot_close(void *view)
{
    free(view);
}

enum error counter_restore(void *data, uint64_t index,
                           enum error (*source)(void *source_data, void *out, size_t size,
                                                size_t *n),
                           void *source_data, struct reason *why)
{
    struct counter *counter = data, *loaded = memory_zero(sizeof *loaded);
    size_t filled = 0, n = 1;
    enum error error = OK;

    while (error == OK && n > 0 && filled < sizeof *loaded) {
        error = source(source_data, (uint8_t *)loaded + filled, sizeof *loaded - filled, &n);
        filled += n;
    }
    if (error == OK && filled == sizeof *loaded) {
        loaded->n_restores = counter->n_restores + 1;
        loaded->n_snapshots = counter->n_snapshots;
        loaded->n_entries = counter->n_entries;
        *counter = *loaded;
        counter->applied_index = index;
    } else {
        error = fail(why, ERROR_CORRUPT, "%zu bytes of a counter", filled);
    }
    free(loaded);
    return error;
}

/* --- nodes ----------------------------------------------------------------------------------- */

static uint16_t free_port(const char *host)
{
    struct sockaddr_in address = {.sin_family = AF_INET};
    socklen_t size = sizeof address;
    int fd = socket(AF_INET, SOCK_STREAM, 0);

    CHECK(inet_pton(AF_INET, host, &address.sin_addr) == 1);
    CHECK(fd >= 0 && bind(fd, (struct sockaddr *)&address, sizeof address) == 0);
    CHECK(getsockname(fd, (struct sockaddr *)&address, &size) == 0);
    close(fd);
    return ntohs(address.sin_port);
}

void free_address(char out[32])
{
    /* The kernel may offer the port of a member again while that member is stopped. */
    static bool is_used[UINT16_MAX + 1];
    char host[16];
    uint16_t port;

    loopback_host(host);
    do {
        port = free_port(host);
    } while (is_used[port]);
    is_used[port] = true;
    snprintf(out, 32, "%s:%u", host, port);
}

static void node_certify(struct node *node)
{
    struct cluster *cluster = node->cluster;
    struct buffer key, request, certificate;
    struct tls_options options = {.role = TLS_PEER, .cluster = CLUSTER_ID};
    struct reason why;

    buffer_init(&key, 16384);
    buffer_init(&request, 16384);
    buffer_init(&certificate, 16384);
    CHECK(tls_make_request(&key, &request, &why) == OK);
    CHECK(tls_sign_request(buffer_view(&cluster->ca), buffer_view(&cluster->ca_key),
                           buffer_view(&request), CLUSTER_ID, node->id, &certificate, &why) == OK);
    options.certificate = buffer_view(&certificate);
    options.key = buffer_view(&key);
    options.ca = buffer_view(&cluster->ca);
    CHECK(tls_context_open(&options, &node->tls, &why) == OK);
    buffer_release(&key);
    buffer_release(&request);
    buffer_release(&certificate);
}

struct node *cluster_add(struct cluster *cluster, uint64_t id, const char *address)
{
    struct node *node = &cluster->nodes[cluster->n_nodes++];

    CHECK(cluster->n_nodes <= NODES_MAX);
    node->cluster = cluster;
    node->id = id;
    node->counter = memory_zero(sizeof *node->counter);
    snprintf(node->directory, sizeof node->directory, "%s/%llx", cluster->directory,
             (unsigned long long)id);
    CHECK(durable_make_directory(node->directory, NULL) == OK);
    if (address != NULL) {
        snprintf(node->address, sizeof node->address, "%s", address);
    } else {
        free_address(node->address);
    }
    node_certify(node);
    return node;
}

void member_start(struct node *node, bool bootstraps, bool keeps)
{
    const struct cluster *cluster = node->cluster;
    struct consensus_options options = {
        .loop = (uv_loop_t *)(uintptr_t)&cluster->loop,
        .directory = node->directory,
        .id = node->id,
        .cluster = CLUSTER_ID,
        .address = node->address,
        .listen = node->listen[0] != '\0' ? node->listen : NULL,
        .tls = node->tls,
        .machine = {.data = node->counter,
                    .applied_index = counter_applied_index,
                    .apply = cluster->apply != NULL ? cluster->apply : counter_apply,
                    .weigh = cluster->weigh,
                    .snapshot_open = counter_snapshot_open,
                    .snapshot_write = counter_snapshot_write,
                    .snapshot_close = counter_snapshot_close,
                    .restore = counter_restore},
        .election_timeout_ms = cluster->election_timeout_ms,
        .heartbeat_ms = cluster->heartbeat_ms,
        .snapshot_threshold = cluster->snapshot_threshold,
        .snapshot_trailing = cluster->snapshot_trailing,
        .segment_size = CLUSTER_SEGMENT_SIZE,
    };
    struct reason why = {""};

    if (cluster->adapt != NULL) {
        cluster->adapt(&options.machine);
    }
    if (!keeps) {
        memset(node->counter, 0, sizeof *node->counter);
    }
    if (consensus_open(&options, &node->consensus, &why) != OK ||
        (bootstraps && consensus_bootstrap(node->consensus, &why) != OK) ||
        consensus_start(node->consensus, &why) != OK) {
        fail_stop("node %llx does not start: %s", (unsigned long long)node->id, why.text);
    }
}

/* --- waiting --------------------------------------------------------------------------------- */

static void wake_cb(uv_timer_t *)
{
}

bool cluster_wait(struct cluster *cluster, bool (*holds)(void *data), void *data,
                  uint64_t timeout_ms)
{
    uint64_t until;

    uv_update_time(&cluster->loop);
    until = uv_now(&cluster->loop) + timeout_ms;
    while (!holds(data)) {
        if (uv_now(&cluster->loop) >= until) {
            return false;
        }
        uv_run(&cluster->loop, UV_RUN_ONCE);
    }
    return true;
}

bool never_holds(void *)
{
    return false;
}

static void node_closed(void *data)
{
    ((struct node *)data)->is_closed = true;
}

static bool node_is_closed(void *data)
{
    return ((struct node *)data)->is_closed;
}

void member_stop(struct node *node)
{
    if (node->consensus == NULL) {
        return;
    }
    node->is_closed = false;
    consensus_stop(node->consensus, node_closed, node);
    CHECK(cluster_wait(node->cluster, node_is_closed, node, WAIT_MS));
    node->consensus = NULL;
}

struct node *cluster_leader(struct cluster *cluster)
{
    struct consensus_status status;

    for (size_t i = 0; i < cluster->n_nodes; i++) {
        if (cluster->nodes[i].consensus != NULL) {
            consensus_status(cluster->nodes[i].consensus, &status);
            if (status.role == ROLE_LEADER && status.has_quorum) {
                return &cluster->nodes[i];
            }
        }
    }
    return NULL;
}

bool has_leader(void *data)
{
    return cluster_leader(data) != NULL;
}

/* The leader has this list of members, in the wanted roles. */
struct members_wanted {
    struct cluster *cluster;
    struct member members[CONSENSUS_MEMBERS_MAX];
    size_t n;
};

static bool members_are(void *data)
{
    struct members_wanted *wanted = data;
    struct node *leader = cluster_leader(wanted->cluster);
    struct consensus_status status;
    size_t n_right = 0;

    if (leader == NULL) {
        return false;
    }
    consensus_want_members(leader->consensus, wanted->members, wanted->n);
    consensus_status(leader->consensus, &status);
    for (size_t i = 0; i < status.n_members; i++) {
        for (size_t k = 0; k < wanted->n; k++) {
            const struct member *member = &wanted->members[k];

            n_right += status.members[i].member.id == member->id &&
                       core_server(leader->consensus, member->id) != NULL &&
                       core_server(leader->consensus, member->id)->role ==
                           (member->is_nonvoting ? RAFT_STANDBY : RAFT_VOTER) &&
                       (status.members[i].role == MEMBER_LEARNER) == member->is_nonvoting;
        }
    }
    return status.n_members == wanted->n && n_right == wanted->n;
}

void members_of(struct node *const *nodes, size_t n, struct member *out)
{
    for (size_t i = 0; i < n; i++) {
        out[i] = (struct member){.id = nodes[i]->id, .is_nonvoting = nodes[i]->is_nonvoting};
        snprintf(out[i].address, sizeof out[i].address, "%s", nodes[i]->address);
    }
}

bool cluster_want(struct cluster *cluster, struct node *const *nodes, size_t n, uint64_t timeout_ms)
{
    struct members_wanted wanted = {.cluster = cluster, .n = n};

    members_of(nodes, n, wanted.members);
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        if (cluster->nodes[i].consensus != NULL) {
            consensus_want_members(cluster->nodes[i].consensus, wanted.members, n);
        }
    }
    return cluster_wait(cluster, members_are, &wanted, timeout_ms);
}

/* --- the cluster ----------------------------------------------------------------------------- */

void cluster_open(struct cluster *cluster)
{
    memset(cluster, 0, sizeof *cluster);
    CHECK(uv_loop_init(&cluster->loop) == 0);
    uv_timer_init(&cluster->loop, &cluster->timer);
    uv_timer_start(&cluster->timer, wake_cb, 5, 5);
    snprintf(cluster->directory, sizeof cluster->directory, "%s/caisson-raft-XXXXXX",
             getenv("TMPDIR") != NULL ? getenv("TMPDIR") : "/tmp");
    CHECK(mkdtemp(cluster->directory) != NULL);
    buffer_init(&cluster->ca, 16384);
    buffer_init(&cluster->ca_key, 16384);
    CHECK(tls_make_ca(CLUSTER_ID, &cluster->ca, &cluster->ca_key, NULL) == OK);
    cluster->election_timeout_ms = 300;
    cluster->heartbeat_ms = 40;
}

void cluster_form(struct cluster *cluster, size_t n)
{
    struct node *nodes[NODES_MAX];

    for (size_t i = 0; i < n; i++) {
        nodes[i] = cluster_add(cluster, i + 1, NULL);
        member_start(nodes[i], i == 0, false);
    }
    CHECK(cluster_want(cluster, nodes, n, WAIT_MS));
}

void cluster_slow_down(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        struct raft *raft;

        if (cluster->nodes[i].consensus == NULL) {
            continue;
        }
        raft = &cluster->nodes[i].consensus->raft;
        raft_set_heartbeat_timeout(raft, WAIT_MS + 1000);
        raft_set_election_timeout(raft, 10 * WAIT_MS);
        if (raft->state == RAFT_FOLLOWER) {
            raft->follower_state.randomized_election_timeout = 10 * WAIT_MS;
        }
    }
}

int remove_file(const char *path, const struct stat *, int type, struct FTW *)
{
    (void)type;
    return remove(path);
}

void cluster_close(struct cluster *cluster)
{
    for (size_t i = 0; i < cluster->n_nodes; i++) {
        member_stop(&cluster->nodes[i]);
        tls_context_release(cluster->nodes[i].tls);
        free(cluster->nodes[i].counter);
    }
    uv_close((uv_handle_t *)&cluster->timer, NULL);
    uv_run(&cluster->loop, UV_RUN_DEFAULT);
    CHECK(uv_loop_close(&cluster->loop) == 0);
    buffer_release(&cluster->ca);
    buffer_release(&cluster->ca_key);
    nftw(cluster->directory, remove_file, 16, FTW_DEPTH | FTW_PHYS);
}
