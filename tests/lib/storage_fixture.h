#ifndef TESTS_LIB_STORAGE_FIXTURE_H
#define TESTS_LIB_STORAGE_FIXTURE_H

/* A raft/storage on its own loop in a temporary directory, with blocking calls. The data of an
 * entry follows from its index, so that it can be checked after loading. */

#include "base/error.h"
#include "raft/disk/storage.h"
#include "tests/lib/test.h"

#include <fcntl.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

#define FIXTURE_CLUSTER "0123456789abcdef0123456789abcdef"
constexpr unsigned FIXTURE_ID = 7;

struct fixture {
    uv_loop_t loop;
    char root[64]; /* Removed at the end. */
    char directory[128];
    uint64_t segment_size;
    size_t entry_max;
    struct storage *storage;
    struct reason why;
    /* As loaded. */
    raft_term term;
    raft_id vote;
    struct raft_snapshot *snapshot;
    raft_index start;
    struct raft_entry *entries;
    size_t n;
    /* Used by the blocking calls. */
    unsigned done;
    bool is_closed, is_low;
    enum error status;
};

/* Remove or copy a whole tree. */
void fixture_remove(const char *path);
void fixture_copy(const char *from, const char *to);

/* A loop and a temporary directory; the storage is not open yet. */
void storage_fixture_init(struct fixture *f);

/* One voter and one standby. The caller closes it. */
void fixture_configuration(struct raft_configuration *out);

/* Open the storage without loading it; f->why explains an error. */
enum error fixture_open_only(struct fixture *f);

/* Load the term, the vote, the snapshot and the entries into the fixture. */
void fixture_load(struct fixture *f);

/* Open and load. */
enum error storage_fixture_open(struct fixture *f);

/* Close the storage, and wait for it. */
void fixture_close(struct fixture *f);

/* Close what is open, and remove the directory. */
void storage_fixture_end(struct fixture *f);

/* Write term and vote, and wait until they are durable. */
void fixture_store_vote(struct fixture *f);

/* --- entries --------------------------------------------------------------------------------- */

/* The data of the entry of this index, with its own length and content. */
size_t fixture_data(uint64_t index, uint64_t term, uint8_t out[4000]);

struct fixture_append {
    struct raft_io_append req;
    struct fixture *fixture;
    unsigned n;
    struct raft_entry entries[64];
};

/* The callback of an append: counts it in f->done, and frees its entries. */
void fixture_appended(struct raft_io_append *req, int status);

/* Start to append n (up to 64) entries from index on; fixture->done counts the callbacks. */
void fixture_start_append(struct fixture *f, uint64_t index, unsigned n, uint64_t term);

/* Run the loop until f->done has reached `done`. */
void fixture_wait(struct fixture *f, unsigned done);

/* As fixture_start_append(), and wait until the entries are stored. */
void fixture_append(struct fixture *f, uint64_t index, unsigned n, uint64_t term);

/* Raise the term first, as libraft does, then append the entries one by one, each as a batch. */
void fixture_fill(struct fixture *f, uint64_t index, unsigned n, uint64_t term);

/* Check that the loaded entries are start..last, with the data of this term from `from` on. */
void fixture_check(struct fixture *f, uint64_t start, uint64_t last, uint64_t from, uint64_t term);

/* --- files ----------------------------------------------------------------------------------- */

/* Keep a copy of the node's directory as it is on disk now, to restore it later. */
void fixture_keep(struct fixture *f, const char *name);

/* Replace the node's directory by the copy with this name. */
void fixture_restore(struct fixture *f, const char *name);

/* The path of a file in the node's directory. */
void fixture_path(const struct fixture *f, const char *name, char out[256]);

/* Damage a file: flip bits of one byte, or overwrite at most 8 KiB with zeros. */
void fixture_xor(const struct fixture *f, const char *name, uint64_t offset, uint8_t bits);
void fixture_zero(const struct fixture *f, const char *name, uint64_t offset, size_t size);

/* The size of a file; 0 if it is missing. */
uint64_t fixture_size(const struct fixture *f, const char *name);

#endif
