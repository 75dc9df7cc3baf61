#include "store/catalog/table_file.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "store/catalog/stage_rule_index.h"
#include "store/catalog/table.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/magic.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/mman.h>
#include <sys/stat.h>
#include <sys/vfs.h>
#include <unistd.h>

/* MDB_NOSYNC, MDB_NOMETASYNC: the log is durable instead (store/catalog/machine/catalog.c explains
 * the consequences for opening). MDB_NOTLS: a reader's slot belongs to the transaction, so that a
 * snapshot can begin on one thread and be written on another. No MDB_WRITEMAP: with it a full disk
 * is a SIGBUS in the middle of a command instead of an error at the commit, and a stray pointer
 * could write into the file; it would save only one copy of the changed pages. */
constexpr unsigned TABLE_FILE_FLAGS = MDB_NOSUBDIR | MDB_NOSYNC | MDB_NOMETASYNC | MDB_NOTLS;
/* Address space; the file grows as it is filled. While a snapshot is restored there are two of
 * these, which fit into the address space of a small arm64 machine (512 GiB). */
constexpr size_t TABLE_FILE_SIZE = (size_t)128 << 30;
constexpr int TABLE_FILE_READERS = 1024;
constexpr int TABLE_FILE_MODE = 0600;
constexpr size_t SUM_PIECE = 1 << 20;

static enum error error_from_mdb(int code)
{
    switch (code) {
    case 0:
        return OK;
    case MDB_NOTFOUND:
        return ERROR_NOT_FOUND;
    case MDB_MAP_FULL:
    case ENOSPC:
        return ERROR_FULL;
    case MDB_INVALID:
    case MDB_CORRUPTED:
    case MDB_VERSION_MISMATCH:
    case MDB_PAGE_NOTFOUND:
        return ERROR_CORRUPT;
    default:
        return ERROR_IO;
    }
}

static char *table_file_path(const char *directory, const char *name, const char *suffix)
{
    size_t size = strlen(directory) + strlen(name) + strlen(suffix) + 2;
    char *path = memory_alloc(size);

    snprintf(path, size, "%s/%s%s", directory, name, suffix);
    return path;
}

static int open_tables(struct table_file *file)
{
    MDB_txn *txn;
    int code = mdb_txn_begin(file->mdb, NULL, 0, &txn);
    size_t i;

    if (code != 0) {
        return code;
    }
    for (i = 0; i < TABLE_N && code == 0; i++) {
        code = mdb_dbi_open(txn, table_name((enum table)i), MDB_CREATE, &file->tables[i]);
    }
    if (code == 0) {
        code = mdb_dbi_open(txn, "local", MDB_CREATE, &file->local);
    }
    if (code != 0) {
        mdb_txn_abort(txn);
        return code;
    }
    return mdb_txn_commit(txn);
}

/* LMDB keeps a list of its readers in a second file, through a shared map: there a full disk causes
 * a SIGBUS, on btrfs even if all blocks of the file are allocated, because each change goes to new
 * blocks. No other process may open the catalog, so this file can be in memory. LMDB derives its
 * name from the catalog's, so it needs a link. -1: LMDB creates a file on the disk. */
static int lock_file_prepare(const char *path)
{
    int fd = memfd_create("catalog-lock", MFD_CLOEXEC);
    char target[32];

    unlink(path);
    snprintf(target, sizeof target, "/proc/self/fd/%d", fd);
    if (fd >= 0 && (access(target, F_OK) != 0 || symlink(target, path) != 0)) {
        close(fd);
        fd = -1;
    }
    return fd;
}

/* LMDB has the file open by now. */
static void lock_file_hide(const char *path, int fd)
{
    if (fd >= 0) {
        unlink(path);
        close(fd);
    }
}

static int open_file(struct table_file *file)
{
    char *path = table_file_path(file->directory, file->name, "");
    char *lock = table_file_path(file->directory, file->name, "-lock");
    int code = mdb_env_create(&file->mdb);

    if (code == 0) {
        code = mdb_env_set_mapsize(file->mdb, TABLE_FILE_SIZE);
    }
    if (code == 0) {
        code = mdb_env_set_maxdbs(file->mdb, TABLE_N + 1);
    }
    if (code == 0) {
        code = mdb_env_set_maxreaders(file->mdb, TABLE_FILE_READERS);
    }
    if (code == 0) {
        int fd = lock_file_prepare(lock);

        code = mdb_env_open(file->mdb, path, TABLE_FILE_FLAGS, TABLE_FILE_MODE);
        lock_file_hide(lock, fd);
    }
    if (code == 0) {
        code = open_tables(file);
    }
    free(path);
    free(lock);
    return code;
}

enum error table_file_open(const char *directory, const char *name, struct table_file **out,
                           struct reason *why)
{
    struct table_file *file = memory_zero(sizeof *file);
    int code;

    file->directory = memory_string(directory);
    file->name = memory_string(name);
    file->references = 1;
    file->rules = stage_rule_index_open();
    CHECK(pthread_mutex_init(&file->lock, NULL) == 0);
    code = open_file(file);
    if (code != 0) {
        enum error error = error_from_mdb(code);

        table_file_close(file);
        return fail(why, error, "cannot open the metadata database %s/%s: %s", directory, name,
                    mdb_strerror(code));
    }
    *out = file;
    return OK;
}

void table_file_close(struct table_file *file)
{
    while (file->n_idle > 0) {
        mdb_txn_abort(file->idle[--file->n_idle].txn);
    }
    pthread_mutex_destroy(&file->lock);
    stage_rule_index_close(file->rules);
    if (file->mdb != NULL) {
        mdb_env_close(file->mdb);
    }
    if (file->is_obsolete) {
        table_file_remove(file->directory, file->name);
    }
    free(file->directory);
    free(file->name);
    free(file);
}

void table_file_remove(const char *directory, const char *name)
{
    char *data = table_file_path(directory, name, "");
    char *lock = table_file_path(directory, name, "-lock");

    unlink(data);
    unlink(lock);
    free(data);
    free(lock);
}

/* This read fills the page cache for as long as the node runs. The kernel's own read-ahead would
 * use large folios of up to 2 MiB, and ext4 visits every block of a folio for each page that LMDB
 * later writes into it. Read-ahead on request uses single pages. */
static void read_ahead_in_pages(int fd, uint64_t offset)
{
    (void)posix_fadvise(fd, 0, 0, POSIX_FADV_RANDOM);
    (void)posix_fadvise(fd, (off_t)offset, (off_t)SUM_PIECE, POSIX_FADV_WILLNEED);
}

enum error table_file_sum(const char *directory, const char *name, uint32_t *sum,
                          struct reason *why)
{
    char *path = table_file_path(directory, name, "");
    int fd = open(path, O_RDONLY | O_CLOEXEC | O_NOFOLLOW);
    uint8_t *piece = memory_alloc(SUM_PIECE);
    uint64_t offset = 0;
    enum error error = OK;
    size_t n = 0;

    *sum = 0;
    if (fd < 0) {
        error = fail_errno(why, errno, "cannot open the metadata database %s", path);
    }
    do {
        read_ahead_in_pages(fd, offset + SUM_PIECE);
        error = error == OK ? durable_read_at(fd, piece, SUM_PIECE, offset, &n, why) : error;
        *sum = error == OK ? crc32c_extend(*sum, bytes_of(piece, n)) : 0;
        offset += n;
    } while (error == OK && n == SUM_PIECE);
    if (fd >= 0) {
        close(fd);
    }
    free(piece);
    free(path);
    return error;
}

enum error table_file_sync(struct table_file *file, struct reason *why)
{
    int code = mdb_env_sync(file->mdb, 1);

    if (code != 0) {
        return fail(why, ERROR_IO, "cannot sync the metadata database %s/%s: %s", file->directory,
                    file->name, mdb_strerror(code));
    }
    return OK;
}

size_t table_file_page_size(struct table_file *file)
{
    MDB_stat stat;

    CHECK(mdb_env_stat(file->mdb, &stat) == 0);
    return stat.ms_psize;
}

bool table_file_is_deleted(struct table_file *file)
{
    struct stat info;
    int fd;

    CHECK(mdb_env_get_fd(file->mdb, &fd) == 0);
    return fstat(fd, &info) == 0 && info.st_nlink == 0;
}

/* --- transactions ---------------------------------------------------------------------------- */

#define LOCAL_KEY "local"

static MDB_val local_key(void)
{
    return (MDB_val){sizeof LOCAL_KEY - 1, (void *)(uintptr_t)LOCAL_KEY};
}

void table_file_local(struct catalog_txn *txn, struct local_record *out)
{
    MDB_val key = local_key(), value;
    int code = mdb_get(txn->mdb, txn->file->local, &key, &value);

    *out = (struct local_record){};
    if (code == MDB_NOTFOUND) {
        return;
    }
    if (code != 0 || value.mv_size != sizeof *out) {
        fail_stop("cannot read the state record of the metadata database in %s: %s",
                  txn->file->directory, code != 0 ? mdb_strerror(code) : "wrong size");
    }
    memcpy(out, value.mv_data, sizeof *out);
}

/* Checks LMDB's own limit, which does not depend on the disk: beyond it no entry could be
 * applied. */
static bool is_map_full(struct table_file *file, uint64_t end, uint64_t size)
{
    if (end <= size) {
        return false;
    }
    if (!file->is_map_full) {
        LOG_ERROR("the metadata database %s/%s has reached its size limit of %llu GiB, and accepts "
                  "no more changes",
                  file->directory, file->name, (unsigned long long)(size >> 30));
    }
    file->is_map_full = true;
    return true;
}

bool table_file_keep_ahead(struct table_file *file, uint64_t bytes)
{
    struct statfs disk;
    uint64_t end, free, ahead, more;
    MDB_envinfo info;
    MDB_stat stat;
    int fd;

    CHECK(mdb_env_info(file->mdb, &info) == 0 && mdb_env_stat(file->mdb, &stat) == 0);
    end = (uint64_t)(info.me_last_pgno + 1) * stat.ms_psize;
    if (is_map_full(file, end + bytes, info.me_mapsize)) {
        return false;
    }
    if (end + bytes / 2 < file->ahead_end) {
        return true;
    }
    CHECK(mdb_env_get_fd(file->mdb, &fd) == 0);
    free = fstatfs(fd, &disk) == 0 ? (uint64_t)disk.f_bavail * (uint64_t)disk.f_bsize : 0;
    ahead = file->ahead_end > end ? file->ahead_end - end : 0;
    /* Take at most a quarter of the space, to leave the rest for other files, and only in large
     * steps. In tmpfs, allocated blocks would only take memory from programs. */
    more = (free + ahead) / 4 < bytes ? (free + ahead) / 4 : bytes;
    if (more > 0 && more / 2 >= ahead && disk.f_type != TMPFS_MAGIC && durable_overwrites(fd) &&
        fallocate(fd, FALLOC_FL_KEEP_SIZE, (off_t)end, (off_t)more) == 0) {
        file->ahead_end = end + more;
    }
    return free + ahead >= bytes / 4;
}

/* Creating a reader costs more than all the reads of a request, so some are kept. Until the next
 * commit they keep their view, too: a new view has to look up each table again. Then they are
 * reset, so that LMDB can reuse old pages. Without an idle reader, txn is NULL. */
static struct idle_reader take_idle(struct table_file *file)
{
    struct idle_reader reader = {.txn = NULL};

    pthread_mutex_lock(&file->lock);
    if (file->n_idle > 0) {
        reader = file->idle[--file->n_idle];
    }
    pthread_mutex_unlock(&file->lock);
    return reader;
}

static void end_view(struct table_file *file, MDB_txn *txn)
{
    pthread_mutex_lock(&file->lock);
    if (file->n_idle < TABLE_FILE_IDLE) {
        file->idle[file->n_idle++] = (struct idle_reader){.txn = txn, .has_view = true};
        txn = NULL;
    }
    pthread_mutex_unlock(&file->lock);
    if (txn != NULL) {
        mdb_txn_abort(txn);
    }
}

static void drop_idle_views(struct table_file *file)
{
    pthread_mutex_lock(&file->lock);
    for (size_t i = 0; i < file->n_idle; i++) {
        if (file->idle[i].has_view) {
            mdb_txn_reset(file->idle[i].txn);
            file->idle[i].has_view = false;
        }
    }
    pthread_mutex_unlock(&file->lock);
}

/* LMDB keeps the roots of the last two commits in turns; a reader notes the number of the last
 * commit and then copies its roots. If two more commits pass in between, the reader gets the newest
 * roots, maybe before their commit is complete, and the next view could be older than this one. So
 * begin again unless that number is still the last. That also renews a kept view that is out of
 * date. */
static int begin_view(struct table_file *file, MDB_txn **txn)
{
    struct idle_reader idle = take_idle(file);
    MDB_envinfo info;
    int code = 0;

    if (idle.txn == NULL) {
        code = mdb_txn_begin(file->mdb, NULL, MDB_RDONLY, &idle.txn);
    } else if (!idle.has_view) {
        code = mdb_txn_renew(idle.txn);
    }
    *txn = idle.txn;
    while (code == 0 && (code = mdb_env_info(file->mdb, &info)) == 0 &&
           info.me_last_txnid != mdb_txn_id(*txn)) {
        mdb_txn_reset(*txn);
        code = mdb_txn_renew(*txn);
    }
    return code;
}

void table_file_begin(struct table_file *file, bool is_write, struct catalog_txn *txn)
{
    struct local_record local;
    MDB_txn *mdb = NULL;
    int code = is_write ? mdb_txn_begin(file->mdb, NULL, 0, &mdb) : begin_view(file, &mdb);

    if (code != 0) {
        fail_stop("cannot begin a transaction on the metadata database in %s: %s", file->directory,
                  mdb_strerror(code));
    }
    txn->file = file;
    txn->mdb = mdb;
    txn->is_write = is_write;
    table_file_local(txn, &local);
    memcpy(txn->hash, local.hash, sizeof txn->hash);
}

void table_file_abort(struct catalog_txn *txn)
{
    PRE(txn->mdb != NULL);
    if (txn->is_write) {
        mdb_txn_abort(txn->mdb);
    } else {
        end_view(txn->file, txn->mdb);
    }
    txn->mdb = NULL;
}

void table_file_commit(struct catalog_txn *txn, uint64_t applied_index)
{
    struct local_record local = {.applied_index = applied_index};
    MDB_val key = local_key(), value = {sizeof local, &local};
    int code;

    PRE(txn->is_write && txn->mdb != NULL);
    memcpy(local.hash, txn->hash, sizeof local.hash);
    code = mdb_put(txn->mdb, txn->file->local, &key, &value, 0);
    if (code == 0) {
        FAILPOINT("catalog.before_commit");
        code = mdb_txn_commit(txn->mdb);
        FAILPOINT("catalog.after_commit");
    }
    if (code != 0) {
        fail_stop("cannot commit to the metadata database in %s: %s", txn->file->directory,
                  mdb_strerror(code));
    }
    txn->mdb = NULL;
    drop_idle_views(txn->file);
}
