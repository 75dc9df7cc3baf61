#include "cli/config/document.h"

#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/report.h"
#include "node/api/forms/documents.h"
#include "node/api/forms/form.h"

#include <stdio.h>
#include <string.h>

constexpr size_t STREAM_SIZE_MAX = 64 * 1024 * 1024;

int documents_print(const json_t *documents)
{
    struct buffer text;
    int code = CLI_OK;

    buffer_init(&text, STREAM_SIZE_MAX);
    documents_write(&text, documents);
    if (buffer_status(&text) == OK) {
        fputs(buffer_string(&text), stdout);
    } else {
        code =
            cli_fail(CLI_FAILED, "the settings are larger than 64 MiB: use one --kind at a time");
    }
    buffer_release(&text);
    return code;
}

void documents_print_names(const json_t *documents)
{
    for (size_t i = 0; i < json_array_size(documents); i++) {
        const json_t *document = json_array_get(documents, i);
        const char *name = cli_text(document, "name");

        cli_line("%s%s%s", cli_text(document, "kind"), name[0] != '\0' ? "/" : "", name);
    }
}

/* --- show ------------------------------------------------------------------------------------- */

/* /api/v1/config has these kinds in full only for the cluster's administrators and auditors. These
 * routes show them to others, too. */
static const struct source {
    const char *noun, *path;
    const char *list; /* The member of the answer; NULL: PATH/NAME is the object. */
} sources[] = {
    {"pipeline", "/api/v1/pipelines"},     {"exception", "/api/v1/exceptions", "exceptions"},
    {"quota", "/api/v1/quotas", "quotas"}, {"replication", "/api/v1/settings", "repositories"},
    {"site", "/api/v1/sites", "sites"},    {"signing-key", "/api/v1/signing-keys", "keys"},
};

/* Such routes add what is no setting, such as the usage of a quota. */
static json_t *only_settings(const struct form_kind *kind, const json_t *object)
{
    json_t *out = json_object();

    for (const struct form_field *field = kind->fields; field->name != NULL; field++) {
        json_t *value = json_object_get(object, form_api_name(field));

        if (value != NULL && (field != kind->fields || json_is_string(value))) {
            json_object_set(out, form_api_name(field), value);
        }
    }
    return out;
}

static int fetch_from(const struct cli_client *client, const struct source *source,
                      const char *name, json_t **settings)
{
    const struct form_kind *kind = form_kind_find(source->noun);
    bool is_list = source->list != NULL;
    const struct cli_call call = {
        .method = "GET", .path = is_list ? source->path : CLI_PATH("%s/%s", source->path, name)};
    json_t *answer, *objects, *list;
    int code = cli_fetch(client, &call, &answer);

    if (code != CLI_OK) {
        return code;
    }
    objects = json_array();
    list = is_list ? json_object_get(answer, source->list) : NULL;
    if (!is_list || kind->may_lack_name) {
        json_array_append_new(objects, only_settings(kind, answer));
    }
    for (size_t i = 0; i < json_array_size(list); i++) {
        json_array_append_new(objects, only_settings(kind, json_array_get(list, i)));
    }
    *settings = json_pack("{s:o}", kind->list, objects);
    json_decref(answer);
    return CLI_OK;
}

static int fetch_settings(const struct cli_client *client, const char *noun, const char *name,
                          json_t **settings)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/config"};
    struct cli_reply reply;
    int code = cli_request(client, &call, &reply);
    bool is_limited = code == CLI_OK &&
                      (reply.status == 403 || json_is_true(json_object_get(reply.body, "partial")));

    for (size_t i = 0; is_limited && i < sizeof sources / sizeof sources[0]; i++) {
        if (strcmp(sources[i].noun, noun) == 0) {
            cli_reply_release(&reply);
            return fetch_from(client, &sources[i], name, settings);
        }
    }
    code = code != CLI_OK ? code : cli_reply_check(&reply);
    if (code == CLI_OK) {
        *settings = json_incref(json_object_get(reply.body, "settings"));
    }
    cli_reply_release(&reply);
    return code;
}

/* `user list` also names robots and trust rules, which are other kinds in files. */
static json_t *documents_of_account(const json_t *settings, const char *name)
{
    static const char *const nouns[] = {"user", "robot", "trust"};

    for (size_t i = 0; i < sizeof nouns / sizeof nouns[0]; i++) {
        json_t *documents = documents_of(settings, nouns[i], name);

        if (json_array_size(documents) > 0) {
            return documents;
        }
        json_decref(documents);
    }
    return json_array();
}

int cli_document_show(const struct cli_client *client, const char *noun, const char *name)
{
    json_t *settings = NULL, *documents;
    int code = fetch_settings(client, noun, name, &settings);

    if (code != CLI_OK) {
        return code;
    }
    /* `gc show` takes no name, and shows the times of all patterns. */
    documents = strcmp(noun, "gc") == 0 ? documents_of(settings, noun, NULL) : NULL;
    if (json_array_size(documents) == 0) {
        json_decref(documents);
        documents = strcmp(noun, "user") == 0 ? documents_of_account(settings, name)
                                              : documents_of(settings, noun, name);
    }
    if (json_array_size(documents) > 0) {
        code = documents_print(documents);
    } else {
        code = cli_fail(CLI_FAILED, "there is no %s %s with settings of its own", noun, name);
    }
    json_decref(documents);
    json_decref(settings);
    return code;
}

json_t *document_of_pipeline(const char *name, const json_t *pipeline)
{
    json_t *named = json_deep_copy(pipeline), *settings, *documents, *document;

    json_object_set_new(named, "pipeline", json_string(name));
    settings = json_pack("{s:[o*]}", "pipelines", named);
    documents = documents_of(settings, "pipeline", name);
    document = json_incref(json_array_get(documents, 0));
    json_decref(documents);
    json_decref(settings);
    return document;
}
