/* `caisson image import`: chooses among the kinds of imports. */

#include "cli/backup/images.h"
#include "cli/cli.h"
#include "cli/options.h"
#include "cli/report.h"
#include "cli/transfer/import.h"

static struct {
    struct import_order order;
    const char *place, *backup;
} given;

static const char *const usage =
    "Usage: caisson image import SOURCE [OPTIONS]\n"
    "       caisson image import --from-backup PLACE --repositories PATTERN\n"
    "\n"
    "  --repositories PATTERN       import only source repositories that match; add\n"
    "                               :TAG or @DIGEST to select images, as in\n"
    "                               'app:1.*'; repeatable\n"
    "  --into PREFIX                add a prefix: team/app becomes PREFIX/team/app\n"
    "  --map 'FROM=TO'              rename repositories; FROM and TO may each have\n"
    "                               one '*' (one path level) or '**' (several)\n"
    "  --pinned FILE                also import the images in this file, each as\n"
    "                               REPOSITORY@DIGEST, for sources that cannot list\n"
    "                               their untagged images\n"
    "  --tagged-only                skip the source's untagged images\n"
    "  --force                      overwrite this cluster's tags even if the source\n"
    "                               never had their image (default: keep them), and\n"
    "                               accept an unsigned file although keys of other\n"
    "                               clusters are trusted (`caisson signing-key list`)\n"
    "  --as-release                 also import into promotion-only stages; only for\n"
    "                               administrators, and only until a repository's\n"
    "                               first promotion\n"
    "  --in-place                   adopt the layers that the source keeps in this\n"
    "                               cluster's bucket, instead of copying them\n"
    "  --trust FILE                 require the file to be signed by the cluster with\n"
    "                               this key (`caisson signing-key show`)\n"
    "  --source-user NAME           the user name for the source registry\n"
    "  --source-password-file FILE  read its password or token from this file ('-'\n"
    "                               for stdin)\n"
    "  --source-ca-file FILE        the CA certificate of the source registry\n"
    "  --from-backup PLACE          copy from a backup, and replace lost content;\n"
    "                               requires one pattern, such as '**' or\n"
    "                               prod/web:1.4\n"
    "  --backup NAME                a name or a cluster from `backup list` (default:\n"
    "                               the newest, unless separate clusters share PLACE)\n"
    "\n"
    "Copies images with all attachments. You can run the command again at any time:\n"
    "it resumes where it stopped and copies only what is new. At the end, it prints\n"
    "the digests on both sides and everything that it skipped. A dry run compares\n"
    "both sides, and asks the cluster whether it would accept each image.\n"
    "SOURCE is one of:\n"
    "\n"
    "  https://old.example.com        a registry that this machine can reach\n"
    "  https://old.example.com/team   only the repositories below team\n"
    "  https://old.example.com/a:1.4  only one image, also as a@sha256:...\n"
    "  /var/lib/docker-registry       the directory of a docker-registry\n"
    "  bundle.tar                     a file from `caisson image export`, another OCI\n"
    "                                 image layout or a Docker archive; also as a\n"
    "                                 directory, with gzip or zstd, or as '-' on\n"
    "                                 standard input\n"
    "\n"
    "Exit codes: 1 if something could not be copied or nothing was found; 3 if a\n"
    "release is waiting for approval; 4 if an image in this cluster is newer.\n"
    "\n"
    "Examples:\n"
    "  caisson image import https://old.example.com --map 'library/**=base/**'\n"
    "  caisson image import /var/lib/docker-registry --repositories 'shop/**'\n"
    "  caisson image import --from-backup /mnt/backup --repositories prod/web:1.4\n";

static int run_backup(const struct cli_args *args)
{
    const struct source_options *from = &given.order.from;

    if (given.order.only.n != 1) {
        return cli_fail(CLI_USAGE, "specify what to copy from the backup, with one --repositories: "
                                   "prod/web:1.4, 'prod/**' or '**'");
    }
    if (given.order.pinned != NULL || from->trust != NULL || from->user != NULL ||
        from->password_file != NULL || from->ca_file != NULL || given.order.is_in_place) {
        return cli_fail(CLI_USAGE, "--from-backup cannot be combined with --pinned, --in-place, "
                                   "--trust or source credentials");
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
        return cli_fail(CLI_USAGE, "--backup requires --from-backup PLACE");
    }
    given.order.from.location = args->items[0];
    return import_images(args, &given.order);
}

static const struct cli_option options[] = {
    IMPORT_SOURCE_OPTIONS(given.order),
    CLI_OPTION("--repositories", given.order.only),
    CLI_OPTION("--pinned", given.order.pinned),
    CLI_OPTION("--tagged-only", given.order.is_tagged_only),
    CLI_OPTION("--force", given.order.is_overwriting),
    CLI_OPTION("--as-release", given.order.is_release),
    CLI_OPTION("--trust", given.order.from.trust),
    CLI_OPTION("--in-place", given.order.is_in_place),
    CLI_OPTION("--from-backup", given.place),
    CLI_OPTION("--backup", given.backup),
    {},
};

#define NAME_A_SOURCE "specify one source: a URL, a directory or a file"

const struct cli_command cli_import_commands[] = {
    {"image import", "copy images from a registry, a file or a backup", usage,
     CLI_ACTION(run, {0, 1, NAME_A_SOURCE ", or --from-backup PLACE"}, options, .changes = true)},
    {},
};
