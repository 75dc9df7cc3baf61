#ifndef NODE_BUCKET_OWNER_H
#define NODE_BUCKET_OWNER_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "node/bucket/bucket.h"

/* PREFIX/owner.json names the one cluster that may write and delete below the prefix. Every node
 * reads it once a minute. Only `bucket create` and `bucket take-over` write it. */

#define OWNER_FILE "owner.json"
constexpr unsigned OWNER_FILE_MAX = 4096;
constexpr int OWNER_ID_SIZE = 33; /* 32 hex digits and a NUL. */
/* A node writes and deletes only this long after it asked for the file, so a cluster that takes the
 * bucket over must wait longer than this. */
constexpr unsigned OWNER_TRUST_MS = 90000;

/* The content of the file, for a cluster's id. */
void owner_format(const char *cluster, struct buffer *out);
/* ERROR_INVALID: it is no such file. */
enum error owner_parse(struct bytes file, char cluster[OWNER_ID_SIZE]);

/* A wait for a fresh read of the file, embedded in its owner. */
struct owner_wait {
    /* Private. */
    struct list link;
    void (*cb)(struct owner_wait *wait, enum bucket_owner owner);
};

/* Read the file by a request that begins after this call; the node then acts on what it says. cb
 * comes later, at the latest in bucket_close(); BUCKET_OWNER_UNKNOWN: the read failed. Do not call
 * it after that, when bucket_current() is NULL. */
void owner_read(struct bucket *bucket, struct owner_wait *wait,
                void (*cb)(struct owner_wait *wait, enum bucket_owner owner));
/* In that callback: does the file name a cluster at all? A proxy's page of excuses does not. */
bool owner_is_named(const struct bucket *bucket);
/* The next read begins in at most ms. */
void owner_soon(struct bucket *bucket, uint64_t ms);
/* No callback comes. Only while it waits. */
void owner_cancel(struct owner_wait *wait);

/* --- for node/bucket/bucket.c --- */

void owner_open(struct bucket *bucket);
/* Start a read if one is due. */
void owner_tick(struct bucket *bucket);
/* What was read, or is being read, was about another place. */
void owner_forget(struct bucket *bucket);
/* Answer all waits with BUCKET_OWNER_UNKNOWN. */
void owner_close(struct bucket *bucket);

#endif
