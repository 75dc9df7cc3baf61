#include "cli/remotes/remote.h"

#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/remotes/upstream/location.h"
#include "node/remotes/upstream/presets.h"

#include <stdio.h>
#include <string.h>

/* `caisson remote put`, `list`, `show`, `remove`, `check`, `refresh`: other registries that the
 * cluster caches. */

#define LETTERS "abcdefghijklmnopqrstuvwxyz0123456789._-"

bool remote_is_name(const char *text)
{
    return text[0] != '\0' && strlen(text) <= 63 && text[strspn(text, LETTERS)] == '\0';
}

/* --- put -------------------------------------------------------------------------------------- */

static const char *const put_usage =
    "Usage: caisson remote put NAME [--upstream URL] [OPTIONS] [CLIENT OPTIONS]\n"
    "       caisson remote put [NAME] -f FILE.yaml [CLIENT OPTIONS]\n"
    "\n"
    "Serves the images of another registry as NAME/..., and caches them. Settings that you do\n"
    "not give stay unchanged; a file sets all of them (docs/remotes.md).\n"
    "\n"
    "  --upstream URL         the registry; not needed if NAME or the preset says it\n"
    "  --preset NAME          docker-hub, ghcr, quay, mcr, ecr, ecr-public, acr, gar, gitlab,\n"
    "                         k8s, caisson or generic; by default the one of the URL\n"
    "  --serves HOST          the host in image names whose mirror this is, such as docker.io;\n"
    "                         may be given more than once\n"
    "  --credentials NAME     the login: a file in the nodes' directory remote_credentials\n"
    "  --fresh TIME           how long to use a cached tag without asking; default: 1m\n"
    "  --fixed PATTERN        tags that never move, such as 'v#.#.#' (#: digits)\n"
    "  --allow PATTERN        names that may be pulled, such as 'library/**'; default: all\n"
    "  --deny PATTERN         names that may not, whatever --allow says\n"
    "  --set KEY=VALUE        another setting, such as direct=false or keep.unused=90d; may be\n"
    "                         given more than once\n"
    "  -f FILE                all settings, YAML or JSON; '-': standard input\n"
    "\n"
    "Examples:\n"
    "  caisson remote put hub --upstream https://registry-1.docker.io --credentials hub\n"
    "  caisson remote put ghcr --allow 'our-company/**'\n"
    "  caisson remote show hub -o json >hub.json; caisson remote put -f hub.json\n";

static struct {
    const char *file, *upstream, *preset, *credentials, *fresh;
    struct cli_list serves, fixed, allow, deny, set;
} given;

/* Set an option such as "direct=false" or "keep.unused=90d". true, false, numbers and lists are
 * read as JSON, anything else as text. False: after a message. */
static bool set_other(json_t *body, const char *assignment)
{
    const char *equals = strchr(assignment, '='), *dot = strchr(assignment, '.');
    json_t *object = body, *value;
    char key[64];

    if (equals == NULL || equals == assignment) {
        (void)cli_fail(CLI_USAGE, "--set %.100s: write KEY=VALUE, such as direct=false",
                       assignment);
        return false;
    }
    if (dot != NULL && dot < equals) {
        snprintf(key, sizeof key, "%.*s", (int)(dot - assignment), assignment);
        if (!json_is_object(json_object_get(body, key))) {
            json_object_set_new(body, key, json_object());
        }
        object = json_object_get(body, key);
        assignment = dot + 1;
    }
    snprintf(key, sizeof key, "%.*s", (int)(equals - assignment), assignment);
    value = json_loads(equals + 1, JSON_DECODE_ANY, NULL);
    if (!json_is_boolean(value) && !json_is_integer(value) && !json_is_array(value)) {
        json_decref(value);
        value = json_string(equals + 1);
    }
    json_object_set_new(object, key, value);
    return true;
}

/* If the upstream changes to another registry, drop the old login and the hosts that may receive
 * it. */
static void forget_login(json_t *body)
{
    const struct preset *preset = given.preset != NULL ? preset_find(given.preset) : NULL;
    const char *upstream = given.upstream != NULL ? given.upstream
                           : preset != NULL       ? preset->upstream
                                                  : NULL;
    const char *old = cli_text(body, "upstream"); /* "": a file that leaves it to the option. */

    if (upstream == NULL || old[0] == '\0' || json_object_get(body, "credentials") == NULL ||
        location_is_same_origin(upstream, old)) {
        return;
    }
    if (given.credentials == NULL) {
        fprintf(stderr,
                "caisson: %s does not get the login %s, which is for another registry: name its "
                "own with --credentials\n",
                upstream, cli_text(body, "credentials"));
    }
    json_object_del(body, "credentials");
    json_object_del(body, "auth_hosts");
}

static void set_options(json_t *body)
{
    forget_login(body);
    /* A preset and its hosts belong to one registry. */
    if ((given.upstream != NULL && strcmp(given.upstream, cli_text(body, "upstream")) != 0) ||
        given.preset != NULL) {
        json_object_del(body, "preset");
        json_object_del(body, "serves");
    }
    if (given.preset != NULL && given.upstream == NULL) {
        json_object_del(body, "upstream");
    }
    cli_add_text(body, "upstream", given.upstream);
    cli_add_text(body, "preset", given.preset);
    cli_add_text(body, "credentials", given.credentials);
    cli_add_text(body, "fresh", given.fresh);
    cli_add_list(body, "serves", &given.serves);
    cli_add_list(body, "fixed", &given.fixed);
    cli_add_list(body, "allow", &given.allow);
    cli_add_list(body, "deny", &given.deny);
}

static void print_put(const json_t *remote)
{
    const json_t *state = json_object_get(remote, "state");
    const char *name = cli_text(remote, "name");

    cli_line("%s/... is %s", name, cli_text(remote, "upstream"));
    if (json_array_size(json_object_get(remote, "serves")) > 0 &&
        !json_is_false(json_object_get(remote, "direct"))) {
        remote_warn_of_logins(name, state);
    }
}

void remote_warn_of_logins(const char *name, const json_t *state)
{
    if (json_is_false(json_object_get(state, "anonymous"))) {
        fprintf(stderr,
                "caisson: clients send no login to a mirror, so that they cannot pull from %s "
                "yet:\n    caisson access grant anonymous 'pull:%s/**'\n",
                name, name);
    }
}

/* The remote's name, from the command line or else from the file. "": after a message. */
static const char *name_of(const struct cli_args *args, const json_t *file)
{
    const char *name = args->n == 1 ? args->items[0] : cli_text(file, "remote");

    name = name[0] == '\0' ? cli_text(file, "name") : name;
    if (!remote_is_name(name)) {
        (void)cli_fail(CLI_USAGE, "name one remote: lower-case letters, digits, '.', '_' and '-'");
        return "";
    }
    return name;
}

static const struct cli_option put_options[] = {
    CLI_OPTION("-f", given.file),
    CLI_OPTION("--upstream", given.upstream),
    CLI_OPTION("--preset", given.preset),
    CLI_OPTION("--serves", given.serves),
    CLI_OPTION("--credentials", given.credentials),
    CLI_OPTION("--fresh", given.fresh),
    CLI_OPTION("--fixed", given.fixed),
    CLI_OPTION("--allow", given.allow),
    CLI_OPTION("--deny", given.deny),
    CLI_OPTION("--set", given.set),
    {0},
};

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT"};
    const char *name;

    if (args->n == 0 && given.file == NULL) {
        return cli_usage(args);
    }
    call.body = given.file != NULL ? cli_read_yaml(given.file) : NULL;
    if (given.file != NULL && call.body == NULL) {
        return CLI_USAGE;
    }
    name = name_of(args, call.body);
    if (name[0] == '\0') {
        json_decref(call.body);
        return CLI_USAGE;
    }
    call.path = CLI_PATH(REMOTE_PATH, name);
    if (call.body == NULL) {
        int code = cli_fetch_or_new(args->client, call.path, &call.body);

        if (code != CLI_OK) {
            return code;
        }
        json_object_del(call.body, "state"); /* All other members are settings. */
    }
    set_options(call.body);
    for (size_t i = 0; i < given.set.n; i++) {
        if (!set_other(call.body, given.set.items[i])) {
            json_decref(call.body);
            return CLI_USAGE;
        }
    }
    return cli_show(args->client, &call, print_put, NULL);
}

/* --- list, show, remove ----------------------------------------------------------------------- */

static const char *state_of(const json_t *remote)
{
    const json_t *state = json_object_get(remote, "state");

    if (json_is_true(json_object_get(state, "ending"))) {
        return "is being removed";
    }
    if (json_object_get(state, "frozen") != NULL) {
        return "frozen";
    }
    if (json_is_true(json_object_get(remote, "offline"))) {
        return "offline";
    }
    if (json_object_get(state, "up") == NULL) {
        return "not asked lately";
    }
    return json_is_false(json_object_get(state, "up")) ? cli_text(state, "trouble") : "ok";
}

static void state_cell(struct cli_table *table, const json_t *remote)
{
    cli_table_cell(table, "%s", state_of(remote));
}

static void print_remotes(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"REMOTE", "name"},
        {"UPSTREAM", "upstream"},
        {"SERVES", "serves", cli_cell_list, .blank = "-"},
        {"SIZE", "bytes", cli_cell_size, .in = "state"},
        {"STATE", .cell = state_cell},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "remotes"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/remotes?nodes=all", print_remotes);
}

/* Add a row for each member of an object; nested members get the outer name as a prefix. */
static void add_members(struct cli_table *table, const json_t *object, const char *prefix)
{
    const char *key;
    json_t *value;

    json_object_foreach((json_t *)(uintptr_t)object, key, value)
    {
        char text[512], name[128];

        snprintf(name, sizeof name, "%.60s%.60s", prefix, key);
        if (json_is_object(value)) {
            snprintf(text, sizeof text, "%s ", name);
            add_members(table, value, text);
            continue;
        }
        cli_table_cell(table, "%s", name);
        if (json_is_array(value)) {
            cli_join(value, ", ", text, sizeof text);
            cli_table_cell(table, "%s", json_array_size(value) > 0 ? text : "-");
        } else if (json_is_integer(value) && strcmp(key, "bytes") == 0) {
            cli_cell_size(table, value);
        } else if (json_is_integer(value)) {
            cli_cell_number(table, value);
        } else if (json_is_boolean(value)) {
            cli_cell_yes(table, value);
        } else {
            cli_table_cell(table, "%s", json_is_string(value) ? json_string_value(value) : "-");
        }
    }
}

static void print_remote(const json_t *remote)
{
    struct cli_table table;

    cli_table_init(&table, 2, NULL);
    add_members(&table, remote, "");
    cli_table_print(&table);
}

static int run_show(const struct cli_args *args)
{
    return cli_get(args->client, CLI_PATH(REMOTE_PATH "?nodes=all", args->items[0]), print_remote);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH(REMOTE_PATH, args->items[0]),
                                  .timeout_ms = REMOTE_LONG_MS};

    return cli_send_and_say(args->client, &call, "removed %s and its images", args->items[0]);
}

/* --- check, refresh --------------------------------------------------------------------------- */

/* {"repository", "tag"} for "library/nginx:1.27". NULL: after a message. */
static json_t *image_body(const char *image)
{
    const char *colon = strrchr(image, ':');
    json_t *body = colon == NULL ? json_pack("{s:s}", "repository", image)
                                 : json_pack("{s:s#, s:s}", "repository", image,
                                             (int)(colon - image), "tag", colon + 1);

    if (body == NULL) {
        (void)cli_fail(CLI_USAGE, "the name is not UTF-8");
    }
    return body;
}

static void ok_cell(struct cli_table *table, const json_t *is_ok)
{
    cli_table_cell(table, "%s", json_is_true(is_ok) ? "ok" : "FAILED");
}

static void print_check(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"STEP", "step"},
        {"", "ok", ok_cell},
        {"RESULT", "text"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "steps"));
}

static int judge_check(const json_t *reply)
{
    return json_is_true(json_object_get(reply, "ok")) ? CLI_OK : CLI_FAILED;
}

static void print_refresh(const json_t *reply)
{
    const char *warning = json_member_string(reply, "warning");

    cli_line("%s:%s is %s", cli_text(reply, "repository"), cli_text(reply, "tag"),
             cli_text(reply, "digest"));
    if (warning != NULL) {
        cli_note("not confirmed: %s", warning);
    }
}

#define REMOTE_AND_IMAGE                                                                           \
    {2, 2, "name a remote, and an image there such as library/nginx:1.27", remote_is_name}

static int ask_upstream(const struct cli_args *args, const char *end, void (*print)(const json_t *),
                        int (*judge)(const json_t *))
{
    const struct cli_call call = {.method = "POST",
                                  .path = CLI_PATH(REMOTE_PATH "%s", args->items[0], end),
                                  .body = image_body(args->items[1]),
                                  .timeout_ms = REMOTE_LONG_MS};

    return call.body != NULL ? cli_show(args->client, &call, print, judge) : CLI_USAGE;
}

static int run_check(const struct cli_args *args)
{
    return ask_upstream(args, "/check", print_check, judge_check);
}

static int run_refresh(const struct cli_args *args)
{
    return ask_upstream(args, "/refresh", print_refresh, NULL);
}

const struct cli_command cli_remote_commands[] = {
    {"remote put", CLI_KEPT, "serve and cache the images of another registry", put_usage,
     CLI_ACTION(run_put, {0, 1, "name one remote, or a file with -f"}, put_options)},
    {"remote list", CLI_KEPT, "list the registries that are cached here",
     "Usage: caisson remote list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson remote list\n",
     CLI_ACTION(run_list)},
    {"remote show", CLI_KEPT, "show the settings and the state of a remote",
     "Usage: caisson remote show NAME [-o json] [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson remote show hub\n",
     CLI_ACTION(run_show, ONE_REMOTE)},
    {"remote remove", CLI_KEPT, "remove a remote and its cached images",
     "Usage: caisson remote remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson remote remove hub\n",
     CLI_ACTION(run_remove, ONE_REMOTE)},
    {"remote check", CLI_KEPT, "try a registry: login, tag, manifest, content, attachments",
     "Usage: caisson remote check NAME IMAGE[:TAG] [CLIENT OPTIONS]\n"
     "\n"
     "Goes through the steps of a pull, and stores nothing. A registry with limits may count\n"
     "it as two pulls. The exit code is 1 if a step failed.\n"
     "\n"
     "Example:\n  caisson remote check hub library/nginx\n",
     CLI_ACTION(run_check, REMOTE_AND_IMAGE)},
    {"remote refresh", CLI_KEPT, "check a tag at the registry now",
     "Usage: caisson remote refresh NAME IMAGE[:TAG] [CLIENT OPTIONS]\n"
     "\n"
     "Otherwise a cached tag is used for the time in `fresh`, or forever if it matches `fixed`.\n"
     "\n"
     "Example:\n  caisson remote refresh hub library/nginx:1.27\n",
     CLI_ACTION(run_refresh, REMOTE_AND_IMAGE)},
    {0},
};
