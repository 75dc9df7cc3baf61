#ifndef NODE_CORE_TRAFFIC_ACCESS_LOG_H
#define NODE_CORE_TRAFFIC_ACCESS_LOG_H

#include "base/bytes.h"
#include "base/error.h"

#include <stdint.h>

/* The destination for lines about requests: a file, standard output or the system's log. A separate
 * thread writes them, so that a slow disk does not delay requests. If it cannot write, at most
 * ACCESS_LOG_WAITING bytes wait; further lines are lost and counted. Lines can be written from any
 * thread.
 *
 * To rotate the file, rename it and call access_log_use() again. */

constexpr unsigned ACCESS_LOG_WAITING = 4 * 1024 * 1024;

struct access_log;

/* Writes nothing until access_log_use(), which starts the thread. */
struct access_log *access_log_open(void);
/* Waits until all lines are written, for two seconds at most. */
void access_log_close(struct access_log *log);

/* place: the path of a file, which is created or appended to; "-": standard output; "syslog"; "":
 * none. After an error, the place stays the same. One caller at a time. */
enum error access_log_use(struct access_log *log, const char *place, struct reason *why);
/* Could this process write to the place? Creates nothing. */
enum error access_log_check(const char *place, struct reason *why);
/* Is there a place to write to? */
bool access_log_is_on(const struct access_log *log);
/* line: complete, with its newline. */
void access_log_write(struct access_log *log, struct bytes line);
/* Number of lines that could not be written. */
uint64_t access_log_lost(const struct access_log *log);

#endif
