/* Fuzz target: what a member reads at its start. A log of two segments, its vote file and a
 * snapshot are changed, and loaded. Input: [mode], then edits [file, operation, value, offset (3
 * bytes), size].
 *
 * With sums left alone, one fault is never answered with less than what was acknowledged: the file
 * loads whole, or it is refused; and more faults never with something else. With sums made right
 * again (mode), the edit reaches the code behind them, which has to hold its own. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crc32c.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/log.h"
#include "base/memory.h"
#include "raft/disk/little_endian.h"
#include "raft/disk/log_load.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_prepare.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_format.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/vote_file.h"

#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size);

#define CLUSTER "0123456789abcdef0123456789abcdef"
constexpr unsigned MEMBER = 7;
constexpr unsigned TERM = 3;
constexpr unsigned ENTRY_MAX = 200;
constexpr unsigned ENTRIES = 12; /* In each of two segments, in batches of two. */
constexpr unsigned EDIT_SIZE = 7;
constexpr unsigned EDITS_MAX = 8;

enum { FILE_SEGMENT_1, FILE_SEGMENT_2, FILE_VOTE, FILE_SNAPSHOT, FILES_N };

static const char *const names[FILES_N] = {"segment-0000000000000001", "segment-0000000000000002",
                                           "vote", "snapshot-40-3"};

struct file {
    uint8_t *bytes;
    size_t size;
};

static char directory[64];
static struct file pristine[FILES_N];

/* --- files as the product writes them --------------------------------------------------------- */

static void path_of(unsigned file, char out[PATH_MAX])
{
    snprintf(out, PATH_MAX, "%s/%s", directory, names[file]);
}

static void write_batch(struct batch *batch, int fd, const struct segment_header *header,
                        struct log_position *at, bool is_seal)
{
    struct reason why;
    uint8_t data[32];

    batch_start(batch, header, at, segment_batch_max(header));
    for (unsigned i = 0; i < 2 && !is_seal; i++) {
        memset(data, (int)at->next_index, sizeof data);
        CHECK(batch_add(batch, RAFT_COMMAND, at->next_index++, TERM, bytes_of(data, sizeof data)));
    }
    if (is_seal) {
        CHECK(batch_add(batch, RECORD_SEAL, at->next_index, TERM, BYTES_NONE));
    }
    batch_close(batch, at);
    CHECK(batch_write(batch, fd, header, &why) == OK);
}

static void make_log(void)
{
    struct segment_header header = {.member = MEMBER,
                                    .start = {.sequence = 1, .next_index = 1, .chain = 0}};
    struct log_position at = header.start;
    struct reason why;
    struct batch batch;

    memcpy(header.cluster, CLUSTER, sizeof header.cluster);
    segment_layout(ENTRY_MAX, 1, &header);
    batch_init(&batch, segment_batch_max(&header));
    for (header.number = 1; header.number <= 2; header.number++) {
        int fd;

        header.nonce = header.number * 77;
        header.start = at;
        at.offset = header.start.offset = segment_body_offset(&header);
        CHECK(segment_prepare(directory, header.number, header.file_size, &fd, &why) == OK);
        CHECK(segment_activate(directory, fd, &header, &why) == OK);
        for (unsigned i = 0; i < ENTRIES; i += 2) {
            write_batch(&batch, fd, &header, &at, false);
        }
        if (header.number == 1) {
            write_batch(&batch, fd, &header, &at, true);
        }
        close(fd);
    }
    batch_release(&batch);
}

static void make_vote(void)
{
    struct vote_file vote;
    struct reason why;

    CHECK(vote_file_create(directory, CLUSTER, MEMBER, &why) == OK);
    CHECK(vote_file_open(directory, CLUSTER, MEMBER, &vote, &why) == OK);
    vote_file_set(&vote, TERM, 2);
    vote_file_close(&vote);
}

static void make_snapshot(void)
{
    struct snapshot_about about = {.index = 40, .term = 3, .configuration_index = 1};
    struct raft_configuration configuration;
    struct snapshot_writer writer;
    struct raft_buffer encoded;
    uint64_t content, file;
    char path[PATH_MAX];
    struct reason why;

    raft_configuration_init(&configuration);
    CHECK(raft_configuration_add(&configuration, MEMBER, "127.0.0.1:1", RAFT_VOTER) == 0);
    CHECK(raft_configuration_add(&configuration, 8, "127.0.0.1:2", RAFT_SPARE) == 0);
    CHECK(raft_configuration_encode(&configuration, &encoded) == 0);
    buffer_init(&about.configuration, SNAPSHOT_CONFIGURATION_MAX);
    buffer_append(&about.configuration, bytes_of(encoded.base, encoded.len));
    path_of(FILE_SNAPSHOT, path);
    CHECK(snapshot_writer_open(&writer, path, CLUSTER, &about, &why) == OK);
    for (unsigned i = 0; i < 64; i++) {
        CHECK(snapshot_writer_sink(&writer, BYTES_LITERAL("what the catalog holds")) == OK);
    }
    CHECK(snapshot_writer_finish(&writer, &content, &file, &why) == OK);
    snapshot_about_release(&about);
    raft_free(encoded.base);
    raft_configuration_close(&configuration);
}

static void remove_directory(void)
{
    char path[PATH_MAX];

    for (unsigned file = 0; file < FILES_N; file++) {
        path_of(file, path);
        unlink(path);
    }
    rmdir(directory);
}

static void prepare(void)
{
    const char *parent = access("/dev/shm", W_OK) == 0 ? "/dev/shm" : "/tmp";
    struct reason why;
    char path[PATH_MAX];

    log_setup(LOG_LEVEL_NONE, "");
    snprintf(directory, sizeof directory, "%s/caisson-fuzz-files.XXXXXX", parent);
    CHECK(mkdtemp(directory) != NULL);
    CHECK(atexit(remove_directory) == 0);
    make_log();
    make_vote();
    make_snapshot();
    for (unsigned i = 0; i < FILES_N; i++) {
        struct stat info;
        int fd;

        path_of(i, path);
        fd = open(path, O_RDONLY | O_CLOEXEC);
        CHECK(fd >= 0 && fstat(fd, &info) == 0);
        pristine[i].bytes = memory_alloc((size_t)info.st_size);
        CHECK(durable_read_at(fd, pristine[i].bytes, (size_t)info.st_size, 0, &pristine[i].size,
                              &why) == OK);
        close(fd);
    }
}

/* --- changes ---------------------------------------------------------------------------------- */

enum { EDIT_XOR, EDIT_SET, EDIT_CUT, EDIT_APPEND, EDIT_KINDS };

static unsigned edit(struct file files[FILES_N], const uint8_t in[EDIT_SIZE])
{
    unsigned which = in[0] % FILES_N;
    struct file *file = &files[which];
    size_t at = ((size_t)in[3] | (size_t)in[4] << 8 | (size_t)in[5] << 16) % (file->size + 1);
    size_t end = at + 1 + in[6] < file->size ? at + 1 + in[6] : file->size;

    switch (in[1] % EDIT_KINDS) {
    case EDIT_CUT:
        file->size = at;
        break;
    case EDIT_APPEND:
        file->bytes = memory_resize(file->bytes, file->size + 1);
        file->bytes[file->size++] = in[2];
        break;
    default:
        for (; at < end; at++) {
            file->bytes[at] = in[1] % EDIT_KINDS == EDIT_SET ? in[2] : file->bytes[at] ^ in[2];
        }
    }
    return which;
}

static void fix_segment(struct file *file)
{
    struct segment_header header;
    uint32_t chain;
    size_t at;

    if (file->size < SEGMENT_HEADER_SIZE) {
        return;
    }
    put_u32(file->bytes + 104, crc32c(bytes_of(file->bytes, 104)));
    if (!segment_header_decode(file->bytes, &header)) {
        return;
    }
    chain = header.start.chain;
    at = (size_t)header.start.offset;
    while (at < file->size && file->size - at >= BATCH_HEADER_SIZE) {
        uint8_t *batch = file->bytes + at;
        uint64_t size = get_u64(batch + 16);

        if (get_u32(batch) != BATCH_MAGIC || size < BATCH_HEADER_SIZE || size > file->size - at) {
            return;
        }
        put_u32(batch + 24, chain);
        chain = batch_crc(bytes_of(batch, (size_t)size), header.nonce);
        put_u32(batch + 4, chain);
        at += (size_t)size;
    }
}

/* Both copies, as vote_file.c lays them out. */
static void fix_vote(struct file *file)
{
    for (size_t at = 0; at + 80 <= file->size; at += 4096) {
        put_u32(file->bytes + at + 72, crc32c(bytes_of(file->bytes + at, 72)));
    }
}

static void fix_snapshot(struct file *file)
{
    uint8_t *bytes = file->bytes;
    size_t at, size;
    uint32_t crc;

    if (file->size < SNAPSHOT_HEADER_SIZE) {
        return;
    }
    size = get_u32(bytes + 64);
    if (size > file->size - SNAPSHOT_HEADER_SIZE) {
        return;
    }
    put_u32(bytes + 68, crc32c(bytes_of(bytes + SNAPSHOT_HEADER_SIZE, size)));
    put_u32(bytes + 72, crc32c(bytes_of(bytes, 72)));
    crc = crc32c(bytes_of(bytes, SNAPSHOT_HEADER_SIZE));
    for (at = SNAPSHOT_HEADER_SIZE + size; file->size - at >= TRAILER_SIZE; at += size) {
        bool is_trailer = get_u32(bytes + at) == TRAILER_MARK;

        size = is_trailer ? 8 : get_u32(bytes + at);
        if (size > file->size - at - CHUNK_HEADER_SIZE) {
            return;
        }
        crc = is_trailer ? crc : crc32c_extend(crc, bytes_of(bytes + at, 4));
        crc = crc32c_extend(crc, bytes_of(bytes + at + CHUNK_HEADER_SIZE, size));
        put_u32(bytes + at + 4, crc);
        size += CHUNK_HEADER_SIZE;
    }
}

static void put_file(unsigned which, const struct file *file)
{
    struct reason why;
    char path[PATH_MAX];
    int fd;

    path_of(which, path);
    fd = open(path, O_WRONLY | O_CREAT | O_TRUNC | O_CLOEXEC, 0600);
    CHECK(fd >= 0 && durable_write_at(fd, bytes_of(file->bytes, file->size), 0, &why) == OK);
    close(fd);
}

/* --- what the loaders make of it -------------------------------------------------------------- */

static void load_log(bool is_forged, unsigned faults)
{
    struct log_loaded loaded;
    struct reason why;
    enum error rv = log_load(directory, CLUSTER, MEMBER, &loaded, &why);

    if (rv != OK) {
        CHECK(is_forged || (faults > 0 && rv == ERROR_CORRUPT));
        return;
    }
    /* A torn tail is two faults: each batch lies there twice. */
    CHECK(is_forged || faults > 1 || loaded.n == (size_t)2 * ENTRIES);
    for (size_t i = 0; i < loaded.n && !is_forged; i++) {
        const struct raft_entry *entry = &loaded.entries[i];

        CHECK(loaded.start_index == 1 && entry->term == TERM && entry->buf.len == 32);
        CHECK(((const uint8_t *)entry->buf.base)[31] == i + 1);
    }
    log_loaded_release(&loaded);
}

/* What a recovery takes from a damaged log is what was written, be it less. */
static void salvage_log(bool is_forged, uint64_t from)
{
    struct log_salvaged out;
    struct reason why;
    enum error rv = log_salvage(directory, CLUSTER, MEMBER, from, &out, &why);

    CHECK(is_forged || rv == OK);
    for (size_t i = 0; i < out.loaded.n && !is_forged; i++) {
        const struct raft_entry *entry = &out.loaded.entries[i];

        CHECK(entry->term == TERM && entry->buf.len == 32);
        CHECK(((const uint8_t *)entry->buf.base)[31] == out.loaded.start_index + i);
    }
    CHECK(is_forged || out.loaded.n == 0 || out.loaded.start_index <= from + 1);
    log_loaded_release(&out.loaded);
}

static void load_vote(bool is_forged, unsigned faults)
{
    struct vote_file vote;
    struct reason why;
    enum error rv = vote_file_open(directory, CLUSTER, MEMBER, &vote, &why);

    if (rv == OK) {
        CHECK(is_forged || (vote.term == TERM && vote.vote == 2));
        vote_file_close(&vote);
    } else {
        CHECK(is_forged || (faults > 0 && rv == ERROR_CORRUPT));
    }
}

static void load_snapshot(bool is_forged, unsigned faults)
{
    const struct snapshot_name name = {.index = 40, .term = TERM};
    struct snapshot_about about;
    struct reason why;
    char path[PATH_MAX];

    path_of(FILE_SNAPSHOT, path);
    if (snapshot_check(path, CLUSTER, &name, &about, &why) == OK) {
        CHECK(is_forged || about.content_size == 64 * strlen("what the catalog holds"));
        snapshot_about_release(&about);
    } else {
        CHECK(is_forged || faults > 0);
    }
}

int LLVMFuzzerTestOneInput(const uint8_t *data, size_t size)
{
    bool is_forged = size > 0 && data[0] % 2 == 1;
    unsigned faults[FILES_N] = {};
    struct file files[FILES_N];

    if (directory[0] == '\0') {
        prepare();
    }
    for (unsigned i = 0; i < FILES_N; i++) {
        files[i] =
            (struct file){memory_copy(pristine[i].bytes, pristine[i].size), pristine[i].size};
    }
    for (size_t at = 1, n = 0; at + EDIT_SIZE <= size && n < EDITS_MAX; at += EDIT_SIZE, n++) {
        faults[edit(files, data + at)]++;
    }
    if (is_forged) {
        fix_segment(&files[FILE_SEGMENT_1]);
        fix_segment(&files[FILE_SEGMENT_2]);
        fix_vote(&files[FILE_VOTE]);
        fix_snapshot(&files[FILE_SNAPSHOT]);
    }
    for (unsigned i = 0; i < FILES_N; i++) {
        put_file(i, &files[i]);
        free(files[i].bytes);
    }
    salvage_log(is_forged, 0);
    salvage_log(is_forged, ENTRIES);
    load_log(is_forged, faults[FILE_SEGMENT_1] + faults[FILE_SEGMENT_2]);
    load_vote(is_forged, faults[FILE_VOTE]);
    load_snapshot(is_forged, faults[FILE_SNAPSHOT]);
    return 0;
}
