#ifndef NODE_API_LISTS_PAGE_H
#define NODE_API_LISTS_PAGE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* The common parameters of lists, ?q=&order=&n=&last=, and the position where the next page
 * begins. */

struct api_call;
struct newest_place;

constexpr int PAGE_DEFAULT = 100;
constexpr int PAGE_MAX = 1000;

struct page {
    struct bytes q, last; /* Empty: not given. */
    uint64_t n;
};
/* These three are for steps, and fail with ERROR_INVALID. */
enum error page_read(struct api_call *call, uint64_t n_default, uint64_t n_max, struct page *out);
/* Find the index of ?order= in names, which ends with NULL; the first is the default. */
enum error page_order(struct api_call *call, const char *const *names, size_t *out);
/* Refuse ?last=. */
enum error page_invalid(struct api_call *call);
/* ERROR_REPOSITORY_UNKNOWN, for the list of a repository with this valid name. */
enum error repository_unknown(struct api_call *call, struct bytes named);

/* Convert a position to text, "1766567890123:dev/web", and back. False: malformed. */
json_t *place_json(const struct newest_place *place);
bool place_read(struct bytes text, struct newest_place *out);

/* Does the text contain the part, ignoring case? True for an empty part. A '*' in the part stands
 * for any characters. */
bool text_contains(struct bytes text, struct bytes part);

#endif
