/* Finds the source for a blob of a remote repository:
 *
 * - If the blob is linked in the repository, it is served from the copy of this node or of another
 *   member.
 * - If the repository uses the blob, and another one of the remote has it, the upstream is asked to
 *   confirm it (confirm.h). A caller who may pull it from the other one does not wait for that.
 * - Otherwise, if a manifest in the repository uses the blob, one shared download fetches it
 *   from the upstream.
 * - If the blob is unknown, the node searches again in the latest catalog, and then in manifests
 *   that were not stored. Finally it queries the upstream, for clients that got the manifest
 *   elsewhere.
 *
 * Knowing a digest does not grant access to its content. If somebody else pushed the blob, it is
 * still downloaded for the remote, although the cluster already has the bytes. */

#include "node/remotes/blobs.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_range.h"
#include "node/content/blob_serve.h"
#include "node/core/control/control.h"
#include "node/core/peers/peers.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/download/fetch_owner.h"
#include "node/download/follow.h"
#include "node/http/exchange.h"
#include "node/http/handler/pull_rule.h"
#include "node/http/response.h"
#include "node/remotes/answer.h"
#include "node/remotes/ask.h"
#include "node/remotes/confirm.h"
#include "node/remotes/private.h"
#include "node/remotes/uses.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/cached/blocked.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/placement.h"
#include "store/catalog/remotes/remotes.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned SHARERS_MAX =
    64; /* Other repositories in which a caller's permission is looked for. */

struct blob_pull {
    struct exchange *exchange;
    struct worker *worker;
    char *repository;
    struct digest digest;
    uint64_t size;             /* 0: unknown. */
    bool is_direct, only_held; /* See struct follower_options. */
    bool is_confirmed;
    enum follow_need need;
    struct control_read read;
    struct remote_ask ask;
    struct blob_resort resort;
};

static struct blob_pull *pull_make(struct exchange *exchange, struct bytes repository,
                                   const struct digest *digest, uint64_t size, bool is_direct)
{
    struct blob_pull *pull = memory_zero(sizeof *pull);

    pull->exchange = exchange;
    pull->worker = exchange_worker(exchange);
    pull->repository = bytes_to_string(repository);
    pull->digest = *digest;
    pull->size = size;
    pull->is_direct = is_direct;
    exchange_hold(exchange);
    return pull;
}

static void pull_over(struct blob_pull *pull)
{
    struct exchange *exchange = pull->exchange;

    free(pull->repository);
    free(pull);
    exchange_release(exchange);
}

/* --- lookup ----------------------------------------------------------------------------------- */

/* The size that the manifest gives for the blob. False: it does not refer to it. */
static bool size_in(const struct manifest_record *manifest, const struct digest *blob,
                    uint64_t *size)
{
    struct reference reference;

    REFERENCE_FOR_EACH (reference, manifest) {
        if (reference.kind != REFERENCE_MANIFEST && digest_equal(&reference.digest, blob)) {
            *size = reference.size;
            return true;
        }
    }
    return false;
}

/* Called only for blobs that are not here yet. A repository may have very many manifests, so they
 * are only searched for the first blob of an image whose manifest was not served by this node. */
static bool find_size(struct blob_pull *pull, struct catalog_txn *txn, uint64_t *size)
{
    struct bytes repository = bytes_of_string(pull->repository);
    struct digest last[REMOTE_LAST], digest;
    struct manifest_record manifest;

    if (!catalog_is_referred(txn, repository, &pull->digest)) {
        return false;
    }
    if (pull->size > 0) { /* The asking member has already searched. */
        *size = pull->size;
        return true;
    }
    remote_last(pull->worker, last);
    for (size_t i = 0; i < REMOTE_LAST; i++) {
        if (last[i].algorithm != 0 &&
            catalog_manifest(txn, repository, &last[i], &manifest) == OK &&
            size_in(&manifest, &pull->digest, size)) {
            return true;
        }
    }
    MANIFEST_FOR_EACH (digest, manifest, txn, repository) {
        if (size_in(&manifest, &pull->digest, size)) {
            remote_last_note(pull->worker, &digest);
            return true;
        }
    }
    *size = 0;
    return false;
}

/* Can this node reach a member that has the blob? Otherwise use the upstream. */
static bool is_reachable(struct catalog_txn *txn, struct worker *worker, struct blob_record *record)
{
    uint64_t live[HOLDERS_MAX];
    bool is_reachable = record->is_unfiled;

    record->n_holders = catalog_live_holders(txn, record, live);
    memcpy(record->holders, live, record->n_holders * sizeof live[0]);
    for (size_t i = 0; i < record->n_holders; i++) {
        is_reachable |= live[i] == peers_self(worker->peers) || !member_is_away(worker, live[i]);
    }
    return is_reachable;
}

enum finding {
    FOUND_HERE,   /* In the cluster: *record has its holders. */
    FOUND_SHARED, /* The same, but only another repository of the remote has it. */
    FOUND_NAMED,  /* Only record->size is known. */
    FOUND_NOT,
    FOUND_FORBIDDEN
};

static enum finding find_local(struct blob_pull *pull, struct catalog_txn *txn,
                               struct blob_record *record, struct reason *why)
{
    struct bytes repository = bytes_of_string(pull->repository);
    struct remote_record remote;
    struct blocked blocked;
    struct pullable found;
    enum error error;
    uint64_t size = 0;

    if (!remote_of_repository(txn, repository, &remote) || remote.is_ending) {
        return FOUND_NOT;
    }
    if (catalog_remote_blocks(txn, remote.name, &pull->digest, &blocked)) {
        reason_set(why, "this content is blocked in " BYTES_FMT ": %.*s", BYTES_ARG(remote.name),
                   blocked.why.size > 300 ? 300 : (int)blocked.why.size,
                   (const char *)blocked.why.data);
        return FOUND_FORBIDDEN;
    }
    error = pullable_find(pull->worker, txn, repository, PULLABLE_BLOB, &pull->digest, &found, why);
    if (error == ERROR_DENIED) {
        return FOUND_FORBIDDEN;
    }
    if (error == OK) {
        *record = found.blob;
        return is_reachable(txn, pull->worker, record) ? FOUND_HERE : FOUND_NAMED;
    }
    if (!find_size(pull, txn, &size)) {
        return FOUND_NOT;
    }
    if (catalog_remote_has(txn, remote.name, &pull->digest) &&
        catalog_blob(txn, &pull->digest, record) == OK) {
        return is_reachable(txn, pull->worker, record) ? FOUND_SHARED : FOUND_NAMED;
    }
    *record = (struct blob_record){.size = size};
    return FOUND_NAMED;
}

/* --- answers ---------------------------------------------------------------------------------- */

/* One range, or the whole: requests for several ranges get the whole, as RFC 9110 (14.2) allows.
 * False: an error was answered. */
static bool read_range(struct exchange *exchange, const char *digest, uint64_t size,
                       struct blob_range *range)
{
    struct bytes header = exchange_header(exchange, "Range");
    struct bytes condition = exchange_header(exchange, "If-Range");

    if (bytes_find(header, ',') >= 0 ||
        (condition.size > 0 && !etag_is_exactly(condition, digest))) {
        header = BYTES_NONE;
    }
    if (blob_range_read(header, size, range) == OK) {
        return true;
    }
    exchange_set_header(exchange, "Content-Range", "bytes */%" PRIu64, size);
    exchange_fail_as(
        exchange, 416, "BLOB_UPLOAD_INVALID",
        json_pack("{s:s}", "hint", "request a range within the blob, or the whole blob"),
        "the range is outside of the blob's %" PRIu64 " bytes", size);
    return false;
}

static void answer_empty(struct exchange *exchange, const struct digest *digest)
{
    struct digest empty;

    digest_of(digest->algorithm, BYTES_NONE, &empty);
    if (digest_equal(&empty, digest)) {
        blob_answer_headers(exchange, digest);
        exchange_answer(exchange, 200, "application/octet-stream", BYTES_NONE);
    } else {
        exchange_fail(exchange, ERROR_BLOB_UNKNOWN,
                      &(struct reason){"the manifest declares this blob as empty, but it is not"});
    }
}

/* The blob is not here: stream it from the upstream. */
static void answer_download(struct blob_pull *pull, uint64_t size)
{
    struct exchange *exchange = pull->exchange;
    struct follow_options options = {.repository = pull->repository,
                                     .digest = pull->digest,
                                     .size = size,
                                     .need = pull->need,
                                     .is_direct = pull->is_direct,
                                     .only_held = pull->only_held};
    char digest[DIGEST_TEXT_MAX];

    digest_format(&pull->digest, digest);
    if (if_match_refuses(exchange, digest)) {
        return;
    }
    if (etag_list_names(exchange_header(exchange, "If-None-Match"), digest)) {
        blob_answer_headers(exchange, &pull->digest);
        exchange_answer(exchange, 304, NULL, BYTES_NONE);
    } else if (size == 0) {
        answer_empty(exchange, &pull->digest);
    } else if (exchange_method(exchange) == HTTP_HEAD_) {
        blob_answer_headers(exchange, &pull->digest);
        exchange_start(exchange, 200, "application/octet-stream", (int64_t)size);
        exchange_end(exchange);
    } else if (read_range(exchange, digest, size, &options.range)) {
        follow_start(pull->worker->remotes->downloads, exchange, &options);
    }
}

/* Copies may be lost or damaged before the log knows; the upstream still has the blob. */
static void resort_end(struct blob_resort *resort, bool is_needed)
{
    struct blob_pull *pull = container_of(resort, struct blob_pull, resort);

    if (is_needed) {
        answer_download(pull, pull->size);
    }
    pull_over(pull);
}

/* Serve this node's copy, or stream that of another member. Clients of this node share this stream
 * like a download, but requests for a range do not wait for the bytes before it. */
static void answer_held(struct blob_pull *pull, const struct blob_record *record)
{
    bool is_here =
        members_contain(record->holders, record->n_holders, peers_self(pull->worker->peers));
    struct blob_pull *again;

    if (is_here || pull->is_direct || exchange_header(pull->exchange, "Range").size > 0) {
        again = pull_make(pull->exchange, bytes_of_string(pull->repository), &pull->digest,
                          record->size, pull->is_direct);
        again->only_held = pull->only_held;
        again->need = pull->need;
        again->resort.end = resort_end;
        blob_serve_or(pull->exchange, &pull->digest, record, &again->resort);
    } else {
        answer_download(pull, record->size);
    }
}

/* Returns another repository of the remote from which the caller may pull the blob, or after a
 * confirmation any that serves it, or NULL. The caller frees it. */
static char *find_sharer(const struct blob_pull *pull, struct catalog_txn *txn)
{
    const struct bytes prefix = bytes_of(pull->repository, strcspn(pull->repository, "/") + 1);
    struct pullable found;
    struct bytes other;
    unsigned n = 0;

    CONTENT_USER_FOR_EACH_FROM (other, txn, &pull->digest, prefix) {
        if (!bytes_starts_with(other, prefix) || ++n > SHARERS_MAX) {
            break;
        }
        if ((pull->is_confirmed ||
             (!pull->is_direct && exchange_may(pull->exchange, ACTION_PULL, other))) &&
            pullable_find(pull->worker, txn, other, PULLABLE_BLOB, &pull->digest, &found, NULL) ==
                OK) {
            return bytes_to_string(other);
        }
    }
    return NULL;
}

static void serve(struct blob_pull *pull);

static void fail_lookup(struct blob_pull *pull, enum error error, const struct reason *why,
                        unsigned retry_s)
{
    if (error == ERROR_UNAVAILABLE) {
        exchange_fail_later(pull->exchange, retry_s, why);
    } else {
        exchange_fail(pull->exchange, error == ERROR_DENIED ? error : ERROR_BLOB_UNKNOWN, why);
    }
    pull_over(pull);
}

static void confirmed_cb(void *data, enum error error, const struct reason *why, unsigned retry_s)
{
    struct blob_pull *pull = data;

    if (error != OK) {
        fail_lookup(pull, error, why, retry_s);
        return;
    }
    pull->is_confirmed = true;
    serve(pull);
}

/* The link is not there yet, so the blob is read as that of a repository which has one. */
static void answer_shared(struct blob_pull *pull, const struct blob_record *record, char *sharer)
{
    const struct bytes repository = bytes_of_string(pull->repository);

    if (sharer == NULL) {
        confirm_blob(pull->worker, repository, &pull->digest, record->size, confirmed_cb, pull);
        return;
    }
    if (!pull->is_confirmed) {
        confirm_blob(pull->worker, repository, &pull->digest, record->size, NULL, NULL);
    }
    free(pull->repository);
    pull->repository = sharer;
    answer_held(pull, record);
    pull_over(pull);
}

/* True: the pull is over, or goes on by itself. */
static bool answer(struct blob_pull *pull)
{
    struct exchange *exchange = pull->exchange;
    struct blob_record record = {.size = 0};
    struct catalog_txn txn;
    enum finding finding;
    struct reason why;
    char *sharer;

    catalog_read(pull->worker->catalog, &txn);
    finding = find_local(pull, &txn, &record, &why);
    sharer = finding == FOUND_SHARED ? find_sharer(pull, &txn) : NULL;
    catalog_read_end(&txn);
    if (finding == FOUND_SHARED && (sharer != NULL || !pull->is_confirmed)) {
        answer_shared(pull, &record, sharer);
        return true;
    }
    if (finding == FOUND_NOT && pull->size == 0) {
        return false;
    }
    if (finding == FOUND_HERE) {
        answer_held(pull, &record);
    } else if (finding == FOUND_FORBIDDEN) {
        exchange_fail(exchange, ERROR_DENIED, &why);
    } else { /* With FOUND_NOT, another member knows its size. */
        answer_download(pull, finding == FOUND_NOT ? pull->size : record.size);
    }
    pull_over(pull);
    return true;
}

/* --- second lookup ---------------------------------------------------------------------------- */

static void asked_cb(struct remote_ask *ask, const struct remote_answer *said, uint64_t age_ms)
{
    struct blob_pull *pull = container_of(ask, struct blob_pull, ask);

    (void)age_ms;
    if (said->error != OK) {
        fail_lookup(pull, said->error, &said->why, said->retry_s);
        return;
    }
    answer_download(pull, said->size);
    pull_over(pull);
}

/* Another node may just have stored the manifest. */
static void read_cb(struct control_read *read, enum error error)
{
    struct blob_pull *pull = container_of(read, struct blob_pull, read);
    char digest[DIGEST_TEXT_MAX];

    if (error == OK && answer(pull)) {
        return;
    }
    /* Without a quorum, nothing new is stored, but manifests are still served. */
    digest_format(&pull->digest, digest);
    remote_ask(pull->worker, &pull->ask, REMOTE_ASK_BLOB, bytes_of_string(pull->repository),
               bytes_of_string(digest), 0, asked_cb);
}

static void serve(struct blob_pull *pull)
{
    if (!answer(pull)) {
        control_read(pull->worker, &pull->read, read_cb);
    }
}

void remote_blob_serve(struct exchange *exchange, struct bytes repository,
                       const struct digest *digest)
{
    serve(pull_make(exchange, repository, digest, 0, false));
}

void remote_blob_serve_peer(struct exchange *exchange, struct bytes repository,
                            const struct digest *digest, uint64_t size, bool only_held,
                            bool must_store)
{
    struct blob_pull *pull = pull_make(exchange, repository, digest, size, true);

    pull->only_held = only_held;
    pull->need = must_store ? FOLLOW_SHARED : FOLLOW_BYTES;
    serve(pull);
}
