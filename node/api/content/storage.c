#include "node/api/content/content.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/document.h"
#include "node/api/cluster/cluster.h"
#include "node/api/operation.h"
#include "node/content/content.h"
#include "node/content/repair.h"
#include "node/content/upkeep/scrub.h"
#include "node/content/upkeep/upkeep.h"
#include "node/content/wanted_copies.h"
#include "node/core/peers/peers.h"
#include "node/core/route.h"
#include "node/core/worker.h"
#include "node/http/dry_run.h"
#include "node/http/exchange.h"
#include "node/http/handler/lost.h"
#include "node/http/response.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/holders.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/replication.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <inttypes.h>

/* --- scrub ----------------------------------------------------------------------------------- */

static json_t *json_number(uint64_t number)
{
    return json_integer((json_int_t)number);
}

static json_t *pass_json(const struct scrub_pass *pass)
{
    if (pass->started_ms == 0) {
        return json_null();
    }
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:o}", "started",
                     json_of_time(pass->started_ms), "finished", json_of_time(pass->finished_ms),
                     "blobs", json_number(pass->blobs), "bytes", json_number(pass->bytes),
                     "damaged", json_number(pass->bad), "missing", json_number(pass->missing),
                     "healed", json_number(pass->healed));
}

static json_t *findings_json(const struct scrub_status *status)
{
    json_t *findings = json_array();

    for (unsigned i = 0; i < status->n_findings; i++) {
        char text[DIGEST_TEXT_MAX];

        digest_format(&status->findings[i].digest, text);
        json_array_append_new(findings,
                              json_pack("{s:s, s:s, s:o}", "digest", text, "what",
                                        status->findings[i].is_missing ? "missing" : "damaged",
                                        "time", json_of_time(status->findings[i].at_ms)));
    }
    return findings;
}

static json_t *scrub_json(struct worker *worker)
{
    struct scrub_status status;
    struct member_share share;
    struct catalog_txn txn;
    unsigned copies;

    scrub_status(worker->upkeep->scrub, &status);
    copies = cluster_copies(worker);
    catalog_read(worker->catalog, &txn);
    catalog_count_share(&txn, peers_self(worker->peers), copies, &share);
    catalog_read_end(&txn);
    return json_pack("{s:o, s:b, s:o, s:o, s:o, s:o, s:o, s:o}", "node",
                     json_sprintf("%016" PRIx64, peers_self(worker->peers)), "running",
                     (int)status.is_running, "bytes_per_second",
                     json_number(status.bytes_per_second), "held_blobs",
                     json_number(share.held.blobs), "held_bytes", json_number(share.held.bytes),
                     "pass", pass_json(&status.pass), "last", pass_json(&status.last), "findings",
                     findings_json(&status));
}

/* An administrator who asks for a scrub accepts what it finds, even if the last copy is missing. */
static void start_scrub(struct worker *worker, uint64_t bytes_per_second)
{
    if (worker->content->repair != NULL) {
        repair_expect_disk(worker->content->repair, false);
    }
    scrub_start(worker->upkeep->scrub, bytes_per_second);
}

static void get_scrub(struct exchange *exchange)
{
    exchange_answer_json(exchange, 200, scrub_json(exchange_worker(exchange)));
}

/* It changes only this node, so it writes no command. */
static enum error scrub_post(struct api_call *call)
{
    static const char *const allowed[] = {"bytes_per_second", NULL};
    static const char place[] = "the scrub";
    int64_t rate = 0; /* No limit. */
    enum error error = api_check_members(call, place, allowed);

    if (error == OK) {
        error = document_size(call->body, place, "bytes_per_second", 0, &rate, call->why);
    }
    if (error == OK && !exchange_is_dry_run(call->exchange)) {
        start_scrub(call->worker, (uint64_t)rate);
        call->answer = scrub_json(call->worker);
    }
    return error;
}

static void scrub_here(struct exchange *exchange)
{
    struct bytes text;
    uint64_t rate = 0; /* No limit. */

    if (exchange_method(exchange) == HTTP_GET_) {
        get_scrub(exchange);
    } else if (exchange_query(exchange, "bytes_per_second", 0, &text) &&
               (bytes_to_uint(text, &rate) != OK || rate > INT64_MAX)) {
        exchange_fail(exchange, ERROR_INVALID,
                      &(struct reason){"bytes_per_second must be a whole number"});
    } else {
        start_scrub(exchange_worker(exchange), rate);
        exchange_answer_json(exchange, 202, scrub_json(exchange_worker(exchange)));
    }
}

static void scrub_at_node(struct exchange *exchange)
{
    if (member_route(exchange, exchange_parameter(exchange, "node"))) {
        scrub_here(exchange);
    }
}

/* --- one blob -------------------------------------------------------------------------------- */

constexpr int USES_MAX = 100; /* Listed at most. */

static json_t *uses_json(struct catalog_txn *txn, const struct digest *digest)
{
    json_t *list = json_array();
    struct bytes name;

    CONTENT_USER_FOR_EACH (name, txn, digest) {
        struct manifest_record manifest;
        bool is_manifest = catalog_manifest(txn, name, digest, &manifest) == OK;

        json_array_append_new(list, json_pack("{s:o, s:s}", "repository", json_of_text(name), "as",
                                              is_manifest ? "manifest" : "blob"));
        if (json_array_size(list) == USES_MAX) {
            break;
        }
    }
    return list;
}

/* When the member proved its copy; NULL: it has none. */
static const uint64_t *proven_of(const struct blob_record *record, uint64_t member)
{
    for (size_t i = 0; i < record->n_holders; i++) {
        if (record->holders[i] == member) {
            return &record->proven_ms[i];
        }
    }
    return NULL;
}

/* List the members that hold the blob, and those of the wanted ones that do not. */
static void add_members(struct catalog_txn *txn, const struct blob_record *record,
                        const uint64_t *wanted, size_t n_wanted, json_t *holders, json_t *missing)
{
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        const uint64_t *proven = proven_of(record, member.id);
        bool is_wanted = members_contain(wanted, n_wanted, member.id);
        json_t *object;

        if (proven == NULL && !is_wanted) {
            continue;
        }
        object = json_pack("{s:o, s:o}", "id", json_sprintf("%016" PRIx64, member.id), "name",
                           json_of_text(member.name));
        if (proven != NULL) {
            json_object_set_new(object, "belongs", json_boolean(is_wanted));
            json_object_set_new(object, "proven", stamp_json(txn, *proven));
        }
        json_array_append_new(proven != NULL ? holders : missing, object);
    }
}

/* The blob's state of replication. */
static const char *blob_state(const struct blob_record *record, const struct placement_state *state)
{
    return state->live + state->far == 0 && !blob_needs_no_holder(record) ? "lost"
           : state->live < state->wanted                                  ? "under-replicated"
           : state->right < state->wanted                                 ? "moving"
                                                                          : "replicated";
}

static json_t *unreadable_json(struct catalog_txn *txn, const struct bucket_record *bucket,
                               const struct unreadable_object *object)
{
    char key[OBJECT_KEY_MAX];

    object_key(bucket, &object->name, key);
    return json_pack("{s:s, s:s, s:s, s:s, s:o}", "state", "unreadable", "key", key, "cause",
                     fault_cause_name(object->fault.cause), "reason", object->fault.text, "since",
                     stamp_json(txn, object->since_ms));
}

/* Its object in the bucket; NULL: it has none, and wants none. */
static json_t *object_json(struct catalog_txn *txn, const struct digest *digest,
                           const struct blob_record *record)
{
    const struct object_name name = {.digest = *digest, .number = record->object};
    struct unreadable_object unreadable;
    struct bucket_record bucket;
    char key[OBJECT_KEY_MAX];

    if (!catalog_bucket(txn, &bucket) || (record->object == 0 && record->store == STORE_DISK)) {
        return NULL;
    }
    if (record->object == 0) {
        return json_pack("{s:s}", "state", "waiting");
    }
    if (catalog_unreadable(txn, &name, &unreadable)) {
        return unreadable_json(txn, &bucket, &unreadable);
    }
    object_key(&bucket, &name, key);
    return json_pack("{s:s, s:s}", "state", record->has_object ? "stored" : "lost", "key", key);
}

static json_t *blob_json(struct catalog_txn *txn, const struct digest *digest,
                         const struct blob_record *record)
{
    json_t *holders = json_array(), *missing = json_array(), *uses = uses_json(txn, digest);
    struct replication_setting setting;
    struct placement_state state;
    struct placement placement;
    uint64_t rank[MEMBERS_MAX];
    char text[DIGEST_TEXT_MAX];

    digest_format(digest, text);
    catalog_setting(txn, BYTES_NONE, &setting);
    catalog_placement(txn, &placement);
    placement_evaluate(&placement, record->slot, blob_copies(record, setting.copies),
                       record->holders, record->n_holders, &state);
    (void)placement_rank(&placement, record->slot, rank);
    add_members(txn, record, rank, state.wanted, holders, missing);
    return json_pack(
        "{s:s, s:o, s:o, s:o, s:s, s:b, s:o, s:o, s:o, s:o, s:b, s:o*}", "digest", text, "size",
        json_number(record->size), "generation", json_number(record->generation), "created",
        stamp_json(txn, record->created_ms), "state", blob_state(record, &state), "is_complete",
        (int)(state.right == state.wanted), "copies", json_number(state.wanted), "holders", holders,
        "missing", missing, "used_by", uses, "used_by_is_complete",
        (int)(json_array_size(uses) < USES_MAX), "object", object_json(txn, digest, record));
}

static enum error blob_get(struct api_call *call)
{
    struct blob_record record;
    struct digest digest;

    if (digest_parse(call->name, &digest) != OK) {
        return fail(call->why, ERROR_INVALID, "not a digest");
    }
    if (catalog_blob(call->txn, &digest, &record) != OK) {
        return fail(call->why, ERROR_BLOB_UNKNOWN, "the registry has no such content");
    }
    call->answer = blob_json(call->txn, &digest, &record);
    return OK;
}

/* --- lost content ----------------------------------------------------------------------------- */

constexpr unsigned LOST_IMAGES_MAX = 1000;      /* Listed at most. */
constexpr unsigned UNREADABLE_MAX = 100;        /* Likewise. */
constexpr unsigned LOST_SEARCHED_MAX = 1000000; /* Manifests and references to examine. */

/* The first of them. */
static json_t *unreadable_objects_json(struct catalog_txn *txn)
{
    struct unreadable_object object;
    struct bucket_record bucket;
    json_t *list = json_array();

    if (!catalog_bucket(txn, &bucket)) {
        return list;
    }
    OBJECT_UNREADABLE_FOR_EACH(object, txn, &(struct digest){})
    {
        json_array_append_new(list, unreadable_json(txn, &bucket, &object));
        if (json_array_size(list) == UNREADABLE_MAX) {
            break;
        }
    }
    return list;
}

static enum error lost_get(struct api_call *call)
{
    struct lost_images lost;
    json_t *receipts;

    lost_images_find(call->txn, LOST_SEARCHED_MAX, LOST_IMAGES_MAX, &lost);
    receipts = lost_receipts_find(call->txn, LOST_IMAGES_MAX, &lost.is_complete);
    call->answer = json_pack("{s:I, s:o, s:o, s:b, s:o}", "blobs", (json_int_t)lost.blobs, "images",
                             lost.images, "receipts", receipts, "is_complete",
                             (int)lost.is_complete, "unreadable",
                             unreadable_objects_json(call->txn));
    return OK;
}

const struct route routes_storage[] = {
    ROUTE(HTTP_GET_, "/api/v1/scrub", ACCESS_ADMIN, get_scrub),
    API_ROUTE(HTTP_POST_, "/api/v1/scrub", ACCESS_ADMIN, .body = API_BODY_OPTIONAL,
              .change = scrub_post, .status = 202),
    ROUTE(HTTP_GET_ | HTTP_POST_, "/api/v1/scrub/{node}", ACCESS_ADMIN, scrub_at_node),
    API_ROUTE(HTTP_GET_, "/api/v1/blobs/{digest}", ACCESS_ADMIN, .view = blob_get),
    API_ROUTE(HTTP_GET_, "/api/v1/lost", ACCESS_ADMIN, .view = lost_get, .is_local = true,
              .is_long = true),
    {},
};
