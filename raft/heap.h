#ifndef RAFT_HEAP_H
#define RAFT_HEAP_H

/* Make libraft allocate through base/memory.h: its own handling of a failed allocation is untested,
 * while the cluster is built to survive a process that stops. Call it once, before any other
 * function of libraft. */
void heap_install(void);
/* Return the free memory of all threads to the system. It may take milliseconds. */
void heap_trim(void);

#endif
