#ifndef STORE_CATALOG_CONTENT_BUCKET_RECORD_H
#define STORE_CATALOG_CONTENT_BUCKET_RECORD_H

#include "base/bytes.h"

/* The record of the cluster's bucket. store/catalog/bucket/bucket.h has its commands. */

struct catalog_txn;
struct unpacker;

constexpr unsigned BUCKET_NAME_MAX = 255;
constexpr unsigned BUCKET_PREFIX_MAX = 255;   /* Also of adopt_prefix. */
constexpr unsigned BUCKET_ENDPOINT_MAX = 255; /* Also of public_endpoint. */
/* The maximum length of region, storage_class and encryption. */
constexpr unsigned BUCKET_WORD_MAX = 63;
constexpr unsigned BUCKET_KMS_KEY_MAX = 512;
constexpr unsigned BUCKET_NETWORKS_MAX = 2048;
constexpr uint64_t KEEP_DELETED_DEFAULT_MS = 7 * 24 * 3600 * 1000;
constexpr uint64_t KEEP_DELETED_MAX_MS = UINT64_C(3650) * 24 * 3600 * 1000;

/* Texts are borrowed. Prefixes may be empty, and have no '/' at either end. */
struct bucket_record {
    struct bytes name, prefix;
    struct bytes endpoint, region;
    bool is_path_style;
    struct bytes storage_class;     /* Empty: the bucket's default. */
    uint64_t keep_deleted_ms;       /* How long the objects of collected content stay. */
    bool is_read_only;              /* Nothing is written or deleted. */
    struct bytes redirect_networks; /* With commas between them; empty: no redirects. */
    struct bytes public_endpoint;   /* Empty: endpoint. */
    struct bytes adopt_prefix;      /* The root directory of another registry in this bucket. */
    bool deletes_adopted;           /* Once set, it stays, and nothing more is adopted. */
    /* From LEVEL_8 on: server-side encryption of new objects. Empty: the bucket's default.
     */
    struct bytes encryption, kms_key;
    /* Set by apply, and ignored in commands. */
    struct bytes owner; /* The id of the cluster that may write. */
    bool has_adopted;   /* Something was adopted, so adopt_prefix is in use. */
};

/* False: the cluster has no bucket. */
bool catalog_bucket(struct catalog_txn *txn, struct bucket_record *out);
bool catalog_has_bucket(struct catalog_txn *txn);
/* Is there a bucket, and is this cluster its owner? A restored or recovered cluster has another id,
 * and only reads: apply begins no object for it, and releases no copy in favour of one. */
bool catalog_owns_bucket(struct catalog_txn *txn);
/* The same, and the bucket is not read-only. */
bool catalog_writes_bucket(struct catalog_txn *txn);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* The form in commands: without what apply sets. */
void bucket_settings_pack(struct buffer *out, const struct bucket_record *bucket);
void bucket_settings_unpack(struct unpacker *in, struct bucket_record *out);
/* Read the record of TABLE_BUCKET. */
void bucket_record_unpack(struct bytes value, struct bucket_record *out);
/* Write it; with is_taken, this cluster becomes the owner. */
void bucket_record_put(struct catalog_txn *txn, const struct bucket_record *bucket, bool is_taken);

#endif
