#include "node/remotes/origin.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/fetch_owner.h"
#include "node/download/private.h"
#include "node/download/source.h"
#include "node/remotes/evictor.h"
#include "node/remotes/known.h"
#include "node/remotes/private.h"
#include "node/remotes/records.h"
#include "node/remotes/upstream/upstream.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/remotes/remote_settings.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <stdlib.h>

/* How long the member that sent a blob may take to report its copy to the log. */
#define TOLD_MS   10000u
#define SMALL_MAX ((uint64_t)256 * 1024)

/* A source's request to the upstream. */
struct blob_request {
    struct source *source;
    struct upstream_request upstream;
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

static void upstream_done(struct upstream_request *request, enum error error,
                          const struct reason *why)
{
    struct source *source = source_of(request);
    uint64_t retry_ms = request->answer.retry_ms;
    struct reason other;

    if (error == OK && (size_is_wrong(source) || source->offset != source->size)) {
        error = fail(&other, ERROR_UNAVAILABLE, "%s: its registry sent a blob of the wrong size",
                     source->repository);
        why = &other;
    } else if (error == ERROR_NOT_FOUND) {
        error = ERROR_BLOB_UNKNOWN;
    } else if (error != OK) {
        error = ERROR_UNAVAILABLE;
        source->retry_s = retry_ms > 0 ? (unsigned)((retry_ms + 999) / 1000) : REMOTE_RETRY_S;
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
    uint64_t left = source->size - source->offset;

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

static void ask_upstream(struct source *source)
{
    static const struct upstream_events events = {
        .header = upstream_header, .piece = upstream_piece, .done = upstream_done};
    struct worker *home = source->downloads->home;
    char *name = bytes_to_string(remote_upstream_name(bytes_of_string(source->repository)));
    char digest[DIGEST_TEXT_MAX];
    const struct upstream_ask ask = {.kind = UPSTREAM_BLOB,
                                     .repository = name,
                                     .reference = digest,
                                     .offset = source->offset,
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

static void pause_upstream(struct source *source, bool is_paused)
{
    if (is_paused) {
        upstream_pause(request_of(source));
    } else {
        upstream_resume(request_of(source));
    }
}

static void cancel_upstream(struct source *source)
{
    upstream_cancel(request_of(source));
    free(source->request);
}

/* Content that others pushed, or fetched with another login, is not for this remote. */
static bool may_use_copies(struct catalog_txn *txn, const struct source *source)
{
    struct bytes repository = bytes_of_string(source->repository);
    struct remote_record remote;

    return remote_of_repository(txn, repository, &remote) &&
           (catalog_link(txn, repository, &source->digest) == OK ||
            catalog_remote_has(txn, remote.name, &source->digest));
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

static void want_room(void *data, const struct digest *digest, uint64_t size)
{
    struct remotes *remotes = data;

    evictor_want_room(remotes->evictor, keeps_blob(remotes->home, digest, 1) ? size : 0);
}

const struct origin remotes_origin = {.noun = "registry",
                                      .peer_path = "/internal/v1/remote/blobs/",
                                      .ask = ask_upstream,
                                      .pause = pause_upstream,
                                      .cancel = cancel_upstream,
                                      .may_use_copies = may_use_copies,
                                      .is_kept = is_kept,
                                      .record = record,
                                      .want_room = want_room};
