#ifndef NODE_API_SETTING_PATTERNS_H
#define NODE_API_SETTING_PATTERNS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* The one check for the repository patterns in settings. Routes (`setting` in
 * node/api/operation.h), files of settings, `caisson config lint` and `caisson doctor` all use it.
 *
 * A pattern can never match if no repository name has its form ("prod/"), or if it matches only
 * other names for repositories: virtual, old or short ones. A protective setting with such a
 * pattern is refused, because its author would rely on a protection that does not exist. Any other
 * setting gets a warning.
 *
 * Settings are in the API's JSON form. A kind is the list of a row of form_kinds[], or "holds",
 * "quarantines", "read-only", "subjects" or "keys". Members of the wrong type are left to the
 * setting's parser. */

struct catalog_txn;

/* What decides the meaning of names. */
struct pattern_scope {
    struct catalog_txn *txn; /* NULL: there is no cluster to ask. */
    const json_t *files;     /* The settings that are applied together, by kind; may be NULL. */
};

struct setting_pattern {
    struct bytes glob;
    const char *member; /* The setting's JSON member, such as "deny". */
    const char *what;   /* For sentences: "deny rule". */
    bool is_protective;
    bool is_local;         /* False: it is about names at an upstream, or within a virtual one. */
    struct reason problem; /* Why it can never match; empty: it can. */
};

/* Visit each pattern of a setting, which may be NULL. The pattern is borrowed during the call. */
void setting_patterns_walk(const struct pattern_scope *scope, const char *kind,
                           const json_t *setting,
                           void (*visit)(void *data, const struct setting_pattern *pattern),
                           void *data);

/* Check a new or changed setting. ERROR_INVALID: a pattern has characters that no name has, or a
 * protective one can never match. One that the stored setting (NULL: none) already has passes, so
 * that it blocks no other change. Adds the patterns to the object `seen`, each with the text of its
 * problem or null, for pattern_notes() (node/api/pattern_matches.h). */
enum error setting_patterns_check(const struct pattern_scope *scope, const char *kind,
                                  const json_t *setting, const json_t *stored, json_t *seen,
                                  struct reason *why);

#endif
