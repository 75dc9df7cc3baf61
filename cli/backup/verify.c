/* `caisson backup verify`: reads all of a backup, as a restore would. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/memory.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/contents.h"
#include "cli/backup/restore_point.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/report.h"

#include <errno.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
#include <uv.h>

#define PIECE_SIZE ((size_t)1 << 20)

static struct {
    const char *backup;
} given;

static const char *const verify_usage =
    "Usage: caisson backup verify PLACE [--backup NAME]\n"
    "\n"
    "  --backup NAME  as `backup list` shows it (default: the newest)\n"
    "\n"
    "Reads a whole backup, as `backup restore --data-dir` does, and compares every\n"
    "digest. Moves damaged content to damaged/ in PLACE, so that the next\n"
    "`backup create` copies it again.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0 if all is good, 1 if something is damaged or missing.\n"
    "\n"
    "Example:\n"
    "  caisson backup verify /mnt/backup\n";

struct verification {
    struct backup_store *store;
    char name[RESTORE_POINT_NAME_MAX];
    struct contents contents;
    json_t *known;    /* Digests that `backup create` did not get. */
    json_t *left_out; /* What it leaves to the bucket; NULL: it is complete. */
    uv_mutex_t lock;
    json_t *damaged, *missing; /* Guarded by the lock. */
};

/* ERROR_DIGEST, without a reason: the file is damaged. */
static enum error hash_file(const struct content_item *item, int fd, struct progress_item *progress,
                            struct reason *why)
{
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    struct hasher hasher;
    struct digest found;
    enum error error = OK;
    ssize_t n = 1;

    hasher_init(&hasher, (enum digest_algorithm)item->digest.algorithm);
    while (n > 0) {
        n = read(fd, piece, PIECE_SIZE);
        if (n > 0) {
            hasher_update(&hasher, bytes_of(piece, (size_t)n));
            progress_item_add(progress, (uint64_t)n);
        } else if (n < 0 && errno == EINTR) {
            n = 1;
        }
    }
    if (n < 0) { /* An unreadable sector is damage, too. */
        error = errno == EIO ? ERROR_DIGEST : fail_errno(why, errno, "read the backup");
    }
    hasher_peek(&hasher, &found);
    hasher_release(&hasher);
    free(piece);
    return error == OK && !digest_equal(&found, &item->digest) ? ERROR_DIGEST : error;
}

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
    enum error error = fd >= 0 ? hash_file(item, fd, progress, why) : ERROR_NOT_FOUND;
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
            cli_note("%s stays where it is: %s", path, aside.text);
        }
    }
    uv_mutex_lock(&verification->lock);
    json_array_append_new(error == ERROR_DIGEST ? verification->damaged : verification->missing,
                          json_string(text));
    uv_mutex_unlock(&verification->lock);
    return OK;
}

static enum error verify(struct verification *verification, const char *at, struct reason *why)
{
    struct restore_point_state state = {.catalog = NULL};
    json_t *about = NULL;
    enum error error = restore_point_find(verification->store, at, verification->name, why);

    if (error == OK) {
        error = restore_point_about(verification->store, verification->name, &about, why);
    }
    if (error == OK) {
        verification->known = json_incref(json_object_get(about, "missing"));
        verification->left_out = json_incref(json_object_get(about, ABOUT_WITHOUT_BUCKET));
        error =
            restore_point_state_open_named(verification->store, verification->name, &state, why);
    }
    if (error == OK) {
        contents_of(state.catalog,
                    verification->left_out != NULL ? CONTENTS_WITHOUT_BUCKET : CONTENTS_ALL,
                    &verification->contents);
    }
    restore_point_state_close(&state);
    json_decref(about);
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

static int report(const struct verification *verification, bool is_json)
{
    size_t n_bad = json_array_size(verification->damaged) + json_array_size(verification->missing);

    if (is_json) {
        json_t *body = json_pack("{s:s, s:I, s:I, s:O, s:O}", "backup", verification->name, "blobs",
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
        print_digests("damaged", verification->damaged);
        print_digests("missing", verification->missing);
        if (n_bad == 0) {
            cli_line("Backup %s is good: %zu blobs and manifests, %s", verification->name,
                     verification->contents.n, CLI_SIZE(verification->contents.bytes));
        }
        if (verification->left_out != NULL) {
            cli_line("Not checked: %s that it leaves to the bucket, which keeps them until %s",
                     CLI_SIZE(verification->contents.bytes_in_bucket),
                     CLI_TIME(cli_time_of(json_object_get(verification->left_out, "good_until"))));
        }
    }
    return n_bad == 0
               ? CLI_OK
               : cli_fail(CLI_FAILED,
                          "%zu of %zu blobs and manifests are damaged or missing: as long as "
                          "the cluster has them, `caisson backup create` copies them again",
                          n_bad, verification->contents.n);
}

static const struct cli_option options[] = {
    CLI_OPTION("--backup", given.backup),
    CLI_OLD_OPTION("--at", given.backup),
    {0},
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
    json_decref(verification.known);
    json_decref(verification.left_out);
    json_decref(verification.damaged);
    json_decref(verification.missing);
    uv_mutex_destroy(&verification.lock);
    return code;
}

const struct cli_command cli_verify_commands[] = {
    {"backup verify", CLI_KEPT, "read a backup again and compare every digest", verify_usage,
     CLI_ACTION(run_verify, {1, 1, "name the place of the backups"}, options,
                .is_standalone = true)},
    {0},
};
