#ifndef NODE_API_FORMS_SENTENCE_LINE_H
#define NODE_API_FORMS_SENTENCE_LINE_H

#include <stddef.h>

/* Finds the line of a YAML document that a refusal or a warning is about.
 *
 * The checks work on JSON, and some run in `apply`, so they know no lines. But their sentences name
 * a place from the outside in: "stage prod, gate soak: min ..." or "stages[prod].gates[soak].min".
 * The search follows these words into the document as far as they lead. */

struct yaml_node;

/* document: NULL if the text could not be parsed. Returns the line, from 1, or 0 if the sentence
 * names nothing in the document. A sentence that begins with "line N" is about that line. */
size_t sentence_line(const struct yaml_node *document, const char *sentence);

#endif
