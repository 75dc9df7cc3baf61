/* `caisson backup restore`: create a new cluster from a backup. */

#include "cli/backup/restore.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/shell_word.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/choice.h"
#include "cli/backup/contents.h"
#include "cli/backup/restore_installed.h"
#include "cli/backup/restore_point.h"
#include "cli/certificate_options.h"
#include "cli/cli.h"
#include "cli/events/paused.h"
#include "cli/input.h"
#include "cli/output.h"
#include "cli/place.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "node/cluster/data_path.h"
#include "node/cluster/restore.h"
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
#include <sys/statvfs.h>
#include <unistd.h>
#include <uv.h>

constexpr size_t PIECE_SIZE = 1 << 20;
constexpr uint64_t ROOM_KEPT = 256 << 20; /* Kept free for the log. */

static struct {
    struct cli_place place;
    struct cli_certificate tls;
    const char *backup, *password_file, *ttl, *config;
    bool is_forced;
} given;

static const char *const restore_usage =
    "Usage: caisson backup restore PLACE [OPTIONS]\n"
    "       caisson backup restore PLACE --data-dir DIR --name NAME [OPTIONS]\n"
    "\n"
    "  --backup NAME               a name or a cluster from `backup list` (default:\n"
    "                              the newest, unless separate clusters share PLACE)\n"
    "  --name NAME                 the name of the first node\n"
    "  --address HOST              the host name or IP address at which other\n"
    "                              machines reach this one\n"
    "  --admin-password-file FILE  set the admin password from this file ('-' for\n"
    "                              stdin)\n"
    "  --token-ttl DURATION        lifetime of the join token; 0 never expires\n"
    "                              (default 24h)\n"
    "  --tls-name NAME             add a name to the certificates of the nodes;\n"
    "                              repeatable\n"
    "  --plain-http                serve clients without TLS\n"
    "\n"
    "Creates a new cluster from a backup. The new cluster has all the data of the\n"
    "backup, including its users and passwords. It gets its own certificates and\n"
    "never contacts the old nodes. Additional nodes join as usual. To copy images\n"
    "into a running cluster instead, see `caisson help image import`.\n"
    "\n"
    "The first form replaces the unused registry that is installed on this machine,\n"
    "restarts the service, and waits until it is ready. By default, the node has the\n"
    "machine's name and its only address.\n"
    "\n"
    "  --force                     also replace a registry that is in use\n"
    "  --config FILE               the configuration file of the installed node\n"
    "                              (default /etc/caisson/caisson.yaml)\n"
    "  --tls-certificate FILE      serve TLS with this certificate; the file is\n"
    "                              copied\n"
    "  --tls-key FILE              the key of that certificate; the file is copied\n"
    "\n"
    "The second form creates the node in a directory. The node listens on --address,\n"
    "which defaults to 127.0.0.1.\n"
    "\n"
    "  --data-dir DIR              an empty directory\n"
    "  --listen ADDRESS            host:port for clients (default: port 5000)\n"
    "  --advertise ADDRESS         the host:port that clients use (default: from\n"
    "                              --address, or else --listen)\n"
    "  --raft-listen ADDRESS       host:port for Raft traffic (default: port 5100)\n"
    "  --data-listen ADDRESS       host:port for content transfers between nodes\n"
    "                              (default: port 5200)\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0 on success; 1 if some content is missing; 4 if the directory has\n"
    "a registry.\n"
    "\n"
    "Examples:\n"
    "  caisson backup restore /mnt/backup\n"
    "  caisson backup restore /mnt/backup --data-dir /srv/caisson --name node-1\n";

/* --- content of a new cluster ----------------------------------------------------------------- */

/* The result of one step of an upload. */
struct step {
    bool is_done;
    enum error error;
    struct reason why;
};

static void step_cb(struct upload *, void *data, enum error error, const struct reason *why)
{
    struct step *step = data;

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
                           int fd, struct progress_item *progress, struct reason *why)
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
        progress_item_add(progress, n);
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

static enum error put_item(void *data, const struct content_item *item, int fd,
                           struct progress_item *progress, struct reason *why)
{
    struct backup_restoring *restoring = data;
    char text[DIGEST_TEXT_MAX];
    struct upload *upload;
    enum error error;
    uv_loop_t loop;

    if (fd < 0 || blob_exists(restoring->cluster.blobs, &item->digest)) {
        return OK; /* Missing items are counted at the end; others are from an earlier attempt. */
    }
    CHECK(uv_loop_init(&loop) == 0);
    upload = upload_create(restoring->cluster.blobs);
    upload_expect(upload, item->digest.algorithm);
    error = put_file(upload, &loop, &item->digest, fd, progress, why);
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

static enum error fail_for_room(const struct backup_restoring *restoring, uint64_t needed,
                                uint64_t free_bytes, struct reason *why)
{
    return fail(why, ERROR_FULL,
                "%s: %s are needed, and the disk has only %s free; free some space, and run the "
                "same command again",
                restoring->cluster.files.directory, CLI_SIZE(needed), CLI_SIZE(free_bytes));
}

/* blobs: those that are there already, or NULL. */
static uint64_t room_for(const struct contents *contents, struct blob_store *blobs)
{
    uint64_t needed = ROOM_KEPT;

    for (size_t i = 0; i < contents->n; i++) {
        const struct content_item *item = &contents->items[i];

        needed += blobs != NULL && blob_exists(blobs, &item->digest) ? 0 : item->size;
    }
    return needed;
}

static enum error check_room(const struct backup_restoring *restoring,
                             const struct contents *contents, struct reason *why)
{
    uint64_t needed = room_for(contents, restoring->cluster.blobs);
    struct blob_store_space space;

    blob_store_space(restoring->cluster.blobs, &space);
    return needed <= space.free_bytes ? OK
                                      : fail_for_room(restoring, needed, space.free_bytes, why);
}

/* If the directory has blobs, only its store can tell how many of them are needed. */
static enum error check_room_ahead(const struct backup_restoring *restoring,
                                   struct catalog *catalog, struct reason *why)
{
    const char *directory = restoring->cluster.files.directory;
    struct contents contents = {.n = 0};
    char blobs[DATA_PATH_SIZE];
    uint64_t needed, free_bytes;
    struct statvfs disk;

    data_path_join(directory, "blobs", blobs);
    if (data_path_has_files(directory, "blobs") ||
        (statvfs(blobs, &disk) != 0 && statvfs(directory, &disk) != 0)) {
        return OK;
    }
    contents_of(catalog, CONTENTS_FOR_DISKS, &contents);
    needed = room_for(&contents, NULL);
    contents_release(&contents);
    free_bytes = (uint64_t)disk.f_bavail * disk.f_frsize;
    return needed <= free_bytes ? OK : fail_for_room(restoring, needed, free_bytes, why);
}

enum error backup_restoring_check(const struct backup_restoring *restoring, struct reason *why)
{
    struct restore_point_state state = {.catalog = NULL};
    enum error error =
        restore_point_state_open_named(restoring->store, restoring->name, &state, why);

    error = error != OK ? error : check_room_ahead(restoring, state.catalog, why);
    restore_point_state_close(&state);
    return error;
}

static enum error begin(void *data, int fd, struct reason *why)
{
    struct backup_restoring *restoring = data;
    struct restore_state state = {.read = restore_point_read, .data = &fd};
    enum error error = restore_point_index(fd, &state.index, why);

    return error == OK ? cluster_restore_begin(&restoring->cluster, &state, why) : error;
}

/* A backup with a damaged description can still be restored, so that is no error here. */
static void warn_if_expired(const struct backup_restoring *restoring)
{
    json_t *about = NULL;
    struct reason why;

    if (restore_point_about(restoring->store, restoring->name, &about, &why) == OK &&
        restore_point_kind(about) == RESTORE_POINT_EXPIRED) {
        cli_note(
            "warning: backup %s was created with --without-bucket, and expired at %s. The bucket "
            "may have deleted layers that it needs. When the new cluster runs, `caisson backup "
            "repair` finds the missing layers and restores them from a complete backup",
            restoring->name, CLI_TIME(restore_point_good_until(about)));
    }
    json_decref(about);
}

enum error backup_restoring_open(struct backup_restoring *restoring, const char *place,
                                 const char *wanted, struct reason *why)
{
    enum error error = backup_store_open(place, &restoring->store, why);

    if (error == OK) {
        error = choice_find(restoring->store, wanted, restoring->name, why);
    }
    if (error == OK) {
        warn_if_expired(restoring);
    }
    return error;
}

enum error backup_restoring_run(struct backup_restoring *restoring, uint64_t *n_missing,
                                struct reason *why)
{
    struct contents contents = {.n = 0};
    enum error error =
        restore_point_refused(restoring->name,
                              restore_point_with_file(restoring->store, restoring->name,
                                                      RESTORE_POINT_STATE, begin, restoring, why),
                              why);

    if (error == OK) {
        contents_of(restoring->cluster.catalog, CONTENTS_FOR_DISKS, &contents);
        error = check_room(restoring, &contents, why);
    }
    if (error == OK) {
        error = contents_read(&contents, restoring->store, "Restoring", put_item, restoring, why);
    }
    contents_release(&contents);
    return error == OK ? cluster_restore_finish(&restoring->cluster, n_missing, why) : error;
}

static void print_bucket(const struct cluster_restore *cluster)
{
    if (cluster->has_bucket) {
        cli_line("%s are only in the bucket, and were not copied, even if the backup has them. "
                 "With bucket_credentials or bucket_role, this cluster reads them, and detects "
                 "which are missing. It does not write to or delete from the bucket until you run "
                 "`caisson bucket take-over`.",
                 CLI_SIZE(cluster->bytes_in_bucket));
    }
    if (cluster->bytes_in_bucket > 0) {
        cli_line("If the bucket is also lost, start the node, and run `caisson bucket delete "
                 "--force`, then `caisson backup repair PLACE` with a complete backup.");
    }
}

#define REPEAT_NOTE                                                                                \
    "Revocations and quarantines from after the backup are not in effect here. Before clients "    \
    "use this cluster, repeat them: delete the users, robots and keys again, revoke the "          \
    "permissions, change the passwords, and quarantine the images."

void backup_restoring_print_general_notes(void)
{
    cli_line(REPEAT_NOTE);
    cli_line("For 7 days, retention rules do not remove tags unless you run `caisson retention "
             "run`. Add --dry-run to see what they would remove.");
}

void backup_restoring_print_notes(const struct backup_restoring *restoring)
{
    backup_restoring_print_general_notes();
    cli_paused_webhooks_print((int64_t)restoring->cluster.paused_webhooks);
    print_bucket(&restoring->cluster);
}

static void print_next_steps(const struct backup_restoring *restoring,
                             const struct installed_restore *installed)
{
    const struct cluster_files *files = &restoring->cluster.files;

    cli_certificate_print_ca(files->directory, installed != NULL ? &installed->plan.config : NULL);
    printf("Join token:       %s\n", restoring->cluster.token);
    if (installed == NULL) {
        printf("It is not shown again. ");
        cli_place_print_start(files);
        return;
    }
    if (!installed->node.is_service) {
        printf("Start it:\n\n    caisson serve --config %s\n\n", SHELL_WORD(installed->node.path));
    }
    printf("On up to two more machines, run this, and enter the token. On a machine of the old\n"
           "cluster, add --force.\n\n    caisson cluster join --peer %s",
           SHELL_WORD(files->identity.data_address));
    cli_certificate_print(&given.tls);
    printf("\n\n");
}

/* installed is NULL for a directory of its own. */
static void print_cluster(const struct backup_restoring *restoring, uint64_t n_missing,
                          const struct installed_restore *installed)
{
    const struct cluster_files *files = &restoring->cluster.files;

    if (cli_wants_data() || cli_is_quiet()) {
        cli_note(REPEAT_NOTE);
    }
    if (cli_wants_data()) {
        json_t *made = json_pack("{s:s, s:s, s:s, s:s, s:I, s:I}", "backup", restoring->name,
                                 "cluster", files->identity.cluster, "node", files->identity.name,
                                 "token", restoring->cluster.token, "missing",
                                 (json_int_t)n_missing, "paused_webhooks",
                                 (json_int_t)restoring->cluster.paused_webhooks);

        if (restoring->cluster.has_bucket) {
            json_object_set_new(made, "bytes_in_bucket",
                                json_integer((json_int_t)restoring->cluster.bytes_in_bucket));
        }
        if (installed != NULL) {
            json_object_set_new(made, "started", json_boolean(installed->is_started));
        }
        json_object_update_new(
            made, cli_certificate_ca(files->directory,
                                     installed != NULL ? &installed->plan.config : NULL));
        cli_print_data(made);
        json_decref(made);
        return;
    }
    if (cli_is_quiet()) {
        cli_line("%s", restoring->cluster.token);
        return;
    }
    printf("Cluster %s has its first node, %s (%016" PRIx64 "), from backup %s.\n",
           files->identity.cluster, files->identity.name, files->identity.member, restoring->name);
    print_next_steps(restoring, installed);
    backup_restoring_print_notes(restoring);
}

static int show_dry_run(const struct backup_restoring *restoring)
{
    struct reason why = {""};
    json_t *about = NULL;
    enum error error = backup_restoring_check(restoring, &why);

    error = error != OK ? error
                        : restore_point_about(restoring->store, restoring->name, &about, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    if (cli_wants_data()) {
        json_object_set_new(about, "backup", json_string(restoring->name));
        cli_print_data(about);
    } else if (!cli_is_quiet()) {
        cli_line("Backup %s of %s (%s) would become a new cluster in %s.", restoring->name,
                 CLI_TIME(cli_time_of(json_object_get(about, "taken"))),
                 CLI_SIZE((uint64_t)json_member_int(about, "bytes", 0)),
                 restoring->cluster.files.directory);
        cli_line("This was a dry run: nothing was changed.");
    }
    json_decref(about);
    return CLI_OK;
}

static int judge_content(const struct backup_restoring *restoring, uint64_t n_missing)
{
    return n_missing == 0
               ? CLI_OK
               : cli_fail(
                     CLI_FAILED,
                     "content is missing: %" PRIu64
                     " blob%s, of which the backup has %zu damaged. `caisson "
                     "status` counts them; push their images again, or restore "
                     "them from another location with `caisson backup repair`. " LOST_PUSH_NOTE,
                     n_missing, cli_plural((int64_t)n_missing), atomic_load(&restoring->n_damaged));
}

static int run_in_directory(struct backup_restoring *restoring, bool is_dry_run)
{
    struct cluster_files *files = &restoring->cluster.files;
    struct reason why = {""};
    uint64_t n_missing = 0;
    enum error error;

    if (cli_place_files(&given.place, files, &why) != OK) {
        return cli_fail(CLI_USAGE, "%s", why.text);
    }
    cli_certificate_record(&given.tls, &files->identity);
    error = cluster_restore_check_directory(files->directory, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    cli_place_note_forwarding(&files->identity, "start the node with the right --address");
    cli_place_warn_of_ports(files);
    if (is_dry_run) {
        return show_dry_run(restoring);
    }
    error = backup_restoring_run(restoring, &n_missing, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    print_cluster(restoring, n_missing, NULL);
    return judge_content(restoring, n_missing);
}

static int run_installed(struct backup_restoring *restoring, bool is_dry_run)
{
    struct installed_restore restore = {.restoring = restoring,
                                        .address = given.place.address,
                                        .name = given.place.name,
                                        .is_forced = given.is_forced};
    struct reason why = {""};
    enum error error = installed_open(&restore.node, given.config, &why);

    error = error != OK ? error : cli_certificate_use(&given.tls, &restore.node, is_dry_run, &why);
    error = error != OK ? error : installed_restore_plan(&restore, &why);
    if (error != OK) {
        return cli_fail_with(error, &why);
    }
    cli_place_note_forwarding(&restoring->cluster.files.identity,
                              "repeat this command with the right --address and --force");
    if (is_dry_run) {
        return show_dry_run(restoring);
    }
    error = installed_restore_run(&restore, &why);
    if (restore.is_restored) {
        print_cluster(restoring, restore.n_missing, &restore);
    }
    return error != OK ? cli_fail_with(error, &why) : judge_content(restoring, restore.n_missing);
}

static int start_new(struct backup_restoring *restoring, bool is_dry_run)
{
    struct reason why = {""};
    char *password = NULL;
    int code;

    cluster_files_init(&restoring->cluster.files);
    if (cli_parse_duration(given.ttl == NULL ? "24h" : given.ttl, &restoring->cluster.token_ttl_ms,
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
    code = given.place.data_dir != NULL ? run_in_directory(restoring, is_dry_run)
                                        : run_installed(restoring, is_dry_run);
    cluster_restore_release(&restoring->cluster);
    if (password != NULL) {
        memory_wipe(password, strlen(password));
        free(password);
    }
    return code;
}

/* --- the command ------------------------------------------------------------------------------ */

static int check_place(void)
{
    const struct cli_place *place = &given.place;
    bool has_listener = place->listen != NULL || place->advertise != NULL ||
                        place->raft_listen != NULL || place->data_listen != NULL;

    if (place->data_dir == NULL &&
        (has_listener || (given.config == NULL && access(INSTALLED_CONFIG, F_OK) != 0))) {
        return cli_fail(CLI_USAGE, "specify the new cluster's --data-dir; `caisson image import "
                                   "--from-backup` copies images into a running one");
    }
    if (place->data_dir != NULL && (given.config != NULL || given.is_forced)) {
        return cli_fail(CLI_USAGE, "--config and --force apply to the installed node and cannot be "
                                   "combined with --data-dir");
    }
    return cli_certificate_check(&given.tls, place->data_dir == NULL);
}

static const struct cli_option options[] = {
    CLI_PLACE_OPTIONS(given.place),
    CLI_CERTIFICATE_OPTIONS(given.tls),
    CLI_OPTION("--address", given.place.address),
    CLI_OPTION("--config", given.config),
    CLI_OPTION("--force", given.is_forced),
    CLI_OPTION("--backup", given.backup),
    CLI_OPTION("--admin-password-file", given.password_file),
    CLI_DURATION_OPTION("--token-ttl", given.ttl),
    {},
};

static int run_restore(const struct cli_args *args)
{
    struct backup_restoring restoring = {.store = NULL};
    struct reason why = {""};
    int code = check_place();
    enum error error;

    if (code != CLI_OK) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    error = backup_restoring_open(&restoring, args->items[0], given.backup, &why);
    if (error != OK) {
        code = cli_fail_with(error, &why);
    } else {
        code = start_new(&restoring, args->is_dry_run);
    }
    backup_store_close(restoring.store);
    return code;
}

const struct cli_command cli_restore_commands[] = {
    {"backup restore", "create a new cluster from a backup", restore_usage,
     CLI_ACTION(run_restore, {1, 1, "specify the backup location"}, options, .is_standalone = true,
                .changes = true)},
    {},
};
