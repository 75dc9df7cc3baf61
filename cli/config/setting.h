#ifndef CLI_CONFIG_SETTING_H
#define CLI_CONFIG_SETTING_H

#include "base/error.h"
#include "cli/change.h"
#include "cli/cli.h"

#include <jansson.h>

/* `show`, `create`, `update` and `delete` for every noun whose objects are named settings. A noun
 * describes itself, and its rows lead to the steps here:
 *
 *   {"group create", ..., CLI_SETTING(create, group, CLI_ONE_NAME("group"), options)},
 *
 * A change reads the object first, and takes effect only if no setting has changed since; otherwise
 * it starts again. So `create` never replaces, and two `update`s never lose each other's work. */

enum setting_verb { SETTING_CREATE = 1, SETTING_UPDATE, SETTING_DELETE };

/* What the functions of a noun get. */
struct setting_call {
    const struct cli_args *args;
    enum setting_verb verb;
    const char *name;
    const json_t *current; /* The object as the API shows it; NULL: there is none. */
    /* Prepared as PUT or DELETE of PATH/NAME, with the body from `read`. `delete` asks, and
     * `update` does if it removes something; question and asks_if_removing can change that. */
    struct cli_change change;
    char path[CLI_URL_MAX]; /* Where change.call.path points. */
};

/* Functions return CLI_OK, or an exit code after a message. */
struct cli_setting {
    const char *noun; /* Also its `kind` in files. */
    const char *path; /* The collection's path: "/api/v1/groups". */
    /* If no route shows one object: the member of the collection's answer that lists them, and the
     * member of each that has its name. */
    const char *list, *key;
    /* In place of both. *out NULL: there is none. *seen: the index of the reply. Optional. */
    int (*find)(const struct cli_client *client, const char *name, json_t **out, uint64_t *seen);
    /* Turn the options into members of the body. Runs once, so it may ask for a password. current
     * is set. Optional. */
    int (*read)(const struct setting_call *call, json_t *body);
    /* Runs before each try, also to delete: merges current into the body, changes the request, or
     * adds warnings. Optional. */
    int (*prepare)(struct setting_call *call);
    void (*print)(const json_t *object); /* For `show`. */
    bool is_in_no_file; /* `apply` has no such kind, so -o yaml prints the object. */
    const char *one;    /* In sentences: "virtual repository". NULL: the noun. */
};

/* Actions, whose first argument is the name. Without one it is "", which stands for the whole
 * cluster. */
[[nodiscard]] int cli_setting_show(const struct cli_args *args);
[[nodiscard]] int cli_setting_create(const struct cli_args *args);
[[nodiscard]] int cli_setting_update(const struct cli_args *args);
[[nodiscard]] int cli_setting_delete(const struct cli_args *args);
/* For commands that take the name from elsewhere than their first argument. */
[[nodiscard]] int cli_setting_change(const struct cli_args *args, enum setting_verb verb,
                                     const char *name);

/* The further arguments are the arity and the options. */
#define CLI_SETTING(verb, noun, ...)                                                               \
    CLI_ACTION(cli_setting_##verb, __VA_ARGS__, .changes = true, .setting = &(noun))
#define CLI_SETTING_SHOW(noun, ...) CLI_ACTION(cli_setting_show, __VA_ARGS__, .setting = &(noun))

#endif
