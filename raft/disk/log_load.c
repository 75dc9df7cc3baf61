#include "raft/disk/log_load.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "raft/disk/segment.h"
#include "raft/disk/segment_image.h"

#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

/* One segment is in memory at a time. When it ends, the data of its live entries is copied to a
 * batch. */
struct replay {
    const char *directory, *cluster;
    uint64_t member;
    struct log_loaded *out;
    size_t capacity; /* The number of entries that out->entries has room for. */
    void **batches;  /* The batch of each segment; NULL: none. */
    struct segment_image image;
    size_t first; /* Position in out->entries of the first entry of the image. */
    struct log_position position;
    bool is_sealed;
    struct batch_view last; /* The last batch of the current segment. */
    bool has_last;
    size_t begin; /* The segment to begin with: the oldest one, unless is_salvage is set. */
    /* Change nothing on the disk, and keep the entries before any damage. */
    bool is_salvage;
};

/* --- finding the segments -------------------------------------------------------------------- */

void segment_list_add(struct segment_list *list, struct segment_entry entry)
{
    list->items = array_grow(list->items, list->n, &list->capacity, sizeof *list->items);
    list->items[list->n++] = entry;
}

void segment_list_release(struct segment_list *list)
{
    free(list->items);
    *list = (struct segment_list){};
}

void segment_list_truncate(struct segment_list *list, uint64_t index)
{
    for (size_t i = 0; i < list->n; i++) {
        if (list->items[i].end_index > index) {
            list->items[i].end_index = index;
        }
    }
}

static int compare_number(const void *a, const void *b)
{
    const struct segment_entry *x = a, *y = b;

    return (x->number > y->number) - (x->number < y->number);
}

static bool parse_name(const char *name, uint64_t *number)
{
    char expected[SEGMENT_NAME_MAX];

    if (strncmp(name, "segment-", 8) != 0) {
        return false;
    }
    *number = strtoull(name + 8, NULL, 16);
    segment_name("segment", *number, expected);
    return strcmp(name, expected) == 0;
}

static enum error list_segments(const char *directory, struct segment_list *out, struct reason *why)
{
    DIR *dir = opendir(directory);
    struct dirent *item;

    if (dir == NULL) {
        return fail_errno(why, errno, "open directory %s", directory);
    }
    while ((item = readdir(dir)) != NULL) {
        struct segment_entry entry = {};

        if (parse_name(item->d_name, &entry.number)) {
            segment_list_add(out, entry);
        }
    }
    closedir(dir);
    if (out->n == 0) {
        return fail(why, ERROR_NOT_FOUND, "%s holds no segment of the log", directory);
    }
    qsort(out->items, out->n, sizeof *out->items, compare_number);
    return OK;
}

/* --- replay ---------------------------------------------------------------------------------- */

static void forget_from(struct replay *replay, uint64_t index)
{
    struct log_loaded *out = replay->out;

    if (index <= out->start_index) {
        out->n = 0;
        out->start_index = index;
    } else {
        out->n = (size_t)(index - out->start_index);
    }
    replay->first = replay->first < out->n ? replay->first : out->n;
    segment_list_truncate(&out->segments, index);
    replay->position.next_index = index;
}

/* The data stays in the image until keep_batch(). */
static void push_entry(struct replay *replay, const struct record *record)
{
    struct log_loaded *out = replay->out;

    if (out->n == replay->capacity) {
        replay->capacity = replay->capacity == 0 ? 1024 : 2 * replay->capacity;
        out->entries = raft_realloc(out->entries, replay->capacity * sizeof *out->entries);
        CHECK(out->entries != NULL);
    }
    out->entries[out->n++] = (struct raft_entry){
        .term = record->term,
        .type = record->type,
        .buf = {.base = replay->image.bytes + (record->data.data - replay->image.bytes),
                .len = record->data.size}};
    replay->position.next_index++;
}

static bool replay_record(struct replay *replay, const struct record *record)
{
    uint64_t next = replay->position.next_index;

    switch (record->type) {
    case RECORD_TRUNCATE:
        if (record->index == 0 || record->index > next) {
            return false;
        }
        forget_from(replay, record->index);
        return true;
    case RECORD_RESTART:
        if (record->index == 0) {
            return false;
        }
        replay->out->start_index = record->index;
        replay->out->n = replay->first = 0;
        segment_list_truncate(&replay->out->segments, 0);
        replay->position.next_index = record->index;
        return true;
    case RECORD_SEAL:
        replay->is_sealed = true;
        return record->index == next;
    default:
        if (record->index != next || record->type < RAFT_COMMAND || record->type > RAFT_CHANGE ||
            record->term == 0) {
            return false;
        }
        push_entry(replay, record);
        return true;
    }
}

static enum error replay_batches(struct replay *replay, size_t i, struct reason *why)
{
    struct segment_image *image = &replay->image;
    struct batch_view batch;
    struct record record;

    replay->is_sealed = replay->has_last = false;
    while (!replay->is_sealed && segment_image_next(image, &replay->position, &batch)) {
        replay->last = batch;
        replay->has_last = true;
        while (batch.n > 0) {
            if (!batch_view_record(&batch, &record) || !replay_record(replay, &record)) {
                return fail(why, ERROR_CORRUPT,
                            "%s: a record of the batch at offset %llu is invalid", image->path,
                            (unsigned long long)batch.offset);
            }
        }
        replay->out->segments.items[i].end_index = replay->position.next_index;
    }
    return replay->is_sealed ? OK : segment_image_judge(image, &replay->position, why);
}

static enum error check_header(const struct replay *replay, size_t i, struct reason *why)
{
    const struct segment_image *image = &replay->image;
    const struct segment_header *header = &image->header;
    const struct log_position *at = &replay->position;

    if (strcmp(header->cluster, replay->cluster) != 0 || header->member != replay->member) {
        return fail(why, ERROR_FOREIGN,
                    "%s belongs to node %016llx of cluster %s: check the configured data directory",
                    image->path, (unsigned long long)header->member, header->cluster);
    }
    if (header->number != replay->out->segments.items[i].number ||
        (i > replay->begin &&
         (header->start.sequence != at->sequence || header->start.chain != at->chain ||
          header->start.next_index != at->next_index))) {
        return fail(why, ERROR_CORRUPT, "%s does not follow the segment before it", image->path);
    }
    return OK;
}

static enum error read_image(const struct replay *replay, size_t i, struct segment_image *out,
                             struct reason *why)
{
    char name[SEGMENT_NAME_MAX];

    segment_name("segment", replay->out->segments.items[i].number, name);
    return segment_image_read(replay->directory, name, out, why);
}

/* Drop the newest segment if the one before it was not sealed: nothing was written to it yet. */
static enum error drop_unused(struct replay *replay, size_t i, struct reason *why)
{
    struct segment_image unused;
    struct log_position start;
    struct batch_view batch;
    enum error error = read_image(replay, i + 1, &unused, why);

    if (error != OK) {
        return error;
    }
    start = unused.header.start;
    if (i + 2 != replay->out->segments.n || segment_image_next(&unused, &start, &batch)) {
        error = fail(why, ERROR_CORRUPT, "%s ends at offset %llu, though segments follow",
                     replay->image.path, (unsigned long long)replay->position.offset);
    } else {
        error = segment_image_judge(&unused, &start, why);
    }
    if (error == OK && !replay->is_salvage && unlink(unused.path) != 0) {
        error = fail_errno(why, errno, "remove %s", unused.path);
    }
    if (error == OK && !replay->is_salvage) {
        error = durable_sync_directory(replay->directory, why);
    }
    if (error == OK) {
        replay->out->segments.n--;
    }
    segment_image_release(&unused);
    return error;
}

static enum error replay_segment(struct replay *replay, size_t i, struct reason *why)
{
    struct segment_list *segments = &replay->out->segments;
    enum error error = check_header(replay, i, why);

    if (error != OK) {
        return error;
    }
    if (i == replay->begin) {
        replay->out->start_index = replay->image.header.start.next_index;
    }
    replay->position = replay->image.header.start;
    segments->items[i].size = replay->image.header.file_size;
    error = replay_batches(replay, i, why);
    if (error != OK) {
        return error;
    }
    if (!replay->is_sealed && i + 1 < segments->n) {
        return drop_unused(replay, i, why);
    }
    if (replay->is_sealed && i + 1 == segments->n) {
        return fail(why, ERROR_CORRUPT,
                    "%s indicates that the log continues, but segment %llu is missing",
                    replay->image.path, (unsigned long long)segments->items[i].number + 1);
    }
    return OK;
}

/* --- the result ------------------------------------------------------------------------------ */

/* Copy the data of the image's live entries into a batch for this segment. */
static void keep_batch(struct replay *replay, size_t segment)
{
    struct log_loaded *out = replay->out;
    uint8_t *batch, *at;
    size_t size = 0;

    for (size_t i = replay->first; i < out->n; i++) {
        size += (out->entries[i].buf.len + 7) / 8 * 8;
    }
    if (replay->first == out->n) {
        return;
    }
    batch = at = raft_malloc(size == 0 ? 8 : size);
    CHECK(batch != NULL);
    for (size_t i = replay->first; i < out->n; i++) {
        struct raft_entry *entry = &out->entries[i];

        memcpy(at, entry->buf.base, entry->buf.len);
        entry->buf.base = at;
        entry->batch = batch;
        at += (entry->buf.len + 7) / 8 * 8;
    }
    replay->batches[segment] = batch;
}

/* Free batches whose entries were all truncated later; all of them when the load failed. */
static void free_batches(const struct replay *replay, size_t n_segments)
{
    const struct log_loaded *out = replay->out;
    size_t at = 0;

    for (size_t i = 0; i < n_segments; i++) {
        bool is_used = at < out->n && out->entries[at].batch == replay->batches[i];

        while (is_used && at < out->n && out->entries[at].batch == replay->batches[i]) {
            at++;
        }
        if (!is_used) {
            raft_free(replay->batches[i]);
        }
    }
    CHECK(at == out->n);
}

/* Write the repairs in the image back to disk; the last segment's file stays open for new
 * entries. */
static enum error write_repairs(struct replay *replay, bool is_last, struct reason *why)
{
    const struct segment_image *image = &replay->image;
    struct log_loaded *out = replay->out;
    enum error error;
    int fd;

    out->repaired += image->n_repaired;
    if (replay->is_salvage || (image->n_repaired == 0 && !is_last)) {
        return OK;
    }
    fd = open(image->path, O_RDWR | O_CLOEXEC | O_NOFOLLOW);
    if (fd < 0) {
        return fail_errno(why, errno, "open %s", image->path);
    }
    error = segment_image_write_back(image, fd, is_last && replay->has_last ? &replay->last : NULL,
                                     why);
    if (!is_last || error != OK) {
        close(fd);
        return error;
    }
    out->fd = fd;
    out->open = image->header;
    out->position = replay->position;
    return durable_sync_directory(replay->directory, why);
}

static enum error check_numbers(const struct replay *replay, struct reason *why)
{
    const struct segment_list *segments = &replay->out->segments;

    for (size_t i = 1; i < segments->n; i++) {
        if (segments->items[i].number != segments->items[i - 1].number + 1) {
            return fail(why, ERROR_CORRUPT, "%s: segment %016llx of the log is missing",
                        replay->directory, (unsigned long long)segments->items[i - 1].number + 1);
        }
    }
    return OK;
}

static enum error load_segment(struct replay *replay, size_t i, struct reason *why)
{
    enum error error = read_image(replay, i, &replay->image, why);

    if (error != OK) {
        return error;
    }
    replay->first = replay->out->n;
    error = replay_segment(replay, i, why);
    if (error == OK) {
        error = write_repairs(replay, i + 1 == replay->out->segments.n, why);
    }
    if (error == OK || replay->is_salvage) {
        keep_batch(replay, i);
    } else {
        replay->out->n = replay->first; /* The others point into the image. */
    }
    segment_image_release(&replay->image);
    return error;
}

/* Load the segments that are listed in *out, and release it after an error. */
static enum error load_listed(struct replay *replay, struct reason *why)
{
    struct log_loaded *out = replay->out;
    size_t n_segments = out->segments.n;
    enum error error = check_numbers(replay, why);

    replay->batches = memory_zero_array(n_segments, sizeof *replay->batches);
    for (size_t i = 0; i < out->segments.n && error == OK; i++) {
        error = load_segment(replay, i, why);
    }
    free_batches(replay, n_segments);
    free(replay->batches);
    if (out->n == 0) {
        raft_free(out->entries);
        out->entries = NULL;
    }
    if (error != OK) {
        log_loaded_release(out);
    }
    return error;
}

enum error log_load(const char *directory, const char *cluster, uint64_t member,
                    struct log_loaded *out, struct reason *why)
{
    struct replay replay = {
        .directory = directory, .cluster = cluster, .member = member, .out = out};
    enum error error;

    *out = (struct log_loaded){.fd = -1};
    error = list_segments(directory, &out->segments, why);
    return error != OK ? error : load_listed(&replay, why);
}

/* --- a log with obsolete segments ------------------------------------------------------------- */

/* The position of the newest segment that begins at or before the index; 0 if there is none. */
static size_t find_beginning(const char *directory, const struct segment_list *segments,
                             uint64_t index)
{
    for (size_t i = segments->n; i > 0; i--) {
        char name[SEGMENT_NAME_MAX];
        struct segment_image image;
        struct reason ignored;

        segment_name("segment", segments->items[i - 1].number, name);
        if (segment_image_read(directory, name, &image, &ignored) == OK) {
            uint64_t first = image.header.start.next_index;

            segment_image_release(&image);
            if (first <= index) {
                return i - 1;
            }
        }
    }
    return 0;
}

/* A file that stays, or comes back after a crash, is skipped again at the next start. */
static void remove_obsolete(const char *directory, uint64_t number)
{
    char name[SEGMENT_NAME_MAX], path[PATH_MAX];

    segment_name("segment", number, name);
    if (snprintf(path, sizeof path, "%s/%s", directory, name) < (int)sizeof path) {
        (void)unlink(path);
    }
}

bool log_load_from(const char *directory, const char *cluster, uint64_t member, uint64_t index,
                   struct log_loaded *out)
{
    struct replay replay = {
        .directory = directory, .cluster = cluster, .member = member, .out = out};
    struct segment_list all = {.n = 0};
    struct reason why;
    size_t begin =
        list_segments(directory, &all, &why) == OK ? find_beginning(directory, &all, index) : 0;
    bool is_loaded;

    *out = (struct log_loaded){.fd = -1};
    for (size_t i = begin; begin > 0 && i < all.n; i++) {
        segment_list_add(&out->segments, all.items[i]);
    }
    is_loaded = begin > 0 && load_listed(&replay, &why) == OK;
    /* A segment that was never used says nothing about where the one before it ends. */
    if (is_loaded && out->start_index + out->n <= index) {
        log_loaded_release(out);
        is_loaded = false;
    }
    for (size_t i = 0; is_loaded && i < begin; i++) {
        remove_obsolete(directory, all.items[i].number);
    }
    segment_list_release(&all);
    return is_loaded;
}

/* --- a log that will not be continued --------------------------------------------------------- */

static bool is_damage(enum error error)
{
    return error != OK && error != ERROR_FOREIGN && error != ERROR_UNSUPPORTED;
}

/* Read the segments from *at on, up to the first damage. Sets *at to where the next run may begin:
 * at the damaged segment, whose end may be readable by itself, or after it. */
static enum error salvage_run(struct replay *replay, size_t *at, struct reason *why)
{
    const struct segment_list *segments = &replay->out->segments;
    size_t n_segments = segments->n;
    enum error error = OK;

    replay->begin = *at;
    replay->batches = memory_zero_array(n_segments, sizeof *replay->batches);
    while (error == OK && *at < segments->n) {
        if (*at > replay->begin &&
            segments->items[*at].number != segments->items[*at - 1].number + 1) {
            error = fail(why, ERROR_CORRUPT, "%s: segment %016llx of the log is missing",
                         replay->directory,
                         (unsigned long long)segments->items[*at - 1].number + 1);
            break;
        }
        error = load_segment(replay, *at, why);
        *at += error == OK || *at == replay->begin;
    }
    free_batches(replay, n_segments);
    free(replay->batches);
    return error;
}

/* Keep the newest run that continues after `from`: it shows which earlier entries were
 * truncated. */
static void salvage_choose(struct log_salvaged *out, struct log_loaded *run, uint64_t from)
{
    uint64_t last = run->n > 0 ? run->start_index + run->n - 1 : 0;

    out->last_seen = last > out->last_seen ? last : out->last_seen;
    if (run->start_index <= from + 1 && last > from) {
        log_loaded_release(&out->loaded);
        out->loaded = *run;
    } else {
        log_loaded_release(run);
    }
}

enum error log_salvage(const char *directory, const char *cluster, uint64_t member, uint64_t from,
                       struct log_salvaged *out, struct reason *why)
{
    enum error error = OK;
    size_t at = 0, n = 1;

    *out = (struct log_salvaged){.loaded = {.fd = -1}};
    while (at < n && error == OK) {
        struct log_loaded run = {.fd = -1};
        struct replay replay = {.directory = directory,
                                .cluster = cluster,
                                .member = member,
                                .out = &run,
                                .is_salvage = true};
        struct reason damage = {""};

        error = list_segments(directory, &run.segments, why);
        n = run.segments.n;
        if (error == OK) {
            error = salvage_run(&replay, &at, &damage);
        }
        if (is_damage(error) && damage.text[0] != '\0') {
            out->damage = out->damage.text[0] == '\0' ? damage : out->damage;
            error = OK;
        } else if (damage.text[0] != '\0') {
            error = fail(why, error, "%s", damage.text);
        }
        salvage_choose(out, &run, from);
    }
    return error;
}

void log_loaded_release(struct log_loaded *loaded)
{
    void *batch = NULL;

    for (size_t i = 0; i < loaded->n && loaded->entries != NULL; i++) {
        if (loaded->entries[i].batch != batch) {
            batch = loaded->entries[i].batch;
            raft_free(batch);
        }
    }
    raft_free(loaded->entries);
    loaded->entries = NULL;
    loaded->n = 0;
    segment_list_release(&loaded->segments);
    if (loaded->fd >= 0) {
        close(loaded->fd);
        loaded->fd = -1;
    }
}
