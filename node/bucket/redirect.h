#ifndef NODE_BUCKET_REDIRECT_H
#define NODE_BUCKET_REDIRECT_H

/* Redirects: clients in the bucket's redirect_networks fetch large blobs that no disk has from the
 * bucket itself. This node cannot check those bytes, or withdraw the link. */

struct blob_record;
struct digest;
struct exchange;

/* For a pull that was allowed, on any worker. True: the request gets its answer from here, which is
 * a 307, or that of blob_serve() if there is no link now. False: nothing was done. */
bool redirect_start(struct exchange *exchange, const struct digest *digest,
                    const struct blob_record *record);

#endif
