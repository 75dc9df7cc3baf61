#ifndef CLI_DRILL_FREEZER_H
#define CLI_DRILL_FREEZER_H

#include "base/error.h"

#include <sys/types.h>

/* A file system that a drill makes in order to freeze it: ext4 in a file, on a loop device. It is
 * addressed by a descriptor, never by its path, so that no other file system can be frozen in its
 * place. A process of its own thaws it when the drill ends, even by SIGKILL. Needs root. */

struct drill_freezer {
    /* Private. */
    pid_t guard; /* 0: not open. */
    int root, lifeline;
};

/* Make the file image, with size in mkfs's notation, and mount it at the empty directory path. The
 * caller unmounts path, also after an error, and removes image. */
enum error drill_freezer_open(struct drill_freezer *freezer, const char *image, const char *size,
                              const char *path, struct reason *why);
/* While it is frozen, writes hang. Thawing what is not frozen is OK. */
enum error drill_freezer_set(const struct drill_freezer *freezer, bool is_frozen,
                             struct reason *why);
/* Thaws. Does nothing for a zeroed freezer, or one that failed to open. */
void drill_freezer_close(struct drill_freezer *freezer);

#endif
