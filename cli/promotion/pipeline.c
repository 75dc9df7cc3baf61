
#include "promotion/policy/pipeline.h"
#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/name.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"

#include <stdio.h>
#include <string.h>

/* `caisson pipeline apply`. */

static struct {
    const char *file;
    bool is_dry_run;
} given;

/* The number of the document in force; 0: there is none, or the request failed. */
static long long number_in_force(const struct cli_client *client, const char *name)
{
    char path[160];
    struct cli_call call = {.method = "GET", .path = path, .is_repeated = true, .most = 1};
    struct cli_reply reply;
    long long number = 0;

    snprintf(path, sizeof path, "/api/v1/pipelines/%s/revisions", name);
    if (cli_request(client, &call, &reply) == CLI_OK && reply.status == 200) {
        const json_t *newest = json_array_get(json_object_get(reply.body, "revisions"), 0);

        number = json_member_int(newest, "number", 0);
    }
    cli_reply_release(&reply);
    return number;
}

static void print_applied(const char *name, const json_t *body, long long number_before)
{
    long long number = json_member_int(body, "number", 0);
    if (strcmp(cli_text(body, "state"), "waiting") == 0) {
        printf("the change of pipeline %s waits: %lld of %lld people agreed\n"
               "ask them to run: caisson pipeline approve %s\n",
               name, (long long)json_member_int(body, "agreed", 0),
               (long long)json_member_int(body, "wanted", 0), name);
    } else {
        printf("pipeline %s%s: number %lld, revision %s\n", name,
               number == number_before ? " has this document already" : "", number,
               cli_text(body, "revision"));
    }
}

static const struct cli_option apply_options[] = {
    CLI_OPTION("-f", given.file),
    CLI_OPTION("--file", given.file),
    CLI_OPTION("--dry-run", given.is_dry_run),
    {0},
};

/* The file comes with -f, or as an argument like that of `mirror put`. */
static int run_apply(const struct cli_args *args)
{
    const char *file = args->n == 1 ? args->items[0] : given.file;
    struct cli_call call = {.method = "PUT"};
    struct cli_reply reply;
    const char *name;
    json_t *document;

    long long number = 0;
    int code;
    if ((args->n == 1) == (given.file != NULL)) {
        return cli_usage(args);
    }
    document = cli_read_yaml(file);
    if (document == NULL) {
        return CLI_USAGE;
    }
    name = cli_text(document, "pipeline");
    if (!pipeline_name_is_valid(bytes_of_string(name))) {
        json_decref(document);
        return cli_fail(CLI_USAGE,
                        "%s: 'pipeline' must be its name: lower-case letters, digits "
                        "and dashes",
                        file);
    }
    if (!given.is_dry_run && !cli_wants_data()) {
        number = number_in_force(args->client, name);
    }
    call.path = CLI_PATH("/api/v1/pipelines/%s%s", name, given.is_dry_run ? "?dry_run=1" : "");
    call.body = json_incref(document);
    code = cli_send(args->client, &call, &reply);
    if (code != CLI_OK) {
        json_decref(document);
        return code;
    }
    if (cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (given.is_dry_run) {
        printf("the document is good; its revision would be %s\n",
               cli_text(reply.body, "revision"));
    } else {
        print_applied(name, reply.body, number);
    }
    cli_pipeline_check_people(args->client, document);
    code = !given.is_dry_run && strcmp(cli_text(reply.body, "state"), "waiting") == 0 ? CLI_WAITING
                                                                                      : CLI_OK;
    cli_reply_release(&reply);
    json_decref(document);
    return code;
}

const struct cli_action cli_pipeline_apply_action = {
    run_apply, {0, 1, "say which file, and no more: caisson pipeline apply FILE"}, apply_options};
