#include "node/api/lists/findings.h"

#include "base/background.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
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
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_match.h"
#include "promotion/scans/finding_list.h"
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
/* The bytes of the rows of one image, in all its repositories together. They are listed in one step
 * and on one page, which begins no further image after PAGE_SIZE_MAX bytes. */
constexpr size_t IMAGE_SIZE_MAX = 7 * 1024 * 1024;
constexpr size_t PAGE_SIZE_MAX = 768 * 1024;

/* The repositories in which the current image is wanted. */
struct repositories {
    struct bytes names[REPOSITORIES_MAX];
    size_t n;
};

/* A report about the current image in which the query has selected something. */
struct origin {
    const struct scan_report *selected;
    struct scan_witness witness;
};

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
    bool has_result;                              /* A worker has scanned it. */
    bool is_unverified, is_too_large, is_refused; /* It has such a report. */
    size_t size;                                  /* The bytes of its rows in all repositories. */
    size_t share;                                 /* The most of those for one repository. */
    size_t fix_search_cost;
    /* The same in the current repository. */
    bool has_report;
    struct finding_list matches;
    struct origin *origins; /* By their numbers in the matches. */
    size_t n_origins, origins_room;
    json_t *rows; /* The matches, and then the packages without a finding. */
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

static size_t size_of(const json_t *row)
{
    return json_dumpb(row, NULL, 0, JSON_COMPACT);
}

/* What a row says about its repository, beyond the place. */
static void add_remedies(struct listing *listing, size_t row, struct fix_search *fixes,
                         const json_t *exceptions, json_t *out)
{
    json_t *release = json_null();

    if (row < listing->matches.n) {
        const struct origin *origin =
            &listing->origins[finding_list_origin(&listing->matches, row)];

        finding_list_mark(&listing->matches, row, listing->txn, exceptions, out);
        if (listing->fix_search_cost + fix_search_cost(fixes) <= FIX_SEARCH_COST_MAX) {
            release =
                fix_search_json(fixes, json_member_string(out, "vulnerability"), &origin->witness);
        }
    }
    json_object_set_new(out, "mended_by", release);
}

static void note_coverage(struct listing *listing, enum coverage coverage)
{
    listing->coverage = coverage > listing->coverage ? coverage : listing->coverage;
}

/* The repository gets rows until they fill its share. The most severe come first. */
static void add_findings(struct listing *listing, struct bytes repository, json_t *list)
{
    struct fix_search_image image = {.in = {listing->txn, &listing->access, repository},
                                     .source = scan_reader_source(listing->search->reader),
                                     .now_ms = listing->now_ms};
    struct fix_search *fixes;
    json_t *exceptions = scan_exceptions_for(listing->txn, repository, listing->now_ms);
    json_t *place, *row;
    size_t size = 0, i;

    image.stage = repository_stage(listing->txn, repository, &listing->pipeline);
    image.pipeline = listing->pipeline;
    place = place_of(listing, repository, image.stage, &image.digest);
    fixes = fix_search_open(&image);
    json_array_foreach(listing->rows, i, row)
    {
        json_t *finding;

        if (size >= listing->share) {
            note_coverage(listing, COVERAGE_INCOMPLETE);
            break;
        }
        finding = json_copy(row);
        json_object_update(finding, place);
        add_remedies(listing, i, fixes, exceptions, finding);
        size += size_of(finding);
        json_array_append_new(list, finding);
    }
    listing->size += size;
    listing->fix_search_cost += fix_search_cost(fixes);
    fix_search_close(fixes);
    json_decref(place);
    json_decref(exceptions);
}

/* --- rows ------------------------------------------------------------------------------------- */

/* Takes the row. Returns false if the repository has no room for another. */
static bool add_row(struct listing *listing, json_t *row, const struct origin *origin, size_t *size)
{
    json_object_set_new(row, "found_by", json_of_text(origin->witness.signer));
    *size += size_of(row);
    json_array_append_new(listing->rows, row);
    if (*size > listing->share) {
        note_coverage(listing, COVERAGE_INCOMPLETE);
    }
    return *size <= listing->share;
}

/* The packages to which no finding of any report points. */
static void add_sound_rows(struct listing *listing, size_t size)
{
    const struct origin *end = listing->origins + listing->n_origins;
    json_t *seen = json_object();
    bool has_room = true;

    for (const struct origin *origin = listing->origins; origin < end; origin++) {
        for (size_t i = 0; i < origin->selected->n_findings; i++) {
            scan_set_put_package(seen, origin->selected->findings[i].package, SAME_VERSION,
                                 json_true());
        }
    }
    for (const struct origin *origin = listing->origins; origin < end; origin++) {
        for (size_t i = 0; i < origin->selected->n_packages && has_room; i++) {
            const struct scan_package *package = &origin->selected->packages[i];

            if (scan_set_find_package(seen, package, SAME_VERSION) == NULL) {
                scan_set_put_package(seen, package, SAME_VERSION, json_true());
                has_room = add_row(listing, scan_package_json(package), origin, &size);
            }
        }
    }
    json_decref(seen);
}

static void make_rows(struct listing *listing)
{
    struct finding_list *matches = &listing->matches;
    size_t size = 0;

    finding_list_sort(matches);
    for (size_t i = 0; i < matches->n; i++) {
        if (!add_row(listing, finding_list_json(matches, i),
                     &listing->origins[finding_list_origin(matches, i)], &size)) {
            return;
        }
    }
    if (listing->query->is_for_installed) {
        add_sound_rows(listing, size);
    }
}

/* --- reports ---------------------------------------------------------------------------------- */

/* text: the summary of a report. */
static enum coverage coverage_of(const struct scan_query *query, struct bytes text,
                                 bool is_of_registry)
{
    return scan_text_has_gap(text, is_of_registry) || !scan_text_has_findings(text) ||
                   (query->is_for_installed && !scan_text_lists_packages(text))
               ? COVERAGE_INCOMPLETE
               : COVERAGE_COMPLETE;
}

static struct scan_witness witness_of(struct bytes signer, struct bytes details,
                                      const struct kept_result *result)
{
    json_t *summary = json_loadb((const char *)details.data, details.size, 0, NULL);
    struct scan_witness witness = scan_witness_of_report(signer, summary, result);

    json_decref(summary);
    return witness;
}

/* result NULL: the report is attached. */
static void read_report(struct listing *listing, struct bytes signer, struct bytes details,
                        const struct kept_result *result)
{
    const struct scan_report *selected;
    struct scan_stored stored;

    listing->has_report = true;
    if (!scan_stored_of(details, result, &stored)) {
        listing->is_too_large = true;
        return;
    }
    selected = scan_reader_select(listing->search->reader, &stored, listing->query);
    if (selected == NULL) {
        note_coverage(listing, COVERAGE_UNREADABLE);
        return;
    }
    listing->is_too_large = listing->is_too_large || selected->is_partial;
    if (selected->n_packages > 0 &&
        finding_list_add(&listing->matches, selected, "") == listing->n_origins) {
        listing->origins = array_grow(listing->origins, listing->n_origins, &listing->origins_room,
                                      sizeof *listing->origins);
        listing->origins[listing->n_origins++] =
            (struct origin){selected, witness_of(signer, details, result)};
    }
}

static bool is_searched(struct catalog_txn *txn, const struct result_scope *scope, const void *data)
{
    const struct listing *listing = data;
    struct bytes only = listing->search->query.repository;

    return (only.size == 0 || result_counts_in(txn, scope, only)) &&
           result_is_visible(listing->exchange, txn, scope, &listing->subject);
}

/* Search the reports of a record, whether they count or not. They add nothing to the coverage. */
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
        if (fact.signer.size > 0 && scan_text_is_report(fact.details) &&
            evidence_fact_holds(&fact, &place->subject, trust, listing->now_ms)) {
            read_report(listing, fact.signer, fact.details, NULL);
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
            listing->has_result = true;
            note_coverage(listing, coverage_of(listing->query, row.result.details, true));
            note_coverage(listing,
                          is_outdated(listing->txn, &row) ? COVERAGE_OUTDATED : COVERAGE_NONE);
            read_report(listing, row.scanner, row.result.details, &row.result);
        }
    }
}

/* The report is about the current image or its index. The index's findings are listed only when the
 * index itself is the current image. */
static void visit_report(void *data, const struct image_report *report)
{
    struct listing *listing = data;

    note_coverage(listing, coverage_of(listing->query, report->details, false));
    if (digest_equal(report->manifest->digest, &listing->subject)) {
        read_report(listing, report->signer, report->details, NULL);
    }
}

/* Read the reports about the digest that count in the repository, as for `caisson scan show`.
 * Returns false if that is not settled: it has no keys, or not all attachments are verified. */
static bool read_attached(struct listing *listing, struct bytes repository,
                          const struct digest *digest)
{
    const struct stage *stage = repository_stage(listing->txn, repository, &listing->pipeline);
    const struct image_scan scan = {.txn = listing->txn,
                                    .pipeline = listing->pipeline,
                                    .repository = repository,
                                    .now_ms = listing->now_ms};
    struct scan_doubts doubts;

    if (stage == NULL || listing->pipeline->trust == NULL) {
        return false;
    }
    doubts = image_scan_visit_attached(&scan, digest, visit_report, listing);
    listing->is_unverified = listing->is_unverified || doubts.is_unverified;
    listing->is_refused = listing->is_refused || doubts.is_refused;
    note_coverage(listing, doubts.is_too_much ? COVERAGE_INCOMPLETE : COVERAGE_NONE);
    return !doubts.is_unverified && !doubts.is_too_much;
}

/* A report about an index covers its platforms. Only pipelines verify reports. If the budget is
 * used up, the image counts as not scanned. */
static void read_indexes(struct listing *listing, const struct repositories *repositories)
{
    struct bytes repository = repositories->names[0];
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
        for (size_t i = 0; i < repositories->n; i++) {
            (void)read_attached(listing, repositories->names[i], &index);
        }
        if (listing->coverage != COVERAGE_NONE) {
            break;
        }
    }
    listing->search->parents_left = naming.left;
}

/* --- one image -------------------------------------------------------------------------------- */

/* *manifest is the current image, if there is a repository. */
static void find_repositories(const struct listing *listing, struct manifest_record *manifest,
                              struct repositories *out)
{
    struct manifest_record other;
    struct bytes repository;

    out->n = 0;
    CONTENT_USER_FOR_EACH (repository, listing->txn, &listing->subject) {
        if (is_wanted_in(listing, repository, out->n == 0 ? manifest : &other)) {
            out->names[out->n++] = repository;
        }
        if (out->n == REPOSITORIES_MAX) {
            break;
        }
    }
}

/* Add the rows of the current image in one repository. Returns false if no report is known there.
 */
static bool search_repository(struct listing *listing, struct bytes repository, json_t *found)
{
    listing->has_report = false;
    read_results(listing);
    /* A change of keys, or a copy outside of a pipeline, must not hide what was once reported. */
    if (!read_attached(listing, repository, &listing->subject)) {
        finding_visit(listing->txn, &listing->subject, listing->now_ms, visit_facts, listing);
    }
    if (listing->n_origins > 0 && !scan_reader_lacks(listing->search->reader)) {
        make_rows(listing);
        add_findings(listing, repository, found);
    }
    listing->n_origins = 0;
    finding_list_release(&listing->matches);
    json_array_clear(listing->rows);
    return listing->has_report;
}

/* The rows of the current image, as a new list. Every repository gets the same share of the room,
 * so that all of them are named. */
static json_t *list_image(struct listing *listing, const struct repositories *repositories)
{
    json_t *found = json_array();
    bool is_known_in_all = true;

    listing->coverage = COVERAGE_NONE;
    listing->has_result = false;
    listing->is_unverified = listing->is_too_large = listing->is_refused = false;
    listing->size = listing->fix_search_cost = 0;
    listing->share = IMAGE_SIZE_MAX / repositories->n;
    for (size_t i = 0; i < repositories->n; i++) {
        is_known_in_all &= search_repository(listing, repositories->names[i], found);
    }
    /* The list then lacks an affected copy, or rests on reports that do not count. */
    if (json_array_size(found) > 0 && (!is_known_in_all || listing->coverage == COVERAGE_NONE)) {
        note_coverage(listing, COVERAGE_INCOMPLETE);
    }
    return found;
}

static bool has_unread_report(const struct listing *listing)
{
    return listing->is_unverified || listing->is_too_large || listing->is_refused;
}

/* An index or a chart counts only if a report about it was not read. */
static void count_image(struct listing *listing, const struct repositories *repositories,
                        const struct manifest_record *manifest)
{
    struct findings_search *search = listing->search;
    bool is_image = listing->has_result || manifest_is_runnable(manifest);

    if (is_image && listing->coverage == COVERAGE_NONE) {
        read_indexes(listing, repositories);
    }
    if (!is_image && listing->coverage == COVERAGE_NONE) {
        search->images[COVERAGE_NONE] +=
            image_scan_absent(listing->txn, repositories->names[0], manifest, NULL);
    }
    note_coverage(listing, has_unread_report(listing) ? COVERAGE_INCOMPLETE : COVERAGE_NONE);
    search->images[listing->coverage] += is_image || has_unread_report(listing) ||
                                         listing->coverage == COVERAGE_UNREADABLE;
    search->n_unverified += listing->is_unverified;
    search->n_too_large += listing->is_too_large;
}

/* List and count the current image. False: blobs must be loaded first, and nothing was added. */
static bool search_image(struct listing *listing)
{
    struct findings_search *search = listing->search;
    struct repositories repositories;
    struct manifest_record manifest;
    json_t *found;

    find_repositories(listing, &manifest, &repositories);
    if (repositories.n == 0) {
        return true;
    }
    found = list_image(listing, &repositories);
    if (!scan_reader_lacks(search->reader)) {
        count_image(listing, &repositories, &manifest);
        json_array_extend(search->list, found);
        search->size += listing->size;
    }
    json_decref(found);
    return !scan_reader_lacks(search->reader);
}

/* Returns false if the step ends at this image. */
static bool search_next(struct listing *listing, const struct digest *digest)
{
    struct findings_search *search = listing->search;

    listing->subject = *digest;
    if (json_array_size(search->list) >= search->query.n || search->size >= PAGE_SIZE_MAX ||
        !search_image(listing)) {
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
    static const char *const keys[] = {"repository", "digest",  "vulnerability",
                                       "package",    "version", "purl"};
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
                              .rows = json_array()};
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
    json_decref(listing.rows);
    free(listing.origins);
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
    return json_pack("{s:I, s:I, s:I, s:I, s:I, s:I, s:I}", "complete",
                     (json_int_t)search->images[COVERAGE_COMPLETE], "outdated",
                     (json_int_t)search->images[COVERAGE_OUTDATED], "incomplete",
                     (json_int_t)search->images[COVERAGE_INCOMPLETE], "unreadable",
                     (json_int_t)search->images[COVERAGE_UNREADABLE], "not_scanned",
                     (json_int_t)search->images[COVERAGE_NONE], "unverified",
                     (json_int_t)search->n_unverified, "too_large",
                     (json_int_t)search->n_too_large);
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
