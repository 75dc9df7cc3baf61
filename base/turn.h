#ifndef BASE_TURN_H
#define BASE_TURN_H

#include <uv.h>

/* Measures the turns of event loops. A turn is the time from the return of one poll to the next
 * poll. It includes I/O callbacks and timers, and every new event of that loop waits for its end.
 * base/turn_cause.h names the work within a turn.
 *
 * A turn that uses 250 ms of CPU or lasts a second logs a warning, at most once a minute for each
 * loop. At the log level debug, every turn over 5 ms logs a line. */

struct buffer;
struct turn_record; /* base/turn_record.h */

/* Runs the loop on this thread until it has nothing left to do, like uv_run(), and measures it
 * meanwhile. name is the label "loop" of the metrics, and is borrowed until the call returns. */
void turn_run_loop(uv_loop_t *loop, const char *name);

/* Returns true if this thread is inside turn_run_loop(). Code that may block asserts that it is
 * not. */
bool turn_is_on_loop(void);

/* Calls print for each running loop, with a copy of its record. Any thread may call this, also
 * while a loop is stuck. */
typedef void (*turn_print_cb)(const char *loop, const struct turn_record *record,
                              struct buffer *out);
void turn_each_loop(turn_print_cb print, struct buffer *out);

#endif
