#ifndef NODE_BUCKET_LOSS_H
#define NODE_BUCKET_LOSS_H

/* Tells the log about objects that reads find missing, wrong or unreadable. On the home worker. */

#include <stdint.h>

struct fault_streak;
struct object_name;
struct reads;
struct reason;
struct s3_request;

/* The bucket says that it has no such key. */
void loss_note_missing(struct reads *reads, const struct object_name *name);
/* The object had another digest or size. */
void loss_note_wrong(struct reads *reads, const struct object_name *name);
/* Another member got no answer for the object. This node then asks for it itself. */
void loss_note_hanging(struct reads *reads, const struct object_name *name);
/* Did the last request for the object get no answer, while the bucket seems to work? */
bool loss_is_hanging(struct reads *reads, const struct object_name *name);
/* A request for the object has failed; call this in its done(). The object becomes unreadable if
 * that lasts (node/bucket/fault.h). Results that say nothing about the object are ignored. offset
 * is where the read failed: a server may return the bytes before it. */
void loss_note_unreadable_at(struct reads *reads, const struct object_name *name, uint64_t offset,
                             const struct s3_request *request, const struct reason *why);
/* Go on asking for an object whose reads have failed so far. The streak is copied. */
void loss_watch(struct reads *reads, const struct object_name *name,
                const struct fault_streak *streak);
/* The node is stopping. */
void loss_cancel_all(struct reads *reads);

#endif
