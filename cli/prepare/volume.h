#ifndef CLI_PREPARE_VOLUME_H
#define CLI_PREPARE_VOLUME_H

#include "base/error.h"
#include "cli/prepare/decision.h"
#include "node/cluster/data_state.h"
#include "node/cluster/init.h"

/* The data directory as `caisson cluster prepare` sees it. Blocking.
 *
 * A new cluster is made in three steps, so that a crash between any two can be finished:
 *
 *   volume_begin() --> found, recover or restore --> write the secret --> volume_settle()
 *
 * In between, the directory has a note (PREPARING_FILE) with what the secret must get. */

struct config;

/* The caller wipes it. */
struct volume {
    enum volume_state state;
    struct data_state data_state;
    char cluster[33];
    /* From the note of a new node. */
    char replaces[33];
    bool sets_password;               /* The secret's password is not that of this cluster. */
    char password[PASSWORD_MADE_MAX]; /* "": the secret gets none. */
};

/* Create the directory, and keep out other runs of this command until *lock is closed (-1 after an
 * error). ERROR_BUSY, also while a node runs there. */
enum error volume_lock(const char *directory, int *lock, struct reason *why);
/* Changes nothing. ERROR_FOREIGN: it has other files, or a node of another name. */
enum error volume_read(const struct config *config, struct volume *out, struct reason *why);
/* Write the note. replaces: "" for a founding. password NULL: the admin keeps the one it has. */
enum error volume_begin(const char *directory, const char *replaces, const char *password,
                        struct reason *why);
/* Remove the note, if there is one. */
enum error volume_settle(const char *directory, struct reason *why);

#endif
