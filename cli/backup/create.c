/* `caisson backup create`: the state of a running cluster at one moment, and all content that it
 * refers to. */

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/digest_set.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/json.h"
#include "base/memory.h"
#include "base/text/user_value.h"
#include "cli/backup/backup.h"
#include "cli/backup/backup_store.h"
#include "cli/backup/blob_list.h"
#include "cli/backup/contents.h"
#include "cli/backup/notes.h"
#include "cli/backup/preview.h"
#include "cli/backup/prune.h"
#include "cli/backup/restore_point.h"
#include "cli/backup/server.h"
#include "cli/backup/state_inventory.h"
#include "cli/cli.h"
#include "cli/client.h"
#include "cli/output.h"
#include "cli/parallel.h"
#include "cli/progress.h"
#include "cli/quantity.h"
#include "cli/recovery/lost.h"
#include "cli/report.h"
#include "cli/transfer/source.h"

#include <errno.h>
#include <signal.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/stat.h>
#include <unistd.h>
#include <uv.h>

constexpr size_t PIECE_SIZE = 1 << 20;
constexpr unsigned TOLD_MAX = 10; /* Missing digests that are printed on stderr. */
constexpr unsigned RATE_MIN = 1000000;
/* For content of nodes that do not answer: waits of 0.5 s, 1 s, and so on, 15 s in all. */
constexpr unsigned RETRIES = 5;
constexpr unsigned FIRST_WAIT_MS = 500;
constexpr unsigned OWN_FILES =
    4; /* The state, the inventory, the list of blobs and the description. */

static struct {
    const char *to, *keep, *rate_text;
    bool is_without_bucket;
} given;

static const char *const create_usage =
    "Usage: caisson backup create PLACE [OPTIONS]\n"
    "\n"
    "  --keep N          afterwards, delete all but the newest N backups of this kind\n"
    "                    (with or without the bucket), and any content that only the\n"
    "                    deleted backups used; counts only backups of this cluster,\n"
    "                    and of clusters that it has replaced\n"
    "  --rate RATE       bandwidth limit in bytes per second, such as 50MB\n"
    "  --without-bucket  skip content that is in the cluster's bucket; such a backup\n"
    "                    depends on the bucket, and expires after the bucket's\n"
    "                    --keep-deleted period\n"
    "\n"
    "Creates a point-in-time backup of a running cluster, including users,\n"
    "permissions, settings, promotions, history and all images. The backup is\n"
    "incremental: it copies only content that is not yet in PLACE. If it is\n"
    "interrupted, run the command again to resume. Only administrators can create\n"
    "backups.\n"
    "\n" BACKUP_PLACE_USAGE
    "PLACE must be empty or contain earlier backups. Protect it like a password,\n"
    "because it contains the password hashes and the key that signs receipts.\n"
    "\n"
    "Exit codes: 0 on success; 1 if some content is lost, or is only on unreachable\n"
    "nodes or in an unreachable bucket. The backup then contains everything else.\n"
    "\n"
    "Examples:\n"
    "  caisson backup create /mnt/backup\n"
    "  caisson backup create rclone:s3:bucket/caisson --keep 14\n";

struct creation {
    struct cli_client client;
    uint64_t n_kept; /* 0: all. */
    uint64_t rate;   /* Bytes a second; 0: no limit. */
    uint64_t begun_ms;
    char name[RESTORE_POINT_NAME_MAX];
    json_t *follows; /* For its description. */
    struct restore_points earlier;
    struct own_file {
        char path[BACKUP_STORE_PATH_MAX];
        uint64_t size;
    } files[OWN_FILES]; /* Those in moments/ that were written so far. */
    size_t n_files, n_arrived;
    struct server *server;
    struct backup_store *store;
    struct note note;
    struct backup_store_draft state;
    bool has_state;      /* The draft of the state waits until its content is copied. */
    enum backup_end end; /* Does not depend on whether older backups can be removed. */
    struct state_inventory inventory;
    size_t *needed; /* The numbers of the items that the backup store lacks. */
    size_t n_needed;
    uint64_t needed_bytes;
    struct progress progress;
    uv_mutex_t lock; /* Guards all members below. */
    size_t *late;    /* Numbers of items whose nodes did not answer. */
    size_t n_late;
    json_t *missing;
    size_t n_cached; /* Missing items that were only cached. */
    size_t n_away;   /* Other missing items, whose nodes do not answer. */
};

/* --- the state -------------------------------------------------------------------------------- */

/* Until then, the bucket keeps all objects that the state names. */
static uint64_t good_until_ms(const struct creation *creation)
{
    return creation->inventory.head.time_ms + creation->inventory.head.keep_deleted_ms;
}

/* Add the digests that a backup's description lists as missing. */
static void add_missing(struct digest_set *set, const json_t *missing)
{
    struct digest digest;

    for (size_t i = 0; i < json_array_size(missing); i++) {
        if (digest_parse(json_bytes(json_array_get(missing, i)), &digest) == OK) {
            digest_set_add(set, &digest);
        }
    }
}

static enum error take_list(void *data, int fd, struct reason *why)
{
    return blob_list_read(fd, data, why);
}

/* Tell the user if the previous backup had content that must now be copied again. Whatever took it
 * away will also break this backup. The new backup does not depend on the previous one's list, so
 * a failure to read it is ignored. */
static void warn_of_loss(const struct creation *creation)
{
    const struct restore_point *previous = &creation->earlier.items[0];
    struct digest_set listed = {}, missing = {};
    struct backup_store_batch batch;
    struct reason ignored;
    size_t n = 0;

    if (restore_points_read_begin(creation->store, &creation->earlier, 0, 1, RESTORE_POINT_BLOBS,
                                  &batch, &ignored) != OK) {
        return;
    }
    if (restore_point_with_file_in(&batch, previous->name, RESTORE_POINT_BLOBS, take_list, &listed,
                                   &ignored) == OK) {
        add_missing(&missing, json_object_get(previous->about, "missing"));
        for (size_t i = 0; i < creation->n_needed; i++) {
            const struct digest *digest =
                &creation->inventory.contents.items[creation->needed[i]].digest;

            n += digest_set_has(&listed, digest) && !digest_set_has(&missing, digest);
        }
    }
    if (n > 0) {
        cli_note(
            "backup %s has lost %zu blob%s to deletion, archiving or damage, which this backup "
            "copies again. If the location is a bucket, " LIFECYCLE_ADVICE,
            previous->name, n, cli_plural((int64_t)n));
    }
    backup_store_read_end(&batch);
    digest_set_release(&listed);
    digest_set_release(&missing);
}

/* Find the items that the backup store does not have. */
static enum error find_needed(struct creation *creation, struct reason *why)
{
    const struct contents *contents = &creation->inventory.contents;
    enum error error;

    creation->needed = memory_zero_array(contents->n + 1, sizeof *creation->needed);
    error = contents_lacking(contents, creation->store, creation->needed, &creation->n_needed,
                             &creation->needed_bytes, why);
    if (error == OK && creation->n_needed > 0 && creation->earlier.n > 0) {
        warn_of_loss(creation);
    }
    return error;
}

static enum error take_state(struct creation *creation, struct reason *why)
{
    enum error error = backup_store_draft(creation->store, &creation->state, why);

    if (error != OK) {
        return error;
    }
    creation->has_state = true;
    error = state_inventory_fetch(creation->server, creation->state.fd,
                                  given.is_without_bucket ? CONTENTS_WITHOUT_BUCKET : CONTENTS_ALL,
                                  &creation->inventory, why);
    if (error == OK && given.is_without_bucket && !creation->inventory.head.has_bucket) {
        error = fail(why, ERROR_NOT_FOUND, "the cluster has no bucket: omit --without-bucket");
    }
    return error;
}

/* The backups that are complete before the state is taken are older, whatever their names say. */
static enum error begin(struct creation *creation, struct reason *why)
{
    enum error error = restore_points_list(creation->store, &creation->earlier, why);

    error = error != OK ? error : take_state(creation, why);
    if (error == OK) {
        creation->follows = restore_points_name_new(
            &creation->earlier, creation->inventory.head.time_ms, creation->name);
    }
    return error;
}

/* Make the draft one of the backup's files in moments/. The draft is closed in any case. */
static enum error keep_file(struct creation *creation, struct backup_store_draft *draft,
                            const char *ending, struct reason *why)
{
    struct own_file *file;
    struct stat status;

    PRE(creation->n_files < OWN_FILES);
    if (fstat(draft->fd, &status) != 0) {
        enum error error = fail_errno(why, errno, "%s", draft->path);

        backup_store_drop(draft);
        return error;
    }
    file = &creation->files[creation->n_files++];
    file->size = (uint64_t)status.st_size;
    restore_point_path(creation->name, ending, file->path);
    return backup_store_keep(creation->store, draft, file->path, why);
}

static enum error write_file(struct creation *creation, const char *ending, struct bytes text,
                             struct reason *why)
{
    struct backup_store_draft draft;
    enum error error = backup_store_draft(creation->store, &draft, why);

    if (error != OK) {
        return error;
    }
    error = durable_write_at(draft.fd, text, 0, why);
    if (error != OK) {
        backup_store_drop(&draft);
        return error;
    }
    return keep_file(creation, &draft, ending, why);
}

/* Called after the content is copied, so that failed attempts, as on a full disk, leave no states
 * in the backup store. */
static enum error keep_state(struct creation *creation, struct reason *why)
{
    creation->has_state = false;
    return keep_file(creation, &creation->state, RESTORE_POINT_STATE, why);
}

/* Write the digests of the state, for the removal of old backups. */
static enum error write_blobs(struct creation *creation, struct reason *why)
{
    struct backup_store_draft draft;
    enum error error = backup_store_draft(creation->store, &draft, why);

    if (error != OK) {
        return error;
    }
    error = blob_list_write(&creation->inventory.contents, draft.fd, why);
    if (error != OK) {
        backup_store_drop(&draft);
        return error;
    }
    return keep_file(creation, &draft, RESTORE_POINT_BLOBS, why);
}

/* --- content ---------------------------------------------------------------------------------- */

/* Wait until the rate allows this many copied bytes. */
static void keep_rate(const struct creation *creation, uint64_t copied)
{
    uint64_t now_ms = clock_monotonic_ms(), until_ms;

    if (creation->rate > 0) {
        until_ms = creation->begun_ms + copied / creation->rate * 1000 +
                   copied % creation->rate * 1000 / creation->rate;
        if (until_ms > now_ms) {
            uv_sleep((unsigned)(until_ms - now_ms));
        }
    }
}

/* Copy the whole stream into the draft, and check its digest. *taken: the received bytes, also
 * after an error. */
static enum error take_stream(struct creation *creation, const struct content_item *item,
                              struct source_stream *stream, int fd, uint64_t *taken,
                              struct reason *why)
{
    uint8_t *piece = memory_alloc(PIECE_SIZE);
    struct hasher hasher;
    struct digest found;
    struct reason ignored;
    enum error error = OK;
    size_t n = 1;

    *taken = 0;
    hasher_init(&hasher, item->digest.algorithm);
    while (error == OK && n > 0) {
        n = 0;
        error = stream->read(stream, piece, PIECE_SIZE, &n, why);
        if (error == OK && n > 0) {
            hasher_update(&hasher, bytes_of(piece, n));
            error = durable_write_at(fd, bytes_of(piece, n), *taken, why);
            *taken += n;
            keep_rate(creation, progress_add(&creation->progress, n));
            /* A large blob may take longer than collection pauses. */
            (void)server_go_on(creation->server, &ignored);
        }
    }
    hasher_peek(&hasher, &found);
    free(piece);
    return error == OK && (*taken != item->size || !digest_equal(&found, &item->digest))
               ? fail(why, ERROR_DIGEST, "the received content does not match its digest")
               : error;
}

static enum error copy_content(struct creation *creation, const struct content_item *item,
                               struct reason *why)
{
    struct source_stream *stream = NULL;
    struct backup_store_draft draft;
    char path[BACKUP_STORE_PATH_MAX];
    uint64_t taken = 0;
    enum error error = server_read(creation->server, &item->digest, item->size, &stream, why);

    if (error != OK) {
        return error;
    }
    error = backup_store_draft(creation->store, &draft, why);
    if (error == OK) {
        error = take_stream(creation, item, stream, draft.fd, &taken, why);
        if (error != OK) {
            backup_store_drop(&draft);
        } else {
            content_path(&item->digest, path);
            error = backup_store_keep(creation->store, &draft, path, why);
        }
    }
    if (error != OK) {
        progress_take_back(&creation->progress, taken);
    }
    stream->close(stream);
    return error;
}

/* True if no node has a good copy. */
static bool is_lost(enum error error)
{
    return error == ERROR_NOT_FOUND || error == ERROR_DIGEST || error == ERROR_CORRUPT;
}

/* True if nodes that do not answer may have a copy, although the cluster itself answers. */
static bool is_unreachable(struct creation *creation, enum error error)
{
    return error == ERROR_UNAVAILABLE && server_answers(creation->server);
}

/* Retry this item after all others, so that a dead node delays the backup once, not once for each
 * item that only it has. */
static void put_off(struct creation *creation, size_t number)
{
    uv_mutex_lock(&creation->lock);
    creation->late[creation->n_late++] = number;
    uv_mutex_unlock(&creation->lock);
}

/* An incomplete backup is better than none. */
static void note_missing(struct creation *creation, const struct content_item *item, bool is_away)
{
    char text[DIGEST_TEXT_MAX];

    digest_format(&item->digest, text);
    uv_mutex_lock(&creation->lock);
    json_array_append_new(creation->missing, json_string(text));
    creation->n_away += is_away;
    creation->n_cached += !is_away && item->is_replaceable;
    uv_mutex_unlock(&creation->lock);
}

static enum error copy_one(void *data, size_t i, struct reason *why)
{
    struct creation *creation = data;
    const struct content_item *item = &creation->inventory.contents.items[creation->needed[i]];
    char text[DIGEST_TEXT_MAX];
    enum error error = server_go_on(creation->server, why);

    if (error != OK) {
        return error;
    }
    error = copy_content(creation, item, why);
    if (is_lost(error)) {
        note_missing(creation, item, false);
        error = OK;
    } else if (is_unreachable(creation, error)) {
        put_off(creation, creation->needed[i]);
        error = OK;
    } else if (error != OK) {
        digest_format(&item->digest, text);
        reason_prefix(why, "%s", text);
    }
    return error;
}

static enum error copy_all(struct creation *creation, struct reason *why)
{
    size_t n = creation->n_needed;
    enum error error = OK;

    creation->late = memory_zero_array(n + 1, sizeof *creation->late);
    for (unsigned i = 0; i <= RETRIES && n > 0 && error == OK; i++) {
        size_t *done = creation->needed;

        if (i > 0) {
            uv_sleep(FAILPOINT_FAILS("backup.no_waits") ? 0 : FIRST_WAIT_MS << (i - 1));
        }
        creation->n_late = 0;
        error = parallel_run(n, copy_one, creation, why);
        n = creation->n_late;
        creation->needed = creation->late;
        creation->late = done;
    }
    for (size_t i = 0; i < n && error == OK; i++) {
        note_missing(creation, &creation->inventory.contents.items[creation->needed[i]], true);
    }
    return error;
}

/* --- the end ---------------------------------------------------------------------------------- */

static void count_arrived(void *data, const char *path, uint64_t size)
{
    struct creation *creation = data;

    for (size_t i = 0; i < creation->n_files; i++) {
        creation->n_arrived += creation->files[i].size == size &&
                               strcmp(creation->files[i].path, path) == 0;
    }
}

/* Check that the backup store lists every file of the backup as readable, and with its size. A
 * bucket may have cut an upload short, or have expired or archived a file since the backup began.
 */
static enum error check_arrival(struct creation *creation, struct reason *why)
{
    const struct contents *contents = &creation->inventory.contents;
    struct digest_set missing = {};
    size_t n_lacking = 0, n_bad;
    uint64_t bytes;
    size_t *lacking = memory_zero_array(contents->n + 1, sizeof *lacking);
    enum error error =
        contents_lacking(contents, creation->store, lacking, &n_lacking, &bytes, why);

    error = error != OK ? error
                        : backup_store_list_readable(creation->store, "moments", count_arrived,
                                                     creation, why);
    add_missing(&missing, creation->missing);
    n_bad = creation->n_arrived < creation->n_files ? creation->n_files - creation->n_arrived : 0;
    for (size_t i = 0; i < n_lacking; i++) {
        n_bad += !digest_set_has(&missing, &contents->items[lacking[i]].digest);
    }
    digest_set_release(&missing);
    free(lacking);
    return error != OK || n_bad == 0
               ? error
               : fail(why, ERROR_IO,
                      "no backup was made, because %.200s lists %zu of its files as missing, "
                      "incomplete or archived. Run the command again. If the location is a bucket, "
                      "first " LIFECYCLE_ADVICE ", and do not use a storage class such as GLACIER",
                      given.to, n_bad);
}

/* Add to a description what the backup leaves to the bucket. */
static void describe_bucket(const struct creation *creation, json_t *about)
{
    char until[CLOCK_TEXT_MAX];

    if (given.is_without_bucket) {
        clock_format(good_until_ms(creation), until);
        json_object_set_new(about, ABOUT_WITHOUT_BUCKET,
                            json_pack("{s:I, s:I, s:s}", "blobs",
                                      (json_int_t)creation->inventory.contents.n_in_bucket, "bytes",
                                      (json_int_t)creation->inventory.contents.bytes_in_bucket,
                                      "good_until", until));
    }
}

static enum error write_about(struct creation *creation, struct reason *why)
{
    const struct inventory_head *head = &creation->inventory.head;
    json_t *about = json_pack("{s:i, s:o, s:s, s:i, s:I, s:I, s:O, s:O*}", "version", 1, "taken",
                              json_of_time(head->time_ms), "program", CAISSON_VERSION, "level",
                              (int)head->level, "blobs", (json_int_t)creation->inventory.contents.n,
                              "bytes", (json_int_t)creation->inventory.contents.bytes, "missing",
                              creation->missing, ABOUT_FOLLOWS, creation->follows);
    struct buffer text;
    enum error error;

    lineage_write(&head->lineage, about);
    describe_bucket(creation, about);
    buffer_init(&text, (size_t)16 << 20);
    json_write(&text, about);
    json_decref(about);
    error = buffer_status(&text) != OK
                ? fail(why, ERROR_TOO_LARGE, "too much content is missing for one backup")
                : write_file(creation, RESTORE_POINT_ABOUT, buffer_view(&text), why);
    buffer_release(&text);
    return error;
}

static enum error remove_old(struct creation *creation, struct reason *why)
{
    struct prune_order order = {
        .keep = {&creation->inventory.head.lineage, creation->n_kept, given.is_without_bucket},
        .made = creation->name};
    enum error error;

    note_take_back(creation->store, &creation->note);
    error = prune(creation->store, &order, why);
    if (error == ERROR_BUSY) { /* The next run will remove them. */
        cli_note("older backups were not removed: %s", why->text);
        return OK;
    }
    if (error != OK) {
        reason_prefix(why, "backup %s is complete, but older ones were not removed",
                      creation->name);
    }
    return error;
}

static enum error make(struct creation *creation, struct reason *why)
{
    enum error error = backup_store_begin(given.to, &creation->store, why);

    if (error == OK) {
        error = note_leave(creation->store, NOTE_COPYING, &creation->note, why);
    }
    if (error == OK) {
        error = server_open(&creation->client, &creation->server, why);
    }
    error = error != OK ? error : begin(creation, why);
    error = error != OK ? error : find_needed(creation, why);
    if (error == OK) {
        creation->begun_ms = clock_monotonic_ms();
        progress_begin(&creation->progress, "Copying", creation->needed_bytes);
        error = copy_all(creation, why);
        progress_end(&creation->progress);
    }
    error = error != OK ? error : keep_state(creation, why);
    error = error != OK ? error
                        : write_file(creation, RESTORE_POINT_INVENTORY,
                                     buffer_view(&creation->inventory.text), why);
    error = error != OK ? error : write_blobs(creation, why);
    /* A backup is valid once its .json exists, so write that last. */
    error = error != OK ? error : backup_store_settle(creation->store, why);
    error = error != OK ? error : check_arrival(creation, why);
    error = error != OK ? error : write_about(creation, why);
    error = error != OK ? error : backup_store_settle(creation->store, why);
    if (error != OK || creation->n_away > 0) {
        return error;
    }
    creation->end = given.is_without_bucket ? BACKUP_PARTIAL : BACKUP_COMPLETE;
    return creation->n_kept > 0 ? remove_old(creation, why) : OK;
}

static int report(const struct creation *creation)
{
    const struct contents *contents = &creation->inventory.contents;
    size_t n_missing = json_array_size(creation->missing) - creation->n_cached - creation->n_away;
    bool has_bucket = creation->inventory.head.has_bucket;

    if (cli_wants_data()) {
        json_t *body = json_pack(
            "{s:s, s:s, s:I, s:I, s:I, s:I, s:O, s:I}", "backup", creation->name, "place", given.to,
            "blobs", (json_int_t)contents->n, "bytes", (json_int_t)contents->bytes, "copied_blobs",
            (json_int_t)(creation->n_needed - json_array_size(creation->missing)), "copied_bytes",
            (json_int_t)creation->progress.done, "missing", creation->missing, "unreachable",
            (json_int_t)creation->n_away);

        describe_bucket(creation, body);
        cli_print_data(body);
        json_decref(body);
    } else if (cli_is_quiet()) {
        cli_line("%s", creation->name);
    } else {
        cli_line("Backup %s: %zu blob%s and manifests, %s, of which %s were copied", creation->name,
                 contents->n, cli_plural((int64_t)contents->n), CLI_SIZE(contents->bytes),
                 CLI_SIZE(creation->progress.done));
        if (given.is_without_bucket) {
            cli_line("It depends on the bucket for %s, and is valid until %s",
                     CLI_SIZE(contents->bytes_in_bucket), CLI_TIME(good_until_ms(creation)));
        }
        if (creation->n_cached > 0) {
            cli_line("%zu were skipped because they no longer exist and are not needed: evicted "
                     "cache content, or lost parts of scan results",
                     creation->n_cached);
        }
    }
    if (n_missing + creation->n_away == 0) {
        return CLI_OK;
    }
    for (size_t i = 0; i < json_array_size(creation->missing) && i < TOLD_MAX; i++) {
        fprintf(stderr, "missing: %s\n", json_string_value(json_array_get(creation->missing, i)));
    }
    if (creation->n_away > 0) {
        (void)cli_fail(CLI_FAILED,
                       "%zu of them are only on nodes%s that cannot be reached: run this command "
                       "again when `caisson status` shows %s. No older backup was removed",
                       creation->n_away, has_bucket ? " or in a bucket" : "",
                       has_bucket ? "them as up" : "these nodes");
    }
    return n_missing == 0
               ? CLI_FAILED
               : cli_fail(CLI_FAILED,
                          "no node has an intact copy of %zu of them; `caisson gc why DIGEST` "
                          "shows which images or receipts need them. Push these images again (for "
                          "scan findings: `caisson scan run IMAGE`), or run `caisson backup "
                          "repair` with a location that has older backups. " LOST_PUSH_NOTE,
                          n_missing);
}

static int read_options(struct creation *creation)
{
    struct reason why = {""};

    if (given.keep != NULL &&
        (bytes_to_uint(bytes_of_string(given.keep), &creation->n_kept) != OK ||
         creation->n_kept == 0)) {
        return cli_fail(CLI_USAGE, "--keep must be a number of at least 1");
    }
    if (given.rate_text != NULL &&
        user_size_parse(bytes_of_string(given.rate_text), INT64_MAX, &creation->rate, &why) != OK) {
        return cli_fail(CLI_USAGE, "--rate, in bytes per second: %s", why.text);
    }
    if (given.rate_text != NULL && creation->rate < RATE_MIN) {
        return cli_fail(CLI_USAGE,
                        "--rate must be at least 1MB, in bytes per second, such as 50MB");
    }
    return CLI_OK;
}

static const struct cli_option options[] = {
    CLI_OPTION("--keep", given.keep),
    CLI_OPTION("--rate", given.rate_text),
    CLI_OPTION("--without-bucket", given.is_without_bucket),
    {},
};

static int run_create(const struct cli_args *args)
{
    struct creation creation = {.client = *args->client};
    struct reason why = {""};
    enum error error;
    int code;

    given.to = args->items[0];
    code = read_options(&creation);
    if (code != CLI_OK) {
        return code;
    }
    (void)signal(SIGPIPE, SIG_IGN);
    if (args->is_dry_run) {
        return backup_preview(args->client, given.to, creation.n_kept, given.is_without_bucket);
    }
    CHECK(uv_mutex_init(&creation.lock) == 0);
    creation.missing = json_array();
    error = make(&creation, &why);
    code = error == OK ? report(&creation) : cli_fail_with(error, &why);
    server_close(creation.server, creation.end);
    if (creation.has_state) {
        backup_store_drop(&creation.state);
    }
    note_take_back(creation.store, &creation.note);
    backup_store_close(creation.store);
    state_inventory_release(&creation.inventory);
    restore_points_release(&creation.earlier);
    json_decref(creation.follows);
    json_decref(creation.missing);
    free(creation.needed);
    free(creation.late);
    uv_mutex_destroy(&creation.lock);
    return code;
}

const struct cli_command cli_backup_commands[] = {
    {"backup create", "create an incremental backup of a running cluster", create_usage,
     CLI_ACTION(run_create, {1, 1, "specify one backup location"}, options, .changes = true)},
    {},
};
