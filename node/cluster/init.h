#ifndef NODE_CLUSTER_INIT_H
#define NODE_CLUSTER_INIT_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/cluster/files.h"
#include "node/cluster/join_token.h"

/* Creates the first node of a new cluster: a CA, the node's certificate, an admin and a join token.
 * Blocking; contacts no other node. The commands for the replicated state are written to
 * bootstrap.msgpack. */

constexpr int PASSWORD_MADE_MAX = 33;

struct cluster_init {
    struct cluster_files files;       /* In: directory, labels, name and addresses. */
    const char *admin_password;       /* NULL: generate one. */
    uint64_t token_ttl_ms;            /* 0: it does not expire. */
    uint64_t token_uses;              /* 0: JOIN_TOKEN_FIRST_USES. */
    struct bytes token_nodes;         /* As in struct join_token_record. */
    char password[PASSWORD_MADE_MAX]; /* Out: the generated password, or "". */
    char token[JOIN_TOKEN_MAX];       /* Out. */
};

/* files is open and locked afterwards (call cluster_files_release() in any case). ERROR_EXISTS: the
 * directory already has a member; ERROR_FOREIGN. */
enum error cluster_init(struct cluster_init *init, struct reason *why);
/* Create a new CA for the identity's cluster, and the node's key and certificate, in files. The
 * caller initializes ca_key, and wipes it. */
enum error cluster_make_certificates(struct cluster_files *files, struct buffer *ca_key,
                                     struct reason *why);
/* Create only the node's key and certificate, for the CA that is in files. */
enum error cluster_sign_member(struct cluster_files *files, struct bytes ca_key,
                               struct reason *why);
/* Create a join token for the cluster of files, also as text; the caller adds it to the log, and
 * wipes it. */
enum error cluster_make_token(const struct cluster_files *files, struct join_token *out,
                              char text[JOIN_TOKEN_MAX], struct reason *why);
/* Create another join token for two new nodes, with the only member of a cluster, whose files are
 * open. It works once the node has started and applied bootstrap.msgpack. ttl_ms as above. */
enum error cluster_add_token(const struct cluster_files *files, uint64_t ttl_ms,
                             char token[JOIN_TOKEN_MAX], struct reason *why);
/* Likewise, gives the only member of a cluster the site, zone and weight of files->labels. */
enum error cluster_add_labels(const struct cluster_files *files, struct reason *why);

/* --- for a restore (node/cluster/restore.h) --------------------------------------------------- */

/* Maximum length of PEM texts created here. */
constexpr unsigned CLUSTER_PEM_MAX = 64 * 1024;
/* Create random ids for a new cluster and its first member, and make its CA and the member's
 * certificate. files has name and addresses. ca_key is initialized here; the caller wipes it. */
enum error cluster_make_identity(struct cluster_files *files, struct buffer *ca_key,
                                 struct reason *why);
/* Append the command that creates this cluster, with its first member and the user 'admin', who has
 * all rights. password NULL: without that user. level: as for command_cluster_create(). */
void cluster_pack_create(const struct cluster_files *files, struct bytes ca_key,
                         const char *password, unsigned level, struct buffer *command);

#endif
