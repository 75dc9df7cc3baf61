/* `caisson lease`. */

#include "base/text/duration.h"
#include "cli/answers.h"
#include "cli/change.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/image_argument.h"
#include "cli/options.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "cli/repositories/repositories.h"
#include "cli/table.h"

#include <string.h>

constexpr int PROPOSAL_MS =
    10000; /* A lease is stored at most this long after its end was computed. */

static struct {
    const char *holder, *lifetime, *account;
    bool lists_holders;
} given;

/* Can the text stand in a query without encoding? Names, digests and holders can. */
static bool is_plain(const char *text)
{
    return text != NULL && cli_is_plain(text, "*/:@", 200);
}

/* --- list, show ------------------------------------------------------------------------------- */

static void image_cell(struct cli_table *table, const json_t *lease)
{
    cli_table_cell(table, "%s@%s", cli_text(lease, "repository"), cli_text(lease, "digest"));
}

static void until_cell(struct cli_table *table, const json_t *lease)
{
    const json_t *until = json_object_get(lease, "until");

    if (json_is_string(until)) {
        cli_cell_time(table, until);
    } else {
        cli_table_cell(table, "%s",
                       json_is_true(json_object_get(lease, "overdue")) ? "(next sync)"
                                                                       : "(no end)");
    }
}

static void print_leases(const json_t *body)
{
    static const struct cli_column names[] = {{"IMAGE", NULL, image_cell}, {}};
    static const struct cli_column columns[] = {
        {"REPOSITORY", "repository"},
        {"HOLDER", "holder"},
        {"UNTIL", NULL, until_cell},
        {"DIGEST", "digest", cli_cell_digest, .is_minor = true},
        {},
    };

    cli_table_list(cli_is_quiet() ? names : columns, json_object_get(body, "leases"));
}

static void print_holders(const json_t *body)
{
    static const struct cli_column columns[] = {
        {"HOLDER", "holder"},
        {"ACCOUNT", "account"},
        {"SYNCED", "last_sync", cli_cell_time},
        {"SILENT", "silent", cli_cell_yes},
        {},
    };

    cli_table_list(columns, json_object_get(body, "holders"));
}

static int run_list(const struct cli_args *args)
{
    if (given.lists_holders) {
        return args->n == 0 ? cli_get(args->client, "/api/v1/lease-holders", print_holders)
                            : cli_fail(CLI_USAGE, "--holders accepts no repository");
    }
    return cli_get(args->client,
                   args->n == 1 ? CLI_PATH("/api/v1/leases?repository=%s", args->items[0])
                                : "/api/v1/leases",
                   print_leases);
}

/* Read the command's image, and get {"leases": [...]} on it; with --holder, only that one. */
static int fetch_leases(const struct cli_args *args, struct cli_image *image, json_t **out)
{
    struct cli_call call = {.method = "GET"};
    json_t *all = NULL, *lease;
    size_t i;
    int code;

    *out = json_pack("{s:[]}", "leases");
    if (given.holder != NULL && !is_plain(given.holder)) {
        return cli_fail(CLI_USAGE, "--holder accepts only letters, digits and '._-/:@'");
    }
    code = cli_image_locate(args->client, args->items[0], image);
    call.path = CLI_PATH("/api/v1/leases?repository=%s", image->repository);
    code = code != CLI_OK ? code : cli_fetch(args->client, &call, &all);
    json_array_foreach(json_object_get(all, "leases"), i, lease)
    {
        if (strcmp(cli_text(lease, "digest"), image->digest) == 0 &&
            (given.holder == NULL || strcmp(cli_text(lease, "holder"), given.holder) == 0)) {
            json_array_append(json_object_get(*out, "leases"), lease);
        }
    }
    json_decref(all);
    return code;
}

/* The same, but there must be one at least. */
static int fetch_present(const struct cli_args *args, struct cli_image *image, json_t **out)
{
    int code = fetch_leases(args, image, out);

    return code == CLI_OK && json_array_size(json_object_get(*out, "leases")) == 0
               ? cli_fail(CLI_FAILED, "%s has no %slease: see `caisson lease list`",
                          CLI_IMAGE_TEXT(image), given.holder != NULL ? "such " : "")
               : code;
}

static int run_show(const struct cli_args *args)
{
    struct cli_image image;
    json_t *document;
    int code = fetch_present(args, &image, &document);

    if (code == CLI_OK) {
        cli_list_print(document, print_leases);
    }
    json_decref(document);
    return code;
}

/* --- changes ---------------------------------------------------------------------------------- */

typedef int (*lease_change)(const struct cli_args *args, const char *repository, const char *digest,
                            const char *holder);

static int put_lease(const struct cli_args *args, const char *repository, const char *digest,
                     const char *holder)
{
    bool ends = given.lifetime != NULL && strcmp(given.lifetime, "ever") != 0;
    json_t *body = json_pack("{s:s, s:s, s:s, s:s*}", "repository", repository, "digest", digest,
                             "holder", holder, "for", ends ? given.lifetime : NULL);

    return cli_change(args,
                      &(struct cli_change){
                          .call = {.method = "PUT", .path = "/api/v1/leases", .body = body},
                          .name = CLI_TEXT_OF("%s@%s", repository, digest),
                          .done = CLI_TEXT_OF("%s keeps %s@%.19s %s%s", holder, repository, digest,
                                              ends ? "for " : "until the lease is deleted",
                                              ends ? given.lifetime : "")});
}

static int end_lease(const struct cli_args *args, const char *repository, const char *digest,
                     const char *holder)
{
    const char *path =
        CLI_PATH("/api/v1/leases?repository=%s&digest=%s&holder=%s", repository, digest, holder);

    return cli_change(
        args, &(struct cli_change){.call = {.method = "DELETE", .path = path},
                                   .name = CLI_TEXT_OF("%s@%s", repository, digest),
                                   .done = CLI_TEXT_OF("Deleted the lease of %s on %s@%.19s.",
                                                       holder, repository, digest)});
}

/* Was the lease taken with the same --for? Otherwise success would promise a wrong end. */
static bool is_as_given(const json_t *lease)
{
    uint64_t until_ms = cli_time_of(json_object_get(lease, "until")), for_ms;
    uint64_t updated_ms = cli_time_of(json_object_get(lease, "updated"));

    if (json_is_true(json_object_get(lease, "synced"))) {
        return false;
    }
    if (given.lifetime == NULL || strcmp(given.lifetime, "ever") == 0) {
        return until_ms == 0;
    }
    return duration_parse(bytes_of_string(given.lifetime), &for_ms, NULL) == OK &&
           until_ms + PROPOSAL_MS >= updated_ms + for_ms &&
           until_ms <= updated_ms + for_ms + PROPOSAL_MS;
}

static int run_create(const struct cli_args *args)
{
    struct cli_image image;
    json_t *document, *lease;
    int code;

    if (given.holder == NULL) {
        return cli_fail(CLI_USAGE, "specify what runs the image, such as --holder cluster/prod-eu");
    }
    code = fetch_leases(args, &image, &document);
    lease = json_array_get(json_object_get(document, "leases"), 0);
    if (lease == NULL) {
        code = code != CLI_OK ? code
                              : put_lease(args, image.repository, image.digest, given.holder);
    } else if (!is_as_given(lease)) {
        code = cli_fail(CLI_CONFLICT,
                        "%s already has a lease on %s: to renew it, use `caisson lease update`",
                        given.holder, CLI_IMAGE_TEXT(&image));
    } else {
        cli_note("nothing changed: %s already has this lease on %s", given.holder,
                 CLI_IMAGE_TEXT(&image));
        if (cli_wants_data()) {
            cli_print_data(lease);
        } else if (cli_is_quiet()) {
            cli_line("%s@%s", image.repository, image.digest);
        }
    }
    json_decref(document);
    return code;
}

/* Change the lease of --holder, or the image's only one. */
static int change_present(const struct cli_args *args, lease_change change)
{
    struct cli_image image;
    json_t *document;
    int code = fetch_present(args, &image, &document);
    const json_t *leases = json_object_get(document, "leases");
    const char *holder = cli_text(json_array_get(leases, 0), "holder");

    if (code == CLI_OK && (json_array_size(leases) > 1 || !is_plain(holder))) {
        code = cli_fail(CLI_USAGE, "specify the lease with --holder: see `caisson lease show %s`",
                        CLI_IMAGE_TEXT(&image));
    }
    code = code != CLI_OK ? code : change(args, image.repository, image.digest, holder);
    json_decref(document);
    return code;
}

static int run_update(const struct cli_args *args)
{
    return given.lifetime == NULL
               ? cli_fail(CLI_USAGE, "specify how long the lease lasts from now, such as --for 7d")
               : change_present(args, put_lease);
}

static int run_delete(const struct cli_args *args)
{
    return change_present(args, end_lease);
}

static int run_forget(const struct cli_args *args)
{
    const char *holder = args->items[0], *path;

    if (given.account != NULL && !is_plain(given.account)) {
        return cli_fail(CLI_USAGE, "--account must be the name of a user, robot or trust rule");
    }
    path = CLI_PATH("/api/v1/lease-holders?holder=%s&account=%s", holder,
                    given.account != NULL ? given.account : "");
    return cli_change(
        args, &(struct cli_change){
                  .call = {.method = "DELETE", .path = path},
                  .name = holder,
                  .question = CLI_TEXT_OF("Remove the holder %s and its synced leases?", holder),
                  .done = CLI_TEXT_OF("Removed the holder %s and its synced leases.", holder)});
}

static const struct cli_option list_options[] = {CLI_OPTION("--holders", given.lists_holders), {}};
static const struct cli_option forget_options[] = {CLI_OPTION("--account", given.account), {}};
static const struct cli_option holder_options[] = {CLI_OPTION("--holder", given.holder), {}};
static const struct cli_option put_options[] = {
    CLI_OPTION("--holder", given.holder),
    CLI_DURATION_OPTION("--for", given.lifetime),
    {},
};

#define ABOUT      "A lease marks an image as in use, so the image is kept even without a tag.\n"
#define ONE_OF_ALL "  --holder NAME    the holder; required if the image has several leases\n"

const struct cli_command cli_lease_commands[] = {
    {"lease list", "list leases, which show where images are running",
     "Usage: caisson lease list [REPOSITORY] [OPTIONS]\n"
     "\n"
     "  --holders        list the holders that sync their leases; for administrators\n"
     "\n" ABOUT "\n"
     "Example:\n  caisson lease list prod/web\n",
     CLI_ACTION(run_list, {0, 1, "specify at most one repository", is_plain}, list_options)},
    {"lease show", "show the leases on one image",
     "Usage: caisson lease show IMAGE [OPTIONS]\n"
     "\n"
     "  --holder NAME    show only the lease of this holder\n"
     "\n"
     "Example:\n  caisson lease show prod/web:1.0\n",
     CLI_ACTION(run_show, ONE_IMAGE, holder_options)},
    {"lease create", "keep an image while it is running",
     "Usage: caisson lease create IMAGE --holder NAME [OPTIONS]\n"
     "\n"
     "  --holder NAME    what runs the image, such as cluster/prod-eu\n"
     "  --for DURATION   how long the lease lasts; default: until it is deleted\n"
     "\n" ABOUT "The lease applies to the digest, and does not follow a tag that moves.\n"
     "\n"
     "Example:\n"
     "  caisson lease create prod/web:1.0 --holder cluster/prod-eu --for 7d\n",
     CLI_ACTION(run_create, ONE_IMAGE, put_options, .changes = true)},
    {"lease update", "renew a lease",
     "Usage: caisson lease update IMAGE --for DURATION [OPTIONS]\n"
     "\n"
     "  --for DURATION   how long the lease lasts from now; use 'ever' for a lease\n"
     "                   that does not expire\n" ONE_OF_ALL "\n"
     "Example:\n  caisson lease update prod/web:1.0 --for 7d\n",
     CLI_ACTION(run_update, ONE_IMAGE, put_options, .changes = true)},
    {"lease delete", "delete the lease of an image",
     "Usage: caisson lease delete IMAGE [OPTIONS]\n"
     "\n" ONE_OF_ALL "\n"
     "Example:\n  caisson lease delete prod/web:1.0 --holder cluster/prod-eu\n",
     CLI_ACTION(run_delete, ONE_IMAGE, holder_options, .changes = true)},
    {"lease forget", "remove a holder that no longer syncs, with its leases",
     "Usage: caisson lease forget HOLDER [OPTIONS]\n"
     "\n"
     "  --account NAME   the account that ran `caisson lease sync`; required if\n"
     "                   several accounts use the holder's name\n"
     "\n"
     "If a holder stops syncing, its leases remain. Use this command when its\n"
     "images no longer run. It requires an administrator.\n"
     "\n"
     "Example:\n  caisson lease forget cluster/prod-eu --dry-run\n",
     CLI_ACTION(run_forget, {1, 1, "specify one holder, such as cluster/prod-eu", is_plain},
                forget_options, .changes = true)},
    {},
};
