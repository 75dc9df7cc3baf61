#include "promotion/record/scan_search.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Each finding of a package repeats its paths, and a row must fit into an answer. */
constexpr size_t PATHS_MAX = 1000;
constexpr size_t ADVISORY_COST = 48; /* Bytes of its keys, score and punctuation. */

/* --- rows ------------------------------------------------------------------------------------- */

static const char *or_null(const char *text)
{
    return text[0] != '\0' ? text : NULL;
}

json_t *scan_package_json(const struct scan_package *package)
{
    const struct scan_texts purls = package->purls;
    json_t *paths = json_array();
    json_int_t n_more = 0;

    SCAN_TEXT_FOR_EACH (path, package->paths) {
        if (json_array_size(paths) < PATHS_MAX) {
            json_array_append_new(paths, json_string(path));
        } else {
            n_more++;
        }
    }
    return json_pack(
        "{s:n, s:[], s:s?, s:s?, s:s?, s:o, s:o*, s:n, s:b, s:n}", "vulnerability", "aliases",
        "package", or_null(package->name), "version", or_null(package->version), "purl",
        purls.first != purls.end ? purls.first : NULL, "paths", paths, "more_paths",
        n_more > 0 ? json_integer(n_more) : NULL, "severity", "is_fixable", 0, "fixed_in");
}

json_t *scan_finding_json(const struct scan_finding *finding)
{
    json_t *row = scan_package_json(finding->package);

    SCAN_TEXT_FOR_EACH (id, finding->ids) {
        if (id == finding->ids.first) {
            json_object_set_new(row, "vulnerability", json_string(id));
        } else {
            json_array_append_new(json_object_get(row, "aliases"), json_string(id));
        }
    }
    json_object_set_new(row, "severity", json_string(severity_names[finding->severity]));
    json_object_set_new(row, "is_fixable", json_boolean(finding->is_fixable));
    json_object_set_new(row, "fixed_in", scan_texts_joined(finding->fixed));
    return row;
}

size_t scan_advisory_add(json_t *set, const char *id, const struct scan_finding *finding)
{
    json_t *known = json_object_get(set, id);
    json_t *own = json_pack("{s:s*, s:o*, s:s*}", "title", or_null(finding->title), "score",
                            finding->score > 0 ? json_real(finding->score) : NULL, "url",
                            or_null(finding->url));
    size_t n_before = json_object_size(known);

    if (known != NULL) {
        json_object_update_missing(known, own);
    } else if (json_object_size(own) > 0) {
        json_object_set(set, id, own);
    }
    json_decref(own);
    /* Each character of a title may need an escape. */
    return json_object_size(json_object_get(set, id)) > n_before
               ? ADVISORY_COST + strlen(id) + 2 * strlen(finding->title) + strlen(finding->url)
               : 0;
}

/* --- the query -------------------------------------------------------------------------------- */

static bool copy(char *out, size_t size, struct bytes text)
{
    if (text.size >= size || bytes_find(text, '\0') >= 0) {
        return false;
    }
    snprintf(out, size, BYTES_FMT, BYTES_ARG(text));
    return true;
}

static bool is_url(struct bytes package)
{
    return package.size >= 4 && strncasecmp((const char *)package.data, "pkg:", 4) == 0;
}

bool scan_id_is_plausible(struct bytes text)
{
    for (size_t i = 0; i < text.size; i++) {
        uint8_t c = text.data[i];

        if (c <= ' ' || c > '~' || c == '*' || c == '?' || c == ',') {
            return false;
        }
    }
    return text.size > 0;
}

enum error scan_query_read(struct bytes id, struct bytes package, struct scan_query *out,
                           struct reason *why)
{
    struct package_url url;

    id = bytes_trim(id);
    package = bytes_trim(package);
    if (id.size > 0 && !scan_id_is_plausible(id)) {
        return fail(why, ERROR_INVALID,
                    "a vulnerability search does not accept wildcards or lists: specify one "
                    "complete id, such as CVE-2026-1111");
    }
    if (bytes_find(package, '*') >= 0 || (bytes_find(package, '?') >= 0 && !is_url(package))) {
        return fail(why, ERROR_INVALID,
                    "a package search does not accept wildcards: specify the complete name, such "
                    "as log4j-core");
    }
    if (id.size + package.size == 0 || !copy(out->id, sizeof out->id, id) ||
        !copy(out->package, is_url(package) ? sizeof out->package : SCAN_QUERY_MAX + 1, package)) {
        return fail(why, ERROR_INVALID,
                    "specify what to search for: ?cve=CVE-2026-1111 or ?package=openssl");
    }
    if (is_url(package) && !package_url_read(out->package, &url)) {
        return fail(why, ERROR_INVALID,
                    "a package URL needs a type and a name, such as pkg:npm/lodash or "
                    "pkg:deb/debian/openssl@3.0.1");
    }
    letters_to_capitals(out->id);
    out->is_for_installed = out->is_part = false;
    return OK;
}

bool scan_query_has_url(const struct scan_query *query)
{
    return is_url(bytes_of_string(query->package));
}

/* --- matches ---------------------------------------------------------------------------------- */

static const char *without_group(const char *name)
{
    const char *colon = strchr(name, ':');

    return colon != NULL ? colon + 1 : name;
}

/* Scanners spell names differently, as in "jupyter_core" and "jupyter-core", but agree on the URL.
 * Its namespace, such as "debian", may be left out where the report leaves it out too. */
static bool has_name_in_url(const struct scan_package *package, const char *wanted)
{
    bool may_be_short = strpbrk(package->name, "/:") == NULL;
    char name[SCAN_QUERY_MAX + 1];
    struct package_url url;

    SCAN_TEXT_FOR_EACH (purl, package->purls) {
        if (package_url_read_normal(purl, &url) &&
            copy(name, sizeof name, bytes_of_string(wanted))) {
            const char *slash = may_be_short ? strrchr(url.name, '/') : NULL;

            package_url_normalize_name(url.type, name);
            if (strcasecmp(name, url.name) == 0 ||
                (slash != NULL && strcasecmp(name, slash + 1) == 0)) {
                return true;
            }
        }
    }
    return false;
}

static bool is_wanted_package(const struct scan_query *query, const struct scan_package *package)
{
    const char *wanted = query->package;

    if (wanted[0] == '\0') {
        return true;
    }
    /* A package of which nothing is known would be in the results of every search. */
    if (package->name[0] == '\0' && package->purls.first == package->purls.end) {
        return false;
    }
    if (scan_package_matches(package, wanted, DOUBT_INCLUDES)) {
        return true;
    }
    if (scan_query_has_url(query)) {
        return false;
    }
    if (has_name_in_url(package, wanted)) {
        return true;
    }
    if (query->is_part) {
        return strcasestr(package->name, wanted) != NULL;
    }
    return query->is_for_installed && (strcmp(without_group(package->name), wanted) == 0 ||
                                       strcmp(package->name, without_group(wanted)) == 0);
}

/* Tables that borrow the texts of the report. */
struct selection {
    const struct scan_query *query;
    const struct scan_report *report;
    struct scan_report tables;
    struct choice {
        bool is_made;
        const struct scan_package *package; /* In the tables; NULL: it does not match. */
    } *choices;                             /* For each package of the report. */
};

static const struct scan_package *select_package(struct selection *selection,
                                                 const struct scan_package *package)
{
    struct choice *choice = &selection->choices[package - selection->report->packages];
    struct scan_report *tables = &selection->tables;

    if (!choice->is_made && is_wanted_package(selection->query, package)) {
        tables->packages[tables->n_packages] = *package;
        choice->package = &tables->packages[tables->n_packages++];
    }
    choice->is_made = true;
    return choice->package;
}

struct scan_report *scan_query_select(const struct scan_query *query,
                                      const struct scan_report *report)
{
    struct selection selection = {.query = query, .report = report};
    struct scan_report *tables = &selection.tables, *selected;

    selection.choices = memory_zero((report->n_packages + 1) * sizeof *selection.choices);
    tables->packages = memory_alloc_array(report->n_packages + 1, sizeof *tables->packages);
    tables->findings = memory_alloc_array(report->n_findings + 1, sizeof *tables->findings);
    tables->is_partial = report->is_partial;
    for (size_t i = 0; i < report->n_findings; i++) {
        const struct scan_finding *finding = &report->findings[i];
        const struct scan_package *package = query->id[0] == '\0' ||
                                                     scan_finding_has_id(finding, query->id)
                                                 ? select_package(&selection, finding->package)
                                                 : NULL;

        if (package != NULL) {
            tables->findings[tables->n_findings] = *finding;
            tables->findings[tables->n_findings++].package = package;
        }
    }
    for (size_t i = 0; query->is_for_installed && i < report->n_packages; i++) {
        (void)select_package(&selection, &report->packages[i]);
    }
    selected = scan_report_copy(tables);
    free(selection.choices);
    free(tables->packages);
    free(tables->findings);
    return selected;
}

/* --- summaries -------------------------------------------------------------------------------- */

/* The text after the pattern; NULL: it does not occur. Quotes inside of JSON strings are escaped,
 * so the patterns below only match members. */
static const uint8_t *after(struct bytes text, const char *pattern)
{
    size_t size = strlen(pattern);
    const uint8_t *found = text.size > 0 ? memmem(text.data, text.size, pattern, size) : NULL;

    return found != NULL ? found + size : NULL;
}

static bool has(struct bytes text, const char *pattern)
{
    return after(text, pattern) != NULL;
}

bool scan_text_has_findings(struct bytes text)
{
    return has(text, "\"vulnerabilities\":{");
}

/* Below LEVEL_12, one that was too large was called truncated, as other details are. */
bool scan_text_is_report(struct bytes text)
{
    return scan_text_has_findings(text) ||
           (has(text, "\"scanner\":") &&
            (has(text, "\"isTooLarge\":true") || has(text, "\"truncated\":true")));
}

bool scan_text_lists_packages(struct bytes text)
{
    return has(text, "\"listsPackages\":true");
}

bool scan_text_has_gap(struct bytes text, bool is_of_registry)
{
    if (has(text, "\"nothing\":\"") || has(text, "\"incomplete\":[{")) {
        return true;
    }
    return is_of_registry && !has(text, "\"incomplete\":[]");
}

/* The signer's own predicate may be in the text too, and must not choose the blob. Keys are sorted,
 * so the summary's member is the last with this name. */
bool scan_text_report(struct bytes text, struct digest *out)
{
    struct bytes rest = BYTES_NONE;
    ptrdiff_t end;

    for (const uint8_t *at; (at = after(text, "\"report\":\"")) != NULL; text = rest) {
        rest = bytes_slice(text, (size_t)(at - text.data), text.size);
    }
    end = bytes_find(rest, '"');
    return end >= 0 && digest_parse(bytes_slice(rest, 0, (size_t)end), out) == OK;
}
