/* Serving one content:
 *
 *   conditions, ranges -> local copy -> exchange_send_file()
 *                             |
 *                             +-- none, or damaged --> a holder's (node/download/from_holders.h)
 *                                                          or the bucket's (node/content/cold.h)
 *
 * The local copy is opened in the pool, and also checked there if it is small, unless it is already
 * open and was checked a moment ago. A damaged copy is reported to the repair. The exchange is held
 * until the answer has started. */

#include "node/content/blob_serve.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/pool.h"
#include "node/content/blob_answer.h"
#include "node/content/blob_fetch.h"
#include "node/content/blob_head.h"
#include "node/content/blob_parts.h"
#include "node/content/blob_range.h"
#include "node/content/cold.h"
#include "node/content/content.h"
#include "node/content/open_blobs.h"
#include "node/content/repair.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/file.h"
#include "node/http/request_share.h"
#include "node/http/response.h"
#include "node/http/waits.h"
#include "store/blobs/chunk_sums.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/unfiled.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned SMALL_MAX = 16 *
                               1024; /* Up to this size, a copy costs less than a second packet. */

struct open_work {
    struct blob_answer *answer;
    struct pool_work work;
    struct open_blob *blob; /* NULL: must be opened first. */
    bool is_new;
    enum error status;
    struct reason why;
};

/* A file that is being sent, chunk by chunk. */
struct serve_check {
    struct open_blob *blob;
    struct repair *repair;    /* May be NULL. */
    struct blob_parts *parts; /* May be NULL. */
    struct digest digest;
    bool is_bad;
};

/* --- the local copy -------------------------------------------------------------------------- */

/* Runs in the pool. */
static enum error serve_check_run(void *data, int fd, uint64_t offset, uint64_t length,
                                  struct reason *why)
{
    struct serve_check *check = data;
    uint64_t left = open_blob_size(check->blob) - offset;
    enum error error;

    (void)fd; /* Belongs to the blob. */
    error = open_blob_check(check->blob, offset, length < left ? length : left, why);
    check->is_bad |= error == ERROR_CORRUPT;
    return error;
}

static bool serve_check_is_known(void *data, uint64_t offset, uint64_t length)
{
    struct serve_check *check = data;
    uint64_t left = open_blob_size(check->blob) - offset;

    return open_blob_is_checked(check->blob, offset, length < left ? length : left);
}

/* A damaged copy is in quarantine by now, so another node serves the next reader. */
static void serve_check_release(void *data)
{
    struct serve_check *check = data;

    if (check->is_bad && check->repair != NULL) {
        repair_request(check->repair, &check->digest);
    }
    open_blob_release(check->blob);
    blob_parts_free(check->parts);
    free(check);
}

static bool serve_check_next(void *data, struct exchange *exchange, uint64_t *offset,
                             uint64_t *length)
{
    struct serve_check *check = data;

    return blob_parts_next(check->parts, exchange, offset, length);
}

static void count_disk_pull(const struct blob_answer *answer)
{
    if (blob_answer_has_object(answer) && answer->resort == NULL) {
        answer->worker->content->cold->disk_pulls++;
    }
}

/* Send small content that was checked a moment ago in one write with its head. True: answer is over
 * and blob released. */
static bool serve_small(struct blob_answer *answer, struct open_blob *blob)
{
    uint64_t size = open_blob_size(blob);
    uint8_t *content;
    bool is_read;
    size_t n;

    if (size > SMALL_MAX || exchange_is_gone(answer->exchange) ||
        !open_blob_is_checked(blob, 0, size)) {
        return false;
    }
    content = memory_alloc((size_t)size + 1);
    is_read = durable_read_at(open_blob_fd(blob), content, (size_t)size, 0, &n, NULL) == OK &&
              n == answer->record.size;
    if (is_read) {
        open_blob_release(blob);
        count_disk_pull(answer);
        blob_answer_content(answer, bytes_of(content, n));
    }
    free(content);
    return is_read;
}

static void serve_file(struct blob_answer *answer, struct open_blob *blob)
{
    struct serve_check *check;

    if (exchange_is_gone(answer->exchange)) {
        open_blob_release(blob);
        return;
    }
    count_disk_pull(answer);
    check = memory_zero(sizeof *check);
    check->blob = blob;
    check->repair = answer->worker->content->repair;
    check->digest = answer->digest;
    blob_answer_begin(answer, NULL);
    check->parts = answer->parts;
    answer->parts = NULL;
    if (check->parts != NULL) {
        answer->range.length = 0; /* The parts contain the ranges to send. */
    }
    exchange_send_file(
        answer->exchange, open_blob_fd(blob), answer->range.first, answer->range.length,
        &(struct file_check){.data = check,
                             .chunk_size = CHUNK_SIZE,
                             .run = serve_check_run,
                             .release = serve_check_release,
                             .is_known = serve_check_is_known,
                             .next = check->parts != NULL ? serve_check_next : NULL});
}

/* The whole of cold content enters this node's cache, by a download that also asks the holders. */
static bool is_for_cache(const struct blob_answer *answer)
{
    return blob_answer_has_object(answer) && blob_is_cold(&answer->record) &&
           answer->resort == NULL && answer->parts == NULL &&
           answer->range.length == answer->record.size;
}

/* There is no good copy here: ask the other holders. */
static void serve_elsewhere(struct blob_answer *answer, enum error error, const struct reason *why)
{
    if (answer->worker->content->repair != NULL &&
        (!answer->local_only || error == ERROR_CORRUPT)) {
        repair_request(answer->worker->content->repair, &answer->digest);
    }
    if (answer->local_only) {
        blob_answer_fail(answer, error == ERROR_NOT_FOUND ? ERROR_BLOB_UNKNOWN : error, why);
    } else if (is_for_cache(answer)) {
        answer->worker->content->cold->serve(answer);
        blob_answer_over(answer);
    } else if (answer->worker->content->serve_from_holders != NULL) {
        answer->worker->content->serve_from_holders(answer);
    } else {
        blob_fetch_start(answer);
    }
}

/* Runs in the pool. Small content is checked before its first byte is sent, while another holder
 * can still take over. */
static void open_work(struct pool_work *work)
{
    struct open_work *open = container_of(work, struct open_work, work);
    struct blob_answer *answer = open->answer;

    if (open->is_new) {
        open->status = open_blob_make(answer->worker->content->blobs, &answer->digest,
                                      answer->record.size, &open->blob, &open->why);
    }
    if (open->status == OK && answer->record.size <= BLOB_CHECKED_MAX) {
        open->status = open_blob_check(open->blob, 0, answer->record.size, &open->why);
    }
}

static void open_work_cb(struct pool_work *work)
{
    struct open_work *open = container_of(work, struct open_work, work);
    struct blob_answer *answer = open->answer;

    if (open->is_new) { /* Bad ones are not shared. */
        open->blob = open_blobs_share(answer->worker->content->open_blobs, open->blob);
    }
    if (open->status != OK) {
        if (open->blob != NULL) {
            open_blob_release(open->blob);
        }
        serve_elsewhere(answer, open->status, &open->why);
    } else if (!serve_small(answer, open->blob)) {
        serve_file(answer, open->blob);
        blob_answer_over(answer);
    }
    free(open);
}

static bool may_open(struct exchange *exchange, size_t amount, size_t promised)
{
    return open_blobs_make_room(exchange_worker(exchange)->content->open_blobs,
                                request_share_others(exchange), amount + promised);
}

static void refuse_to_open(struct exchange *exchange)
{
    exchange_fail_as(exchange, 429, "TOOMANYREQUESTS", NULL,
                     "too many different blobs are being sent by this node; try again");
}

static const struct wait_limit open_files = {WAIT_BLOBS, may_open, refuse_to_open};

static void serve_local(struct blob_answer *answer)
{
    struct open_blobs *blobs = answer->worker->content->open_blobs;
    struct open_blob *blob = open_blobs_find(blobs, &answer->digest);
    struct open_work *open;

    if (blob != NULL && serve_small(answer, blob)) {
        return;
    }
    if (blob != NULL && (answer->record.size > BLOB_CHECKED_MAX ||
                         open_blob_is_checked(blob, 0, answer->record.size))) {
        serve_file(answer, blob);
        blob_answer_over(answer);
        return;
    }
    if (blob == NULL && (exchange_is_in_line(answer->exchange, &open_files) ||
                         !open_blobs_reserve(blobs, request_share_others(answer->exchange)))) {
        exchange_put_off(answer->exchange, &open_files, 1);
        blob_answer_over(answer);
        return;
    }
    open = memory_zero(sizeof *open);
    open->answer = answer;
    open->blob = blob;
    open->is_new = blob == NULL;
    pool_start(&answer->worker->loop, &open->work, open_work, open_work_cb);
}

/* False: it was filed after its record was read, which then gets the new holders. */
static bool serve_unfiled(struct blob_answer *answer)
{
    struct catalog_txn txn;
    struct blob_record filed;
    struct buffer content;
    bool is_unfiled;

    buffer_init(&content, UNFILED_SIZE_MAX);
    catalog_read(answer->worker->catalog, &txn);
    is_unfiled = catalog_unfiled_read(&txn, &answer->digest, &content);
    if (!is_unfiled && catalog_blob(&txn, &answer->digest, &filed) == OK) {
        answer->record.n_holders = catalog_live_holders(&txn, &filed, answer->record.holders);
    }
    catalog_read_end(&txn);
    if (is_unfiled && exchange_make_room(answer->exchange, content.size)) {
        blob_answer_content(answer, buffer_view(&content));
    } else if (is_unfiled) {
        blob_answer_over(answer);
    }
    buffer_release(&content);
    return is_unfiled;
}

/* --- conditions ------------------------------------------------------------------------------ */

bool if_match_refuses(struct exchange *exchange, const char *digest)
{
    struct bytes match = exchange_header(exchange, "If-Match");
    struct reason why;

    if (match.data == NULL || etag_list_names(match, digest)) {
        return false;
    }
    exchange_fail(
        exchange,
        fail(&why, ERROR_CONFLICT, "If-Match does not match this content, which is %s", digest),
        &why);
    return true;
}

/* An If-Range with another validator disables the range. */
static enum error serve_range(struct exchange *exchange, const char *text, uint64_t size,
                              struct blob_range *range, struct blob_parts **parts)
{
    struct bytes header = exchange_header(exchange, "Range");
    struct bytes condition = exchange_header(exchange, "If-Range");

    if (exchange_method(exchange) != HTTP_GET_ ||
        (condition.size > 0 && !etag_is_exactly(condition, text))) {
        header = BYTES_NONE;
    }
    *parts = NULL;
    return bytes_find(header, ',') < 0 ? blob_range_read(header, size, range)
                                       : blob_parts_read(header, size, range, parts);
}

enum reach { REACH_LOCAL, REACH_ALL, REACH_UNCACHED };

/* Returns false if the answer needs no resort, which the caller then keeps. */
static bool serve(struct exchange *exchange, const struct digest *digest,
                  const struct blob_record *record, enum reach reach, struct blob_resort *resort)
{
    bool local_only = reach == REACH_LOCAL;
    struct bytes none_match = exchange_header(exchange, "If-None-Match");
    struct blob_answer *answer;
    struct blob_parts *parts;
    struct blob_range range;
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    if (if_match_refuses(exchange, text)) {
        return false;
    }
    if (etag_list_names(none_match, text)) { /* Must precede the range: RFC 9110, 13.2.2. */
        blob_answer_headers(exchange, digest);
        exchange_answer(exchange, 304, NULL, BYTES_NONE);
        return false;
    }
    if (serve_range(exchange, text, record->size, &range, &parts) != OK) {
        exchange_set_header(exchange, "Content-Range", "bytes */%" PRIu64, record->size);
        exchange_fail_as(
            exchange, 416, "BLOB_UPLOAD_INVALID",
            json_pack("{s:s}", "hint", "request a range within the blob, or the whole blob"),
            "the range is outside of the blob's %" PRIu64 " bytes", record->size);
        return false;
    }
    if (exchange_method(exchange) == HTTP_HEAD_) {
        (local_only ? blob_head_found : blob_head_check)(exchange, digest, record);
        return false;
    }
    answer = memory_zero(sizeof *answer);
    answer->exchange = exchange;
    answer->worker = exchange_worker(exchange);
    answer->digest = *digest;
    answer->record = *record;
    answer->range = range;
    answer->parts = parts;
    answer->local_only = local_only;
    answer->is_uncached = reach == REACH_UNCACHED;
    answer->resort = resort;
    exchange_hold(exchange);
    if (!record->is_unfiled || !serve_unfiled(answer)) {
        serve_local(answer);
    }
    return true;
}

void blob_serve(struct exchange *exchange, const struct digest *digest,
                const struct blob_record *record, bool local_only)
{
    (void)serve(exchange, digest, record, local_only ? REACH_LOCAL : REACH_ALL, NULL);
}

void blob_serve_uncached(struct exchange *exchange, const struct digest *digest,
                         const struct blob_record *record)
{
    (void)serve(exchange, digest, record, REACH_UNCACHED, NULL);
}

void blob_serve_or(struct exchange *exchange, const struct digest *digest,
                   const struct blob_record *record, struct blob_resort *resort)
{
    if (!serve(exchange, digest, record, REACH_ALL, resort)) {
        resort->end(resort, false);
    }
}
