#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/remotes/remote.h"
#include "cli/report.h"
#include "cli/table.h"

#include <stdio.h>

/* `caisson mirror ...`: images of other registries that are fetched on a schedule. */

/* --- put -------------------------------------------------------------------------------------- */

#define ONE_MIRROR {1, 1, "name one mirror", remote_is_name}

static const char *const put_usage =
    "Usage: caisson mirror put FILE.yaml [CLIENT OPTIONS]\n"
    "\n"
    "Fetches images of a remote before anybody pulls them, with their signatures, and again\n"
    "when their tags move. Images that the registry deletes stay here. '-' reads from\n"
    "standard input. An example of the file:\n"
    "\n"
    "  mirror: kube\n"
    "  remote: k8s\n"
    "  repositories: [kube-apiserver, coredns/coredns]\n"
    "  tags: {match: [\"v1.*\"], from: v1.30, newest: 5}\n"
    "  platforms: [linux/amd64, linux/arm64]\n"
    "  every: 6h\n"
    "\n"
    "With `follow: https://registry.example` instead of `remote`, this cluster follows\n"
    "another Caisson, and gets the receipts of its promotions, too.\n"
    "\n"
    "Examples:\n"
    "  caisson mirror put kube.yaml\n"
    "  caisson mirror show kube -o json | caisson mirror put -\n";

static void print_put(const json_t *mirror)
{
    char names[1000];

    cli_join(json_object_get(mirror, "repositories"), ", ", names, sizeof names);
    cli_line("%s has %s of %s, compared every %s", cli_text(mirror, "name"), names,
             cli_text(mirror, "remote"), cli_text(mirror, "every"));
}

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .body = cli_read_yaml(args->items[0])};
    const char *name;

    if (call.body == NULL) {
        return CLI_USAGE;
    }
    name = cli_text(call.body, "mirror");
    name = name[0] == '\0' ? cli_text(call.body, "name") : name;
    if (!remote_is_name(name)) {
        json_decref(call.body);
        return cli_fail(CLI_USAGE, "the file needs `mirror: NAME`: lower-case letters, digits, "
                                   "'.', '_' and '-'");
    }
    call.path = CLI_PATH("/api/v1/mirrors/%s", name);
    return cli_show(args->client, &call, print_put, NULL);
}

/* --- list, show ------------------------------------------------------------------------------- */

/* An age in the largest unit that fits, such as "3 min". */
static void age_cell(struct cli_table *table, const json_t *age)
{
    static const struct {
        int64_t seconds;
        const char *unit;
    } units[] = {{86400, "d"}, {3600, "h"}, {60, "min"}, {1, "s"}};
    int64_t seconds = json_integer_value(age);
    size_t i = 0;

    while (i < 3 && seconds < 2 * units[i].seconds) {
        i++;
    }
    cli_table_cell(table, "%lld %s", (long long)(seconds / units[i].seconds), units[i].unit);
}

static void state_cell(struct cli_table *table, const json_t *state)
{
    int64_t failed = json_member_int(state, "failed", 0);
    const char *waits = cli_text(state, "waits");

    if (waits[0] != '\0') {
        cli_table_cell(table, "waits: %.56s", waits);
    } else if (json_is_true(json_object_get(state, "is_empty"))) {
        cli_table_cell(table, "chose nothing");
    } else if (failed > 0) {
        cli_table_cell(table, "%lld failed", (long long)failed);
    } else {
        cli_table_cell(table, "%s", cli_text(state, "complete")[0] != '\0' ? "ok" : "begins");
    }
}

static void print_mirrors(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"MIRROR", "name"},
        {"REMOTE", "remote"},
        {"EVERY", "every"},
        {"REPOSITORIES", "repositories", cli_cell_number, .in = "state"},
        {"TAGS", "tags", cli_cell_number, .in = "state"},
        {"AGE", "lag_seconds", age_cell, .in = "state"},
        {"STATE", "state", state_cell},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "mirrors"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/mirrors", print_mirrors);
}

static void add_setting(struct cli_table *table, const char *name, const json_t *value)
{
    char text[2000];

    if (json_is_array(value)) {
        cli_join(value, ", ", text, sizeof text);
    } else if (json_is_integer(value)) {
        snprintf(text, sizeof text, "%lld", (long long)json_integer_value(value));
    } else {
        snprintf(text, sizeof text, "%s", json_is_string(value) ? json_string_value(value) : "");
    }
    if (text[0] != '\0') {
        cli_table_cell(table, "%s", name);
        cli_table_cell(table, "%s", text);
    }
}

static void print_mirror(const json_t *mirror)
{
    static const char *const plain[] = {"name",         "remote",    "follow", "credentials",
                                        "repositories", "platforms", "every",  "budget"};
    static const char *const of_tags[][2] = {{"match", "tags match"},
                                             {"deny", "tags deny"},
                                             {"from", "tags from"},
                                             {"newest", "tags newest"}};
    const json_t *tags = json_object_get(mirror, "tags");
    struct cli_table table;

    cli_table_init(&table, 2, NULL);
    for (size_t i = 0; i < sizeof plain / sizeof plain[0]; i++) {
        add_setting(&table, plain[i], json_object_get(mirror, plain[i]));
    }
    for (size_t i = 0; i < sizeof of_tags / sizeof of_tags[0]; i++) {
        add_setting(&table, of_tags[i][1], json_object_get(tags, of_tags[i][0]));
    }
    cli_table_print(&table);
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH("/api/v1/mirrors/%s", args->items[0]), print_mirror);
}

/* --- status ----------------------------------------------------------------------------------- */

static void sync_cell(struct cli_table *table, const json_t *sync)
{
    const char *trouble = cli_text(sync, "trouble");
    bool has_run = cli_text(sync, "time")[0] != '\0';
    const char *outcome = json_member_int(sync, "tags", 0) > 0 ||
                                  cli_text(sync, "repository")[0] == '\0'
                              ? "ok"
                              : "no tag is chosen";

    cli_table_cell(table, "%s", trouble[0] != '\0' ? trouble : has_run ? outcome : "is next");
}

static void print_status(const json_t *reply)
{
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository", .blank = "(their list)"},
        {"TAGS", "tags", cli_cell_number},
        {"NEW", "images", cli_cell_number},
        {"LAST LOOK", "time", .blank = "-"},
        {"STATE", .cell = sync_cell},
        {0},
    };
    const json_t *state = json_object_get(reply, "state");
    const char *complete = cli_text(state, "complete"), *waits = cli_text(state, "waits");
    json_t *one;
    size_t i;

    cli_table_list(columns, json_object_get(reply, "looks"));
    json_array_foreach(json_object_get(reply, "quarantines"), i, one)
    {
        cli_line("quarantined at the followed site (%s): %s: %s", cli_text(one, "mode"),
                 cli_text(one, "digest"), cli_text(one, "reason"));
    }
    if (json_is_true(json_object_get(state, "is_empty"))) {
        cli_line("it chose nothing: no repository has an image that `tags` takes");
    } else if (json_member_int(state, "failed", 0) > 0) {
        cli_line("incomplete%s%s", complete[0] != '\0' ? " since " : "", complete);
    } else if (complete[0] != '\0') {
        cli_line("complete as of %s", complete);
    }
    if (waits[0] != '\0') {
        cli_line("it is paused, because its remote is %s", waits);
    }
}

static int judge_status(const json_t *reply)
{
    return json_member_int(json_object_get(reply, "state"), "failed", 0) == 0 ? CLI_OK : CLI_FAILED;
}

static int run_status(const struct cli_args *args)
{
    const struct cli_call call = {.method = "GET",
                                  .path = CLI_PATH("/api/v1/mirrors/%s/status", args->items[0])};

    return cli_show(args->client, &call, print_status, judge_status);
}

/* --- run, remove ------------------------------------------------------------------------------ */

static int run_run(const struct cli_args *args)
{
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH("/api/v1/mirrors/%s/run", args->items[0])};

    return cli_send_and_say(args->client, &call,
                            "%s checks for changes now; `caisson mirror status %s` shows them",
                            args->items[0], args->items[0]);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/mirrors/%s", args->items[0])};

    return cli_send_and_say(args->client, &call,
                            "removed %s; its images stay until their remote needs the space",
                            args->items[0]);
}

const struct cli_command cli_mirror_commands[] = {
    {"mirror put", CLI_KEPT, "fetch images of another registry on a schedule", put_usage,
     CLI_ACTION(run_put, {1, 1, "name one file, or '-' for standard input"})},
    {"mirror list", CLI_KEPT, "list the mirrors, and how far behind they are",
     "Usage: caisson mirror list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson mirror list\n",
     CLI_ACTION(run_list)},
    {"mirror show", CLI_KEPT, "show the settings of a mirror",
     "Usage: caisson mirror show NAME [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson mirror show kube\n",
     CLI_ACTION(run_show, ONE_MIRROR)},
    {"mirror run", CLI_KEPT, "let a mirror check for changes now",
     "Usage: caisson mirror run NAME [CLIENT OPTIONS]\n\nExample:\n  caisson mirror run kube\n",
     CLI_ACTION(run_run, ONE_MIRROR)},
    {"mirror status", CLI_KEPT, "show the last changes and failures of a mirror",
     "Usage: caisson mirror status NAME [-o json] [CLIENT OPTIONS]\n"
     "\n"
     "The exit code is 1 if the last check of a repository failed, or nothing is chosen.\n"
     "\n"
     "Example:\n  caisson mirror status kube\n",
     CLI_ACTION(run_status, ONE_MIRROR)},
    {"mirror remove", CLI_KEPT, "remove a mirror; its images stay",
     "Usage: caisson mirror remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson mirror remove kube\n",
     CLI_ACTION(run_remove, ONE_MIRROR)},
    {0},
};
