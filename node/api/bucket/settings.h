#ifndef NODE_API_BUCKET_SETTINGS_H
#define NODE_API_BUCKET_SETTINGS_H

#include "base/error.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/content/replication.h"

#include <jansson.h>

/* The settings of the bucket, as the API and files have them. */

#define NO_BUCKET "the cluster has no bucket: see `caisson bucket create --help`"

/* The caller owns the object. */
json_t *bucket_json(const struct bucket_record *record);
/* {"objects", "bytes"}, likewise. */
json_t *bucket_count_json(struct blobs_count count);

struct bucket_settings {
    struct bucket_record record; /* Borrows from the object that was read, and from networks. */
    char networks[BUCKET_NETWORKS_MAX + 1];
    bool is_forced;
};

/* ERROR_INVALID with a sentence. Ignores the member "state". */
enum error bucket_settings_read(const json_t *object, struct bucket_settings *out,
                                struct reason *why);

#endif
