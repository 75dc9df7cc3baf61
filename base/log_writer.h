#ifndef BASE_LOG_WRITER_H
#define BASE_LOG_WRITER_H

#include "base/bytes.h"

#include <stdint.h>

/* Writes the lines of base/log.h to standard error, each with one write(2).
 *
 * A server must go on when nobody reads them, as when a journal or a container runtime stalls. So
 * between start and stop, a thread writes. The caller still waits for its line, so that a crash
 * loses none, but only for LOG_WRITER_PATIENCE_MS. After that nobody waits until the thread has
 * caught up: lines queue up to LOG_WRITER_QUEUE_MAX bytes, and further ones are dropped and
 * counted. The first line after a gap says how many are missing. */

constexpr unsigned LOG_WRITER_PATIENCE_MS = 100;
constexpr unsigned LOG_WRITER_QUEUE_MAX = 1024 * 1024;

/* Both from the thread that owns the process. The stop waits for at most a second, and leaves a
 * blocked thread behind. */
void log_writer_start(void);
void log_writer_stop(void);

/* From any thread. line ends with a newline, and is copied. */
void log_writer_put(struct bytes line);
/* Before the process ends: wait for at most a second for the queued lines. */
void log_writer_flush(void);
/* The number of lines that were dropped, or whose write failed. */
uint64_t log_writer_lost(void);

#endif
