#ifndef NODE_REMOTES_UPSTREAM_API_PAGE_H
#define NODE_REMOTES_UPSTREAM_API_PAGE_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Reads a page of a product's JSON API, and finds the next one. Pure. */

constexpr size_t API_PAGE_MAX = 16 * 1024 * 1024;
constexpr unsigned API_PAGES_MAX = 100000; /* A list with more does not end. */

/* The form of an API's pages. A Link header to the next page counts in all forms. */
struct page_form {
    bool is_single;     /* The answer is one document of any form, and the only item. */
    const char *member; /* The member with the items; NULL: the page itself is their array. */
    /* A page with so many items is followed by the one with the next number in the parameter
     * "page"; 0: pages have no numbers. */
    unsigned full;
    const char *more;   /* So is one in which this member is true. */
    const char *cursor; /* A member whose text is the next page's parameter of that name. */
};

/* url: of this page; link: the URL in its Link header, or empty. *items: an array, which the caller
 * owns. Appends the URL of the next page to next; nothing after the last page. ERROR_INVALID: the
 * page has another form, or leads to itself. */
enum error api_page_read(const struct page_form *form, const char *url, struct bytes link,
                         struct bytes body, json_t **items, struct buffer *next);

#endif
