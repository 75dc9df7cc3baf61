#ifndef RAFT_DISK_VOTE_FILE_H
#define RAFT_DISK_VOTE_FILE_H

#include "base/error.h"

#include <stdint.h>

/* Term and vote on disk, and the member that they belong to. */

constexpr int CLUSTER_ID_SIZE = 32;

struct vote_file {
    uint64_t term;
    uint64_t vote; /* 0: none in this term. */
    /* Private. */
    int fd;
    uint64_t sequence;
    uint64_t member;
    char cluster[CLUSTER_ID_SIZE + 1];
};

/* Create directory/vote with term 0, durably: the last step of creating a log directory, so that
 * without it, this member has promised nothing yet. */
enum error vote_file_create(const char *directory, const char *cluster, uint64_t member,
                            struct reason *why);
/* Open and read it, and write both copies again where they differ. ERROR_NOT_FOUND, ERROR_FOREIGN,
 * ERROR_CORRUPT, ERROR_IO; ERROR_UNSUPPORTED: a newer program wrote it. */
enum error vote_file_open(const char *directory, const char *cluster, uint64_t member,
                          struct vote_file *out, struct reason *why);
/* Both copies are synced on return; a failure stops the process. */
void vote_file_set(struct vote_file *file, uint64_t term, uint64_t vote);
/* If directory/vote is no longer the open file, or was truncated, writes it again from memory and
 * continues with the new file. After an error, the old file stays open. */
enum error vote_file_restore(struct vote_file *file, const char *directory, struct reason *why);
void vote_file_close(struct vote_file *file);

#endif
