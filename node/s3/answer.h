#ifndef NODE_S3_ANSWER_H
#define NODE_S3_ANSWER_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/s3/s3.h"

/* What the answers of a bucket mean. Pure. */

struct s3_reply {
    enum s3_operation operation;
    const char *key;
    unsigned status;
    struct bytes body;  /* Empty for the content of an object. */
    const char *region; /* The bucket's, if it names another than was signed for; else "". */
    /* How far this machine's clock is ahead of the Date header; 0: unknown. */
    int64_t clock_ahead_s;
    bool has_etag;
    bool expires; /* The header x-amz-expiration names a date. */
};

/* Owns its texts. Zero it first. */
struct s3_answer {
    struct s3_entry *entries;
    size_t n_entries;
    char *upload, *token;
    bool has_more, is_set;
    /* The remaining fields describe a refusal; see struct s3_request. */
    bool is_archived;
    size_t message_at;
};

/* Fills why unless the result is S3_OK. Call s3_answer_release() in any case. */
enum s3_result s3_answer_read(const struct s3_reply *reply, struct s3_answer *out,
                              struct reason *why);
/* Leaves it zeroed. */
void s3_answer_release(struct s3_answer *answer);

#endif
