#ifndef STORE_CATALOG_BUCKET_BUCKET_H
#define STORE_CATALOG_BUCKET_BUCKET_H

#include "base/bytes.h"
#include "base/error.h"

/* The cluster's bucket: one more place for finished content (store/catalog/bucket/objects.h). There
 * is at most one, from LEVEL_GUARANTEES on. Credentials are never in the log. */

struct catalog_txn;
struct command_id;

#define BUCKET_NAME_MAX         255u
#define BUCKET_PREFIX_MAX       255u /* Also of adopt_prefix. */
#define BUCKET_ENDPOINT_MAX     255u /* Also of public_endpoint. */
#define BUCKET_WORD_MAX         63u  /* Of region and storage_class. */
#define BUCKET_NETWORKS_MAX     2048u
#define KEEP_DELETED_DEFAULT_MS (UINT64_C(7) * 24 * 3600 * 1000)
#define KEEP_DELETED_MAX_MS     (UINT64_C(3650) * 24 * 3600 * 1000)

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

/* Check the settings as apply does, apart from the state. Endpoints and networks are only checked
 * as printable text: proposers parse them. ERROR_INVALID: why says which one is wrong. */
enum error bucket_record_check(const struct bucket_record *bucket, struct reason *why) MUST_USE;

/* Create the bucket, or replace its settings. This cluster becomes the owner of a new one, or if it
 * takes_over. While there are objects, name, prefix and endpoint only change if the bucket is
 * read-only before, so that no object is left behind (ERROR_DENIED). ERROR_UNAVAILABLE: the objects
 * of a deleted bucket are still being forgotten. */
void command_bucket_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct bucket_record *bucket, bool takes_over);
/* Forget the bucket; nothing in it is deleted. ERROR_NOT_FOUND. Unless it is_forced, ERROR_DENIED
 * while a setting names the bucket or content needs it. All objects then count as lost, step by
 * step (blob.copies), so that they can be found again if the same bucket returns. */
void command_bucket_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           bool is_forced);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read the record of TABLE_BUCKET. */
void bucket_record_unpack(struct bytes value, struct bucket_record *out);
/* Set has_adopted; the bucket must exist. */
void bucket_note_adoption(struct catalog_txn *txn);

#endif
