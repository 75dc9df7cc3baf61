#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/table.h"

/* `caisson issuer ...`: the services that sign tokens of people and jobs. */

static struct {
    const char *url, *preset, *client_id, *secret_file, *audience, *keys_file, *ca_file;
    const char *authority_file, *device_id, *device_secret_file, *client_auth;
    const char *name_claim, *groups_claim, *recheck, *lapse;
} given;

/* --- put -------------------------------------------------------------------------------------- */

static const char *const put_usage =
    "Usage: caisson issuer put NAME [--url URL] [--client-id ID] [--audience A] [OPTIONS]\n"
    "                          [CLIENT OPTIONS]\n"
    "       caisson issuer put NAME --certificate-ca-file F [CLIENT OPTIONS]\n"
    "\n"
    "Accepts the tokens of an issuer (OpenID Connect) as logins of people, and of jobs in CI\n"
    "systems and clusters, which also need a trust rule (`caisson trust add`). People need\n"
    "--client-id, jobs --audience; tokens for other audiences are refused. The second form\n"
    "accepts certificates of clients that connect to a node with TLS.\n"
    "\n"
    "  --url URL                 exactly as in its tokens (iss), including a final slash\n"
    "  --preset NAME             github, gitlab, kubernetes, buildkite, circleci, google,\n"
    "                            entra, okta or keycloak; by default NAME, if it is one\n"
    "  --client-id ID            this registry's id at the issuer\n"
    "  --client-secret-file F    the secret for this id, for people's logins\n"
    "  --client-auth HOW         send secrets by basic or post; default: auto, which finds out\n"
    "  --device-client-id ID     a second client, if the issuer needs one for `login --device`\n"
    "  --device-client-secret-file F   its secret, if it has one\n"
    "  --name-claim CLAIM        has a person's name, such as upn; default: preferred_username\n"
    "  --groups-claim CLAIM      has their groups, such as realm_access.roles; default: groups\n"
    "  --recheck TIME            ask for refresh tokens, and use them this often to find out\n"
    "                            who has left, such as 15m\n"
    "  --lapse TIME              how long access lasts unless the issuer confirms it: 30d\n"
    "  --audience A              the audience of jobs' tokens; default: the ID\n"
    "  --jwks-file F             the issuer's keys, if the nodes cannot reach it\n"
    "  --issuer-ca-file F        the CA of its certificate; by default those of the nodes\n"
    "  --certificate-ca-file F   the CA that signs clients' certificates, or several\n"
    "\n"
    "Examples:\n"
    "  caisson issuer put github --audience registry.example.com\n"
    "  caisson issuer put entra --url https://login.microsoftonline.com/TENANT/v2.0 \\\n"
    "      --client-id 6f1c... --client-secret-file secret\n"
    "  caisson issuer put mesh --certificate-ca-file mesh-ca.pem\n";

/* The request carries the content of these files, not their names. */
static int set_files(json_t *body)
{
    if (given.secret_file != NULL && !cli_add_secret(body, "client_secret", given.secret_file)) {
        return CLI_FAILED;
    }
    if (given.device_secret_file != NULL &&
        !cli_add_secret(body, "device_client_secret", given.device_secret_file)) {
        return CLI_FAILED;
    }
    if (given.keys_file != NULL) {
        json_t *keys = cli_read_yaml(given.keys_file);

        if (keys == NULL) {
            return CLI_FAILED;
        }
        json_object_set_new(body, "jwks", keys);
    }
    return (given.ca_file == NULL || cli_add_pem(body, "ca", given.ca_file)) &&
                   (given.authority_file == NULL ||
                    cli_add_pem(body, "certificate_ca", given.authority_file))
               ? CLI_OK
               : CLI_USAGE;
}

/* The issuer is stored; report whether its keys could be fetched. */
static int report_put(const json_t *issuer)
{
    const char *problem = json_member_string(issuer, "problem");
    const char *name = json_member_string(issuer, "name");
    long long n = json_member_int(issuer, "keys", 0);

    if (problem != NULL && n == 0) {
        return cli_fail(CLI_FAILED, "the issuer %s is set, but its keys could not be fetched: %s",
                        name != NULL ? name : "?", problem);
    }
    if (problem != NULL) { /* The keys of --jwks-file, or those fetched earlier, stay valid. */
        cli_note("the issuer cannot be asked for newer keys: %s", problem);
    }
    cli_line("%s: %lld %s%s", name != NULL ? name : "?", n,
             json_object_get(issuer, "certificate_ca") != NULL ? "certificate" : "key",
             cli_plural(n));
    return CLI_OK;
}

static const struct cli_option put_options[] = {
    CLI_OPTION("--url", given.url),
    CLI_OPTION("--preset", given.preset),
    CLI_OPTION("--client-id", given.client_id),
    CLI_OPTION("--client-secret-file", given.secret_file),
    CLI_OPTION("--client-auth", given.client_auth),
    CLI_OPTION("--device-client-id", given.device_id),
    CLI_OPTION("--device-client-secret-file", given.device_secret_file),
    CLI_OPTION("--name-claim", given.name_claim),
    CLI_OPTION("--groups-claim", given.groups_claim),
    CLI_OPTION("--recheck", given.recheck),
    CLI_OPTION("--lapse", given.lapse),
    CLI_OPTION("--audience", given.audience),
    CLI_OPTION("--jwks-file", given.keys_file),
    CLI_OPTION("--issuer-ca-file", given.ca_file),
    CLI_OPTION("--certificate-ca-file", given.authority_file),
    {0},
};

static int run_put(const struct cli_args *args)
{
    struct cli_call call = {.method = "PUT",
                            .path = CLI_PATH("/api/v1/issuers/%s", args->items[0])};
    struct cli_reply reply;
    int code;

    call.body = json_object();
    cli_add_text(call.body, "url", given.url);
    cli_add_text(call.body, "preset", given.preset);
    cli_add_text(call.body, "client_id", given.client_id);
    cli_add_text(call.body, "client_auth", given.client_auth);
    cli_add_text(call.body, "device_client_id", given.device_id);
    cli_add_text(call.body, "name_claim", given.name_claim);
    cli_add_text(call.body, "groups_claim", given.groups_claim);
    cli_add_text(call.body, "recheck", given.recheck);
    cli_add_text(call.body, "lapse", given.lapse);
    cli_add_text(call.body, "audience", given.audience);
    code = set_files(call.body);
    if (code != CLI_OK) {
        json_decref(call.body);
        return code;
    }
    code = cli_send(args->client, &call, &reply);
    if (code == CLI_OK && cli_wants_data()) {
        cli_reply_print(&reply);
    } else if (code == CLI_OK) {
        code = report_put(reply.body);
    }
    cli_reply_release(&reply);
    return code;
}

/* --- list, remove ----------------------------------------------------------------------------- */

static void url_cell(struct cli_table *table, const json_t *issuer)
{
    bool is_authority = json_object_get(issuer, "certificate_ca") != NULL;

    cli_table_cell(table, "%s", is_authority ? "(certificates)" : cli_text(issuer, "url"));
}

static void client_cell(struct cli_table *table, const json_t *issuer)
{
    const char *client = cli_text(issuer, "client_id");

    cli_table_cell(table, "%s", client[0] != '\0' ? client : cli_text(issuer, "audience"));
}

static void print_issuers(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"ISSUER", "name"},
        {"URL", .cell = url_cell},
        {"CLIENT", .cell = client_cell},
        {"KEYS", "keys", cli_cell_number},
        {"PROBLEM", "problem"},
        {0},
    };

    cli_table_list(columns, json_object_get(body, "issuers"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, "/api/v1/issuers", print_issuers);
}

static int run_remove(const struct cli_args *args)
{
    const struct cli_call call = {.method = "DELETE",
                                  .path = CLI_PATH("/api/v1/issuers/%s", args->items[0])};

    return cli_send_and_say(args->client, &call, "removed %s", args->items[0]);
}

const struct cli_command cli_issuer_commands[] = {
    {"issuer put", CLI_KEPT, "accept tokens or certificates of an issuer", put_usage,
     CLI_ACTION(run_put, CLI_ONE_NAME("issuer"), put_options)},
    {"issuer list", CLI_KEPT, "list issuers, and whether they have keys",
     "Usage: caisson issuer list [-o json] [CLIENT OPTIONS]\n\nExample:\n  caisson issuer list\n",
     CLI_ACTION(run_list)},
    {"issuer remove", CLI_KEPT, "remove an issuer, whose tokens are then refused",
     "Usage: caisson issuer remove NAME [CLIENT OPTIONS]\n\nExample:\n"
     "  caisson issuer remove github\n",
     CLI_ACTION(run_remove, CLI_ONE_NAME("issuer"))},
    {0},
};
