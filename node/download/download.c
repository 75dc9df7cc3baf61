/* A download moves through these states:
 *
 *         no clients, or an error           digest matches             recorded in the log
 *   RESTING <------------------- RUNNING -------------------> RECORDING -----------------> OVER
 *      `---- a client joins ----> |  ^                                                      ^
 *                                 v  | this member should keep it after all                 |
 *                                COMPLETE ---- unused --------------------------------------'
 *
 * Every state changes to OVER if the content is wrong or the node stops. The table (downloads.c)
 * owns the download, which owns its source and its staging file. Followers hold references to the
 * growing file.
 *
 * Two operations may run at a time, one on the source and one on the file. After each event,
 * download_next() checks both:
 *
 *   source --pieces--> pending --append--> file --(all but the last piece)--> followers
 *                                            |
 *              digest right --> the last piece, and a blob of this node --> log
 *              digest wrong --> followers are disconnected, and the file is removed
 *
 * If the content only passes through this node, the file is in memory. It then holds the bytes that
 * its single follower has not read yet. */

#include "node/download/download.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/piece.h"
#include "node/content/content.h"
#include "node/content/copy_time.h"
#include "node/core/control/periodic.h"
#include "node/core/worker.h"
#include "node/download/downloads.h"
#include "node/download/growing_file.h"
#include "node/download/origin.h"
#include "node/download/private.h"
#include "node/download/room.h"
#include "node/download/wrong.h"
#include "store/blobs/upload.h"

#include <stdlib.h>
#include <string.h>

constexpr unsigned PENDING_MAX = 4 * PIECE_SIZE;
/* Readers do not get the end of the content before its digest was checked. */
constexpr unsigned TAIL_SIZE = 64 * 1024;
/* How far content that passes through may be ahead of its client. */
constexpr unsigned WINDOW_SIZE = 1024 * 1024;
/* If at least this much has arrived, finish the download even without clients. */
constexpr unsigned WORTH_SIZE = 64 * 1024 * 1024;
/* How often to check for disconnected clients, and whether to store a complete blob after all. */
constexpr unsigned STIR_MS = 1000;
/* How often, and for how long, to propose a blob to a log that does not accept entries. */
constexpr unsigned RECORD_MS = 5000;
constexpr unsigned RECORD_MAX_MS = 10 * 60 * 1000;
constexpr unsigned STALLED_MS = 2000;
/* So many of its followers' repositories are tried, before a download fails for all of them. */
constexpr unsigned REPOSITORIES_MAX = 4;

static void download_next(struct download *download);

/* --- ends ------------------------------------------------------------------------------------- */

static void drop_pending(struct download *download)
{
    piece_queue_clear(&download->pending);
    piece_release(download->filling);
    download->filling = NULL;
}

static struct blob_store *blobs_of(const struct download *download)
{
    return download->downloads->home->content->blobs;
}

static void drop_upload(struct download *download)
{
    PRE(!download->is_writing);
    transit_end(blobs_of(download), &download->transit);
    if (download->upload != NULL) {
        upload_discard(download->upload, &download->downloads->home->loop);
        download->upload = NULL;
    }
}

static void drop_growing_file(struct download *download, enum error error, const struct reason *why)
{
    download->error = error;
    download->why = *why;
    if (download->growing != NULL) {
        growing_file_break(download->growing, error, why);
        growing_file_release(download->growing);
        download->growing = NULL;
    }
}

static void end_download(struct download *download)
{
    drop_pending(download);
    drop_upload(download);
    download->state = DOWNLOAD_OVER;
}

static void end_closing(struct download *download)
{
    drop_growing_file(download, ERROR_IO, &(struct reason){"this node is stopping"});
    end_download(download);
}

static void refuse_content(struct download *download)
{
    struct downloads *downloads = download->downloads;
    char digest[DIGEST_TEXT_MAX];
    struct reason why;

    digest_format(&download->digest, digest);
    reason_set(&why, "%s: its %s sent the wrong content for %s", download->repository,
               downloads->origin->noun, digest);
    LOG_WARN("%s", why.text);
    atomic_fetch_add(&downloads->n_wrong, 1);
    wrong_note(&downloads->wrong, &download->digest, clock_monotonic_ms());
    if (!download->is_relayed && downloads->origin->sent_wrong != NULL) {
        downloads->origin->sent_wrong(download);
    }
    drop_growing_file(download, ERROR_DIGEST, &why);
    end_download(download);
}

/* --- into the log ----------------------------------------------------------------------------- */

static void recorded_cb(void *data, enum error error, const struct reason *why)
{
    struct download *download = data;
    struct downloads *downloads = download->downloads;
    uint64_t now = clock_monotonic_ms();
    bool is_later = error == ERROR_UNAVAILABLE || error == ERROR_TIMEOUT || error == ERROR_BUSY;

    download->is_recording = false;
    if (is_later && !download->is_closing && now - download->stored_ms < RECORD_MAX_MS) {
        download->record_ms = now + RECORD_MS;
    } else {
        if (error != OK) { /* A scan of the disk finds and removes the file. */
            LOG_INFO("%s: a blob is not kept: %s", download->repository, why->text);
        }
        end_download(download);
    }
    periodic_end(&downloads->job);
}

static void record(struct download *download)
{
    download->is_recording = true;
    periodic_begin(&download->downloads->job);
    download->downloads->origin->record(download, recorded_cb);
}

static void committed_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct download *download = data;
    struct downloads *downloads = download->downloads;

    download->is_writing = false;
    drop_upload(download);
    if (error == ERROR_DIGEST) {
        refuse_content(download);
    } else if (error != OK) {
        LOG_WARN("%s: a blob is served, but not kept: %s", download->repository, why->text);
        /* Not for readers that may already read everything. */
        drop_growing_file(download, ERROR_UNAVAILABLE, why);
        end_download(download);
    } else if (download->is_closing) {
        growing_file_advance(download->growing, download->size);
        end_download(download);
    } else {
        growing_file_advance(download->growing, download->size);
        download->state = DOWNLOAD_RECORDING;
        download->stored_ms = clock_monotonic_ms();
        record(download);
    }
    periodic_end(&downloads->job);
}

static bool is_kept(const struct download *download)
{
    const struct origin *origin = download->downloads->origin;

    if (download->is_needed) {
        return true;
    }
    return origin->is_kept != NULL && origin->is_kept(download) &&
           (download->transit.size == 0 ||
            room_check(download->downloads, download->size, NULL) == OK);
}

static void commit(struct download *download)
{
    transit_end(blobs_of(download), &download->transit);
    download->state = DOWNLOAD_RUNNING;
    download->as_of_ms = copy_time_begin(download->downloads->home);
    download->is_writing = true;
    periodic_begin(&download->downloads->job);
    upload_commit(download->upload, &download->downloads->home->loop, &download->digest,
                  committed_cb, download);
}

/* The catalog may have learned that the blob belongs here, or that nobody else has stored it. */
static void reconsider(struct download *download)
{
    PRE(download->state == DOWNLOAD_COMPLETE);
    if (is_kept(download)) {
        commit(download);
    }
}

/* A part has no digest. */
static bool is_acceptable(const struct download *download)
{
    return download->end - download->first < download->size ||
           upload_is(download->upload, &download->digest);
}

static void finish_download(struct download *download)
{
    if (!is_acceptable(download)) {
        refuse_content(download);
    } else if (download->is_passing) {
        end_download(download);
    } else if (is_kept(download)) {
        commit(download);
    } else {
        download->state = DOWNLOAD_COMPLETE;
        download->complete_ms = clock_monotonic_ms();
    }
}

/* --- the file --------------------------------------------------------------------------------- */

/* Let followers read the file so far. False: no file descriptor is available for them. */
static bool publish(struct download *download)
{
    uint64_t written = upload_size(download->upload);
    uint64_t tail = download->end < TAIL_SIZE ? download->end : TAIL_SIZE;
    uint64_t readable = written < download->end - tail ? written : download->end - tail;
    int fd;

    if (!growing_file_is_open(download->growing)) {
        fd = upload_share(download->upload);
        if (fd < 0) {
            return false;
        }
        growing_file_open(download->growing, fd);
    }
    /* Who needs a copy waits for the commit. */
    if (written == download->end && !download->is_needed && is_acceptable(download)) {
        readable = written;
    }
    growing_file_advance(download->growing, readable);
    download->moved_ms = clock_monotonic_ms();
    return true;
}

static bool is_full(const struct download *download)
{
    if (download->is_passing &&
        download->received > growing_file_consumed(download->growing) + WINDOW_SIZE) {
        return true;
    }
    return download->pending.size >= PENDING_MAX;
}

static void resume(struct download *download)
{
    if (download->is_paused && download->is_sourcing && !is_full(download)) {
        download->is_paused = false;
        source_pause(&download->source, false);
    }
}

static void forget_consumed(struct download *download)
{
    uint64_t consumed = growing_file_consumed(download->growing),
             written = upload_size(download->upload);

    upload_forget_before(download->upload, consumed < written ? consumed : written);
}

static void disk_fails(struct download *download, enum error error, const struct reason *why)
{
    download->disk_error = ERROR_IO;
    download->why = *why;
    if (error == ERROR_FULL) {
        download->disk_error = room_fail(download->downloads, &download->why);
    }
    drop_pending(download);
    if (download->is_sourcing) {
        source_cancel(&download->source);
    }
}

static void appended_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct download *download = data;
    struct downloads *downloads = download->downloads;

    download->is_writing = false;
    piece_queue_skip(&download->pending, piece_queue_first(&download->pending).size);
    if (error != OK) {
        disk_fails(download, error, why);
    } else if (!publish(download)) {
        disk_fails(download, ERROR_IO, &(struct reason){"this node has too many files open"});
    }
    download_next(download);
    periodic_end(&downloads->job);
}

static void seal(struct download *download)
{
    if (download->filling != NULL) {
        piece_queue_add(&download->pending, download->filling);
        piece_release(download->filling);
        download->filling = NULL;
    }
}

static void append(struct download *download)
{
    transit_grow(blobs_of(download), &download->transit,
                 piece_queue_first(&download->pending).size);
    download->is_writing = true;
    periodic_begin(&download->downloads->job);
    upload_append(download->upload, &download->downloads->home->loop,
                  piece_queue_first(&download->pending), appended_cb, download);
}

/* --- the source ------------------------------------------------------------------------------- */

static void source_piece(struct source *source, struct bytes piece)
{
    struct download *download = container_of(source, struct download, source);

    if (download->disk_error != OK) {
        return;
    }
    download->received += piece.size;
    while (piece.size > 0) {
        piece = piece_fill(&download->filling, piece);
        if (piece_is_full(download->filling)) {
            seal(download);
        }
    }
    if (!download->is_paused && is_full(download)) {
        download->is_paused = true;
        source_pause(source, true);
    }
    download_next(download);
}

static void source_done(struct source *source, enum error error, const struct reason *why)
{
    struct download *download = container_of(source, struct download, source);
    struct downloads *downloads = download->downloads;

    download->is_sourcing = false;
    download->is_from_upstream |= source->is_upstream;
    download->is_relayed |= source->is_relayed;
    download->source_error = error;
    if (error != OK && download->disk_error == OK) {
        download->why = *why;
    }
    download_next(download);
    periodic_end(&downloads->job);
}

/* What the follower asks of the source. */
static void add_demand(struct source_demand *demand, const struct follower *follower)
{
    demand->is_direct |= follower->is_direct;
    demand->must_be_stored |= follower->need == FOLLOW_STORED;
    demand->is_own |= !follower->is_direct;
    if (demand->client.id[0] == '\0') {
        demand->client = follower->client;
    }
}

static void begin(struct download *download)
{
    static const struct source_events events = {.piece = source_piece, .done = source_done};
    struct source_blob blob = {.repository = download->repository,
                               .digest = download->digest,
                               .size = download->size,
                               .offset = upload_size(download->upload),
                               .end = download->end,
                               .is_elsewhere = download->is_elsewhere,
                               .is_unshared = download->is_passing &&
                                              download->downloads->origin->is_tried_by_each};
    struct source_demand demand = {};

    LIST_FOR_EACH (item, &download->followers) {
        add_demand(&demand, container_of(item, struct follower, link));
    }
    download->state = DOWNLOAD_RUNNING;
    download->source_error = OK;
    download->is_paused = false;
    download->received = blob.offset;
    download->is_sourcing = true;
    periodic_begin(&download->downloads->job);
    source_start(&download->source, download->downloads, &blob, &demand, &events);
}

static void use_repository(struct download *download, const struct follower *follower)
{
    PRE(!download->is_sourcing && !download->is_recording);
    free(download->repository);
    download->repository = memory_string(follower->repository);
}

/* The origin may have deleted the repository, or refuse it, while another one has the same blob.
 * False: no follower has another. */
static bool use_next_repository(struct download *download)
{
    const struct follower *next = NULL;

    LIST_FOR_EACH (item, &download->followers) {
        struct follower *follower = container_of(item, struct follower, link);

        follower->is_tried |= strcmp(follower->repository, download->repository) == 0;
        next = next == NULL && !follower->is_tried ? follower : next;
    }
    if (next == NULL || ++download->n_repositories >= REPOSITORIES_MAX) {
        return false;
    }
    use_repository(download, next);
    return true;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* The source ended before the content was complete. */
static void handle_broken_source(struct download *download)
{
    enum error error = download->source_error;

    if (download->is_closing) {
        end_closing(download);
    } else if (error == ERROR_CANCELED && list_is_empty(&download->followers)) {
        download->state = DOWNLOAD_RESTING;
    } else if (error == ERROR_CANCELED) { /* A follower has joined, or reads again. */
        if (!is_full(download)) {
            begin(download);
        }
    } else if (error == ERROR_DIGEST) { /* The downloading member found a wrong digest. */
        wrong_note(&download->downloads->wrong, &download->digest, clock_monotonic_ms());
        drop_growing_file(download, ERROR_DIGEST, &download->why);
        end_download(download);
    } else if (use_next_repository(download)) {
        begin(download);
    } else {
        drop_growing_file(download, error, &download->why);
        download->state = DOWNLOAD_RESTING; /* The next client resumes it. */
        if (download->is_passing || upload_size(download->upload) == 0) {
            end_download(download);
        }
    }
}

static void download_next(struct download *download)
{
    if (download->is_writing || download->state != DOWNLOAD_RUNNING) {
        return;
    }
    if (download->is_passing) {
        forget_consumed(download);
    }
    if (download->disk_error == OK && download->pending.size == 0) {
        seal(download);
    }
    if (download->disk_error == OK && download->pending.size > 0) {
        append(download);
        resume(download);
    } else if (download->is_sourcing) {
        resume(download);
    } else if (download->disk_error != OK) {
        drop_growing_file(download, download->disk_error, &download->why);
        end_download(download);
    } else if (upload_size(download->upload) == download->end) {
        finish_download(download);
    } else {
        handle_broken_source(download);
    }
}

/* --- for downloads.c -------------------------------------------------------------------------- */

struct download *download_make(struct downloads *downloads, const struct follower *follower,
                               const struct room *room)
{
    struct download *download = memory_zero(sizeof *download);

    PRE(follower->size > 0);
    list_init(&download->link);
    list_init(&download->followers);
    piece_queue_init(&download->pending);
    download->downloads = downloads;
    download->state = DOWNLOAD_RESTING;
    download->digest = follower->digest;
    download->size = download->end = follower->size;
    download->transit = room->transit;
    download->is_elsewhere = room->kind == ROOM_ELSEWHERE;
    download->is_passing = room->kind == ROOM_MEMORY || download->is_elsewhere;
    download->is_excerpt = follower->need == FOLLOW_EXCERPT;
    if (download->is_passing) {
        download->first = follower->offset;
        download->end = follower->end;
    }
    download->upload = download->is_passing ? upload_create_in_memory(download->first)
                                            : upload_create(blobs_of(download));
    upload_expect(download->upload, download->digest.algorithm);
    if (room->kind != ROOM_DISK) {
        upload_expect_discard(download->upload);
    }
    return download;
}

/* After a failure, the part that is here stays unreadable until more arrives. If the source fails
 * again, its clients then get the reason instead of a part. */
static void run(struct download *download)
{
    if (download->growing == NULL) {
        download->growing = growing_file_create(download->end);
        /* Nobody reads what is stored elsewhere. */
        growing_file_consume(download->growing,
                             download->is_elsewhere ? download->end : download->first);
    }
    download->begun_ms = download->moved_ms = clock_monotonic_ms();
    download->n_repositories = 0;
    begin(download);
}

void download_join(struct download *download, struct follower *follower)
{
    list_append(&download->followers, &follower->link);
    download->is_needed |= follower->need == FOLLOW_COPY;
    if (download->state == DOWNLOAD_RESTING) {
        use_repository(download, follower);
        run(download);
    } else if (download->state == DOWNLOAD_COMPLETE) {
        use_repository(download, follower); /* The first one may have no manifest for it. */
        reconsider(download);
    } else if (download->is_sourcing) {
        add_demand(&download->source.demand, follower);
        if (follower->is_direct) {
            source_go_upstream(&download->source);
        }
    }
}

void download_leave(struct download *download, struct follower *follower)
{
    list_remove(&follower->link);
    download->idle_ms = clock_monotonic_ms();
    if (download->is_passing) {
        download_end(download);
    }
}

void download_consumed(struct download *download)
{
    PRE(download->is_passing);
    download->moved_ms = clock_monotonic_ms();
    download_next(download);
}

void download_rest(struct download *download)
{
    if (download->is_sourcing) {
        source_cancel(&download->source);
    }
}

void download_end(struct download *download)
{
    download->is_closing = true;
    if (download->is_sourcing) {
        source_cancel(&download->source);
    } else if (download_is_idle(download)) {
        end_closing(download);
    }
}

void download_abandon(struct download *download)
{
    PRE(download_is_stalled(download));
    growing_file_discard(
        download->growing, ERROR_IO,
        &(struct reason){"it stopped reading, and other clients needed its memory"});
    download_end(download);
}

void download_tick(struct download *download, bool is_congested)
{
    uint64_t now = clock_monotonic_ms();

    if (download->is_sourcing) {
        transfer_rate_add(&download->rate, now, download->received);
        source_tick(&download->source, is_congested);
    }
    if (download->growing != NULL && now - download->stirred_ms >= STIR_MS) {
        download->stirred_ms = now;
        growing_file_notify(download->growing);
        if (download->state == DOWNLOAD_COMPLETE) {
            reconsider(download);
        }
    }
    if (download->state == DOWNLOAD_RECORDING && !download->is_recording &&
        now >= download->record_ms) {
        record(download);
    }
}

bool download_is_idle(const struct download *download)
{
    return !download->is_sourcing && !download->is_writing && !download->is_recording;
}

void download_free(struct download *download)
{
    PRE(download_is_idle(download));
    drop_growing_file(download, ERROR_UNAVAILABLE, &(struct reason){"the download is over"});
    end_download(download);
    list_remove(&download->link);
    free(download->repository);
    free(download);
}

uint64_t download_room(const struct download *download)
{
    bool is_growing = !download->is_passing && download->transit.size == 0 &&
                      download->state == DOWNLOAD_RUNNING;

    return is_growing ? download->size - download->received : 0;
}

bool download_is_first_hand(const struct download *download)
{
    return download->received == download->size ||
           (download->is_sourcing && download->source.state == SOURCE_AT_ORIGIN);
}

bool download_is_worth_its_end(const struct download *download)
{
    return !download->is_passing && (download->is_needed || download->size <= WORTH_SIZE ||
                                     download->received >= download->size / 2);
}

bool download_is_stalled(const struct download *download)
{
    uint64_t readable;

    if (!download->is_passing || download->is_writing || download->growing == NULL ||
        clock_monotonic_ms() - download->moved_ms < STALLED_MS) {
        return false;
    }
    return growing_file_poll(download->growing, &readable, NULL) == OK &&
           readable > growing_file_consumed(download->growing);
}

enum error download_check_relied_on(const struct download *download, struct reason *why)
{
    return download->is_sourcing ? source_check_relied_on(&download->source, why) : OK;
}
