#ifndef BASE_TEXT_WILDCARD_H
#define BASE_TEXT_WILDCARD_H

#include "base/bytes.h"

/* Patterns in which '*' matches any run of characters and everything else matches itself. Matching
 * takes at most the product of the lengths. Patterns for repository names, where '*' ends at a
 * slash, are in store/catalog/name.h and promotion/policy/repository_map.h. */

constexpr unsigned PATTERN_MAX = 128;

bool wildcard_matches(const char *pattern, const char *text);
/* The same, ignoring the case of ASCII letters. */
bool wildcard_matches_any_case(const char *pattern, const char *text);

/* The same for short texts such as tags and answers, with '#' for a run of digits. */
bool pattern_match(const char *pattern, struct bytes text);
/* True for 1 to PATTERN_MAX printable characters. */
bool pattern_is_valid(const char *pattern);

#endif
