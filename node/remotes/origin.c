#include "node/remotes/origin.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/downloads.h"
#include "node/download/fetch_owner.h"
#include "node/download/private.h"
#include "node/download/source.h"
#include "node/remotes/confirm.h"
#include "node/remotes/evictor.h"
#include "node/remotes/known.h"
#include "node/remotes/private.h"
#include "node/remotes/records.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* How long the member that sent a blob may take to report its copy to the log. */
constexpr unsigned TOLD_MS = 10000;
constexpr uint64_t SMALL_MAX = 256 * 1024;

/* A source's request to the upstream. */
struct blob_request {
    struct source *source;
    struct upstream_request upstream;
    uint64_t begun_at; /* The source's offset at that time. */
    bool is_afresh;    /* It has asked for the whole, although the first bytes are not missing. */
    bool has_rate;     /* The remote has the setting `rate`. */
    uint64_t skip;     /* So many of these have yet to arrive. */
};

/* --- the bytes -------------------------------------------------------------------------------- */

static struct source *source_of(struct upstream_request *request)
{
    return container_of(request, struct blob_request, upstream)->source;
}

static struct upstream_request *request_of(const struct source *source)
{
    return &((struct blob_request *)source->request)->upstream;
}

/* The manifest has the blob's size. Another size means other content. */
static bool size_is_wrong(const struct source *source)
{
    return request_of(source)->answer.size >= 0 &&
           (uint64_t)request_of(source)->answer.size != source->size;
}

static void ask_from(struct source *source, uint64_t offset);

/* Some filters and servers refuse any request for a range. Has one failed that way? */
static bool may_refuse_ranges(const struct source *source, enum error error)
{
    const struct blob_request *request = source->request;
    bool was_in_vain = request->is_afresh && source->offset == request->begun_at;

    return error != OK && error != ERROR_NOT_FOUND && error != ERROR_BUSY &&
           error != ERROR_TIMEOUT && source->offset > 0 && source->end == source->size &&
           !was_in_vain && !periodic_is_closing(&source->downloads->job);
}

static void upstream_done(struct upstream_request *request, enum error error,
                          const struct reason *why)
{
    struct source *source = source_of(request);
    struct reason other;

    if (may_refuse_ranges(source, error)) {
        free(source->request);
        ask_from(source, 0);
        return;
    }
    if (error == OK && (size_is_wrong(source) || source->offset != source->end)) {
        /* This node's network may have put a web page in its place. */
        error = fail(&other, ERROR_IO, "%s: its registry sent a blob of the wrong size",
                     source->repository);
        why = &other;
    } else if (error == ERROR_NOT_FOUND) {
        /* Another node's login may see a repository that is hidden from this one. */
        error = request->answer.is_final && !request->answer.is_hidden ? ERROR_BLOB_UNKNOWN
                                                                       : ERROR_IO;
    } else if (error != OK) {
        error = request->answer.is_final ? ERROR_UNAVAILABLE : ERROR_IO;
    }
    free(source->request);
    source_end(source, error, why);
}

/* The upstream sends more than the blob's size, perhaps endlessly: ignore the rest. */
static void leave_upstream(struct source *source)
{
    upstream_cancel(request_of(source));
    upstream_done(request_of(source), OK, NULL);
}

static void upstream_header(struct upstream_request *request)
{
    struct source *source = source_of(request);

    if (size_is_wrong(source)) {
        leave_upstream(source);
    }
}

static void upstream_piece(struct upstream_request *request, struct bytes piece)
{
    struct source *source = source_of(request);
    struct blob_request *own = source->request;
    uint64_t left = source->end - source->offset;
    size_t old = own->skip < piece.size ? (size_t)own->skip : piece.size;

    own->skip -= old;
    source_count(source, old);
    piece = bytes_slice(piece, old, piece.size - old);
    source_take(source, bytes_slice(piece, 0, piece.size < left ? piece.size : (size_t)left));
    if (piece.size > left) {
        leave_upstream(source);
    }
}

/* May the upstream be asked now? OK, or the source's final error. */
static enum error find_remote(struct source *source, struct catalog_txn *txn,
                              struct known_remote *remote, struct reason *why)
{
    enum error error = known_remote(txn, bytes_of_string(source->repository), remote, why);

    if (error == OK && remote->settings->is_offline) {
        return fail(why, ERROR_BLOB_UNKNOWN, BYTES_FMT " is offline and does not have this blob",
                    BYTES_ARG(remote->record.name));
    }
    return error == OK || error == ERROR_DENIED ? error : ERROR_UNAVAILABLE;
}

static void ask_from(struct source *source, uint64_t offset)
{
    static const struct upstream_events events = {
        .header = upstream_header, .piece = upstream_piece, .done = upstream_done};
    struct worker *home = source->downloads->home;
    char *name = bytes_to_string(remote_upstream_name(bytes_of_string(source->repository)));
    char digest[DIGEST_TEXT_MAX];
    const struct upstream_ask ask = {.kind = UPSTREAM_BLOB,
                                     .repository = name,
                                     .reference = digest,
                                     .offset = offset,
                                     .length = source->end < source->size ? source->end - offset
                                                                          : 0,
                                     .is_small = source->size <= SMALL_MAX};
    struct known_remote remote;
    struct catalog_txn txn;
    struct reason why;
    enum error error;

    digest_format(&source->digest, digest);
    catalog_read(home->catalog, &txn);
    error = find_remote(source, &txn, &remote, &why);
    if (error == OK) {
        struct blob_request *request = memory_zero(sizeof *request);

        request->source = source;
        request->begun_at = source->offset;
        request->has_rate = remote.settings->rate > 0;
        request->skip = source->offset - offset;
        request->is_afresh = request->skip > 0;
        source->request = request;
        upstream_start(home, &remote.record, request_of(source), &ask, &events);
        if (source->is_paused) {
            upstream_pause(request_of(source));
        }
    }
    catalog_read_end(&txn);
    free(name);
    if (error != OK) {
        source_end(source, error == ERROR_DENIED ? ERROR_BLOB_UNKNOWN : error, &why);
    }
}

static void ask_upstream(struct source *source)
{
    ask_from(source, source->offset);
}

static void pause_upstream(struct source *source, bool is_paused)
{
    if (is_paused) {
        upstream_pause(request_of(source));
    } else {
        upstream_resume(request_of(source));
    }
}

static bool sets_pace(const struct source *source)
{
    return ((const struct blob_request *)source->request)->has_rate;
}

static void cancel_upstream(struct source *source)
{
    upstream_cancel(request_of(source));
    free(source->request);
}

static void confirm(struct follower *follower)
{
    confirm_blob(follower->downloads->home, bytes_of_string(follower->repository),
                 &follower->digest, follower->size, follower_confirmed, follower);
}

/* Content that was pushed, or fetched for another repository, is not for this one. */
static bool may_use_copies(struct catalog_txn *txn, const struct source *source)
{
    return catalog_link(txn, bytes_of_string(source->repository), &source->digest) == OK;
}

/* --- the copy --------------------------------------------------------------------------------- */

/* Is no other node storing the blob? The member that sent it may have died, or dropped it before
 * its manifest arrived. */
static bool is_alone(const struct download *download, struct catalog_txn *txn, struct bytes remote)
{
    return download->complete_ms > 0 && clock_monotonic_ms() - download->complete_ms >= TOLD_MS &&
           !catalog_remote_has(txn, remote, &download->digest);
}

/* Should this node store the blob? The node that downloaded it from the upstream does, since nobody
 * else may have it, and so do the members that should have it. A blob without a manifest in the
 * catalog is served, but not stored. */
static bool is_kept(const struct download *download)
{
    struct bytes repository = bytes_of_string(download->repository);
    struct remote_record remote;
    bool is_first = download->is_from_upstream;
    struct catalog_txn txn;
    unsigned copies = 0;

    catalog_read(download->downloads->home->catalog, &txn);
    if (remote_of_repository(&txn, repository, &remote) && !remote.is_ending &&
        catalog_is_referred(&txn, repository, &download->digest)) {
        copies = remote.copies;
        is_first = is_first || is_alone(download, &txn, remote.name);
    }
    catalog_read_end(&txn);
    return copies > 0 &&
           (is_first || keeps_blob(download->downloads->home, &download->digest, copies));
}

static void record(struct download *download, origin_record_cb cb)
{
    record_blob(download->downloads->data, download->repository, &download->digest, download->size,
                download->as_of_ms, cb, download);
}

/* The copies that the follower's remote keeps of each blob; 0: it is gone. */
static unsigned copies_of(struct worker *home, const struct follower *follower)
{
    struct remote_record remote;
    struct catalog_txn txn;
    bool is_known;

    catalog_read(home->catalog, &txn);
    is_known = remote_of_repository(&txn, bytes_of_string(follower->repository), &remote);
    catalog_read_end(&txn);
    return is_known ? remote.copies : 0;
}

/* Is this node the one that asks the upstream for the cluster? */
static bool is_fetch_owner(struct worker *home, const struct follower *follower)
{
    uint64_t owners[MEMBERS_MAX];

    return follower->is_direct ||
           fetch_owners(home, placement_slot_of_digest(&follower->digest), owners) == 1;
}

static bool is_wanted(struct downloads *downloads, const struct follower *follower)
{
    struct worker *home = downloads->home;

    return is_fetch_owner(home, follower) ||
           keeps_blob(home, &follower->digest, copies_of(home, follower));
}

/* An eviction frees space on all nodes, so only one of them asks for it. */
static bool make_room(struct downloads *downloads, const struct follower *follower, uint64_t coming)
{
    struct remotes *remotes = downloads->data;
    const struct room_wish wish = {.digest = follower->digest,
                                   .size = follower->size,
                                   .coming = coming,
                                   .copies = copies_of(remotes->home, follower)};

    return wish.copies > 0 && is_fetch_owner(remotes->home, follower) &&
           evictor_make_room(remotes->evictor, &wish);
}

const struct origin remotes_origin = {.noun = "registry",
                                      .peer_path = "/internal/v1/remote/blobs/",
                                      .ask = ask_upstream,
                                      .pause = pause_upstream,
                                      .sets_pace = sets_pace,
                                      .cancel = cancel_upstream,
                                      .confirm = confirm,
                                      .may_use_copies = may_use_copies,
                                      .is_kept = is_kept,
                                      .record = record,
                                      .is_wanted = is_wanted,
                                      .make_room = make_room};
