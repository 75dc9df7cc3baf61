#include "promotion/reports/scan_builder.h"

#include "base/digest.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

/* While a report is built, its rows are JSON objects whose lists are sets: objects with the texts
 * as keys. Where two rows of one finding or package differ in a text, the first in the order of
 * bytes stays, so that the order of the report does not matter. */

constexpr size_t URL_MAX = 300; /* In bytes. */
constexpr size_t ROW_COST = 64; /* About the bytes of a row without its texts. */

void scan_builder_open(struct scan_builder *out)
{
    *out = (struct scan_builder){
        .packages = json_object(), .findings = json_object(), .versions = json_object()};
}

void scan_builder_refuse(struct scan_builder *builder, const char *what)
{
    if (builder->error == OK) {
        builder->error = fail(&builder->why, ERROR_INVALID, "%s", what);
    }
}

bool scan_builder_has_failed(const struct scan_builder *builder)
{
    return builder->error != OK;
}

const json_t *scan_builder_list(struct scan_builder *builder, const json_t *object, const char *key)
{
    const json_t *value = json_object_get(object, key);
    char text[120];

    if (value != NULL && !json_is_null(value) && !json_is_array(value)) {
        snprintf(text, sizeof text, "%.40s of the report must be a list", key);
        scan_builder_refuse(builder, text);
    }
    return json_is_array(value) ? value : NULL;
}

static void refuse_size(struct scan_builder *builder)
{
    builder->error = fail(&builder->why, ERROR_TOO_LARGE,
                          "its packages and findings take more than %zu MiB",
                          SCAN_REPORT_MAX >> 20);
}

/* Repetitions count too, because a short report can join each package with each vulnerability.
 * Returns false if the report is refused. */
static bool charge(struct scan_builder *builder, size_t size)
{
    builder->size += size;
    if (builder->error == OK && builder->size > 2 * SCAN_REPORT_MAX) {
        refuse_size(builder);
    }
    return builder->error == OK;
}

/* --- the members of rows ---------------------------------------------------------------------- */

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static json_t *row_at(json_t *table, const json_t *key)
{
    json_t *row = json_object_get(table, json_string_value(key));

    if (row == NULL) {
        row = json_object();
        json_object_set_new(table, json_string_value(key), row);
    }
    return row;
}

static void keep_first(json_t *row, const char *key, const char *text)
{
    const char *kept = or_empty(json_member_string(row, key));

    if (text[0] != '\0' && (kept[0] == '\0' || strcmp(text, kept) < 0)) {
        json_object_set_new(row, key, json_string(text));
    }
}

static void add_text(struct scan_builder *builder, json_t *row, const char *key, const char *text)
{
    if (!charge(builder, strlen(text) + 3)) {
        return;
    }
    if (json_object_get(row, key) == NULL) {
        json_object_set_new(row, key, json_object());
    }
    json_object_set_new(json_object_get(row, key), text, json_null());
}

static void add_texts(struct scan_builder *builder, json_t *row, const char *key,
                      const json_t *texts)
{
    if (json_string_length(texts) > 0) {
        add_text(builder, row, key, json_string_value(texts));
    }
    for (size_t i = 0; i < json_array_size(texts) && charge(builder, 1); i++) {
        add_texts(builder, row, key, json_array_get(texts, i));
    }
}

/* --- packages --------------------------------------------------------------------------------- */

static json_t *version_key(const char *name, const char *version)
{
    return scan_package_key(NULL, name, scan_bare_version(version));
}

/* Returns its key, which the caller owns; NULL if the report is refused. */
static json_t *add_package(struct scan_builder *builder, const struct reported_package *package)
{
    const char *name = or_empty(package->name), *version = or_empty(package->version);
    json_t *key, *row, *known;

    if (!charge(builder, ROW_COST + strlen(name) + strlen(version))) {
        return NULL;
    }
    key = scan_package_key(package->purl, name, version);
    row = row_at(builder->packages, key);
    keep_first(row, "name", name);
    keep_first(row, "version", version);
    if (or_empty(package->purl)[0] != '\0') {
        add_text(builder, row, "purls", package->purl);
    }
    add_texts(builder, row, "paths", package->paths);
    add_text(builder, row, "modules", or_empty(package->module));
    known = version_key(name, version);
    json_object_set_new(builder->versions, json_string_value(known), json_null());
    json_decref(known);
    return key;
}

void scan_builder_add_package(struct scan_builder *builder, const struct reported_package *package)
{
    json_decref(add_package(builder, package));
}

void scan_builder_add_installed(struct scan_builder *builder, const char *name, const char *version)
{
    json_t *key = version_key(name, version);

    if (json_object_get(builder->versions, json_string_value(key)) == NULL) {
        scan_builder_add_package(builder,
                                 &(struct reported_package){.name = name, .version = version});
    }
    json_decref(key);
}

/* --- findings --------------------------------------------------------------------------------- */

static void keep_title(json_t *row, const char *text)
{
    char title[SCAN_TITLE_MAX + 1];
    size_t size = strnlen(text, sizeof title);

    letters_copy(title, sizeof title, text, size);
    for (char *at = title; *at != '\0'; at++) {
        *at = (unsigned char)*at < ' ' ? ' ' : *at;
    }
    if (size > SCAN_TITLE_MAX) {
        letters_mark_cut(title, strlen(title) + 1);
    }
    keep_first(row, "title", title);
}

/* A part of a link would lead to another page. */
static void keep_url(json_t *row, const char *text)
{
    static const char scheme[] = "https://";
    char url[URL_MAX + 1];
    size_t n = 0;

    while (n < URL_MAX && text[n] > ' ' && text[n] <= '~') {
        n++;
    }
    if (n > strlen(scheme) && strncmp(text, scheme, strlen(scheme)) == 0 &&
        (text[n] == '\0' || text[n] == ' ')) {
        snprintf(url, sizeof url, "%.*s", (int)n, text);
        keep_first(row, "url", url);
    }
}

static void append_ids(struct scan_builder *builder, const json_t *ids, struct buffer *out)
{
    if (json_string_length(ids) > 0 && charge(builder, json_string_length(ids))) {
        buffer_append(out, json_bytes(ids));
        buffer_append_byte(out, '\0');
    }
    for (size_t i = 0; i < json_array_size(ids) && charge(builder, 1); i++) {
        append_ids(builder, json_array_get(ids, i), out);
    }
}

/* Returns the name that tells the finding from others of its package, in capitals. The caller frees
 * it. */
static char *name_of(struct scan_builder *builder, const struct reported_finding *finding)
{
    struct buffer ids;
    const char *first;
    char *name;

    buffer_init(&ids, 4 * SCAN_REPORT_MAX); /* More than charge() lets through. */
    buffer_append(&ids, bytes_of(finding->id, strlen(finding->id) + 1));
    append_ids(builder, finding->aliases, &ids);
    first = (const char *)ids.data;
    name =
        memory_string(scan_finding_name(&(struct scan_finding){.ids = {first, first + ids.size}}));
    letters_to_capitals(name);
    buffer_release(&ids);
    return name;
}

/* If one of the merged findings has the common name as its own ID, that stays the first. */
static void keep_own_id(json_t *row, const char *id, const char *name)
{
    const char *kept = or_empty(json_member_string(row, "own"));
    bool is_name = strcasecmp(id, name) == 0;

    if (is_name == (strcasecmp(kept, name) == 0) || kept[0] == '\0') {
        keep_first(row, "own", id);
    } else if (is_name) {
        json_object_set_new(row, "own", json_string(id));
    }
}

static void merge_finding(struct scan_builder *builder, json_t *row,
                          const struct reported_finding *finding)
{
    json_int_t tenths =
        finding->score > 0 && finding->score <= 10 ? (json_int_t)(finding->score * 10 + 0.5) : 0;

    add_text(builder, row, "ids", finding->id);
    add_texts(builder, row, "ids", finding->aliases);
    add_texts(builder, row, "fixed", finding->fixed);
    if (finding->is_fixable || json_object_get(row, "fixed") != NULL) {
        json_object_set_new(row, "fixable", json_true());
    }
    if ((json_int_t)finding->severity < json_member_int(row, "severity", SEVERITIES)) {
        json_object_set_new(row, "severity", json_integer((json_int_t)finding->severity));
    }
    if (tenths > json_member_int(row, "score", 0)) {
        json_object_set_new(row, "score", json_integer(tenths));
    }
    keep_title(row, or_empty(finding->title));
    keep_url(row, or_empty(finding->url));
    (void)charge(builder, ROW_COST + json_member_bytes(row, "title").size +
                              json_member_bytes(row, "url").size);
}

void scan_builder_add(struct scan_builder *builder, const struct reported_package *package,
                      const struct reported_finding *finding)
{
    json_t *of_package, *key, *row;
    char *name;

    if (or_empty(finding->id)[0] == '\0') {
        scan_builder_refuse(builder, "a vulnerability of the report has no id");
    }
    of_package = add_package(builder, package);
    if (of_package == NULL) {
        return;
    }
    name = name_of(builder, finding);
    key = json_sprintf("%s\n%s", name, json_string_value(of_package));
    row = row_at(builder->findings, key);
    json_object_set_new(row, "package", of_package);
    keep_own_id(row, finding->id, name);
    merge_finding(builder, row, finding);
    json_decref(key);
    free(name);
    if (builder->error == OK && json_object_size(builder->findings) > SCAN_FINDINGS_MAX) {
        builder->error = fail(&builder->why, ERROR_TOO_LARGE, "it has more than %zu findings",
                              SCAN_FINDINGS_MAX);
    }
}

/* --- the blob --------------------------------------------------------------------------------- */

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* The caller frees the array, whose texts are borrowed from the object. */
static const char **sorted_keys(json_t *object)
{
    const char **keys = memory_alloc_array(json_object_size(object) + 1, sizeof *keys);
    size_t n = 0;

    for (void *at = json_object_iter(object); at != NULL; at = json_object_iter_next(object, at)) {
        keys[n++] = json_object_iter_key(at);
    }
    qsort(keys, n, sizeof *keys, compare_texts);
    return keys;
}

/* Turn a set of the row into a list. first, if it is not NULL, is the member that comes first. */
static void list_set(json_t *row, const char *key, const char *first)
{
    json_t *set = json_object_get(row, key), *list;
    const char **texts;

    if (set == NULL) {
        return;
    }
    texts = sorted_keys(set);
    list = json_pack("[s*]", first);
    for (size_t i = 0; i < json_object_size(set); i++) {
        if (first == NULL || strcmp(texts[i], first) != 0) {
            json_array_append_new(list, json_string(texts[i]));
        }
    }
    free(texts);
    json_object_set_new(row, key, list);
}

static void write_row(const json_t *row, struct buffer *out)
{
    buffer_append_string(out, bytes_ends_with(buffer_view(out), BYTES_LITERAL("[")) ? "" : ",");
    json_write(out, row);
}

/* Replaces each row by its number in the table. */
static void write_packages(json_t *packages, struct buffer *out)
{
    const char **keys = sorted_keys(packages);

    buffer_append_string(out, "[");
    for (size_t i = 0; i < json_object_size(packages); i++) {
        json_t *row = json_object_get(packages, keys[i]),
               *modules = json_object_get(row, "modules");

        if (json_object_size(modules) == 1 && json_object_get(modules, "") != NULL) {
            json_object_del(row, "modules");
        }
        json_object_update_missing_new(row, json_pack("{s:s, s:s}", "name", "", "version", ""));
        list_set(row, "purls", NULL);
        list_set(row, "paths", NULL);
        list_set(row, "modules", NULL);
        write_row(row, out);
        json_object_set_new(packages, keys[i], json_integer((json_int_t)i));
    }
    buffer_append_string(out, "]");
    free(keys);
}

static void finish_finding(json_t *row, size_t severity, const json_t *numbers)
{
    int tenths = (int)json_member_int(row, "score", 0);

    list_set(row, "ids", json_member_string(row, "own"));
    json_object_del(row, "own");
    list_set(row, "fixed", NULL);
    json_object_set(row, "package", json_object_get(numbers, json_member_string(row, "package")));
    json_object_set_new(row, "severity", json_string(severity_names[severity]));
    if (tenths > 0) {
        json_object_set_new(row, "score", json_sprintf("%d.%d", tenths / 10, tenths % 10));
    }
}

/* Returns the counts for the summary. */
static json_t *write_findings(json_t *findings, const json_t *numbers, struct buffer *out)
{
    const char **keys = sorted_keys(findings);
    json_t *counts = json_object();

    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        json_int_t n[2] = {};

        for (size_t i = 0; i < json_object_size(findings); i++) {
            json_t *row = json_object_get(findings, keys[i]);

            if (json_member_int(row, "severity", -1) == (json_int_t)severity) {
                n[json_object_get(row, "fixable") != NULL]++;
                finish_finding(row, severity, numbers);
                write_row(row, out);
                json_object_clear(row);
            }
        }
        json_object_set_new(counts, severity_names[severity],
                            json_pack("{s:I, s:I}", "unfixable", n[false], "fixable", n[true]));
    }
    free(keys);
    return counts;
}

static void write_report(struct scan_builder *builder, struct buffer *out, json_t *summary)
{
    struct buffer packages;
    struct digest digest;
    json_t *counts;

    buffer_init(&packages, SCAN_REPORT_MAX);
    write_packages(builder->packages, &packages);
    buffer_append_string(out, "{\"findings\":[");
    counts = write_findings(builder->findings, builder->packages, out);
    buffer_append_string(out, "],\"packages\":");
    buffer_append(out, buffer_view(&packages));
    buffer_append_string(out, "}");
    if (buffer_status(&packages) != OK || buffer_status(out) != OK) {
        refuse_size(builder);
    } else {
        digest_of(DIGEST_SHA256, buffer_view(out), &digest);
        json_object_update_new(
            summary, json_pack("{s:o, s:O, s:o*, s:s*}", "report", json_of_digest(&digest),
                               "vulnerabilities", counts, "listsPackages",
                               builder->lists_packages ? json_true() : NULL, "nothing",
                               json_object_size(builder->findings) == 0 ? builder->nothing : NULL));
    }
    json_decref(counts);
    buffer_release(&packages);
}

enum error scan_builder_close(struct scan_builder *builder, struct buffer *out, json_t *summary,
                              struct reason *why)
{
    buffer_init(out, SCAN_REPORT_MAX);
    if (builder->error == OK) {
        write_report(builder, out, summary);
    }
    json_decref(builder->packages);
    json_decref(builder->findings);
    json_decref(builder->versions);
    return builder->error == OK ? OK : fail(why, builder->error, "%s", builder->why.text);
}
