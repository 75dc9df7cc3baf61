#include "cli/account_argument.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/options.h"
#include "cli/report.h"

/* Who a user is. `caisson user link` and `unlink` name the person at a directory or an issuer, and
 * `caisson user reinstate` says that the user succeeds a deleted account. */

#define ONE_USER {1, 1, "specify one user, and --directory or --issuer"}

static struct {
    const char *directory, *issuer, *id;
} given;

static const struct cli_option link_options[] = {
    CLI_OPTION("--directory", given.directory),
    CLI_OPTION("--issuer", given.issuer),
    CLI_OPTION("--id", given.id),
    {},
};
static const struct cli_option unlink_options[] = {
    CLI_OPTION("--directory", given.directory),
    CLI_OPTION("--issuer", given.issuer),
    {},
};

/* The directory or the issuer, with the link's path; NULL after a message. */
static const char *read_source(const struct cli_args *args, char path[CLI_URL_MAX])
{
    const char *source = given.directory != NULL ? given.directory : given.issuer;

    if (source == NULL || (given.directory != NULL && given.issuer != NULL) ||
        !cli_is_name(source)) {
        (void)cli_usage(args);
        return NULL;
    }
    if (cli_account_check(args) != CLI_OK) {
        return NULL;
    }
    cli_path(path, "/api/v1/users/%s/sources/%s", CLI_ENCODED(args->items[0]), source);
    return source;
}

static int run_link(const struct cli_args *args)
{
    char path[CLI_URL_MAX];
    const char *name = args->items[0], *source = read_source(args, path);
    struct cli_change change = {{"PUT", path}, name};

    if (source == NULL) {
        return CLI_USAGE;
    }
    if (given.issuer != NULL && given.id == NULL) {
        return cli_fail(CLI_USAGE, "--id is required: specify the id that %s uses for this user",
                        source);
    }
    change.call.body = given.id != NULL ? json_pack("{s:s}", "id", given.id) : json_object();
    change.done =
        given.id != NULL
            ? CLI_TEXT_OF("%s is linked to %s at %s.", name, given.id, source)
            : CLI_TEXT_OF("%s now logs in with the password from the directory %s.", name, source);
    return change.call.body != NULL ? cli_change(args, &change)
                                    : cli_fail(CLI_USAGE, "the id is not valid UTF-8");
}

static int run_unlink(const struct cli_args *args)
{
    char path[CLI_URL_MAX];
    const char *name = args->items[0], *source = read_source(args, path);

    if (source == NULL) {
        return CLI_USAGE;
    }
    return cli_change(
        args, &(struct cli_change){{"DELETE", path},
                                   name,
                                   CLI_TEXT_OF("%s is no longer linked to %s.", name, source)});
}

static int run_reinstate(const struct cli_args *args)
{
    const char *name = args->items[0];
    char path[CLI_URL_MAX];

    if (cli_account_check(args) != CLI_OK) {
        return CLI_USAGE;
    }
    cli_path(path, "/api/v1/users/%s/reinstate", CLI_ENCODED(name));
    return cli_change(
        args, &(struct cli_change){
                  {"POST", path},
                  name,
                  CLI_TEXT_OF("%s now counts in every pipeline that lists the name.", name)});
}

const struct cli_command cli_user_link_commands[] = {
    {"user link", "link a user to a directory or issuer identity",
     "Usage: caisson user link NAME [OPTIONS]\n"
     "\n"
     "  --directory DIRECTORY  link to the user with the same name in this directory\n"
     "  --issuer ISSUER        link to an identity at this issuer\n"
     "  --id ID                the user's id at the issuer\n"
     "\n"
     "The user keeps all grants. From the next login on, the user also has the\n"
     "password and groups of the linked identity. Without a link, a directory user\n"
     "cannot log in if a Caisson user has the same name.\n"
     "\n"
     "Examples:\n"
     "  caisson user link alice --directory corp\n"
     "  caisson user link alice --issuer github --id 583231\n",
     CLI_ACTION(run_link, ONE_USER, link_options, .changes = true)},
    {"user unlink", "remove a user's link to a directory or issuer",
     "Usage: caisson user unlink NAME [OPTIONS]\n"
     "\n"
     "  --directory DIRECTORY  remove the link to this directory\n"
     "  --issuer ISSUER        remove the link to this issuer\n"
     "\n"
     "A user who can log in no other way is disabled until you set a password.\n"
     "\n"
     "Example:\n"
     "  caisson user unlink alice --directory corp\n",
     CLI_ACTION(run_unlink, ONE_USER, unlink_options, .changes = true)},
    {"user reinstate", "give an account the places of a deleted one in pipelines",
     "Usage: caisson user reinstate NAME\n"
     "\n"
     "A new user, robot or trust rule with the name of a deleted one cannot approve,\n"
     "override, vote or pass checks in the pipelines that listed the deleted account.\n"
     "This command lets it do so. The checks that it has already reported then count.\n"
     "The approvals and checks of the deleted account stay void.\n"
     "\n"
     "Example:\n"
     "  caisson user reinstate alice\n",
     CLI_ACTION(run_reinstate, {1, 1, "specify one account"}, .changes = true)},
    {},
};
