#include "promotion/record/scan_search.h"

#include "base/bytes.h"
#include "base/bytes_trim.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/evidence/scan_list.h"
#include "promotion/evidence/scan_result.h"
#include "promotion/evidence/severity.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

constexpr unsigned VERSIONS_MAX =
    50; /* The most versions that are listed for one package in one image. */

/* --- entries ---------------------------------------------------------------------------------- */

/* Cut off the version of "openssl@3.0.1", which entries have from a package's second version on,
 * and return it. */
static const char *split_version(const json_t *details, char *package)
{
    const json_t *versions = json_object_get(json_object_get(details, "versions"), package);
    char *at = strrchr(package, '@');

    if (versions == NULL && at != NULL && at != package) {
        *at = '\0';
        return at + 1;
    }
    return json_array_size(versions) == 1 ? json_string_value(json_array_get(versions, 0)) : NULL;
}

/* A list of texts such as "CVE-2026-1111 openssl", or only their number. */
static const json_t *entries_of(const json_t *details, size_t severity, bool is_fixable)
{
    const json_t *lists = json_object_get(details, "vulnerabilities");

    return json_object_get(json_object_get(lists, severity_names[severity]),
                           is_fixable ? "fixable" : "unfixable");
}

static void visit_entries(const json_t *details, size_t severity, bool is_fixable, scan_visit visit,
                          void *data)
{
    const json_t *fixes =
        json_object_get(json_object_get(details, "fixes"), severity_names[severity]);
    const json_t *entries = entries_of(details, severity, is_fixable);
    struct scan_entry entry = {.severity = severity, .is_fixable = is_fixable};

    for (size_t i = 0; i < json_array_size(entries); i++) {
        const char *text = json_string_value(json_array_get(entries, i));
        const json_t *fix = is_fixable ? json_array_get(fixes, i) : NULL;
        size_t size;

        if (text == NULL) {
            continue;
        }
        size = strcspn(text, " ");
        snprintf(entry.id, sizeof entry.id, "%.*s", (int)size, text);
        snprintf(entry.package, sizeof entry.package, "%s", text + size + (text[size] == ' '));
        entry.version = split_version(details, entry.package);
        entry.fixed_in = json_string_length(fix) > 0 ? json_string_value(fix) : NULL;
        visit(data, &entry);
    }
}

void scan_each(const json_t *details, scan_visit visit, void *data)
{
    for (size_t severity = 0; severity < SEVERITIES; severity++) {
        visit_entries(details, severity, false, visit, data);
        visit_entries(details, severity, true, visit, data);
    }
}

static size_t count_of(const json_t *entries)
{
    return json_integer_value(entries) > 0 ? (size_t)json_integer_value(entries)
                                           : json_array_size(entries);
}

size_t scan_count(const json_t *details, size_t severity)
{
    return count_of(entries_of(details, severity, false)) +
           count_of(entries_of(details, severity, true));
}

bool scan_is_only_counted(const json_t *details, size_t severity)
{
    return json_is_integer(entries_of(details, severity, false)) ||
           json_is_integer(entries_of(details, severity, true));
}

json_t *scan_entry_json(const struct scan_entry *entry)
{
    return json_pack("{s:s, s:s?, s:s?, s:s, s:b, s:s?}", "vulnerability", entry->id, "package",
                     entry->package[0] != '\0' ? entry->package : NULL, "version", entry->version,
                     "severity", severity_names[entry->severity], "is_fixable",
                     (int)entry->is_fixable, "fixed_in", entry->fixed_in);
}

/* --- the query -------------------------------------------------------------------------------- */

static bool copy(char out[SCAN_QUERY_MAX + 1], struct bytes text)
{
    if (text.size > SCAN_QUERY_MAX || bytes_find(text, '\0') >= 0) {
        return false;
    }
    snprintf(out, SCAN_QUERY_MAX + 1, BYTES_FMT, BYTES_ARG(text));
    return true;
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
    id = bytes_trim(id);
    package = bytes_trim(package);
    if (id.size > 0 && !scan_id_is_plausible(id)) {
        return fail(why, ERROR_INVALID,
                    "a vulnerability search does not accept wildcards or lists: specify one "
                    "complete id, such as CVE-2026-1111");
    }
    if (bytes_find(package, '*') >= 0 || bytes_find(package, '?') >= 0) {
        return fail(why, ERROR_INVALID,
                    "a package search does not accept wildcards: specify the complete name, such "
                    "as log4j-core");
    }
    if (id.size + package.size == 0 || !copy(out->id, id) || !copy(out->package, package)) {
        return fail(why, ERROR_INVALID,
                    "specify what to search for: ?cve=CVE-2026-1111 or ?package=openssl");
    }
    letters_to_capitals(out->id);
    out->is_for_installed = out->is_part = false;
    return OK;
}

static struct bytes without_group(struct bytes name)
{
    size_t start = (size_t)(bytes_find(name, ':') + 1);

    return bytes_slice(name, start, name.size);
}

/* Ignores letter case. */
static bool has_text(struct bytes text, const char *part, size_t size)
{
    const uint8_t *found = text.data, *end = text.data + text.size;
    size_t i;

    if (size == 0) {
        return true;
    }
    /* Most ids end in digits, which have no letter case. */
    if (strspn(part, "0123456789") == size) {
        return memmem(text.data, text.size, part, size) != NULL;
    }
    for (; found + size <= end; found++) {
        for (i = 0; i < size && toupper(found[i]) == toupper((unsigned char)part[i]); i++) {
        }
        if (i == size) {
            return true;
        }
    }
    return false;
}

static bool is_wanted_package(const struct scan_query *query, struct bytes name)
{
    struct bytes wanted = bytes_of_string(query->package);

    if (query->is_part) {
        return name.size <= SCAN_QUERY_MAX && has_text(name, query->package, wanted.size);
    }
    return wanted.size == 0 || bytes_equal(name, wanted) ||
           (query->is_for_installed &&
            (bytes_equal(without_group(name), wanted) || bytes_equal(name, without_group(wanted))));
}

/* --- the quick test --------------------------------------------------------------------------- */

static bool has_exactly(struct bytes text, const char *part)
{
    return text.size > 0 && memmem(text.data, text.size, part, strlen(part)) != NULL;
}

/* Quotes inside of JSON strings are escaped, so these patterns only match members. */
bool scan_text_is_report(struct bytes text)
{
    return has_exactly(text, "\"vulnerabilities\":{");
}

bool scan_text_is_truncated(struct bytes text)
{
    return has_exactly(text, "\"truncated\":true");
}

bool scan_text_has_gap(struct bytes text, bool is_of_registry)
{
    if (has_exactly(text, "\"nothing\":\"") || has_exactly(text, "\"incomplete\":[{")) {
        return true;
    }
    return is_of_registry && !has_exactly(text, "\"incomplete\":[]");
}

bool scan_installed_is_cut(struct bytes installed)
{
    return bytes_equal_string(installed, SCAN_INSTALLED_CUT) ||
           bytes_ends_with(installed, BYTES_LITERAL("\n" SCAN_INSTALLED_CUT));
}

struct bytes scan_query_short_package(const struct scan_query *query)
{
    struct bytes package = bytes_of_string(query->package);

    return query->is_part ? package : without_group(package);
}

static bool may_have_package(const struct scan_query *query, struct bytes text)
{
    struct bytes name = scan_query_short_package(query);

    if (query->is_part) {
        return text.size > 0 && has_text(text, query->package, name.size);
    }
    return name.size == 0 ||
           (text.size > 0 && memmem(text.data, text.size, name.data, name.size) != NULL);
}

bool scan_query_may_match(const struct scan_query *query, struct bytes facts)
{
    /* Long reports store the prefixes of ids separately. */
    const char *end = query->id + scan_id_prefix(query->id);

    return has_text(facts, end, strlen(end)) && may_have_package(query, facts);
}

/* --- matches ---------------------------------------------------------------------------------- */

struct search {
    const struct scan_query *query;
    const json_t *details;
    json_t *list, *seen;
    bool has_match;
};

static bool is_same(const char *id, const char *capitals)
{
    return id != NULL && strcasecmp(id, capitals) == 0;
}

/* True if the query names the id or one of its aliases. */
static bool is_wanted(const struct search *search, const char *id)
{
    const json_t *names = json_object_get(json_object_get(search->details, "aliases"), id), *name;
    bool is_found = search->query->id[0] == '\0' || is_same(id, search->query->id);
    size_t i;

    json_array_foreach(names, i, name)
    {
        is_found = is_found || is_same(json_string_value(name), search->query->id);
    }
    return is_found;
}

bool scan_match_is_new(json_t *seen, const json_t *match)
{
    json_t *bare = json_copy((json_t *)(uintptr_t)match);
    char *key;
    bool is_new;

    /* Two scanners may know different aliases for the same finding. */
    json_object_del(bare, "aliases");
    key = json_dumps(bare, JSON_COMPACT);
    json_decref(bare);
    is_new = key != NULL && json_object_get(seen, key) == NULL;
    if (is_new) {
        json_object_set_new(seen, key, json_true());
    }
    free(key);
    return is_new;
}

static void add(struct search *search, json_t *value)
{
    search->has_match = true;
    if (scan_match_is_new(search->seen, value)) {
        json_array_append(search->list, value);
    }
    json_decref(value);
}

static void take_entry(void *data, const struct scan_entry *entry)
{
    struct search *search = data;

    if (is_wanted(search, entry->id) &&
        is_wanted_package(search->query, bytes_of_string(entry->package))) {
        json_t *match = scan_entry_json(entry);
        json_t *aliases = json_object_get(json_object_get(search->details, "aliases"), entry->id);

        if (json_array_size(aliases) > 0) {
            json_object_set(match, "aliases", aliases);
        }
        add(search, match);
    }
}

/* Long reports keep only the ids of the least severe vulnerabilities: {"CVE-2026-": "1111 1112
 * "}. */
static void take_unnamed(struct search *search)
{
    const char *id = search->query->id;
    char prefix[SCAN_QUERY_MAX + 1], end[SCAN_QUERY_MAX + 3];
    size_t size = scan_id_prefix(id);
    const char *ids;

    snprintf(prefix, sizeof prefix, "%.*s", (int)size, id);
    snprintf(end, sizeof end, " %s ", id + size);
    ids = json_member_string(json_object_get(search->details, "unnamed"), prefix);
    if (ids == NULL || search->query->package[0] != '\0' || id[0] == '\0') {
        return;
    }
    if (strncmp(ids, end + 1, strlen(end) - 1) == 0 || strstr(ids, end) != NULL) {
        struct scan_entry entry = {.severity = SEVERITY_UNKNOWN};

        memcpy(entry.id, id, sizeof entry.id);
        add(search, scan_entry_json(&entry));
    }
}

bool scan_query_match(const struct scan_query *query, const json_t *details, json_t *list)
{
    struct search search = {query, details, list, json_object(), false};

    for (size_t i = 0; i < json_array_size(list); i++) {
        (void)scan_match_is_new(search.seen, json_array_get(list, i));
    }
    scan_each(details, take_entry, &search);
    take_unnamed(&search);
    json_decref(search.seen);
    return search.has_match || query->id[0] == '\0' ||
           json_object_get(details, "truncated") == NULL ||
           json_object_get(details, "unnamed") != NULL;
}

/* --- installed packages ----------------------------------------------------------------------- */

/* Take the text before the separator, or all of it. */
static struct bytes take_field(struct bytes *rest, uint8_t separator)
{
    ptrdiff_t at = bytes_find(*rest, separator);
    struct bytes field = at >= 0 ? bytes_slice(*rest, 0, (size_t)at) : *rest;

    *rest = bytes_slice(*rest, field.size + 1, rest->size);
    return field;
}

static json_t *field_json(struct bytes field)
{
    bool is_sound = field.size > 0 && field.size <= SCAN_QUERY_MAX;
    json_t *text = is_sound ? json_stringn((const char *)field.data, field.size) : NULL;

    return text != NULL ? text : json_null();
}

bool scan_has_version(const json_t *list, const json_t *installed)
{
    struct bytes name = without_group(json_member_bytes(installed, "package"));
    const json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        if (json_equal(json_object_get(entry, "version"), json_object_get(installed, "version")) &&
            bytes_equal(without_group(json_member_bytes(entry, "package")), name) &&
            json_is_true(json_object_get(entry, "is_cut")) ==
                json_is_true(json_object_get(installed, "is_cut"))) {
            return true;
        }
    }
    return false;
}

static void add_installed(json_t *list, struct bytes name, struct bytes version, bool is_cut)
{
    json_t *value = json_pack("{s:n, s:o, s:o, s:n, s:b, s:n, s:o*}", "vulnerability", "package",
                              field_json(name), "version", field_json(version), "severity",
                              "is_fixable", 0, "fixed_in", "is_cut", is_cut ? json_true() : NULL);

    if (!scan_has_version(list, value)) {
        json_array_append(list, value);
    }
    json_decref(value);
}

void scan_query_match_installed(const struct scan_query *query, struct bytes installed,
                                json_t *list)
{
    struct bytes rest = may_have_package(query, installed) ? installed : BYTES_NONE;
    size_t n = 0;

    while (rest.size > 0 && n <= VERSIONS_MAX) {
        struct bytes version = take_field(&rest, '\n');
        struct bytes name = take_field(&version, '\t');

        if (name.size > 0 && is_wanted_package(query, name) && ++n <= VERSIONS_MAX) {
            add_installed(list, name, version, false);
        }
    }
    if (n > VERSIONS_MAX || scan_installed_is_cut(installed)) {
        add_installed(list, bytes_of_string(query->package), BYTES_NONE, true);
    }
}
