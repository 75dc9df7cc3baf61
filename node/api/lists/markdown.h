#ifndef NODE_API_LISTS_MARKDOWN_H
#define NODE_API_LISTS_MARKDOWN_H

#include "base/bytes.h"

#include <jansson.h>

/* Markdown from outside, as a tree of elements that can neither run nor fetch anything: of HTML and
 * pictures only the text stays, and links lead only to http, https and mailto. */

constexpr size_t MARKDOWN_TEXT_MAX = 64 * 1024;
constexpr unsigned MARKDOWN_ELEMENTS_MAX = 5000;
constexpr unsigned MARKDOWN_DEPTH_MAX =
    12; /* Deeper elements give their text to the one around them. */

/* An object with "text", "tree" and "is_cut", as in the schema Readme of docs/openapi.yaml; the
 * caller owns it. Any bytes will do; what is beyond the limits is cut off. is_plain: the text is
 * not Markdown. md4c takes seconds for some texts, so a node parses Markdown only through
 * markdown_process.h. */
json_t *markdown_json(struct bytes text, bool is_plain);

#endif
