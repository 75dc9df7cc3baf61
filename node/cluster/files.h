#ifndef NODE_CLUSTER_FILES_H
#define NODE_CLUSTER_FILES_H

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"

#include <stdbool.h>

/* A node's identity on its disk: the cluster and member id of this data directory, with its key and
 * certificates. Blocking; for start-up and the command line.
 *
 *   node.json          the identity; written last, so a directory with it is complete
 *   tls/               node.key (0600, the owner's alone), node.crt, ca.crt; they are renewed while
 *                      the node runs (node/cluster/tls_identity.h)
 *   bootstrap.msgpack  commands that the node proposes at its next start. Those of a cluster's
 *                      first node hold the CA's key, so it is removed once they were applied
 *   restoring          during a restore (node/cluster/restore.h)
 *   joining.json       during a join: the key and the request (node/cluster/join_request.h)
 *   preparing.json     until a new cluster is in the secret of Kubernetes (cli/prepare/volume.h)
 *   recovered.json     the report of `caisson cluster recover` (node/cluster/recover.h)
 *   lock               held by the process that uses the directory
 *   log/ snapshots/ meta/ blobs/ uploads/ quarantine/   the registry itself */

#define IDENTITY_FILE  "node.json"
#define JOINING_FILE   "joining.json"
#define PREPARING_FILE "preparing.json"
#define RESTORING_FILE "restoring"

struct node_identity {
    char cluster[33];      /* 32 hex digits. */
    uint64_t member;       /* Random, never 0, never reused. */
    char name[64];         /* "node-1". */
    char raft_address[80]; /* host:port, as the other members reach it; the host may be a name. */
    char data_address[80]; /* Internal HTTPS, likewise. */
    /* Where the node listened for other members when it got these two addresses; "": written by an
     * earlier version. */
    char raft_listen[80], data_listen[80];
    /* raft_address before it was a name; kept until all members support names. */
    char raft_before[80];
    char client_address[80]; /* Also as other members reach it. */
    /* Without a configuration, it listens for clients at client_address, not on loopback. */
    bool listens_at_address;
    char created[CLOCK_TEXT_MAX];
};

struct cluster_files {
    char directory[256];
    struct node_identity identity;
    struct buffer key, certificate, ca; /* PEM. */
    int lock;                           /* File descriptor; -1: none. */
    bool gives_up;                      /* create: replace the damaged member that lives there. */
    bool is_restored;                   /* create: a restore has already filled the directory. */
};

enum cluster_files_state {
    /* Missing, empty, or left by an interrupted init or join, or by a member that was given up
     * (node/cluster/damaged_member.h): available for a new node. */
    CLUSTER_FILES_EMPTY,
    CLUSTER_FILES_MEMBER, /* Complete. */
};

/* Set empty buffers, and no lock. Call it before create; open calls it itself. */
void cluster_files_init(struct cluster_files *files);
/* Examine a directory without changing it. ERROR_FOREIGN: it contains files that do not belong to a
 * node. */
enum error cluster_files_state(const char *directory, enum cluster_files_state *state,
                               struct reason *why) MUST_USE;
/* Did a restore begin there without ending? */
bool cluster_files_is_restoring(const char *directory);
/* Read only node.json, without the lock: the node may be running. ERROR_NOT_FOUND,
 * ERROR_CORRUPT. */
enum error cluster_files_identity(const char *directory, struct node_identity *out,
                                  struct reason *why) MUST_USE;
/* Take the lock and read everything. Call cluster_files_release() in any case. ERROR_NOT_FOUND: no
 * member lives here; ERROR_BUSY: another process uses the directory; ERROR_FOREIGN: incomplete, or
 * certificates of another node or cluster; ERROR_DENIED: others may read the key; ERROR_CORRUPT:
 * node.json or tls/ is damaged. */
enum error cluster_files_open(const char *directory, struct cluster_files *out,
                              struct reason *why) MUST_USE;
/* Create the directory if necessary, and take its lock. */
enum error cluster_files_lock(struct cluster_files *files, struct reason *why) MUST_USE;
/* Write a new member into an empty or missing directory. files has the directory, identity and PEM
 * texts, and afterwards the lock, which the caller may have taken before. bootstrap: the content of
 * bootstrap.msgpack, or empty. */
enum error cluster_files_create(struct cluster_files *files, struct bytes bootstrap,
                                struct reason *why) MUST_USE;
void cluster_files_release(struct cluster_files *files);
/* The member has moved: write its identity again with the new addresses. files is open, so the node
 * is not running; it announces itself at its next start. */
enum error cluster_files_move(const struct cluster_files *files, struct reason *why) MUST_USE;

/* Read the commands of bootstrap.msgpack in order; each is borrowed from text (initialized here;
 * call buffer_release() in any case). *n is 0 if there is no such file. */
#define BOOTSTRAP_COMMANDS_MAX 8
enum error cluster_files_bootstrap(const struct cluster_files *files, struct buffer *text,
                                   struct bytes commands[BOOTSTRAP_COMMANDS_MAX], size_t *n,
                                   struct reason *why) MUST_USE;
/* Is there a bootstrap.msgpack? Needs no lock, so the node may be running. */
bool cluster_files_has_bootstrap(const char *directory);
/* Add a command for the next start, after existing ones. ERROR_TOO_LARGE: too many. */
enum error cluster_files_add_bootstrap(const struct cluster_files *files, struct bytes command,
                                       struct reason *why) MUST_USE;
/* Remove bootstrap.msgpack, after all its commands were applied. */
enum error cluster_files_bootstrap_done(const struct cluster_files *files,
                                        struct reason *why) MUST_USE;

#endif
