#ifndef PROMOTION_POLICY_REPOSITORY_MAP_H
#define PROMOTION_POLICY_REPOSITORY_MAP_H

#include "base/bytes.h"
#include "base/error.h"

/* The repositories of a stage, and the mapping of names between stages. Each stage has a pattern
 * with at most one wildcard, '*' (one path component or a part of one) or '**' (any number of
 * them); the text that the wildcard matches is carried over: "dev/shop-*" and "prod/web-*" map
 * dev/shop-api to prod/web-api. */

enum wildcard { WILDCARD_NONE, WILDCARD_COMPONENT, WILDCARD_PATH };

struct repository_pattern {
    struct bytes text; /* Borrowed. */
    enum wildcard wildcard;
    struct bytes prefix, suffix; /* Around the wildcard. */
};

/* ERROR_INVALID with a sentence. */
enum error repository_pattern_parse(struct bytes text, struct repository_pattern *out,
                                    struct reason *why);
/* True if name matches the pattern. *capture becomes the text that the wildcard matches (borrowed
 * from name). */
bool repository_pattern_match(const struct repository_pattern *pattern, struct bytes name,
                              struct bytes *capture);
/* Append the name in target that corresponds to a name in source. ERROR_NOT_FOUND: name does not
 * match source; ERROR_INVALID: the result is not a valid repository name. */
enum error repository_pattern_map(const struct repository_pattern *source,
                                  const struct repository_pattern *target, struct bytes name,
                                  struct buffer *out, struct reason *why);
/* True if some name matches both. */
bool repository_pattern_overlap(const struct repository_pattern *a,
                                const struct repository_pattern *b);
/* False only if no name can match both the pattern and the glob (store/catalog/name.h). It compares
 * only the text before the wildcards. `apply` refuses to delete a frozen pipeline by this answer,
 * so it cannot become exact without a new level. Other callers use store/catalog/glob_pairs.h. */
bool repository_pattern_may_meet(const struct repository_pattern *pattern, struct bytes glob);

#endif
