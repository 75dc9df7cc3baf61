#ifndef BASE_CRASH_H
#define BASE_CRASH_H

#include <stdint.h>

/* The last words of a process that a bug ends. Every node applies the same log entries, so a bug in
 * apply stops all of them, again at every start. The operator then needs the number of the entry to
 * recover the state before it (docs/decisions/0045-recovery.md). */

/* Makes fatal signals call crash_report() before they take their usual course. A stack overflow is
 * reported only for the calling thread, so call it on the thread that applies entries, once. */
void crash_handle_signals(void);

/* The calling thread applies the log entry with this index, until crash_end_entry(). */
void crash_begin_entry(uint64_t index);
/* Names the command of that entry that is applied now. name must be a static string. */
void crash_note_command(const char *name);
void crash_end_entry(void);

constexpr int CRASH_TEXT_MAX = 768;

/* Writes which entry the calling thread applies, and what the operator can do about it. Returns
 * false if it applies none. */
bool crash_describe_entry(char text[CRASH_TEXT_MAX]);

/* Writes "caisson: CAUSE", the entry and a backtrace to standard error, without locks or
 * allocations. The caller must then end the process. If nobody reads standard error, the process is
 * aborted after a few seconds. Only the first call of a thread writes anything. */
void crash_report(const char *cause);

#endif
