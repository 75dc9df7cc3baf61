#ifndef NODE_CONTENT_COLD_H
#define NODE_CONTENT_COLD_H

#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/mailbox.h"

#include <stdatomic.h>
#include <stdint.h>

/* How this part reaches content that has an object in the bucket (node/bucket/cold.h). Call from
 * any worker. */

struct blob_answer;
struct buffer;
struct worker;

/* Kept by its owner until the callback. */
struct cold_fetch {
    struct digest digest;
    uint64_t size;
    /* Gets the bytes, and must have room for them. NULL: they become a blob of this node. */
    struct buffer *content;
    /* Never called before fetch() returns. OK: the digest was right. */
    void (*cb)(struct cold_fetch *fetch, enum error error);
};

/* The sample of an object is its end, or all of a small one. It costs one request, and shows that
 * the object exists, can be read, and is not some other answer with status 200. Unless the object
 * is known to have had the right digest before, that request reads all of it and checks this. */
constexpr size_t COLD_SAMPLE_SIZE = 1024 * 1024;
/* Members ask for one with GET COLD_SAMPLE_PATH DIGEST?object=NUMBER&member=ID, and &quick=1 for
 * is_quick. After a success, the status is 204 and the first header has the hash. The second one is
 * set if the object's digest was checked. */
#define COLD_SAMPLE_PATH    "/internal/v1/bucket/samples/"
#define COLD_SAMPLE_HEADER  "X-Caisson-Sample"
#define COLD_CHECKED_HEADER "X-Caisson-Digest-Checked"

static inline uint64_t cold_sample_offset(uint64_t size)
{
    return size > COLD_SAMPLE_SIZE ? size - COLD_SAMPLE_SIZE : 0;
}

/* Kept by its owner until the callback. */
struct cold_sample {
    struct digest digest;
    uint64_t object; /* Its number. */
    uint64_t size;   /* The size of the whole blob, in bytes. */
    uint64_t member; /* Who needs it. */
    bool is_quick;   /* The sample is enough, even if the object's digest was never checked. */
    /* Never called before sample() returns. OK: the object has that size, and hash is the SHA-256
     * of its sample. Otherwise why is set; an object that is missing or has another size or digest
     * has been reported. */
    void (*cb)(struct cold_sample *sample, enum error error);
    struct digest hash;
    struct reason why;
    /* Private. */
    struct worker *worker;
    struct task task;
    struct list link;
    enum error error;
};

struct cold {
    /* Answer a GET for which nothing was sent yet. The caller then ends the answer. */
    void (*serve)(const struct blob_answer *answer);
    /* If the content's object is unreadable, answer with 503 and the reason, and return true. */
    bool (*refuse_unreadable)(const struct blob_answer *answer);
    void (*fetch)(struct worker *worker, struct cold_fetch *fetch);
    void (*sample)(struct worker *worker, struct cold_sample *sample);
    /* The sample of this object differed from a good copy. */
    void (*note_wrong)(struct worker *worker, const struct digest *digest, uint64_t object);
    /* For metrics: GETs of such content that this disk has answered, and those of serve(). */
    atomic_uint_fast64_t disk_pulls, download_pulls;
};

#endif
