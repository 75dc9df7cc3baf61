#include "promotion/reports/scan_builder.h"

#include "base/assert.h"
#include "base/digest.h"
#include "base/grow.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/scan_report.h"
#include "promotion/reports/severity.h"

#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

/* Each call is kept as a mention, which takes little more memory than its texts. At the end, the
 * mentions are sorted, and those of one package or finding are merged into a row of the blob. A row
 * is a JSON object whose lists are sets at first: objects with the texts as keys. That takes ten
 * times the memory, so only one row exists at a time. Where two mentions differ in a text, the
 * first in the order of bytes stays, so that the order of the report does not matter. */

constexpr size_t URL_MAX = 300; /* In bytes. */
constexpr size_t ROW_COST = 64; /* About the bytes of a row without its texts. */

/* The members of rows that are texts or sets of texts. OWN is the ID that comes first. */
enum member : char { NAME = 1, VERSION, OWN, TITLE, URL, PURLS, PATHS, MODULES, IDS, FIXED };
constexpr enum member FIRST_SET = PURLS;

static const char *const member_names[] = {
    [NAME] = "name", [VERSION] = "version", [OWN] = "own",     [TITLE] = "title",
    [URL] = "url",   [PURLS] = "purls",     [PATHS] = "paths", [MODULES] = "modules",
    [IDS] = "ids",   [FIXED] = "fixed"};

struct scan_mention {
    /* Texts that end with NUL. The first is the key of a package, or the name of a finding in
     * capitals. Each other one begins with its enum member, and an empty one ends them. */
    char *texts;
    const char *package; /* The key of its package. */
    uint32_t number;     /* For a package: its place in the blob, once that is known. */
    uint8_t severity, tenths;
    bool is_fixable;
};

void scan_builder_open(struct scan_builder *out)
{
    *out = (struct scan_builder){.versions = json_object()};
    buffer_init(&out->texts, SIZE_MAX / 8); /* charge() limits it. */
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

/* --- mentions --------------------------------------------------------------------------------- */

static const char *or_empty(const char *text)
{
    return text != NULL ? text : "";
}

static void add_text(struct scan_builder *builder, enum member member, const char *text)
{
    if (charge(builder, strlen(text) + 3)) {
        buffer_append_byte(&builder->texts, (uint8_t)member);
        buffer_append(&builder->texts, bytes_of(text, strlen(text) + 1));
    }
}

static void add_texts(struct scan_builder *builder, enum member member, const json_t *texts)
{
    if (json_string_length(texts) > 0) {
        add_text(builder, member, json_string_value(texts));
    }
    for (size_t i = 0; i < json_array_size(texts) && charge(builder, 1); i++) {
        add_texts(builder, member, json_array_get(texts, i));
    }
}

/* Takes the texts that were added since the last mention. The result is valid until the next one.
 */
static struct scan_mention *add_mention(struct scan_builder *builder,
                                        struct scan_mentions *mentions, const char *key)
{
    size_t size = strlen(key) + 1;
    char *texts;

    buffer_append_byte(&builder->texts, '\0');
    CHECK(buffer_status(&builder->texts) == OK);
    texts = memory_alloc(size + builder->texts.size);
    memcpy(mempcpy(texts, key, size), builder->texts.data, builder->texts.size);
    buffer_clear(&builder->texts);
    mentions->all = array_grow(mentions->all, mentions->n, &mentions->room, sizeof *mentions->all);
    mentions->all[mentions->n] = (struct scan_mention){.texts = texts, .package = texts};
    return &mentions->all[mentions->n++];
}

static void mentions_release(struct scan_mentions *mentions)
{
    for (size_t i = 0; i < mentions->n; i++) {
        free(mentions->all[i].texts);
    }
    free(mentions->all);
}

/* --- packages --------------------------------------------------------------------------------- */

static json_t *version_key(const char *name, const char *version)
{
    return scan_package_key(NULL, name, scan_bare_version(version));
}

/* Returns its key, which is borrowed from the builder; NULL if the report is refused. */
static const char *add_package(struct scan_builder *builder, const struct reported_package *package)
{
    const char *name = or_empty(package->name), *version = or_empty(package->version), *kept;
    json_t *key, *known;

    if (!charge(builder, ROW_COST)) {
        return NULL;
    }
    add_text(builder, NAME, name);
    add_text(builder, VERSION, version);
    if (or_empty(package->purl)[0] != '\0') {
        add_text(builder, PURLS, package->purl);
    }
    add_texts(builder, PATHS, package->paths);
    add_text(builder, MODULES, or_empty(package->module));
    key = scan_package_key(package->purl, name, version);
    kept = add_mention(builder, &builder->packages, json_string_value(key))->texts;
    known = version_key(name, version);
    json_object_set_new(builder->versions, json_string_value(known), json_null());
    json_decref(known);
    json_decref(key);
    return kept;
}

void scan_builder_add_package(struct scan_builder *builder, const struct reported_package *package)
{
    (void)add_package(builder, package);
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

static void add_title(struct scan_builder *builder, const char *text)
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
    add_text(builder, TITLE, title);
}

/* A part of a link would lead to another page. */
static void add_url(struct scan_builder *builder, const char *text)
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
        add_text(builder, URL, url);
    }
}

/* Rounded to the nearest; 0: it is no score. */
static uint8_t tenths_of(double score)
{
    return score > 0 && score <= 10 ? (uint8_t)(((unsigned)(score * 20) + 1) / 2) : 0;
}

/* Adds the IDs, which must be the first texts of the mention. Returns the name that tells the
 * finding from others of its package, in capitals. The caller frees it. */
static char *add_ids(struct scan_builder *builder, const struct reported_finding *finding)
{
    struct cve_count count = {};
    const char *first;
    char *name;

    add_text(builder, IDS, finding->id);
    add_texts(builder, IDS, finding->aliases);
    first = buffer_string(&builder->texts);
    SCAN_TEXT_FOR_EACH (text, ((struct scan_texts){first, first + builder->texts.size})) {
        cve_count_add(&count, text + 1);
    }
    name = memory_string(cve_count_name(count, finding->id));
    letters_to_capitals(name);
    return name;
}

void scan_builder_add(struct scan_builder *builder, const struct reported_package *package,
                      const struct reported_finding *finding)
{
    struct scan_mention *mention;
    const char *key;
    char *name;

    if (or_empty(finding->id)[0] == '\0') {
        scan_builder_refuse(builder, "a vulnerability of the report has no id");
    }
    key = add_package(builder, package);
    if (!charge(builder, ROW_COST)) {
        return;
    }
    name = add_ids(builder, finding);
    add_text(builder, OWN, finding->id);
    add_texts(builder, FIXED, finding->fixed);
    add_title(builder, or_empty(finding->title));
    add_url(builder, or_empty(finding->url));
    mention = add_mention(builder, &builder->findings, name);
    mention->package = key;
    mention->severity = (uint8_t)finding->severity;
    mention->tenths = tenths_of(finding->score);
    mention->is_fixable = finding->is_fixable;
    free(name);
    if (builder->error == OK && builder->findings.n > SCAN_FINDINGS_MAX) {
        builder->error = fail(&builder->why, ERROR_TOO_LARGE, "it has more than %zu findings",
                              SCAN_FINDINGS_MAX);
    }
}

/* --- rows ------------------------------------------------------------------------------------- */

static int compare_mentions(const void *left, const void *right)
{
    const struct scan_mention *a = left, *b = right;
    int order = strcmp(a->texts, b->texts);

    return order != 0 ? order : strcmp(a->package, b->package);
}

static void sort_mentions(struct scan_mentions *mentions)
{
    if (mentions->n > 0) {
        qsort(mentions->all, mentions->n, sizeof *mentions->all, compare_mentions);
    }
}

/* The end of the sorted mentions that are merged with the one at first. */
static size_t end_of_row(const struct scan_mentions *mentions, size_t first)
{
    size_t end = first + 1;

    while (end < mentions->n && compare_mentions(&mentions->all[first], &mentions->all[end]) == 0) {
        end++;
    }
    return end;
}

static void keep_first(json_t *row, const char *key, const char *text)
{
    const char *kept = or_empty(json_member_string(row, key));

    if (text[0] != '\0' && (kept[0] == '\0' || strcmp(text, kept) < 0)) {
        json_object_set_new(row, key, json_string(text));
    }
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

static void merge_texts(json_t *row, const struct scan_mention *mention)
{
    for (const char *at = strchr(mention->texts, '\0') + 1; *at != '\0'; at += strlen(at) + 1) {
        const enum member member = (enum member)at[0];
        const char *key = member_names[member], *text = at + 1;

        if (member == OWN) {
            keep_own_id(row, text, mention->texts);
        } else if (member < FIRST_SET) {
            keep_first(row, key, text);
        } else {
            if (json_object_get(row, key) == NULL) {
                json_object_set_new(row, key, json_object());
            }
            json_object_set_new(json_object_get(row, key), text, json_null());
        }
    }
}

static int compare_texts(const void *a, const void *b)
{
    return strcmp(*(const char *const *)a, *(const char *const *)b);
}

/* Turn a set of the row into a list. first, if it is not NULL, is the member that comes first. */
static void list_set(json_t *row, const char *key, const char *first)
{
    json_t *set = json_object_get(row, key), *list;
    const char **texts;
    size_t n = 0;

    if (set == NULL) {
        return;
    }
    texts = memory_alloc_array(json_object_size(set), sizeof *texts);
    for (void *at = json_object_iter(set); at != NULL; at = json_object_iter_next(set, at)) {
        texts[n++] = json_object_iter_key(at);
    }
    qsort(texts, n, sizeof *texts, compare_texts);
    list = json_pack("[s*]", first);
    for (size_t i = 0; i < n; i++) {
        if (first == NULL || strcmp(texts[i], first) != 0) {
            json_array_append_new(list, json_string(texts[i]));
        }
    }
    free(texts);
    json_object_set_new(row, key, list);
}

/* Takes the row. */
static void write_row(json_t *row, struct buffer *out)
{
    buffer_append_string(out, bytes_ends_with(buffer_view(out), BYTES_LITERAL("[")) ? "" : ",");
    json_write(out, row);
    json_decref(row);
}

/* --- the blob --------------------------------------------------------------------------------- */

/* Also gives the mentions their numbers. */
static void write_packages(struct scan_mentions *packages, struct buffer *out)
{
    uint32_t number = 0;

    sort_mentions(packages);
    buffer_append_string(out, "[");
    for (size_t i = 0; i < packages->n; number++) {
        json_t *row = json_pack("{s:s, s:s}", "name", "", "version", ""), *modules;

        for (size_t end = end_of_row(packages, i); i < end; i++) {
            merge_texts(row, &packages->all[i]);
            packages->all[i].number = number;
        }
        modules = json_object_get(row, "modules");
        if (json_object_size(modules) == 1 && json_object_get(modules, "") != NULL) {
            json_object_del(row, "modules");
        }
        list_set(row, "purls", NULL);
        list_set(row, "paths", NULL);
        list_set(row, "modules", NULL);
        write_row(row, out);
    }
    buffer_append_string(out, "]");
}

static int compare_key(const void *key, const void *mention)
{
    return strcmp(key, ((const struct scan_mention *)mention)->texts);
}

static size_t worst_severity(const struct scan_mention *mentions, size_t n)
{
    size_t worst = SEVERITY_UNKNOWN;

    for (size_t i = 0; i < n; i++) {
        worst = mentions[i].severity < worst ? mentions[i].severity : worst;
    }
    return worst;
}

/* The caller owns the row. */
static json_t *merge_finding(const struct scan_mention *mentions, size_t n,
                             const struct scan_mentions *packages)
{
    const struct scan_mention *package =
        bsearch(mentions->package, packages->all, packages->n, sizeof *package, compare_key);
    json_t *row = json_pack("{s:I, s:s}", "package", (json_int_t)package->number, "severity",
                            severity_names[worst_severity(mentions, n)]);
    int tenths = 0;

    for (size_t i = 0; i < n; i++) {
        merge_texts(row, &mentions[i]);
        tenths = mentions[i].tenths > tenths ? mentions[i].tenths : tenths;
        if (mentions[i].is_fixable || json_object_get(row, "fixed") != NULL) {
            json_object_set_new(row, "fixable", json_true());
        }
    }
    list_set(row, "ids", json_member_string(row, "own"));
    json_object_del(row, "own");
    list_set(row, "fixed", NULL);
    if (tenths > 0) {
        json_object_set_new(row, "score", json_sprintf("%d.%d", tenths / 10, tenths % 10));
    }
    return row;
}

/* The packages must have their numbers. Returns the counts for the summary. */
static json_t *write_findings(struct scan_builder *builder, struct buffer *out)
{
    struct scan_mentions *findings = &builder->findings;
    json_t *counts = json_object();

    sort_mentions(findings);
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        json_int_t n[2] = {};

        for (size_t i = 0, end; i < findings->n; i = end) {
            end = end_of_row(findings, i);
            if (worst_severity(&findings->all[i], end - i) == severity) {
                json_t *row = merge_finding(&findings->all[i], end - i, &builder->packages);

                n[json_object_get(row, "fixable") != NULL]++;
                write_row(row, out);
            }
        }
        json_object_set_new(counts, severity_names[severity],
                            json_pack("{s:I, s:I}", "unfixable", n[false], "fixable", n[true]));
    }
    return counts;
}

static void write_report(struct scan_builder *builder, struct buffer *out, json_t *summary)
{
    struct buffer packages;
    struct digest digest;
    json_t *counts;

    buffer_init(&packages, SCAN_REPORT_MAX);
    write_packages(&builder->packages, &packages);
    buffer_append_string(out, "{\"findings\":[");
    counts = write_findings(builder, out);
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
                               builder->findings.n == 0 ? builder->nothing : NULL));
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
    mentions_release(&builder->packages);
    mentions_release(&builder->findings);
    buffer_release(&builder->texts);
    json_decref(builder->versions);
    return builder->error == OK ? OK : fail(why, builder->error, "%s", builder->why.text);
}
