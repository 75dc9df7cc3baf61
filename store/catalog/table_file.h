#ifndef STORE_CATALOG_TABLE_FILE_H
#define STORE_CATALOG_TABLE_FILE_H

#include "base/error.h"
#include "store/catalog/table.h"

#include <lmdb.h>
#include <pthread.h>

/* One LMDB file with all tables of the catalog, and a count of its users. A catalog has one at a
 * time. Restoring a snapshot fills a new one beside it and then swaps them, so that readers see the
 * old state until the new one is complete and checked. Private to store/. */

constexpr int TABLE_FILE_IDLE = 16;

struct stage_rule_index;

struct idle_reader {
    MDB_txn *txn;
    bool has_view; /* Otherwise it is reset. */
};

struct table_file {
    MDB_env *mdb;
    MDB_dbi tables[TABLE_N];
    MDB_dbi local; /* The record that may differ between nodes: struct local_record. */
    struct stage_rule_index *rules;
    char *directory;
    char *name;           /* The file's, in directory; its lock file is beside it. */
    uint64_t ahead_end;   /* See table_file_keep_ahead(). */
    bool is_map_full;     /* A warning was logged. */
    pthread_mutex_t lock; /* Protects the idle readers: */
    struct idle_reader idle[TABLE_FILE_IDLE];
    size_t n_idle;
    /* Private to the catalog, under its lock. */
    unsigned references;
    bool is_obsolete; /* The last reference removes the files. */
};

/* This node's applied index (entries without commands count too) and the state's hash. */
struct local_record {
    uint64_t applied_index;
    uint64_t hash[4];
};

/* Open or create directory/name. ERROR_IO, ERROR_FULL, ERROR_CORRUPT. references is 1
 * afterwards. */
enum error table_file_open(const char *directory, const char *name, struct table_file **out,
                           struct reason *why);
/* Close it; remove the files if it is obsolete. No transaction may be open. */
void table_file_close(struct table_file *file);
/* Remove the files of a closed table file. */
void table_file_remove(const char *directory, const char *name);
/* Write everything to disk: for a clean stop. ERROR_IO. */
enum error table_file_sync(struct table_file *file, struct reason *why);
/* CRC-32C of its file, which must not be written meanwhile. ERROR_IO, ERROR_NOT_FOUND. */
enum error table_file_sum(const char *directory, const char *name, uint32_t *sum,
                          struct reason *why);
/* The size of LMDB's pages in bytes, which is a power of two. */
size_t table_file_page_size(struct table_file *file);
/* True if the open file has lost its name. It can still be used. This may wait for the disk. */
bool table_file_is_deleted(struct table_file *file);

/* Transactions; an LMDB error in them stops the node. The hash is loaded from the local record. */
void table_file_begin(struct table_file *file, bool is_write, struct catalog_txn *txn);
void table_file_abort(struct catalog_txn *txn);
/* Store the local record with the transaction's hash, and commit. */
void table_file_commit(struct catalog_txn *txn, uint64_t applied_index);
void table_file_local(struct catalog_txn *txn, struct local_record *out);
/* Keep about this many bytes of disk allocated behind the end of the file, so that commits can
 * continue for a while on a full disk, but at most a quarter of the free space. False: less than a
 * quarter of the bytes is allocated or free, or the file is close to its maximum size. Cheap if
 * there is nothing to do; call it on the thread that commits. */
bool table_file_keep_ahead(struct table_file *file, uint64_t bytes);

#endif
