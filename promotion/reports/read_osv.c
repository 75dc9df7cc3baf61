#include "base/json.h"
#include "promotion/reports/read_support.h"
#include "promotion/reports/readers.h"
#include "promotion/reports/scan_builder.h"
#include "promotion/reports/scan_match.h"
#include "promotion/reports/severity.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* The form is that of OSV-Scanner's pkg/models/results.go, with records of the OSV schema. Each
 * group of records is one finding. Those that "experimental_analysis" calls uncalled or unimportant
 * count too: the JSON keeps them, and only the tool's tables hide them. */

constexpr int NUMBERS_MAX = 8;

/* The start of a version: 1:2.3.4 of "1:2.3.4~rc1-5". */
struct numbers {
    unsigned long long epoch, parts[NUMBERS_MAX];
    size_t n;
};

/* The package that records are compared with. Texts that are too long for any real one are cut. */
struct subject {
    struct package_origin origin;
    char name[PACKAGE_URL_MAX], ecosystem[PACKAGE_URL_MAX];
    struct numbers version;
};

/* What the records of one group say about the package. */
struct group {
    json_t *ids, *fixed;
    bool has_later_fix;
    json_t *words, *scores; /* The ratings of databases, and those of the schema's "severity". */
    const char *title, *url;
};

/* --- packages --------------------------------------------------------------------------------- */

static struct package_origin origin_of(const char *ecosystem)
{
    static const struct {
        const char *ecosystem, *type, *distribution;
    } known[] = {
        {"AlmaLinux", "rpm", "almalinux"},
        {"Alpine", "apk", "alpine"},
        {"Bitnami", "bitnami"},
        {"Chainguard", "apk", "chainguard"},
        {"ConanCenter", "conan"},
        {"CRAN", "cran"},
        {"crates.io", "cargo"},
        {"Debian", "deb", "debian"},
        {"Go", "golang"},
        {"Hackage", "hackage"},
        {"Hex", "hex"},
        {"Mageia", "rpm", "mageia"},
        {"Maven", "maven"},
        {"npm", "npm"},
        {"NuGet", "nuget"},
        {"openSUSE", "rpm", "opensuse"},
        {"Packagist", "composer"},
        {"Pub", "pub"},
        {"PyPI", "pypi"},
        {"Red Hat", "rpm", "redhat"},
        {"Rocky Linux", "rpm", "rocky"},
        {"RubyGems", "gem"},
        {"SUSE", "rpm", "suse"},
        {"SwiftURL", "swift"},
        {"Ubuntu", "deb", "ubuntu"},
        {"Wolfi", "apk", "wolfi"},
    };
    struct bytes name = bytes_of(ecosystem, strcspn(ecosystem, ":"));

    for (size_t i = 0; i < sizeof known / sizeof known[0]; i++) {
        if (bytes_equal_string(name, known[i].ecosystem)) {
            return (struct package_origin){known[i].type, known[i].distribution};
        }
    }
    return (struct package_origin){};
}

static void copy_member(const json_t *object, const char *key, char out[PACKAGE_URL_MAX])
{
    const char *text = json_member_string(object, key);

    snprintf(out, PACKAGE_URL_MAX, "%s", text != NULL ? text : "");
}

/* Like the tool, this takes "Ubuntu:Pro:22.04:LTS" for "Ubuntu:22.04". */
static void read_ecosystem(const json_t *package, char out[PACKAGE_URL_MAX])
{
    static const char *const variants[] = {":Pro", ":LTS"};

    copy_member(package, "ecosystem", out);
    for (size_t i = 0; i < 2 && strncmp(out, "Ubuntu:", 7) == 0; i++) {
        char *at = strstr(out, variants[i]);

        if (at != NULL) {
            memmove(at, at + strlen(variants[i]), strlen(at + strlen(variants[i])) + 1);
        }
    }
}

static void read_name(const json_t *package, const char *type, char out[PACKAGE_URL_MAX])
{
    copy_member(package, "name", out);
    package_url_normalize_name(type != NULL ? type : "", out);
}

/* Is an entry of "affected" about the package in its release? An ecosystem that names no release,
 * such as "Debian", stands for all. */
static bool is_about(const json_t *affected, const struct subject *subject)
{
    const json_t *package = json_object_get(affected, "package");
    char name[PACKAGE_URL_MAX], other[PACKAGE_URL_MAX];
    const char *own = subject->ecosystem;
    size_t n;

    read_name(package, subject->origin.type, name);
    read_ecosystem(package, other);
    n = strlen(own) < strlen(other) ? strlen(own) : strlen(other);
    return strcasecmp(name, subject->name) == 0 && strncmp(own, other, n) == 0 &&
           (n == 0 || own[n] == other[n] || own[n] == ':' || other[n] == ':');
}

/* --- fixes ------------------------------------------------------------------------------------ */

static struct numbers numbers_of(const char *version)
{
    struct numbers numbers = {};
    const char *at = scan_bare_version(version);
    char *end;

    if (at != version) {
        numbers.epoch = strtoull(version, NULL, 10);
    }
    while (numbers.n < NUMBERS_MAX && isdigit((unsigned char)*at)) {
        numbers.parts[numbers.n++] = strtoull(at, &end, 10);
        at = *end == '.' ? end + 1 : "";
    }
    return numbers;
}

/* Ecosystems order suffixes in different ways, but agree on the numbers before them. Epochs that
 * differ decide nothing, because reports may leave them out. */
static bool is_surely_before(const struct numbers *a, const struct numbers *b)
{
    for (size_t i = 0; i < a->n && i < b->n && a->epoch == b->epoch; i++) {
        if (a->parts[i] != b->parts[i]) {
            return a->parts[i] < b->parts[i];
        }
    }
    return false;
}

/* The ranges of the type GIT have commits in place of versions. */
static void take_fixes(const json_t *range, const struct subject *subject, struct group *group)
{
    const json_t *events = read_is_text(range, "type", "GIT") ? NULL
                                                              : json_object_get(range, "events");

    for (size_t i = 0; i < json_array_size(events); i++) {
        json_t *fixed = json_object_get(json_array_get(events, i), "fixed");

        if (json_string_length(fixed) > 0) {
            struct numbers numbers = numbers_of(json_string_value(fixed));

            json_array_append(group->fixed, fixed);
            group->has_later_fix = group->has_later_fix ||
                                   !is_surely_before(&numbers, &subject->version);
        }
    }
}

/* --- groups ----------------------------------------------------------------------------------- */

/* holder: a record, or an entry of its "affected". Debian marks some urgencies with stars. */
static void take_ratings(const json_t *holder, struct group *group)
{
    static const char *const places[] = {"database_specific", "ecosystem_specific"};
    static const char *const keys[] = {"severity", "urgency", "ubuntu_priority"};

    json_array_extend(group->scores, json_object_get(holder, "severity"));
    for (size_t i = 0; i < sizeof places / sizeof places[0]; i++) {
        for (size_t k = 0; k < sizeof keys / sizeof keys[0]; k++) {
            const char *word = json_member_string(json_object_get(holder, places[i]), keys[k]);

            if (word != NULL) {
                json_array_append_new(group->words, json_stringn(word, strcspn(word, "*")));
            }
        }
    }
}

static void take_record(const json_t *record, const struct subject *subject, struct group *group)
{
    const json_t *all = json_object_get(record, "affected");

    json_array_extend(group->ids, json_object_get(record, "aliases"));
    json_array_extend(group->ids, json_object_get(record, "upstream"));
    take_ratings(record, group);
    for (size_t i = 0; i < json_array_size(all); i++) {
        const json_t *affected = json_array_get(all, i),
                     *ranges = json_object_get(affected, "ranges");

        if (!is_about(affected, subject)) {
            continue;
        }
        take_ratings(affected, group);
        for (size_t k = 0; k < json_array_size(ranges); k++) {
            take_fixes(json_array_get(ranges, k), subject, group);
        }
    }
    if (group->title == NULL) {
        group->title = read_either_text(record, "summary", "details");
    }
    if (group->url == NULL) {
        group->url =
            json_member_string(json_array_get(json_object_get(record, "references"), 0), "url");
    }
}

/* The tool's score comes first. It has none for records without a CVSS vector. */
static size_t severity_of_group(const json_t *json, const struct group *group)
{
    size_t severity = severity_worst(json_object_get(json, "max_severity"));

    severity = severity != SEVERITY_UNKNOWN ? severity : severity_worst(group->words);
    return severity != SEVERITY_UNKNOWN ? severity : severity_worst(group->scores);
}

/* Removes the group's records from those by ID, since each belongs to one group. */
static void add_group(struct scan_builder *builder, const struct reported_package *package,
                      const struct subject *subject, const json_t *json, json_t *records)
{
    json_t *ids = json_object_get(json, "ids");
    struct group group = {
        .ids = json_array(), .fixed = json_array(), .words = json_array(), .scores = json_array()};
    double score = severity_score(json_object_get(json, "max_severity"));
    const char *cve;

    json_array_extend(group.ids, ids);
    json_array_extend(group.ids, json_object_get(json, "aliases"));
    cve = read_only_cve(group.ids);
    for (size_t i = 0; i < json_array_size(ids); i++) {
        const char *id = json_string_value(json_array_get(ids, i));

        take_record(json_object_get(records, id), subject, &group);
        json_object_del(records, id);
    }
    scan_builder_add(builder, package,
                     &(struct reported_finding){
                         /* People know the CVE, but one of several cannot stand for the others. */
                         .id = cve != NULL && read_only_cve(group.ids) != NULL
                                   ? cve
                                   : json_string_value(json_array_get(ids, 0)),
                         .aliases = group.ids,
                         .severity = severity_of_group(json, &group),
                         /* Fixes on older branches alone do not help this version. */
                         .fixed = group.has_later_fix ? group.fixed : NULL,
                         .score = score > 0 ? score : severity_score(group.scores),
                         .title = group.title,
                         .url = group.url});
    json_decref(group.ids);
    json_decref(group.fixed);
    json_decref(group.words);
    json_decref(group.scores);
}

static void add_groups(struct scan_builder *builder, const struct reported_package *package,
                       const struct subject *subject, const json_t *entry)
{
    const json_t *all = scan_builder_list(builder, entry, "vulnerabilities");
    const json_t *groups = scan_builder_list(builder, entry, "groups");
    json_t *records = json_object();

    for (size_t i = 0; i < json_array_size(all); i++) {
        const char *id = json_member_string(json_array_get(all, i), "id");

        json_object_set(records, id != NULL ? id : "", json_array_get(all, i));
    }
    for (size_t i = 0; i < json_array_size(groups) && !scan_builder_has_failed(builder); i++) {
        add_group(builder, package, subject, json_array_get(groups, i), records);
    }
    if (json_object_size(records) > 0) {
        scan_builder_refuse(builder, "a vulnerability of OSV-Scanner's report is in no group");
    }
    json_decref(records);
}

static void add_entry(struct scan_builder *builder, const json_t *entry, const json_t *path)
{
    const json_t *json = json_object_get(entry, "package");
    struct reported_package package = {.purl = json_member_string(json, "purl"),
                                       .name = json_member_string(json, "name"),
                                       .version = json_member_string(json, "version"),
                                       .paths = path};
    struct subject subject = {
        .version = numbers_of(package.version != NULL ? package.version : "")};
    char purl[READ_URL_MAX];

    if (!json_is_object(json)) {
        scan_builder_refuse(builder, "an entry of OSV-Scanner's report has no package");
    }
    read_ecosystem(json, subject.ecosystem);
    subject.origin = origin_of(subject.ecosystem);
    read_name(json, subject.origin.type, subject.name);
    if (package.purl == NULL) {
        package.purl = read_package_url(&subject.origin, &package, purl);
    }
    scan_builder_add_package(builder, &package);
    add_groups(builder, &package, &subject, entry);
}

/* The report does not say whether the tool was asked to list all packages. */
void scan_read_osv(struct scan_builder *builder, const json_t *result)
{
    const json_t *sources = scan_builder_list(builder, result, "results");

    for (size_t i = 0; i < json_array_size(sources); i++) {
        const json_t *source = json_array_get(sources, i);
        const json_t *entries = scan_builder_list(builder, source, "packages");

        if (json_object_get(source, "packages") == NULL) {
            scan_builder_refuse(builder, "a result of OSV-Scanner's report has no packages");
        }
        for (size_t k = 0; k < json_array_size(entries) && !scan_builder_has_failed(builder); k++) {
            add_entry(builder, json_array_get(entries, k),
                      json_object_get(json_object_get(source, "source"), "path"));
        }
    }
}
