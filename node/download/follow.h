#ifndef NODE_DOWNLOAD_FOLLOW_H
#define NODE_DOWNLOAD_FOLLOW_H

#include "base/digest.h"
#include "node/content/blob_range.h"
#include "node/download/downloads.h"

#include <stdint.h>

/* Answers a GET with a blob while it is downloaded: the headers once the first bytes have arrived,
 * then the bytes as they arrive. The last ones are only sent if the digest of the whole is
 * right. */

struct exchange;

struct follow_options {
    const char *repository; /* Copied. */
    struct digest digest;
    uint64_t size;
    struct blob_range range;
    /* With FOLLOW_FILE, nothing is sent before the digest of the whole was checked. */
    enum follow_need need;
    bool is_direct, only_held; /* As in struct follower_options (node/download/downloads.h). */
    /* Called at the end; may be NULL. With an error, nothing was sent, and this must answer.
     * ERROR_BUSY: no download could begin. */
    void (*over)(void *data, enum error error, const struct reason *why);
    void *data;
};

void follow_start(struct downloads *downloads, struct exchange *exchange,
                  const struct follow_options *options);

#endif
