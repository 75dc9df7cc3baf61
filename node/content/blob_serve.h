#ifndef NODE_CONTENT_BLOB_SERVE_H
#define NODE_CONTENT_BLOB_SERVE_H

/* Serves GET and HEAD requests for a blob or manifest by digest. Headers, conditional requests
 * and byte ranges follow the OCI distribution specification and RFC 9110 (sections 13 and 14).
 * Content of up to BLOB_CHECKED_MAX bytes (node/content/blob_answer.h) is verified against its
 * digest before the first byte is sent. */

struct blob_record;
struct blob_resort;
struct digest;
struct exchange;

/* If an If-Match header does not match digest, responds with 412 and returns true (RFC 9110,
 * section 13.1.1). */
bool if_match_refuses(struct exchange *exchange, const char *digest);

/* Responds with the content. record provides its size, and the holders to contact if this node
 * has no copy. With local_only, a missing local copy results in 404 instead. */
void blob_serve(struct exchange *exchange, const struct digest *digest,
                const struct blob_record *record, bool local_only);
/* Like blob_serve() without local_only, but content that is read from the bucket is not added to
 * the cache. Backups use this. */
void blob_serve_uncached(struct exchange *exchange, const struct digest *digest,
                         const struct blob_record *record);
/* Like blob_serve(), but if no node has an intact copy, resort produces the response
 * (node/content/blob_answer.h). Its end() is always called, possibly before this function
 * returns. */
void blob_serve_or(struct exchange *exchange, const struct digest *digest,
                   const struct blob_record *record, struct blob_resort *resort);

#endif
