#ifndef NODE_CLUSTER_FILE_MODES_H
#define NODE_CLUSTER_FILE_MODES_H

#include "base/error.h"

#include <sys/stat.h>

/* Who may read a data directory. Modes and owners change without any damage: Kubernetes opens all
 * files to the pod's fsGroup at each mount, the root of a volume belongs to root, OpenShift chooses
 * the user, and archives lose modes. So a node closes what it can, except behind links, and names
 * what stays open. */

/* Close a new node's directory to all other users, unless it belongs to somebody else. */
void file_modes_claim(const char *directory);
/* ERROR_DENIED: this user cannot read the node's key, or is root and would leave files that their
 * owner cannot read. */
enum error file_modes_check_user(const char *directory, struct reason *why);
/* Close the key and the data of a node to other users again, and log what was open. The directory
 * itself stays open to its group: Kubernetes would otherwise walk the whole volume at each mount.
 */
void file_modes_restore(const char *directory);
/* The status of a file that has the node's user and group, which the root of a volume need not. */
enum error file_modes_owner(const char *directory, struct stat *out, struct reason *why);
/* If this process is root, it switches to the owner of the directory, because the node has to read
 * the files that it creates there. */
enum error file_modes_become_owner(const char *directory, struct reason *why);

#endif
