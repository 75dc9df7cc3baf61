#ifndef NODE_API_LISTS_README_CACHE_H
#define NODE_API_LISTS_README_CACHE_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"

/* Turns content into the README that the API shows, and keeps the results that were used last. All
 * threads share them. A result depends only on the content, so it never becomes outdated. The cache
 * knows nothing of permissions or deletions, which the caller must check first. */

constexpr size_t README_FILE_MAX = 1024 * 1024;
constexpr size_t README_CACHE_BYTES = 4 * 1024 * 1024;

enum readme_kind { README_PLAIN, README_MARKDOWN, README_CHART, README_ARCHIVE };

struct readme {
    /* A JSON object with "text", "tree", "is_cut" and perhaps "markdown_problem" and "licenses", as
     * in the schema Readme of docs/openapi.yaml. It is empty for a chart or an archive without a
     * readable README. */
    struct buffer json;
    struct reason problem; /* Why that could not be read; otherwise empty. */
};

/* Copies a cached result to out, whose buffer the caller releases. False: there is none. */
[[nodiscard]] bool readme_cache_find(const struct digest *digest, enum readme_kind kind,
                                     struct readme *out);
/* Makes the result for the content with this digest, and caches it. This blocks for up to a few
 * seconds, so call it on a background thread. The caller releases out's buffer. */
void readme_make(const struct digest *digest, enum readme_kind kind, struct bytes content,
                 struct readme *out);

#endif
