#ifndef STORE_CATALOG_CONTENT_OBJECT_NAMES_H
#define STORE_CATALOG_CONTENT_OBJECT_NAMES_H

#include "base/digest.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/table.h"

/* The names of objects in the bucket. store/catalog/bucket/objects.h has the overview, and the
 * commands. */

#define OBJECT_SMALL_MAX (64u * 1024) /* Content up to this size stays on the disks. */
/* The number of objects that another registry wrote. They have no sums. */
#define OBJECT_ADOPTED 1u

struct object_name {
    struct digest digest;
    uint64_t number; /* Of a new object: random, and above OBJECT_ADOPTED. */
};

enum object_state {
    OBJECT_UNKNOWN, /* Gone, or never of this log. */
    OBJECT_BEGUN,
    OBJECT_STORED, /* The record of its content has it. */
    OBJECT_LOST,   /* The same, but the bucket did not: it may be found again. */
    OBJECT_DEAD,
};
enum object_state catalog_object_state(struct catalog_txn *txn, const struct object_name *name);

/* A name that is begun or dead. */
struct object_record {
    struct object_name name;
    uint64_t size;
    uint64_t since_ms; /* In the log's time. */
    uint64_t writer;   /* Begun: the member. */
    bool was_stored;   /* Dead: a record had it, so it stays for keep_deleted_ms. */
};

/* All names that are begun: a few batches for each member. */
#define OBJECT_BEGUN_FOR_EACH(object, txn)                                                         \
    RECORD_FOR_EACH (object, object_begun_cursor(txn), object_begun_next)
struct table_cursor object_begun_cursor(struct catalog_txn *txn);
bool object_begun_next(struct table_cursor *cursor, struct object_record *out);

/* Up to max dead names that may be deleted at now_ms, after the first skip of them: first those
 * that no record had, the oldest first. None unless catalog_writes_bucket(). Returns their number.
 */
size_t catalog_objects_due(struct catalog_txn *txn, uint64_t now_ms, size_t skip,
                           struct object_record *out, size_t max);

/* All dead names, and the size of their objects. */
struct blobs_count catalog_count_dead(struct catalog_txn *txn);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Add a name that is unknown as begun, or as dead. */
void object_begin(struct catalog_txn *txn, const struct object_record *object);
void object_bury(struct catalog_txn *txn, const struct object_record *object);
/* Remove a name if it is begun; false: it was not. */
bool object_unbegin(struct catalog_txn *txn, const struct object_name *name,
                    struct object_record *out);
/* Remove a name if it is dead. */
void object_unbury(struct catalog_txn *txn, const struct object_name *name);
/* The record of the content gives up its object, stored or lost, if it has one: the name dies. */
void object_retire(struct catalog_txn *txn, const struct digest *digest,
                   const struct blob_record *blob, uint64_t time_ms);
/* If the bucket was deleted, forget some of its begun and dead names. True: there may be more. */
bool objects_forget(struct catalog_txn *txn);

#endif
