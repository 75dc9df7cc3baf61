#ifndef NODE_ACCESS_DIRECTORY_FILTER_H
#define NODE_ACCESS_DIRECTORY_FILTER_H

#include "base/error.h"

#include <stddef.h>

/* Search filters that an administrator wrote (RFC 4515). They become parts of ours, so each must be
 * exactly one filter. */

#define FILTER_SPACES " \t\r\n"

/* The length of the attribute's name that text starts with; 0: there is none. */
size_t filter_attribute_size(const char *text);
/* Check a filter, and remove the spaces and line breaks between its parts, in place. ERROR_INVALID
 * with the place of the mistake; text is then of no use. */
enum error filter_tidy(char *text, struct reason *why);

#endif
