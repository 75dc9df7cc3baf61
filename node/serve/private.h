#ifndef NODE_SERVE_PRIVATE_H
#define NODE_SERVE_PRIVATE_H

#include "base/mailbox.h"
#include "base/sha256.h"
#include "node/content/upkeep/upkeep.h"
#include "node/core/client_tls.h"
#include "node/core/control/command_tables.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/serve/cli_files.h"
#include "node/serve/identity_keeper.h"
#include "node/serve/issuing.h"
#include "node/serve/reload.h"
#include "node/serve/renewal.h"
#include "node/serve/transfer_wait.h"

/* The state of the running node, shared by node.c (start, stop, the control thread), state.c
 * (files, TLS, catalog, log) and workers.c (worker threads and their tasks). */

struct acme;
struct blob_store;
struct bootstrap;
struct catalog;
struct cluster_files;
struct command_row;
struct config;
struct config_reader;
struct consensus;
struct content;
struct disk_watch;
struct issuers;
struct promoter;
struct stop_guard;
struct tls_context;
struct traffic;
struct worker;

/* A worker's report that it has finished a step of the stop. */
struct stop_task {
    struct task task; /* Must be first, since the mailbox returns this pointer. */
    struct node *node;
};

constexpr int NODE_WORKERS_MAX = 64;

struct node {
    const struct config *config;
    const struct config_reader *reader;
    struct self self;
    bool has_seceded; /* It was pledged to a take-over at the start (take_over.h). */
    /* state.c */
    struct cluster_files *files;
    struct tls_context *peer_tls, *greet_tls, *client_tls;
    struct client_tls_files client_files; /* After the start, it belongs to reload.c. */
    /* ordered.c: identifies the last certificate taken from the catalog; lacks_certificate: there
     * was none yet. */
    uint8_t ordered_id[SHA256_SIZE];
    bool lacks_certificate;
    const struct command_row *rows[COMMAND_ROWS_MAX];
    size_t n_rows;
    struct catalog *catalog;
    struct blob_store *blobs;
    struct disk_watch *disk_watch;
    struct consensus *consensus;
    struct control *control;
    struct bootstrap *bootstrap;
    /* workers.c */
    struct access_cache *access;
    struct issuers *issuers;
    struct directories *directories; /* node/access/directory/directories.h */
    struct uploads *uploads;
    struct flusher *flusher;
    struct repair *repair;
    struct remotes *remotes;     /* node/remotes/remotes.h */
    struct bucket *bucket;       /* node/bucket/bucket.h */
    struct site_link *site_link; /* node/core/control/site_link.h */
    struct cold *cold;           /* node/bucket/cold.h */
    struct downloads *from_holders;
    struct fence_sender *fence; /* node/cluster/fence_sender.h */
    struct upkeep upkeep;
    struct traffic *traffic; /* node/core/traffic/traffic.h */
    struct log_time log_time;
    struct promoter *promoter;
    struct stage_verifier *verifier;
    struct activity_job *activity_job;
    struct mirrors *mirrors; /* node/remotes/mirrors/mirrors.h */
    struct acme *acme;       /* node/cluster/acme/acme.h */
    struct worker *workers;
    struct content *contents; /* One for each worker. */
    unsigned n_workers;
    size_t n_closed_jobs;
    /* cli_files.c: each worker uses only its own row. */
    struct cli_file cli_files[NODE_WORKERS_MAX][CLI_ARCHITECTURES];
    /* node.c: the control thread is the main thread. */
    uv_loop_t loop;
    struct mailbox mailbox;
    uv_signal_t terminate, interrupt, hangup;
    uv_timer_t watchdog, notice;
    struct reload reload;
    struct renewal renewal;
    struct issuing issuing;
    struct identity_keeper identity_keeper;
    struct stop_guard *stop_guard;
    struct transfer_wait transfer_wait;
    int stop_step;
    unsigned stop_waiting;
    struct stop_task stop_tasks[NODE_WORKERS_MAX];
};

#endif
