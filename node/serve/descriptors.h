#ifndef NODE_SERVE_DESCRIPTORS_H
#define NODE_SERVE_DESCRIPTORS_H

#include <stddef.h>

/* The system limits open files and sockets, and the log stops the node if it cannot open its next
 * file, so clients must not use up all descriptors. This raises the limit as far as the system
 * allows, reserves part of it for the node's own files, and limits connections to the rest. */

/* With fewer, two nodes cannot serve the connections of 5,000 machines. */
constexpr unsigned DESCRIPTORS_ADVISED = 16384;

struct connection_limits {
    size_t clients, peers; /* Connections to the ports of one worker. */
    size_t blobs;          /* Distinct blobs that one worker sends at a time. */
    size_t requests;       /* Connections of one worker to other nodes. */
    size_t uploads;        /* Uploads of the node: each open one has a file. */
    size_t downloads;      /* Shared downloads of the node from other nodes, with two files each. */
};

/* Raises this process's limit, and logs a warning if it stays low. */
void descriptors_raise(void);
/* The limits of each of n_workers workers, for a process that may open limit descriptors. */
struct connection_limits connection_limits_of(size_t limit, unsigned n_workers);
/* The same, with the process's current limit. */
struct connection_limits connection_limits_now(unsigned n_workers);

#endif
