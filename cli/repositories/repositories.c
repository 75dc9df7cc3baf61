#include "cli/repositories/repositories.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/parallel.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>
#include <unistd.h>

constexpr unsigned PLATFORMS_ASKED_MAX = 40; /* About a screen. */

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
    bool hides_drill = pattern[0] == '\0' && isatty(STDOUT_FILENO) == 1 && !cli_wants_data();
    const struct cli_call call = {
        .method = "GET",
        .path = CLI_PATH("/api/v1/repositories?repositories=%s&without=%s", pattern,
                         hides_drill ? CLI_DRILL_REPOSITORY : "")};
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

struct platforms {
    const struct cli_client *client;
    const char *repository, *digests[PLATFORMS_ASKED_MAX];
    json_t *known; /* By digest. */
};

/* It fails if the server does not answer, so that further requests do not hold the list up. */
static enum error ask_platform_cb(void *data, size_t i, struct reason *)
{
    struct platforms *asking = data;
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/repositories/%s/images/%s",
                                                   asking->repository, asking->digests[i]),
                                  .is_quiet = true};
    struct cli_reply reply;
    bool is_answered = cli_request(asking->client, &call, &reply) == CLI_OK && reply.status == 200;
    const char *platform = json_member_string(json_object_get(reply.body, "config"), "platform");

    if (platform != NULL && parallel_await_turn() == OK) {
        json_string_set(json_object_get(asking->known, asking->digests[i]), platform);
    }
    cli_reply_release(&reply);
    return is_answered ? OK : ERROR_UNAVAILABLE;
}

void cli_platforms_fill(const struct cli_client *client, const char *repository, json_t *images)
{
    struct platforms asking = {client, repository};
    json_t *image;
    size_t i, n = 0;

    if (cli_wants_data() || cli_is_quiet()) {
        return;
    }
    asking.known = json_object();
    json_array_foreach(images, i, image)
    {
        json_t *platforms = json_object_get(image, "platforms");
        const char *digest = cli_text(image, "digest");

        /* Without a size, the node has not read the whole image. */
        if (json_array_size(platforms) > 0 || strcmp(cli_text(image, "type"), "image") != 0 ||
            json_is_null(json_object_get(image, "bytes")) ||
            !cli_is_plain(digest, ":", DIGEST_TEXT_MAX)) {
            continue;
        }
        if (json_object_get(asking.known, digest) == NULL) {
            /* All images with this digest share the string, which the answer then changes. */
            json_object_set_new(asking.known, digest, json_string("single"));
            if (n < PLATFORMS_ASKED_MAX) {
                asking.digests[n++] = digest;
            }
        }
        json_array_append(platforms, json_object_get(asking.known, digest));
    }
    if (parallel_run(n, ask_platform_cb, &asking, NULL) != OK) {
        cli_note("the platforms of some images could not be read");
    }
    json_decref(asking.known);
}
