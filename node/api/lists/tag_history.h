#ifndef NODE_API_LISTS_TAG_HISTORY_H
#define NODE_API_LISTS_TAG_HISTORY_H

#include "base/bytes.h"
#include "base/error.h"

struct api_call;
struct page;

/* For GET /repositories/{name}/tags?tag=&history=true: add a page of the images that the tag has
 * named to the answer, newest first. ERROR_INVALID. */
enum error tag_history_add(struct api_call *call, struct bytes tag, const struct page *page);

#endif
