#ifndef RAFT_ENVELOPE_H
#define RAFT_ENVELOPE_H

#include "base/bytes.h"
#include "base/error.h"
#include "raft/consensus.h"

/* The content of a log entry: the commands that were proposed in one turn of the leader's loop.
 *
 *   u32 length of the body, u32 version (1), little-endian
 *   body: msgpack [time_ms, command, command, ...]
 *   zeros up to whole 8-byte words (libraft 0.15 corrupts other lengths)
 *
 * Pure functions. */

constexpr int ENVELOPE_COMMANDS_MAX = 64;
/* Commands are packed into one entry up to this size; a single command may be longer. */
constexpr unsigned ENVELOPE_SIZE_AIM = 256 * 1024;
constexpr unsigned ENVELOPE_SIZE_MAX = COMMAND_SIZE_MAX + 1024u;

struct envelope {
    uint64_t time_ms;
    size_t n;
    struct bytes commands[ENVELOPE_COMMANDS_MAX]; /* Borrowed. */
};

/* Append the bytes of an entry to out, whose limit is at least ENVELOPE_SIZE_MAX + the aim. */
void envelope_encode(struct buffer *out, const struct envelope *envelope);
/* ERROR_UNSUPPORTED: an unknown version. ERROR_CORRUPT: not an envelope. */
enum error envelope_decode(struct bytes entry, struct envelope *out);

#endif
