#ifndef NODE_CONTENT_BLOB_ANSWER_H
#define NODE_CONTENT_BLOB_ANSWER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "node/content/blob_range.h"
#include "store/catalog/content/holders.h"

/* The answer to a GET of one content, with bytes from this node's copy (node/content/blob_serve.c)
 * or from a holder (node/content/blob_fetch.c). */

struct blob_parts;
struct exchange;
struct worker;

/* Content up to this size is checked completely before its first byte is sent. */
constexpr unsigned BLOB_CHECKED_MAX = 1024 * 1024;

/* Another source, used if no node has a good copy. */
struct blob_resort {
    /* Called once. is_needed: the request has no answer yet, and this function must give it. */
    void (*end)(struct blob_resort *resort, bool is_needed);
};

/* Allocated by node/content/blob_serve.c, which holds the exchange for it. */
struct blob_answer {
    struct exchange *exchange;
    struct worker *worker;
    struct digest digest;
    struct blob_record record;
    struct blob_range range;
    struct blob_parts *parts; /* Several ranges; NULL: one, or the whole. */
    bool local_only;
    bool is_uncached;           /* What comes from the bucket is not kept. */
    struct blob_resort *resort; /* NULL: none. */
};

/* Set the headers that describe the content. */
void blob_answer_headers(struct exchange *exchange, const struct digest *digest);
/* Set the headers of the answer and start it. type: as for blob_parts_begin(). */
void blob_answer_begin(struct blob_answer *answer, const char *type);
/* Answer from the whole (checked) content in memory, then free answer. */
void blob_answer_content(struct blob_answer *answer, struct bytes content);
/* Could the bucket give the content? */
bool blob_answer_has_object(const struct blob_answer *answer);
/* No holder has the content, and nothing was answered yet: use the last resort or the bucket, or
 * answer with the error; then free answer. */
void blob_answer_fail(struct blob_answer *answer, enum error error, const struct reason *why);
/* Free answer and release its exchange. */
void blob_answer_over(struct blob_answer *answer);

#endif
