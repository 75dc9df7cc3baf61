#include "promotion/scans/scan_news.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/migrations/former_news.h"
#include "promotion/scans/scan_changes.h"
#include "promotion/scans/scan_marks.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/table.h"

#include <stdio.h>

/* A change in an image that has a tag in a stage writes "vulnerability.found" into the audit trail:
 * once for each repository, however many of its images have it, because teams filter by repository
 * and have their rights there. A new database can change hundreds of findings in thousands of
 * repositories, so a record can stand for more vulnerabilities ("more") and more repositories
 * ("other_places") than its first. */

constexpr unsigned RECORDS_MAX = 10; /* For one result and repository. */
constexpr unsigned SEPARATE_MAX =
    50; /* Repositories of one image that get records and marks of their own. */
constexpr unsigned GROUP_MAX = 500; /* The others share records, this many each. */

/* --- where the image is ----------------------------------------------------------------------- */

struct index_search {
    struct scan_news *news;
    bool is_found;
};

static void visit_manifest(void *data, const struct image_manifest *manifest)
{
    struct index_search *search = data;

    search->is_found |= digest_equal(manifest->digest, &search->news->digest);
    search->news->looks++;
}

struct bytes scan_news_tag(struct scan_news *news, struct bytes repository)
{
    struct catalog_txn *txn = news->context->txn;
    struct index_search search = {news, false};
    struct tag_record record;
    struct bytes tag;

    TAG_OF_FOR_EACH (tag, txn, repository, &news->digest) {
        return tag;
    }
    if (!catalog_is_referred(txn, repository, &news->digest)) {
        return BYTES_NONE;
    }
    TAG_RECORD_FOR_EACH (tag, record, txn, repository) {
        /* A remote's index may lack other platforms. */
        (void)image_walk(txn, repository, &record.digest, visit_manifest, &search);
        if (search.is_found) {
            return tag;
        }
        if (news->looks >= SCAN_LOOKS_MAX) {
            break;
        }
    }
    return BYTES_NONE;
}

json_t *scan_news_place(const struct write_rule *rule, struct bytes repository, struct bytes tag)
{
    return json_pack("{s:o, s:o, s:o, s:o}", "pipeline", json_of_text(rule->pipeline), "stage",
                     json_of_text(rule->stage), "repository", json_of_text(repository), "tag",
                     json_of_text_or_null(tag));
}

/* The repositories of stages in which the image has a tag; the caller's. If the search for an index
 * had to give up, the repository is told as well, without a tag. */
static json_t *find_places(struct scan_news *news)
{
    struct catalog_txn *txn = news->context->txn;
    json_t *places = json_array();
    struct bytes repository;

    CONTENT_USER_FOR_EACH (repository, txn, &news->digest) {
        struct write_rule rule;
        struct bytes tag;

        catalog_write_rule(txn, repository, &rule);
        if (rule.pipeline.size == 0) {
            continue;
        }
        tag = scan_news_tag(news, repository);
        if (tag.size > 0 || (news->looks >= SCAN_LOOKS_MAX &&
                             catalog_is_referred(txn, repository, &news->digest))) {
            json_array_append_new(places, scan_news_place(&rule, repository, tag));
        }
    }
    return places;
}

/* --- records ---------------------------------------------------------------------------------- */

/* SEVERITIES: the change has none that is known. */
static size_t severity_index(const json_t *change)
{
    size_t i = 0;

    while (i < SEVERITIES &&
           !bytes_equal_string(json_member_bytes(change, "severity"), severity_names[i])) {
        i++;
    }
    return i;
}

static bool is_named(const json_t *change)
{
    return json_member_bytes(change, "vulnerability").size > 0;
}

/* {severity: {"count", "ids"}} for the changes from an index on; the caller's. */
static json_t *sum_up(const json_t *changes, size_t from)
{
    json_t *more = json_object();

    for (size_t i = from; i < json_array_size(changes); i++) {
        const json_t *change = json_array_get(changes, i);
        const char *severity = severity_names[severity_index(change)];
        json_t *sum = json_object_get(more, severity);

        if (sum == NULL) {
            sum = json_pack("{s:i, s:[]}", "count", 0, "ids");
            json_object_set_new(more, severity, sum);
        }
        json_integer_set(json_object_get(sum, "count"),
                         json_member_int(sum, "count", 0) + json_member_int(change, "count", 1));
        if (is_named(change)) {
            json_array_append(json_object_get(sum, "ids"),
                              json_object_get(change, "vulnerability"));
        }
    }
    return more;
}

/* Append a string as one of struct scan_texts. Other values are skipped. */
static void append_text(struct buffer *texts, const json_t *value)
{
    if (json_string_length(value) > 0) {
        buffer_append(texts, bytes_of(json_string_value(value), json_string_length(value) + 1));
    }
}

static void mark_exception(struct catalog_txn *txn, const json_t *set, json_t *change)
{
    const char *name = json_member_string(change, "package"), *first;
    const char *version = json_member_string(change, "version");
    const char *purl = json_member_string(change, "purl");
    const json_t *aliases = json_object_get(change, "aliases");
    struct scan_package package = {.name = name != NULL ? name : "",
                                   .version = version != NULL ? version : "",
                                   .purls = {purl, purl != NULL ? purl + strlen(purl) + 1 : NULL}};
    struct buffer ids;

    buffer_init(&ids, SCAN_CHANGES_MAX);
    append_text(&ids, json_object_get(change, "vulnerability"));
    for (size_t i = 0; i < json_array_size(aliases); i++) {
        append_text(&ids, json_array_get(aliases, i));
    }
    first = (const char *)ids.data;
    if (ids.size > 0) {
        scan_exceptions_mark(
            txn, set, &(struct scan_finding){.ids = {first, first + ids.size}, .package = &package},
            change);
    }
    buffer_release(&ids);
}

/* Takes ownership of more, which may be NULL. */
static void write_record(const struct scan_news *news, json_t *place, json_t *change, json_t *more)
{
    json_t *details = json_copy(change);

    json_object_update(details, place);
    json_object_del(details, "pipeline");
    json_object_set_new(details, "digest", json_of_digest(&news->digest));
    json_object_set_new(details, "scanner", json_of_text(news->scanner));
    if (json_object_size(more) > 0) {
        json_object_set(details, "more", more);
    }
    json_decref(more);
    /* An exception for one repository must not mark an event about several. */
    if (json_object_get(place, "other_places") == NULL) {
        json_t *exceptions = scan_exceptions_for(
            news->context->txn, json_member_bytes(place, "repository"), news->context->now_ms);

        if (catalog_level(news->context->txn) >= LEVEL_12) {
            mark_exception(news->context->txn, exceptions, details);
        } else {
            former_news_mark(news->context->txn, exceptions, details);
        }
        json_decref(exceptions);
    }
    audit_append(news->context, "vulnerability.found", json_member_bytes(place, "pipeline"),
                 BYTES_NONE, details);
}

/* The changes that the repository has yet to hear of, which are marked now; the caller's. The first
 * of them has a name. *n_named: the number of those that have. */
static json_t *take_fresh(const struct scan_news *news, struct bytes repository,
                          const json_t *changes, size_t *n_named)
{
    json_t *fresh = json_array(), *change;
    struct scan_marks marks;
    size_t i;

    *n_named = 0;
    scan_marks_open(news->context, repository, &marks);
    json_array_foreach(changes, i, change)
    {
        struct bytes name = json_member_bytes(change, "vulnerability");
        char count[32];

        /* Vulnerabilities that are only counted have no name, so their number serves as one. */
        snprintf(count, sizeof count, "%zu %lld", severity_index(change),
                 (long long)json_member_int(change, "count", 0));
        if (scan_marks_add(&marks, name.size > 0 ? name : bytes_of_string(count),
                           severity_index(change),
                           json_is_true(json_object_get(change, "is_fixable"))) ||
            (name.size == 0 && *n_named > 0)) {
            json_array_append(fresh, change);
            *n_named += name.size > 0;
        }
    }
    scan_marks_close(news->context, &marks, json_array_size(fresh) > 0);
    if (*n_named == 0 && json_array_size(fresh) > 0) {
        json_array_insert(fresh, 0, json_array_get(changes, 0));
        *n_named = 1;
    }
    return fresh;
}

/* The worst changes get a record each, and the last record sums up the rest. */
static void tell_repository(const struct scan_news *news, json_t *place, const json_t *changes)
{
    size_t n;
    json_t *fresh = take_fresh(news, json_member_bytes(place, "repository"), changes, &n);

    if (n > 0) {
        n = scan_marks_take_singles(news->context, (n < RECORDS_MAX ? n : RECORDS_MAX) - 1);
        for (size_t i = 0; i <= n; i++) {
            write_record(news, place, json_array_get(fresh, i),
                         i == n ? sum_up(fresh, n + 1) : NULL);
        }
    }
    json_decref(fresh);
}

/* One record for GROUP_MAX places from an index on. */
static void tell_group(const struct scan_news *news, const json_t *places, size_t from,
                       const json_t *changes)
{
    json_t *first = json_array_get(places, from), *others = json_array();

    for (size_t i = from + 1; i < from + GROUP_MAX && i < json_array_size(places); i++) {
        json_array_append(others, json_array_get(places, i));
    }
    json_object_set_new(first, "other_places", others);
    write_record(news, first, json_array_get(changes, 0), sum_up(changes, 1));
}

/* Is it a list as scan_changes() makes them, and not empty? */
static bool has_news(const json_t *changes)
{
    const json_t *change;
    size_t i;

    json_array_foreach(changes, i, change)
    {
        int64_t count = json_member_int(change, "count", 1);

        if (severity_index(change) == SEVERITIES || count < 1 || count > INT32_MAX) {
            return false;
        }
    }
    return is_named(json_array_get(changes, 0)) &&
           json_array_size(changes) <= SCAN_CHANGES_NAMED_MAX + SEVERITIES;
}

void scan_news_announce(const struct command_context *context, const struct digest *digest,
                        struct bytes scanner, const json_t *changes)
{
    struct scan_news news = {.context = context, .digest = *digest, .scanner = scanner};
    /* The places are collected first: what is borrowed from the transaction ends with a write. */
    json_t *places = has_news(changes) ? find_places(&news) : NULL;

    for (size_t i = 0; i < json_array_size(places) && i < SEPARATE_MAX; i++) {
        tell_repository(&news, json_array_get(places, i), changes);
    }
    for (size_t i = SEPARATE_MAX; i < json_array_size(places); i += GROUP_MAX) {
        tell_group(&news, places, i, changes);
    }
    json_decref(places);
}
