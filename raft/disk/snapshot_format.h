#ifndef RAFT_DISK_SNAPSHOT_FORMAT_H
#define RAFT_DISK_SNAPSHOT_FORMAT_H

/* Layout of a snapshot file, for snapshot_file.c (writing) and snapshot_reader.c. */

constexpr unsigned SNAPSHOT_MAGIC = 0x50414e53; /* "SNAP" */
constexpr unsigned SNAPSHOT_VERSION = 1;
constexpr int SNAPSHOT_HEADER_SIZE = 76;
constexpr int CHUNK_HEADER_SIZE =
    8;                           /* Length; CRC of all earlier bytes, the length and the data. */
constexpr int TRAILER_SIZE = 16; /* Mark, CRC, bytes of content. */
constexpr unsigned TRAILER_MARK = 0xffffffffu;
constexpr unsigned TOKEN_MAGIC = 0x4e4b4f54; /* "TOKN" */

#endif
