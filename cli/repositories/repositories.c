#include "cli/repositories/repositories.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>
#include <unistd.h>

#define PLATFORMS_ASKED_MAX 40u /* About a screen. */

int cli_repository_read(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = cli_image_split(client, text, out);

    if (code == CLI_OK && strchr(text, '/') == NULL && strchr(out->repository, '.') != NULL &&
        out->tag[0] != '\0' && out->tag[strspn(out->tag, "0123456789")] == '\0') {
        return cli_fail(CLI_USAGE,
                        "%s looks like the address of a registry: specify a repository, or list "
                        "them with `caisson repository list`",
                        text);
    }
    return code == CLI_OK && (out->tag[0] != '\0' || out->digest[0] != '\0')
               ? cli_fail(CLI_USAGE, "specify only the repository: %s", out->repository)
               : code;
}

int cli_tag_read(const struct cli_client *client, const char *text, struct cli_image *out)
{
    int code = cli_image_split(client, text, out);

    return code == CLI_OK && (out->tag[0] == '\0' || out->digest[0] != '\0')
               ? cli_fail(CLI_USAGE, "specify one tag with its repository, such as %s:1.0",
                          out->repository)
               : code;
}

int cli_repositories_fetch(const struct cli_client *client, const char *pattern, json_t **out)
{
    const struct cli_call call = {
        .method = "GET", .path = CLI_PATH("/api/v1/repositories?repositories=%s", pattern)};
    int code = cli_fetch(client, &call, out);

    return code == CLI_OK && pattern[0] != '\0' && json_object_get(*out, "pattern") == NULL
               ? cli_fail(CLI_FAILED, "this server is too old to filter repositories: upgrade it")
               : code;
}

int cli_repository_fetch(const struct cli_client *client, const char *name, json_t **out)
{
    json_t *answer;
    int code = cli_repositories_fetch(client, name, &answer);

    *out = json_incref(json_array_get(json_object_get(answer, "repositories"), 0));
    json_decref(answer);
    return code == CLI_OK && *out == NULL
               ? cli_fail(CLI_FAILED, "there is no repository %s: see `caisson repository list`",
                          name)
               : code;
}

void cli_list_print(json_t *document, void (*print)(const json_t *document))
{
    json_object_del(document, "last");
    (cli_wants_data() ? cli_print_data : print)(document);
}

void cli_cell_digest(struct cli_table *table, const json_t *value)
{
    if (isatty(STDOUT_FILENO) == 1) {
        cli_cell_short(table, value);
    } else {
        cli_table_cell(table, "%s", json_is_string(value) ? json_string_value(value) : "");
    }
}

/* NULL: unknown. *left becomes 0 if the server does not answer, so that the list is not held up. */
static json_t *ask_platform(const struct cli_client *client, const char *repository,
                            const char *digest, unsigned *left)
{
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/repositories/%s/images/%s", repository, digest),
        .is_quiet = true};
    struct cli_reply reply;
    json_t *platform;

    *left = cli_request(client, &call, &reply) == CLI_OK && reply.status == 200 ? *left - 1 : 0;
    platform = json_object_get(json_object_get(reply.body, "config"), "platform");
    platform = json_is_string(platform) ? json_incref(platform) : NULL;
    cli_reply_release(&reply);
    return platform;
}

void cli_platforms_fill(const struct cli_client *client, const char *repository, json_t *images)
{
    json_t *known, *image; /* By digest. */
    unsigned left = PLATFORMS_ASKED_MAX;
    size_t i;

    if (cli_wants_data() || cli_is_quiet()) {
        return;
    }
    known = json_object();
    json_array_foreach(images, i, image)
    {
        json_t *platforms = json_object_get(image, "platforms");
        const char *digest = cli_text(image, "digest");

        if (json_array_size(platforms) > 0 || strcmp(cli_text(image, "type"), "image") != 0 ||
            !cli_is_plain(digest, ":", DIGEST_TEXT_MAX)) {
            continue;
        }
        if (json_object_get(known, digest) == NULL) {
            json_t *platform = left > 0 ? ask_platform(client, repository, digest, &left) : NULL;

            json_object_set_new(known, digest, platform != NULL ? platform : json_string("single"));
        }
        json_array_append(platforms, json_object_get(known, digest));
    }
    json_decref(known);
}
