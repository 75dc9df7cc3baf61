#include "node/api/backup/repair.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/backup/file_search.h"
#include "node/api/operation.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/fresh.h"
#include "node/http/response.h"
#include "node/registry/uploads.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/repositories/blob_repair.h"
#include "store/catalog/table.h"

#include <inttypes.h>
#include <stdlib.h>

constexpr unsigned PAGE_MAX = 10000;
constexpr unsigned SEARCHED_MAX = 20000; /* Records for one page, which may therefore be empty. */

/* --- what is lost ----------------------------------------------------------------------------- */

/* Content of caches is left out, because it can be fetched or built again. */
static enum error lost_blobs_get(struct api_call *call)
{
    struct bytes last = api_query(call, "last");
    struct digest after = {}, digest;
    json_t *blobs, *next = json_null();
    struct blob_record blob;
    uint64_t n, searched = 0;
    enum error error = api_query_uint(call, "n", PAGE_MAX, PAGE_MAX, &n);

    if (error != OK) {
        return error;
    }
    if (n == 0 || (last.size > 0 && digest_parse(last, &after) != OK)) {
        return fail(call->why, ERROR_INVALID, "n must be at least 1, and last must be a digest");
    }
    blobs = json_array();
    BLOB_FOR_EACH (digest, blob, call->txn, &after) {
        if (!blob.is_replaceable && catalog_blob_is_lost(call->txn, &blob)) {
            json_array_append_new(blobs, json_pack("{s:o, s:I}", "digest", json_of_digest(&digest),
                                                   "size", (json_int_t)blob.size));
        }
        if (json_array_size(blobs) == n || ++searched == SEARCHED_MAX) {
            next = json_of_digest(&digest);
            break;
        }
    }
    call->answer = json_pack("{s:o, s:o}", "blobs", blobs, "last", next);
    return OK;
}

static enum error lost_blob_delete(struct api_call *call)
{
    struct digest digest;

    if (digest_parse(call->name, &digest) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "not a sha256 or sha512 digest with lower-case hex digits");
    }
    command_blob_forget(call->command, call->id, call->actor, &digest);
    return OK;
}

/* --- its bytes -------------------------------------------------------------------------------- */

/* Content that does not count as lost is accepted too: its loss may not be in the log yet, and a
 * client repeats a request whose answer it did not get. */
static enum error check_repair(struct exchange *exchange, struct catalog_txn *txn,
                               struct digest *digest, struct reason *why)
{
    int64_t length = exchange_has_body(exchange) ? exchange_content_length(exchange) : 0;
    struct blob_record blob;

    if (digest_parse(exchange_parameter(exchange, "digest"), digest) != OK) {
        return fail(why, ERROR_INVALID, "not a sha256 or sha512 digest with lower-case hex digits");
    }
    if (catalog_blob(txn, digest, &blob) != OK) {
        return fail(why, ERROR_BLOB_UNKNOWN, "the registry has no such content");
    }
    if (length < 0 || (uint64_t)length != blob.size) {
        return fail(why, ERROR_INVALID, "Content-Length must be the content's size, %" PRIu64,
                    blob.size);
    }
    return OK;
}

static void receive_repair(struct exchange *exchange)
{
    struct catalog_txn txn;
    char *repository = NULL;
    struct digest digest;
    struct reason why;
    enum error error;

    catalog_read(exchange_worker(exchange)->catalog, &txn);
    error = check_repair(exchange, &txn, &digest, &why);
    if (error == OK) {
        repository = bytes_to_string(catalog_repair_repository(&txn, &digest));
    }
    catalog_read_end(&txn);
    if (error == OK) {
        upload_repair(exchange, bytes_of_string(repository), &digest);
    } else {
        exchange_fail(exchange, error, &why);
    }
    free(repository);
}

static void post_repair(struct exchange *exchange)
{
    exchange_read_fresh(exchange, FRESH_LATEST, receive_repair);
}

const struct route routes_repair[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/lost/blobs", ACCESS_ADMIN, .view = lost_blobs_get,
              .is_long = true),
    API_ROUTE(HTTP_DELETE_, "/api/v1/lost/blobs/{digest}", ACCESS_ADMIN,
              .change = lost_blob_delete),
    ROUTE(HTTP_POST_, "/api/v1/lost/search/{node}", ACCESS_ADMIN, file_search_handler),
    ROUTE(HTTP_POST_, "/api/v1/blobs/{digest}/repair", ACCESS_ADMIN, post_repair),
    {},
};
