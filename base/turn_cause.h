#ifndef BASE_TURN_CAUSE_H
#define BASE_TURN_CAUSE_H

/* What a thread is working for, so that a long turn of an event loop (base/turn.h) can be blamed on
 * it. Both strings are static and never come from a client, because they become the label of a
 * metric. They must not contain quotes or backslashes. */
struct turn_cause {
    const char *kind; /* Printed before the name: "GET", "job", "dry run". May be NULL. */
    const char *name; /* A route's pattern, a command, or a source file. NULL means "other". */
};

#define TURN_CAUSE(kind, name) ((struct turn_cause){(kind), (name)})
#define TURN_OTHER             TURN_CAUSE(0, 0)

/* Counts this thread's time for the cause, until the next call or the end of the turn. Returns the
 * previous cause, which nested work restores. Any thread may call it. The cause is a part of
 * struct log_origin (base/log.h), so it follows work that continues later. */
struct turn_cause turn_set_cause(struct turn_cause cause);
struct turn_cause turn_cause(void);

/* For base/turn.c: sets the function that every turn_set_cause() of this thread calls, or none if
 * it is NULL. It is a pointer because programs that log but have no loop do not link to libuv. */
void turn_set_listener(void (*listener)(struct turn_cause before, struct turn_cause cause));

#endif
