#ifndef RAFT_LINKS_MEMBER_NAME_H
#define RAFT_LINKS_MEMBER_NAME_H

#include <stddef.h>
#include <stdint.h>

/* The names of members in log lines and reasons. The log itself knows only their ids. */

/* See consensus_name_members(). */
struct member_names {
    bool (*find)(void *data, uint64_t id, char *name, size_t size); /* NULL: no name is known. */
    void *data;
};

struct member_name {
    char text[80];
};

/* The member's name, or "node ID" if none is known. names may be NULL. On the loop. */
struct member_name member_name(const struct member_names *names, uint64_t id);

#endif
