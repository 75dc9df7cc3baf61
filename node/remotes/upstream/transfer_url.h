#ifndef NODE_REMOTES_UPSTREAM_TRANSFER_URL_H
#define NODE_REMOTES_UPSTREAM_TRANSFER_URL_H

/* The URLs of the distribution specification. */

struct digest;
struct upstream_transfer;

/* The URL of the transfer's next request, before any redirect. The caller frees it. */
char *transfer_url(const struct upstream_transfer *transfer);
/* Returns true if the transfer's reference is the referrers tag of this digest, "sha256-HEX". */
bool transfer_url_is_tag_of(const struct upstream_transfer *transfer, const struct digest *digest);

#endif
