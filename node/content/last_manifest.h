#ifndef NODE_CONTENT_LAST_MANIFEST_H
#define NODE_CONTENT_LAST_MANIFEST_H

#include "base/bytes.h"
#include "base/error.h"

/* Remembers the manifest that a worker has parsed last. A client that gives an image several tags
 * sends the same manifest once for each, and parsing is the most expensive step of such a request.
 * The result depends only on the content and its type, so it never becomes stale. For one
 * thread. */

struct digest;
struct last_manifest;
struct manifest;

struct last_manifest *last_manifest_open(void);
void last_manifest_close(struct last_manifest *last);

/* Has the results and errors of manifest_parse(), and the caller owns *out likewise. The caller
 * must have computed digest from content. */
enum error last_manifest_parse(struct last_manifest *last, const struct digest *digest,
                               struct bytes content, struct bytes content_type,
                               struct manifest *out, struct reason *why);

#endif
