#ifndef NODE_CORE_CONTROL_BATCH_PAUSE_H
#define NODE_CORE_CONTROL_BATCH_PAUSE_H

struct control_propose;

/* The shortest pause, in which other commands get their turn. */
constexpr unsigned BATCH_PAUSE_MIN_MS = 20;

/* For long work that is split into many commands: how many milliseconds to wait before the next
 * one. Call it in the callback of the last one. Reads by tag wait while the leader applies a
 * command, and again while the followers do. Without a pause, these reads would pile up. */
unsigned batch_pause_ms(const struct control_propose *request);

#endif
