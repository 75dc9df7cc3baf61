#ifndef CLI_SCANS_LANGUAGES_H
#define CLI_SCANS_LANGUAGES_H

#include "base/bytes.h"

#include <jansson.h>
#include <stddef.h>

/* A scanner finds nothing, and does not say why, if its database lacks a language. As for systems
 * (package_list.h), a probe shows that: a list of releases with well-known vulnerabilities. A
 * language is a number below LANGUAGES_N. */

constexpr int LANGUAGES_N = 8;

/* The property of a probe that has the name of its language. */
#define LANGUAGE_PROPERTY "caisson:language"

/* "Java"; static. */
const char *language_name(size_t language);
/* Does the list, from package_list_read(), have a package of the language? */
bool language_is_in(size_t language, const json_t *list);
/* Append the probe, which is always the same text. */
void language_probe(size_t language, struct buffer *out);

#endif
