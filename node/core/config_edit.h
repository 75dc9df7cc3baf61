#ifndef NODE_CORE_CONFIG_EDIT_H
#define NODE_CORE_CONFIG_EDIT_H

#include "base/error.h"

struct buffer;

/* Changes a configuration file that people edit: keeps comments, order, other keys, line ends and a
 * byte order mark. */

/* Set a top-level key ("listen") in the text of a file. value: without quotes, as for config_set().
 * A missing key is added on a new line after the last one. ERROR_INVALID: the text is not YAML, not
 * UTF-8, or written as {...}, or an alias (*a) refers to the value; the text is then unchanged. */
enum error config_edit_set(struct buffer *text, const char *key, const char *value,
                           struct reason *why);
/* The same for a key in a section, whose other keys stay. list is YAML in brackets. */
enum error config_edit_set_list(struct buffer *text, const char *section, const char *key,
                                const char *list, struct reason *why);

#endif
