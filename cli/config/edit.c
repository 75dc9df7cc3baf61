#include "cli/config/edit.h"

#include "base/bytes.h"
#include "base/text/duration.h"
#include "base/text/user_value.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"
#include "store/catalog/name.h"

#include <stdarg.h>
#include <stdio.h>
#include <string.h>

constexpr int SENTENCE_MAX = 1024;

struct cli_list edit_unset;
const char *edit_owner;

/* --- values ----------------------------------------------------------------------------------- */

/* The object that has the member; it is made if it is missing. */
static json_t *place_of(json_t *body, const struct edit_member *member)
{
    if (member->in == NULL) {
        return body;
    }
    if (!json_is_object(json_object_get(body, member->in))) {
        json_object_set_new(body, member->in, json_object());
    }
    return json_object_get(body, member->in);
}

/* NULL: why says what is wrong. */
static json_t *value_read(enum edit_type type, const char *text, struct reason *why)
{
    uint64_t number = 0;
    bool is_yes;

    switch (type) {
    case EDIT_NUMBER:
        reason_set(why, "'%.60s' is not a whole number", text);
        return bytes_to_uint(bytes_of_string(text), &number) == OK && number <= INT64_MAX
                   ? json_integer((json_int_t)number)
                   : NULL;
    case EDIT_SIZE:
        return user_size_parse(bytes_of_string(text), INT64_MAX, &number, why) == OK
                   ? json_integer((json_int_t)number)
                   : NULL;
    case EDIT_YES_NO:
        return user_bool_parse(bytes_of_string(text), &is_yes, why) == OK ? json_boolean(is_yes)
                                                                          : NULL;
    case EDIT_TEXT:
    case EDIT_FILE:
        break;
    }
    reason_set(why, "it is not valid UTF-8");
    return json_string(text);
}

static int set_value(json_t *place, const struct edit_member *member)
{
    struct reason why;
    json_t *value = member->flag != NULL ? json_true()
                                         : value_read(member->type, *member->value, &why);

    if (value == NULL) {
        return cli_fail(CLI_USAGE, "--%s: %s", member->option, why.text);
    }
    json_object_set_new(place, member->key, value);
    return CLI_OK;
}

/* --- lists ------------------------------------------------------------------------------------ */

/* The size of the list if it lacks the text. */
static size_t index_of(const json_t *list, const char *text)
{
    size_t i = 0;

    while (i < json_array_size(list) &&
           (!json_is_string(json_array_get(list, i)) ||
            strcmp(json_string_value(json_array_get(list, i)), text) != 0)) {
        i++;
    }
    return i;
}

static int add_items(json_t *list, const struct cli_list *items)
{
    for (size_t i = 0; i < items->n; i++) {
        if (index_of(list, items->items[i]) == json_array_size(list) &&
            json_array_append_new(list, json_string(items->items[i])) != 0) {
            return cli_fail(CLI_USAGE, "%s is not valid UTF-8", items->items[i]);
        }
    }
    return CLI_OK;
}

int edit_list_apply(json_t *list, const struct edit_list *given)
{
    int code;

    if (given->all.n > 0) {
        (void)json_array_clear(list);
    }
    code = add_items(list, &given->all);
    for (size_t i = 0; i < given->removed.n && code == CLI_OK; i++) {
        if (json_array_remove(list, index_of(list, given->removed.items[i])) != 0) {
            code = cli_fail(CLI_FAILED, "cannot remove %s: it is not in the list",
                            given->removed.items[i]);
        }
    }
    return code != CLI_OK ? code : add_items(list, &given->added);
}

static int set_list(json_t *place, const struct edit_member *member)
{
    if (!json_is_array(json_object_get(place, member->key))) {
        json_object_set_new(place, member->key, json_array());
    }
    return edit_list_apply(json_object_get(place, member->key), member->list);
}

/* --- all options ------------------------------------------------------------------------------ */

static bool is_given(const struct edit_member *member)
{
    const struct edit_list *list = member->list;

    return list != NULL           ? list->all.n + list->added.n + list->removed.n > 0
           : member->flag != NULL ? *member->flag
                                  : member->value != NULL && *member->value != NULL;
}

static bool can_unset(const struct edit_member *member)
{
    return member->option != NULL && !member->is_needed && !member->is_fixed;
}

bool edit_unsets(const char *option)
{
    for (size_t i = 0; i < edit_unset.n; i++) {
        if (strcmp(edit_unset.items[i], option) == 0) {
            return true;
        }
    }
    return false;
}

void edit_add_query(struct setting_call *call, const char *key, const char *value)
{
    const char *last = strrchr(call->path, strchr(call->path, '&') != NULL ? '&' : '?');
    size_t used = strlen(call->path), size = strlen(key);

    /* The server reads a parameter only once, so a repeated one becomes a list. */
    if (last != NULL && strncmp(last + 1, key, size) == 0 && last[1 + size] == '=') {
        snprintf(call->path + used, sizeof call->path - used, ",%s", value);
        return;
    }
    snprintf(call->path + used, sizeof call->path - used, "%c%s=%s",
             strchr(call->path, '?') != NULL ? '&' : '?', key, value);
}

/* keys: the member's key is appended to this list with commas. */
static int unset(json_t *body, char keys[SENTENCE_MAX], const struct edit_member *members,
                 const char *option)
{
    char names[SENTENCE_MAX] = "";

    for (const struct edit_member *member = members; member->key != NULL; member++) {
        size_t used = strlen(names);

        if (!can_unset(member)) {
            continue;
        }
        if (strcmp(member->option, option) == 0) {
            if (member->list == NULL && is_given(member)) {
                return cli_fail(CLI_USAGE, "specify either --%s or --unset %s, not both", option,
                                option);
            }
            if (member->is_kept) {
                json_object_set_new(place_of(body, member), member->key, json_string(""));
                return CLI_OK;
            }
            json_object_del(place_of(body, member), member->key);
            used = strlen(keys);
            snprintf(keys + used, SENTENCE_MAX - used, "%s%s", used > 0 ? "," : "", member->key);
            return CLI_OK;
        }
        snprintf(names + used, sizeof names - used, "%s%s", used > 0 ? ", " : "", member->option);
    }
    return cli_fail(CLI_USAGE, "--unset accepts one of %s, not '%s'", names, option);
}

json_t *edit_keep(struct setting_call *call)
{
    json_t *copy = json_deep_copy(call->current);

    json_object_update(call->change.call.body, copy);
    json_decref(copy);
    return call->change.call.body;
}

void edit_keep_members(struct setting_call *call, const struct edit_member *members)
{
    json_t *body = call->change.call.body;

    for (; call->verb == SETTING_UPDATE && members->key != NULL; members++) {
        const json_t *value = json_object_get(call->current, members->key);
        bool is_blank = json_is_null(value) ||
                        (json_is_string(value) && json_string_length(value) == 0);

        if (!is_blank && json_object_get(body, members->key) == NULL) {
            json_object_set_new(body, members->key, json_deep_copy(value));
        }
    }
}

static int set_member(struct setting_call *call, const struct edit_member *member)
{
    json_t *place = place_of(call->change.call.body, member);

    /* In a script, that is more likely a variable without a value than a wish. */
    if (call->verb == SETTING_UPDATE && can_unset(member) && member->value != NULL &&
        **member->value == '\0') {
        return cli_fail(CLI_USAGE, "--%s is empty; to remove the setting, use --unset %s",
                        member->option, member->option);
    }
    if (member->list != NULL) {
        return set_list(place, member);
    }
    return member->type == EDIT_FILE ? CLI_OK : set_value(place, member);
}

int edit_apply(struct setting_call *call, const struct edit_member *members)
{
    char keys[SENTENCE_MAX] = "";
    int code = CLI_OK;

    for (size_t i = 0; i < edit_unset.n && code == CLI_OK; i++) {
        code = unset(call->change.call.body, keys, members, edit_unset.items[i]);
    }
    if (keys[0] != '\0') { /* Otherwise the server would keep a restriction, or refuse. */
        edit_add_query(call, "unset", keys);
    }
    for (const struct edit_member *one = members; one->key != NULL && code == CLI_OK; one++) {
        if (is_given(one)) {
            code = set_member(call, one);
        } else if (one->is_needed && call->verb == SETTING_CREATE) {
            code = cli_fail(CLI_USAGE, "--%s is required: see `caisson %s create --help`",
                            one->option, call->args->setting->noun);
        }
    }
    return code;
}

int edit_apply_owner(struct setting_call *call)
{
    return edit_apply(call, (const struct edit_member[]){EDIT_OWNER_MEMBER, {}});
}

/* --- the request ------------------------------------------------------------------------------ */

int edit_by_pattern(struct setting_call *call)
{
    const char *path = call->args->setting->path, *name = call->name;
    json_t *body = call->change.call.body;

    /* The only special character of a pattern is '*', which needs no encoding in a query. */
    if (body == NULL ? !cli_is_plain(name, "*/", NAME_MAX_SIZE)
                     : name[0] != '\0' &&
                           json_object_set_new(body, "repositories", json_string(name)) != 0) {
        return cli_fail(CLI_USAGE, "specify a repository pattern, such as dev/**");
    }
    call->change.call.path = body == NULL ? cli_path(call->path, "%s?repositories=%s", path, name)
                                          : path;
    return CLI_OK;
}

void edit_done(struct setting_call *call, const char *format, ...)
{
    static char done[SENTENCE_MAX];
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(done, sizeof done, format, arguments);
    va_end(arguments);
    call->change.done = done;
}

void edit_warn(struct setting_call *call, const char *format, ...)
{
    va_list arguments;

    if (call->change.warnings == NULL) {
        call->change.warnings = json_array();
    }
    va_start(arguments, format);
    json_array_append_new(call->change.warnings, json_vsprintf(format, arguments));
    va_end(arguments);
    call->change.asks_if_removing = false;
}

static uint64_t duration_of(const char *text)
{
    uint64_t ms = UINT64_MAX;
    struct reason why;

    return text != NULL &&
                   duration_parse_as(bytes_of_string(text), DURATION_OR_ZERO, &ms, &why) == OK
               ? ms
               : UINT64_MAX;
}

bool edit_is_shorter(const char *after, const char *before)
{
    return duration_of(after) < duration_of(before);
}
