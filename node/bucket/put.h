#ifndef NODE_BUCKET_PUT_H
#define NODE_BUCKET_PUT_H

#include "base/error.h"

#include <stdint.h>

/* Sends one local blob to the bucket, on the home worker's loop. A put that fails cleans nothing
 * up: its name is in the log, and the remover deletes whatever is there. */

struct digest;
struct put;
struct s3;
struct worker;

/* A larger blob is sent in parts, and has an object with its chunk sums. */
constexpr uint64_t PUT_PART_SIZE = 64 * 1024 * 1024;

struct put_options {
    struct worker *worker;
    struct s3 *s3;
    const struct digest *digest; /* Copied, like the keys. */
    uint64_t size;
    const char *key, *sums_key;
    /* Asked before each request that writes. False: the put waits for put_continue(). */
    bool (*may_send)(void *data, uint64_t bytes);
    /* Always comes, never inside a call of this module; the put is then freed. OK: the bucket has
     * the object. ERROR_CORRUPT: this node's copy is missing or bad. ERROR_CANCELED. */
    void (*done)(void *data, enum error error, const struct reason *why);
    void *data;
};

struct put *put_start(const struct put_options *options);
/* Ask may_send() again. */
void put_continue(struct put *put);
/* Begin no more requests, and end after those under way: a DELETE could overtake one that is cut
 * off, and leave an orphan. */
void put_stop(struct put *put);
/* End at once. */
void put_cancel(struct put *put);

#endif
