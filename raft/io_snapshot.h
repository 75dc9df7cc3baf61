#ifndef RAFT_IO_SNAPSHOT_H
#define RAFT_IO_SNAPSHOT_H

#include "raft/links/transport.h"

/* The snapshot half of raft/io.h. libraft carries a snapshot's content as one buffer; ours is a
 * token for a file (raft/disk/snapshot_file.h), or for the frozen view of the machine from which a
 * file will be written. */

struct io;

/* raft_io.snapshot_put: write our own (trailing > 0, the buffer is a view) or install the leader's
 * (trailing 0, the buffer names the received file). */
int io_snapshot_put(struct raft_io *raft_io, unsigned trailing,
                    struct raft_io_snapshot_put *request, const struct raft_snapshot *snapshot,
                    raft_io_snapshot_put_cb cb);
/* raft_io.send of an InstallSnapshot. */
void io_send_snapshot(struct io *io, struct raft_io_send *request,
                      const struct raft_message *message, raft_io_send_cb cb);

/* True if a snapshot to this peer failed within the last second: do not offer another one yet. A
 * full disk there is still full, and libraft would try again at each heartbeat. */
bool io_snapshot_is_backing_off(const struct io *io, uint64_t id);

/* The index of the snapshot that the leader of this term is sending to this peer; 0: none. */
uint64_t io_snapshot_in_flight(const struct io *io, uint64_t id, uint64_t term);

/* The transport's access to snapshot files; the data of its callbacks is the io. */
struct transport_snapshots io_transport_snapshots(void);

/* A raft_malloc'd buffer that carries view. */
void io_view_make(void *view, struct raft_buffer *buf);

#endif
