#include "promotion/evidence/sbom.h"

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/package_url.h"
#include "promotion/evidence/evidence.h"
#include "promotion/evidence/license.h"
#include "promotion/evidence/payload.h"
#include "promotion/evidence/refusal.h"
#include "promotion/evidence/report.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

/* The details of an SBOM that a fact keeps:
 *
 *   {"format": "spdx", "time": "...Z", "packages": ["pkg:deb/debian/openssl@3.0.11", "name@1.0"],
 *    "licenses": {"GPL-3.0-only": "bash"}}
 *
 * packages: the package URL without its qualifiers, or else name and version. If they differ from
 * it, the URL is followed by its normal form, and by that form with each other version that the
 * SBOM gives the package. licenses: see license.h.
 *
 * CycloneDX also lists files. Those without a version or package URL are the last "files" entries
 * of packages, and are dropped if room runs out; their licenses stay. "filesOmitted" then says that
 * names are missing. Gates below LEVEL_11 do not know this mark, so "truncated" is set for them. */

constexpr int PACKAGE_MAX = 255;

struct sbom {
    json_t *packages, *licenses, *files;
    size_t n;
    bool lacks_files; /* See payload_skip_lists(). */
};

/* Add the URL, unless it is among the entries from first on. */
static void add_url(json_t *list, size_t first, const struct package_url *url)
{
    char text[PACKAGE_URL_TEXT_MAX];

    package_url_write(url, text);
    for (size_t i = first; i < json_array_size(list); i++) {
        if (bytes_equal_string(json_bytes(json_array_get(list, i)), text)) {
            return;
        }
    }
    json_array_append_new(list, json_string(text));
}

/* People write versions as the package manager prints them, with the epoch. Tools move that into a
 * qualifier, or have it only in the SBOM's own field for the version, which may be NULL. */
static void add_spellings(json_t *list, size_t first, const char *purl, const char *version)
{
    struct package_url url, other;
    char epoch[PACKAGE_URL_MAX];

    if (!package_url_read_normal(purl, &url)) {
        return;
    }
    add_url(list, first, &url);
    other = url;
    if (package_url_qualifier(purl, "epoch", epoch) && epoch[0] != '\0' &&
        strchr(url.version, ':') == NULL &&
        snprintf(other.version, sizeof other.version, "%s:%s", epoch, url.version) <
            PACKAGE_URL_MAX) {
        add_url(list, first, &other);
    }
    if (version != NULL && version[0] != '\0' &&
        snprintf(other.version, sizeof other.version, "%s", version) < PACKAGE_URL_MAX) {
        add_url(list, first, &other);
    }
}

static void add_package(struct sbom *sbom, json_t *list, const char *purl, const char *name,
                        const char *version)
{
    size_t first = json_array_size(list);
    char text[PACKAGE_MAX + 1];

    if (purl != NULL) {
        snprintf(text, sizeof text, "%.*s", (int)strcspn(purl, "?#"), purl);
    } else {
        snprintf(text, sizeof text, "%s%s%s", name != NULL ? name : "", version != NULL ? "@" : "",
                 version != NULL ? version : "");
    }
    sbom->n++;
    /* json_string() fails for a name that was cut within a character, but the package must not be
     * missing. */
    if (json_array_append_new(list, json_string(text)) != 0) {
        json_array_append_new(list, json_string(purl != NULL ? purl : name));
    }
    add_spellings(list, first, purl, version);
}

/* --- SPDX ------------------------------------------------------------------------------------- */

/* SPDX also allows the type's full URI, "http://spdx.org/rdf/references/purl". */
static bool is_purl_type(const char *type)
{
    const char *slash = strrchr(type, '/');

    return strcasecmp(slash != NULL ? slash + 1 : type, "purl") == 0;
}

/* Add a package by its URLs, or by its name if it has none. */
static void add_spdx(struct sbom *sbom, const json_t *package, const char *name)
{
    const char *version = json_member_string(package, "versionInfo");
    const json_t *reference;
    size_t i, n = 0;

    json_array_foreach(json_object_get(package, "externalRefs"), i, reference)
    {
        const char *type = json_member_string(reference, "referenceType");
        const char *purl = json_member_string(reference, "referenceLocator");

        if (type != NULL && purl != NULL && is_purl_type(type)) {
            add_package(sbom, sbom->packages, purl, name, version);
            n++;
        }
    }
    if (n == 0) {
        add_package(sbom, sbom->packages, NULL, name, version);
    }
}

static void read_spdx(struct sbom *sbom, const json_t *document)
{
    const json_t *package, *license;
    size_t i, k;

    json_array_foreach(json_object_get(document, "packages"), i, package)
    {
        const char *name = json_member_string(package, "name");

        add_spdx(sbom, package, name);
        license_add_expression(sbom->licenses, json_member_string(package, "licenseConcluded"),
                               name);
        license_add_expression(sbom->licenses, json_member_string(package, "licenseDeclared"),
                               name);
        json_array_foreach(json_object_get(package, "licenseInfoFromFiles"), k, license)
        {
            license_add_expression(sbom->licenses, json_string_value(license), name);
        }
    }
    /* Licences without an SPDX identifier: "LicenseRef-1" in a package, and its name here. */
    json_array_foreach(json_object_get(document, "hasExtractedLicensingInfos"), i, license)
    {
        const char *id = json_member_string(license, "licenseId");
        const char *package_name = id != NULL ? json_member_string(sbom->licenses, id) : NULL;

        if (package_name != NULL) {
            license_add_name(sbom->licenses, json_member_string(license, "name"), package_name);
        }
    }
}

/* --- CycloneDX -------------------------------------------------------------------------------- */

static void read_licenses(struct sbom *sbom, const json_t *licenses, const char *package)
{
    const json_t *entry;
    size_t i;

    json_array_foreach(licenses, i, entry)
    {
        const json_t *license = json_object_get(entry, "license");

        license_add_expression(sbom->licenses, json_member_string(entry, "expression"), package);
        license_add_expression(sbom->licenses, json_member_string(license, "id"), package);
        license_add_name(sbom->licenses, json_member_string(license, "name"), package);
    }
}

static void read_components(struct sbom *sbom, const json_t *components);

/* A name that looks like a package URL is a package's, since a gate may deny it as one. */
static bool is_plain_file(const json_t *component, const char *name)
{
    return bytes_equal_string(json_member_bytes(component, "type"), "file") &&
           json_object_get(component, "purl") == NULL &&
           json_object_get(component, "version") == NULL &&
           (name == NULL || strncasecmp(name, "pkg:", 4) != 0);
}

static void read_component(struct sbom *sbom, const json_t *component)
{
    const char *name = json_member_string(component, "name");
    bool is_file = is_plain_file(component, name);

    sbom->lacks_files = sbom->lacks_files || (is_file && name == NULL);
    add_package(sbom, is_file ? sbom->files : sbom->packages, json_member_string(component, "purl"),
                name, json_member_string(component, "version"));
    read_licenses(sbom, json_object_get(component, "licenses"), name);
    read_licenses(sbom, json_object_get(json_object_get(component, "evidence"), "licenses"), name);
    /* At any depth, since a denied package may be among them. JSON_DEPTH_MAX ends the recursion. */
    read_components(sbom, json_object_get(component, "components"));
}

static void read_components(struct sbom *sbom, const json_t *components)
{
    const json_t *component;
    size_t i;

    json_array_foreach(components, i, component)
    {
        read_component(sbom, component);
    }
}

static void read_cyclonedx(struct sbom *sbom, const json_t *document, json_t *details)
{
    const json_t *own = json_object_get(json_object_get(document, "metadata"), "component");

    sbom->files = json_array();
    read_components(sbom, json_object_get(document, "components"));
    /* The subject of the SBOM, which alone is not a list of packages, unless it is a model. */
    if (own != NULL &&
        (sbom->n > 0 || bytes_equal_string(json_member_bytes(own, "type"), SBOM_MODEL_TYPE))) {
        read_component(sbom, own);
    }
    if (json_array_size(sbom->files) > 0) {
        json_array_extend(sbom->packages, sbom->files);
        json_object_set_new(details, "files",
                            json_integer((json_int_t)json_array_size(sbom->files)));
    }
    if (sbom->lacks_files) {
        json_object_set_new(details, "filesOmitted", json_true());
    }
    json_decref(sbom->files);
}

/* --- either format ---------------------------------------------------------------------------- */

bool sbom_is_type(struct bytes predicate_type)
{
    return bytes_starts_with(predicate_type, BYTES_LITERAL("https://spdx.dev/Document")) ||
           bytes_starts_with(predicate_type, BYTES_LITERAL("https://cyclonedx.org/bom"));
}

bool sbom_omit_files(json_t *details)
{
    json_t *packages = json_object_get(details, "packages");
    int64_t n = json_member_int(details, "files", 0);

    if (n == 0) {
        return false;
    }
    for (; n > 0; n--) {
        json_array_remove(packages, json_array_size(packages) - 1);
    }
    json_object_del(details, "files");
    json_object_set_new(details, "filesOmitted", json_true());
    json_object_set_new(details, "truncated", json_true());
    return true;
}

static enum error read_document(const json_t *document, json_t *details, struct refusal *refusal)
{
    const char *format = json_member_string(document, "bomFormat");
    struct sbom sbom = {.packages = json_array(), .licenses = json_object()};
    bool is_spdx = json_member_string(document, "spdxVersion") != NULL;
    bool is_cyclonedx = format != NULL && strcmp(format, "CycloneDX") == 0;

    json_object_set_new(details, "packages", sbom.packages);
    json_object_set_new(details, "licenses", sbom.licenses);
    if (!is_spdx && !is_cyclonedx) {
        return evidence_refuse(refusal, "PREDICATE_INVALID",
                               "the SBOM is neither SPDX 2 nor CycloneDX in JSON");
    }
    if (is_spdx) {
        read_spdx(&sbom, document);
        report_set_time(details, "time",
                        json_object_get(json_object_get(document, "creationInfo"), "created"));
    } else {
        read_cyclonedx(&sbom, document, details);
        report_set_time(details, "time",
                        json_object_get(json_object_get(document, "metadata"), "timestamp"));
    }
    json_object_set_new(details, "format", json_string(is_spdx ? "spdx" : "cyclonedx"));
    if (json_dumpb(details, NULL, 0, JSON_COMPACT) > EVIDENCE_PACKAGES_MAX) {
        (void)sbom_omit_files(details);
    }
    /* An SBOM without packages proves nothing. */
    return sbom.n > 0
               ? OK
               : evidence_refuse(refusal, "PREDICATE_INVALID", "the SBOM lists no package at all");
}

enum error report_sbom(const json_t *document, json_t *details, struct refusal *refusal)
{
    json_t *parsed = NULL;
    enum error error = OK;

    /* Some tools embed the document as a string. */
    if (json_is_string(document)) {
        error = evidence_json(json_bytes(document), "the SBOM in the statement", &parsed, refusal);
        document = parsed;
    }
    if (error == OK) {
        error = read_document(document, details, refusal);
    }
    json_decref(parsed);
    return error;
}
