#ifndef STORE_CATALOG_CONTENT_HOLDERS_H
#define STORE_CATALOG_CONTENT_HOLDERS_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/table.h"

/* The record of each blob or manifest, and its holders. See also
 * store/catalog/content/replication.h. */

struct claim;
struct copy_evidence;
struct digest;
struct outcome;
struct unpacker;

constexpr int HOLDERS_MAX = 16;

struct blob_record {
    uint64_t size;
    /* The log's time when the record was made: later for content that was collected and pushed
     * again. */
    uint64_t generation;
    unsigned slot;   /* Determines its members: store/catalog/placement.h. */
    unsigned copies; /* Wanted copies; 0: the cluster's number. */
    /* Only remotes (store/catalog/remotes/remotes.h) and caches use it: it can be fetched or made
     * again. */
    bool is_replaceable;
    /* What its repositories want: STORE_BOTH if they differ, STORE_DISK if it is small. */
    enum content_store store;
    uint64_t object; /* The number of its object (store/catalog/bucket/objects.h); 0: none. */
    bool has_object; /* False with a number: that object is lost. */
    bool is_unfiled; /* The catalog has its bytes: store/catalog/content/unfiled.h. */
    uint64_t holders[HOLDERS_MAX]; /* Ids of the nodes with a durable copy. */
    /* When each holder last proved its copy (promotion/record/proof.h), in the log's time; 0:
     * never. */
    uint64_t proven_ms[HOLDERS_MAX];
    size_t n_holders;
    /* Members that released a surplus copy: their earlier claims to hold it are void. */
    struct blob_release {
        uint64_t member, time_ms;
    } releases[HOLDERS_MAX];
    size_t n_releases;
    uint64_t created_ms;
};

/* The blobs with the same slot, wanted copies and holders, counted
 * (store/catalog/content/holders.c). Private to store/. */
struct holder_group {
    struct bytes key;         /* Key in TABLE_HOLDER_SETS, and prefix of its blobs' keys in
                                 TABLE_BLOBS_BY_HOLDERS; borrowed. */
    unsigned slot, copies;    /* copies: as in struct blob_record. */
    bool is_replaceable;      /* The same. */
    enum content_store store; /* The same. */
    bool has_object, is_object_lost, is_unfiled;
    uint64_t holders[HOLDERS_MAX]; /* Ascending, including members that left the cluster. */
    size_t n_holders;
    uint64_t blobs, bytes;
};

/* The groups in the order of their keys, that is, by slot. */
#define HOLDER_GROUP_FOR_EACH(group, txn)                                                          \
    RECORD_FOR_EACH (group, table_cursor_under(txn, TABLE_HOLDER_SETS, BYTES_NONE),                \
                     holder_group_next)
bool holder_group_next(struct table_cursor *cursor, struct holder_group *out);

/* Is it cold: in the bucket, and free to leave the disks? Groups of cold content have slot 0,
 * because a cache has any set of holders. */
bool blob_is_cold(const struct blob_record *blob);
bool holder_group_is_cold(const struct holder_group *group);

/* The size of all blobs and manifests now, one copy of each. */
uint64_t catalog_stored_bytes(struct catalog_txn *txn);

/* The record of a blob of the repository. ERROR_REPOSITORY_UNKNOWN, ERROR_BLOB_UNKNOWN. */
enum error catalog_linked_blob(struct catalog_txn *txn, struct bytes repository,
                               const struct digest *digest, struct blob_record *out);
/* The record of a blob or manifest, whichever repository has it. For upkeep: what users see must
 * not depend on other repositories (node/http/handler/pull_rule.h). */
enum error catalog_blob(struct catalog_txn *txn, const struct digest *digest,
                        struct blob_record *out);

/* Records of all content in the order of digests, after one (algorithm 0: from the start). */
#define BLOB_FOR_EACH(digest, blob, txn, after)                                                    \
    PAIR_FOR_EACH (digest, blob, blob_cursor(txn, after), blob_next)
struct table_cursor blob_cursor(struct catalog_txn *txn, const struct digest *after);
bool blob_next(struct table_cursor *cursor, struct digest *digest, struct blob_record *out);

/* Is the holder still a member? Ids of former members stay in a record until it changes, but do not
 * count. */
bool catalog_holder_is_live(struct catalog_txn *txn, uint64_t node);
/* The holders that are still members, in ascending order. */
size_t catalog_live_holders(struct catalog_txn *txn, const struct blob_record *blob,
                            uint64_t out[HOLDERS_MAX]);

/* The number of members of one site that have a file with the content. Unless proven_since_ms is
 * NULL, only those count that have proved their copy since then. */
size_t catalog_site_copies(struct catalog_txn *txn, const struct blob_record *blob, bool is_standby,
                           const uint64_t *proven_since_ms);
/* The number of members of the active site that have the content durably, as a file or in their
 * log. */
size_t catalog_durable_copies(struct catalog_txn *txn, const struct blob_record *blob);
/* Can it be read without a holder: from the catalog, or from its object? */
bool blob_needs_no_holder(const struct blob_record *blob);
/* Is the content on no member's disk in any site, and not in the bucket either? */
bool catalog_blob_is_lost(struct catalog_txn *txn, const struct blob_record *blob);

/* The number of members of the active site that have proved their copy since since_ms. */
size_t catalog_proven_copies(struct catalog_txn *txn, const struct digest *digest,
                             uint64_t since_ms);

/* Record that the member proved its copy. Changes nothing if it is not a holder. */
void catalog_note_proof(struct catalog_txn *txn, const struct digest *digest, uint64_t member,
                        uint64_t time_ms);

/* Do enough current members hold the content, including the claim's, and in enough zones, for a
 * push to the repository? Fails the outcome if not. The proposing node's catalog may be behind, and
 * count former members or released copies. An object in the bucket is enough; an upload first calls
 * blob_renew_object(). */
bool write_quorum_check(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, const struct claim *claim,
                        struct outcome *outcome);
/* Make the record, or add the claim's holders or bytes to it; slot and size are for a new one. */
void blob_register(struct catalog_txn *txn, const struct digest *digest, uint64_t size,
                   unsigned slot, const struct claim *claim, uint64_t time_ms);
void blob_set_holder(struct catalog_txn *txn, const struct digest *digest, uint64_t node,
                     bool present, uint64_t as_of_ms);
/* Set the number of wanted copies (0: the cluster's number), whether it can be fetched again, and
 * where it is wanted. */
void blob_set_copies(struct catalog_txn *txn, const struct digest *digest, unsigned copies,
                     bool is_replaceable, enum content_store store);
/* Set the two fields for the object of content, which must have a record. */
void blob_set_object(struct catalog_txn *txn, const struct digest *digest, uint64_t object,
                     bool has_object);
/* Remove the member from the holders, if copy_may_go() allows it. evidence is NULL for a command
 * from below LEVEL_8, which could not carry any: the record is then believed. */
void blob_release(struct catalog_txn *txn, const struct digest *digest, uint64_t member,
                  const struct copy_evidence *evidence, uint64_t time_ms);
/* Remove the record of unused content; its digest enters the list of drops. */
void blob_drop(struct catalog_txn *txn, const struct digest *digest, uint64_t time_ms);
/* Read [node, ...] of a command; at most HOLDERS_MAX. */
size_t holders_unpack(struct unpacker *in, uint64_t holders[HOLDERS_MAX]);
void holders_pack(struct buffer *out, const uint64_t *holders, size_t n);

/* --- between holders.c and holder_groups.c ---------------------------------------------------- */

/* The number that records have for copies, is_replaceable, store, has_object and is_unfiled. */
unsigned blob_traits(const struct blob_record *blob);
void blob_traits_read(unsigned traits, struct blob_record *out);
/* Add the blob to its group (change 1), or remove it (-1). */
void holder_group_change(struct catalog_txn *txn, const struct digest *digest,
                         const struct blob_record *blob, int change);

#endif
