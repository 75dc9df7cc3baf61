#ifndef CLI_CONFIG_EDIT_H
#define CLI_CONFIG_EDIT_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/config/setting.h"

#include <jansson.h>

/* Parts for the `prepare` step of a setting (cli/config/setting.h): options that set members of the
 * request's body, and warnings of what the change would cost. */

/* --- options ---------------------------------------------------------------------------------- */

/* The values of --X, --add-X and --remove-X. */
struct edit_list {
    struct cli_list all, added, removed;
};

/* The options of `update` for such a list. */
#define EDIT_LIST_OPTIONS(name, list)                                                              \
    CLI_OPTION("--add-" name, (list).added), CLI_OPTION("--remove-" name, (list).removed)

/* The option of `update` that takes a member away: --unset bytes. */
extern struct cli_list edit_unset;
#define EDIT_UNSET_OPTION CLI_OPTION("--unset", edit_unset)

/* For the kinds that can have an owner: the option, its row among the members, and its column. */
extern const char *edit_owner;
#define EDIT_OWNER_OPTION CLI_OPTION("--owner", edit_owner)
#define EDIT_OWNER_MEMBER {"owner", "owner", &edit_owner, .is_kept = true}
#define EDIT_OWNER_COLUMN {"OWNER", "owner", .absent = "-", .is_optional = true}

enum edit_type {
    EDIT_TEXT,   /* Also durations, which the server reads. */
    EDIT_NUMBER, /* Whole, and not negative. */
    EDIT_SIZE,
    EDIT_YES_NO,
    EDIT_FILE, /* The `read` step has put its content into the body: a pipe is read only once. */
};

/* A member of the body, and the variable of its option: one of value, flag and list. Without an
 * option, it is only kept. Tables end with a row of zeros. */
struct edit_member {
    const char *option; /* Without its dashes. */
    const char *key;
    const char *const *value;
    enum edit_type type; /* The type of value. */
    const bool *flag;
    const struct edit_list *list;
    const char *in; /* The key belongs to this member of the body. */
    bool is_needed; /* `create` must name it, and --unset cannot. */
    bool is_fixed;  /* --unset cannot name it. */
    bool is_kept;   /* The server keeps it if it is omitted, so --unset sends an empty text. */
};

/* Copy the present settings, if there are any, into the body, and return that. */
json_t *edit_keep(struct setting_call *call);
/* In its place, if the API shows more than it takes: for `update`, copy only the members that the
 * table has and the body lacks. */
void edit_keep_members(struct setting_call *call, const struct edit_member *members);
/* Change the body as the options say. Returns CLI_OK, or an exit code after a message, also for
 * removing what is not in a list. */
[[nodiscard]] int edit_apply(struct setting_call *call, const struct edit_member *members);
/* The same for a noun whose only such member is the owner. */
[[nodiscard]] int edit_apply_owner(struct setting_call *call);
/* The same for one list of texts, which is changed in place. */
[[nodiscard]] int edit_list_apply(json_t *list, const struct edit_list *given);
/* Does --unset name this option? */
bool edit_unsets(const char *option);

/* --- the request ------------------------------------------------------------------------------ */

/* For settings whose name is a pattern of repositories, which stands in the body or the query.
 * CLI_USAGE after a message. */
[[nodiscard]] int edit_by_pattern(struct setting_call *call);
/* Add a parameter to the request's path. The value must need no encoding. */
void edit_add_query(struct setting_call *call, const char *key, const char *value);
/* Replace the sentence for a success. */
[[gnu::format(printf, 2, 3)]]
void edit_done(struct setting_call *call, const char *format, ...);
/* Add a warning, and have the question asked. */
[[gnu::format(printf, 2, 3)]]
void edit_warn(struct setting_call *call, const char *format, ...);

/* Compare two durations. NULL and any text that is not a duration count as forever. */
bool edit_is_shorter(const char *after, const char *before);

#endif
