#include "cli/config/setting.h"

#include "cli/answers.h"
#include "cli/client.h"
#include "cli/config/document.h"
#include "cli/filtered_list.h"
#include "cli/output.h"
#include "cli/report.h"

#include <string.h>
#include <uv.h>

/* Each round lets one of the changes through that are made at the same moment. */
constexpr unsigned TRIES_MAX = 64;

static const char *name_of(const struct cli_args *args)
{
    return args->n > 0 ? args->items[0] : "";
}

static const char *one_of(const struct cli_setting *setting)
{
    return setting->one != NULL ? setting->one : setting->noun;
}

/* --- finding ---------------------------------------------------------------------------------- */

static json_t *pick(const struct cli_setting *setting, const json_t *answer, const char *name)
{
    const json_t *list = json_object_get(answer, setting->list);

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(cli_text(json_array_get(list, i), setting->key), name) == 0) {
            return json_array_get(list, i);
        }
    }
    return NULL;
}

/* *out NULL: there is none. */
static int find(const struct cli_args *args, const char *name, json_t **out, uint64_t *seen)
{
    const struct cli_setting *setting = args->setting;
    const struct cli_call call = {
        .method = "GET",
        .path = setting->list != NULL ? setting->path : CLI_PATH("%s/%s", setting->path, name)};
    struct cli_reply reply;
    int code;

    *out = NULL;
    if (setting->find != NULL) {
        return setting->find(args->client, name, out, seen);
    }
    code = cli_request(args->client, &call, &reply);
    if (code == CLI_OK && (reply.status != 404 || setting->list != NULL)) {
        code = cli_reply_check(&reply);
        if (code == CLI_OK) {
            *out =
                json_incref(setting->list != NULL ? pick(setting, reply.body, name) : reply.body);
            code = *out == NULL ? cli_filtered_list_check(reply.body) : CLI_OK;
        }
    }
    *seen = reply.index;
    cli_reply_release(&reply);
    return code;
}

static int not_found(const struct cli_setting *setting, const char *name)
{
    return cli_fail(CLI_FAILED, "there is no %s %s: see `caisson %s list`", one_of(setting), name,
                    setting->noun);
}

int cli_setting_show(const struct cli_args *args)
{
    const char *name = name_of(args);
    json_t *object;
    uint64_t seen;
    int code = find(args, name, &object, &seen);

    if (code != CLI_OK) {
        return code;
    }
    if (object == NULL) {
        return not_found(args->setting, name);
    }
    if (cli_wants_yaml() && !args->setting->is_in_no_file) {
        code = cli_document_show(args->client, args->setting->noun, name);
    } else if (cli_wants_data()) {
        cli_print_data(object);
    } else if (cli_is_quiet()) {
        cli_line("%s", name);
    } else {
        args->setting->print(object);
    }
    json_decref(object);
    return code;
}

/* --- changing --------------------------------------------------------------------------------- */

static int check_existence(const struct setting_call *call)
{
    const struct cli_setting *setting = call->args->setting;

    if (call->verb != SETTING_CREATE) {
        return call->current != NULL ? CLI_OK : not_found(setting, call->name);
    }
    return call->current == NULL
               ? CLI_OK
               : cli_fail(CLI_CONFLICT,
                          "the %s %s already exists: change it with `caisson %s update`",
                          one_of(setting), call->name, setting->noun);
}

static int send_change(struct setting_call *call, const json_t *body, uint64_t seen, bool *is_stale)
{
    const struct cli_setting *setting = call->args->setting;
    const char *what = CLI_TEXT_OF("the %s%s%s", one_of(setting),
                                   call->name[0] != '\0' ? " " : " settings", call->name);
    bool deletes = call->verb == SETTING_DELETE;
    int code;

    call->change = (struct cli_change){
        .call = {.method = deletes ? "DELETE" : "PUT",
                 .path = cli_path(call->path, "%s/%s", setting->path, call->name),
                 .body = json_deep_copy(body),
                 .seen = seen},
        .name = call->name,
        .done = CLI_TEXT_OF("%s %s.",
                            deletes                 ? "Deleted"
                            : call->current != NULL ? "Updated"
                                                    : "Created",
                            what),
        .question = CLI_TEXT_OF("%s %s?",
                                deletes                 ? "Delete"
                                : call->current != NULL ? "Update"
                                                        : "Create",
                                what),
        .unchanged = call->verb == SETTING_UPDATE
                         ? CLI_TEXT_OF("Nothing changed: %s had these values already.", what)
                         : NULL,
        .asks_if_removing = !deletes,
        .is_stale = is_stale,
    };
    code = setting->prepare != NULL ? setting->prepare(call) : CLI_OK;
    if (code == CLI_OK) {
        return cli_change(call->args, &call->change);
    }
    json_decref(call->change.call.body);
    json_decref(call->change.warnings);
    return code;
}

int cli_setting_change(const struct cli_args *args, enum setting_verb verb, const char *name)
{
    struct setting_call call = {.args = args, .verb = verb, .name = name};
    json_t *body = NULL;
    bool is_stale = true;
    int code = CLI_OK;

    for (unsigned tries = 1; is_stale; tries++) {
        json_t *current;
        uint64_t seen = 0;

        is_stale = false;
        code = find(args, name, &current, &seen);
        call.current = current;
        code = code != CLI_OK ? code : check_existence(&call);
        if (code == CLI_OK && body == NULL && verb != SETTING_DELETE) {
            body = json_object();
            code = args->setting->read != NULL ? args->setting->read(&call, body) : CLI_OK;
        }
        if (code == CLI_OK) {
            code = send_change(&call, body, seen, tries < TRIES_MAX ? &is_stale : NULL);
        }
        json_decref(current);
        if (is_stale) { /* So that those who collide do not try again in step. */
            uv_sleep((unsigned)(uv_hrtime() % (10 * (uint64_t)tries)));
        }
    }
    json_decref(body);
    return code;
}

int cli_setting_create(const struct cli_args *args)
{
    return cli_setting_change(args, SETTING_CREATE, name_of(args));
}

int cli_setting_update(const struct cli_args *args)
{
    return args->n_options > 0
               ? cli_setting_change(args, SETTING_UPDATE, name_of(args))
               : cli_fail(CLI_USAGE, "specify what to change: see `caisson %s update --help`",
                          args->setting->noun);
}

int cli_setting_delete(const struct cli_args *args)
{
    return cli_setting_change(args, SETTING_DELETE, name_of(args));
}
