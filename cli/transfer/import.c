/* `caisson import`: images of other registries. It works in rounds until one copies nothing,
 * because people may push to the source meanwhile. */

#include "base/bytes.h"
#include "base/error.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/report.h"
#include "cli/transfer/access.h"
#include "cli/transfer/copy.h"
#include "cli/transfer/directory_source.h"
#include "cli/transfer/import_history.h"
#include "cli/transfer/layout.h"
#include "cli/transfer/names.h"
#include "cli/transfer/outcome.h"
#include "cli/transfer/pinned.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/record.h"
#include "cli/transfer/registry_source.h"
#include "cli/transfer/release.h"
#include "cli/transfer/signing_key.h"
#include "cli/transfer/source.h"
#include "cli/transfer/target.h"
#include "store/catalog/name.h"

#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#define ROUNDS_MAX 5u
#define PINNED_MAX ((size_t)64 << 20)

static const char *const import_usage =
    "Usage: caisson import SOURCE [--into PREFIX] [--map 'FROM=TO']... [--only PATTERN]...\n"
    "                      [--pinned FILE] [--tagged-only]\n"
    "                      [--overwrite] [--as-release] [--dry-run] [-o json]\n"
    "                      [--source-user NAME --source-password-file FILE]\n"
    "                      [--source-ca-file FILE] [--trust KEY.pub] [CLIENT OPTIONS]\n"
    "\n"
    "Copies images with all attachments from another registry, a directory or a file. Run it\n"
    "again at any time: it continues where it stopped, and copies only new content. At the end\n"
    "it prints the digests of both sides, and all that it left out. This machine has to reach\n"
    "both registries.\n"
    "\n"
    "SOURCE is one of:\n"
    "  https://registry.example.com        a registry; http:// without TLS\n"
    "  https://registry.example.com/team   only the repositories below team\n"
    "  https://registry.example.com/a:1.4  only one image, by its tag or as a@sha256:...\n"
    "  /var/lib/docker-registry            the directory of a docker-registry\n"
    "  bundle.tar                          a file from `caisson export`, or another OCI image\n"
    "                                      layout or Docker archive, as a file or directory; a\n"
    "                                      file may be compressed with gzip or zstd\n"
    "  -                                   such a file on standard input\n"
    "\n"
    "  --into PREFIX                put a prefix before all names: team/app becomes\n"
    "                               PREFIX/team/app\n"
    "  --map 'FROM=TO'              rename some repositories, with one '*' (a part of the\n"
    "                               name) or '**' (several) on each side\n"
    "  --only PATTERN               only repositories whose names at the source match; with\n"
    "                               :TAG or @DIGEST only those images, as in 'app:1.*'; may be\n"
    "                               given several times\n"
    "  --pinned FILE                also these images, each as REPOSITORY@DIGEST: for sources\n"
    "                               that cannot list their untagged images\n"
    "  --tagged-only                do without the untagged images that the source lists\n"
    "  --overwrite                  replace tags here whose image the source never had;\n"
    "                               without it they stay, and the exit code is 4\n"
    "  --as-release                 fill repositories of promotion-only stages, as an\n"
    "                               administrator and once for each: from then on they take\n"
    "                               only promotions\n"
    "  --access                     import Harbor's users, rights, robots and quotas instead\n"
    "                               of images: shows the changes here, and with --yes makes\n"
    "                               them\n"
    "  --dry-run                    only show the new names of the repositories\n"
    "  --trust KEY.pub              the file must come from the cluster with this key\n"
    "                               (`caisson signing-key`)\n"
    "  --source-user NAME           the user at the source\n"
    "  --source-password-file FILE  its password or token ('-': standard input)\n"
    "  --source-ca-file FILE        the CA of its certificate\n"
    "\n"
    "Exit codes: 0 if the cluster stores all that the source shows, 1 if something could not be\n"
    "copied or nothing was found, 3 if a release waits for approval, 4 if an image here is newer.\n"
    "\n"
    "Examples:\n"
    "  caisson import https://old.example.com --map 'library/**=base/**' --into dev\n"
    "  caisson import /var/lib/docker-registry --only 'shop/**'\n";

/* Tried in this order. */
static const source_open openers[] = {registry_source_open, layout_open, directory_source_open};

static struct {
    struct source_options from;
    struct cli_list map, only;
    const char *into, *pinned;
    bool is_tagged_only, is_overwriting, is_dry, is_release, is_access, is_sure;
} given;

struct import {
    struct cli_client client;
    struct names names;
    struct source *source;
    char *repository_url; /* NULL unless the location is the URL of one image. */
    char image[512];      /* That image: "team/app:1.4". */
};

/* "https://host/team/app" for "https://host/team/app:1.4" or "...@sha256:...", to be freed; NULL
 * for other locations. */
static char *repository_url_of(const char *location)
{
    const char *sign = strstr(location, "://");
    const char *path = sign != NULL ? strchr(sign + 3, '/') : NULL;
    const char *end = path != NULL ? strpbrk(path, ":@") : NULL;

    return end != NULL ? bytes_to_string(bytes_of(location, (size_t)(end - location))) : NULL;
}

static enum error open_source(struct import *import, struct reason *why)
{
    struct source_options from = given.from;
    enum error error = ERROR_UNSUPPORTED;

    from.location = import->repository_url != NULL ? import->repository_url : from.location;
    for (size_t i = 0; i < sizeof openers / sizeof openers[0] && error == ERROR_UNSUPPORTED; i++) {
        error = openers[i](&from, &import->source, why);
    }
    return error == ERROR_UNSUPPORTED
               ? fail(why, ERROR_INVALID,
                      "%.200s is neither the URL of a registry nor a directory with one",
                      given.from.location)
               : error;
}

/* Say what the plan's images do not show. is_moving: the last round still found news. */
static void add_remarks(struct plan *plan, bool is_moving)
{
    bool hides_untagged = false;

    for (size_t i = 0; i < plan->n; i++) {
        hides_untagged = hides_untagged || plan->items[i].hides_untagged;
    }
    if (hides_untagged && given.pinned == NULL) {
        plan_remark(plan, NULL,
                    "the source cannot list its untagged images, so those are left out. If anybody "
                    "pulls by digest, name the digests with --pinned FILE, or import the "
                    "directory of a docker-registry, which has them all",
                    false);
    }
    if (is_moving) {
        plan_remark(plan, NULL,
                    "people still push to the source: make it read-only, and import once more",
                    false);
    }
    plan_check_found(plan);
}

/* *total: of all rounds. *plan: of the last round, also after an error. */
static enum error run_rounds(struct import *import, struct target *target, struct plan *plan,
                             struct copy_result *total, struct reason *why)
{
    const struct copy_options options = {.source = import->source,
                                         .target = target,
                                         .history = import_history_open(import->source->name),
                                         .is_overwriting = given.is_overwriting,
                                         .is_quiet = cli_wants_data()};
    struct copy_result result = {.n_copied = 1};
    enum error error = OK;

    for (unsigned i = 0; i < ROUNDS_MAX && error == OK && result.n_copied > 0; i++) {
        struct plan next;

        error = plan_imports(import->source, &import->names, &next, why);
        if (error == OK && given.is_release) {
            error = release_find_filled(target, &next, why);
        }
        if (error != OK) {
            plan_release(&next);
            break;
        }
        error = copy_plan(&options, &next, i > 0 ? plan : NULL, &result, why);
        plan_release(plan);
        *plan = next;
        total->n_copied += result.n_copied;
        total->n_blobs += result.n_blobs;
        total->bytes += result.bytes;
    }
    import_history_close(options.history);
    if (error == OK) {
        add_remarks(plan, result.n_copied > 0);
    }
    return error;
}

static int show_names(struct import *import)
{
    struct plan plan;
    struct reason why = {""};
    enum error error = plan_imports(import->source, &import->names, &plan, &why);
    int code;

    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    code = outcome_print_names(&plan, cli_wants_data());
    plan_release(&plan);
    return code;
}

static int copy_all(struct import *import)
{
    struct copy_result total = {0};
    struct target *target = NULL;
    struct plan plan = {0};
    struct reason why = {""};
    enum error error = target_open(&import->client, &target, &why);
    int code = CLI_OK;

    if (error == OK && import->source->kind->check != NULL) {
        layout_trust_known(import->source, &import->client);
        error = import->source->kind->check(import->source, &why);
    }
    if (error == OK) {
        error = run_rounds(import, target, &plan, &total, &why);
    }
    if (given.is_release && error == OK) {
        release_finish(&import->client, target, &plan);
    }
    record_transfer(&import->client, "import", import->source->name, &plan);
    if (plan.n > 0 || error == OK) {
        code = outcome_print(&plan, import->source->name, &total, cli_wants_data());
    }
    plan_release(&plan);
    target_close(target);
    if (error != OK) {
        code = cli_fail_with(error, &why);
        if (total.n_copied > 0) {
            fprintf(stderr, "caisson: run the same command again to continue\n");
        }
    }
    return code;
}

/* Is it a URL such as "https://user:password@host"? Messages and results show the location. */
static bool has_login(const char *location)
{
    const char *sign = strstr(location, "://");

    return sign != NULL && memchr(sign + 3, '@', strcspn(sign + 3, "/")) != NULL;
}

static enum error read_names(struct import *import, struct reason *why)
{
    enum error error = names_read(&given.map, &given.only, given.into, &import->names, why);

    import->names.is_tagged_only = given.is_tagged_only;
    return error == OK && given.is_release && !given.is_dry ? release_begin(&import->names, why)
                                                            : error;
}

static int read_pinned(struct import *import)
{
    struct reason why = {""};
    struct buffer text;
    int code = cli_read_file(given.pinned, PINNED_MAX, &text);

    if (code == CLI_OK && pinned_parse(buffer_view(&text), &import->names.pinned, &why) != OK) {
        code = cli_fail(CLI_USAGE, "--pinned %s: %s", given.pinned, why.text);
    }
    buffer_release(&text);
    return code;
}

/* Only the source knows where its own URL ends, and the name of the repository begins. */
static enum error choose_image(struct import *import, struct reason *why)
{
    const char *repository = import->source->below;
    enum error error;

    if (given.only.n > 0 || repository == NULL ||
        !repository_name_is_valid(bytes_of_string(repository)) ||
        snprintf(import->image, sizeof import->image, "%s%s", repository,
                 given.from.location + strlen(import->repository_url)) >=
            (int)sizeof import->image) {
        return fail(why, ERROR_INVALID,
                    "the URL of one image is https://HOST/REPOSITORY:TAG, and takes no --only");
    }
    given.only = (struct cli_list){{import->image}, 1};
    error = read_names(import, why);
    import->names.repository = repository;
    return error;
}

static int run_with_source(struct import *import)
{
    struct reason why = {""};
    int code;

    if (given.from.trust != NULL && import->source->kind->check == NULL) {
        return cli_fail(CLI_USAGE,
                        "--trust is for files and directories that caisson export wrote");
    }
    if (import->repository_url != NULL && choose_image(import, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    code = given.pinned != NULL ? read_pinned(import) : CLI_OK;
    if (code == CLI_OK) {
        code = given.is_dry ? show_names(import) : copy_all(import);
    }
    pinned_release(&import->names.pinned);
    return code;
}

static int run(struct import *import)
{
    struct reason why = {""};
    enum error error = read_names(import, &why);
    int code;

    if (error != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if ((given.from.user != NULL) != (given.from.password_file != NULL)) {
        return cli_fail(CLI_USAGE, "--source-user and --source-password-file belong together");
    }
    if (has_login(given.from.location)) {
        return cli_fail(CLI_USAGE, "give the login by --source-user and --source-password-file");
    }
    if (given.from.ca_file != NULL && cli_check_pem(given.from.ca_file) != CLI_OK) {
        return CLI_USAGE;
    }
    if (given.is_access) {
        return access_import(&import->client, &given.from, &import->names, given.is_sure);
    }
    error = open_source(import, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    code = run_with_source(import);
    import->source->kind->close(import->source);
    return code;
}

static const struct cli_option import_options[] = {
    CLI_OPTION("--into", given.into),
    CLI_OPTION("--map", given.map),
    CLI_OPTION("--only", given.only),
    CLI_OPTION("--pinned", given.pinned),
    CLI_OPTION("--tagged-only", given.is_tagged_only),
    CLI_OPTION("--overwrite", given.is_overwriting),
    CLI_OPTION("--dry-run", given.is_dry),
    CLI_OPTION("--as-release", given.is_release),
    CLI_OPTION("--access", given.is_access),
    CLI_OPTION("--yes", given.is_sure),
    CLI_OPTION("--trust", given.from.trust),
    CLI_OPTION("--source-user", given.from.user),
    CLI_OPTION("--source-password-file", given.from.password_file),
    CLI_OPTION("--source-ca-file", given.from.ca_file),
    {0},
};

static int run_import(const struct cli_args *args)
{
    struct import import = {.client = *args->client,
                            .repository_url = repository_url_of(args->items[0])};
    int code;

    given.from.location = args->items[0];
    (void)signal(SIGPIPE, SIG_IGN); /* libcurl reports connections that were cut. */
    code = run(&import);
    free(import.repository_url);
    return code;
}

const struct cli_command cli_import_commands[] = {
    {"import", CLI_KEPT, "copy images from another registry or a file", import_usage,
     CLI_ACTION(run_import, {1, 1, "name one source: a URL, a directory or a file"},
                import_options)},
    {0},
};
