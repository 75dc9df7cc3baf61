/* `caisson backup verify`: reads all of a backup, as a restore would. */

#include "base/assert.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/choice.h"
#include "cli/backup/contents.h"
#include "cli/backup/restore_point.h"
#include "cli/backup/state_inventory.h"
#include "cli/cli.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/report.h"
#include "node/core/control/level_file.h"

#include <string.h>
#include <uv.h>

static struct {
    const char *backup;
} given;

static const char *const verify_usage =
    "Usage: caisson backup verify PLACE [--backup NAME]\n"
    "\n"
    "  --backup NAME  a name or a cluster from `backup list` (default: the newest,\n"
    "                 unless separate clusters share PLACE)\n"
    "\n"
    "Reads a whole backup, as `backup restore --data-dir` does, and verifies every\n"
    "digest. Moves damaged content to damaged/ in PLACE, so that the next `backup\n"
    "create` copies it again.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0 if the backup is intact; 1 if something is damaged or missing, or\n"
    "if the backup was created with --without-bucket and has expired.\n"
    "\n"
    "Example:\n"
    "  caisson backup verify /mnt/backup\n";

struct verification {
    struct backup_store *store;
    char name[RESTORE_POINT_NAME_MAX];
    struct contents contents;
    json_t *about;    /* Owns the next two. */
    json_t *known;    /* Digests that `backup create` did not get. */
    json_t *left_out; /* What it leaves to the bucket; NULL: it is complete. */
    uv_mutex_t lock;
    json_t *damaged, *missing; /* Guarded by the lock. */
};

static bool is_known(const struct verification *verification, const char *digest)
{
    const json_t *known;
    size_t i;

    json_array_foreach(verification->known, i, known)
    {
        if (json_is_string(known) && strcmp(json_string_value(known), digest) == 0) {
            return true;
        }
    }
    return false;
}

static enum error check_item(void *data, const struct content_item *item, int fd,
                             struct progress_item *progress, struct reason *why)
{
    struct verification *verification = data;
    char text[DIGEST_TEXT_MAX], path[BACKUP_STORE_PATH_MAX];
    enum error error = fd >= 0 ? content_check(item, fd, progress, why) : ERROR_NOT_FOUND;
    struct reason aside;

    if (error != ERROR_DIGEST && error != ERROR_NOT_FOUND) {
        return error;
    }
    digest_format(&item->digest, text);
    /* Only a cache can do without content. All else is missing, whatever the cause was. */
    if (error == ERROR_NOT_FOUND && item->is_replaceable && is_known(verification, text)) {
        return OK;
    }
    if (error == ERROR_DIGEST) {
        content_path(&item->digest, path);
        if (backup_store_set_aside(verification->store, path, &aside) != OK) {
            cli_note("%s could not be moved: %s", path, aside.text);
        }
    }
    uv_mutex_lock(&verification->lock);
    json_array_append_new(error == ERROR_DIGEST ? verification->damaged : verification->missing,
                          json_string(text));
    uv_mutex_unlock(&verification->lock);
    return OK;
}

/* The state of a later level cannot be opened, but it can be compared with its digest. */
static enum error check_later_state(struct verification *verification, enum contents_scope scope,
                                    struct reason *why)
{
    struct state_inventory inventory = {.head.level = 0};
    enum error error =
        state_inventory_load(verification->store, verification->name, scope, &inventory, why);

    if (error == OK) {
        verification->contents = inventory.contents;
        inventory.contents = (struct contents){};
        cli_note("backup %s is from a cluster of feature level %u: restoring it needs that "
                 "cluster's version of Caisson",
                 verification->name, inventory.head.level);
    }
    state_inventory_release(&inventory);
    return restore_point_refused(verification->name, error, why);
}

static enum error check_state(struct verification *verification, struct reason *why)
{
    enum contents_scope scope = verification->left_out != NULL ? CONTENTS_WITHOUT_BUCKET
                                                               : CONTENTS_ALL;
    struct restore_point_state state = {.catalog = NULL};
    enum error error;

    if (json_member_int(verification->about, "level", 0) > program_level()) {
        return check_later_state(verification, scope, why);
    }
    error = restore_point_state_open_named(verification->store, verification->name, &state, why);
    if (error == OK) {
        contents_of(state.catalog, scope, &verification->contents);
    }
    restore_point_state_close(&state);
    return error;
}

static enum error verify(struct verification *verification, const char *at, struct reason *why)
{
    enum error error = choice_find(verification->store, at, verification->name, why);

    if (error == OK) {
        error =
            restore_point_about(verification->store, verification->name, &verification->about, why);
    }
    if (error == OK) {
        verification->known = json_object_get(verification->about, "missing");
        verification->left_out = json_object_get(verification->about, ABOUT_WITHOUT_BUCKET);
        error = check_state(verification, why);
    }
    return error == OK ? contents_read(&verification->contents, verification->store, "Verifying",
                                       check_item, verification, why)
                       : error;
}

static void print_digests(const char *what, const json_t *list)
{
    const json_t *digest;
    size_t i;

    json_array_foreach(list, i, digest)
    {
        cli_line("%s: %s", what, json_string_value(digest));
    }
}

static void print_text(const struct verification *verification, enum restore_point_kind kind,
                       size_t n_bad)
{
    const struct contents *contents = &verification->contents;

    print_digests("damaged", verification->damaged);
    print_digests("missing", verification->missing);
    if (n_bad == 0 && kind != RESTORE_POINT_EXPIRED) {
        cli_line("Backup %s is %s: %zu blobs and manifests, %s", verification->name,
                 kind == RESTORE_POINT_COMPLETE ? "good" : "partial, and its content is intact",
                 contents->n, CLI_SIZE(contents->bytes));
    }
    if (kind == RESTORE_POINT_PARTIAL && contents->n_in_bucket > 0) {
        cli_line("Not checked: %s stored only in the bucket. The backup does not protect that "
                 "content against the loss of the bucket, and expires at %s, or earlier if "
                 "--keep-deleted has been shortened",
                 CLI_SIZE(contents->bytes_in_bucket),
                 CLI_TIME(restore_point_good_until(verification->about)));
    }
}

static int report(const struct verification *verification, bool is_json)
{
    size_t n_bad = json_array_size(verification->damaged) + json_array_size(verification->missing);
    enum restore_point_kind kind = restore_point_kind(verification->about);
    int code = CLI_OK;

    if (is_json) {
        json_t *body = json_pack("{s:s, s:s, s:I, s:I, s:O, s:O}", "backup", verification->name,
                                 "kind", restore_point_kind_name(verification->about), "blobs",
                                 (json_int_t)verification->contents.n, "bytes",
                                 (json_int_t)verification->contents.bytes, "damaged",
                                 verification->damaged, "missing", verification->missing);

        if (verification->left_out != NULL) {
            json_object_set(body, ABOUT_WITHOUT_BUCKET, verification->left_out);
        }
        cli_print_data(body);
        json_decref(body);
    } else if (cli_is_quiet()) {
        cli_line("%s", verification->name);
    } else {
        print_text(verification, kind, n_bad);
    }
    if (kind == RESTORE_POINT_EXPIRED) {
        code = cli_fail(CLI_FAILED,
                        "backup %s expired at %s: it depends on the bucket for %s, which may have "
                        "been deleted since. Create a new one with `caisson backup create`",
                        verification->name, CLI_TIME(restore_point_good_until(verification->about)),
                        CLI_SIZE(verification->contents.bytes_in_bucket));
    }
    return n_bad == 0
               ? code
               : cli_fail(CLI_FAILED,
                          "%zu of %zu blobs and manifests are damaged or missing: as long as "
                          "the cluster has them, `caisson backup create` copies them again",
                          n_bad, verification->contents.n);
}

static const struct cli_option options[] = {
    CLI_OPTION("--backup", given.backup),
    {},
};

static int run_verify(const struct cli_args *args)
{
    struct verification verification = {.store = NULL};
    struct reason why = {""};
    enum error error;
    int code;

    CHECK(uv_mutex_init(&verification.lock) == 0);
    verification.damaged = json_array();
    verification.missing = json_array();
    error = backup_store_open(args->items[0], &verification.store, &why);
    if (error == OK) {
        error = verify(&verification, given.backup, &why);
    }
    code = error == OK ? report(&verification, cli_wants_data()) : cli_fail_with(error, &why);
    backup_store_close(verification.store);
    contents_release(&verification.contents);
    json_decref(verification.about);
    json_decref(verification.damaged);
    json_decref(verification.missing);
    uv_mutex_destroy(&verification.lock);
    return code;
}

const struct cli_command cli_verify_commands[] = {
    {"backup verify", "read a backup and verify every digest", verify_usage,
     CLI_ACTION(run_verify, {1, 1, "specify the backup location"}, options, .is_standalone = true)},
    {},
};
