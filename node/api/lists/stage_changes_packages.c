#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/image_view.h"
#include "promotion/record/image_walk.h"
#include "promotion/reports/scan_gaps.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/scans/image_scan.h"

/* The packages that differ between two images, by the reports of one scanner that list all of them.
 * Only one platform is compared, and the others are named. Arrays of two have the old image first.
 */

/* --- the reports ------------------------------------------------------------------------------ */

/* Find the manifest of a platform, as the view of an image chooses it. *platform: NULL at first,
 * and then the one that was chosen, which the caller releases. False: the image lacks it. */
static bool find_platform(const struct change_pair *pair, const struct change_side *side,
                          json_t **platform, struct digest *out)
{
    struct bytes wanted = json_bytes(*platform);
    struct image_view view;
    const json_t *entry;
    bool is_found = false;
    size_t i;

    if (image_view_make(pair->txn, side->repository, &side->digest, wanted, &view, NULL) != OK) {
        return false;
    }
    json_array_foreach(json_object_get(view.document, "platforms"), i, entry)
    {
        is_found = is_found || (json_equal(json_object_get(entry, "platform"),
                                           json_object_get(view.document, "platform")) &&
                                digest_parse(json_member_bytes(entry, "digest"), out) == OK);
    }
    if (*platform == NULL) {
        *platform = json_incref(json_object_get(view.document, "platform"));
    }
    image_view_release(&view);
    return is_found;
}

struct listings {
    const struct digest *manifest;
    json_t *blobs; /* The digests of the reports that list all of its packages, by their authors. */
};

static void add_listing(void *data, const struct image_report *report)
{
    const struct listings *listings = data;
    const json_t *summary = report->summary;
    struct bytes tool = scan_tool_of(json_member_bytes(summary, "scanner"));
    json_t *author;

    if (!digest_equal(report->manifest->digest, listings->manifest) || !report->has_findings ||
        !json_is_true(json_object_get(summary, "listsPackages")) ||
        json_object_get(summary, "nothing") != NULL ||
        scan_gaps_of(summary, report->result != NULL) != 0) {
        return;
    }
    author = json_sprintf("%d " BYTES_FMT " " BYTES_FMT, report->result != NULL,
                          BYTES_ARG(report->signer), BYTES_ARG(tool));
    json_object_set_new(listings->blobs, json_string_value(author),
                        json_of_digest(&report->stored.digest));
    json_decref(author);
}

/* The caller owns the result, which is as the blobs of struct listings. */
static json_t *find_listings(const struct change_pair *pair, const struct change_side *side,
                             const struct digest *manifest)
{
    struct image_scan scan = change_scan(pair, side);
    struct listings listings = {manifest, json_object()};

    if (side->digest.algorithm != 0) {
        (void)image_scan_visit(&scan, &side->digest, add_listing, &listings);
    }
    return listings.blobs;
}

/* Scanners name packages differently, so both reports must come from the same one. If there is no
 * old image, its blob is left as it is. */
static bool find_blobs(const struct change_pair *pair, const struct digest manifests[2],
                       struct digest out[2])
{
    json_t *old = find_listings(pair, &pair->before, &manifests[0]);
    json_t *new = find_listings(pair, &pair->after, &manifests[1]), *blob;
    bool is_found = false;
    const char *author;

    json_object_foreach(new, author, blob)
    {
        is_found = is_found || ((manifests[0].algorithm == 0 ||
                                 digest_parse(json_member_bytes(old, author), &out[0]) == OK) &&
                                digest_parse(json_bytes(blob), &out[1]) == OK);
    }
    json_decref(old);
    json_decref(new);
    return is_found;
}

/* --- their difference ------------------------------------------------------------------------- */

struct difference {
    /* Sets of packages (promotion/reports/scan_match.h). */
    json_t *versions[2]; /* The packages of each image. */
    json_t *packages;    /* Their rows. */
    json_t *rows;
};

static const char *const version_keys[2] = {"before", "after"};

static bool has_url(const struct scan_package *package)
{
    return package->purls.first != package->purls.end;
}

static void add_version(struct difference *difference, size_t side,
                        const struct scan_package *package)
{
    json_t *row = scan_set_find_package(difference->packages, package, SAME_PACKAGE);

    if (row == NULL) {
        row = json_pack("{s:s, s:n, s:[], s:[]}", "name", package->name, "purl", "before", "after");
        json_array_append(difference->rows, row);
        scan_set_put_package(difference->packages, package, SAME_PACKAGE, row);
    }
    json_array_append_new(json_object_get(row, version_keys[side]), json_string(package->version));
    if (scan_set_find_package(difference->versions[1 - side], package, SAME_VERSION) == NULL) {
        json_object_set_new(row, "differs", json_true());
    }
    if (has_url(package)) {
        json_object_set_new(row, "purl", json_string(package->purls.first));
    }
}

static void add_versions(struct difference *difference, const struct scan_report *reports[2],
                         bool with_url)
{
    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < reports[side]->n_packages; i++) {
            if (has_url(&reports[side]->packages[i]) == with_url) {
                add_version(difference, side, &reports[side]->packages[i]);
            }
        }
    }
}

static json_t *difference_json(const json_t *rows)
{
    json_t *result = json_pack("{s:[], s:[], s:[], s:n}", "added", "removed", "changed", "unknown");

    for (size_t i = 0; i < json_array_size(rows); i++) {
        json_t *row = json_array_get(rows, i);
        const char *list = json_array_size(json_object_get(row, "before")) == 0  ? "added"
                           : json_array_size(json_object_get(row, "after")) == 0 ? "removed"
                                                                                 : "changed";

        if (json_object_del(row, "differs") == 0) {
            json_array_append(json_object_get(result, list), row);
        }
    }
    return result;
}

static json_t *compare_reports(const struct scan_report *reports[2])
{
    struct difference difference = {{json_object(), json_object()}, json_object(), json_array()};
    json_t *result;

    for (size_t side = 0; side < 2; side++) {
        for (size_t i = 0; i < reports[side]->n_packages; i++) {
            scan_set_put_package(difference.versions[side], &reports[side]->packages[i],
                                 SAME_VERSION, json_true());
        }
    }
    /* In the other order, a package without a URL would join all its namesakes into one row. */
    add_versions(&difference, reports, true);
    add_versions(&difference, reports, false);
    result = difference_json(difference.rows);
    json_decref(difference.versions[0]);
    json_decref(difference.versions[1]);
    json_decref(difference.packages);
    json_decref(difference.rows);
    return result;
}

static json_t *unknown_json(const char *reason)
{
    return json_pack("{s:n, s:n, s:n, s:s?}", "added", "removed", "changed", "unknown", reason);
}

static json_t *compare_blobs(struct scan_source *source, const struct digest blobs[2])
{
    static const struct scan_report nothing;
    const struct scan_report *reports[2];

    for (size_t i = 0; i < 2; i++) {
        reports[i] = blobs[i].algorithm != 0
                         ? source->report(source, &(struct scan_stored){.digest = blobs[i]})
                         : &nothing;
    }
    return reports[0] != NULL && reports[1] != NULL
               ? compare_reports(reports)
               : unknown_json("a list of packages could not be read");
}

/* The platforms of the new image, other than the one that is compared. */
static json_t *other_platforms(const struct change_pair *pair, const json_t *compared)
{
    json_t *names = json_array(), *entry;
    struct image_view view;
    size_t i;

    if (image_view_make(pair->txn, pair->after.repository, &pair->after.digest, BYTES_NONE, &view,
                        NULL) != OK) {
        return names;
    }
    json_array_foreach(json_object_get(view.document, "platforms"), i, entry)
    {
        json_t *name = json_object_get(entry, "platform");

        if (json_is_string(name) && !json_equal(name, compared)) {
            json_array_append(names, name);
        }
    }
    image_view_release(&view);
    return names;
}

json_t *change_packages(const struct change_pair *pair)
{
    struct digest manifests[2] = {}, blobs[2] = {};
    json_t *platform = NULL, *result;

    if (change_has_no_content(pair)) {
        return unknown_json(NULL);
    }
    if (!pair->before.is_known || pair->after.digest.algorithm == 0) {
        return unknown_json("an image is missing, or you do not have permission to pull it");
    }
    if (!find_platform(pair, &pair->after, &platform, &manifests[1]) ||
        (pair->before.digest.algorithm != 0 &&
         !find_platform(pair, &pair->before, &platform, &manifests[0]))) {
        result = unknown_json("an image was deleted, or the images are for different platforms");
    } else if (!find_blobs(pair, manifests, blobs)) {
        result = unknown_json("no scanner has listed all packages of the images");
    } else {
        result = compare_blobs(pair->source, blobs);
    }
    json_object_set(result, "platform", platform != NULL ? platform : json_null());
    json_object_set_new(result, "not_compared", other_platforms(pair, platform));
    json_decref(platform);
    return result;
}
