#ifndef BASE_ASSERT_H
#define BASE_ASSERT_H

/* Assertions, active in every build. A failed one is our bug: it prints the place and aborts, and
 * two other nodes take over. Never assert a condition that a client, a peer or a disk can break.
 *
 *   PRE(x)         the caller's duty on entry
 *   POST(x)        our duty on exit
 *   CHECK(x)       an invariant at this point
 *   ERGO(a, b)     if a then b
 *   IMPOSSIBLE(s)  a branch that cannot be reached */

[[noreturn]] void assert_failed(const char *kind, const char *text, const char *file, int line);

#define CAISSON_ASSERT(kind, x, text)                                                              \
    (__builtin_expect(!(x), 0) ? assert_failed(kind, text, __FILE__, __LINE__) : (void)0)

#define PRE(x)        CAISSON_ASSERT("precondition", x, #x)
#define POST(x)       CAISSON_ASSERT("postcondition", x, #x)
#define CHECK(x)      CAISSON_ASSERT("check", x, #x)
#define ERGO(a, b)    CAISSON_ASSERT("check", !(a) || (b), #a " implies " #b)
#define IMPOSSIBLE(s) assert_failed("impossible", s, __FILE__, __LINE__)

/* Stops the process with exit code 70, so that a supervisor restarts it. Use this when the disk
 * fails under the log, the catalog or a snapshot, because a node that continued could lose
 * acknowledged writes. For bugs, use CHECK. */
[[noreturn, gnu::format(printf, 1, 2)]]
void fail_stop(const char *format, ...);

constexpr int EXIT_FAIL_STOP = 70;

#define container_of(pointer, type, member)                                                        \
    ((type *)(void *)((char *)(pointer) - offsetof(type, member)))

#endif
