#ifndef NODE_API_LISTS_MARKDOWN_PROCESS_H
#define NODE_API_LISTS_MARKDOWN_PROCESS_H

#include "base/bytes.h"
#include "base/error.h"

#include <jansson.h>

/* Parses Markdown in a short-lived child process of this program, because md4c cannot be
 * interrupted and some texts take it seconds (docs/decisions/0073-background-work.md). The child
 * has limits on CPU time and memory, and can open neither files nor connections. */

constexpr unsigned MARKDOWN_CPU_S = 1;
constexpr size_t MARKDOWN_MEMORY = 16 * 1024 * 1024;

/* Like markdown_json(text, false), but it blocks until the child has ended. *out is always set, and
 * the caller owns it. After an error, it has the text as plain text, and why has a sentence.
 *
 * ERROR_INVALID: the parser exceeded a limit or crashed on this text, and would do so again.
 * ERROR_UNAVAILABLE: the child could not run or was killed, so a later attempt may succeed. */
enum error markdown_parse_apart(struct bytes text, json_t **out, struct reason *why);

#endif
