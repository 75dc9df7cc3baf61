#include "base/bytes.h"
#include "base/json.h"
#include "cli/access/grants.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"
#include "node/access/issuers/jwt.h"
#include "node/core/secret_file.h"

#include <stdio.h>
#include <string.h>

/* `caisson trust ...`: rules for jobs that log in with their own tokens, and their rights. */

static struct {
    struct cli_list claims, grants;
    const char *issuer, *person, *person_claim, *expires;
} given;

/* --- add -------------------------------------------------------------------------------------- */

static const char *const add_usage =
    "Usage: caisson trust add NAME --issuer ISSUER --claim K=V... [--grant GRANT]...\n"
    "                         [OPTIONS] [CLIENT OPTIONS]\n"
    "\n"
    "Lets jobs log in with the token of their CI system or cluster, and programs with their\n"
    "certificate. NAME is their user name here. A rule of this name is replaced.\n"
    "\n"
    "  --issuer ISSUER          as in `caisson issuer list`\n"
    "  --claim K=V              a claim that the token must have. One of them must be an id of\n"
    "                           the owner. Only ref takes a pattern: ref=refs/tags/*\n"
    "                           A certificate has one claim, its URI: uri=spiffe://...\n"
    "  --grant ACTIONS:PATTERN  what the jobs may do, as for `caisson user add`\n"
    "  --expires TIME           how long their keys are valid: 1h by default, at most 6h\n"
    "  --person USER            the responsible user, who cannot approve their images\n"
    "  --person-claim K         the claim with the id of the person who started the job, for the\n"
    "                           same purpose: `caisson user link` connects ids and users\n"
    "\n"
    "Example:\n"
    "  caisson trust add web-ci --issuer github --claim repository_id=456789 \\\n"
    "      --claim repository_owner_id=123456 --claim ref=refs/heads/main \\\n"
    "      --grant 'pull,push:dev/web'\n"
    "  caisson trust add web --issuer mesh --claim uri=spiffe://example.org/ns/shop/sa/web \\\n"
    "      --grant 'pull:prod/shop/**'\n";

/* The claims as an object; NULL after a message. */
static json_t *read_claims(const struct cli_list *list)
{
    json_t *claims = json_object();

    for (size_t i = 0; i < list->n; i++) {
        const char *equal = strchr(list->items[i], '=');
        char name[256];

        if (equal == NULL || equal == list->items[i] || equal[1] == '\0' ||
            (size_t)(equal - list->items[i]) >= sizeof name) {
            (void)cli_fail(CLI_USAGE, "--claim %s: it is written NAME=VALUE", list->items[i]);
            json_decref(claims);
            return NULL;
        }
        snprintf(name, sizeof name, "%.*s", (int)(equal - list->items[i]), list->items[i]);
        if (json_object_get(claims, name) != NULL) {
            (void)cli_fail(CLI_USAGE, "--claim %s is given twice, and a token has one value", name);
            json_decref(claims);
            return NULL;
        }
        json_object_set_new(claims, name, json_string(equal + 1));
    }
    return claims;
}

static const struct cli_option add_options[] = {
    CLI_OPTION("--issuer", given.issuer),
    CLI_OPTION("--claim", given.claims),
    CLI_OPTION("--grant", given.grants),
    CLI_OPTION("--expires", given.expires),
    CLI_OPTION("--person", given.person),
    CLI_OPTION("--person-claim", given.person_claim),
    {0},
};

static int run_add(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT", .path = CLI_PATH("/api/v1/trust/%s", args->items[0])};
    json_t *claims, *grants;

    if (given.issuer == NULL || given.claims.n == 0) {
        return cli_fail(CLI_USAGE, "--issuer and --claim are required: they select the jobs");
    }
    claims = read_claims(&given.claims);
    grants = claims != NULL ? cli_grants_read(given.grants.items, given.grants.n) : NULL;
    if (grants == NULL) {
        json_decref(claims);
        return CLI_USAGE;
    }
    call.body =
        json_pack("{s:s, s:o, s:o}", "issuer", given.issuer, "claims", claims, "bindings", grants);
    cli_add_text(call.body, "expires", given.expires);
    cli_add_text(call.body, "person", given.person);
    cli_add_text(call.body, "person_claim", given.person_claim);
    return cli_send_and_say(args->client, &call, "matching jobs log in as %s", args->items[0]);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/trust/%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "removed %s", args->items[0]);
}

/* --- list ------------------------------------------------------------------------------------- */

static void print_rules(const json_t *reply)
{
    static const char *const headings[] = {"RULE", "ISSUER", "CLAIM", "VALUE"};
    struct cli_table table;
    const char *name;
    json_t *rule, *value;
    size_t i;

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

static const char *const test_usage =
    "Usage: caisson trust test FILE [-o json] [CLIENT OPTIONS]\n"
    "\n"
    "Shows which rule a token or a certificate matches, and why the others do not. FILE has the\n"
    "token, or the certificate in PEM with its intermediates; \"-\" is standard input. The exit\n"
    "code is 2 if no job could log in with it.\n"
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
                 fits ? "fits" : "does not fit: ", cli_text(one, "because"));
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
        (void)cli_fail(CLI_USAGE, "the file contains a private key, which must stay secret: give "
                                  "a file with certificates only");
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
            (void)cli_fail(CLI_USAGE, "%s holds no token or certificate of at most %zu bytes", path,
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

const struct cli_command cli_trust_commands[] = {
    {"trust add", CLI_KEPT, "let jobs log in with their own tokens", add_usage,
     CLI_ACTION(run_add, CLI_ONE_NAME("rule"), add_options)},
    {"trust list", CLI_KEPT, "list the rules for jobs",
     "Usage: caisson trust list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson trust list\n",
     CLI_ACTION(run_list)},
    {"trust test", CLI_KEPT, "show which rule a token or certificate matches", test_usage,
     CLI_ACTION(run_test,
                {1, 1, "name one file with a token or certificate, or - for standard input"})},
    {"trust remove", CLI_KEPT, "remove a rule; keys of its jobs end at once",
     "Usage: caisson trust remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson trust remove web-ci\n",
     CLI_ACTION(run_remove, CLI_ONE_NAME("rule"))},
    {0},
};
