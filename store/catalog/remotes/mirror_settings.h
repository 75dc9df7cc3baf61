#ifndef STORE_CATALOG_REMOTES_MIRROR_SETTINGS_H
#define STORE_CATALOG_REMOTES_MIRROR_SETTINGS_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/text/version.h"
#include "store/catalog/remotes/remote_settings.h"

#include <jansson.h>
#include <stdint.h>

/* The settings of a scheduled mirror in the catalog, a JSON object. Times are in milliseconds;
 * people write "6h", which the API translates.
 *
 *   {"remote": "k8s", "follow": false, "repositories": ["kube-apiserver", "coredns/ *"],
 *    "tags": {"match": ["v1.*"], "deny": ["*-rc*"], "from": "1.27", "newest": 5},
 *    "platforms": ["linux/amd64"], "every_ms": 21600000, "budget": 50} */

constexpr unsigned MIRROR_SETTINGS_SIZE_MAX = 64 * 1024;
constexpr unsigned MIRROR_EVERY_MIN_MS = 5000;
constexpr unsigned MIRROR_EVERY_MS = 6 * 3600 * 1000; /* The default. */
constexpr unsigned MIRROR_TAGS_MAX = 1000;            /* In one repository of a mirror. */

struct mirror_settings {
    struct bytes remote; /* The source of the images. */
    bool is_followed;    /* The remote is another Caisson: fetch its receipts too. */
    /* Names at the registry, or patterns: '*' stops at a slash, '**' does not. */
    struct remote_names repositories;
    /* Patterns of tags, with '*' and '#' for digits; deny wins, and match empty means all. */
    struct remote_names match, deny;
    struct bytes from; /* The lowest version; empty: none. Needs LEVEL_7. */
    struct version from_version;
    unsigned newest;               /* Only this many of the highest versions; 0: all tags. */
    struct remote_names platforms; /* "linux/amd64", "linux/arm/v7"; empty: all. */
    uint64_t every_ms;
    uint64_t
        budget; /* Pulls within MIRROR_WINDOW_MS (store/catalog/mirrors/mirrored.h); 0: no bound. */
    json_t *json; /* Owns the texts. */
};

/* ERROR_INVALID with a sentence; then there is nothing to release. apply reads settings too, so all
 * versions with the same feature level must agree whether a text is valid. */
enum error mirror_settings_read(struct bytes json, struct mirror_settings *out, struct reason *why);
void mirror_settings_release(struct mirror_settings *settings);
/* Append the JSON for mirror_settings_read(). */
void mirror_settings_write(struct buffer *out, const struct mirror_settings *settings);
/* Its member "tags"; the caller owns it. */
json_t *mirror_tags_json(const struct mirror_settings *settings);

/* Is it a pattern, which requires a list of the registry's repositories? */
bool mirror_name_is_pattern(const char *name);
bool mirror_has_patterns(const struct mirror_settings *settings);
/* Do the settings include this repository? upstream_name: its name at the registry. */
bool mirror_names(const struct mirror_settings *settings, struct bytes upstream_name);

#endif
