#include "node/api/promotion/stage_report.h"

#include "base/assert.h"
#include "base/background.h"
#include "base/base64.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/hex.h"
#include "base/json.h"
#include "base/text/instant.h"
#include "node/api/operation.h"
#include "node/api/promotion/promotion.h"
#include "node/api/promotion/visible.h"
#include "node/api/read.h"
#include "node/core/log_time.h"
#include "node/core/self.h"
#include "node/core/worker.h"
#include "node/http/exchange.h"
#include "node/http/handler/cluster_key.h"
#include "node/http/handler/envelope.h"
#include "promotion/evidence/signature.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/promotion.h"
#include "promotion/record/revisions.h"
#include "promotion/record/signing_key.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/history_lifetimes.h"
#include "store/catalog/prune_marks.h"
#include "store/catalog/stamps.h"

/* A page ends after this much work, which is counted in bytes of JSON. */
constexpr size_t PAGE_WORK = 256 * 1024;
constexpr unsigned HIDDEN_WORK = 256; /* For each image of a release that is left out. */
constexpr unsigned PRUNE_WORK = 32;

constexpr unsigned CURSOR_MAX = 4096;
#define CURSOR_DOMAIN "caisson stage report cursor\n"

/* A position is what one page passes on to the next:
 *
 *   {"report", "page", "previous", "revision": the next one, "totals": so far}
 *
 * The client carries it, so any node can continue. The next page signs its content, so the cluster
 * signs the position, too. Otherwise a client could choose what a report claims to cover. */

/* --- the first position ----------------------------------------------------------------------- */

/* 0: the revision does not exist, or was cut. */
static uint64_t committed_ms(struct api_call *call, struct bytes pipeline, uint64_t revision)
{
    struct promotion promotion;
    struct bytes id;
    uint64_t time_ms;

    if (promotion_of_revision(call->txn, pipeline, call->name, revision, &id) != OK ||
        promotion_load(call->txn, id, &promotion) != OK) {
        return 0;
    }
    time_ms = promotion.committed_ms;
    promotion_destroy(&promotion);
    return time_ms;
}

/* The highest revision that may have been committed before the time; the log's time never goes
 * back. Revisions that were cut have no time, so they count like the last one before them. */
static uint64_t last_revision_before(struct api_call *call, struct bytes pipeline, uint64_t time_ms)
{
    uint64_t least = 0, most = promotion_stage_revision(call->txn, pipeline, call->name);

    while (least < most) {
        uint64_t middle = most - (most - least) / 2;
        uint64_t kept = promotion_revision_before(call->txn, pipeline, call->name, middle + 1);

        if (kept == 0 || committed_ms(call, pipeline, kept) < time_ms) {
            least = middle;
        } else {
            most = kept - 1;
        }
    }
    return least;
}

/* Revisions that were cut belong to the report, as a gap, unless they are certainly older. */
static uint64_t first_revision_since(struct api_call *call, struct bytes pipeline, uint64_t time_ms)
{
    const struct prune_mark mark = catalog_prune_mark(call->txn, HISTORY_PROMOTIONS, BYTES_NONE);
    uint64_t next = last_revision_before(call, pipeline, time_ms) + 1;

    return mark.time_ms < time_ms
               ? next
               : promotion_revision_before(call->txn, pipeline, call->name, next) + 1;
}

static enum error read_time(struct api_call *call, const char *key, uint64_t now_ms, uint64_t *out)
{
    if (instant_parse(api_query(call, key), now_ms, out, NULL) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "%s must be a date such as 2026-11-01, a time such as 2026-11-23T18:00:00Z, or "
                    "a duration such as 30d",
                    key);
    }
    if (*out > now_ms) {
        return fail(call->why, ERROR_INVALID,
                    "%s is in the future, but a report can only cover the past", key);
    }
    *out = *out > 0 ? *out : 1; /* 0 stands for no time. */
    return OK;
}

static enum error position_begin(struct api_call *call, struct bytes pipeline,
                                 const struct stage *stage, json_t **out)
{
    uint64_t newest_ms = stamp_time(call->txn, catalog_last_stamp(call->txn));
    uint64_t now_ms = agreed_time_ms(call->worker), since_ms = 0, until_ms;
    json_int_t first, last;
    struct bytes given;
    enum error error;

    /* Stamps can be ahead of the clock, and the report must cover all that has happened. */
    until_ms = now_ms = now_ms > newest_ms ? now_ms : newest_ms + 1;
    error = read_time(call, "since", now_ms, &since_ms);
    if (error == OK && exchange_query(call->exchange, "until", 0, &given)) {
        error = read_time(call, "until", now_ms, &until_ms);
    }
    if (error != OK) {
        return error;
    }
    if (since_ms >= until_ms) {
        return fail(call->why, ERROR_INVALID, "since must be earlier than until");
    }
    since_ms = stamp_at(call->txn, since_ms);
    until_ms = stamp_at(call->txn, until_ms);
    first = (json_int_t)first_revision_since(call, pipeline, since_ms);
    last = (json_int_t)last_revision_before(call, pipeline, until_ms);
    *out = json_pack("{s:{s:s, s:o, s:o, s:o, s:o, s:I, s:I, s:o, s:o, s:I}, s:i, s:n, s:I, "
                     "s:{s:i, s:i, s:i, s:i, s:i, s:i}}",
                     "report", "cluster", call->worker->self->cluster, "pipeline",
                     json_of_text(pipeline), "stage", json_of_text(call->name), "since",
                     stamp_json(call->txn, since_ms), "until", stamp_json(call->txn, until_ms),
                     "first_revision", first, "last_revision", last, "created",
                     json_of_time(now_ms), "created_by", json_of_text(call->actor), "raft_index",
                     (json_int_t)catalog_txn_index(call->txn), "page", 1, "previous", "revision",
                     first, "totals", "releases", 0, "abridged", 0, "cut", 0, "hidden", 0,
                     "checks_lost", 0, "pipeline_changes", 0);
    stage_report_add_changes(call->txn, pipeline, since_ms, until_ms,
                             json_object_get(*out, "report"));
    stage_report_add_periods(call->txn, pipeline, stage, since_ms, until_ms,
                             json_object_get(*out, "report"));
    return OK;
}

/* --- cursors: the signature of a position, and then the position, in hex ---------------------- */

static json_t *cursor_of(const json_t *position, const struct signing_key *key)
{
    char text[2 * (SIGNATURE_SIZE + CURSOR_MAX) + 1];
    uint8_t signature[SIGNATURE_SIZE];
    struct buffer message;

    buffer_init(&message, CURSOR_MAX);
    buffer_append_string(&message, CURSOR_DOMAIN);
    json_write(&message, position);
    CHECK(buffer_status(&message) == OK);
    signature_sign(key->private_key.data, buffer_view(&message), signature);
    hex_format(bytes_of(signature, sizeof signature), text);
    hex_format(bytes_slice(buffer_view(&message), strlen(CURSOR_DOMAIN), SIZE_MAX),
               text + 2 * sizeof signature);
    buffer_release(&message);
    return json_string(text);
}

static enum error position_read(struct api_call *call, struct bytes pipeline, struct bytes cursor,
                                json_t **out)
{
    uint8_t signature[SIGNATURE_SIZE], message[sizeof CURSOR_DOMAIN + CURSOR_MAX] = CURSOR_DOMAIN;
    struct bytes rest = bytes_slice(cursor, 2 * sizeof signature, SIZE_MAX);
    size_t start = strlen(CURSOR_DOMAIN), size = rest.size / 2;
    struct signing_key key;
    const json_t *report;

    /* Only the current key counts. Whoever has a former one could otherwise make up a position,
     * and have the current key sign it. */
    if (size > CURSOR_MAX ||
        !hex_parse(bytes_slice(cursor, 0, 2 * sizeof signature), signature, sizeof signature) ||
        !hex_parse(rest, message + start, size) || signing_key_find(call->txn, &key) != OK ||
        !signature_is_valid(key.public_key, bytes_of(message, start + size),
                            bytes_of(signature, sizeof signature)) ||
        json_parse(bytes_of(message + start, size), CURSOR_MAX, out, NULL) != OK) {
        return fail(call->why, ERROR_INVALID,
                    "after must be the field next of the previous page; if the signing key was "
                    "rotated since then, start the report again");
    }
    report = json_object_get(*out, "report");
    if (!bytes_equal(json_member_bytes(report, "pipeline"), pipeline) ||
        !bytes_equal(json_member_bytes(report, "stage"), call->name) ||
        !bytes_equal(json_member_bytes(report, "created_by"), call->actor)) {
        return fail(call->why, ERROR_INVALID,
                    "after belongs to the report of another stage or another user");
    }
    /* After a restore from a backup, the same revisions may be other releases. */
    if (json_member_int(report, "raft_index", 0) > (int64_t)catalog_txn_index(call->txn) ||
        !bytes_equal_string(json_member_bytes(report, "cluster"), call->worker->self->cluster)) {
        return fail(call->why, ERROR_INVALID,
                    "the cluster was restored after this report began: start it again");
    }
    return OK;
}

/* --- one page --------------------------------------------------------------------------------- */

struct page {
    struct api_call *call;
    struct bytes pipeline;
    json_t *releases, *gaps, *changes, *totals;
    struct report_policy policy;
    size_t work;
};

static void add_to(json_t *object, const char *key, int64_t n)
{
    json_object_set_new(object, key, json_integer(json_member_int(object, key, 0) + n));
}

static void count(json_t *object, const char *key)
{
    add_to(object, key, 1);
}

static void add_gap(struct page *page, json_int_t revision, const char *reason)
{
    json_t *last = json_array_get(page->gaps, json_array_size(page->gaps) - 1);

    count(page->totals, reason);
    if (last != NULL && json_member_int(last, "last_revision", 0) == revision - 1 &&
        bytes_equal_string(json_member_bytes(last, "reason"), reason)) {
        count(last, "last_revision");
        return;
    }
    json_array_append_new(page->gaps,
                          json_pack("{s:s, s:I, s:I}", "reason", reason, "first_revision", revision,
                                    "last_revision", revision));
}

static void add_revision(struct page *page, json_int_t revision)
{
    struct api_call *call = page->call;
    struct promotion promotion;
    struct bytes id;

    if (promotion_of_revision(call->txn, page->pipeline, call->name, (uint64_t)revision, &id) !=
            OK ||
        promotion_load(call->txn, id, &promotion) != OK) {
        add_gap(page, revision, "cut");
        page->work += PRUNE_WORK;
        return;
    }
    /* As with a receipt, a part of a release could pass for all of it. */
    if (promotion_is_all_visible(call->exchange, call->txn, &promotion)) {
        json_t *release = stage_report_release(call->txn, &promotion, &page->policy);

        count(page->totals, "releases");
        add_to(page->totals, "checks_lost", json_member_int(release, "checks_lost", 0));
        if (json_is_true(json_object_get(release, "is_abridged"))) {
            count(page->totals, "abridged");
        }
        page->work += json_dumpb(release, NULL, 0, JSON_COMPACT);
        json_array_append_new(page->releases, release);
    } else {
        add_gap(page, revision, "hidden");
        page->work += HIDDEN_WORK * (promotion_size(&promotion) + 1);
    }
    promotion_destroy(&promotion);
}

static bool has_room(const struct page *page)
{
    return page->work + page->policy.parsed < PAGE_WORK && !background_is_canceled();
}

/* The totals count the changes that earlier pages have listed. */
static void add_changes(struct page *page, const json_t *report)
{
    while (stage_report_missing_changes(report, page->totals) > 0 && has_room(page)) {
        int64_t number = json_member_int(report, "first_change", 1) +
                         json_member_int(page->totals, "pipeline_changes", 0);
        json_t *change = stage_report_change(page->call->txn, page->pipeline, page->call->name,
                                             (uint64_t)number, &page->work);

        count(page->totals, "pipeline_changes");
        page->work += json_dumpb(change, NULL, 0, JSON_COMPACT);
        json_array_append_new(page->changes, change);
    }
}

/* Returns the predicate, and advances the revision and the totals of the position. */
static json_t *page_json(struct api_call *call, struct bytes pipeline, json_t *position)
{
    json_t *report = json_object_get(position, "report"), *totals = NULL;
    json_int_t revision = json_member_int(position, "revision", 0);
    json_int_t last = json_member_int(report, "last_revision", 0);
    struct page page = {call,         pipeline,     json_array(),
                        json_array(), json_array(), json_object_get(position, "totals")};

    while (revision <= last && has_room(&page)) {
        add_revision(&page, revision++);
    }
    add_changes(&page, report);
    json_decref(page.policy.document);
    json_object_set_new(position, "revision", json_integer(revision));
    if (revision > last && stage_report_missing_changes(report, page.totals) == 0) {
        size_t n_unguarded = json_array_size(json_object_get(report, "unguarded"));

        totals = json_copy(page.totals);
        json_object_set_new(totals, "unguarded", json_integer((json_int_t)n_unguarded));
        json_object_set_new(totals, "is_complete",
                            json_boolean(n_unguarded == 0 &&
                                         json_member_int(totals, "cut", 0) == 0 &&
                                         json_member_int(totals, "hidden", 0) == 0));
    }
    return json_pack("{s:O, s:I, s:O, s:o, s:o, s:o, s:o*}", "report", report, "page",
                     (json_int_t)json_member_int(position, "page", 0), "previous",
                     json_object_get(position, "previous"), "releases", page.releases, "gaps",
                     page.gaps, "pipeline_changes", page.changes, "totals", totals);
}

/* The subject stands for the report as a whole. */
static json_t *statement_of(json_t *predicate)
{
    const json_t *report = json_object_get(predicate, "report");
    char hex[DIGEST_HEX_MAX];
    struct digest digest;
    struct buffer text;

    buffer_init(&text, CURSOR_MAX);
    json_write(&text, report);
    digest_of(DIGEST_SHA256, buffer_view(&text), &digest);
    buffer_release(&text);
    digest_format_hex(&digest, hex);
    return json_pack("{s:s, s:[{s:s, s:{s:s}}], s:s, s:O}", "_type",
                     "https://in-toto.io/Statement/v1", "subject", "name", "report", "digest",
                     "sha256", hex, "predicateType", STAGE_REPORT_TYPE, "predicate", predicate);
}

static json_t *next_cursor(json_t *position, const json_t *envelope, const struct signing_key *key)
{
    struct buffer statement;
    struct digest digest;

    buffer_init(&statement, STATEMENT_MAX);
    CHECK(base64_decode(json_member_bytes(envelope, "payload"), BASE64_STANDARD, &statement) == OK);
    digest_of(DIGEST_SHA256, buffer_view(&statement), &digest);
    buffer_release(&statement);
    json_object_set_new(position, "previous", json_of_digest(&digest));
    count(position, "page");
    return cursor_of(position, key);
}

static enum error add_html(struct api_call *call, const json_t *predicate,
                           const struct signing_key *key)
{
    struct buffer html;
    enum error error;

    buffer_init(&html, STAGE_REPORT_HTML_MAX);
    stage_report_html(predicate, key->public_key, &html);
    error = buffer_status(&html);
    json_object_set_new(call->answer, "html", json_of_text(buffer_view(&html)));
    buffer_release(&html);
    return error;
}

static enum error answer_page(struct api_call *call, struct bytes pipeline, json_t *position,
                              const struct signing_key *key)
{
    json_t *predicate = page_json(call, pipeline, position);
    json_t *totals = json_object_get(predicate, "totals");
    json_t *envelope = envelope_sign(statement_of(predicate), key);
    enum error error = OK;

    if (envelope == NULL) {
        error = fail(call->why, ERROR_TOO_LARGE,
                     "revision %lld is too large for a report: report the periods before and after "
                     "it, and export its receipt",
                     (long long)json_member_int(position, "revision", 0) - 1);
    } else {
        call->answer = json_pack("{s:o, s:o?, s:O*}", "page", envelope, "next",
                                 totals == NULL ? next_cursor(position, envelope, key) : NULL,
                                 "totals", totals);
    }
    if (error == OK && query_is(call->exchange, "html", "true")) {
        error = add_html(call, predicate, key);
    }
    json_decref(predicate);
    return error;
}

/* --- steps ------------------------------------------------------------------------------------ */

/* The caller owns *position in any case. */
static enum error read_request(struct api_call *call, json_t **position)
{
    struct bytes name = api_query(call, "pipeline"), cursor;
    const struct stage *stage = NULL;
    struct pipeline *pipeline = NULL;
    enum error error = query_stage(call, &pipeline, &stage);

    if (error == OK) {
        error = exchange_query(call->exchange, "after", 0, &cursor)
                    ? position_read(call, name, cursor, position)
                    : position_begin(call, name, stage, position);
    }
    pipeline_release(pipeline);
    return error;
}

/* Only a valid request makes the key. */
enum error stage_report_make_key(struct api_call *call)
{
    json_t *position = NULL;
    struct signing_key key;
    enum error error;

    if (signing_key_find(call->txn, &key) == OK) {
        return OK;
    }
    error = read_request(call, &position);
    if (error == OK) {
        key_command(call->command, call->actor, command_signing_key_put);
    }
    json_decref(position);
    return error;
}

enum error stage_report_get(struct api_call *call)
{
    json_t *position = NULL;
    struct signing_key key;
    enum error error = read_request(call, &position);

    error = error != OK ? error : signing_key_find(call->txn, &key);
    if (error == OK) {
        error = answer_page(call, api_query(call, "pipeline"), position, &key);
    }
    json_decref(position);
    return error;
}
