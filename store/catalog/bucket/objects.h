#ifndef STORE_CATALOG_BUCKET_OBJECTS_H
#define STORE_CATALOG_BUCKET_OBJECTS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/content/object_names.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/table.h"

/* Objects: the copies of content in the bucket (store/catalog/bucket/bucket.h).
 *
 * An object's name is a digest and a random number, and the log knows it before its first byte is
 * sent. A name is first begun, then perhaps in the record of its content (struct blob_record), then
 * dead, and at last gone. It never goes back, so a late DELETE hits nothing alive, and a late PUT
 * only makes an orphan. */

struct bucket_record;
struct command_id;

constexpr unsigned OBJECTS_BATCH_MAX = 256; /* Names in one command. */
/* The leader abandons names that have been begun for longer. */
constexpr uint64_t OBJECT_BEGUN_MAX_MS = 24 * 3600 * 1000;
/* --- keys ------------------------------------------------------------------------------------- */

constexpr int OBJECT_KEY_MAX = 512; /* With the NUL, and with room for OBJECT_SUMS_SUFFIX. */
#define OBJECT_SUMS_SUFFIX ".sums"

/* The number for a new name: the first 6 hex digits of the cluster's id, and 40 of the random bits.
 * So a key tells who wrote it. Never 0 or OBJECT_ADOPTED. */
uint64_t object_number_make(const char *cluster, uint64_t random);
/* Did the cluster with this id make the number? */
bool object_number_is_of(const char *cluster, uint64_t number);

/* "PREFIX/blobs/sha256/ab/HEX.NUMBER", with 16 hex digits for the number; if it is adopted,
 * "ADOPT_PREFIX/docker/registry/v2/blobs/sha256/ab/HEX/data". */
void object_key(const struct bucket_record *bucket, const struct object_name *name,
                char out[OBJECT_KEY_MAX]);
/* The name in a key of the first form, which may end in OBJECT_SUMS_SUFFIX. False: it is not
 * exactly such a key. */
bool object_key_parse(const struct bucket_record *bucket, struct bytes key, struct object_name *out,
                      bool *is_sums);

/* --- content ------------------------------------------------------------------------------------
 * Each of these takes one step per group of holders (store/catalog/content/replication.h). place is
 * as for BLOB_DUE_FOR_EACH. */

/* The content that wants an object and has none, and that the member should write: it is the first
 * holder in the slot's order, apart from the members in away, which must outlive the loop. Includes
 * content for which a name is begun, but none whose catalog_rewrite_due_ms() is still ahead. */
#define OBJECT_WANTED_FOR_EACH(digest, txn, member, away, n_away, place)                           \
    WALK_FOR_EACH (digest, group_walk, group_walk_unwritten(txn, member, away, n_away, place))     \
        if (object_write_is_due(txn, &(digest)))
/* By the time of the newest command: node/bucket/retrier.c keeps that moving. */
bool object_write_is_due(struct catalog_txn *txn, const struct digest *digest);
/* The member's cache: its copies of cold content (blob_is_cold()), which blob.release
 * releases. */
#define BLOB_CACHED_FOR_EACH(digest, txn, member, place)                                           \
    WALK_FOR_EACH (digest, group_walk, group_walk_cached(txn, member, place))
/* The size of that cache. Takes only the few groups of cold content. */
struct blobs_count catalog_count_cache(struct catalog_txn *txn, uint64_t member);

struct objects_count {
    struct blobs_count stored; /* Has an object. */
    struct blobs_count cold;   /* The part of stored that may leave the disks. */
    /* The part of stored that is on too few disks to do without its object. */
    struct blobs_count needed;
    struct blobs_count waiting;    /* Wants an object, has none, and is on a disk. */
    struct blobs_count missing;    /* Its object is lost, and it wants one or is on no disk. */
    struct blobs_count unreadable; /* The part of missing that the bucket does not return. */
    struct blobs_count dead;       /* Names that wait to be deleted. */
};
void catalog_count_objects(struct catalog_txn *txn, struct objects_count *out);

/* --- commands -----------------------------------------------------------------------------------
 * Those with names take at most OBJECTS_BATCH_MAX, and skip the ones that they do not apply to:
 * catalog_object_state() tells what became of each. All may be repeated. member is the proposer. */

/* Unknown -> begun, if the content wants an object and has none. Send nothing for a name that is
 * not OBJECT_BEGUN afterwards. ERROR_DENIED unless catalog_writes_bucket(). */
void command_bucket_begin(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct object_name *names, size_t n);
/* The objects and their sums are complete. Begun -> stored, if the content still wants an object
 * and has none; otherwise begun or unknown -> dead. */
void command_bucket_stored(struct buffer *out, const struct command_id *id, uint64_t member,
                           const struct object_name *names, size_t n);
/* Begun -> dead. Safe even if a bucket.stored for the name is under way. */
void command_bucket_abandon(struct buffer *out, const struct command_id *id, uint64_t member,
                            const struct object_name *names, size_t n);
/* Stored -> lost: copies on disks count as before, and a holder writes a new object. An unreadable
 * object loses its reason. */
void command_bucket_lost(struct buffer *out, const struct command_id *id, uint64_t member,
                         const struct object_name *names, size_t n);
/* Stored or lost -> lost, with this reason. Needs LEVEL_8. */
void command_bucket_unreadable(struct buffer *out, const struct command_id *id, uint64_t member,
                               const struct object_name *name, const struct object_fault *fault);
/* Lost -> stored. Copies on disks may then be released: read the object and check its digest first.
 */
void command_bucket_found(struct buffer *out, const struct command_id *id, uint64_t member,
                          const struct object_name *names, size_t n);
/* The objects, their sums and their multipart uploads are deleted. Dead -> unknown. */
void command_bucket_gone(struct buffer *out, const struct command_id *id, uint64_t member,
                         const struct object_name *names, size_t n);
/* Only for the audit trail: a prune begins (deleted NULL), or has ended. */
void command_bucket_prune(struct buffer *out, const struct command_id *id, struct bytes actor,
                          bool has_other_clusters, const struct blobs_count *deleted);
/* Link a blob that is below adopt_prefix to the repository, with the checks of a push. If disks or
 * an object have the content already, it is only linked: nobody has checked the adopted bytes.
 * ERROR_DENIED: there is no bucket, it is read-only, or deletes_adopted is set. */
void command_bucket_adopt(struct buffer *out, const struct command_id *id, struct bytes actor,
                          struct bytes repository, const struct digest *digest, uint64_t size);

/* For the files of this folder: begin a command of this enum command_kind, in a member's name. */
void bucket_command_begin(struct buffer *out, unsigned kind, const struct command_id *id,
                          uint64_t member);

#endif
