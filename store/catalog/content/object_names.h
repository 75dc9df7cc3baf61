#ifndef STORE_CATALOG_CONTENT_OBJECT_NAMES_H
#define STORE_CATALOG_CONTENT_OBJECT_NAMES_H

#include "base/digest.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/table.h"

/* The names of objects in the bucket. store/catalog/bucket/objects.h has the overview, and the
 * commands. */

constexpr unsigned OBJECT_SMALL_MAX = 64 * 1024; /* Content up to this size stays on the disks. */
/* The number of objects that another registry wrote. They have no sums. */
constexpr unsigned OBJECT_ADOPTED = 1;

struct object_name {
    struct digest digest;
    uint64_t number; /* A new object gets a random number above OBJECT_ADOPTED. */
};

enum object_state {
    OBJECT_UNKNOWN, /* Gone, or never of this log. */
    OBJECT_BEGUN,
    OBJECT_STORED, /* The record of its content has it. */
    OBJECT_LOST,   /* The same, but it is missing, damaged or unreadable: it may be found again. */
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
    RECORD_FOR_EACH (object, object_begun_cursor(txn), object_record_next)
struct table_cursor object_begun_cursor(struct catalog_txn *txn);
bool object_record_next(struct table_cursor *cursor, struct object_record *out);

/* Up to max dead names that may be deleted at now_ms, after the first skip of them: first those
 * that no record had, the oldest first. With deletes_adopted, the unused adopted names follow. None
 * unless catalog_writes_bucket(). Returns their number. */
size_t catalog_objects_due(struct catalog_txn *txn, uint64_t now_ms, size_t skip,
                           struct object_record *out, size_t max);

/* When a lost object may be replaced, in the log's time; 0: there is no limit. If the bucket drops,
 * damages or refuses all new objects, rewrites would go on for ever, and each costs money until it
 * is deleted. So after three that are not deleted yet, the next waits for an hour after the last,
 * then for two, and so on up to eight. */
uint64_t catalog_rewrite_due_ms(struct catalog_txn *txn, const struct digest *digest,
                                const struct blob_record *blob);

/* All dead names, and the size of their objects. */
struct blobs_count catalog_count_dead(struct catalog_txn *txn);

/* Adopted names that content gave up before deletes_adopted was set. Their state is OBJECT_UNKNOWN,
 * and they may be adopted again. They are noted from LEVEL_8 on. */
#define OBJECT_UNUSED_FOR_EACH(object, txn)                                                        \
    RECORD_FOR_EACH (object, object_unused_cursor(txn), object_record_next)
struct table_cursor object_unused_cursor(struct catalog_txn *txn);
struct blobs_count catalog_count_unused(struct catalog_txn *txn);

/* --- unreadable objects ---
 *
 * An unreadable object is OBJECT_LOST, and has a fault as its reason: it may exist, but the bucket
 * does not return it. */

constexpr unsigned FAULT_TEXT_MAX = 120;

/* These numbers are in the log. */
enum fault_cause : uint8_t { FAULT_ARCHIVED, FAULT_REFUSED, FAULT_FAILING, FAULT_CAUSES };

struct object_fault {
    enum fault_cause cause;
    uint64_t offset;               /* The offset of the first byte that could not be read. */
    char text[FAULT_TEXT_MAX + 1]; /* The bucket's status and code, for all who may pull. */
};

/* "archived", "refused" or "failing". */
const char *fault_cause_name(enum fault_cause cause);
/* Cuts the text, and replaces all but printable ASCII. */
void object_fault_set_text(struct object_fault *fault, struct bytes text);

struct unreadable_object {
    struct object_name name;
    uint64_t size;
    uint64_t since_ms; /* In the log's time. */
    struct object_fault fault;
};

/* False: the object is not unreadable. */
bool catalog_unreadable(struct catalog_txn *txn, const struct object_name *name,
                        struct unreadable_object *out);
/* In the order of their digests, after one (algorithm 0: from the start). */
#define OBJECT_UNREADABLE_FOR_EACH(object, txn, after)                                             \
    RECORD_FOR_EACH (object, object_unreadable_cursor(txn, after), object_unreadable_next)
struct table_cursor object_unreadable_cursor(struct catalog_txn *txn, const struct digest *after);
bool object_unreadable_next(struct table_cursor *cursor, struct unreadable_object *out);
struct blobs_count catalog_count_unreadable(struct catalog_txn *txn);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Add a name that is unknown as begun, or as dead. */
void object_begin(struct catalog_txn *txn, const struct object_record *object);
void object_bury(struct catalog_txn *txn, const struct object_record *object);
/* Remove a name if it is begun; false: it was not. */
bool object_unbegin(struct catalog_txn *txn, const struct object_name *name,
                    struct object_record *out);
/* Remove a name if it is dead or unused. */
void object_unbury(struct catalog_txn *txn, const struct object_name *name);
/* Set the reason of a lost object, or remove it if it has one. */
void object_fault_put(struct catalog_txn *txn, const struct unreadable_object *object);
void object_fault_delete(struct catalog_txn *txn, const struct object_name *name);
/* The form of a fault in records and commands. */
void object_fault_pack(struct buffer *out, const struct object_fault *fault);
void object_fault_unpack(struct unpacker *in, struct object_fault *out);
/* The record of the content gives up its object, stored or lost, if it has one: the name dies, or
 * becomes unused. */
void object_retire(struct catalog_txn *txn, const struct digest *digest,
                   const struct blob_record *blob, uint64_t time_ms);
/* If the bucket was deleted, forget some of its begun and dead names. True: there may be more. */
bool objects_forget(struct catalog_txn *txn);

#endif
