#include "promotion/reports/migrations/former_report.h"

#include "base/assert.h"
#include "base/base64.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/package_url.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

#include <stdlib.h>
#include <zlib.h>

constexpr size_t ADVISORIES_MAX = 6 * 1024 * 1024; /* Bytes, unpacked. */
constexpr size_t ADVISORY_VALUES = 80000;

static const char *const kinds[] = {[false] = "unfixable", [true] = "fixable"};

/* --- reading ---------------------------------------------------------------------------------- */

/* Cut the version off "openssl@3.0.1". The first of several versions was never stored. */
static const char *take_version(const json_t *details, char *package)
{
    const json_t *versions = json_object_get(json_object_get(details, "versions"), package);
    char *at = strrchr(package, '@');

    if (versions == NULL && at != NULL && at != package) {
        *at = '\0';
        return at + 1;
    }
    return json_array_size(versions) == 1 ? json_string_value(json_array_get(versions, 0)) : NULL;
}

/* The "advisories" of a worker's result are {"CVE-2026-1111": {"title", "score", "url"}, ..},
 * compressed and in base64. This replaces them by that object. */
static void unpack_advisories(json_t *details)
{
    struct bytes packed = json_member_bytes(details, "advisories");
    uLongf size = ADVISORIES_MAX;
    struct buffer compressed;
    uint8_t *text;
    json_t *set;

    if (packed.size == 0) {
        return;
    }
    text = memory_alloc(size);
    buffer_init(&compressed, ADVISORIES_MAX);
    if (base64_decode(packed, BASE64_STANDARD, &compressed) == OK &&
        uncompress(text, &size, compressed.data, compressed.size) == Z_OK &&
        json_parse_foreign(bytes_of(text, size), ADVISORIES_MAX, ADVISORY_VALUES, &set, NULL) ==
            OK) {
        json_object_set_new(details, "advisories", set);
    }
    buffer_release(&compressed);
    free(text);
}

static void add_entry(struct scan_builder *builder, const json_t *details, const json_t *entry,
                      struct reported_finding finding)
{
    const json_t *advisory;
    char *id = bytes_to_string(json_bytes(entry)), *name = id + strcspn(id, " ");
    struct reported_package package = {};

    if (*name == ' ') {
        *name++ = '\0';
    }
    package.version = take_version(details, name);
    package.name = name;
    finding.id = id;
    finding.aliases = json_object_get(json_object_get(details, "aliases"), id);
    advisory = json_object_get(json_object_get(details, "advisories"), id);
    finding.title = json_member_string(advisory, "title");
    finding.score = json_number_value(json_object_get(advisory, "score"));
    finding.url = json_member_string(advisory, "url");
    scan_builder_add(builder, &package, &finding);
    free(id);
}

/* Returns false if some were only counted. */
static bool add_entries(struct scan_builder *builder, const json_t *details, size_t severity,
                        bool is_fixable)
{
    const char *name = severity_names[severity];
    const json_t *fixes = json_object_get(json_object_get(details, "fixes"), name);
    const json_t *entries = json_object_get(
        json_object_get(json_object_get(details, "vulnerabilities"), name), kinds[is_fixable]);

    for (size_t i = 0; i < json_array_size(entries); i++) {
        add_entry(builder, details, json_array_get(entries, i),
                  (struct reported_finding){.severity = severity,
                                            .is_fixable = is_fixable,
                                            .fixed = is_fixable ? json_array_get(fixes, i) : NULL});
    }
    return json_integer_value(entries) == 0;
}

struct scan_report *former_report_open(struct bytes text)
{
    struct scan_report *report = NULL;
    struct scan_builder builder;
    struct buffer blob;
    json_t *details = NULL;
    bool is_whole = true;

    if (json_parse_foreign(text, SCAN_REPORT_MAX, SCAN_REPORT_MAX, &details, NULL) != OK ||
        !json_is_object(json_object_get(details, "vulnerabilities"))) {
        json_decref(details);
        return NULL;
    }
    unpack_advisories(details);
    scan_builder_open(&builder);
    for (size_t i = 0; i < 2 * (size_t)SEVERITIES; i++) {
        is_whole = add_entries(&builder, details, i / 2, i % 2 == 1) && is_whole;
    }
    if (scan_builder_close(&builder, &blob, details, NULL) == OK) {
        report = scan_report_open(buffer_view(&blob));
        CHECK(report != NULL);
        report->is_partial = !is_whole;
        report->former = bytes_to_string(text);
        report->size += text.size;
    }
    buffer_release(&blob);
    json_decref(details);
    return report;
}

/* --- writing ---------------------------------------------------------------------------------- */

/* The member of the parent under key. If there is none, it becomes what make() returns. */
static json_t *member_at(json_t *parent, const char *key, json_t *(*make)(void))
{
    if (json_object_get(parent, key) == NULL) {
        json_object_set_new(parent, key, make());
    }
    return json_object_get(parent, key);
}

static json_t *list_at(json_t *details, const char *table, const char *key)
{
    return member_at(member_at(details, table, json_object), key, json_array);
}

/* Long lists are not searched for the text, since a repeated one does no harm. */
static void add_once(json_t *list, const char *text)
{
    if (json_array_size(list) > 64 || !json_list_has(list, bytes_of_string(text))) {
        json_array_append_new(list, json_string(text));
    }
}

static void write_finding(json_t *details, const struct scan_finding *finding)
{
    const struct scan_package *package = finding->package;
    const char *id = finding->ids.first, *severity = severity_names[finding->severity];
    const json_t *versions = json_object_get(json_object_get(details, "versions"), package->name);
    bool has_version = json_array_size(versions) > 1 && package->version[0] != '\0';

    json_array_append_new(
        list_at(json_object_get(details, "vulnerabilities"), severity, kinds[finding->is_fixable]),
        json_sprintf("%s%s%s%s%s", id, package->name[0] != '\0' ? " " : "", package->name,
                     has_version ? "@" : "", has_version ? package->version : ""));
    SCAN_TEXT_FOR_EACH (alias, finding->ids) {
        if (alias != id) {
            add_once(list_at(details, "aliases", id), alias);
        }
    }
    if (finding->is_fixable) {
        json_t *fixed = scan_texts_joined(finding->fixed);

        json_array_append_new(list_at(details, "fixes", severity),
                              json_is_string(fixed) ? fixed : json_string(""));
    }
}

/* OpenVEX about a module or an architecture applies only if all places of a package agree. */
static void write_package(json_t *details, const struct scan_package *package, json_t *arches)
{
    char arch[PACKAGE_URL_MAX];

    if (package->name[0] != '\0' && package->version[0] != '\0') {
        add_once(list_at(details, "versions", package->name), scan_bare_version(package->version));
    }
    SCAN_TEXT_FOR_EACH (purl, package->purls) {
        if (package_url_arch(purl, arch)) {
            json_object_set_new(arches, arch, json_null());
        }
    }
    if (package->modules.first == package->modules.end) {
        add_once(list_at(details, "modules", package->name), "");
    }
    SCAN_TEXT_FOR_EACH (module, package->modules) {
        add_once(list_at(details, "modules", package->name), module);
    }
}

static void drop_unknown_modules(json_t *details)
{
    json_t *modules = json_object_get(details, "modules"), *list;
    const char *name;
    void *next;

    json_object_foreach_safe(modules, next, name, list)
    {
        if (json_list_has(list, BYTES_NONE)) {
            json_object_del(modules, name);
        }
    }
    if (json_object_size(modules) == 0) {
        json_object_del(details, "modules");
    }
}

/* Each package with a finding is written once, however many findings it has. */
static void write_packages(json_t *details, const struct scan_report *report)
{
    bool *is_written = memory_zero((report->n_packages + 1) * sizeof *is_written);
    json_t *arches = json_object();

    for (size_t i = 0; i < report->n_findings; i++) {
        const struct scan_package *package = report->findings[i].package;

        if (!is_written[package - report->packages]) {
            is_written[package - report->packages] = true;
            write_package(details, package, arches);
        }
    }
    drop_unknown_modules(details);
    if (json_object_size(arches) == 1) {
        json_object_set_new(details, "arch",
                            json_string(json_object_iter_key(json_object_iter(arches))));
    }
    json_decref(arches);
    free(is_written);
}

void former_report_write(struct bytes blob, size_t max, json_t *summary)
{
    struct scan_report *report = scan_report_open(blob);
    json_t *details;

    PRE(report != NULL);
    json_object_del(summary, "report");
    json_object_del(summary, "listsPackages");
    details = json_copy(summary);
    json_object_set_new(details, "vulnerabilities", json_object());
    for (size_t i = 0; i < 2 * (size_t)SEVERITIES; i++) {
        (void)list_at(json_object_get(details, "vulnerabilities"), severity_names[i / 2],
                      kinds[i % 2]);
    }
    write_packages(details, report);
    for (size_t i = 0; i < report->n_findings; i++) {
        write_finding(details, &report->findings[i]);
    }
    if (json_dumpb(details, NULL, 0, JSON_COMPACT) <= max) {
        json_object_update(summary, details);
    } else {
        json_object_set_new(summary, "truncated", json_true());
    }
    json_decref(details);
    scan_report_close(report);
}
