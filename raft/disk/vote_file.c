#include "raft/disk/vote_file.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/lost_files.h"
#include "raft/disk/format_version.h"
#include "raft/disk/little_endian.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/* Two slots, a page apart, with the same content. An update writes slot A, syncs, writes slot B,
 * syncs, and only then returns. So at every moment one slot is complete and at rest, and A is never
 * older than B:
 *
 *   A and B equal        at rest.
 *   A one ahead of B     stopped between the two; the update had not returned. A is as good as B.
 *   A bad, B good        either A was being written (the update that B lacks had not returned) or A
 *                        was damaged at rest (B says the same as it did). B is right in both cases.
 *   B bad, A good        either B was being written, A is the update; or B was damaged at rest. A
 *                        is right in both cases.
 *   anything else        more than one thing went wrong; this node's promises are unknown, so
 *                        it must not vote: ERROR_CORRUPT.
 *
 * With alternating slots that are written once each, a damaged newest slot would look like a torn
 * one, and the node would vote twice in a term. The second sync prevents that. */

constexpr unsigned VOTE_MAGIC = 0x45544f56; /* "VOTE" */
constexpr unsigned VOTE_VERSION = 1;
constexpr int SLOT_SIZE = 80;
constexpr int SLOT_B = 4096;
constexpr int FILE_SIZE = 8192;

struct slot {
    bool is_good;
    uint64_t sequence, term, vote, member;
    char cluster[CLUSTER_ID_SIZE];
};

static void slot_encode(const struct vote_file *file, uint8_t out[SLOT_SIZE])
{
    memset(out, 0, SLOT_SIZE);
    put_u32(out, VOTE_MAGIC);
    put_u32(out + 4, VOTE_VERSION);
    put_u64(out + 8, file->sequence);
    put_u64(out + 16, file->term);
    put_u64(out + 24, file->vote);
    put_u64(out + 32, file->member);
    memcpy(out + 40, file->cluster, CLUSTER_ID_SIZE);
    put_u32(out + 72, crc32c(bytes_of(out, 72)));
}

static void slot_decode(const uint8_t *in, struct slot *out)
{
    out->is_good = get_u32(in) == VOTE_MAGIC && get_u32(in + 4) == VOTE_VERSION &&
                   get_u32(in + 72) == crc32c(bytes_of(in, 72));
    out->sequence = get_u64(in + 8);
    out->term = get_u64(in + 16);
    out->vote = get_u64(in + 24);
    out->member = get_u64(in + 32);
    memcpy(out->cluster, in + 40, CLUSTER_ID_SIZE);
}

static bool slot_same(const struct slot *a, const struct slot *b)
{
    return a->sequence == b->sequence && a->term == b->term && a->vote == b->vote &&
           a->member == b->member && memcmp(a->cluster, b->cluster, CLUSTER_ID_SIZE) == 0;
}

/* The slot to use; NULL: none (see the head). */
static const struct slot *slot_choose(const struct slot *a, const struct slot *b)
{
    if (a->is_good && b->is_good) {
        bool is_between = a->sequence == b->sequence + 1 && a->term >= b->term;

        return slot_same(a, b) || is_between ? a : NULL;
    }
    if (a->is_good) {
        return a;
    }
    return b->is_good ? b : NULL;
}

static enum error write_slots(const struct vote_file *file, struct reason *why)
{
    uint8_t slot[SLOT_SIZE];

    slot_encode(file, slot);
    for (uint64_t offset = 0; offset <= SLOT_B; offset += SLOT_B) {
        enum error error = durable_write_at(file->fd, bytes_of(slot, SLOT_SIZE), offset, why);

        if (error != OK) {
            return error;
        }
        FAILPOINT("vote.before_sync");
        if (FAILPOINT_FAILS("vote.sync") || fdatasync(file->fd) != 0) {
            return fail_errno(why, errno, "sync vote file");
        }
        FAILPOINT("vote.after_sync");
    }
    return OK;
}

static enum error write_whole(const struct vote_file *file, const char *directory,
                              struct reason *why)
{
    uint8_t content[FILE_SIZE] = {};

    slot_encode(file, content);
    slot_encode(file, content + SLOT_B);
    return durable_write(directory, "vote", 0600, bytes_of(content, sizeof content), why);
}

enum error vote_file_create(const char *directory, const char *cluster, uint64_t member,
                            struct reason *why)
{
    struct vote_file file = {.fd = -1, .member = member};

    PRE(strlen(cluster) == CLUSTER_ID_SIZE);
    memcpy(file.cluster, cluster, CLUSTER_ID_SIZE);
    return write_whole(&file, directory, why);
}

static enum error take_slot(struct vote_file *file, const uint8_t *content, size_t n,
                            const char *path, struct reason *why)
{
    struct slot a, b;
    const struct slot *chosen;

    for (size_t at = 0; at + SLOT_SIZE <= n; at += SLOT_B) {
        if (format_is_newer(content + at, VOTE_MAGIC, VOTE_VERSION, 72)) {
            return fail(why, ERROR_UNSUPPORTED, "%s " FORMAT_IS_NEWER, path);
        }
    }
    if (n != FILE_SIZE) {
        return fail(why, ERROR_CORRUPT, "%s is %zu bytes long instead of %d", path, n, FILE_SIZE);
    }
    slot_decode(content, &a);
    slot_decode(content + SLOT_B, &b);
    chosen = slot_choose(&a, &b);
    if (chosen == NULL) {
        return fail(why, ERROR_CORRUPT, "%s: the copies at offset 0 and %d are damaged or differ",
                    path, SLOT_B);
    }
    if (memcmp(chosen->cluster, file->cluster, CLUSTER_ID_SIZE) != 0 ||
        chosen->member != file->member) {
        return fail(why, ERROR_FOREIGN,
                    "%s belongs to node %016llx of cluster %.32s, not to node %016llx of cluster "
                    "%.32s: check the configured data directory",
                    path, (unsigned long long)chosen->member, chosen->cluster,
                    (unsigned long long)file->member, file->cluster);
    }
    file->sequence = chosen->sequence;
    file->term = chosen->term;
    file->vote = chosen->vote;
    if (!a.is_good || !b.is_good || !slot_same(&a, &b)) {
        LOG_WARN("%s: one of its two copies was torn or damaged and is written again", path);
    }
    return OK;
}

enum error vote_file_open(const char *directory, const char *cluster, uint64_t member,
                          struct vote_file *out, struct reason *why)
{
    uint8_t content[FILE_SIZE + 1];
    char path[PATH_MAX];
    enum error error;
    size_t n;

    PRE(strlen(cluster) == CLUSTER_ID_SIZE && member != 0);
    *out = (struct vote_file){.fd = -1, .member = member};
    memcpy(out->cluster, cluster, CLUSTER_ID_SIZE);
    if (snprintf(path, sizeof path, "%s/vote", directory) >= (int)sizeof path) {
        return fail(why, ERROR_INVALID, "path %s/vote is too long", directory);
    }
    out->fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (out->fd < 0) {
        return fail_errno(why, errno, "open %s", path);
    }
    error = durable_read_at(out->fd, content, sizeof content, 0, &n, why);
    if (error == OK) {
        error = take_slot(out, content, n, path, why);
    }
    /* Always write both again: after a failed sync, the content just read may be only in the page
     * cache. */
    if (error == OK) {
        error = write_slots(out, why);
    }
    if (error != OK) {
        vote_file_close(out);
    }
    return error;
}

void vote_file_set(struct vote_file *file, uint64_t term, uint64_t vote)
{
    struct reason why;

    PRE(file->fd >= 0);
    PRE(term >= file->term);
    file->sequence++;
    file->term = term;
    file->vote = vote;
    if (write_slots(file, &why) != OK) {
        fail_stop("term %llu and vote %016llx are not durable: %s", (unsigned long long)term,
                  (unsigned long long)vote, why.text);
    }
}

enum error vote_file_restore(struct vote_file *file, const char *directory, struct reason *why)
{
    char path[PATH_MAX];
    enum error error;
    int fd;

    CHECK(snprintf(path, sizeof path, "%s/vote", directory) < (int)sizeof path);
    if (!lost_file(path, FILE_SIZE, file->fd)) {
        return OK;
    }
    error = write_whole(file, directory, why);
    if (error != OK) {
        return error;
    }
    fd = open(path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return fail_errno(why, errno, "open %s", path);
    }
    close(file->fd);
    file->fd = fd;
    LOG_ERROR("%s was deleted or truncated while this node was running, and was written again",
              path);
    return OK;
}

void vote_file_close(struct vote_file *file)
{
    if (file->fd >= 0) {
        close(file->fd);
        file->fd = -1;
    }
}
