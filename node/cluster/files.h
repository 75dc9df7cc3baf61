#ifndef NODE_CLUSTER_FILES_H
#define NODE_CLUSTER_FILES_H

#include "base/bytes.h"
#include "base/clock.h"
#include "base/error.h"
#include "node/core/config.h"
#include "store/catalog/member_labels.h"

/* Reads and writes a node's identity in its data directory: the cluster id, the member id, the
 * key and the certificates. The functions block, so they are for startup and for CLI commands.
 * The directory contains:
 *
 *   node.json          the identity; written last, so a directory with it is complete
 *   tls/               node.key (0600, the owner's alone), node.crt, ca.crt; they are renewed while
 *                      the node runs (node/cluster/tls_identity.h). A first node may also have
 *                      join-token (cli/cluster/first_token.h). clients.pem and bridges.crt are for
 *                      serving clients (node/cluster/client_certificate.h)
 *   bootstrap.msgpack  commands that the node proposes at its next start. Those of a cluster's
 *                      first node contain the CA's key, so the file is removed once applied
 *   restoring          exists during a restore (node/cluster/restore.h)
 *   joining.json       during a join: the key and the request (node/cluster/join_request.h)
 *   preparing.json     exists until a new cluster is in its Kubernetes secret
 *                      (cli/prepare/volume.h)
 *   recovered.json     the report of `caisson cluster recover` (node/cluster/recover.h)
 *   take-over.json     the pledge to a take-over (node/cluster/take_over_plan.h)
 *   fenced.json        the notice that another site has taken over (node/cluster/fence_notice.h)
 *   after-fork-*.json  what the cluster that took over lacks (node/cluster/fork_report.h)
 *   fork-summary.json  the part of it that the node tells that cluster
 * (node/cluster/fork_summary.h) lock               held by the process that uses the directory log/
 * snapshots/ meta/ blobs/ uploads/ quarantine/   the registry itself */

#define BOOTSTRAP_FILE "bootstrap.msgpack"
#define BRIDGES_FILE   "bridges.crt" /* In tls/. */
#define CA_FILE        "tls/ca.crt"
#define IDENTITY_FILE  "node.json"
#define JOINING_FILE   "joining.json"
#define PREPARING_FILE "preparing.json"
#define RESTORING_FILE "restoring"

struct node_identity {
    char cluster[33]; /* 32 hex digits. */
    uint64_t member;  /* Random, never 0, never reused. */
    char name[64];    /* "node-1". */
    /* The host:port at which other members reach it. The host may be a name. */
    char raft_address[80];
    char data_address[80]; /* The same for the internal HTTPS port. */
    /* The addresses on which the node listened for other members when it got the two addresses
     * above. They are "" if an earlier version wrote the file. */
    char raft_listen[80], data_listen[80];
    char client_address[80]; /* The address for clients, as other members reach it. */
    char listen[80];         /* The last listener for clients that was named for the node, or "". */
    /* Made with only an address. Earlier versions record this instead of listen. */
    bool listens_at_address;
    enum plain_http plain_http;
    /* Hosts for its certificate for clients, besides tls.names and in the same form. They are from
     * --tls-name, and from the member that admitted it. */
    CONFIG_FIELD_HOSTS(tls_names)
    char created[CLOCK_TEXT_MAX];
};

struct cluster_files {
    char directory[256];
    struct node_identity identity;
    struct buffer key, certificate, ca; /* PEM. */
    /* PEM, and usually empty: the CAs of the clusters that this one was recovered from vouch for
     * its CA, so that their clients need no new file. Members never rely on these. */
    struct buffer client_bridges;
    int lock; /* A file descriptor, or -1. */
    /* For cluster_files_create(): replace the member or the unfinished restore in the directory. */
    bool gives_up;
    /* For cluster_files_create(): a restore has already filled the directory. */
    bool is_restored;
    /* The labels that a new member asks for. They are stored in the log, not in the directory. */
    struct label_change labels;
    /* Where a new member is to listen for clients. This is not stored. */
    char client_listen[80];
};

constexpr int REGISTRY_DIRECTORIES_N = 6;
extern const char *const registry_directories[REGISTRY_DIRECTORIES_N];

/* Initializes files with empty buffers and no lock. Call this before cluster_files_create().
 * cluster_files_open() calls it itself. */
void cluster_files_init(struct cluster_files *files);
/* The word for it in node.json and in the answer to a join, and the reverse. An unknown word, or
 * NULL, yields `otherwise`. */
const char *plain_http_word(enum plain_http when);
enum plain_http plain_http_of(const char *word, enum plain_http otherwise);
/* Reads only node.json. It does not take the lock, so the node may be running. Returns
 * ERROR_NOT_FOUND if the file is missing, and ERROR_CORRUPT if it is damaged. */
enum error cluster_files_identity(const char *directory, struct node_identity *out,
                                  struct reason *why);
/* The same for the member that was given up there. Returns false if that is not known. */
bool cluster_files_given_up(const char *directory, struct node_identity *out);
/* Checks the key and the certificates in tls/, without the lock. Errors are those of
 * cluster_files_open(). */
enum error cluster_files_check_tls(const char *directory, const struct node_identity *identity,
                                   struct reason *why);
/* Takes the lock and reads all files. node/cluster/data_state.h says whether the member is
 * usable. Call cluster_files_release() afterwards, even after one of
 * these errors:
 * - ERROR_NOT_FOUND: the directory contains no member.
 * - ERROR_BUSY: another process uses the directory.
 * - ERROR_FOREIGN: it is incomplete, or has the certificates of another node or cluster.
 * - ERROR_DENIED: as from file_modes_check_user().
 * - ERROR_CORRUPT: node.json or tls/ is damaged. */
enum error cluster_files_open(const char *directory, struct cluster_files *out, struct reason *why);
/* Checks that a new member may be created in files->directory, and changes nothing. Errors are
 * those of data_state_check_vacant(). */
enum error cluster_files_check_place(const struct cluster_files *files, struct reason *why);
/* Create the directory if necessary, and take its lock. */
enum error cluster_files_lock(struct cluster_files *files, struct reason *why);
/* Does both of the above, and gives up any member in the directory if files->gives_up. The caller
 * may have taken the lock before. */
enum error cluster_files_claim(struct cluster_files *files, struct reason *why);
/* Writes a new member into an empty or missing directory. files must contain the directory, the
 * identity and the PEM texts. Afterwards it also holds the lock, which the caller may have taken
 * before. bootstrap is the content of bootstrap.msgpack, or empty. */
enum error cluster_files_create(struct cluster_files *files, struct bytes bootstrap,
                                struct reason *why);
/* Writes client_bridges, or removes their file. cluster_files_create() calls it. */
enum error cluster_files_write_bridges(const struct cluster_files *files, struct reason *why);
void cluster_files_release(struct cluster_files *files);
/* Writes the identity again after the member's addresses have changed. files must be open, which
 * means that the node is not running. The node announces the new addresses at its next start. */
enum error cluster_files_move(const struct cluster_files *files, struct reason *why);

/* cluster_files_bootstrap() reads the commands of bootstrap.msgpack in order. They are borrowed
 * from text, which the function initializes. Call buffer_release() on text even after an error.
 * *n is 0 if the file does not exist. */
constexpr int BOOTSTRAP_COMMANDS_MAX = 8;
enum error cluster_files_bootstrap(const struct cluster_files *files, struct buffer *text,
                                   struct bytes commands[BOOTSTRAP_COMMANDS_MAX], size_t *n,
                                   struct reason *why);
/* Returns true if bootstrap.msgpack exists. This needs no lock, so the node may be running. */
bool cluster_files_has_bootstrap(const char *directory);
/* Returns true for the first member of a cluster until its first start. */
bool cluster_files_never_ran(const char *directory);
/* Adds a command for the next start, after any existing commands. Returns ERROR_TOO_LARGE if
 * there are too many. */
enum error cluster_files_add_bootstrap(const struct cluster_files *files, struct bytes command,
                                       struct reason *why);
/* Remove bootstrap.msgpack, after all its commands were applied. */
enum error cluster_files_bootstrap_done(const struct cluster_files *files, struct reason *why);

#endif
