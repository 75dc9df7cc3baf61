#ifndef RAFT_DISK_REJOIN_ADVICE_H
#define RAFT_DISK_REJOIN_ADVICE_H

/* The end of every message about a data directory that its member cannot use any more. The member
 * cannot know whether the others have the same damage, so it never advises deleting anything. */
#define REJOIN_ADVICE                                                                              \
    "Do not delete its data directory, which may be the last copy. If `caisson status` at "        \
    "another node shows a quorum, move the directory aside and let this node join again. "         \
    "Otherwise see `caisson cluster recover --help`"

#endif
