#ifndef STORE_CATALOG_CHANGES_H
#define STORE_CATALOG_CHANGES_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/list.h"
#include "store/catalog/table.h"

/* The records that changed recently, for readers that would otherwise scan the tables again and
 * again (promotion/lifecycle/watch.h). They are kept in memory, and only for a while: a reader that
 * comes too late must scan everything. A change is listed only once its entry can be read. Records
 * that every command writes (results, state) are left out, and so are last pulls, of which there
 * are thousands, and the order of tags, which follows from the tags. Of the events of an entry,
 * only the first is listed. */

struct catalog;

constexpr unsigned CHANGE_NAME_MAX = 63;

struct change {
    enum table table;
    /* The repository of a tag or a referrer; otherwise empty. A longer name is cut off. */
    char repository[CHANGE_NAME_MAX + 1];
    uint64_t head; /* change_head() of its key. */
    uint64_t key;  /* change_key() of it. */
    /* Time of the last command in its entry. All changes up to that time have been visited too. */
    uint64_t time_ms;
    /* The manifest, if the record is one of a repository, its tag or its lease; else algorithm 0.
     */
    struct digest manifest;
};

/* Hashes of a key and of its first part: the name before the first NUL, or the digest at its start.
 * Different keys may share a hash, so a reader may check a record too many, but never misses
 * one. */
uint64_t change_key(struct bytes key);
uint64_t change_head(struct bytes key);

/* Visit the changes since *cursor (0: none read yet), oldest first, and move it on; any thread.
 * False: some are lost (a snapshot was restored, or there were too many), and *cursor is at the
 * end. */
typedef void (*change_visit)(void *data, const struct change *change);
bool catalog_changes(struct catalog *catalog, uint64_t *cursor, change_visit visit, void *data);

/* A number that grows with each readable change of the table; any thread. It restarts with the
 * process, and does not exist for the tables left out above. */
uint64_t catalog_last_change(struct catalog *catalog, enum table table);

/* cb is called on the control thread after each entry that changed one of the tables. It must only
 * wake another thread or task. */
struct change_listener {
    const enum table *tables;
    size_t n_tables; /* 0: all tables. */
    void (*cb)(void *data);
    void *data;
    struct list link; /* Private. */
};

/* The listener is borrowed until catalog_unlisten(), after which no more calls are made. Any
 * thread. */
void catalog_listen(struct catalog *catalog, struct change_listener *listener);
void catalog_unlisten(struct catalog *catalog, struct change_listener *listener);

/* --- private to store/ ------------------------------------------------------------------------ */

constexpr unsigned CHANGES_KEPT = 8192; /* A power of two. */

struct changes {
    /* Changes of the entry that is being applied; the control thread only. */
    struct change *pending;
    size_t n_pending;
    bool is_cut;    /* There were more than are kept. */
    bool has_event; /* One of them is of TABLE_EVENTS. */
    /* Under the catalog's lock. Numbers count up from 1; the newest CHANGES_KEPT are kept. */
    struct change *ring;
    uint64_t first, end; /* first <= number < end are known. */
    uint64_t last[TABLE_N];
    struct list listeners;
};

void changes_init(struct changes *changes);
void changes_release(struct changes *changes);
void changes_note(struct changes *changes, enum table table, struct bytes key);
/* The entry is committed: publish its changes to readers. */
void changes_publish(struct catalog *catalog);
/* The transaction was aborted: its changes never happened. */
void changes_drop_pending(struct changes *changes);
/* Forget all changes: the whole state was replaced. */
void changes_forget(struct catalog *catalog);

#endif
