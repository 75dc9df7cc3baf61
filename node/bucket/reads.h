#ifndef NODE_BUCKET_READS_H
#define NODE_BUCKET_READS_H

#include "base/error.h"
#include "base/list.h"
#include "node/content/cold.h"
#include "node/download/downloads.h"
#include "store/catalog/bucket/objects.h"

#include <stdint.h>
#include <uv.h>

/* What the files that read objects share: cold.c, origin.c, loss.c and ranges.c. */

struct blob_answer;
struct s3_request;
struct worker;

/* Takes the place of a repository in downloads and their messages. */
#define READS_NAME      "the bucket"
#define READS_PEER_PATH "/internal/v1/bucket/blobs/"
constexpr unsigned SUSPECTS_MAX = 64;
/* The refusal for a key that hangs. Members recognize it by this text, and then ask no other. */
#define READS_HANGING "the bucket did not return this blob: requests for its object get no response"

struct reads {
    struct cold cold;
    struct worker *home;
    struct downloads *downloads;
    uv_mutex_t lock; /* For the next two fields, which belong to ranges.c. */
    unsigned n_windows;
    struct list waiting;
    /* The next fields belong to loss.c. */
    struct list losses;
    struct object_name suspects[SUSPECTS_MAX]; /* Were read with wrong content once. */
    unsigned next_suspect;
};

/* --- on the home worker --- */

/* The name of the content's object. False: it has none. */
bool reads_name(struct reads *reads, const struct digest *digest, struct object_name *name);
/* The name and key of the content's object. ERROR_UNAVAILABLE: it has none, it hangs, or the
 * bucket is down. */
enum error reads_find(struct reads *reads, const struct digest *digest, struct object_name *name,
                      char key[OBJECT_KEY_MAX], struct reason *why);
/* Tell the bucket how a GET ended. If it failed, out gets a sentence for the client. A failure may
 * be of this key alone, so it only makes the node read owner.json. */
void reads_note(struct reads *reads, const struct s3_request *request, const struct reason *why,
                struct reason *out);
/* Does a blob of this size fit into this node's cache, and could it be evicted again? */
bool reads_may_keep(struct reads *reads, uint64_t size);

/* --- on any worker --- */

struct reads *reads_of(struct worker *worker);
/* What a pull of a whole blob needs: one above a quarter of the cache only passes through. */
enum follow_need reads_need(struct worker *worker, uint64_t size);
/* Answer from a download. A range waits until the digest of the whole was checked. */
void reads_follow(struct reads *reads, const struct blob_answer *answer);

#endif
