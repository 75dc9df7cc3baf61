#include "promotion/reports/scan_match.h"

#include "base/json.h"
#include "base/text/letters.h"
#include "base/text/package_url.h"

#include <ctype.h>
#include <stdio.h>
#include <stdlib.h>
#include <strings.h>

/* --- versions and packages -------------------------------------------------------------------- */

static size_t epoch_size(const char *version)
{
    size_t n = strspn(version, "0123456789");

    return version[n] == ':' && n > 0 ? n + 1 : 0;
}

const char *scan_bare_version(const char *version)
{
    return version[0] == 'v' && isdigit((unsigned char)version[1]) ? version + 1
                                                                   : version + epoch_size(version);
}

/* A package in one spelling. It must not be copied, since version may point into it. */
struct identity {
    bool has_url;
    struct package_url url;
    const char *version; /* Bare; "": unknown. */
    bool has_epoch;
    unsigned long epoch;
};

static void take_epoch(struct identity *identity, const char *text)
{
    identity->has_epoch = true;
    identity->epoch = strtoul(text, NULL, 10);
}

/* Trivy writes Go's modules in lower case, and NuGet ignores the case of names. */
static void fold_case(const char *type, char *name)
{
    if (strcmp(type, "golang") == 0 || strcmp(type, "nuget") == 0) {
        letters_lower(name);
    }
}

/* Tools write an epoch into the URL's version, into a qualifier, or only into the reported version.
 */
static void identity_read(const char *purl, const char *version, struct identity *out)
{
    char epoch[PACKAGE_URL_MAX];

    out->has_url = package_url_read_normal(purl, &out->url);
    out->has_epoch = false;
    out->epoch = 0;
    if (epoch_size(version) > 0) {
        take_epoch(out, version);
    }
    if (out->has_url) {
        fold_case(out->url.type, out->url.name);
        version = out->url.version[0] != '\0' ? out->url.version : version;
    }
    if (epoch_size(version) > 0) {
        take_epoch(out, version);
    } else if (out->has_url && package_url_qualifier(purl, "epoch", epoch)) {
        take_epoch(out, epoch);
    }
    out->version = scan_bare_version(version);
}

static const char *first_purl(const struct scan_package *package)
{
    return package->purls.first != package->purls.end ? package->purls.first : NULL;
}

/* The sizes keep the parts apart, whatever characters they have. */
static json_t *key_of(const char *type, const char *name, const struct identity *identity,
                      enum scan_likeness likeness)
{
    return likeness == SAME_PACKAGE
               ? json_sprintf("%zu %s %zu %s", strlen(type), type, strlen(name), name)
               : json_sprintf("%zu %s %zu %s %lu:%s", strlen(type), type, strlen(name), name,
                              identity->epoch, identity->version);
}

json_t *scan_package_key(const char *purl, const char *name, const char *version)
{
    struct identity identity;

    identity_read(purl, version != NULL ? version : "", &identity);
    return identity.has_url ? key_of(identity.url.type, identity.url.name, &identity, SAME_VERSION)
                            : key_of("", name != NULL ? name : "", &identity, SAME_VERSION);
}

/* --- the same finding ------------------------------------------------------------------------- */

static bool is_cve(const char *id)
{
    return strncasecmp(id, "CVE-", 4) == 0;
}

void cve_count_add(struct cve_count *count, const char *id)
{
    if (is_cve(id)) {
        count->first = count->first != NULL ? count->first : id;
        count->has_several |= strcasecmp(id, count->first) != 0;
    }
}

const char *cve_count_name(struct cve_count count, const char *own)
{
    return count.first != NULL && !count.has_several ? count.first : own;
}

static struct cve_count count_cves(struct scan_texts ids)
{
    struct cve_count count = {};

    SCAN_TEXT_FOR_EACH (id, ids) {
        cve_count_add(&count, id);
    }
    return count;
}

const char *scan_finding_name(const struct scan_finding *finding)
{
    return cve_count_name(count_cves(finding->ids), finding->ids.first);
}

/* A finding with a package URL is in a set under that, and also under its package's name, where
 * only findings without one look. Those are in a third place, where all look. */
enum place { BY_URL, BY_NAME_WITH_URL, BY_NAME_ALONE };

/* What a set has: a finding, or a package with the name "". It must not be copied. */
struct entry {
    const char *name;
    const struct scan_package *package;
    enum scan_likeness likeness;
    struct identity identity;
};

static void entry_read(const char *name, const struct scan_package *package,
                       enum scan_likeness likeness, struct entry *out)
{
    out->name = name;
    out->package = package;
    out->likeness = likeness;
    identity_read(first_purl(package), package->version, &out->identity);
}

static void write_key(const struct entry *entry, enum place place, struct buffer *out)
{
    const struct identity *identity = &entry->identity;
    struct identity reported;
    json_t *package;

    if (place == BY_URL) {
        package = key_of(identity->url.type, identity->url.name, identity, entry->likeness);
    } else {
        /* A report without package URLs may lack the epochs too. */
        identity_read(NULL, scan_bare_version(entry->package->version), &reported);
        package = key_of("", entry->package->name, &reported, entry->likeness);
    }
    buffer_init(out, SCAN_REPORT_MAX * 2);
    buffer_print(out, "%d ", (int)place);
    for (const char *c = entry->name; *c != '\0'; c++) {
        buffer_append_byte(out, (uint8_t)toupper((unsigned char)*c));
    }
    buffer_append_byte(out, '\n');
    buffer_append(out, json_bytes(package));
    json_decref(package);
}

static json_t *find_at(const json_t *set, const struct entry *entry, enum place place)
{
    struct buffer key;
    json_t *value;

    write_key(entry, place, &key);
    value = json_object_get(set, buffer_string(&key));
    buffer_release(&key);
    return value;
}

static void put_at(json_t *set, const struct entry *entry, enum place place, json_t *value)
{
    struct buffer key;

    write_key(entry, place, &key);
    json_object_set_nocheck(set, buffer_string(&key), value);
    buffer_release(&key);
}

static json_t *find(const json_t *set, const char *name, const struct scan_package *package,
                    enum scan_likeness likeness)
{
    struct entry entry;
    json_t *value;

    entry_read(name, package, likeness, &entry);
    value = find_at(set, &entry, entry.identity.has_url ? BY_URL : BY_NAME_ALONE);
    return value != NULL
               ? value
               : find_at(set, &entry, entry.identity.has_url ? BY_NAME_ALONE : BY_NAME_WITH_URL);
}

static void put(json_t *set, const char *name, const struct scan_package *package,
                enum scan_likeness likeness, json_t *value)
{
    struct entry entry;

    entry_read(name, package, likeness, &entry);
    put_at(set, &entry, entry.identity.has_url ? BY_URL : BY_NAME_ALONE, value);
    if (entry.identity.has_url) {
        put_at(set, &entry, BY_NAME_WITH_URL, value);
    }
    json_decref(value);
}

json_t *scan_set_find(const json_t *set, const struct scan_finding *finding,
                      enum scan_likeness likeness)
{
    return find(set, scan_finding_name(finding), finding->package, likeness);
}

void scan_set_put(json_t *set, const struct scan_finding *finding, enum scan_likeness likeness,
                  json_t *value)
{
    put(set, scan_finding_name(finding), finding->package, likeness, value);
}

json_t *scan_set_find_package(const json_t *set, const struct scan_package *package,
                              enum scan_likeness likeness)
{
    return find(set, "", package, likeness);
}

void scan_set_put_package(json_t *set, const struct scan_package *package,
                          enum scan_likeness likeness, json_t *value)
{
    put(set, "", package, likeness, value);
}

/* --- the IDs in statements -------------------------------------------------------------------- */

bool scan_finding_has_id(const struct scan_finding *finding, const char *id)
{
    SCAN_TEXT_FOR_EACH (own, finding->ids) {
        if (strcasecmp(own, id) == 0) {
            return true;
        }
    }
    return false;
}

static bool is_exempt_in(struct scan_texts ids, const struct scan_package *package, scan_ask ask,
                         void *data)
{
    enum scan_verdict verdict;

    if (!count_cves(ids).has_several) {
        return ask(data, ids, package) == VERDICT_EXEMPT;
    }
    verdict = ask(data, scan_texts_of(ids.first), package);
    if (verdict != VERDICT_SILENT) {
        return verdict == VERDICT_EXEMPT;
    }
    SCAN_TEXT_FOR_EACH (id, ids) {
        if (is_cve(id) && ask(data, scan_texts_of(id), package) != VERDICT_EXEMPT) {
            return false;
        }
    }
    return true;
}

bool scan_finding_is_exempt(const struct scan_finding *finding, scan_ask ask, void *data)
{
    struct scan_package package = *finding->package;
    struct scan_texts purls = scan_texts_or_unknown(package.purls);

    SCAN_TEXT_FOR_EACH (purl, purls) {
        package.purls = scan_texts_of(purl);
        if (!is_exempt_in(finding->ids, &package, ask, data)) {
            return false;
        }
    }
    return true;
}

/* --- the packages in statements --------------------------------------------------------------- */

/* For a package that has only a name. Scanners leave out the distribution, and write Maven's
 * "group/artifact" with a colon. Any other namespace is part of the name. */
static bool is_called(const struct package_url *wanted, const char *reported, enum scan_doubt doubt)
{
    const char *last = strrchr(wanted->name, '/');
    bool may_be_short = doubt == DOUBT_INCLUDES || package_url_is_of_system(wanted->type);
    char name[PACKAGE_URL_MAX];

    if (reported[0] == '\0' || (size_t)snprintf(name, sizeof name, "%s", reported) >= sizeof name) {
        return doubt == DOUBT_INCLUDES && reported[0] == '\0';
    }
    if (strcmp(wanted->type, "maven") == 0 && strchr(name, ':') != NULL) {
        *strchr(name, ':') = '/';
    }
    package_url_normalize_name(wanted->type, name);
    fold_case(wanted->type, name);
    return strcmp(name, wanted->name) == 0 ||
           (may_be_short && last != NULL && strcmp(name, last + 1) == 0);
}

static bool has_version(const struct identity *wanted, const struct identity *found,
                        enum scan_doubt doubt)
{
    if (wanted->version[0] == '\0' || found->version[0] == '\0') {
        return wanted->version[0] == '\0' || doubt == DOUBT_INCLUDES;
    }
    return strcmp(wanted->version, found->version) == 0 &&
           (!wanted->has_epoch || !found->has_epoch || wanted->epoch == found->epoch);
}

/* Grype writes "debian-12" where Trivy writes "debian-12.5". */
static bool is_same_release(const char *a, const char *b)
{
    size_t n = strlen(a) < strlen(b) ? strlen(a) : strlen(b);

    return strncmp(a, b, n) == 0 && (a[n] == b[n] || a[n] == '.' || b[n] == '.');
}

static bool has_qualifiers(const char *wanted, const char *found, enum scan_doubt doubt)
{
    char key[PACKAGE_URL_MAX], a[PACKAGE_URL_MAX], b[PACKAGE_URL_MAX];

    if (doubt == DOUBT_EXCLUDES && package_url_arch(wanted, a) && !package_url_arch(found, b)) {
        return false;
    }
    for (const char *at = strchr(wanted, '?'); at != NULL; at = strchr(at + 1, '&')) {
        snprintf(key, sizeof key, "%.*s", (int)strcspn(at + 1, "=&#"), at + 1);
        if (package_url_qualifier(wanted, key, a) && package_url_qualifier(found, key, b) &&
            !(strcasecmp(key, "distro") == 0 ? is_same_release(a, b) : strcmp(a, b) == 0)) {
            return false;
        }
    }
    return true;
}

/* purl: one of the package's; "": it has none. */
static bool matches_as(const struct scan_package *package, const char *purl, const char *text,
                       const struct identity *wanted, enum scan_doubt doubt)
{
    struct identity found;

    identity_read(purl, package->version, &found);
    return (found.has_url ? strcmp(wanted->url.type, found.url.type) == 0 &&
                                strcmp(wanted->url.name, found.url.name) == 0
                          : is_called(&wanted->url, package->name, doubt)) &&
           has_version(wanted, &found, doubt) && has_qualifiers(text, purl, doubt);
}

/* Is the text NAME@VERSION? A name may have an "@" of its own, so the package's name splits it. */
static bool is_name_and_version(const struct scan_package *package, const char *text,
                                enum scan_doubt doubt)
{
    size_t size = strlen(package->name);
    struct identity wanted, found;

    if (size == 0 || strncmp(text, package->name, size) != 0 || text[size] != '@') {
        return false;
    }
    identity_read(NULL, text + size + 1, &wanted);
    identity_read(NULL, package->version, &found);
    return wanted.version[0] != '\0' && has_version(&wanted, &found, doubt);
}

bool scan_package_matches(const struct scan_package *package, const char *wanted,
                          enum scan_doubt doubt)
{
    struct scan_texts purls = scan_texts_or_unknown(package->purls);
    bool is_one_enough = doubt == DOUBT_INCLUDES;
    struct identity identity;

    if (strncasecmp(wanted, "pkg:", 4) != 0) {
        return strcmp(wanted, package->name) == 0 || is_name_and_version(package, wanted, doubt);
    }
    identity_read(wanted, "", &identity);
    SCAN_TEXT_FOR_EACH (purl, purls) {
        /* A package URL that is too long to read still matches itself. */
        bool matches = strcmp(purl, wanted) == 0 ||
                       (identity.has_url && matches_as(package, purl, wanted, &identity, doubt));

        if (matches == is_one_enough) {
            return matches;
        }
    }
    return !is_one_enough;
}
