#include "promotion/evidence/license.h"

#include "base/text/letters.h"
#include "base/text/wildcard.h"

#include <ctype.h>
#include <stdint.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

constexpr int LICENSE_MAX = 127;
constexpr int PACKAGE_MAX = 255;
/* More than fits into a fact (EVIDENCE_DETAILS_MAX). The limit is needed because anyone can push an
 * SBOM, and each licence in it has several names and a copy of the package's. */
constexpr int NAMES_MAX = 20000;

/* The usual spelling of common licences in policies. Identifiers are compared without regard to
 * letter case. */
static const char *const spellings[] = {"0BSD",
                                        "Apache-1.1",
                                        "Apache-2.0",
                                        "Artistic-1.0",
                                        "Artistic-2.0",
                                        "BSD-2-Clause",
                                        "BSD-3-Clause",
                                        "BSD-4-Clause",
                                        "BSL-1.0",
                                        "BUSL-1.1",
                                        "CC-BY-4.0",
                                        "CC-BY-NC-4.0",
                                        "CC-BY-NC-ND-4.0",
                                        "CC-BY-NC-SA-4.0",
                                        "CC-BY-ND-4.0",
                                        "CC-BY-SA-3.0",
                                        "CC-BY-SA-4.0",
                                        "CC0-1.0",
                                        "CDDL-1.0",
                                        "CDDL-1.1",
                                        "CPAL-1.0",
                                        "CPL-1.0",
                                        "EPL-1.0",
                                        "EPL-2.0",
                                        "EUPL-1.1",
                                        "EUPL-1.2",
                                        "Elastic-2.0",
                                        "ISC",
                                        "JSON",
                                        "MIT",
                                        "MPL-1.1",
                                        "MPL-2.0",
                                        "MS-PL",
                                        "MS-RL",
                                        "OSL-3.0",
                                        "OpenSSL",
                                        "PolyForm-Noncommercial-1.0.0",
                                        "QPL-1.0",
                                        "SSPL-1.0",
                                        "Sleepycat",
                                        "Unlicense",
                                        "WTFPL",
                                        "Zlib",
                                        NULL};

static void add(json_t *licenses, const char *name, const char *package)
{
    bool is_named = package != NULL && strnlen(package, PACKAGE_MAX + 1) <= PACKAGE_MAX;

    if (json_object_size(licenses) < NAMES_MAX && json_object_get(licenses, name) == NULL) {
        json_object_set_new(licenses, name, json_string(is_named ? package : ""));
    }
}

/* --- the licences of GNU ---------------------------------------------------------------------- */

/* A GNU licence: "GPLv2+", "gpl-2.0-or-later" and "GPL 2 or later" are the same. */
struct gnu {
    const char *family; /* "GPL" */
    char version[8];    /* "2.0"; "": not stated. */
    bool is_later;
};

/* Returns false if it is not a GNU licence. */
static bool read_gnu(const char *text, struct gnu *out)
{
    static const char *const families[] = {"AGPL", "LGPL", "GPL", "GFDL"};
    size_t size, i = 0;

    text += strncasecmp(text, "GNU ", 4) == 0 ? 4 : 0;
    while (i < sizeof families / sizeof families[0] &&
           strncasecmp(text, families[i], strlen(families[i])) != 0) {
        i++;
    }
    if (i == sizeof families / sizeof families[0]) {
        return false;
    }
    *out = (struct gnu){.family = families[i]};
    text += strlen(families[i]);
    text += *text == '-' || *text == '_' || *text == ' ';
    text += strncasecmp(text, "version ", 8) == 0 ? 8 : *text == 'v' || *text == 'V';
    size = strspn(text, "0123456789.");
    if (size > 0 && size <= 4) {
        snprintf(out->version, sizeof out->version, "%.*s%s", (int)size, text,
                 memchr(text, '.', size) == NULL ? ".0" : "");
    }
    text += size;
    out->is_later = *text == '+' || strcasestr(text, "later") != NULL;
    return !isalpha((unsigned char)*text);
}

/* Also add the short name, "GPL-2.0": tools and policies use it for all licences of that
 * version. */
static void add_gnu(json_t *licenses, const struct gnu *gnu, const char *package)
{
    static const char *const later[] = {"", "-*", "-or-later", "+", NULL};
    static const char *const only[] = {"", "-*", "-only", NULL};
    char text[LICENSE_MAX + 1];

    add(licenses, gnu->family, package);
    snprintf(text, sizeof text, "%s-*", gnu->family);
    add(licenses, text, package);
    for (const char *const *end = gnu->is_later ? later : only;
         gnu->version[0] != '\0' && *end != NULL; end++) {
        snprintf(text, sizeof text, "%s-%s%s", gnu->family, gnu->version, *end);
        add(licenses, text, package);
    }
}

/* --- identifiers ------------------------------------------------------------------------------ */

static void spell(char *text)
{
    for (const char *const *name = spellings; *name != NULL; name++) {
        if (strcasecmp(text, *name) == 0) {
            memcpy(text, *name, strlen(*name));
        }
    }
}

/* Add "Apache-*" and "Apache-2.*" for "Apache-2.0". */
static void add_patterns(json_t *licenses, const char *text, const char *package)
{
    char pattern[LICENSE_MAX + 2];

    for (const char *dash = strchr(text, '-'); dash != NULL; dash = strchr(dash + 1, '-')) {
        snprintf(pattern, sizeof pattern, "%.*s*", (int)(dash - text + 1), text);
        add(licenses, pattern, package);
    }
}

static void add_id(json_t *licenses, const char *id, const char *package)
{
    const char *own = strstr(id, "LicenseRef-");
    char text[LICENSE_MAX + 1];
    struct gnu gnu;
    size_t size;

    letters_copy(text, LICENSE_MAX + 1, id, strlen(id));
    add(licenses, text, package);
    if (own != NULL) {
        /* Tools write licences that are not on SPDX' list as "LicenseRef-GPLv2". */
        letters_copy(text, LICENSE_MAX + 1, own, strlen(own));
        add(licenses, text, package);
        add_patterns(licenses, text, package);
        memmove(text, text + strlen("LicenseRef-"), strlen(text + strlen("LicenseRef-")) + 1);
        if (text[0] == '\0') {
            return;
        }
        add(licenses, text, package);
    }
    if (read_gnu(text, &gnu)) {
        add_gnu(licenses, &gnu, package);
        return;
    }
    spell(text);
    add(licenses, text, package);
    add_patterns(licenses, text, package);
    size = strlen(text);
    if (size > 1 && text[size - 1] == '+') {
        while (size > 1 && text[size - 1] == '+') {
            text[--size] = '\0';
        }
        add_id(licenses, text, package);
    }
}

/* --- expressions and names -------------------------------------------------------------------- */

static bool is_word(const char *text, const char *const *words)
{
    while (*words != NULL && strcasecmp(*words, text) != 0) {
        words++;
    }
    return *words != NULL;
}

static const char *const operators[] = {"AND", "OR", "WITH", NULL};
static const char *const nothing[] = {"NONE", "NOASSERTION", NULL};

/* Read the next word of an expression; false at its end. */
static bool next_word(const char **expression, const char *separators, char word[LICENSE_MAX + 1])
{
    size_t size;

    *expression += strspn(*expression, separators);
    size = strcspn(*expression, separators);
    letters_copy(word, LICENSE_MAX + 1, *expression, size);
    *expression += size;
    return size > 0;
}

static void add_expression(json_t *licenses, const char *expression, const char *separators,
                           const char *package)
{
    char word[LICENSE_MAX + 1], before[LICENSE_MAX + 1] = "", pair[2 * LICENSE_MAX + 8];
    bool is_with = false;

    while (next_word(&expression, separators, word)) {
        if (is_word(word, operators)) {
            is_with = strcasecmp(word, "WITH") == 0;
            continue;
        }
        if (!is_word(word, nothing)) {
            add_id(licenses, word, package);
        }
        if (is_with) {
            snprintf(pair, sizeof pair, "%s WITH %s", before, word);
            add(licenses, pair, package);
        }
        is_with = false;
        memcpy(before, word, sizeof before);
    }
}

void license_add_expression(json_t *licenses, const char *expression, const char *package)
{
    if (expression != NULL) {
        add_expression(licenses, expression, " ()", package);
    }
}

/* True for a name: only in a name do words follow each other without an operator or a separator. */
static bool is_in_words(const char *text, const char *separators)
{
    char word[LICENSE_MAX + 1];
    bool is_after_id = false, is_id, is_next;

    do {
        is_next = strspn(text, separators) == strspn(text, " ");
        if (!next_word(&text, separators, word)) {
            return false;
        }
        is_id = !is_word(word, operators);
        is_next = is_next && is_id && is_after_id;
        is_after_id = is_id;
    } while (!is_next);
    return true;
}

/* Write the identifier of a licence given by its title: "GNU General Public License, version 2".
 * Returns false if the title is unknown. */
static bool read_title(const char *name, char id[LICENSE_MAX + 1])
{
    static const char *const titles[][2] = {
        {"Affero General Public", "AGPL"},  {"Lesser General Public", "LGPL"},
        {"Library General Public", "LGPL"}, {"General Public Licen", "GPL"},
        {"Free Documentation", "GFDL"},     {"Mozilla Public", "MPL"},
        {"Eclipse Public", "EPL"},          {"Common Development and Distribution", "CDDL"},
        {"Server Side Public", "SSPL"},     {"Business Source", "BUSL"},
        {"European Union Public", "EUPL"},  {"Apache", "Apache"}};
    const char *found = NULL;
    size_t i = 0, size;

    while (i < sizeof titles / sizeof titles[0] &&
           (found = strcasestr(name, titles[i][0])) == NULL) {
        i++;
    }
    if (found == NULL) {
        return false;
    }
    found += strcspn(found, "0123456789");
    size = strspn(found, "0123456789.");
    while (size > 0 && found[size - 1] == '.') {
        size--;
    }
    snprintf(id, LICENSE_MAX + 1, "%s%s%.*s%s%s", titles[i][1], size > 0 ? "-" : "",
             size > 4 ? 4 : (int)size, found,
             size > 0 && memchr(found, '.', size) == NULL ? ".0" : "",
             size > 0 && strcasestr(found, "later") != NULL ? "-or-later" : "");
    return true;
}

void license_add_name(json_t *licenses, const char *name, const char *package)
{
    const char *separators;
    char text[LICENSE_MAX + 1];
    struct gnu gnu;

    if (name == NULL || *name == '\0') {
        return;
    }
    letters_copy(text, LICENSE_MAX + 1, name, strlen(name));
    add(licenses, text, package);
    /* Split "MIT/Apache-2.0" and "GPL-2.0, MIT", but not URLs. */
    separators = strstr(name, "://") != NULL ? " ()" : " ()/,;|&";
    if (!is_in_words(name, separators)) {
        add_expression(licenses, name, separators, package);
    } else if (read_gnu(text, &gnu)) {
        add_gnu(licenses, &gnu, package);
    } else if (read_title(name, text)) {
        add_id(licenses, text, package);
    }
}

/* --- policies --------------------------------------------------------------------------------- */

const char *license_find(const json_t *licenses, const char *pattern)
{
    const json_t *package;
    const char *name, *found = NULL;

    /* Prefer a full name: "GPL-*" is among the names, too, but is less precise. */
    json_object_foreach((json_t *)(uintptr_t)licenses, name, package)
    {
        if (wildcard_matches_any_case(pattern, name)) {
            found = found == NULL ? name : found;
            if (strchr(name, '*') == NULL) {
                return name;
            }
        }
    }
    return found;
}

/* Returns false if the pattern is no other spelling of a whole licence. */
static bool identify(const char *pattern, char id[LICENSE_MAX + 1])
{
    struct gnu gnu;

    if (strchr(pattern, '*') != NULL || strcasestr(pattern, "with") != NULL ||
        strcasestr(pattern, "exception") != NULL || strcasestr(pattern, "invariants") != NULL) {
        return false;
    }
    if (!read_gnu(pattern, &gnu)) {
        return strchr(pattern, ' ') != NULL && read_title(pattern, id);
    }
    snprintf(id, LICENSE_MAX + 1, "%s%s%s%s", gnu.family, gnu.version[0] != '\0' ? "-" : "",
             gnu.version,
             gnu.is_later                          ? "-or-later"
             : strcasestr(pattern, "only") != NULL ? "-only"
                                                   : "");
    return true;
}

const char *license_find_any_spelling(const json_t *licenses, const char *pattern)
{
    const char *found = license_find(licenses, pattern);
    char id[LICENSE_MAX + 1];

    return found == NULL && identify(pattern, id) ? license_find(licenses, id) : found;
}

/* True for "MIT or ISC", "MIT, ISC" and "MIT/ISC", but not for a title with such a word or sign. */
static bool is_list(const char *pattern)
{
    static const char separators[] = " ()/,;|&";
    char word[LICENSE_MAX + 1];
    size_t n = 0;

    if (strstr(pattern, " AND ") != NULL || strstr(pattern, " OR ") != NULL) {
        return true;
    }
    if (strstr(pattern, "://") != NULL || strcasestr(pattern, "later") != NULL ||
        is_in_words(pattern, separators)) {
        return false;
    }
    while (next_word(&pattern, separators, word) && strcasecmp(word, "WITH") != 0) {
        n++;
    }
    return n > 1;
}

const char *license_pattern_fault(const char *pattern)
{
    size_t size = strlen(pattern);

    if (is_word(pattern, nothing)) {
        return "leave it out, since it means that an SBOM names no license";
    }
    if (is_list(pattern)) {
        return "list each license by itself";
    }
    return size == 0 || size > 2 * LICENSE_MAX || pattern[0] == ' ' || pattern[0] == '(' ||
                   pattern[size - 1] == ' ' ||
                   (strpbrk(pattern, "?[\\^$") != NULL && strstr(pattern, "://") == NULL)
               ? "write one SPDX identifier, such as GPL-3.0, in which only * is a wildcard"
               : NULL;
}
