#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/image_view.h"
#include "promotion/record/scan_search.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/table.h"

/* The packages that differ between two images, by the lists that one of the registry's scanners
 * made of them (promotion/evidence/scan_result.h). Only one platform is compared, and the
 * others are named. */

/* --- the lists -------------------------------------------------------------------------------- */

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

static bool has_all_names(const struct scan_record *row)
{
    return row->has_result &&
           (row->result.names.algorithm != 0 || row->result.installed.size > 0) &&
           !scan_text_has_gap(row->result.details, true);
}

/* Scanners name packages differently, so both results must come from the same one. manifests and
 * out: the old image, which may be missing, and the new one. */
static bool find_results(struct catalog_txn *txn, const struct digest manifests[2],
                         struct scan_record out[2])
{
    struct scan_record row;

    SCAN_FOR_EACH(row, txn, &manifests[1])
    {
        if (has_all_names(&row) && (manifests[0].algorithm == 0 ||
                                    (catalog_scan(txn, &manifests[0], row.scanner, &out[0]) == OK &&
                                     has_all_names(&out[0])))) {
            out[1] = row;
            return true;
        }
    }
    return false;
}

/* {"name": {"version": true, ...}, ...}: an image may have a package in several versions. */
static json_t *parse_names(struct bytes text)
{
    json_t *packages = json_object();
    ptrdiff_t end;

    while ((end = bytes_find(text, '\n')) >= 0) {
        struct bytes line = bytes_slice(text, 0, (size_t)end);
        ptrdiff_t tab = bytes_find(line, '\t');

        if (tab > 0) {
            const char *name = (const char *)line.data;

            if (json_object_getn(packages, name, (size_t)tab) == NULL) {
                json_object_setn_new(packages, name, (size_t)tab, json_object());
            }
            json_object_setn_new(json_object_getn(packages, name, (size_t)tab), name + tab + 1,
                                 line.size - (size_t)tab - 1, json_true());
        }
        text = bytes_slice(text, (size_t)end + 1, text.size);
    }
    return packages;
}

/* --- their difference ------------------------------------------------------------------------- */

static json_t *versions_json(json_t *versions)
{
    json_t *list = json_array(), *value;
    const char *version;

    json_object_foreach(versions, version, value)
    {
        json_array_append_new(list, json_string(version));
    }
    return list;
}

static void add_package(json_t *list, const char *name, json_t *before, json_t *after)
{
    json_array_append_new(list, json_pack("{s:s, s:o, s:o}", "name", name, "before",
                                          versions_json(before), "after", versions_json(after)));
}

static json_t *compare_names(struct bytes old_text, struct bytes new_text)
{
    json_t *old = parse_names(old_text), *new = parse_names(new_text), *versions;
    json_t *added = json_array(), *removed = json_array(), *changed = json_array();
    const char *name;

    json_object_foreach(new, name, versions)
    {
        json_t *before = json_object_get(old, name);

        if (!json_equal(before, versions)) {
            add_package(before != NULL ? changed : added, name, before, versions);
        }
    }
    json_object_foreach(old, name, versions)
    {
        if (json_object_get(new, name) == NULL) {
            add_package(removed, name, versions, NULL);
        }
    }
    json_decref(old);
    json_decref(new);
    return json_pack("{s:o, s:o, s:o, s:n}", "added", added, "removed", removed, "changed", changed,
                     "unknown");
}

static json_t *unknown_json(const char *reason)
{
    return json_pack("{s:n, s:n, s:n, s:s?}", "added", "removed", "changed", "unknown", reason);
}

static json_t *compare_results(const struct scan_record rows[2], struct package_lists *lists)
{
    struct bytes texts[2];

    for (size_t i = 0; i < 2; i++) {
        const struct kept_result *result = &rows[i].result;

        texts[i] = result->installed;
        if (result->names.algorithm == 0) {
            continue;
        }
        if (!digest_equal(&lists->blobs[i], &result->names)) {
            json_decref(lists->texts[i]);
            lists->texts[i] = NULL;
            lists->blobs[i] = result->names;
            lists->wanted = i;
            lists->is_wanted = true;
            return NULL;
        }
        if (!json_is_string(lists->texts[i])) {
            return unknown_json("a list of packages could not be read");
        }
        texts[i] = json_bytes(lists->texts[i]);
    }
    return scan_installed_is_cut(texts[0]) || scan_installed_is_cut(texts[1])
               ? unknown_json("a list of packages was too long to store")
               : compare_names(texts[0], texts[1]);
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

json_t *change_packages(const struct change_pair *pair, struct package_lists *lists)
{
    struct scan_record rows[2] = {{.has_result = false}, {.has_result = false}};
    struct digest manifests[2] = {{}, {}};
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
    } else if (!find_results(pair->txn, manifests, rows)) {
        result = unknown_json("no scanner of the registry has complete results for the images");
    } else {
        result = compare_results(rows, lists);
    }
    if (result != NULL) {
        json_object_set(result, "platform", platform != NULL ? platform : json_null());
        json_object_set_new(result, "not_compared", other_platforms(pair, platform));
    }
    json_decref(platform);
    return result;
}
