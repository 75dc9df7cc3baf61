#ifndef RAFT_DISK_FORMAT_VERSION_H
#define RAFT_DISK_FORMAT_VERSION_H

#include "base/bytes.h"
#include "base/crc32c.h"
#include "raft/disk/little_endian.h"

#include <stddef.h>

/* Segments, vote file and snapshots begin with a magic, a version and, at crc_at, the CRC of all
 * bytes before it. Later versions must keep the places of these three, so that a downgraded program
 * can tell a newer file from a damaged one, which would mean replacing the member. */
static inline bool format_is_newer(const uint8_t *head, uint32_t magic, uint32_t version,
                                   size_t crc_at)
{
    return get_u32(head) == magic && get_u32(head + 4) > version &&
           get_u32(head + crc_at) == crc32c(bytes_of(head, crc_at));
}

#define FORMAT_IS_NEWER                                                                            \
    "is not damaged, but a newer version of caisson wrote it: install the version that ran here "  \
    "last"

#endif
