#ifndef RAFT_LINKS_FRAME_MESSAGE_H
#define RAFT_LINKS_FRAME_MESSAGE_H

#include "base/bytes.h"
#include "base/error.h"

struct raft_message;

/* Append a message of any type but RAFT_IO_INSTALL_SNAPSHOT. A long AppendEntries is encoded in
 * parts, one per call: *done counts the entries encoded so far (start with 0); call again while it
 * is below n_entries. Each part is a complete AppendEntries with its own prev index and term, and
 * leader_commit is at most its last index. ERROR_TOO_LARGE: an entry over FRAME_ENTRY_MAX, or out
 * exceeded its limit. */
enum error frame_encode_message(struct buffer *out, const struct raft_message *message,
                                unsigned *done);

/* Decode a message. Its memory has the form that libraft expects: one raft_malloc for the entries
 * array, and one for the data of all entries, which is the batch of each (both NULL without
 * entries). libraft frees them once it has taken the message; otherwise call
 * frame_release_message(). The caller sets server_id and server_address. */
enum error frame_decode_message(unsigned kind, struct bytes body, struct raft_message *out,
                                struct reason *why);
void frame_release_message(struct raft_message *message);

#endif
