#ifndef NODE_API_LIST_PAGE_H
#define NODE_API_LIST_PAGE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>
#include <stdint.h>

/* Pages of lists that are ordered by repository: ?n=&last=. The answer's "last" is the position
 * after which the next page begins, or null at the end. */

struct api_call;
struct exchange;

/* Answers have a limit. If the items of a list can be large, its page ends after the one that makes
 * its JSON longer than this many bytes. Callers that send no n may not know of pages: SIZE_MAX. */
size_t list_size_max(struct exchange *exchange);
/* Append the item, and return the size of its JSON. */
size_t list_add_item(json_t *list, json_t *item_taken);

/* As text, "NUMBER:REPOSITORY:NAME". The list decides what number and name mean. */
struct list_position {
    uint64_t number;
    struct bytes repository; /* Empty: the start of the list. Otherwise a valid name. */
    struct bytes name;
};
/* *out borrows from the text. False: it is malformed, or its name has more than name_max bytes. */
bool list_position_read(struct bytes text, size_t name_max, struct list_position *out);
/* That text, which the caller owns. */
json_t *list_position_json(const struct list_position *position);

struct list_page {
    struct list_position after; /* Borrowed from the exchange. */
    /* Private. */
    uint64_t left;
    bool has_more;
    json_t *last;
};

/* For the view of a list: read the query; without n, the page has n_default items. name_max: as
 * above. ERROR_INVALID. */
enum error list_page_begin(struct api_call *call, uint64_t n_default, size_t name_max,
                           struct list_page *out);
/* ERROR_INVALID, for a position that does not fit the list. */
enum error list_page_invalid(struct api_call *call);
/* Count the item at this position. False: the page is full without it; end the walk. */
bool list_page_take(struct list_page *page, const struct list_position *position);
/* Did the page refuse an item? */
bool list_page_is_full(const struct list_page *page);
/* Make the document, with "last", the call's answer. */
void list_page_end(struct api_call *call, struct list_page *page, json_t *document_taken);

#endif
