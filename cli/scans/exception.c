/* `caisson exception`: vulnerabilities that are accepted in some repositories for a limited time.
 */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/filtered_list.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/api/standing.h"
#include "promotion/changes/exception_commands.h"
#include "store/catalog/scans/exceptions.h"

#include <ctype.h>
#include <jansson.h>
#include <stdio.h>
#include <string.h>
#include <strings.h>

#define PATH "/api/v1/exceptions"
constexpr unsigned NAME_SIZE = EXCEPTION_NAME_MAX + 1;
constexpr int HASH_DIGITS = 8;
constexpr int NAMES_SHOWN = 5;

#define ONE_VULNERABILITY "specify one vulnerability, such as CVE-2026-1111"

static struct {
    const char *vulnerability, *repositories, *package, *until, *reason, *name;
} given;

/* --- showing ---------------------------------------------------------------------------------- */

static void print_exception(const json_t *exception)
{
    static const struct cli_column fields[] = {
        {"Exception", "name"},
        {"Owner", "owner"},
        {"Vulnerability", "vulnerability"},
        {"Repositories", "repositories"},
        {"Package", "package", .absent = "any"},
        {"Until", "until", cli_cell_time},
        {"State", "state"},
        {"Reason", "reason"},
        {"Author", "author"},
        {"Changed", "changed", cli_cell_time},
        {},
    };

    cli_fields_print(fields, exception);
}

/* "pipeline a, pipeline b". The caller owns it. */
static json_t *name_pipelines(const json_t *pending)
{
    const json_t *pipelines = json_object_get(pending, "pipelines");
    struct buffer text;
    json_t *names;

    buffer_init(&text, CLI_URL_MAX);
    for (size_t i = 0; i < json_array_size(pipelines); i++) {
        buffer_print(&text, "%spipeline " BYTES_FMT, i > 0 ? ", " : "",
                     BYTES_ARG(json_bytes(json_array_get(pipelines, i))));
    }
    names = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return names;
}

static void print_exceptions(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"EXCEPTION", "name"},
        {"VULNERABILITY", "vulnerability"},
        {"REPOSITORIES", "repositories"},
        {"PACKAGE", "package", .absent = "-"},
        {"UNTIL", "until", cli_cell_time},
        {"STATE", "state"},
        EDIT_OWNER_COLUMN,
        {"AUTHOR", "author", .is_minor = true},
        {"REASON", "reason", .is_minor = true},
        {},
    };
    const json_t *pending = json_object_get(body, "pending");
    json_t *rows = json_array();

    json_array_extend(rows, json_object_get(body, "exceptions"));
    for (size_t i = 0; i < json_array_size(pending); i++) {
        json_t *row = json_copy(json_array_get(pending, i)), *names = name_pipelines(row);

        json_object_set_new(row, "state", json_sprintf("waits for %s", json_string_value(names)));
        json_array_append_new(rows, row);
        json_decref(names);
    }
    cli_table_list(columns, rows);
    json_decref(rows);
}

static int run_list(const struct cli_args *args)
{
    return cli_filtered_list_get(args->client, PATH, print_exceptions);
}

/* --- names ------------------------------------------------------------------------------------ */

static bool has_name(const json_t *list, const char *name)
{
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (strcmp(cli_text(json_array_get(list, i), "name"), name) == 0) {
            return true;
        }
    }
    return false;
}

static void add_name_part(struct buffer *out, const char *text)
{
    buffer_append_string(out, out->size > 0 ? "-" : "");
    for (; *text != '\0'; text++) {
        unsigned char c = (unsigned char)*text;

        if (c == '*') {
            buffer_append_string(out, text[1] == '*' ? "all" : "any");
            text += text[1] == '*';
        } else {
            buffer_append_byte(out, isalnum(c) || c == '-' || c == '_' ? (uint8_t)tolower(c) : '.');
        }
    }
}

/* "cve-2026-1111-prod.shop.web". A name that is taken or too long ends with a hash of what the
 * exception covers. Unlike a counter, that also tells apart exceptions that wait for a vote. */
static void derive_name(const json_t *list, char out[NAME_SIZE])
{
    const char *package = given.package != NULL ? given.package : "";
    char hash[DIGEST_TEXT_MAX];
    struct digest digest;
    struct buffer name;

    buffer_init(&name, CLI_URL_MAX);
    add_name_part(&name, given.vulnerability);
    add_name_part(&name, given.repositories != NULL ? given.repositories : "");
    if (given.package != NULL) {
        add_name_part(&name, package);
    }
    snprintf(out, NAME_SIZE, "%s", buffer_string(&name));
    if (name.size > EXCEPTION_NAME_MAX || has_name(list, out)) {
        buffer_print(&name, " %s %s", given.repositories != NULL ? given.repositories : "",
                     package);
        digest_of(DIGEST_SHA256, buffer_view(&name), &digest);
        digest_format(&digest, hash);
        snprintf(out + strnlen(out, EXCEPTION_NAME_MAX - HASH_DIGITS - 1), HASH_DIGITS + 2, "-%.*s",
                 HASH_DIGITS, hash + strlen("sha256:"));
    }
    buffer_release(&name);
}

static bool is_for(const json_t *exception, const char *vulnerability)
{
    return strcasecmp(cli_text(exception, "vulnerability"), vulnerability) == 0;
}

/* The name for `create`. If an exception covers the same, its name is used, which is refused. */
static void choose_name(const json_t *list, char out[NAME_SIZE])
{
    for (size_t i = 0; i < json_array_size(list) && given.repositories != NULL; i++) {
        const json_t *other = json_array_get(list, i);

        if (is_for(other, given.vulnerability) &&
            strcmp(cli_text(other, "repositories"), given.repositories) == 0 &&
            strcmp(cli_text(other, "package"), given.package != NULL ? given.package : "") == 0) {
            snprintf(out, NAME_SIZE, "%s", cli_text(other, "name"));
            return;
        }
    }
    derive_name(list, out);
}

static enum standing standing_at(const json_t *list, size_t i)
{
    return standing_of_json(json_object_get(json_array_get(list, i), "standing"));
}

/* *out: the name of the only exception for this vulnerability, borrowed from the answer. Those of
 * other teams, such as for base images, count only if the caller's team has none. */
static int find_only(const json_t *answer, const char *vulnerability, const char **out)
{
    const json_t *list = json_object_get(answer, "exceptions");
    enum standing best = STANDING_NONE;
    struct buffer names;
    size_t n = 0;
    int code;

    for (size_t i = 0; i < json_array_size(list); i++) {
        if (is_for(json_array_get(list, i), vulnerability) && standing_at(list, i) > best) {
            best = standing_at(list, i);
        }
    }
    buffer_init(&names, CLI_URL_MAX);
    for (size_t i = 0; i < json_array_size(list); i++) {
        if (is_for(json_array_get(list, i), vulnerability) && standing_at(list, i) == best &&
            n++ < NAMES_SHOWN) {
            *out = cli_text(json_array_get(list, i), "name");
            buffer_print(&names, "%s%s", n > 1 ? ", " : "", *out);
        }
    }
    code = n > 1 ? cli_fail(CLI_USAGE, "%s has %zu exceptions, so specify one by its name: %s%s",
                            vulnerability, n, buffer_string(&names), n > NAMES_SHOWN ? ", ..." : "")
           : n == 1 ? cli_filtered_list_check(answer)
                    : CLI_OK;
    buffer_release(&names);
    return code;
}

/* Says so if the exception waits for a vote. That is an error unless an earlier form of it is in
 * effect. name: its name or, if there is no such exception, its vulnerability. */
static int check_pending(const json_t *answer, const char *name)
{
    const json_t *list = json_object_get(answer, "pending");
    bool exists = has_name(json_object_get(answer, "exceptions"), name);
    int code = CLI_OK;

    for (size_t i = 0; i < json_array_size(list) && code == CLI_OK; i++) {
        const json_t *pending = json_array_get(list, i);
        const char *first =
            json_string_value(json_array_get(json_object_get(pending, "pipelines"), 0));
        json_t *names;

        if (first == NULL ||
            (strcmp(cli_text(pending, "name"), name) != 0 && (exists || !is_for(pending, name)))) {
            continue;
        }
        names = name_pipelines(pending);
        if (exists && !cli_wants_data()) {
            cli_note("A change of the exception %s waits for the approvers of %s.", name,
                     json_string_value(names));
        } else if (!exists) {
            code = cli_fail(CLI_FAILED,
                            "the exception %s is not in effect yet, because it waits for the "
                            "approvers of %s: see `caisson pipeline show %s --pending`",
                            cli_text(pending, "name"), json_string_value(names), first);
        }
        json_decref(names);
    }
    return code;
}

/* Runs the action for the exception that the argument specifies: by name, or else by its
 * vulnerability. */
static int run_on_named(const struct cli_args *args, int (*action)(const struct cli_args *args))
{
    const char *name = args->items[0];
    struct cli_args named = *args;
    struct reason why;
    json_t *answer = NULL;
    int code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH}, &answer);

    if (code == CLI_OK && !has_name(json_object_get(answer, "exceptions"), name)) {
        code = find_only(answer, args->items[0], &name);
    }
    code = code != CLI_OK ? code : check_pending(answer, name);
    if (code == CLI_OK && exception_name_check(bytes_of_string(name), &why) != OK) {
        code = cli_fail(CLI_FAILED, "there is no exception %s: see `caisson exception list`", name);
    }
    if (code == CLI_OK) {
        named.items = (char **)(uintptr_t)&name;
        code = action(&named);
    }
    json_decref(answer);
    return code;
}

/* --- changing --------------------------------------------------------------------------------- */

static int prepare(struct setting_call *call)
{
    static const struct edit_member members[] = {
        {NULL, "vulnerability"},
        {"repositories", "repositories", &given.repositories, .is_needed = true},
        {"until", "until", &given.until, .is_needed = true},
        {"reason", "reason", &given.reason, .is_needed = true},
        {"package", "package", &given.package},
        EDIT_OWNER_MEMBER,
        {},
    };

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    if (call->verb == SETTING_CREATE) {
        json_object_set_new(call->change.call.body, "vulnerability",
                            json_of_text(bytes_of_string(given.vulnerability)));
    }
    edit_keep_members(call, members);
    return edit_apply(call, members);
}

static const struct cli_setting exception = {"exception", PATH, .prepare = prepare,
                                             .print = print_exception};

static int run_create(const struct cli_args *args)
{
    char name[NAME_SIZE];
    json_t *answer = NULL;
    struct reason why;
    int code;

    given.vulnerability = args->items[0];
    if (!isalnum((unsigned char)given.vulnerability[0])) {
        return cli_fail(CLI_USAGE, ONE_VULNERABILITY);
    }
    if (given.name != NULL) {
        return exception_name_check(bytes_of_string(given.name), &why) == OK
                   ? cli_setting_change(args, SETTING_CREATE, given.name)
                   : cli_fail(CLI_USAGE, "--name: %s", why.text);
    }
    code = cli_fetch(args->client, &(struct cli_call){.method = "GET", .path = PATH}, &answer);
    if (code == CLI_OK) {
        choose_name(json_object_get(answer, "exceptions"), name);
        code = cli_setting_change(args, SETTING_CREATE, name);
    }
    json_decref(answer);
    return code;
}

static int run_show(const struct cli_args *args)
{
    return run_on_named(args, cli_setting_show);
}

static int run_update(const struct cli_args *args)
{
    return run_on_named(args, cli_setting_update);
}

static int run_delete(const struct cli_args *args)
{
    return run_on_named(args, cli_setting_delete);
}

/* --- commands --------------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson exception create CVE --repositories PATTERN --until DATE\n"
    "                                --reason TEXT [OPTIONS]\n"
    "\n"
    "  --repositories PATTERN  where the vulnerability is accepted; for promotions,\n"
    "                          the pattern must match the target repository\n"
    "  --until DATE            when the exception expires: 2099-01-31 (at 00:00 UTC,\n"
    "                          when that day begins) or 2099-01-31T18:00:00Z\n"
    "  --reason TEXT           why the vulnerability is acceptable\n"
    "  --package NAME          accept it only in this package\n"
    "  --name NAME             the exception's name (default: derived from the CVE,\n"
    "                          the pattern and the package)\n"
    "  --owner PATTERN         the team that manages it: '*/shop/**'\n"
    "\n"
    "Accepts one vulnerability for a limited time. Gates of type \"vulnerabilities\"\n"
    "ignore it, unless it is on their deny list. Approvals remain valid. If the\n"
    "pattern can match a stage whose pipeline has the \"changes\" setting, the\n"
    "exception waits for that pipeline's approvers (exit code 3). Administrators can\n"
    "create exceptions, and so can leads, if their team's pipeline has that setting.\n"
    "\n"
    "Example:\n"
    "  caisson exception create CVE-2026-1111 --repositories prod/shop/web \\\n"
    "    --until 2099-01-31 --reason \"The affected parser is not used\"\n";

static const char update_usage[] =
    "Usage: caisson exception update NAME|CVE [OPTIONS]\n"
    "\n"
    "  --repositories PATTERN  where the vulnerability is accepted\n"
    "  --until DATE            when the exception expires\n"
    "  --reason TEXT           why the vulnerability is acceptable\n"
    "  --package NAME          accept it only in this package\n"
    "  --unset package         accept it in any package\n"
    "  --owner PATTERN         the team that manages it: '*/shop/**'\n"
    "  --unset owner           leave it to the cluster's administrators\n"
    "\n"
    "Changes only the settings that you specify, and makes you the author. Widening\n"
    "or extending an exception needs the same approvals as creating it.\n"
    "\n"
    "Example:\n"
    "  caisson exception update CVE-2026-1111 --until 2099-02-28\n";

/* Not CLI_ONE_NAME(), because ids such as RHSA-2026:1234 have a colon. */
#define ONE_EXCEPTION {1, 1, "specify one exception, by its name or its vulnerability"}
#define COMMON_OPTIONS                                                                             \
    CLI_OPTION("--repositories", given.repositories), CLI_OPTION("--until", given.until),          \
        CLI_OPTION("--reason", given.reason), CLI_OPTION("--package", given.package),              \
        EDIT_OWNER_OPTION

static const struct cli_option create_options[] = {
    COMMON_OPTIONS, CLI_OPTION("--name", given.name), {}};
static const struct cli_option update_options[] = {COMMON_OPTIONS, EDIT_UNSET_OPTION, {}};

#define CHANGE(run, ...) CLI_ACTION(run, __VA_ARGS__, .changes = true, .setting = &exception)

const struct cli_command cli_exception_commands[] = {
    {"exception list", "list the accepted vulnerabilities",
     "Usage: caisson exception list\n"
     "\n"
     "Lists the exceptions for the repositories that you may pull from, including\n"
     "expired ones. Administrators and approvers of pipeline changes also see\n"
     "exceptions that await approval.\n"
     "\n"
     "Example:\n"
     "  caisson exception list\n",
     CLI_ACTION(run_list)},
    {"exception show", "show an exception with its reason and author",
     "Usage: caisson exception show NAME|CVE\n"
     "\n"
     "You can specify the vulnerability instead of the name if only one exception\n"
     "has it. This also applies to update and delete.\n"
     "\n"
     "Example:\n"
     "  caisson exception show CVE-2026-1111\n",
     CLI_ACTION(run_show, ONE_EXCEPTION, .setting = &exception)},
    {"exception create", "accept a vulnerability for a limited time", create_usage,
     CHANGE(run_create, {1, 1, ONE_VULNERABILITY}, create_options)},
    {"exception update", "extend or change an exception", update_usage,
     CHANGE(run_update, ONE_EXCEPTION, update_options)},
    {"exception delete", "stop accepting a vulnerability",
     "Usage: caisson exception delete NAME|CVE\n"
     "\n"
     "Deletes an exception immediately, without a vote. Images that were already\n"
     "promoted remain in their stages.\n"
     "\n"
     "Example:\n"
     "  caisson exception delete CVE-2026-1111\n",
     CHANGE(run_delete, ONE_EXCEPTION)},
    {},
};
