#ifndef NODE_CONTENT_FLUSHER_H
#define NODE_CONTENT_FLUSHER_H

/* Writes this member's files of the small content that came in the log
 * (store/catalog/content/unfiled.h), many at a time, and reports them to the log (blob.holders).
 * One per node, on the loop of worker 0. */

struct flusher;
struct worker;

struct flusher *flusher_open(struct worker *worker);
/* Waits for a write or proposal in progress. What is not filed yet stays in the catalog. */
void flusher_close(struct flusher *flusher, void (*closed_cb)(void *data), void *data);

#endif
