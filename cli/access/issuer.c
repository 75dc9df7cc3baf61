#include "base/json.h"
#include "cli/answers.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/config/edit.h"
#include "cli/config/setting.h"
#include "cli/input.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/table.h"

#include <string.h>

/* `caisson issuer ...`: the services that sign tokens of people and jobs. */

#define ISSUERS    "/api/v1/issuers"
#define ONE_ISSUER CLI_ONE_NAME("issuer")

static struct {
    const char *url, *preset, *client_id, *secret_file, *audience, *keys_file, *ca_file;
    const char *authority_file, *device_id, *device_secret_file, *client_auth;
    const char *name_claim, *groups_claim, *recheck, *lapse;
} given;

/* The server keeps the secrets. */
static const struct edit_member members[] = {
    {"url", "url", &given.url},
    {"preset", "preset", &given.preset},
    {"client-id", "client_id", &given.client_id},
    {"client-auth", "client_auth", &given.client_auth},
    {"device-client-id", "device_client_id", &given.device_id},
    {"name-claim", "name_claim", &given.name_claim},
    {"groups-claim", "groups_claim", &given.groups_claim},
    {"recheck", "recheck", &given.recheck},
    {"lapse", "lapse", &given.lapse},
    {"audience", "audience", &given.audience},
    {"issuer-ca-file", "ca", &given.ca_file, EDIT_FILE},
    {"jwks-file", "jwks", &given.keys_file, EDIT_FILE},
    {"certificate-ca-file", "certificate_ca", &given.authority_file, EDIT_FILE},
    {},
};

/* --- the setting ------------------------------------------------------------------------------ */

static int read_issuer(const struct setting_call *, json_t *body)
{
    if ((given.secret_file != NULL && !cli_add_secret(body, "client_secret", given.secret_file)) ||
        (given.device_secret_file != NULL &&
         !cli_add_secret(body, "device_client_secret", given.device_secret_file)) ||
        (given.keys_file != NULL &&
         json_object_set_new(body, "jwks", cli_read_yaml(given.keys_file)) != 0)) {
        return CLI_USAGE;
    }
    return (given.ca_file == NULL || cli_add_pem(body, "ca", given.ca_file)) &&
                   (given.authority_file == NULL ||
                    cli_add_pem(body, "certificate_ca", given.authority_file))
               ? CLI_OK
               : CLI_USAGE;
}

static int prepare_issuer(struct setting_call *call)
{
    bool moves = call->verb == SETTING_UPDATE && given.url != NULL &&
                 strcmp(given.url, cli_text(call->current, "url")) != 0;

    if (moves && given.secret_file == NULL &&
        json_is_true(json_object_get(call->current, "has_secret"))) {
        return cli_fail(
            CLI_USAGE,
            "a stored secret is never sent to a different URL: also specify --client-secret-file");
    }
    if (moves && given.keys_file == NULL && !edit_unsets("jwks-file") &&
        json_object_get(call->current, "jwks") != NULL) {
        return cli_fail(CLI_USAGE, "the stored keys belong to the old URL: also specify "
                                   "--jwks-file, or use --unset jwks-file to fetch the keys");
    }
    edit_keep_members(call, members);
    return edit_apply(call, members);
}

static void own_cell(struct cli_table *table, const json_t *value)
{
    cli_table_cell(table, "%s", value != NULL ? "yes" : "");
}

static void print_issuer(const json_t *issuer)
{
    static const struct cli_column rows[] = {
        {"Issuer", "name"},
        {"Url", "url"},
        {"Preset", "preset"},
        {"Audience", "audience"},
        {"Client", "client_id"},
        {"Has a secret", "has_secret", cli_cell_yes},
        {"Client auth", "client_auth"},
        {"Device client", "device_client_id"},
        {"Name claim", "name_claim"},
        {"Groups claim", "groups_claim"},
        {"Recheck", "recheck"},
        {"Lapse", "lapse"},
        {"Own CA", "ca", own_cell},
        {"Signs certificates", "certificate_ca", own_cell},
        {"Keys", "keys", cli_cell_number},
        {"Keys from a file", "jwks", own_cell},
        {"Keys changed", "fetched", cli_cell_time, .absent = ""},
        {"Problem", "problem"},
        {},
    };

    cli_fields_print(rows, issuer);
}

static const struct cli_setting issuer_setting = {"issuer",
                                                  ISSUERS,
                                                  "issuers",
                                                  "name",
                                                  .read = read_issuer,
                                                  .prepare = prepare_issuer,
                                                  .print = print_issuer};

/* --- create, update --------------------------------------------------------------------------- */

#define OPTIONS_HELP                                                                               \
    "  --url URL                   the issuer URL, exactly as in the iss claim,\n"                 \
    "                              including any trailing slash\n"                                 \
    "  --preset NAME               github, gitlab, kubernetes, buildkite, circleci,\n"             \
    "                              google, entra, okta or keycloak; default: NAME\n"               \
    "  --audience AUDIENCE         the audience of job tokens; default: the client id\n"           \
    "  --client-id ID              the OAuth client id, for user logins\n"                         \
    "  --client-secret-file FILE   read the client secret from FILE\n"                             \
    "  --client-auth HOW           how to send the secret: basic or post; default:\n"              \
    "                              auto\n"                                                         \
    "  --device-client-id ID       a second client, if `login --device` needs one\n"               \
    "  --device-client-secret-file FILE  the second client's secret, if any\n"                     \
    "  --name-claim CLAIM          the claim with the user name; default:\n"                       \
    "                              preferred_username\n"                                           \
    "  --groups-claim CLAIM        the claim with the groups; default: groups,\n"                  \
    "                              groups_direct, cognito:groups and roles\n"                      \
    "  --recheck DURATION          how often the issuer is asked whether its users\n"              \
    "                              still have access; default: 5m\n"                               \
    "  --lapse DURATION            how long a user keeps access after the last login\n"            \
    "                              or successful recheck; default: 1d\n"                           \
    "  --jwks-file FILE            the issuer's keys, if the nodes cannot reach it\n"              \
    "  --issuer-ca-file FILE       the CA of the issuer's TLS certificate; default:\n"             \
    "                              the CAs that the nodes trust\n"                                 \
    "  --certificate-ca-file FILE  the CA of client certificates; use it without the\n"            \
    "                              other options\n"

static const char create_usage[] =
    "Usage: caisson issuer create NAME [OPTIONS]\n\n" OPTIONS_HELP "\n"
    "Accepts tokens from an OpenID Connect issuer, or client certificates from a CA,\n"
    "for authentication. User logins require --client-id. Jobs in CI systems and\n"
    "clusters require --audience and a trust rule (see `caisson trust create`).\n"
    "\n"
    "Examples:\n"
    "  caisson issuer create github --audience registry.example.com\n"
    "  caisson issuer create okta --url https://example.okta.com --client-id 6f1c \\\n"
    "      --client-secret-file secret\n"
    "  caisson issuer create mesh --certificate-ca-file mesh-ca.pem\n";

static const char update_usage[] =
    "Usage: caisson issuer update NAME [OPTIONS]\n\n" OPTIONS_HELP
    "  --unset NAME                reset an option to its default, such as recheck\n"
    "\n"
    "Changes only the options that you specify. Stored secrets are kept.\n"
    "\n"
    "Example:\n"
    "  caisson issuer update okta --name-claim email --unset groups-claim\n";

#define OPTIONS                                                                                    \
    CLI_OPTION("--url", given.url), CLI_OPTION("--preset", given.preset),                          \
        CLI_OPTION("--client-id", given.client_id),                                                \
        CLI_OPTION("--client-secret-file", given.secret_file),                                     \
        CLI_OPTION("--client-auth", given.client_auth),                                            \
        CLI_OPTION("--device-client-id", given.device_id),                                         \
        CLI_OPTION("--device-client-secret-file", given.device_secret_file),                       \
        CLI_OPTION("--name-claim", given.name_claim),                                              \
        CLI_OPTION("--groups-claim", given.groups_claim),                                          \
        CLI_DURATION_OPTION("--recheck", given.recheck),                                           \
        CLI_DURATION_OPTION("--lapse", given.lapse), CLI_OPTION("--audience", given.audience),     \
        CLI_OPTION("--jwks-file", given.keys_file), CLI_OPTION("--issuer-ca-file", given.ca_file), \
        CLI_OPTION("--certificate-ca-file", given.authority_file)

static const struct cli_option options[] = {OPTIONS, {}};
static const struct cli_option update_options[] = {OPTIONS, EDIT_UNSET_OPTION, {}};

/* The issuer is stored either way; fail if its keys could not be fetched. code: of the change. */
static int check_keys(const struct cli_args *args, int code)
{
    json_t *answer, *issuer;
    size_t i;

    if (code != CLI_OK || args->is_dry_run) {
        return code;
    }
    code = cli_fetch(args->client, &(struct cli_call){"GET", ISSUERS}, &answer);
    json_array_foreach(json_object_get(answer, "issuers"), i, issuer)
    {
        const char *problem = json_member_string(issuer, "problem");

        if (problem == NULL || strcmp(cli_text(issuer, "name"), args->items[0]) != 0) {
            continue;
        }
        if (json_member_int(issuer, "keys", 0) == 0) {
            code = cli_fail(CLI_FAILED,
                            "the issuer %s was saved, but its keys could not be fetched: %s",
                            args->items[0], problem);
        } else { /* The keys of --jwks-file, or those fetched earlier, stay valid. */
            cli_note("cannot fetch newer keys from the issuer: %s", problem);
        }
    }
    json_decref(answer);
    return code;
}

static int run_create(const struct cli_args *args)
{
    return check_keys(args, cli_setting_create(args));
}

static int run_update(const struct cli_args *args)
{
    return check_keys(args, cli_setting_update(args));
}

/* --- list ------------------------------------------------------------------------------------- */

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
        {"CLIENT", .cell = client_cell, .is_minor = true},
        {"KEYS", "keys", cli_cell_number},
        {"PROBLEM", "problem"},
        {},
    };

    cli_table_list(columns, json_object_get(body, "issuers"));
}

static int run_list(const struct cli_args *args)
{
    return cli_get(args->client, ISSUERS, print_issuers);
}

#define CHANGE(run, options)                                                                       \
    CLI_ACTION(run, ONE_ISSUER, options, .changes = true, .setting = &issuer_setting)

const struct cli_command cli_issuer_commands[] = {
    {"issuer list", "list issuers and the status of their keys",
     "Usage: caisson issuer list\n"
     "\n"
     "Example:\n"
     "  caisson issuer list\n",
     CLI_ACTION(run_list)},
    {"issuer show", "show the settings of an issuer",
     "Usage: caisson issuer show NAME\n"
     "\n"
     "Example:\n"
     "  caisson issuer show github\n",
     CLI_SETTING_SHOW(issuer_setting, ONE_ISSUER)},
    {"issuer create", "accept tokens or certificates from an issuer", create_usage,
     CHANGE(run_create, options)},
    {"issuer update", "change the settings of an issuer", update_usage,
     CHANGE(run_update, update_options)},
    {"issuer delete", "delete an issuer and stop accepting its tokens",
     "Usage: caisson issuer delete NAME\n"
     "\n"
     "Users who can log in no other way are disabled, with their keys, until you link\n"
     "them again or give them a password.\n"
     "\n"
     "Example:\n"
     "  caisson issuer delete github\n",
     CHANGE(cli_setting_delete, NULL)},
    {},
};
