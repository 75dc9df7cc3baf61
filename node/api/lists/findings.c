#include "node/api/lists/findings.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/decision.h"
#include "node/api/lists/mending.h"
#include "node/api/lists/page.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/read.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/scan_search.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/pins.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdlib.h>
#include <string.h>

/* Reports have no index by vulnerability or package, so a search reads them all, up to this size
 * per answer. That takes tens of milliseconds. */
#define BYTES_MAX ((size_t)16 * 1024 * 1024)
/* The same for the results of scanners, in bytes that are parsed. Skimming costs less. */
#define COST_MAX         ((size_t)4 * 1024 * 1024)
#define SKIM_SHARE       16u
#define REPOSITORIES_MAX 200u /* Of one image. */
#define HOLDERS_LISTED   50u

struct listing {
    struct access_view access;
    struct catalog_txn *txn;
    const struct findings_query *query;
    uint64_t now_ms;
    unsigned indexes_left; /* For image_tags_json(). */
    size_t cost;
    struct pipeline *pipeline; /* The last one needed. */
    /* The current image. All before it are listed. */
    struct digest subject;
    bool is_begun; /* And not yet finished. */
    json_t *matches;
    json_t *known; /* For each match, the time of the database by which it was found. */
    json_t *list;
    bool is_full;
};

/* --- where an image is ------------------------------------------------------------------------ */

static void add_holders(const struct listing *listing, struct bytes repository,
                        const struct digest *digest, json_t *holders)
{
    struct pin pin;

    PIN_FOR_EACH (pin, listing->txn, repository, digest, listing->now_ms) {
        if (!pin_is_reserved(pin.holder)) {
            json_array_append_new(holders, json_of_text(pin.holder));
        }
        if (json_array_size(holders) >= HOLDERS_LISTED) {
            return;
        }
    }
}

static json_t *text_or_null(struct bytes text)
{
    return text.size > 0 ? json_of_text(text) : json_null();
}

/* The number of promotions from the stage to the end of its pipeline, by the longest way. */
static unsigned stages_after(const struct pipeline *pipeline, const struct stage *stage)
{
    unsigned most = 0;

    for (size_t i = 0; i < pipeline->n_stages; i++) {
        const struct stage *other = &pipeline->stages[i];
        unsigned n = 0;

        for (; other != NULL && other != stage && n < STAGES_MAX; other = other->from) {
            n++;
        }
        most = other == stage && n > most ? n : most;
    }
    return most;
}

/* The lower, the more urgent: what is in a last stage and runs, what is in one, what runs; then by
 * the way to a last stage, and at the end what has no tag. */
static unsigned rank_of(const struct pipeline *pipeline, const struct stage *stage, bool has_tags,
                        bool is_running)
{
    unsigned way = stage != NULL ? stages_after(pipeline, stage) : STAGES_MAX;

    if (is_running) {
        return way == 0 ? 0 : 2;
    }
    return !has_tags ? 3 + STAGES_MAX : way == 0 ? 1 : 2 + way;
}

/* The properties that all findings in the repository share. *root: see image_tags_json(). */
static json_t *place_of(struct listing *listing, struct bytes repository, const struct stage *stage,
                        struct digest *root)
{
    json_t *holders = json_array(), *tags;
    struct write_rule rule;
    unsigned rank;

    tags =
        image_tags_json(listing->txn, repository, &listing->subject, root, &listing->indexes_left);
    add_holders(listing, repository, &listing->subject, holders);
    if (!digest_equal(root, &listing->subject)) {
        add_holders(listing, repository, root, holders);
    }
    catalog_write_rule(listing->txn, repository, &rule);
    rank =
        rank_of(listing->pipeline, stage, json_array_size(tags) > 0, json_array_size(holders) > 0);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:i}", "repository", json_of_text(repository),
                     "digest", json_of_digest(&listing->subject), "tags", tags, "pipeline",
                     text_or_null(rule.pipeline), "stage", text_or_null(rule.stage), "runs_in",
                     holders, "rank", (int)rank);
}

static void add_findings(struct listing *listing, struct bytes repository)
{
    struct mending_of image = {.in = {listing->txn, &listing->access, repository},
                               .now_ms = listing->now_ms};
    struct manifest_record manifest;
    struct mending *mending;
    json_t *place, *match;
    size_t i;

    if (!access_view_may(&listing->access, ACTION_PULL, repository) ||
        catalog_manifest(listing->txn, repository, &listing->subject, &manifest) != OK) {
        return;
    }
    image.stage = repository_stage(listing->txn, repository, &listing->pipeline);
    image.pipeline = listing->pipeline;
    place = place_of(listing, repository, image.stage, &image.digest);
    mending = mending_open(&image);
    json_array_foreach(listing->matches, i, match)
    {
        const struct scan_witness witness = {
            json_member_bytes(match, "found_by"),
            (uint64_t)json_integer_value(json_array_get(listing->known, i))};
        const char *id = json_member_string(match, "vulnerability");
        json_t *finding = json_copy(match);

        json_object_update(finding, place);
        json_object_set_new(finding, "mended_by",
                            id == NULL || listing->cost + mending_cost(mending) > 4 * COST_MAX
                                ? json_null()
                                : mending_json(mending, id, &witness));
        json_array_append_new(listing->list, finding);
    }
    listing->cost += mending_cost(mending);
    mending_close(mending);
    json_decref(place);
}

/* After all reports, since a version with a vulnerability needs no second entry. */
static void match_installed(struct listing *listing)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, listing->txn, &listing->subject)
    {
        size_t i = json_array_size(listing->matches);

        scan_query_match_installed(&listing->query->scan, row.result.installed, listing->matches);
        for (; i < json_array_size(listing->matches); i++) {
            json_object_set_new(json_array_get(listing->matches, i), "found_by",
                                json_of_text(row.scanner));
        }
        listing->cost += row.result.installed.size / SKIM_SHARE;
    }
}

/* All reports about one image were read: list their findings. */
static void finish_image(struct listing *listing)
{
    struct bytes repository;
    unsigned n = 0;

    if (listing->is_begun && listing->query->scan.is_for_installed) {
        match_installed(listing);
    }
    listing->is_begun = false;
    if (json_array_size(listing->matches) == 0) {
        return;
    }
    CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
        add_findings(listing, repository);
        if (++n == REPOSITORIES_MAX) {
            break;
        }
    }
    json_array_clear(listing->matches);
    json_array_clear(listing->known);
}

/* --- reports ---------------------------------------------------------------------------------- */

static bool is_same_finding(json_t *match, const json_t *earlier)
{
    const char *key;
    json_t *value;

    json_object_foreach(match, key, value)
    {
        if (!json_equal(value, json_object_get(earlier, key))) {
            return false;
        }
    }
    return true;
}

/* Add the matches in a report that no earlier one about the image had. */
static void match_report(struct listing *listing, const json_t *details,
                         const struct scan_witness *witness)
{
    json_t *found = json_array(), *match;
    size_t n_earlier = json_array_size(listing->matches), i;

    scan_query_match(&listing->query->scan, details, found);
    json_array_foreach(found, i, match)
    {
        bool is_new = true;

        for (size_t k = 0; k < n_earlier && is_new; k++) {
            is_new = !is_same_finding(match, json_array_get(listing->matches, k));
        }
        if (is_new) {
            json_object_set_new(match, "found_by", json_of_text(witness->signer));
            json_array_append(listing->matches, match);
            json_array_append_new(listing->known, json_integer((json_int_t)witness->known_ms));
        }
    }
    json_decref(found);
}

static void match_facts(struct listing *listing, const struct finding_place *place,
                        struct bytes facts)
{
    uint64_t trust = finding_trust_number(&place->trust);
    struct evidence_fact fact;
    struct unpacker in;
    size_t n;

    unpack_start(&in, facts);
    for (n = unpack_array(&in); n > 0; n--) {
        json_t *details;

        evidence_fact_unpack(&in, &fact);
        if (unpack_status(&in) != OK) {
            return;
        }
        /* Unsigned reports could come from anybody. */
        if (fact.signer.size == 0 ||
            !evidence_fact_holds(&fact, &place->subject, trust, listing->now_ms)) {
            continue;
        }
        details = json_loadb((const char *)fact.details.data, fact.details.size, 0, NULL);
        match_report(listing, details,
                     &(struct scan_witness){fact.signer, image_scan_known_ms(details)});
        json_decref(details);
    }
}

static void match_results(struct listing *listing)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, listing->txn, &listing->subject)
    {
        struct bytes text = row.has_result ? row.result.details : BYTES_NONE;

        listing->cost += text.size / SKIM_SHARE;
        if (text.size > 0 && scan_query_may_match(&listing->query->scan, text)) {
            json_t *details = json_loadb((const char *)text.data, text.size, 0, NULL);

            match_report(listing, details,
                         &(struct scan_witness){row.scanner, row.result.database_ms});
            listing->cost += text.size;
            json_decref(details);
        }
    }
}

/* --- both kinds of reports, by digest --------------------------------------------------------- */

/* End the current image and begin this one, unless the answer is full. */
static void begin_image(struct listing *listing, const struct digest *digest)
{
    finish_image(listing);
    listing->is_full = json_array_size(listing->list) >= listing->query->n ||
                       listing->cost > COST_MAX;
    if (!listing->is_full) {
        listing->subject = *digest;
        listing->is_begun = true;
        match_results(listing);
    }
}

/* In the order of the catalog's keys. */
static bool is_before(const struct digest *a, const struct digest *b)
{
    return a->algorithm != b->algorithm ? a->algorithm < b->algorithm
                                        : memcmp(a->raw, b->raw, a->size) < 0;
}

/* Go through the images that only scanners have seen, up to but without end; NULL: all. */
static void walk_results(struct listing *listing, const struct digest *end)
{
    struct scan_record row;

    SCAN_FOR_EACH_AFTER(row, listing->txn, &listing->subject)
    {
        if (listing->is_full || (end != NULL && !is_before(&row.digest, end))) {
            return;
        }
        if (!digest_equal(&row.digest, &listing->subject)) {
            begin_image(listing, &row.digest);
        }
    }
}

static bool visit_record(void *data, const struct finding_place *place, struct bytes facts)
{
    struct listing *listing = data;

    if (!digest_equal(&listing->subject, &place->subject)) {
        walk_results(listing, &place->subject);
        begin_image(listing, &place->subject);
    }
    if (!listing->is_full && scan_query_may_match(&listing->query->scan, facts)) {
        match_facts(listing, place, facts);
    }
    return !listing->is_full;
}

/* --- the list --------------------------------------------------------------------------------- */

static int compare_findings(const void *left, const void *right)
{
    static const char *const keys[] = {"repository", "digest", "vulnerability", "package",
                                       "version"};
    const json_t *a = *(json_t *const *)left, *b = *(json_t *const *)right;
    int order = (int)(json_member_int(a, "rank", 0) - json_member_int(b, "rank", 0));

    for (size_t i = 0; i < sizeof keys / sizeof keys[0] && order == 0; i++) {
        order = bytes_compare(json_member_bytes(a, keys[i]), json_member_bytes(b, keys[i]));
    }
    return order;
}

void findings_sort(json_t *list)
{
    size_t n = json_array_size(list);
    json_t **findings = memory_alloc((n + 1) * sizeof(json_t *));

    for (size_t i = 0; i < n; i++) {
        findings[i] = json_incref(json_array_get(list, i));
    }
    qsort(findings, n, sizeof(json_t *), compare_findings);
    for (size_t i = 0; i < n; i++) {
        json_array_set_new(list, i, findings[i]);
    }
    free(findings);
}

json_t *findings_list(struct exchange *exchange, struct catalog_txn *txn,
                      const struct findings_query *query, struct digest *last)
{
    struct listing listing = {.txn = txn,
                              .query = query,
                              .now_ms = agreed_time_ms(exchange_worker(exchange)),
                              .indexes_left = INDEXES_EXAMINED_MAX,
                              .subject = query->after,
                              .matches = json_array(),
                              .known = json_array(),
                              .list = json_array()};
    struct finding_range range = {.after = query->after, .left = BYTES_MAX};

    exchange_view_access(exchange, txn, &listing.access);
    finding_walk(txn, &range, listing.now_ms, visit_record, &listing);
    /* The walk may have passed records that are too old to visit. */
    if (!listing.is_full && (range.is_over || is_before(&listing.subject, &range.after))) {
        walk_results(&listing, range.is_over ? NULL : &range.after);
        if (!range.is_over) {
            begin_image(&listing, &range.after);
        }
    }
    finish_image(&listing);
    *last = listing.subject;
    if (range.is_over && !listing.is_full) {
        *last = (struct digest){0};
    }
    json_decref(listing.matches);
    json_decref(listing.known);
    pipeline_release(listing.pipeline);
    findings_sort(listing.list);
    return listing.list;
}

/* --- GET /findings ---------------------------------------------------------------------------- */

enum error findings_get(struct api_call *call)
{
    struct findings_query query = {.n = 0};
    struct digest last;
    struct page page;
    json_t *list;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    if (error != OK) {
        return error;
    }
    if (!scan_query_read(api_query(call, "cve"), api_query(call, "package"), &query.scan)) {
        return fail(call->why, ERROR_INVALID,
                    "name what to look for: ?cve=CVE-2026-1111 or ?package=openssl");
    }
    if (page.last.size > 0 && digest_parse(page.last, &query.after) != OK) {
        return page_invalid(call);
    }
    query.scan.is_for_installed = query.scan.id[0] == '\0' &&
                                  bytes_equal_string(api_query(call, "installed"), "true");
    query.n = page.n;
    list = findings_list(call->exchange, call->txn, &query, &last);
    call->answer = json_pack("{s:o, s:o}", "findings", list, "last", json_of_digest(&last));
    return OK;
}
