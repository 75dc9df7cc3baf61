#ifndef STORE_CATALOG_SNAPSHOT_STREAM_H
#define STORE_CATALOG_SNAPSHOT_STREAM_H

#include <stdint.h>

/* The catalog's snapshot as a stream, which store/catalog/machine/ writes and reads:
 * a sequence of frames, each four bytes of size (big-endian) and one msgpack array:
 *   [0, "caisson-catalog", format version, applied index]    first
 *   [1, table name]                                           before a table's records
 *   [2, key, value]                                           in key order
 *   [3, number of records, state hash]                        last; nothing may follow
 * Unknown tables and versions are refused, because this program would lose their data. The hash
 * must cover the whole values of a new table, or older programs take it for damage. */

constexpr int SNAPSHOT_FORMAT = 1;
#define SNAPSHOT_MAGIC "caisson-catalog"
constexpr unsigned SNAPSHOT_SIZE_SIZE = 4; /* Bytes of the size before each frame. */
/* Only a record from before the limit of store/catalog/record_size.h needs more than 4 MiB. Version
 * 0.8 can neither write nor read such a frame. */
constexpr unsigned SNAPSHOT_FRAME_MAX = 1024 * 1024 * 1024;

enum frame_kind : uint8_t { FRAME_HEAD, FRAME_TABLE, FRAME_RECORD, FRAME_END };

#endif
