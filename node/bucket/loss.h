#ifndef NODE_BUCKET_LOSS_H
#define NODE_BUCKET_LOSS_H

/* Tells the log about objects that reads find missing or wrong. On the home worker. */

struct object_name;
struct reads;

/* The bucket says that it has no such key. */
void loss_note_missing(struct reads *reads, const struct object_name *name);
/* The object had another digest or size. */
void loss_note_wrong(struct reads *reads, const struct object_name *name);
/* The node is stopping. */
void loss_cancel_all(struct reads *reads);

#endif
