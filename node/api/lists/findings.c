#include "node/api/lists/findings.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/pack.h"
#include "node/access/decision.h"
#include "node/api/lists/fix_search.h"
#include "node/api/lists/page.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/tagged.h"
#include "node/api/operation.h"
#include "node/api/result_visibility.h"
#include "node/core/log_time.h"
#include "node/http/exchange.h"
#include "node/http/handler/image_tags.h"
#include "node/http/handler/naming.h"
#include "node/http/remote_name.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/facts.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/finding_records.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/content/kept_evidence.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/result_scope.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/digests.h"
#include "store/catalog/scans/scanners.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

#include <stdlib.h>

constexpr unsigned ANSWER_MS = 5000; /* An answer begins no further image after this time. */
/* The work on the releases that fix one image, as in promotion/scans/image_scan.h. */
constexpr size_t FIX_SEARCH_COST_MAX = 16 * 1024 * 1024;
constexpr unsigned REPOSITORIES_MAX =
    200; /* The most repositories that are examined for one image. */
/* The most findings for one image, in all its repositories together. They are listed in one step
 * and on one page. */
constexpr unsigned FINDINGS_MAX = 10000;

/* One step of a search. */
struct listing {
    struct findings_search *search;
    const struct scan_query *query;
    const struct exchange *exchange;
    struct access_view access;
    struct catalog_txn *txn;
    uint64_t now_ms;
    struct pipeline *pipeline; /* The last one needed. */
    /* The current image. */
    struct digest subject;
    enum coverage coverage;
    json_t *matches;
    json_t *known; /* For each match, the time of the database by which it was found. */
    json_t *seen;  /* The keys of the matches. */
    size_t share;  /* The most matches that each of its repositories can list; 0: not known yet. */
    size_t fix_search_cost;
};

/* --- where an image is ------------------------------------------------------------------------ */

/* The lower, the more urgent: what is in a last stage and runs, what is in one, what runs; then by
 * the way to a last stage, and at the end what has no tag. */
static unsigned rank_of(const struct pipeline *pipeline, const struct stage *stage, bool has_tags,
                        bool is_running)
{
    unsigned way = stage != NULL ? stage_steps_to_end(pipeline, stage) : STAGES_MAX;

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

    tags = image_tags_json(listing->txn, repository, &listing->subject, root,
                           &listing->search->indexes_left);
    image_holders_add(listing->txn, repository, &listing->subject, listing->now_ms, holders);
    if (!digest_equal(root, &listing->subject)) {
        image_holders_add(listing->txn, repository, root, listing->now_ms, holders);
    }
    catalog_write_rule(listing->txn, repository, &rule);
    rank =
        rank_of(listing->pipeline, stage, json_array_size(tags) > 0, json_array_size(holders) > 0);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:o, s:i}", "repository", json_of_text(repository),
                     "digest", json_of_digest(&listing->subject), "tags", tags, "pipeline",
                     json_of_text_or_null(rule.pipeline), "stage", json_of_text_or_null(rule.stage),
                     "runs_in", holders, "rank", (int)rank);
}

/* Is the current image to be searched for in this repository? */
static bool is_wanted_in(const struct listing *listing, struct bytes repository,
                         struct manifest_record *manifest)
{
    struct bytes only = listing->search->query.repository;

    return (only.size == 0 || bytes_equal(repository, only)) &&
           access_view_may(&listing->access, ACTION_PULL, repository) &&
           catalog_manifest(listing->txn, repository, &listing->subject, manifest) == OK;
}

static void add_findings(struct listing *listing, struct bytes repository, json_t *list)
{
    struct fix_search_image image = {.in = {listing->txn, &listing->access, repository},
                                     .source = scan_reader_source(listing->search->reader),
                                     .now_ms = listing->now_ms};
    struct fix_search *fixes;
    json_t *exceptions = scan_exceptions_for(listing->txn, repository, listing->now_ms);
    json_t *place, *match;
    size_t i;

    image.stage = repository_stage(listing->txn, repository, &listing->pipeline);
    image.pipeline = listing->pipeline;
    place = place_of(listing, repository, image.stage, &image.digest);
    fixes = fix_search_open(&image);
    json_array_foreach(listing->matches, i, match)
    {
        const struct scan_witness witness = {
            json_member_bytes(match, "found_by"),
            (uint64_t)json_integer_value(json_array_get(listing->known, i))};
        const char *id = json_member_string(match, "vulnerability");
        json_t *finding = json_copy(match);

        json_object_update(finding, place);
        scan_exceptions_mark(listing->txn, exceptions, NULL, finding);
        json_object_del(finding, "aliases");
        json_object_set_new(finding, "mended_by",
                            id == NULL || listing->fix_search_cost + fix_search_cost(fixes) >
                                              FIX_SEARCH_COST_MAX
                                ? json_null()
                                : fix_search_json(fixes, id, &witness));
        json_array_append_new(list, finding);
    }
    listing->fix_search_cost += fix_search_cost(fixes);
    fix_search_close(fixes);
    json_decref(place);
    json_decref(exceptions);
}

/* The findings of the current image in each repository, as a new list. */
static json_t *list_image(struct listing *listing)
{
    struct manifest_record manifest;
    struct bytes repository;
    json_t *list = json_array();
    unsigned n = 0;

    listing->fix_search_cost = 0;
    CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
        if (is_wanted_in(listing, repository, &manifest)) {
            add_findings(listing, repository, list);
            if (++n == REPOSITORIES_MAX) {
                break;
            }
        }
    }
    return list;
}

/* --- reports ---------------------------------------------------------------------------------- */

static void note_coverage(struct listing *listing, enum coverage coverage)
{
    listing->coverage = coverage > listing->coverage ? coverage : listing->coverage;
}

static void add_match(struct listing *listing, json_t *match, const struct scan_witness *witness)
{
    json_t *copy = json_copy(match);

    json_object_set_new(copy, "found_by", json_of_text(witness->signer));
    json_array_append_new(listing->matches, copy);
    json_array_append_new(listing->known, json_integer((json_int_t)witness->known_ms));
}

/* Every repository of the current image gets the same share of FINDINGS_MAX, so that all of them
 * are named. Few images have enough matches to need them counted. */
static bool has_room(struct listing *listing)
{
    size_t n_matches = json_array_size(listing->matches), n = 0;
    struct manifest_record manifest;
    struct bytes repository;

    if (n_matches < FINDINGS_MAX / REPOSITORIES_MAX) {
        return true;
    }
    if (listing->share == 0) {
        CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
            if (is_wanted_in(listing, repository, &manifest) && ++n == REPOSITORIES_MAX) {
                break;
            }
        }
        listing->share = n > 1 ? FINDINGS_MAX / n : FINDINGS_MAX;
    }
    return n_matches < listing->share;
}

/* Add the matches of a report that no earlier one about the image had. The most severe come first.
 * found NULL: unreadable. */
static void add_matches(struct listing *listing, const json_t *found,
                        const struct scan_witness *witness)
{
    json_t *match;
    size_t i;

    note_coverage(listing, found == NULL ? COVERAGE_UNREADABLE : COVERAGE_NONE);
    json_array_foreach(found, i, match)
    {
        if (!scan_match_is_new(listing->seen, match)) {
            continue;
        }
        if (!has_room(listing)) {
            note_coverage(listing, COVERAGE_INCOMPLETE);
            return;
        }
        add_match(listing, match, witness);
    }
}

/* text: the details or the summary of a report. result NULL: it is attached. */
static enum coverage coverage_of(const struct scan_query *query, struct bytes text,
                                 const struct kept_result *result)
{
    bool has_names = result != NULL && (result->names.algorithm != 0 || result->installed.size > 0);

    return scan_text_has_gap(text, result != NULL) || (query->is_for_installed && !has_names) ||
                   (query->package[0] != '\0' && scan_text_is_truncated(text))
               ? COVERAGE_INCOMPLETE
               : COVERAGE_COMPLETE;
}

static void read_attached(struct listing *listing, const struct evidence_fact *fact)
{
    json_t *details, *found;

    if (!scan_query_may_match(listing->query, fact->details) &&
        !scan_text_is_truncated(fact->details)) {
        return;
    }
    details = json_loadb((const char *)fact->details.data, fact->details.size, 0, NULL);
    found = json_array();
    add_matches(listing, scan_query_match(listing->query, details, found) ? found : NULL,
                &(struct scan_witness){fact->signer, image_scan_known_ms(details)});
    json_decref(found);
    json_decref(details);
}

static bool is_searched(struct catalog_txn *txn, const struct result_scope *scope, const void *data)
{
    const struct listing *listing = data;
    struct bytes only = listing->search->query.repository;

    return (only.size == 0 || result_counts_in(txn, scope, only)) &&
           result_is_visible(listing->exchange, txn, scope, &listing->subject);
}

/* Visit the facts about the current image or its index. The index's findings are listed only when
 * the index itself is the current image. */
static void visit_facts(void *data, const struct finding_place *place, struct bytes facts)
{
    struct listing *listing = data;
    uint64_t trust = finding_trust_number(&place->trust);
    struct evidence_fact fact;
    struct unpacker in;

    if (!evidence_has_scope(listing->txn, &place->subject, &place->evidence, is_searched,
                            listing)) {
        return;
    }
    unpack_start(&in, facts);
    for (size_t n = unpack_array(&in); n > 0; n--) {
        evidence_fact_unpack(&in, &fact);
        if (unpack_status(&in) != OK) {
            return;
        }
        /* Unsigned reports could come from anybody. */
        if (fact.signer.size == 0 || !scan_text_is_report(fact.details) ||
            !evidence_fact_holds(&fact, &place->subject, trust, listing->now_ms)) {
            continue;
        }
        note_coverage(listing, coverage_of(listing->query, fact.details, NULL));
        if (digest_equal(&place->subject, &listing->subject)) {
            read_attached(listing, &fact);
        }
    }
}

/* The database of such a result may not know the vulnerability that is searched for. */
static bool is_outdated(struct catalog_txn *txn, const struct scan_record *row)
{
    struct scanner_record scanner;

    return catalog_scanner(txn, row->scanner, &scanner) == OK &&
           (row->result.database_ms < scanner.newest_database_ms ||
            row->result.time_ms < scanner.lists_from_ms);
}

static void read_results(struct listing *listing)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, listing->txn, &listing->subject)
    {
        if (row.has_result) {
            json_t *found =
                scan_reader_matches(listing->search->reader, &row.result, listing->query);

            note_coverage(listing, coverage_of(listing->query, row.result.details, &row.result));
            note_coverage(listing,
                          is_outdated(listing->txn, &row) ? COVERAGE_OUTDATED : COVERAGE_NONE);
            add_matches(listing, found,
                        &(struct scan_witness){row.scanner, row.result.database_ms});
            json_decref(found);
        }
    }
}

/* After all reports, since a version with a vulnerability needs no second entry. */
static void read_installed(struct listing *listing)
{
    struct scan_record row;

    SCAN_FOR_EACH(row, listing->txn, &listing->subject)
    {
        json_t *found, *match;
        size_t i;

        if (!row.has_result) {
            continue;
        }
        found = scan_reader_installed(listing->search->reader, &row.result, listing->query);
        note_coverage(listing, found == NULL ? COVERAGE_UNREADABLE : COVERAGE_NONE);
        json_array_foreach(found, i, match)
        {
            if (json_is_true(json_object_get(match, "is_cut"))) {
                note_coverage(listing, COVERAGE_INCOMPLETE);
            }
            if (!scan_has_version(listing->matches, match)) {
                add_match(listing, match, &(struct scan_witness){row.scanner, 0});
            }
        }
        json_decref(found);
    }
}

/* A report about an index covers its platforms. Only pipelines verify reports. If the budget is
 * used up, the image counts as not scanned. */
static void read_indexes(struct listing *listing, struct bytes repository)
{
    struct naming naming = {
        .digest = &listing->subject, .is_child = true, .left = listing->search->parents_left};
    struct manifest_record manifest;
    struct write_rule rule;
    struct digest index;

    catalog_write_rule(listing->txn, repository, &rule);
    if (rule.pipeline.size == 0) {
        return;
    }
    NAMING_FOR_EACH (index, manifest, listing->txn, repository, &naming) {
        finding_visit(listing->txn, &index, listing->now_ms, visit_facts, listing);
        if (listing->coverage != COVERAGE_NONE) {
            break;
        }
    }
    listing->search->parents_left = naming.left;
}

/* --- one image -------------------------------------------------------------------------------- */

/* The first repository in which the current image is wanted; empty: none. */
static struct bytes first_repository(const struct listing *listing,
                                     struct manifest_record *manifest)
{
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
        if (is_wanted_in(listing, repository, manifest)) {
            return repository;
        }
    }
    return BYTES_NONE;
}

/* List and count the current image. False: blobs must be loaded first, and nothing was added. */
static bool search_image(struct listing *listing)
{
    struct findings_search *search = listing->search;
    struct manifest_record manifest;
    struct bytes repository = first_repository(listing, &manifest);
    json_t *found = NULL;
    bool is_image;

    if (repository.size == 0) {
        return true;
    }
    listing->coverage = COVERAGE_NONE;
    listing->share = 0;
    json_array_clear(listing->matches);
    json_array_clear(listing->known);
    json_object_clear(listing->seen);
    read_results(listing);
    is_image = listing->coverage != COVERAGE_NONE || manifest_is_runnable(&manifest);
    finding_visit(listing->txn, &listing->subject, listing->now_ms, visit_facts, listing);
    if (listing->query->is_for_installed) {
        read_installed(listing);
    }
    if (json_array_size(listing->matches) > 0 && !scan_reader_lacks(search->reader)) {
        found = list_image(listing);
    }
    if (scan_reader_lacks(search->reader)) {
        json_decref(found);
        return false;
    }
    if (is_image && listing->coverage == COVERAGE_NONE) {
        read_indexes(listing, repository);
    }
    search->images[listing->coverage] += is_image || listing->coverage == COVERAGE_UNREADABLE;
    if (!is_image && listing->coverage == COVERAGE_NONE) {
        search->images[COVERAGE_NONE] +=
            image_scan_absent(listing->txn, repository, &manifest, NULL);
    }
    json_array_extend(search->list, found);
    json_decref(found);
    return true;
}

/* Returns false if the step ends at this image. */
static bool search_next(struct listing *listing, const struct digest *digest)
{
    struct findings_search *search = listing->search;

    listing->subject = *digest;
    if (json_array_size(search->list) >= search->query.n || !search_image(listing)) {
        return false;
    }
    search->query.after = *digest;
    return clock_monotonic_ms() <= search->deadline_ms && !background_is_canceled();
}

/* Returns false if images remain. Both walks go by digest. */
static bool search_images(struct listing *listing)
{
    const struct findings_query *query = &listing->search->query;
    const struct digest after = query->after;
    struct manifest_record manifest;
    struct digest digest;

    if (query->repository.size == 0) {
        MANIFEST_DIGEST_FOR_EACH_AFTER (digest, listing->txn, &after) {
            if (!search_next(listing, &digest)) {
                return false;
            }
        }
    } else if (repository_name_is_valid(query->repository) &&
               access_view_may(&listing->access, ACTION_PULL, query->repository)) {
        MANIFEST_FOR_EACH_FROM(digest, manifest, listing->txn, query->repository, &after)
        {
            if (!digest_equal(&digest, &after) && !search_next(listing, &digest)) {
                return false;
            }
        }
    }
    return true;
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
    json_t **findings = memory_alloc_array(n + 1, sizeof(json_t *));

    for (size_t i = 0; i < n; i++) {
        findings[i] = json_incref(json_array_get(list, i));
    }
    qsort(findings, n, sizeof(json_t *), compare_findings);
    for (size_t i = 0; i < n; i++) {
        json_array_set_new(list, i, findings[i]);
    }
    free(findings);
}

bool findings_step(struct api_call *call)
{
    struct findings_search *search = call->state;
    struct listing listing = {.search = search,
                              .exchange = call->exchange,
                              .query = &search->query.scan,
                              .txn = call->txn,
                              .now_ms = agreed_time_ms(call->worker),
                              .matches = json_array(),
                              .known = json_array(),
                              .seen = json_object()};
    bool is_ready;

    if (search->reader == NULL) {
        search->reader = scan_reader_open(call->worker);
        search->list = json_array();
        search->deadline_ms = clock_monotonic_ms() + ANSWER_MS;
        search->indexes_left = search->parents_left = INDEXES_EXAMINED_MAX;
    }
    exchange_view_access(call->exchange, call->txn, &listing.access);
    if (search_images(&listing)) {
        search->query.after = (struct digest){};
    }
    is_ready = !scan_reader_lacks(search->reader);
    json_decref(listing.matches);
    json_decref(listing.known);
    json_decref(listing.seen);
    pipeline_release(listing.pipeline);
    if (is_ready) {
        findings_sort(search->list);
    } else {
        call->wait = scan_reader_wait;
    }
    return is_ready;
}

json_t *findings_coverage_json(const struct findings_search *search)
{
    return json_pack("{s:I, s:I, s:I, s:I, s:I}", "complete",
                     (json_int_t)search->images[COVERAGE_COMPLETE], "outdated",
                     (json_int_t)search->images[COVERAGE_OUTDATED], "incomplete",
                     (json_int_t)search->images[COVERAGE_INCOMPLETE], "unreadable",
                     (json_int_t)search->images[COVERAGE_UNREADABLE], "not_scanned",
                     (json_int_t)search->images[COVERAGE_NONE]);
}

void findings_release_search(void *state)
{
    struct findings_search *search = state;

    scan_reader_close(search->reader);
    json_decref(search->list);
}

/* --- GET /findings ---------------------------------------------------------------------------- */

static enum error read_query(struct api_call *call, struct findings_query *query)
{
    struct bytes repository = api_query(call, "repository"), match = api_query(call, "match");
    struct page page;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &page);

    if (error != OK) {
        return error;
    }
    error = scan_query_read(api_query(call, "cve"), api_query(call, "package"), &query->scan,
                            call->why);
    if (error != OK) {
        return error;
    }
    if (page.last.size > 0 && digest_parse(page.last, &query->after) != OK) {
        return page_invalid(call);
    }
    query->scan.is_for_installed = query->scan.id[0] == '\0' &&
                                   bytes_equal_string(api_query(call, "installed"), "true");
    if (match.size > 0 && !bytes_equal_string(match, "exact") &&
        !bytes_equal_string(match, "part")) {
        return fail(call->why, ERROR_INVALID, "match must be exact or part");
    }
    query->scan.is_part = bytes_equal_string(match, "part");
    if (repository.size > 0) {
        query->repository = exchange_repository(call->exchange, repository);
    }
    query->n = page.n;
    return OK;
}

enum error findings_get(struct api_call *call)
{
    struct findings_search *search = call->state;
    enum error error = search->reader == NULL ? read_query(call, &search->query) : OK;

    if (error == OK && findings_step(call)) {
        call->answer = json_pack("{s:o, s:o, s:o}", "findings", search->list, "last",
                                 json_of_digest(&search->query.after), "coverage",
                                 findings_coverage_json(search));
        search->list = NULL;
    }
    return error;
}
