#ifndef NODE_API_LISTS_CHART_VERSION_H
#define NODE_API_LISTS_CHART_VERSION_H

#include "base/bytes.h"

#include <jansson.h>

/* Which tags Helm takes for versions of a chart. The caller owns each returned value. */

struct catalog_txn;
struct digest;
struct version;

/* Only this many of a repository's newest tags are considered. */
constexpr unsigned CHART_VERSIONS_MAX = 1000;

/* The tag as Helm writes the version, with '+' for '_'. */
json_t *chart_version_of_tag(struct bytes tag);
/* Is the tag the version of the chart with these annotations? version: the tag, from
 * version_parse_chart(). */
bool chart_version_is_own(struct bytes tag, const struct version *version, const json_t *notes);
/* A value for Helm's --version that selects this manifest. NULL: it is no chart, or it has only
 * tags such as "stable", which Helm does not accept. */
json_t *chart_version_json(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest);
/* Is the tag, which names this manifest, the version of a chart? If so, *out is that version. */
bool chart_version_read(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                        const struct digest *digest, struct version *out);

#endif
