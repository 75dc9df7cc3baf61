#ifndef NODE_BUCKET_RECORD_COPY_H
#define NODE_BUCKET_RECORD_COPY_H

#include "store/catalog/bucket/bucket.h"

/* The record of a bucket, for work that outlasts a view of the catalog. */

constexpr int BUCKET_COPY_TEXTS = 11;

/* A record with its own texts, each of which ends with a NUL. It must not be moved. */
struct bucket_copy {
    struct bucket_record record;
    char texts[BUCKET_COPY_TEXTS][BUCKET_NETWORKS_MAX + 1];
};

void bucket_copy_set(struct bucket_copy *copy, const struct bucket_record *record);
/* Do both have the same endpoint, name and prefix? */
bool bucket_is_same_place(const struct bucket_record *a, const struct bucket_record *b);

#endif
