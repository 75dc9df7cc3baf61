#include "promotion/gates/denied_package.h"

#include "base/bytes.h"
#include "base/text/package_url.h"
#include "base/text/wildcard.h"
#include "promotion/reports/scan_match.h"

#include <stdio.h>
#include <string.h>
#include <strings.h>

void denied_package_read(struct denied_package *denied)
{
    denied->is_url = package_url_read_normal(denied->purl, &denied->url);
    if (!denied->is_url) {
        denied->url = (struct package_url){.type = "*"};
        if (!package_url_decode(denied->purl, denied->url.name)) {
            denied->url.name[0] = '\0';
        }
    }
}

/* --- matching --------------------------------------------------------------------------------- */

/* Some package managers ignore letter case in names, and tools copy the names as they find them. */
bool denied_package_matches_text(const struct denied_package *denied, const char *text,
                                 bool in_any_case)
{
    const char *version = strrchr(text, '@');
    char name[256];
    const json_t *pattern;
    size_t i;

    snprintf(name, sizeof name, "%.*s",
             (int)(version != NULL ? (size_t)(version - text) : strlen(text)), text);
    if (!(in_any_case ? wildcard_matches_any_case(denied->purl, name)
                      : wildcard_matches(denied->purl, name))) {
        return false;
    }
    json_array_foreach(denied->versions, i, pattern)
    {
        if (wildcard_matches(json_string_value(pattern), version != NULL ? version + 1 : "")) {
            return true;
        }
    }
    return denied->versions == NULL;
}

/* A name without a type matches a package of any type, with or without its namespace. */
static bool has_name(const struct denied_package *denied, const struct package_url *url)
{
    const char *slash = strrchr(url->name, '/');
    char name[PACKAGE_URL_MAX];

    if (!wildcard_matches(denied->url.type, url->type)) {
        return false;
    }
    if (strchr(denied->url.type, '*') == NULL) {
        return wildcard_matches_any_case(denied->url.name, url->name);
    }
    memcpy(name, denied->url.name, sizeof name);
    package_url_normalize_name(url->type, name);
    return wildcard_matches_any_case(name, url->name) ||
           (slash != NULL && wildcard_matches_any_case(name, slash + 1));
}

/* A package without an epoch has the epoch 0. Go's versions match with and without their "v". */
static bool is_version(const char *written, const char *version)
{
    char pattern[PACKAGE_URL_MAX];

    if (!package_url_decode(written, pattern)) {
        return false;
    }
    if (strchr(pattern, ':') == NULL ||
        (strncmp(pattern, "0:", 2) == 0 && strchr(version, ':') == NULL)) {
        return wildcard_matches_any_case(scan_bare_version(pattern), scan_bare_version(version));
    }
    return wildcard_matches_any_case(pattern, version);
}

bool denied_package_matches(const struct denied_package *denied, const char *text,
                            const struct package_url *url)
{
    if (denied_package_matches_text(denied, text, true)) {
        return true;
    }
    if (url == NULL || !has_name(denied, url)) {
        return false;
    }
    for (size_t i = 0; i < json_array_size(denied->versions); i++) {
        if (is_version(json_string_value(json_array_get(denied->versions, i)), url->version)) {
            return true;
        }
    }
    return denied->versions == NULL;
}

/* --- entries that match nothing --------------------------------------------------------------- */

/* Tools have types beyond those of the specification, so only the usual mistakes are refused. */
static bool is_mistaken_type(const char *type)
{
    static const char *const mistakes[] = {
        "alpine", "apt",    "crate", "crates",   "debian", "dnf",    "dpkg",   "go",  "gomod",
        "gradle", "jar",    "java",  "js",       "mvn",    "node",   "nodejs", "php", "pip",
        "python", "redhat", "ruby",  "rubygems", "rust",   "ubuntu", "yarn",   "yum"};

    for (size_t i = 0; i < sizeof mistakes / sizeof mistakes[0]; i++) {
        if (strcmp(type, mistakes[i]) == 0) {
            return true;
        }
    }
    return false;
}

static const char *fault_of_url(const struct package_url *url)
{
    enum package_namespace namespace = package_url_namespace(url->type);
    bool has_namespace = strchr(url->name, '/') != NULL;

    if (is_mistaken_type(url->type)) {
        return "use the type that SBOMs have, such as apk, cargo, deb, gem, golang, maven, npm, "
               "pypi or rpm";
    }
    if (namespace == NAMESPACE_REQUIRED && !has_namespace && strchr(url->name, '*') == NULL) {
        return "add the namespace, as in pkg:deb/debian/bash or pkg:maven/*/log4j-core";
    }
    if (namespace == NAMESPACE_PROHIBITED && has_namespace) {
        return "leave out the namespace, which packages of this type do not have";
    }
    if (strcmp(url->type, "npm") == 0 && has_namespace && strchr("@*", url->name[0]) == NULL) {
        return "begin the scope with %40, as in pkg:npm/%40angular/core";
    }
    if (strcmp(url->type, "generic") != 0 && strpbrk(url->name, " ,=<>") != NULL) {
        return "name one package in each entry, and list its versions under versions";
    }
    return strcmp(url->type, "maven") == 0 && strchr(url->name, ':') != NULL
               ? "separate the group from the artifact with a slash"
               : NULL;
}

const char *denied_package_fault(const struct denied_package *denied)
{
    const char *purl = denied->purl;
    size_t type = strcspn(purl, "/:");
    bool lacks_scheme = purl[type] != '\0' && strchr(purl, '*') == NULL && type < 24;
    char word[24] = "";

    if (denied->is_url) {
        return fault_of_url(&denied->url);
    }
    if (lacks_scheme) { /* As in "npm/left-pad". Other names may be those of modules or files. */
        memcpy(word, purl, type);
        lacks_scheme = strcmp(word, "npm") == 0 || strcmp(word, "golang") == 0 ||
                       package_url_namespace(word) != NAMESPACE_OPTIONAL;
    }
    return purl[0] == '\0' || purl[0] == ' ' || lacks_scheme ||
                   (strncasecmp(purl, "pkg:", 4) == 0 && strchr(purl, '*') == NULL)
               ? "write a package URL with a type and a name, such as pkg:npm/event-stream"
               : NULL;
}

const char *denied_version_fault(const char *version)
{
    struct bytes text = bytes_of_string(version);

    return text.size == 0 || version[0] == '^' || version[0] == '~' ||
                   strpbrk(version, " ,<>=|[]") != NULL ||
                   bytes_ends_with(text, BYTES_LITERAL(".x"))
               ? "list each version instead of a range, or use * as in 2.14.*"
               : NULL;
}
