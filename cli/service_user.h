#ifndef CLI_SERVICE_USER_H
#define CLI_SERVICE_USER_H

#include "base/error.h"

#include <sys/types.h>

/* Lets root look at a node's files, and change them, as the user that runs the node. Root itself
 * would miss what that user cannot read, and would leave such files behind. For other users, these
 * functions change nothing. They affect the whole process. */

struct config;

struct service_user {
    uid_t uid;
    gid_t gid;
};

/* Returns true if systemd runs the node that has this configuration file. */
bool service_user_has_unit(const char *config_file);
/* The owner of the node's files (file_modes_owner()). */
enum error service_user_of_files(const char *directory, struct service_user *out,
                                 struct reason *why);
/* The same for the package's service. A new disk belongs to root, and then it is the package's
 * account. */
enum error service_user_of_package(const char *directory, struct service_user *out,
                                   struct reason *why);
/* The user that would start the node. Without the package, only an existing key tells that this is
 * not the caller. */
struct service_user service_user_of_start(const struct config *config);

/* Takes the user's identity and groups until service_user_leave(). Calls do not nest. */
void service_user_enter(struct service_user user);
void service_user_leave(void);
/* Gives the directory and all files in it to the user. It follows no symbolic link inside. */
enum error service_user_hand_over(struct service_user user, const char *directory,
                                  struct reason *why);

#endif
