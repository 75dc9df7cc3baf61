#ifndef NODE_CONTENT_BLOB_HEAD_H
#define NODE_CONTENT_BLOB_HEAD_H

/* The answer to a HEAD request for a blob. A client that gets 200 does not upload the blob, so the
 * catalog's list of holders is not enough: a holder looks for its file first. If the file is gone,
 * the other holders are asked. A 404 makes the client push the blob again, which repairs it. */

struct blob_record;
struct digest;
struct exchange;

/* Answers from the record alone. */
void blob_head_found(struct exchange *exchange, const struct digest *digest,
                     const struct blob_record *record);
/* Answers a client, possibly after this function has returned. */
void blob_head_check(struct exchange *exchange, const struct digest *digest,
                     const struct blob_record *record);

#endif
