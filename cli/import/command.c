/* `caisson image import`: chooses among the kinds of imports. */

#include "cli/access/harbor_import.h"
#include "cli/backup/images.h"
#include "cli/cli.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/transfer/import.h"

static struct {
    struct import_order order;
    const char *place, *backup;
    bool is_access;
} given;

static const char *const usage =
    "Usage: caisson image import SOURCE [OPTIONS]\n"
    "       caisson image import --from-backup PLACE --repositories PATTERN\n"
    "\n"
    "  --repositories PATTERN       only those whose names at the source match; with\n"
    "                               :TAG or @DIGEST only these images, as in\n"
    "                               'app:1.*'; may be given several times\n"
    "  --into PREFIX                team/app becomes PREFIX/team/app\n"
    "  --map 'FROM=TO'              rename some repositories, with one '*' (a part of\n"
    "                               the name) or '**' (several) on each side\n"
    "  --pinned FILE                also these images, each as REPOSITORY@DIGEST, for\n"
    "                               sources that cannot list their untagged images\n"
    "  --tagged-only                do without the source's untagged images\n"
    "  --force                      replace tags here whose image the source never\n"
    "                               had; without it they stay\n"
    "  --as-release                 fill repositories of promotion-only stages, as an\n"
    "                               administrator and once for each\n"
    "  --in-place                   adopt the layers that the source keeps in this\n"
    "                               cluster's bucket, instead of copying them\n"
    "  --trust FILE                 the file must come from the cluster with this key\n"
    "                               (`caisson signing-key show`)\n"
    "  --source-user NAME           the user at the source\n"
    "  --source-password-file FILE  its password or token ('-': standard input)\n"
    "  --source-ca-file FILE        the CA of its certificate\n"
    "  --from-backup PLACE          copy from a backup, and replace lost content;\n"
    "                               takes one pattern, such as '**' or prod/web:1.4\n"
    "  --backup NAME                which backup (default: the newest)\n"
    "\n"
    "Copies images with all attachments. Run it again at any time: it continues where\n"
    "it stopped, and copies only what is new. At the end it prints the digests of\n"
    "both sides, and all that it left out. A dry run compares both sides, but does\n"
    "not try whether the cluster takes each image. SOURCE is one of:\n"
    "\n"
    "  https://old.example.com        a registry that this machine can reach\n"
    "  https://old.example.com/team   only the repositories below team\n"
    "  https://old.example.com/a:1.4  only one image, also as a@sha256:...\n"
    "  /var/lib/docker-registry       the directory of a docker-registry\n"
    "  bundle.tar                     a file of `caisson image export`, another OCI\n"
    "                                 image layout or a Docker archive; also as a\n"
    "                                 directory, with gzip or zstd, or as '-' on\n"
    "                                 standard input\n"
    "\n"
    "Exit codes: 1 if something could not be copied or nothing was found, 3 if a\n"
    "release waits for approval, 4 if an image here is newer.\n"
    "\n"
    "Examples:\n"
    "  caisson image import https://old.example.com --map 'library/**=base/**'\n"
    "  caisson image import /var/lib/docker-registry --repositories 'shop/**'\n"
    "  caisson image import --from-backup /mnt/backup --repositories prod/web:1.4\n";

static int run_backup(const struct cli_args *args)
{
    const struct source_options *from = &given.order.from;

    if (given.order.only.n != 1) {
        return cli_fail(CLI_USAGE, "say what to copy from the backup, with one --repositories: "
                                   "prod/web:1.4, 'prod/**' or '**'");
    }
    if (given.order.pinned != NULL || from->trust != NULL || from->user != NULL ||
        from->password_file != NULL || from->ca_file != NULL || given.order.is_in_place) {
        return cli_fail(CLI_USAGE,
                        "a backup takes no --pinned, no --in-place, no --trust and no login");
    }
    given.order.from.location = given.place;
    return backup_import(args, &given.order, given.backup);
}

static int run(const struct cli_args *args)
{
    if ((args->n == 0) == (given.place == NULL)) {
        return cli_usage(args);
    }
    if (given.place != NULL) {
        return run_backup(args);
    }
    if (given.backup != NULL) {
        return cli_fail(CLI_USAGE, "--backup belongs to --from-backup PLACE");
    }
    given.order.from.location = args->items[0];
    return given.is_access ? harbor_import(args, &given.order, args->is_sure && !args->is_dry_run)
                           : import_images(args, &given.order);
}

#define SHARED_OPTIONS                                                                             \
    IMPORT_SOURCE_OPTIONS(given.order), CLI_OPTION("--repositories", given.order.only),            \
        CLI_OPTION("--pinned", given.order.pinned),                                                \
        CLI_OPTION("--tagged-only", given.order.is_tagged_only),                                   \
        CLI_OPTION("--force", given.order.is_overwriting),                                         \
        CLI_OPTION("--as-release", given.order.is_release),                                        \
        CLI_OPTION("--trust", given.order.from.trust)

static const struct cli_option options[] = {
    SHARED_OPTIONS,
    CLI_OPTION("--in-place", given.order.is_in_place),
    CLI_OPTION("--from-backup", given.place),
    CLI_OPTION("--backup", given.backup),
    {0},
};

static const struct cli_option old_options[] = {
    SHARED_OPTIONS,
    CLI_OLD_OPTION("--only", given.order.only),
    CLI_OLD_OPTION("--overwrite", given.order.is_overwriting),
    CLI_OLD_OPTION("--access", given.is_access),
    {0},
};

#define NAME_A_SOURCE "name one source: a URL, a directory or a file"

const struct cli_command cli_import_commands[] = {
    {"image import", CLI_NEW, "copy images from a registry, a file or a backup", usage,
     CLI_ACTION(run, {0, 1, NAME_A_SOURCE ", or --from-backup PLACE"}, options, .changes = true)},
    CLI_OLD_SPELLING("import", "image import",
                     "Exit codes: 0 if all is here, 1 if something could not be copied, 3 if a\n"
                     "release waits for approval, 4 if an image here is newer.\n",
                     CLI_ACTION(run, {1, 1, NAME_A_SOURCE}, old_options, .changes = true)),
    {0},
};
