#ifndef NODE_CONTENT_BLOB_SERVE_H
#define NODE_CONTENT_BLOB_SERVE_H

#include <stdbool.h>

/* Answers GET and HEAD of one content by digest: headers, conditions and byte ranges as in the OCI
 * distribution specification and RFC 9110 (sections 13, 14), then the bytes. Content up to
 * BLOB_CHECKED_MAX bytes (node/content/blob_answer.h) is checked against the digest before the
 * first byte is sent. */

struct blob_record;
struct blob_resort;
struct digest;
struct exchange;

/* Does an If-Match header name other content? True: 412 was answered (RFC 9110, 13.1.1). */
bool if_match_refuses(struct exchange *exchange, const char *digest);

/* Answer with the content. record: its size, and the holders to ask if there is no local copy.
 * local_only: answer 404 in that case. */
void blob_serve(struct exchange *exchange, const struct digest *digest,
                const struct blob_record *record, bool local_only);
/* The same without local_only, for backups: what comes from the bucket does not enter the cache. */
void blob_serve_uncached(struct exchange *exchange, const struct digest *digest,
                         const struct blob_record *record);
/* The same, but if no node has a good copy, resort answers (node/content/blob_answer.h). Its end()
 * is called in any case, perhaps before this returns. */
void blob_serve_or(struct exchange *exchange, const struct digest *digest,
                   const struct blob_record *record, struct blob_resort *resort);

#endif
