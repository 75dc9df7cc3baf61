#ifndef RAFT_DISK_NUMBERS_H
#define RAFT_DISK_NUMBERS_H

#include <stdint.h>

/* Constants of the log that the whole program sees through raft/consensus.h. */

constexpr unsigned LOG_SEGMENT_DEFAULT = 64 * 1024 * 1024;
/* The smallest file size, even if less is configured: the longest entries must fit. */
constexpr unsigned LOG_SEGMENT_LEAST = 8 * 1024 * 1024 + 64 * 1024;

/* Upper bounds of the histogram of sync times, in microseconds. */
constexpr int FSYNC_CLASSES_N = 11;
extern const uint32_t fsync_classes_us[FSYNC_CLASSES_N];

#endif
