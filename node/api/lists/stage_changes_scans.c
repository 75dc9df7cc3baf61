#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "node/api/lists/scan_reader.h"
#include "node/api/lists/stage_state_cache.h"
#include "promotion/record/image_walk.h"
#include "promotion/record/scan_exceptions.h"
#include "promotion/record/scan_search.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"
#include "promotion/scans/image_scan.h"
#include "store/catalog/table.h"

#include <stdlib.h>
#include <string.h>

/* The vulnerabilities that an image adds and fixes when it replaces another. A finding is added
 * unless the old image has it in some version of the same package, and at least as severe. A
 * vulnerability is fixed if no package has it anymore. Each one is counted and listed once, by
 * scan_finding_name() and with its worst finding. */

constexpr unsigned LISTED_MAX = 1000; /* For the added vulnerabilities, and for the fixed ones. */
#define NOT_CONFIRMED "the new image was not scanned by the same scanner with a database as recent"

struct tally {
    uint32_t added[SEVERITIES], fixed[SEVERITIES];
    uint32_t excepted; /* Added vulnerabilities, of which exceptions cover every added finding. */
    bool is_fixed_known;
};

/* --- one image -------------------------------------------------------------------------------- */

struct image_scan change_scan(const struct change_pair *pair, const struct change_side *side)
{
    return (struct image_scan){.txn = pair->txn,
                               .pipeline = pair->pipeline,
                               .repository = side->repository,
                               .now_ms = pair->now_ms};
}

/* Fails unless the image has complete scans. Appends its reports to the list all, unless that is
 * NULL. ERROR_NOT_FOUND: it has no scan at all. */
static enum error check_scanned(const struct change_pair *pair, const struct change_side *side,
                                json_t *all, struct reason *why)
{
    struct image_scan scan = change_scan(pair, side);
    json_t *document, *reports;
    enum error error = OK;

    if (!side->is_known) {
        return fail(why, ERROR_DENIED,
                    "the image in " BYTES_FMT " is unknown, or you may not pull it",
                    BYTES_ARG(side->repository));
    }
    if (side->digest.algorithm == 0) {
        return side == &pair->before ? OK
                                     : fail(why, ERROR_INVALID, BYTES_FMT " has no image",
                                            BYTES_ARG(side->repository));
    }
    document = image_scan_json(&scan, &side->digest);
    reports = json_object_get(document, "reports");
    if (json_member_int(document, "unverified", 0) > 0) {
        error = fail(why, ERROR_UNAVAILABLE,
                     "the image in " BYTES_FMT " has attachments that are not verified yet",
                     BYTES_ARG(side->repository));
    } else if (json_array_size(reports) == 0) {
        error = fail(why, ERROR_NOT_FOUND, "the image in " BYTES_FMT " is not scanned",
                     BYTES_ARG(side->repository));
    } else if (bytes_equal_string(json_member_bytes(document, "outcome"), "incomplete")) {
        error = fail(why, ERROR_UNAVAILABLE, "the image in " BYTES_FMT " is not scanned completely",
                     BYTES_ARG(side->repository));
    }
    json_array_extend(all, reports);
    json_decref(document);
    return error;
}

/* A report, which several platforms may share. */
struct part {
    struct scan_stored stored;
    json_t *platforms;
    const struct scan_report *report; /* Set by open_image(), and borrowed from the source. */
};

struct image {
    struct part *parts;
    size_t n, room;
    json_t *inputs; /* All that a tally takes from the image. */
    bool is_whole;  /* The parts have all of its reports. */
};

static void add_platform(json_t *platforms, struct bytes platform)
{
    if (platform.size > 0 && !json_list_has(platforms, platform)) {
        json_array_append_new(platforms, json_of_text(platform));
    }
}

static void add_part(void *data, const struct image_report *report)
{
    struct image *image = data;
    size_t i = 0;

    if (!report->has_findings) {
        return;
    }
    while (i < image->n && !digest_equal(&image->parts[i].stored.digest, &report->stored.digest)) {
        i++;
    }
    if (i == image->n) {
        image->parts = array_grow(image->parts, image->n, &image->room, sizeof *image->parts);
        image->parts[image->n++] = (struct part){report->stored, json_array()};
    }
    add_platform(image->parts[i].platforms, bytes_of_string(report->manifest->platform));
    json_array_append_new(image->inputs, stage_cache_report(report));
}

static void find_image(const struct change_pair *pair, const struct change_side *side,
                       struct image *out)
{
    struct image_scan scan = change_scan(pair, side);

    *out = (struct image){.inputs = json_array(), .is_whole = true};
    if (side->digest.algorithm != 0) {
        json_array_append_new(out->inputs, json_of_digest(&side->digest));
        out->is_whole = image_scan_visit(&scan, &side->digest, add_part, out);
    }
}

/* Returns false unless all findings are there. It still asks for each report, so that the reader
 * loads them together. */
static bool open_image(struct image *image, struct scan_source *source)
{
    bool has_all = image->is_whole;

    for (struct part *part = image->parts; part != image->parts + image->n; part++) {
        part->report = source->report(source, &part->stored);
        has_all = has_all && part->report != NULL && !part->report->is_partial;
    }
    return has_all;
}

static void image_release(struct image *image)
{
    for (size_t i = 0; i < image->n; i++) {
        json_decref(image->parts[i].platforms);
    }
    free(image->parts);
    json_decref(image->inputs);
}

/* --- two images ------------------------------------------------------------------------------- */

/* The added or the fixed vulnerabilities. */
struct group {
    json_t *names; /* In capitals. An added one is true while all its findings have exceptions. */
    json_t *list;  /* The rows; NULL unless the pair has details. */
    json_t *rows;  /* The same as a set of findings. */
};

struct comparison {
    const struct change_pair *pair;
    struct image old, new;
    json_t *exceptions; /* The target's; may be NULL. */
    struct digest key;  /* The tally's key in the cache. */
    struct tally tally;
    struct group added, fixed;
    json_t *known;     /* The old findings that are at least as severe as the current one. */
    json_t *remaining; /* All IDs of the new image, in capitals. */
    const char *gone;  /* The worst of the fixed vulnerabilities; NULL: there is none. */
};

static struct group group_open(bool has_list)
{
    return (struct group){json_object(), has_list ? json_array() : NULL, json_object()};
}

static void group_release(struct group *group)
{
    json_decref(group->names);
    json_decref(group->list);
    json_decref(group->rows);
}

static void comparison_open(const struct change_pair *pair, struct comparison *out)
{
    *out = (struct comparison){
        .pair = pair,
        .exceptions = scan_exceptions_for(pair->txn, pair->before.repository, pair->now_ms),
        .added = group_open(pair->has_details),
        .fixed = group_open(pair->has_details),
        .known = json_object(),
        .remaining = json_object()};
    find_image(pair, &pair->before, &out->old);
    find_image(pair, &pair->after, &out->new);
    stage_cache_key(
        json_pack("[s, O, O, O?]", "tally", out->old.inputs, out->new.inputs, out->exceptions),
        &out->key);
}

static void comparison_close(struct comparison *comparison)
{
    image_release(&comparison->old);
    image_release(&comparison->new);
    json_decref(comparison->exceptions);
    group_release(&comparison->added);
    group_release(&comparison->fixed);
    json_decref(comparison->known);
    json_decref(comparison->remaining);
}

/* The caller frees the result. */
static char *in_capitals(const char *id)
{
    char *copy = memory_string(id);

    letters_to_capitals(copy);
    return copy;
}

static void list_finding(const struct comparison *comparison, const struct group *group,
                         const struct scan_finding *finding)
{
    json_t *row;

    if (group->list == NULL || json_array_size(group->list) == LISTED_MAX) {
        return;
    }
    row = scan_finding_json(finding);
    json_object_set_new(row, "platforms", json_array());
    scan_exceptions_mark(comparison->pair->txn, comparison->exceptions, finding, row);
    json_array_append(group->list, row);
    scan_set_put(group->rows, finding, SAME_VERSION, row);
}

static void note_old(struct comparison *comparison, const struct scan_finding *finding)
{
    scan_set_put(comparison->known, finding, SAME_PACKAGE, json_true());
}

static void note_new(struct comparison *comparison, const struct scan_finding *finding)
{
    json_t *exceptions, *before;
    char *name;

    SCAN_TEXT_FOR_EACH (id, finding->ids) {
        name = in_capitals(id);
        json_object_set_new_nocheck(comparison->remaining, name, json_true());
        free(name);
    }
    if (scan_set_find(comparison->known, finding, SAME_PACKAGE) != NULL) {
        return;
    }
    name = in_capitals(scan_finding_name(finding));
    before = json_object_get(comparison->added.names, name);
    if (before == NULL) {
        comparison->tally.added[finding->severity]++;
        list_finding(comparison, &comparison->added, finding);
    }
    exceptions = scan_exceptions_match(comparison->exceptions, finding);
    json_object_set_new_nocheck(comparison->added.names, name,
                                json_boolean(exceptions != NULL && !json_is_false(before)));
    json_decref(exceptions);
    free(name);
}

static void note_if_fixed(struct comparison *comparison, const struct scan_finding *finding)
{
    char *name = in_capitals(scan_finding_name(finding));

    if (json_object_get(comparison->remaining, name) == NULL &&
        json_object_get(comparison->fixed.names, name) == NULL) {
        json_object_set_new_nocheck(comparison->fixed.names, name, json_true());
        comparison->tally.fixed[finding->severity]++;
        comparison->gone = comparison->gone != NULL ? comparison->gone : scan_finding_name(finding);
        list_finding(comparison, &comparison->fixed, finding);
    }
    free(name);
}

static void note_each(struct comparison *comparison, const struct image *image, size_t severity,
                      void (*note)(struct comparison *, const struct scan_finding *))
{
    for (size_t i = 0; i < image->n; i++) {
        const struct scan_report *report = image->parts[i].report;

        for (size_t k = 0; k < report->n_findings; k++) {
            if (report->findings[k].severity == severity) {
                note(comparison, &report->findings[k]);
            }
        }
    }
}

/* Name the platforms of the image that have the listed findings. */
static void add_platforms(const struct group *group, const struct image *image)
{
    for (size_t i = 0; i < image->n && json_array_size(group->list) > 0; i++) {
        const struct part *part = &image->parts[i];

        for (size_t k = 0; k < part->report->n_findings; k++) {
            json_t *row = scan_set_find(group->rows, &part->report->findings[k], SAME_VERSION);

            for (size_t n = 0; row != NULL && n < json_array_size(part->platforms); n++) {
                add_platform(json_object_get(row, "platforms"),
                             json_bytes(json_array_get(part->platforms, n)));
            }
        }
    }
}

/* Returns false, and counts nothing, if the findings could not be read in full. */
static bool compare_images(struct comparison *comparison)
{
    bool has_old = open_image(&comparison->old, comparison->pair->source);
    const char *name;
    json_t *is_excepted;

    if (!open_image(&comparison->new, comparison->pair->source) || !has_old) {
        return false;
    }
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        note_each(comparison, &comparison->old, severity, note_old);
        note_each(comparison, &comparison->new, severity, note_new);
    }
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        note_each(comparison, &comparison->old, severity, note_if_fixed);
    }
    json_object_foreach(comparison->added.names, name, is_excepted)
    {
        comparison->tally.excepted += json_is_true(is_excepted);
    }
    add_platforms(&comparison->added, &comparison->new);
    add_platforms(&comparison->fixed, &comparison->old);
    return true;
}

/* A vulnerability that the new image's reports lack is only fixed if everybody who scanned the old
 * image would have found it again. That is the same for all of them, so one is checked.
 * id is NULL if there is none. */
static bool is_confirmed(const struct change_pair *pair, const json_t *old_reports, const char *id)
{
    struct image_scan scan = change_scan(pair, &pair->after);
    const json_t *report;
    size_t i;

    scan.source = pair->source;
    json_array_foreach(id != NULL ? old_reports : NULL, i, report)
    {
        struct scan_witness witness = scan_witness_of(json_member_bytes(report, "signer"),
                                                      json_member_bytes(report, "scanner"), 0);

        if ((clock_parse(json_member_bytes(report, "database_time"), &witness.known_ms) != OK &&
             clock_parse(json_member_bytes(report, "time"), &witness.known_ms) != OK) ||
            !image_scan_lacks(&scan, &pair->after.digest, id, &witness)) {
            return false;
        }
    }
    return true;
}

/* --- the tally -------------------------------------------------------------------------------- */

/* The cache has no lists, so it cannot serve a pair with details. */
static bool take_cached(struct comparison *comparison)
{
    struct buffer value;
    bool is_found;

    buffer_init(&value, sizeof comparison->tally);
    is_found = !comparison->pair->has_details && comparison->old.is_whole &&
               comparison->new.is_whole && stage_cache_find(&comparison->key, &value) &&
               value.size == sizeof comparison->tally;
    if (is_found) {
        memcpy(&comparison->tally, value.data, value.size);
    }
    buffer_release(&value);
    return is_found;
}

static enum error find_tally(struct comparison *comparison, const struct scan_reader *reader,
                             struct reason *why)
{
    const struct change_pair *pair = comparison->pair;
    json_t *old_reports = json_array();
    enum error error = check_scanned(pair, &pair->after, NULL, why);

    error = error != OK ? error : check_scanned(pair, &pair->before, old_reports, why);
    if (error == OK && !take_cached(comparison)) {
        if (compare_images(comparison)) {
            comparison->tally.is_fixed_known = is_confirmed(pair, old_reports, comparison->gone);
        } else {
            error = fail(why, ERROR_UNAVAILABLE, "the findings could not be read in full");
        }
        /* A blob that could not be read also leaves the fixes unconfirmed, but only for now. */
        if (error == OK && scan_reader_has_all(reader)) {
            stage_cache_add(&comparison->key,
                            bytes_of(&comparison->tally, sizeof comparison->tally));
        }
    }
    json_decref(old_reports);
    return error;
}

void change_expect(const struct change_pair *pair, struct scan_reader *reader)
{
    const struct change_side *sides[] = {&pair->before, &pair->after};
    struct comparison comparison;
    bool is_cached;

    if (!pair->before.is_known || !pair->after.is_known || pair->after.digest.algorithm == 0) {
        return;
    }
    comparison_open(pair, &comparison);
    is_cached = take_cached(&comparison);
    comparison_close(&comparison);
    for (size_t i = 0; i < 2 && !is_cached; i++) {
        struct image_scan scan = change_scan(pair, sides[i]);

        if (sides[i]->digest.algorithm != 0) {
            scan_reader_expect(reader, &scan, &sides[i]->digest, 0);
        }
    }
}

/* --- the row ---------------------------------------------------------------------------------- */

static json_t *group_json(const uint32_t counts[SEVERITIES], json_t *list)
{
    json_t *by_severity = json_object();
    json_int_t total = 0;

    for (size_t i = 0; i < SEVERITIES; i++) {
        json_object_set_new(by_severity, severity_names[i], json_integer(counts[i]));
        total += counts[i];
    }
    return json_pack("{s:I, s:o, s:O*}", "total", total, "counts", by_severity, "list", list);
}

static json_t *unknown_json(const char *reason)
{
    return json_pack("{s:n, s:n, s:s?}", "added", "fixed", "unknown", reason);
}

static json_t *added_json(const struct comparison *comparison)
{
    json_t *added = group_json(comparison->tally.added, comparison->added.list);

    json_object_set_new(added, "excepted", json_integer(comparison->tally.excepted));
    return added;
}

/* If the images cannot be compared, add the known findings of the new one to the result as "found".
 * An incomplete scan without findings tells nothing. */
static void add_found(const struct change_pair *pair, const struct scan_reader *reader,
                      json_t *result)
{
    struct change_pair alone = *pair;
    struct comparison comparison;

    /* The findings name the exceptions of the target. */
    if (!pair->before.is_known || !pair->after.is_known || pair->after.digest.algorithm == 0 ||
        scan_reader_lacks(reader)) {
        return;
    }
    alone.before.digest = (struct digest){};
    comparison_open(&alone, &comparison);
    if (find_tally(&comparison, reader, NULL) == OK ||
        (compare_images(&comparison) && json_object_size(comparison.added.names) > 0)) {
        json_object_set_new(result, "found", added_json(&comparison));
    }
    comparison_close(&comparison);
}

json_t *change_vulnerabilities(const struct change_pair *pair, const struct scan_reader *reader)
{
    struct comparison comparison;
    const struct tally *tally = &comparison.tally;
    struct reason why = {""};
    enum error error;
    json_t *result;

    if (!pair->has_details && pair->after.digest.algorithm != 0 &&
        digest_equal(&pair->before.digest, &pair->after.digest)) {
        return unknown_json(NULL);
    }
    comparison_open(pair, &comparison);
    error = find_tally(&comparison, reader, &why);
    if (error == OK) {
        result = json_pack("{s:o, s:o?, s:s?}", "added", added_json(&comparison), "fixed",
                           tally->is_fixed_known ? group_json(tally->fixed, comparison.fixed.list)
                                                 : NULL,
                           "unknown", tally->is_fixed_known ? NULL : NOT_CONFIRMED);
    } else {
        bool has_content = !change_has_no_content(pair);

        result = unknown_json(has_content ? why.text : NULL);
        json_object_set_new(result, "is_unscanned",
                            json_boolean(has_content && error == ERROR_NOT_FOUND));
        add_found(pair, reader, result);
        json_object_set_new(result, "has_scanners",
                            json_boolean(table_count(pair->txn, TABLE_SCANNERS) > 0));
    }
    comparison_close(&comparison);
    return result;
}
