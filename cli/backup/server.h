#ifndef CLI_BACKUP_SERVER_H
#define CLI_BACKUP_SERVER_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/client.h"

#include <stdint.h>

/* The cluster to back up, through its routes for backups (node/api/backup/backups.h). Any node may
 * answer each request. */

struct server;
struct source_stream;

/* Log in, and register a backup under the time and some random letters. ERROR_UNSUPPORTED: some
 * members do not support backups yet. */
enum error server_open(const struct cli_client *client, struct server **out, struct reason *why);
enum backup_end {
    BACKUP_FAILED,
    BACKUP_PARTIAL, /* It has all that the cluster has, except what is in the bucket. */
    BACKUP_COMPLETE
};
/* End the backup, if the cluster still knows it. */
void server_close(struct server *server, enum backup_end end);
/* Renew the registration if that is due. Call this often, from any thread. After an error, the
 * registration still lasts for most of an hour. */
enum error server_go_on(struct server *server, struct reason *why);
/* True if the cluster answers now, or did a moment ago, and knows the backup. Renews the
 * registration. From any thread. */
bool server_answers(struct server *server);

struct saved_state {
    uint64_t size;       /* The size of all that was written. */
    uint64_t state_size; /* The rest is the inventory. */
};
/* Write the current state of the cluster to the file, followed by its inventory. */
enum error server_save_state(struct server *server, int fd, struct saved_state *out,
                             struct reason *why);
/* Open a stream of content, from any thread. ERROR_NOT_FOUND: the cluster no longer has it;
 * ERROR_UNAVAILABLE: no answering node has it now, or the cluster does not answer. */
enum error server_read(struct server *server, const struct digest *digest, uint64_t size,
                       struct source_stream **out, struct reason *why);

#endif
