#include "cli/access/edit.h"

#include "base/bytes.h"
#include "cli/client.h"
#include "cli/config/setting.h"
#include "cli/report.h"

void edit_add_fields(json_t *body, const struct edit_field *fields)
{
    for (; fields->key != NULL; fields++) {
        cli_add_text(body, fields->key, fields->text != NULL ? *fields->text : NULL);
    }
}

bool edit_add_file(const struct setting_call *call, json_t *body, const char *key, const char *path,
                   edit_file_adder add)
{
    if (path != NULL && (path[0] != '\0' || call->verb != SETTING_UPDATE)) {
        return add(body, key, path);
    }
    cli_add_text(body, key, path);
    return true;
}

void edit_keep_fields(json_t *body, const json_t *current, const struct edit_field *fields)
{
    for (; fields->key != NULL; fields++) {
        json_t *value = json_object_get(body, fields->key);

        value = value != NULL ? value : json_object_get(current, fields->key);
        if (json_is_string(value) && json_string_length(value) == 0) {
            (void)json_object_del(body, fields->key);
        } else {
            json_object_set(body, fields->key, value);
        }
    }
}

/* The size of the list if it lacks the text. */
static size_t position_of(const json_t *list, const char *text)
{
    size_t i = 0;

    while (i < json_array_size(list) &&
           !bytes_equal_string(bytes_of(json_string_value(json_array_get(list, i)),
                                        json_string_length(json_array_get(list, i))),
                               text)) {
        i++;
    }
    return i;
}

int edit_list(json_t *list, const struct cli_list *more, const struct cli_list *less)
{
    for (size_t i = 0; i < less->n; i++) {
        if (json_array_remove(list, position_of(list, less->items[i])) != 0) {
            return cli_fail(CLI_FAILED, "cannot remove %s: it is not in the list", less->items[i]);
        }
    }
    for (size_t i = 0; i < more->n; i++) {
        if (position_of(list, more->items[i]) == json_array_size(list) &&
            json_array_append_new(list, json_string(more->items[i])) != 0) {
            return cli_fail(CLI_USAGE, "%s is not UTF-8", more->items[i]);
        }
    }
    return CLI_OK;
}

size_t edit_count_given(const struct cli_option *options)
{
    size_t n = 0;

    for (; options->name != NULL; options++) {
        n += options->kind == CLI_FLAG   ? *(const bool *)options->target
             : options->kind == CLI_TEXT ? *(const char *const *)options->target != NULL
                                         : ((const struct cli_list *)options->target)->n > 0;
    }
    return n;
}

int edit_update(const struct cli_args *args, const struct cli_option *options)
{
    return edit_count_given(options) > 0
               ? cli_setting_update(args)
               : cli_fail(CLI_USAGE, "name what to change: see `caisson %s update --help`",
                          args->setting->noun);
}
