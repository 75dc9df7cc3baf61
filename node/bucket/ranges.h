#ifndef NODE_BUCKET_RANGES_H
#define NODE_BUCKET_RANGES_H

/* Ranges of large objects, which are checked without reading the whole. */

struct blob_answer;
struct reads;

/* Answer with one range of an object that has sums. On the worker of the answer, which stays the
 * caller's. If too many are under way, the range waits for the whole. */
void range_serve(struct reads *reads, const struct blob_answer *answer);

#endif
