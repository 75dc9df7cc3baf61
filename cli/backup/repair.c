/* `caisson backup repair`:
 *
 *   check the bucket and the disks --> list what is lost --> send it --> list it again
 *
 * All backups of a place share one file for each digest, so content is found without opening their
 * states, whichever of them has it. The second list decides the exit code. */

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/memory.h"
#include "cli/answers.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/bucket_check.h"
#include "cli/backup/contents.h"
#include "cli/backup/disk_check.h"
#include "cli/backup/repair_send.h"
#include "cli/backup/restore_point.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "cli/transfer/target.h"

#include <signal.h>
#include <stdlib.h>

constexpr unsigned TOLD_MAX = 20; /* Digests that are printed as text. */

static struct {
    bool content;
} given;

static const char *const usage =
    "Usage: caisson backup repair PLACE [--content]\n"
    "\n"
    "  --content  also read every object in the cluster's bucket, to find damaged\n"
    "             ones; your provider may charge for this\n"
    "\n"
    "Restores the blobs and manifests that a running cluster has lost, from any\n"
    "backup in PLACE. The command covers all repositories. It does not change tags or\n"
    "restore anything that was deleted. Only administrators can run it.\n"
    "\n"
    "The cluster first verifies its bucket and checks its disks for missing files,\n"
    "even in a dry run. A damaged file is treated as lost only after a pull or\n"
    "`caisson scrub run` has detected it.\n"
    "\n" BACKUP_PLACE_USAGE "\n"
    "Exit codes: 0 if nothing is lost afterwards; 1 if content is still lost, or if\n"
    "the bucket or a node could not be checked.\n"
    "\n"
    "Example:\n"
    "  caisson backup repair /mnt/backup\n";

/* Why content is still lost. */
static const struct {
    const char *name, *text, *remedy;
} causes[REPAIR_STATES] = {
    [REPAIR_NOT_SENT] = {"not-sent", "not sent", "run this command again"},
    [REPAIR_SENT] = {"lost-again", "lost again after it was sent",
                     "check `caisson cluster status`, and run this command again"},
    [REPAIR_ABSENT] = {"absent", "not in any backup at this location",
                       "repair from another location, or push the images again. Backups created "
                       "with --without-bucket lack the layers that were in the bucket"},
    [REPAIR_DAMAGED] = {"damaged", "damaged in the backup",
                        "repair from another location, or push the images again"},
    [REPAIR_NO_ROOM] =
        {"no-room", "rejected because the nodes' disks are full",
         "free some space, or move layers to a working bucket (`caisson bucket show`, `caisson "
         "replication update --store bucket`), and run this command again"},
};

struct repair {
    const struct cli_args *args;
    enum bucket_check bucket;
    bool are_disks_checked;
    struct contents lost;      /* Before anything was sent. */
    enum repair_state *states; /* One for each of those. */
    size_t n_sent;
    uint64_t bytes_sent;
    json_t *left; /* [{"digest", "size", "reason"}] of what is still lost. */
    size_t n_left[REPAIR_STATES];
    json_t *images; /* Those that need it, as in /api/v1/lost. */
    bool has_all_images;
};

/* --- what is lost ----------------------------------------------------------------------------- */

struct listing {
    struct contents *out;
    bool is_malformed;
};

static bool add_page(void *data, const json_t *page)
{
    const json_t *blobs = json_object_get(page, "blobs");
    struct listing *listing = data;
    struct contents *out = listing->out;

    out->items =
        memory_resize_array(out->items, out->n + json_array_size(blobs) + 1, sizeof *out->items);
    for (size_t i = 0; i < json_array_size(blobs); i++) {
        const json_t *blob = json_array_get(blobs, i);
        int64_t size = json_member_int(blob, "size", -1);
        struct content_item item = {.size = (uint64_t)size};

        if (size < 0 ||
            digest_parse(bytes_of_string(cli_text(blob, "digest")), &item.digest) != OK) {
            listing->is_malformed = true;
            return false;
        }
        out->items[out->n++] = item;
        out->bytes += item.size;
    }
    return true;
}

/* The cluster lists them in the order that struct contents needs. The caller releases *out. */
static int list_lost(const struct cli_client *client, struct contents *out)
{
    struct listing listing = {.out = out};
    const struct cli_call call = {
        .method = "GET", .path = "/api/v1/lost/blobs", .page_cb = add_page, .data = &listing};
    int code = cli_fetch(client, &call, NULL);

    return code == CLI_OK && listing.is_malformed
               ? cli_fail(CLI_FAILED, "the cluster's list of lost content cannot be read")
               : code;
}

static enum repair_state state_of(const struct repair *repair, const struct digest *digest)
{
    const struct content_item *item = contents_find(&repair->lost, digest);

    return item != NULL ? repair->states[item - repair->lost.items] : REPAIR_NOT_SENT;
}

/* True if a dry run has found that the content would come back. */
static bool would_be_repaired(const struct repair *repair, const struct digest *digest)
{
    return repair->args->is_dry_run && state_of(repair, digest) == REPAIR_SENT;
}

static bool stays_incomplete(const struct repair *repair, const json_t *image)
{
    const json_t *missing = json_object_get(image, "missing");

    for (size_t i = 0; i < json_array_size(missing); i++) {
        const char *text = json_string_value(json_array_get(missing, i));
        struct digest digest;

        if (text == NULL || digest_parse(bytes_of_string(text), &digest) != OK ||
            !would_be_repaired(repair, &digest)) {
            return true;
        }
    }
    return false;
}

static void find_images(struct repair *repair)
{
    const struct cli_call call = {.method = "GET", .path = "/api/v1/lost"};
    json_t *answer = NULL, *images;

    repair->has_all_images = cli_fetch(repair->args->client, &call, &answer) == CLI_OK &&
                             json_is_true(json_object_get(answer, "is_complete"));
    images = json_object_get(answer, "images");
    for (size_t i = 0; i < json_array_size(images); i++) {
        if (stays_incomplete(repair, json_array_get(images, i))) {
            json_array_append(repair->images, json_array_get(images, i));
        }
    }
    json_decref(answer);
}

static int find_left(struct repair *repair)
{
    struct contents now = {};
    int code = list_lost(repair->args->client, &now);

    for (size_t i = 0; i < now.n && code == CLI_OK; i++) {
        const struct content_item *item = &now.items[i];
        enum repair_state state = state_of(repair, &item->digest);

        if (!would_be_repaired(repair, &item->digest)) {
            repair->n_left[state]++;
            json_array_append_new(repair->left,
                                  json_pack("{s:o, s:I, s:s}", "digest",
                                            json_of_digest(&item->digest), "size",
                                            (json_int_t)item->size, "reason", causes[state].name));
        }
    }
    contents_release(&now);
    if (json_array_size(repair->left) > 0) {
        find_images(repair);
    }
    return code;
}

/* --- the report ------------------------------------------------------------------------------- */

static void print_data(const struct repair *repair)
{
    static const char *const checks[] = {[BUCKET_CHECK_NO_BUCKET] = "none",
                                         [BUCKET_CHECK_DONE] = "verified",
                                         [BUCKET_CHECK_DENIED] = "unknown",
                                         [BUCKET_CHECK_FAILED] = "unknown"};
    json_t *body = json_pack(
        "{s:s, s:b, s:I, s:I, s:I, s:O, s:O, s:b, s:b}", "bucket", checks[repair->bucket],
        "disks_checked", repair->are_disks_checked, "lost_blobs", (json_int_t)repair->lost.n,
        "repaired_blobs", (json_int_t)repair->n_sent, "repaired_bytes",
        (json_int_t)repair->bytes_sent, "still_lost", repair->left, "images", repair->images,
        "images_are_complete", repair->has_all_images, "dry_run", repair->args->is_dry_run);

    cli_print_data(body);
    json_decref(body);
}

static void print_sent_digests(const struct repair *repair)
{
    char text[DIGEST_TEXT_MAX];

    for (size_t i = 0; i < repair->lost.n; i++) {
        if (repair->states[i] == REPAIR_SENT) {
            digest_format(&repair->lost.items[i].digest, text);
            cli_line("%s", text);
        }
    }
}

static void print_text(const struct repair *repair)
{
    size_t n_left = json_array_size(repair->left);

    if (repair->lost.n > 0) {
        cli_line("%s %zu of %zu lost blobs and manifests (%s).",
                 repair->args->is_dry_run ? "This would repair" : "Repaired", repair->n_sent,
                 repair->lost.n, CLI_SIZE(repair->bytes_sent));
    } else if (n_left == 0) {
        cli_line("No lost content was found. This command does not read the files on the nodes' "
                 "disks: `caisson scrub run` finds damaged ones.");
    }
    if (n_left == 0 && repair->bucket == BUCKET_CHECK_DONE && !given.content) {
        cli_line("The bucket's objects were listed, but not read: --content also finds damaged and "
                 "unreadable objects.");
    }
    for (size_t i = 0; i < n_left && i < TOLD_MAX; i++) {
        const json_t *blob = json_array_get(repair->left, i);

        cli_line("still lost: %s (%s)", cli_text(blob, "digest"), cli_text(blob, "reason"));
    }
    if (n_left > TOLD_MAX) {
        cli_line("and %zu more, which -o json lists", n_left - TOLD_MAX);
    }
    if (json_array_size(repair->images) > 0) {
        cli_line("These images cannot be pulled:");
        cli_lost_print(repair->images);
    }
    if (!repair->has_all_images) {
        cli_line("Not all affected images could be listed.");
    }
    if (repair->args->is_dry_run) {
        cli_line("This was a dry run: nothing was sent.");
    }
}

static int report(const struct repair *repair)
{
    int code = CLI_OK;

    if (cli_wants_data()) {
        print_data(repair);
    } else if (cli_is_quiet()) {
        print_sent_digests(repair);
    } else {
        print_text(repair);
    }
    for (size_t i = 0; i < REPAIR_STATES; i++) {
        if (repair->n_left[i] > 0) {
            code = cli_fail(CLI_FAILED, "%zu blob%s %s: %s", repair->n_left[i],
                            repair->n_left[i] == 1 ? " is" : "s are", causes[i].text,
                            causes[i].remedy);
        }
    }
    if (!repair->are_disks_checked) {
        code = cli_fail(CLI_FAILED, "it is unknown whether all nodes still have their files. Start "
                                    "or remove the nodes listed above, and run this command again");
    }
    return repair->bucket == BUCKET_CHECK_NO_BUCKET || repair->bucket == BUCKET_CHECK_DONE
               ? code
               : backup_fail_unchecked();
}

/* --- the command ------------------------------------------------------------------------------ */

static int repair_from(struct repair *repair, struct backup_store *store, struct target *target)
{
    struct reason why = {""};
    enum error error;
    int code;

    /* If a check fails, what is known to be lost is still worth repairing. */
    repair->bucket = backup_check_bucket(repair->args->client, given.content);
    if (repair->bucket != BUCKET_CHECK_DENIED) { /* Otherwise the list is refused, too. */
        repair->are_disks_checked = backup_check_disks(repair->args->client);
    }
    code = list_lost(repair->args->client, &repair->lost);
    if (code != CLI_OK) {
        return code;
    }
    repair->states = memory_zero_array(repair->lost.n + 1, sizeof *repair->states);
    target_pretend(target, repair->args->is_dry_run);
    error = repair_send(&repair->lost, store, target, repair->states, &why);
    if (error != OK) {
        cli_note("the repair stopped early: %s", why.text);
    }
    for (size_t i = 0; i < repair->lost.n; i++) {
        if (repair->states[i] == REPAIR_SENT) {
            repair->n_sent++;
            repair->bytes_sent += repair->lost.items[i].size;
        }
    }
    code = find_left(repair);
    return code != CLI_OK ? code : report(repair);
}

static int run_repair(const struct cli_args *args)
{
    struct repair repair = {
        .args = args, .left = json_array(), .images = json_array(), .has_all_images = true};
    struct restore_points points = {.n = 0};
    struct backup_store *store = NULL;
    struct target *target = NULL;
    struct reason why = {""};
    enum error error = backup_store_open(args->items[0], &store, &why);
    int code;

    (void)signal(SIGPIPE, SIG_IGN);
    /* Content is found by its digest, so it does not matter whose backups they are. */
    error = error != OK ? error : restore_points_list_some(store, &points, &why);
    restore_points_release(&points);
    error = error != OK ? error : target_open(args->client, &target, &why);
    code = error == OK ? repair_from(&repair, store, target) : cli_fail_with(error, &why);
    target_close(target);
    backup_store_close(store);
    contents_release(&repair.lost);
    free(repair.states);
    json_decref(repair.left);
    json_decref(repair.images);
    return code;
}

static const struct cli_option options[] = {CLI_OPTION("--content", given.content), {}};

const struct cli_command cli_backup_repair_commands[] = {
    {"backup repair", "restore lost content to a running cluster", usage,
     CLI_ACTION(run_repair, {1, 1, "specify the backup location"}, options, .changes = true)},
    {},
};
