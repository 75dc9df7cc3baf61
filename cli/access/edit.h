#ifndef CLI_ACCESS_EDIT_H
#define CLI_ACCESS_EDIT_H

#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>

/* `update` for routes that replace a whole object: the body is the current object with what the
 * options name. Functions return CLI_OK, or an exit code after a message. */

struct setting_call;

/* A member of the body, and the variable of the option that gives its text; NULL: it comes from
 * elsewhere. Tables end with a row of zeros. */
struct edit_field {
    const char *key;
    const char *const *text;
};

/* Add the fields whose options were given. */
void edit_add_fields(json_t *body, const struct edit_field *fields);
/* Add the content of a file by `add` (cli/input.h), unless path is NULL. In an update, "" stands
 * for itself. False after a message. */
typedef bool (*edit_file_adder)(json_t *body, const char *key, const char *path);
bool edit_add_file(const struct setting_call *call, json_t *body, const char *key, const char *path,
                   edit_file_adder add);
/* Take the fields that the body lacks from current, and remove those that were given as "". */
void edit_keep_fields(json_t *body, const json_t *current, const struct edit_field *fields);
/* Remove `less` from a list of texts, which must have them, and add `more`. */
int edit_list(json_t *list, const struct cli_list *more, const struct cli_list *less) MUST_USE;

/* The number of these options that the command line has. */
size_t edit_count_given(const struct cli_option *options);
/* cli_setting_update(), or a usage error if none of its options was given. */
int edit_update(const struct cli_args *args, const struct cli_option *options) MUST_USE;

#endif
