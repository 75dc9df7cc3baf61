/* `caisson backup restore`: create a new cluster from a backup, or copy images from a backup into a
 * running cluster. */

#include "node/cluster/restore.h"
#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/memory.h"
#include "base/text/byte_size.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_source.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/contents.h"
#include "cli/backup/repair.h"
#include "cli/backup/restore_point.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/report.h"
#include "cli/transfer/copy.h"
#include "cli/transfer/names.h"
#include "cli/transfer/outcome.h"
#include "cli/transfer/plan.h"
#include "cli/transfer/record.h"
#include "cli/transfer/release.h"
#include "cli/transfer/target.h"
#include "store/blobs/blob_store.h"
#include "store/blobs/read.h"
#include "store/blobs/upload.h"

#include <errno.h>
#include <inttypes.h>
#include <signal.h>
#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <uv.h>

#define PIECE_SIZE ((size_t)1 << 20)
#define ROOM_KEPT  ((uint64_t)256 << 20) /* Kept free for the log. */

static struct {
    struct cli_client client; /* Only for --repository. */
    struct cli_place place;
    const char *at, *password_file, *ttl, *repository, *into;
    bool is_overwriting, is_release;
} given;

static const char *const restore_usage =
    "Usage: caisson backup restore PLACE --data-dir DIR --name NAME [--at BACKUP] [OPTIONS]\n"
    "       caisson backup restore PLACE --repository REPOSITORY[:TAG] [--at BACKUP]\n"
    "                              [--into PREFIX] [--overwrite] [--as-release] [-o json]\n"
    "                              [--server URL] [--user NAME --password-file FILE]\n"
    "\n"
    "The first form creates a new cluster from a backup, with everything in it, and its first\n"
    "node in DIR. The new cluster has its own certificates, and never contacts the old nodes.\n"
    "Users and passwords are those of the backup. Further nodes join as usual.\n"
    "\n"
    "The second form copies images with all attachments from a backup into a running cluster.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "  --at BACKUP                as `backup list` shows it (default: the newest)\n"
    "\n"
    "For a new cluster, as of `cluster init`:\n"
    "  --data-dir DIR             an empty directory\n"
    "  --name NAME                of its first node\n"
    "  --listen ADDRESS           clients, host:port (default 127.0.0.1:5000)\n"
    "  --advertise ADDRESS        where clients reach it, if not at --listen\n"
    "  --raft-listen ADDRESS      the other nodes, for the log (default 127.0.0.1:5100)\n"
    "  --data-listen ADDRESS      the other nodes, for content (default 127.0.0.1:5200)\n"
    "  --admin-password-file F    give the user 'admin' this password ('-': standard input)\n"
    "  --token-ttl DURATION       how long the join token works: 30m, 24h, 7d, 0: always\n"
    "                             (default 24h)\n"
    "\n"
    "For a running one:\n"
    "  --repository REPOSITORY    or a pattern such as 'prod/**'; with :TAG only that image\n"
    "  --into PREFIX              prefix for the names of the restored repositories\n"
    "  --overwrite                replace tags that name another image there; without it they\n"
    "                             stay\n"
    "  --as-release               fill repositories of promotion-only stages, as an administrator\n"
    "  --server URL               the cluster (default: CAISSON_URL, or http://127.0.0.1:5000)\n"
    "  --ca-file FILE             the CA of its certificate\n"
    "  --user NAME                the user (default: CAISSON_USER, or the one of `caisson\n"
    "                             login`)\n"
    "  --password-file FILE       a file with the password (default: the one in\n"
    "                             CAISSON_PASSWORD)\n"
    "\n"
    "Exit codes: 0, 1 if some content is missing, 4 if a tag of the running cluster is at another\n"
    "image.\n"
    "\n"
    "Examples:\n"
    "  caisson backup restore /mnt/backup --data-dir /srv/caisson --name node-1 \\\n"
    "      --listen 10.0.0.1:5000 --raft-listen 10.0.0.1:5100 --data-listen 10.0.0.1:5200\n"
    "  caisson backup restore /mnt/backup --repository prod/web:1.4 --user admin\n";

struct restoring {
    struct backup_store *store;
    char name[RESTORE_POINT_NAME_MAX];
    struct cluster_restore cluster;
    atomic_size_t n_damaged;
};

/* --- content of a new cluster ----------------------------------------------------------------- */

/* The result of one step of an upload. */
struct step {
    bool is_done;
    enum error error;
    struct reason why;
};

static void step_cb(struct upload *upload, void *data, enum error error, const struct reason *why)
{
    struct step *step = data;

    (void)upload;
    *step = (struct step){.is_done = true, .error = error, .why = *why};
}

static enum error step_wait(uv_loop_t *loop, struct step *step, struct reason *why)
{
    while (!step->is_done) {
        uv_run(loop, UV_RUN_ONCE);
    }
    step->is_done = false;
    return step->error == OK ? OK : fail(why, step->error, "%s", step->why.text);
}

/* ERROR_DIGEST: the file is damaged. */
static enum error put_file(struct upload *upload, uv_loop_t *loop, const struct digest *digest,
                           int fd, struct reason *why)
{
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    struct step step = {.is_done = false};
    enum error error = OK;
    uint64_t offset = 0;
    size_t n = PIECE_SIZE;

    while (error == OK && n == PIECE_SIZE) {
        error = durable_read_at(fd, piece, PIECE_SIZE, offset, &n, why);
        if (error != OK && errno == EIO) { /* An unreadable sector is damage, too. */
            error = ERROR_DIGEST;
        }
        offset += n;
        if (error == OK && n == PIECE_SIZE) {
            upload_append(upload, loop, bytes_of(piece, n), step_cb, &step);
            error = step_wait(loop, &step, why);
        } else if (error == OK) {
            upload_finish(upload, loop, bytes_of(piece, n), digest, step_cb, &step);
            error = step_wait(loop, &step, why);
        }
    }
    free(piece);
    return error;
}

static enum error put_item(void *data, const struct content_item *item, int fd, struct reason *why)
{
    struct restoring *restoring = data;
    char text[DIGEST_TEXT_MAX];
    struct upload *upload;
    enum error error;
    uv_loop_t loop;

    if (fd < 0 || blob_exists(restoring->cluster.blobs, &item->digest)) {
        return OK; /* Missing items are counted at the end; others are from an earlier attempt. */
    }
    CHECK(uv_loop_init(&loop) == 0);
    upload = upload_create(restoring->cluster.blobs);
    error = put_file(upload, &loop, &item->digest, fd, why);
    upload_discard(upload, NULL);
    CHECK(uv_loop_close(&loop) == 0);
    if (error == ERROR_DIGEST) {
        digest_format(&item->digest, text);
        cli_note("damaged in the backup: %s", text);
        atomic_fetch_add(&restoring->n_damaged, 1);
        return OK;
    }
    return error;
}

static enum error check_room(const struct restoring *restoring, const struct contents *contents,
                             struct reason *why)
{
    char needed_text[BYTE_SIZE_TEXT_MAX], room_text[BYTE_SIZE_TEXT_MAX];
    struct blob_store_space space;
    uint64_t needed = ROOM_KEPT;

    for (size_t i = 0; i < contents->n; i++) {
        needed += blob_exists(restoring->cluster.blobs, &contents->items[i].digest)
                      ? 0
                      : contents->items[i].size;
    }
    blob_store_space(restoring->cluster.blobs, &space);
    if (needed <= space.free_bytes) {
        return OK;
    }
    byte_size_format(needed, needed_text);
    byte_size_format(space.free_bytes, room_text);
    return fail(why, ERROR_FULL,
                "%s: %s are needed, and the disk has room for %s; make room, and run the same "
                "command again",
                given.place.data_dir, needed_text, room_text);
}

static enum error begin(void *data, int fd, struct reason *why)
{
    struct restoring *restoring = data;
    struct restore_state state = {.read = restore_point_read, .data = &fd};
    enum error error = restore_point_index(fd, &state.index, why);

    return error == OK ? cluster_restore_begin(&restoring->cluster, &state, why) : error;
}

static enum error make_cluster(struct restoring *restoring, uint64_t *n_missing, struct reason *why)
{
    struct contents contents = {.n = 0};
    enum error error =
        restore_point_refused(restoring->name,
                              restore_point_with_file(restoring->store, restoring->name,
                                                      RESTORE_POINT_STATE, begin, restoring, why),
                              why);

    if (error == OK) {
        contents_of(restoring->cluster.catalog, &contents);
        error = check_room(restoring, &contents, why);
    }
    if (error == OK) {
        error = contents_read(&contents, restoring->store, put_item, restoring, why);
    }
    contents_release(&contents);
    return error == OK ? cluster_restore_finish(&restoring->cluster, n_missing, why) : error;
}

static int run_new(struct restoring *restoring)
{
    const struct cluster_files *files = &restoring->cluster.files;
    struct reason why = {""};
    uint64_t n_missing = 0;
    enum error error = make_cluster(restoring, &n_missing, &why);

    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    printf("Cluster %s has its first node, %s (%016" PRIx64 "), from backup %s.\n",
           files->identity.cluster, files->identity.name, files->identity.member, restoring->name);
    printf("Join token:       %s\n", restoring->cluster.token);
    printf("It is not shown again. ");
    cli_place_print_start(files);
    cli_line("For 7 days, retention rules remove no tags, unless you run `caisson retention run`; "
             "with --dry-run, it shows what they would remove.");
    return n_missing == 0
               ? CLI_OK
               : cli_fail(CLI_FAILED,
                          "content is missing: %" PRIu64 " blob%s, of which the backup has %zu "
                          "damaged. `caisson cluster status` counts them; push their images "
                          "again, or restore them from another backup with --repository",
                          n_missing, cli_plural((int64_t)n_missing),
                          atomic_load(&restoring->n_damaged));
}

static int start_new(struct restoring *restoring)
{
    struct reason why = {""};
    char *password = NULL;
    int code;

    if (cli_place_files(&given.place, &restoring->cluster.files, &why) != OK ||
        cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &restoring->cluster.token_ttl_ms,
                           &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    if (given.password_file != NULL) {
        password = cli_read_new_password(given.password_file);
        if (password == NULL) {
            return CLI_FAILED;
        }
    }
    restoring->cluster.admin_password = password;
    code = run_new(restoring);
    cluster_restore_release(&restoring->cluster);
    if (password != NULL) {
        memory_wipe(password, strlen(password));
        free(password);
    }
    return code;
}

/* --- into a running cluster ------------------------------------------------------------------- */

static size_t count_images(const struct plan *plan)
{
    size_t n = 0;

    for (size_t i = 0; i < plan->n; i++) {
        n += plan->items[i].n_tags + plan->items[i].n_untagged;
    }
    return n;
}

/* Printed on stderr, because stdout may be JSON. */
static int report_repaired(const struct repair_result *repaired, int code)
{
    if (repaired->n > 0) {
        cli_note("the cluster had lost content, and has it again: %zu blob%s", repaired->n,
                 cli_plural((int64_t)repaired->n));
    }
    return repaired->n_failed > 0 ? CLI_FAILED : code;
}

static int copy_images(struct restoring *restoring, struct source *source,
                       const struct names *names)
{
    struct copy_options options = {
        .source = source, .is_overwriting = given.is_overwriting, .is_quiet = cli_wants_data()};
    struct copy_result result = {0};
    struct repair_result repaired = {0};
    struct target *target = NULL;
    struct reason why = {""};
    struct plan plan = {0};
    enum error error = target_open(&given.client, &target, &why);
    int code = CLI_OK;

    options.target = target;
    if (error == OK) {
        error = plan_imports(source, names, &plan, &why);
    }
    if (error == OK) {
        error = given.is_release ? release_find_filled(target, &plan, &why)
                                 : repair_images(source, target, &plan, &repaired, &why);
    }
    if (error == OK) {
        error = copy_plan(&options, &plan, NULL, &result, &why);
    }
    if (error == OK ? count_images(&plan) == 0 : error == ERROR_NOT_FOUND && plan.n == 0) {
        error = fail(&why, ERROR_NOT_FOUND, "backup %s has no tag in %s", restoring->name,
                     given.repository);
    }
    if (error == OK && given.is_release) {
        release_finish(&given.client, target, &plan);
        plan_remark(&plan, NULL,
                    "a stage takes only tagged images: if it had others, restore them elsewhere "
                    "with --into",
                    false);
    }
    record_transfer(&given.client, "restore", source->name, &plan);
    if (error == OK) {
        code = outcome_print(&plan, source->name, &result, cli_wants_data());
        code = report_repaired(&repaired, code);
    }
    plan_release(&plan);
    target_close(target);
    return error == OK ? code : cli_fail_with(error, &why);
}

/* only: the repository or pattern, without a tag. */
static int copy_from_state(struct restoring *restoring, const char *only, const char *tag)
{
    const struct cli_list list = {.items = {only}, .n = 1}, none = {.n = 0};
    struct restore_point_state state = {.catalog = NULL};
    struct reason why = {""};
    struct names names;
    struct source *source;
    enum error error = names_read(&none, &list, given.into, &names, &why);
    int code;

    if (error == OK && given.is_release) {
        names.is_tagged_only = true; /* Every stage has images whose tags have moved on. */
        error = release_begin(&names, &why);
    }
    if (error != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    error = restore_point_state_open_named(restoring->store, restoring->name, &state, &why);
    if (error == OK) {
        source = backup_source_new(restoring->store, state.catalog, restoring->name, tag);
        code = copy_images(restoring, source, &names);
        source->kind->close(source);
    } else {
        code = cli_fail_with(error, &why);
    }
    restore_point_state_close(&state);
    return code;
}

static int start_copy(struct restoring *restoring)
{
    char *only = memory_string(given.repository);
    char *tag = strrchr(only, ':');
    int code = cli_client_ready(&given.client);

    if (tag != NULL) {
        *tag++ = '\0';
    }
    if (code == CLI_OK) {
        code = copy_from_state(restoring, only, tag);
    }
    free(only);
    return code;
}

/* --- the command ------------------------------------------------------------------------------ */

static int check_options(void)
{
    if (given.repository == NULL && given.place.data_dir == NULL) {
        return cli_fail(CLI_USAGE, "choose what to restore: --data-dir for a new cluster, or "
                                   "--repository to copy images into a running one");
    }
    if (given.repository != NULL &&
        (!cli_place_is_empty(&given.place) || given.password_file != NULL || given.ttl != NULL)) {
        return cli_fail(CLI_USAGE, "--repository is for a running cluster, --data-dir and its "
                                   "options for a new one: use either");
    }
    if (given.repository == NULL &&
        (given.into != NULL || given.is_overwriting || given.is_release)) {
        return cli_fail(
            CLI_USAGE, "--into, --overwrite and --as-release belong to --repository: a new cluster "
                       "gets everything as it was");
    }
    return CLI_OK;
}

static const struct cli_option options[] = {
    CLI_PLACE_OPTIONS(given.place),
    CLI_CLIENT_OPTIONS(given.client),
    CLI_OPTION("--at", given.at),
    CLI_OPTION("--admin-password-file", given.password_file),
    CLI_OPTION("--token-ttl", given.ttl),
    CLI_OPTION("--repository", given.repository),
    CLI_OPTION("--into", given.into),
    CLI_OPTION("--overwrite", given.is_overwriting),
    CLI_OPTION("--as-release", given.is_release),
    {0},
};

static int run_restore(const struct cli_args *args)
{
    struct restoring restoring = {.store = NULL};
    struct reason why = {""};
    int code = check_options();
    enum error error;

    if (code != CLI_OK) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    error = backup_store_open(args->items[0], &restoring.store, &why);
    if (error == OK) {
        error = restore_point_find(restoring.store, given.at, restoring.name, &why);
    }
    if (error != OK) {
        code = cli_fail_with(error, &why);
    } else {
        code = given.repository != NULL ? start_copy(&restoring) : start_new(&restoring);
    }
    backup_store_close(restoring.store);
    return code;
}

const struct cli_command cli_restore_commands[] = {
    {"backup restore", CLI_KEPT, "create a cluster from a backup, or copy images from it",
     restore_usage,
     CLI_ACTION(run_restore, {1, 1, "name the place of the backup"}, options,
                .is_standalone = true)},
    {0},
};
