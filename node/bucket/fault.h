#ifndef NODE_BUCKET_FAULT_H
#define NODE_BUCKET_FAULT_H

#include "base/error.h"
#include "store/catalog/content/object_names.h"

#include <stdint.h>

/* When failed reads make an object unreadable: the rules that pulls (loss.c) and surveys share.
 *
 * A read must fail again and again, for a time that depends on the answer, and owner.json must be
 * read successfully after each failure. So an outage of the whole bucket marks nothing, and neither
 * does a short fault or throttling of one key. */

struct buffer;
struct s3_request;
struct worker;

/* How long an answer of 5xx, or no answer, must last, unless the server says that it throttles. */
constexpr unsigned FAULT_FAILING_MS = 15000;

/* The reads of one object that have failed in a row. Zero it before the first. */
struct fault_streak {
    struct object_fault last;
    unsigned n;
    uint64_t first_ms, last_ms; /* In the loop's time. */
    bool is_throttled; /* By any of them: such a server also sends other errors now and then. */
};

/* Add a GET that failed at this offset, at now_ms in the loop's time. False: its result says
 * nothing about the object, such as a wrong clock, or says that it is missing; nothing is added. */
bool fault_streak_add(struct fault_streak *streak, const struct s3_request *request,
                      const struct reason *why, uint64_t offset, uint64_t now_ms);
/* Has it lasted long enough, or at least most_ms? */
bool fault_streak_has_lasted(const struct fault_streak *streak, uint64_t most_ms);
/* The milliseconds to wait before the next read. */
uint64_t fault_streak_pause_ms(const struct fault_streak *streak);

/* Append the command that makes the object unreadable to out. */
void fault_command(struct worker *home, const struct object_name *name,
                   const struct object_fault *fault, struct buffer *out);

#endif
