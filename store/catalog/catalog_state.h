#ifndef STORE_CATALOG_CATALOG_STATE_H
#define STORE_CATALOG_CATALOG_STATE_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/changes.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"
#include "store/catalog/undo.h"

#include <lmdb.h>
#include <pthread.h>

/* The inside of a catalog, for the files of store/ that share it. */

struct awaited;
struct bundle_memory;
struct command_row;
struct table_file;

#define TABLE_FILE_PREFIX "catalog-"
#define CATALOG_MARKER    "clean" /* Left by a clean stop. */
#define STATE_KEY         BYTES_LITERAL("state")

/* The position of the apply loop, stored as record "state" of TABLE_META and therefore in the state
 * hash. */
struct apply_state {
    uint64_t index, term;   /* The index and term of the last entry with commands. */
    uint64_t stamp_ms;      /* Given to the last command. */
    uint64_t next_sequence; /* The next stored result's key in TABLE_COMMAND_ORDER. */
};

/* A quota that the current command has exceeded; see store/catalog/content/quota.h. */
struct quota_breach {
    uint8_t glob[NAME_MAX_SIZE];
    size_t size;
    bool by_bytes, by_tags;
    /* The amount to evict, if that needs more images than one command may evict; otherwise 0. */
    uint64_t short_bytes, short_tags;
    bool is_refused; /* It is still exceeded after the evictions of one command. */
    struct quota_breach *next;
};

/* Changes of the numbers in struct usage (store/catalog/content/quota.h). */
struct usage_change {
    int64_t bytes, tags, unnamed;
};

/* Changes of a repository's usage by the current command, written to the tables at its end. */
struct repository_change {
    uint8_t name[NAME_MAX_SIZE];
    size_t size;
    struct usage_change sum;
    struct repository_change *next;
};

struct catalog {
    char *directory;
    const struct command_row *const *rows;
    size_t n_rows;
    /* Readers take and drop references to current under the lock; the control thread changes it. */
    pthread_mutex_t lock;
    struct table_file *current;
    uint64_t n_verified;     /* Atomic; see table_walks_passed(). */
    struct awaited *awaited; /* Has its own lock: store/catalog/content/awaited.h. */
    /* Below: the control thread only. */
    uint64_t n_files;       /* Created so far; numbers the files. */
    uint64_t applied_index; /* Atomic: any thread may ask. */
    uint64_t kept_ahead;    /* Bytes of disk reserved behind the end of the file. */
    struct apply_state state;
    struct catalog_txn applying; /* Open while entries follow each other. */
    struct undo undo;
    struct changes changes; /* Published under the lock: store/catalog/changes.h. */
    struct repository_change *usage_changes;
    struct quota_breach *breaches; /* In the order of the command's changes. */
    struct buffer scratch;         /* Copies of keys and values on their way into LMDB. */
    /* See catalog_watch_progress(). */
    void (*progress)(void *data);
    void *progress_data;
    unsigned n_operations;
    bool has_put_large_record; /* If false, record_size_check() need not search. */
    bool is_in_bundle;
    struct bundle_memory *bundle_memory; /* A list: store/catalog/bundle_memory.h. */
};

/* Take and drop a reference to the current file; any thread. Dropping the last one closes
 * the file. */
struct table_file *catalog_hold_file(struct catalog *catalog);
void catalog_drop_file(struct catalog *catalog, struct table_file *file);
/* A new, empty file beside the current one. ERROR_IO, ERROR_FULL. */
enum error catalog_new_file(struct catalog *catalog, struct table_file **out, struct reason *why);
/* Make file the current one; the old one is closed with its last reader. */
void catalog_swap_file(struct catalog *catalog, struct table_file *file);
/* Read state and applied index from the current file. */
void catalog_load_state(struct catalog *catalog);

/* Fills the tables of a new file by appending records in key order. The owner sets txn. */
struct table_filler {
    struct catalog_txn *txn;
    /* Private. */
    enum table table;
    MDB_cursor *cursor;
};

#endif
