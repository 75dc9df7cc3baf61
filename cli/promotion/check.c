#include "base/json.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson check`: results of tests, which gates of the type "status" wait for. */

static struct {
    const char *context, *state, *url, *reason, *lifetime;
} given;

/* An index need not state the platforms of its images. */
static void platform_cell(struct cli_table *table, const json_t *check)
{
    if (json_member_string(check, "platform") != NULL) {
        cli_table_cell(table, "%s", cli_text(check, "platform"));
    } else {
        cli_table_cell(table, "%.19s", cli_text_or(check, "image", "index"));
    }
}

static void print_list(const json_t *body)
{
    const json_t *of_platforms = json_object_get(body, "platform_statuses");
    const struct cli_column columns[] = {
        {"CONTEXT", "context"},
        {"STATE", "state"},
        {"REPORTER", "reporter"},
        {"TIME", "time", cli_cell_time, .is_minor = true},
        {"URL", "url", .is_minor = true},
        {"REASON", "description"},
        {json_array_size(of_platforms) > 0 ? "PLATFORM" : NULL, NULL, platform_cell},
        {},
    };
    json_t *checks = json_copy(json_object_get(body, "statuses"));

    json_array_extend(checks, json_object_get(body, "platform_statuses"));
    cli_table_list(columns, checks);
    json_decref(checks);
    if (json_is_true(json_object_get(body, "is_platform_statuses_cut"))) {
        cli_note("checks of its other images may be omitted: run caisson check list with the "
                 "digest of one of them");
    }
}

/* "" for a bare digest, even if only one repository has it. */
static const char *repository_of(const struct cli_image *image)
{
    return image->named[0] != '\0' ? image->repository : "";
}

static int run_list(const struct cli_args *args)
{
    struct cli_image image;
    int code = cli_image_read(args->client, args->items[0], &image);

    return code != CLI_OK ? code
                          : cli_get(args->client,
                                    CLI_PATH("/api/v1/statuses?digest=%s&repository=%s",
                                             image.digest, repository_of(&image)),
                                    print_list);
}

static int report(const struct cli_args *args, const struct cli_image *image)
{
    const char *digest = image->digest;
    const struct cli_change change = {
        .call = {.method = "POST",
                 .path = CLI_PATH("/api/v1/statuses?repository=%s", repository_of(image)),
                 .body = json_pack("{s:s, s:s, s:s, s:s*, s:s*, s:s*}", "digest", digest, "context",
                                   given.context, "state", given.state, "url", given.url,
                                   "description", given.reason, "ttl", given.lifetime)},
        .name = given.context,
        .done = CLI_TEXT_OF("Reported %s for the check %s of %.19s.", given.state, given.context,
                            digest)};

    return cli_change(args, &change);
}

static int run_create(const struct cli_args *args)
{
    struct cli_image image;
    int code;

    if (given.context == NULL || given.state == NULL) {
        return cli_fail(CLI_USAGE, "a report requires both --context and --state");
    }
    code = cli_image_read(args->client, args->items[0], &image);
    return code != CLI_OK ? code : report(args, &image);
}

#define ONE_IMAGE {1, 1, "specify one image: REPOSITORY:TAG, or its digest"}

static const struct cli_option options[] = {
    CLI_OPTION("--context", given.context),
    CLI_OPTION("--state", given.state),
    CLI_OPTION("--url", given.url),
    CLI_OPTION("--reason", given.reason),
    CLI_DURATION_OPTION("--for", given.lifetime),
    {},
};

const struct cli_command cli_check_commands[] = {
    {"check list", "list the checks that were reported for an image",
     "Usage: caisson check list IMAGE\n"
     "\nExample:\n"
     "  caisson check list test/shop/web:1.4.2\n",
     CLI_ACTION(run_list, ONE_IMAGE)},
    {"check create", "report the result of a check for an image",
     "Usage: caisson check create IMAGE --context NAME --state STATE [OPTIONS]\n"
     "\n"
     "  --context NAME   the name of the check, such as e2e\n"
     "  --state STATE    pending, success, failure or error\n"
     "  --url URL        a link to the check's log\n"
     "  --reason TEXT    a description of the result\n"
     "  --for DURATION   how long the report is valid, such as 24h\n"
     "\n"
     "You are recorded as the reporter. A gate of type status lists the reporters that\n"
     "it accepts. The report replaces your previous report for this check. It applies\n"
     "to the image's digest, only in the repository's pipeline. If IMAGE is a digest\n"
     "without a repository, the report applies in all pipelines. If the tag may have\n"
     "moved since the test, specify REPOSITORY@DIGEST.\n"
     "\n"
     "Example:\n"
     "  caisson check create test/shop/web:1.4.2 --context e2e --state success\n",
     CLI_ACTION(run_create, ONE_IMAGE, options, .changes = true)},
    {},
};
