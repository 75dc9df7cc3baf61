#ifndef TESTS_LIB_RAFT_CLUSTER_H
#define TESTS_LIB_RAFT_CLUSTER_H

/* Members of one cluster in one process and loop: real logs in a temporary directory, real links
 * with TLS on loopback, and a machine that counts. For tests and benchmarks of raft/. Every failure
 * here aborts, because these functions are not under test. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/tls/tls.h"
#include "base/tls/tls_authority.h"
#include "base/tls/tls_context.h"
#include "raft/consensus.h"
#include "raft/core.h"
#include "tests/lib/loopback.h"

#include <arpa/inet.h>
#include <ftw.h>
#include <raft.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int NODES_MAX = 6;
constexpr int NUMBERS_MAX = 65536;
constexpr unsigned WAIT_MS = 60000; /* Only ends tests that hang. */

constexpr unsigned CLUSTER_SEGMENT_SIZE = 9 << 20; /* About the least; each start writes two. */
#define CLUSTER_ID "0123456789abcdef0123456789abcdef"

/* A command is a number (8 bytes, followed by anything). Its result is the count of different
 * numbers so far, including it. A repeated number changes nothing. */
struct counter {
    uint64_t applied_index, n, hash;
    uint64_t n_snapshots, n_restores, n_entries;
    bool seen[NUMBERS_MAX];
    uint64_t place[NUMBERS_MAX];
};

struct node {
    struct cluster *cluster;
    struct consensus *consensus; /* NULL: stopped. */
    uint64_t id;
    char directory[160];
    char address[32];
    char listen[32]; /* "": at its address. */
    struct tls_context *tls;
    struct counter *counter;
    bool is_closed;
    bool is_nonvoting; /* For cluster_want(). */
};

struct cluster {
    uv_loop_t loop;
    uv_timer_t timer; /* Wakes the loop to check conditions. */
    char directory[64];
    struct buffer ca, ca_key;
    struct node nodes[NODES_MAX];
    size_t n_nodes;
    unsigned election_timeout_ms, heartbeat_ms, snapshot_threshold, snapshot_trailing;
    size_t (*weigh)(void *data, struct bytes command);
    void (*apply)(void *data, const struct entry *entry, struct buffer *results); /* May be NULL. */
    /* May change the machine of a node that starts. May be NULL. */
    void (*adapt)(struct machine *machine);
};

/* --- the machine ----------------------------------------------------------------------------- */

/* The callbacks of the machine, with a struct counter as data. */
uint64_t counter_applied_index(void *data);
void counter_apply(void *data, const struct entry *entry, struct buffer *results);
void *counter_snapshot_open(void *data, uint64_t *index);
enum error counter_snapshot_write(void *view,
                                  enum error (*sink)(void *sink_data, struct bytes piece),
                                  void *sink_data, struct reason *why);
void counter_snapshot_close(void *view);
enum error counter_restore(void *data, uint64_t index,
                           enum error (*source)(void *source_data, void *out, size_t size,
                                                size_t *n),
                           void *source_data, struct reason *why);

/* --- nodes ----------------------------------------------------------------------------------- */

/* An address that no other process gets, and that no earlier call has returned. */
void free_address(char out[32]);

/* Add a member with an empty directory, without starting it. address NULL: a free one. */
struct node *cluster_add(struct cluster *cluster, uint64_t id, const char *address);

/* The machine starts empty, as after a crash; keeps: with its state, as after a clean stop. */
void member_start(struct node *node, bool bootstraps, bool keeps);

/* --- waiting --------------------------------------------------------------------------------- */

/* Run the loop until holds() returns true. False after timeout_ms. */
bool cluster_wait(struct cluster *cluster, bool (*holds)(void *data), void *data,
                  uint64_t timeout_ms);

/* For cluster_wait(), to let time pass. */
bool never_holds(void *data);

/* Stop a member, if it runs, and wait until it has closed. */
void member_stop(struct node *node);

/* The node that leads and knows its quorum; NULL: none. */
struct node *cluster_leader(struct cluster *cluster);

/* For cluster_wait(), with the cluster as data. */
bool has_leader(void *data);

/* Write the ids and addresses of n nodes to `out`. */
void members_of(struct node *const *nodes, size_t n, struct member *out);

/* Request these nodes as members, and wait until they are. */
bool cluster_want(struct cluster *cluster, struct node *const *nodes, size_t n,
                  uint64_t timeout_ms);

/* --- the cluster ----------------------------------------------------------------------------- */

/* A loop, a directory and an authority, without members. */
void cluster_open(struct cluster *cluster);

/* Form a cluster of n nodes with ids 1..n, all of them voters. */
void cluster_form(struct cluster *cluster, size_t n);

/* From now on, running members send heartbeats and start elections only after times that no test
 * reaches. */
void cluster_slow_down(struct cluster *cluster);

/* For nftw(), to remove a tree. */
int remove_file(const char *path, const struct stat *stat, int type, struct FTW *ftw);

/* Stop all members, and remove their files. */
void cluster_close(struct cluster *cluster);

#endif
