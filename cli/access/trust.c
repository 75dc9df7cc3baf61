#include "base/bytes.h"
#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/grants.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/access/issuers/jwt.h"
#include "node/access/issuers/preset.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <string.h>

/* `caisson trust ...`: rules for jobs that log in with their own tokens, and their rights. */

#define ONE_RULE CLI_ONE_NAME("rule")

static struct {
    struct cli_list claims, fewer_claims, grants, more, less;
    const char *issuer, *person, *person_claim, *life;
} given;

static const struct edit_member members[] = {
    {"issuer", "issuer", &given.issuer, .is_fixed = true},
    {"for", "expires", &given.life},
    {"person", "person", &given.person},
    {"person-claim", "person_claim", &given.person_claim},
    {.key = "bindings"},
    {.key = "deny"},
    {},
};

/* --- the setting ------------------------------------------------------------------------------ */

/* The claims as an object; NULL after a message. */
static json_t *read_claims(const struct cli_list *list)
{
    json_t *claims = json_object();

    for (size_t i = 0; i < list->n; i++) {
        const char *equal = strchr(list->items[i], '=');
        char name[256];

        if (equal == NULL || equal == list->items[i] || equal[1] == '\0' ||
            (size_t)(equal - list->items[i]) >= sizeof name) {
            (void)cli_fail(CLI_USAGE, "--claim %s: use the form NAME=VALUE", list->items[i]);
            json_decref(claims);
            return NULL;
        }
        snprintf(name, sizeof name, "%.*s", (int)(equal - list->items[i]), list->items[i]);
        if (json_object_get(claims, name) != NULL) {
            (void)cli_fail(
                CLI_USAGE,
                "--claim %s is specified twice, but a token has only one value for a claim", name);
            json_decref(claims);
            return NULL;
        }
        json_object_set_new(claims, name, json_string(equal + 1));
    }
    return claims;
}

static int read_rule(const struct setting_call *, json_t *body)
{
    return json_object_set_new(body, "claims", read_claims(&given.claims)) == 0
               ? cli_add_grants(body, "bindings", &given.grants)
               : CLI_USAGE;
}

static int keep_claims(json_t *body, const json_t *current)
{
    json_t *kept = json_deep_copy(json_object_get(current, "claims"));
    int code = CLI_OK;

    for (size_t i = 0; i < given.fewer_claims.n && code == CLI_OK; i++) {
        if (json_object_del(kept, given.fewer_claims.items[i]) != 0) {
            code = cli_fail(CLI_FAILED, "cannot remove %s: the rule has no claim with this name",
                            given.fewer_claims.items[i]);
        }
    }
    json_object_update_missing(json_object_get(body, "claims"), kept);
    json_decref(kept);
    return code;
}

static int prepare_rule(struct setting_call *call)
{
    struct cli_change *change = &call->change;
    int code;

    if (call->verb == SETTING_DELETE) {
        return CLI_OK;
    }
    change->question = given.less.n > 0 ? change->question : NULL;
    edit_keep_members(call, members);
    code = edit_apply(call, members);
    if (call->verb != SETTING_UPDATE) {
        return code;
    }
    if (given.fewer_claims.n > 0) { /* The body keeps all claims that were not named. */
        edit_add_query(call, "unset", "claims");
    }
    code = code != CLI_OK ? code : keep_claims(change->call.body, call->current);
    return code != CLI_OK
               ? code
               : cli_grants_edit(change->call.body, call->current, &given.more, &given.less);
}

static void claims_cell(struct cli_table *table, const json_t *claims)
{
    struct buffer text;
    const char *name;
    json_t *value;

    buffer_init(&text, CLI_REPLY_MAX);
    json_object_foreach((json_t *)(uintptr_t)claims, name, value)
    {
        buffer_print(&text, "%s%s=%s", text.size > 0 ? " " : "", name, cli_text(claims, name));
    }
    cli_table_cell(table, "%s", buffer_string(&text));
    buffer_release(&text);
}

static void print_rule(const json_t *rule)
{
    static const struct cli_column rows[] = {
        {"Rule", "name"},
        {"Issuer", "issuer"},
        {"Claims", "claims", claims_cell},
        {"Grants", "bindings", cli_cell_grants, .blank = "none"},
        {"Refusals", "deny", cli_cell_grants},
        {"Keys last", "expires"},
        {"Person", "person"},
        {"Person claim", "person_claim"},
        {},
    };

    cli_fields_print(rows, rule);
}

static const struct cli_setting trust_setting = {"trust",
                                                 "/api/v1/trust",
                                                 "rules",
                                                 "name",
                                                 .read = read_rule,
                                                 .prepare = prepare_rule,
                                                 .print = print_rule,
                                                 .one = "trust rule"};

/* --- create, update --------------------------------------------------------------------------- */

static const char create_usage[] =
    "Usage: caisson trust create NAME --issuer ISSUER --claim K=V... [OPTIONS]\n"
    "\n"
    "  --issuer ISSUER          an issuer from `caisson issuer list`\n"
    "  --claim K=V              a claim that the token must have; may be repeated\n"
    "  --grant ACTIONS:PATTERN  grant permissions to the jobs; see\n"
    "                           `caisson help user create`\n"
    "  --for DURATION           how long the jobs' keys are valid, at most 6h;\n"
    "                           default: 1h\n"
    "  --person USER            the responsible user, who cannot approve images that\n"
    "                           the jobs pushed\n"
    "  --person-claim K         the claim with the id of the user who started the\n"
    "                           job, who also cannot approve those images; the\n"
    "                           presets github, gitlab and circleci know it\n"
    "\n"
    "Lets jobs log in with the token from their CI system or cluster, and programs\n"
    "with their client certificate. NAME is their user name in Caisson. If other\n"
    "organizations share the issuer, one claim must identify yours, such as\n"
    "repository_owner_id on GitHub. Only the ref claim accepts a pattern, such as\n"
    "ref=refs/tags/*. A certificate has one claim, its URI, such as\n"
    "uri=spiffe://example.org/web.\n"
    "\n"
    "Example:\n"
    "  caisson trust create web-ci --issuer github --claim repository_id=456789 \\\n"
    "      --claim repository_owner_id=123456 --claim ref=refs/heads/main \\\n"
    "      --grant 'pull,push:dev/web'\n";

#define RULE_OPTIONS                                                                               \
    CLI_OPTION("--issuer", given.issuer), CLI_OPTION("--person", given.person),                    \
        CLI_OPTION("--person-claim", given.person_claim)

static const struct cli_option create_options[] = {
    RULE_OPTIONS,
    CLI_OPTION("--claim", given.claims),
    CLI_OPTION("--grant", given.grants),
    CLI_DURATION_OPTION("--for", given.life),
    {},
};

/* Do the tokens of the new rule's jobs say who started them? False if that cannot be found out. */
static bool names_starters(const struct cli_client *client)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/issuers", .is_quiet = true};
    const struct issuer_preset *preset = NULL;
    json_t *reply, *issuer;
    size_t i;

    if (given.person_claim != NULL) {
        return true;
    }
    if (cli_fetch(client, &call, &reply) != CLI_OK) {
        return false;
    }
    json_array_foreach(json_object_get(reply, "issuers"), i, issuer)
    {
        if (bytes_equal_string(json_member_bytes(issuer, "name"), given.issuer)) {
            preset = issuer_preset(json_member_bytes(issuer, "preset"));
        }
    }
    json_decref(reply);
    return preset != NULL && preset->starter != NULL;
}

static int run_create(const struct cli_args *args)
{
    int code;

    if (given.issuer == NULL || given.claims.n == 0) {
        return cli_fail(CLI_USAGE, "--issuer and --claim are required: they select the jobs");
    }
    code = cli_setting_create(args);
    if (code == CLI_OK && !args->is_dry_run && names_starters(args->client)) {
        cli_note("approvers can approve the images of jobs that they started, until you link "
                 "them: caisson user link USER --issuer %s --id ID",
                 given.issuer);
    }
    return code;
}

static const char update_usage[] =
    "Usage: caisson trust update NAME [OPTIONS]\n"
    "\n"
    "  --add-claim K=V       add a claim, or change its value\n"
    "  --remove-claim K      stop requiring this claim, so that more jobs match\n"
    "  --add-grant GRANT     add a grant, in the form ACTIONS:PATTERN\n"
    "  --remove-grant GRANT  remove actions from a pattern's grant\n"
    "  --issuer ISSUER       change the issuer\n"
    "  --for DURATION        how long the jobs' keys are valid\n"
    "  --person USER         the responsible user\n"
    "  --person-claim K      the claim with the id of the user who started the job\n"
    "  --unset NAME          reset an option to its default, such as person\n"
    "\n"
    "Changes only the options that you specify.\n"
    "\n"
    "Example:\n"
    "  caisson trust update web-ci --add-claim 'ref=refs/tags/*' --unset person\n";

static const struct cli_option update_options[] = {
    RULE_OPTIONS,
    CLI_OPTION("--add-claim", given.claims),
    CLI_OPTION("--remove-claim", given.fewer_claims),
    CLI_OPTION("--add-grant", given.more),
    CLI_OPTION("--remove-grant", given.less),
    CLI_DURATION_OPTION("--for", given.life),
    EDIT_UNSET_OPTION,
    {},
};

/* --- list ------------------------------------------------------------------------------------- */

static void print_rules(const json_t *reply)
{
    static const char *const headings[] = {"RULE", "ISSUER", "CLAIM", "VALUE"};
    struct cli_table table;
    const char *name;
    json_t *rule, *value;
    size_t i;

    if (cli_print_only_names(json_object_get(reply, "rules"))) {
        return;
    }
    cli_table_init(&table, 4, headings);
    json_array_foreach(json_object_get(reply, "rules"), i, rule)
    {
        json_object_foreach(json_object_get(rule, "claims"), name, value)
        {
            cli_table_cell(&table, "%s", cli_text(rule, "name"));
            cli_table_cell(&table, "%s", cli_text(rule, "issuer"));
            cli_table_cell(&table, "%s", name);
            cli_table_cell(&table, "%s", json_string_value(value));
        }
    }
    cli_table_print(&table);
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/trust", print_rules);
}

/* --- test ------------------------------------------------------------------------------------- */

static const char test_usage[] =
    "Usage: caisson trust test FILE\n"
    "\n"
    "Shows which rule a token or a certificate matches, and why the others do not.\n"
    "FILE contains the token, or the PEM certificate with its intermediates. Use '-'\n"
    "for standard input.\n"
    "\n"
    "Exit codes: 0 a job could log in with it, 2 it would be rejected\n"
    "\n"
    "Example:\n"
    "  caisson trust test token.jwt\n";

static void print_trial(const json_t *trial)
{
    const char *rule = json_member_string(trial, "rule");
    json_t *one;
    size_t i;

    json_array_foreach(json_object_get(trial, "rules"), i, one)
    {
        bool fits = json_is_true(json_object_get(one, "fits"));

        cli_line("%s: %s%s", cli_text(one, "name"),
                 fits ? "matches" : "does not match: ", cli_text(one, "because"));
    }
    if (rule != NULL) {
        cli_line("the job logs in as %s", rule);
    } else {
        cli_line("refused: %s", cli_text(trial, "problem"));
    }
}

static int judge_trial(const json_t *trial)
{
    return json_object_get(trial, "rule") != NULL ? CLI_OK : CLI_BLOCKED;
}

/* The request's body: {"token"} or {"certificate"}. Takes ownership of token; NULL after a
 * message. */
static json_t *trial_of(json_t *token)
{
    const char *text = json_string_value(token);

    if (strstr(text, "-----BEGIN ") == NULL) {
        return json_pack("{s:o}", "token", token);
    }
    if (strstr(text, "PRIVATE KEY-----") != NULL) {
        json_decref(token);
        (void)cli_fail(CLI_USAGE, "the file contains a private key, which must stay secret: use a "
                                  "file that contains only certificates");
        return NULL;
    }
    return json_pack("{s:o}", "certificate", token);
}

/* A token from a file; NULL after a message. */
static json_t *read_token(const char *path)
{
    json_t *token = NULL;
    struct buffer text;

    if (cli_read_file(path, 2 * JWT_MAX + 8, &text) == CLI_OK) { /* Room for UTF-16. */
        size_t n = text.size;

        while (n > 0 && strchr(" \t\r\n", text.data[n - 1]) != NULL) {
            n--;
        }
        token = n > 0 && n <= JWT_MAX ? json_stringn(buffer_string(&text), n) : NULL;
        if (token == NULL) {
            (void)cli_fail(CLI_USAGE,
                           "%s does not contain a token or certificate of at most %zu bytes", path,
                           JWT_MAX);
        }
    }
    secret_release(&text);
    return token;
}

static int run_test(const struct cli_args *args)
{
    struct cli_call call = {.method = "POST", .path = "/api/v1/trust"};
    json_t *token = read_token(args->items[0]);

    call.body = token != NULL ? trial_of(token) : NULL;
    return call.body != NULL ? cli_show(args->client, &call, print_trial, judge_trial) : CLI_USAGE;
}

#define CHANGE(run, options)                                                                       \
    CLI_ACTION(run, ONE_RULE, options, .changes = true, .setting = &trust_setting)

const struct cli_command cli_trust_commands[] = {
    {"trust list", "list trust rules",
     "Usage: caisson trust list\n"
     "\n"
     "Example:\n"
     "  caisson trust list\n",
     CLI_ACTION(run_list)},
    {"trust show", "show the claims and permissions of a trust rule",
     "Usage: caisson trust show NAME\n"
     "\n"
     "Example:\n"
     "  caisson trust show web-ci\n",
     CLI_SETTING_SHOW(trust_setting, ONE_RULE)},
    {"trust create", "let jobs log in with their own tokens", create_usage,
     CHANGE(run_create, create_options)},
    {"trust update", "change the claims or permissions of a trust rule", update_usage,
     CHANGE(cli_setting_update, update_options)},
    {"trust delete", "delete a trust rule and revoke its jobs' keys",
     "Usage: caisson trust delete NAME\n"
     "\n"
     "Example:\n"
     "  caisson trust delete web-ci\n",
     CHANGE(cli_setting_delete, NULL)},
    {"trust test", "show which rule a token or certificate matches", test_usage,
     CLI_ACTION(run_test,
                {1, 1, "specify one file with a token or certificate, or - for standard input"})},
    {},
};
