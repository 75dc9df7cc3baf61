#include "base/bytes.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/apply.h"
#include "cli/config/document.h"
#include "cli/config/edit.h"
#include "cli/filtered_list.h"
#include "cli/limit_option.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/promotion/pipeline_change.h"
#include "cli/promotion/promotion.h"
#include "cli/report.h"
#include "cli/table.h"
#include "store/catalog/name.h"

#include <string.h>
#include <unistd.h>

/* `caisson pipeline list`, `show`, `history`, `create`, `update` and `delete`. */

#define PATH "/api/v1/pipelines"

static struct {
    const char *revision, *number, *file;
    bool is_pending;
} given;

/* --- list, history ---------------------------------------------------------------------------- */

static void stages_cell(struct cli_table *table, const json_t *stages)
{
    json_t *names = json_array();

    for (size_t i = 0; i < json_array_size(stages); i++) {
        json_array_append(names, json_object_get(json_array_get(stages, i), "name"));
    }
    cli_cell_list(table, names);
    json_decref(names);
}

static void print_pipelines(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"PIPELINE", "name"},
        {"STAGES", "stages", stages_cell, .in = "document"},
        {"NUMBER", "number", cli_cell_number, .is_minor = true},
        {"CHANGED", "changed", cli_cell_age},
        {"BY", "by", .is_minor = true},
        EDIT_OWNER_COLUMN,
        {},
    };
    const json_t *list = json_object_get(body, "pipelines");

    cli_table_list(columns, list);
    for (size_t i = 0; i < json_array_size(list); i++) {
        const json_t *pipeline = json_array_get(list, i);

        if (json_is_true(json_object_get(pipeline, "change_waits"))) {
            cli_note("a change is waiting for approval: see caisson pipeline show %s --pending",
                     cli_text(pipeline, "name"));
        }
    }
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, PATH, print_pipelines);
}

static void print_history(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"NUMBER", "number", cli_cell_number},
        {"REVISION", "revision", cli_cell_short},
        {"CHANGED", "changed", cli_cell_time},
        {"BY", "by"},
        {},
    };

    cli_limited_list(columns, json_object_get(body, "revisions"), NULL);
}

static int run_history(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(PATH "/%s/revisions", args->items[0]), print_history);
}

/* --- show ------------------------------------------------------------------------------------- */

static const char show_usage[] =
    "Usage: caisson pipeline show NAME [--number N | --pending [--revision DIGEST]]\n"
    "\n"
    "  --number N         show an earlier document from caisson pipeline history\n"
    "  --pending          show the changes that are waiting for approval\n"
    "  --revision DIGEST  show only this pending change\n"
    "\n"
    "At a terminal, or with -o yaml, prints the YAML document that `caisson apply`\n"
    "reads. Otherwise, prints JSON.\n"
    "\n"
    "Example:\n"
    "  caisson pipeline show shop -o yaml\n";

static const struct cli_option show_options[] = {
    CLI_OPTION("--number", given.number),
    CLI_OPTION("--pending", given.is_pending),
    CLI_OPTION("--revision", given.revision),
    {},
};

static int run_show(const struct cli_args *args)
{
    const char *name = args->items[0], *number = given.number != NULL ? given.number : "0";
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH(PATH "/%s?number=%s", name, number)};
    json_t *pipeline;
    int code;

    if (given.is_pending || given.revision != NULL) {
        return given.number == NULL
                   ? cli_pipeline_show_pending(args, given.revision)
                   : cli_fail(CLI_USAGE, "specify either --number or --pending, not both");
    }
    if (number[0] == '\0' || number[strspn(number, "0123456789")] != '\0') {
        return cli_fail(CLI_USAGE, "--number must be a number from `caisson pipeline history %s`",
                        name);
    }
    code = cli_fetch(args->client, &call, &pipeline);
    if (code != CLI_OK) {
        return code;
    }
    if (cli_is_quiet()) {
        cli_line("%s", name);
    } else if (cli_wants_yaml() || (!cli_wants_data() && isatty(STDOUT_FILENO) == 1)) {
        json_t *documents = json_pack("[o]", document_of_pipeline(name, pipeline));

        code = documents_print(documents);
        json_decref(documents);
    } else {
        cli_print_data(pipeline);
    }
    json_decref(pipeline);
    return code;
}

/* --- create, update --------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson pipeline create NAME [--owner PATTERN]\n"
    "       caisson pipeline create [NAME] -f FILE\n"
    "\n"
    "  -f, --file FILE  a YAML or JSON file ('-' for standard input)\n"
    "  --owner PATTERN  the team that manages it: '*/shop/**'\n"
    "\n"
    "Without a file, creates the stages dev, test and prod for dev/NAME/*,\n"
    "test/NAME/* and prod/NAME/*. Only promotions can change test and prod, but they\n"
    "have no gates yet. With a file, works like `caisson apply`, but fails if the\n"
    "pipeline exists. A sample file:\n"
    "\n"
    "    kind: pipeline\n"
    "    name: shop\n"
    "    stages:\n"
    "    - {name: dev, repositories: dev/shop/*}\n"
    "    - name: prod\n"
    "      repositories: prod/shop/*\n"
    "      gates:\n"
    "      - {id: soak, type: soak, min: 24h}\n"
    "      - {id: 4eyes, type: approvals,\n"
    "         rules: [{users: [\"group:release-managers\"]}]}\n"
    "\n"
    "Examples:\n"
    "  caisson pipeline create shop\n"
    "  caisson pipeline create -f shop.yaml\n";

static const char update_usage[] =
    "Usage: caisson pipeline update [NAME] -f FILE\n"
    "       caisson pipeline update NAME --owner PATTERN | --unset owner\n"
    "\n"
    "  -f, --file FILE  the complete new document ('-' for standard input)\n"
    "  --owner PATTERN  the team that manages it: '*/shop/**'\n"
    "  --unset owner    leave it to the cluster's administrators\n"
    "\n"
    "Works like `caisson apply`, but fails if the pipeline does not exist. To get the\n"
    "current document, run `caisson pipeline show NAME -o yaml`.\n"
    "\n"
    "Example:\n"
    "  caisson pipeline update -f shop.yaml --dry-run\n";

#define OPTIONS CLI_OPTION("-f", given.file), CLI_OPTION("--file", given.file), EDIT_OWNER_OPTION

static const struct cli_option create_options[] = {OPTIONS, {}};
static const struct cli_option update_options[] = {OPTIONS, EDIT_UNSET_OPTION, {}};

#define ONE_FILE {0, 1, "specify the pipeline file with -f FILE", cli_is_pipeline_name}

static bool changes_owner(void)
{
    return edit_owner != NULL || edit_unset.n > 0;
}

static int apply_file(const struct cli_args *args, enum setting_verb verb)
{
    if (given.file != NULL && changes_owner()) {
        return cli_fail(CLI_USAGE, "with -f, state the owner in the file: owner: \"*/shop/**\"");
    }
    return given.file == NULL ? cli_usage(args)
                              : config_apply_one(args, verb, "pipeline",
                                                 args->n > 0 ? args->items[0] : NULL, given.file);
}

static int create_ordinary(const struct cli_args *args, const char *name)
{
    static const char *const names[] = {"dev", "test", "prod"};
    json_t *stages;

    if (!repository_name_is_valid(bytes_of_string(name))) {
        return cli_fail(CLI_USAGE,
                        "'%s' cannot be part of a repository's name: choose another name, or "
                        "specify the stages with -f FILE",
                        name);
    }
    stages = json_array();
    for (size_t i = 0; i < sizeof names / sizeof names[0]; i++) {
        json_array_append_new(stages, json_pack("{s:s, s:o}", "name", names[i], "repos",
                                                json_sprintf("%s/%s/*", names[i], name)));
    }
    return config_create(
        args, "pipeline",
        json_pack("{s:s, s:s*, s:o}", "pipeline", name, "owner", edit_owner, "stages", stages));
}

static int run_create(const struct cli_args *args)
{
    return given.file == NULL && args->n > 0 ? create_ordinary(args, args->items[0])
                                             : apply_file(args, SETTING_CREATE);
}

static int prepare_owner(struct setting_call *call)
{
    edit_keep(call);
    return edit_apply_owner(call);
}

static const struct cli_setting pipeline_setting = {"pipeline", PATH, .prepare = prepare_owner};

static int run_update(const struct cli_args *args)
{
    struct cli_args of_setting = *args;

    if (given.file != NULL || args->n == 0 || !changes_owner()) {
        return apply_file(args, SETTING_UPDATE);
    }
    of_setting.setting = &pipeline_setting;
    return cli_setting_update(&of_setting);
}

/* --- delete ----------------------------------------------------------------------------------- */

static const char delete_usage[] =
    "Usage: caisson pipeline delete NAME\n"
    "\n"
    "The repositories of the pipeline's stages keep their images, and then accept\n"
    "pushes like any other repository. Open promotions are cancelled, and finished\n"
    "promotions are kept. If the pipeline has a \"changes\" setting, its approvers must\n"
    "approve the deletion. You cannot delete a pipeline that has a hold.\n"
    "\n"
    "Example:\n"
    "  caisson pipeline delete shop --dry-run\n";

static int run_delete(const struct cli_args *args)
{
    const char *name = args->items[0], *path = CLI_PATH(PATH "/%s", name);
    json_t *pipeline;
    int code =
        cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = path}, &pipeline);

    if (code == CLI_OK) {
        const struct cli_change change = {
            .call = {.method = "DELETE", .path = path},
            .name = name,
            .question = CLI_TEXT_OF("Delete the pipeline %s?", name),
            .done = CLI_TEXT_OF("Deleted the pipeline %s.", name),
        };

        code = cli_change(args, &change);
    }
    json_decref(pipeline);
    return code;
}

const struct cli_command cli_pipelines_commands[] = {
    {"pipeline list", "list pipelines",
     "Usage: caisson pipeline list\n\nExample:\n  caisson pipeline list\n", CLI_ACTION(run_list)},
    {"pipeline show", "show a pipeline or its pending changes", show_usage,
     CLI_ACTION(run_show, ONE_PIPELINE, show_options)},
    {"pipeline history", "list the versions of a pipeline's document",
     "Usage: caisson pipeline history NAME\n\nExample:\n  caisson pipeline history shop\n",
     CLI_ACTION(run_history, ONE_PIPELINE)},
    {"pipeline create", "create a pipeline", create_usage,
     CLI_ACTION(run_create, ONE_FILE, create_options, .changes = true)},
    {"pipeline update", "replace a pipeline's document", update_usage,
     CLI_ACTION(run_update, ONE_FILE, update_options, .changes = true)},
    {"pipeline delete", "delete a pipeline, but not its images", delete_usage,
     CLI_ACTION(run_delete, ONE_PIPELINE, .changes = true)},
    {},
};
