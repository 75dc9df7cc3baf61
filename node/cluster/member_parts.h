#ifndef NODE_CLUSTER_MEMBER_PARTS_H
#define NODE_CLUSTER_MEMBER_PARTS_H

#include "base/error.h"

/* The parts of a data directory that belong to one member of one cluster. When the node becomes
 * another member, after damage or in a recovery, they go to MEMBER_PARTS_ASIDE, where they stay
 * until the next time. Blobs and uploads are not among them.
 *
 * A part that is a mount cannot be renamed, and a symbolic link was set on purpose. Such a part
 * stays in place: its files are copied, and then it is emptied.
 *
 * These functions block, and the caller has locked the directory. They are listed in the order of
 * their use, and each can be repeated after a crash. */

#define MEMBER_PARTS_ASIDE "quarantine/member"
constexpr int MEMBER_PARTS_N = 4;

extern const char *const member_parts[MEMBER_PARTS_N];

/* Removes the parts of the member before the last one, and leaves MEMBER_PARTS_ASIDE empty. */
enum error member_parts_begin(const char *directory, struct reason *why);
/* Copies the parts that stay in place. A failure leaves no copy behind. */
enum error member_parts_copy_aside(const char *directory, struct reason *why);
/* Afterwards, the part is either gone or empty. */
enum error member_parts_put_aside(const char *directory, const char *name, struct reason *why);
/* Moves the member's former node.json, which now has this name, to its parts. */
enum error member_parts_end(const char *directory, const char *name, struct reason *why);

/* path is that of a part in the directory. */
bool member_parts_stays_in_place(const char *directory, const char *path);
/* Copies the files of a part into an existing directory, and syncs them. */
enum error member_parts_copy(const char *from, const char *to, struct reason *why);

#endif
