/* The life of a catalog, and the loop that applies log entries to it.
 *
 *   marker there and right -> the catalog as it was -.
 *   no marker, or damage   -> empty, at index 0 ------+-> apply, restore -> close: sync, marker
 *
 * Everything in the catalog follows from the log and its snapshots, which are durable; so LMDB runs
 * with MDB_NOSYNC. Its file is consistent after a clean stop, and also after a mere crash of the
 * process. But after a power cut its newest root may point at pages that never reached the disk,
 * and the next start cannot tell the two apart. So there is a marker file, which is written after
 * the last sync, and removed, with a sync of the directory, before the first write. Without the
 * marker the directory is emptied, the catalog starts at index 0, and the log restores the newest
 * snapshot and replays. The marker also has the state hash, the applied index and a checksum of the
 * whole file, so that a damaged file is not used. That checksum cannot show damage from before the
 * stop, so the marker is only written after the records have been verified.
 *
 * A failed write or commit stops the node (fail_stop), because the other members have applied the
 * entry. */

#include "store/catalog/machine/catalog.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/crash.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/failpoint.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/pack.h"
#include "base/turn_cause.h"
#include "store/catalog/access/auth_context.h"
#include "store/catalog/access/key_holders.h"
#include "store/catalog/audit/changes/changes.h"
#include "store/catalog/cached/evictions.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/catalog_state.h"
#include "store/catalog/changes.h"
#include "store/catalog/command.h"
#include "store/catalog/config/bundle.h"
#include "store/catalog/config/lead_commands.h"
#include "store/catalog/config/overlaps.h"
#include "store/catalog/config/owners_check.h"
#include "store/catalog/content/awaited.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/difference/difference.h"
#include "store/catalog/level.h"
#include "store/catalog/origins.h"
#include "store/catalog/record_size.h"
#include "store/catalog/replay.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/scans/scans.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"
#include "store/catalog/table_walk.h"
#include "store/catalog/undo.h"

#include <dirent.h>
#include <errno.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr int MARKER_LIMIT = 256;
constexpr unsigned RESULT_MAX = 256 * 1024;
constexpr unsigned RESULT_FRAME = 1024; /* Error, text and index of a result. */

/* --- opening and closing --------------------------------------------------------------------- */

struct marker {
    char name[64];
    char hash[65];
    uint64_t applied_index;
    unsigned long long number; /* In the file's name. */
    unsigned sum;              /* CRC-32C of that file. */
};

/* Read the marker and remove it durably; *is_clean: it existed and was well-formed. */
static enum error take_marker(struct catalog *catalog, struct marker *marker, bool *is_clean,
                              struct reason *why)
{
    struct buffer text;
    unsigned long long index = 0;
    enum error error;
    size_t size;
    char *path;

    *is_clean = false;
    error = durable_read(catalog->directory, CATALOG_MARKER, MARKER_LIMIT, &text, NULL);
    if (error == OK) {
        *is_clean = sscanf(buffer_string(&text), "caisson catalog 2 %63s %llu %64s %x",
                           marker->name, &index, marker->hash, &marker->sum) == 4 &&
                    sscanf(marker->name, TABLE_FILE_PREFIX "%llu.mdb", &marker->number) == 1;
        marker->applied_index = index;
    }
    buffer_release(&text);
    if (error == ERROR_NOT_FOUND) {
        return OK;
    }
    size = strlen(catalog->directory) + sizeof CATALOG_MARKER + 1;
    path = memory_alloc(size);
    snprintf(path, size, "%s/%s", catalog->directory, CATALOG_MARKER);
    FAILPOINT("catalog.before_unmark");
    if (unlink(path) != 0) {
        error = fail_errno(why, errno, "cannot remove %s", path);
    } else {
        FAILPOINT("catalog.after_unmark");
        error = durable_sync_directory(catalog->directory, why);
    }
    free(path);
    return error;
}

/* Remove all table files except keep (NULL: all). */
static enum error sweep(const char *directory, const char *keep, struct reason *why)
{
    DIR *dir = opendir(directory);
    const struct dirent *item;

    if (dir == NULL) {
        return fail_errno(why, errno, "cannot read the directory %s", directory);
    }
    while ((item = readdir(dir)) != NULL) {
        if (strncmp(item->d_name, TABLE_FILE_PREFIX, sizeof TABLE_FILE_PREFIX - 1) == 0 &&
            (keep == NULL || strncmp(item->d_name, keep, strlen(keep)) != 0)) {
            /* NOLINTNEXTLINE(clang-analyzer-unix.StdCLibraryFunctions): dir is open. */
            unlinkat(dirfd(dir), item->d_name, 0);
        }
    }
    closedir(dir);
    return OK;
}

/* Open the table file of a clean stop; false if it does not match the marker. */
static bool open_clean(struct catalog *catalog, const struct marker *marker)
{
    struct catalog_txn txn = {.catalog = catalog};
    struct table_file *file;
    struct local_record local;
    struct reason why;
    uint32_t sum;
    char hash[65];

    if (table_file_sum(catalog->directory, marker->name, &sum, &why) != OK) {
        LOG_WARN("%s; rebuilding the metadata database from the Raft log", why.text);
        return false;
    }
    if (sum != marker->sum) {
        LOG_WARN("the metadata database %s/%s was damaged after the last shutdown; rebuilding it "
                 "from the Raft log",
                 catalog->directory, marker->name);
        return false;
    }
    if (table_file_open(catalog->directory, marker->name, &file, &why) != OK) {
        LOG_WARN("%s; rebuilding it from the Raft log", why.text);
        return false;
    }
    table_file_begin(file, false, &txn);
    table_file_local(&txn, &local);
    table_file_abort(&txn);
    state_hash_format(local.hash, hash);
    if (local.applied_index != marker->applied_index || strcmp(hash, marker->hash) != 0) {
        LOG_WARN("the metadata database %s/%s was modified after the last shutdown; rebuilding it "
                 "from the Raft log",
                 catalog->directory, marker->name);
        table_file_close(file);
        return false;
    }
    catalog->current = file;
    catalog->n_files = marker->number + 1;
    return true;
}

static enum error open_current(struct catalog *catalog, struct reason *why)
{
    struct marker marker;
    bool is_clean;
    enum error error = take_marker(catalog, &marker, &is_clean, why);

    if (error != OK) {
        return error;
    }
    error = sweep(catalog->directory, is_clean ? marker.name : NULL, why);
    if (error != OK) {
        return error;
    }
    if (is_clean && open_clean(catalog, &marker)) {
        return OK;
    }
    error = sweep(catalog->directory, NULL, why);
    if (error == OK) {
        error = catalog_new_file(catalog, &catalog->current, why);
    }
    return error;
}

static void catalog_free(struct catalog *catalog)
{
    pthread_mutex_destroy(&catalog->lock);
    undo_release(&catalog->undo);
    changes_release(&catalog->changes);
    awaited_close(catalog->awaited);
    buffer_release(&catalog->scratch);
    quota_forget(catalog);
    free(catalog->directory);
    free(catalog);
}

enum error catalog_open(const char *directory, const struct command_row *const *rows, size_t n_rows,
                        struct catalog **out, struct reason *why)
{
    struct catalog *catalog;
    enum error error = durable_make_directory(directory, why);

    if (error != OK) {
        return error;
    }
    catalog = memory_zero(sizeof *catalog);
    catalog->directory = memory_string(directory);
    catalog->rows = rows;
    catalog->n_rows = n_rows;
    pthread_mutex_init(&catalog->lock, NULL);
    undo_init(&catalog->undo);
    changes_init(&catalog->changes);
    catalog->awaited = awaited_open();
    buffer_init(&catalog->scratch, (size_t)1 << 40);
    error = open_current(catalog, why);
    if (error != OK) {
        catalog_free(catalog);
        return error;
    }
    catalog_load_state(catalog);
    error = level_check(catalog, why);
    if (error != OK) {
        catalog_close(catalog);
        return error;
    }
    *out = catalog;
    return OK;
}

static enum error mark_clean(struct catalog *catalog, struct reason *why)
{
    struct catalog_txn txn;
    struct buffer text;
    char hash[65];
    uint32_t sum;
    enum error error;

    FAILPOINT("catalog.before_mark");
    catalog_read(catalog, &txn);
    catalog_txn_hash(&txn, hash);
    error = table_walk_all(&txn, why);
    catalog_read_end(&txn);
    if (error == OK) {
        error = table_file_sync(catalog->current, why);
    }
    if (error == OK) {
        error = table_file_sum(catalog->directory, catalog->current->name, &sum, why);
    }
    if (error != OK) {
        return error;
    }
    buffer_init(&text, MARKER_LIMIT);
    buffer_print(&text, "caisson catalog 2 %s %llu %s %08x\n", catalog->current->name,
                 (unsigned long long)catalog->applied_index, hash, sum);
    CHECK(buffer_status(&text) == OK);
    error = durable_write(catalog->directory, CATALOG_MARKER, 0600, buffer_view(&text), why);
    FAILPOINT("catalog.after_mark");
    buffer_release(&text);
    return error;
}

void catalog_close(struct catalog *catalog)
{
    struct reason why;

    if (mark_clean(catalog, &why) != OK) {
        LOG_WARN("%s; the metadata database will be rebuilt from the Raft log", why.text);
    }
    CHECK(catalog->current->references == 1 && catalog->applying.mdb == NULL);
    table_file_close(catalog->current);
    catalog_free(catalog);
}

/* --- applying -------------------------------------------------------------------------------- */

/* A command's envelope. */
struct envelope {
    enum command_kind kind;
    struct bytes id, actor, request, body, from, origin, auth;
};

static enum error envelope_read(struct bytes command, struct envelope *out)
{
    struct image_origin origin;
    struct unpacker in;
    uint64_t version, kind;
    size_t n;

    unpack_start(&in, command);
    n = unpack_array(&in); /* Their number depends on the version. */
    version = unpack_uint(&in);
    if (unpack_status(&in) == OK && version != COMMAND_VERSION) {
        fail_stop("the Raft log has command version %llu, but this program supports version %d: "
                  "install the version that the other nodes run",
                  (unsigned long long)version, COMMAND_VERSION);
    }
    kind = unpack_uint(&in);
    out->id = unpack_bin(&in, COMMAND_ID_SIZE);
    out->actor = unpack_string(&in, ACTOR_MAX);
    out->request = unpack_string(&in, LOG_ORIGIN_MAX);
    out->body = unpack_raw(&in);
    out->from = n > COMMAND_FIELDS ? unpack_string(&in, LOG_ADDRESS_MAX) : BYTES_LITERAL("");
    out->origin = n > COMMAND_FIELDS + 1 ? unpack_bin(&in, ORIGIN_SIZE_MAX) : BYTES_NONE;
    out->auth = n > COMMAND_FIELDS + 2 ? unpack_bin(&in, AUTH_CONTEXT_SIZE_MAX) : BYTES_NONE;
    if (unpack_end(&in) != OK || n < COMMAND_FIELDS || out->id.size != COMMAND_ID_SIZE ||
        kind > INT32_MAX || origin_read(out->origin, &origin) != OK) {
        return ERROR_INVALID;
    }
    out->kind = (enum command_kind)kind;
    return OK;
}

static const struct command_row *row_of(struct catalog_txn *txn, enum command_kind kind)
{
    const struct command_row *row = catalog_command_row(txn->catalog, kind);
    char versions[LEVEL_TEXT_MAX];

    if (row == NULL) {
        level_describe(txn, versions);
        fail_stop(
            "command kind %u in the log is unknown to this program (level %u); it must not be "
            "skipped. %s: install that version here",
            (unsigned)kind, catalog_own_level(txn->catalog), versions);
    }
    return row;
}

static void result_write(const struct outcome *outcome, uint64_t index, struct buffer *out)
{
    command_result_write(out, outcome->error, outcome->error == OK ? "" : outcome->why.text, index,
                         buffer_view(&outcome->body));
}

/* Store the result for a repeated id, and remove the oldest. The set of stored results depends only
 * on the order of the log. */
static void store_result(struct catalog_txn *txn, struct bytes id, struct bytes result)
{
    struct apply_state *state = &txn->catalog->state;
    struct table_key key;
    struct bytes old;

    table_key_init(&key);
    table_key_add_uint(&key, state->next_sequence);
    table_put(txn, TABLE_COMMANDS, id, result);
    table_put(txn, TABLE_COMMAND_ORDER, table_key_view(&key), id);
    if (state->next_sequence >= CATALOG_RESULTS_KEPT) {
        enum error error;

        table_key_init(&key);
        table_key_add_uint(&key, state->next_sequence - CATALOG_RESULTS_KEPT);
        error = table_get(txn, TABLE_COMMAND_ORDER, table_key_view(&key), &old);
        CHECK(error == OK);
        error = table_delete(txn, TABLE_COMMANDS, old);
        CHECK(error == OK);
        error = table_delete(txn, TABLE_COMMAND_ORDER, table_key_view(&key));
        CHECK(error == OK);
    }
    state->next_sequence++;
}

/* Fails the outcome unless the client's login, rights and names count at this place in the log.
 * The context then borrows from *auth. */
static bool auth_context_allows(struct command_context *context, struct bytes packed,
                                struct auth_context *auth, struct outcome *outcome)
{
    if (packed.size == 0) {
        return true;
    }
    /* Members below LEVEL_12 cannot decode owners, and all must refuse them alike. */
    outcome->error = auth_context_unpack(packed, auth) == OK &&
                             ((auth->owners.size == 0 && !auth->is_delegated) ||
                              catalog_level(context->txn) >= LEVEL_12)
                         ? auth_context_check(context->txn, auth, context->now_ms, &outcome->why)
                         : fail(&outcome->why, ERROR_INVALID,
                                "cannot decode the authentication context of the command");
    if (outcome->error == OK) {
        context->rights = auth->rights;
        context->owners = auth->owners;
        context->is_delegated = auth->is_delegated;
        context->key = auth_context_key(auth);
        outcome->error = name_resolutions_check(context->txn, auth->names, &outcome->why);
    }
    if (outcome->error == OK) {
        outcome->error = settings_check_seen(context->txn, auth->settings_seen, &outcome->why);
    }
    return outcome->error == OK;
}

/* Run the command's row and the checks that hold for all. Its undo records stay open. The
 * result borrows from *auth. */
static struct command_context try_row(struct catalog_txn *txn, const struct envelope *envelope,
                                      const struct catalog_entry *entry, struct auth_context *auth,
                                      struct outcome *outcome)
{
    const struct command_row *row = row_of(txn, envelope->kind);
    struct apply_state *state = &txn->catalog->state;
    struct command_context context = {.txn = txn,
                                      .index = entry->index,
                                      .actor = envelope->actor,
                                      .request = envelope->request,
                                      .from = envelope->from,
                                      .origin = envelope->origin};
    struct unpacker body;

    state->stamp_ms = stamp_next(txn, state->stamp_ms, entry->time_ms);
    context.stamp_ms = state->stamp_ms;
    context.now_ms = replays_below(txn, LEVEL_9) ? state->stamp_ms : entry->time_ms;
    unpack_start(&body, envelope->body);
    undo_begin(&txn->catalog->undo);
    quota_forget(txn->catalog);
    if (level_allows(txn, row, outcome) &&
        auth_context_allows(&context, envelope->auth, auth, outcome) &&
        demoted_key_check(&context, row->kind, outcome)) {
        lead_commands_apply(&context, row, &body, outcome);
    }
    if (outcome->error == OK) {
        read_only_check(&context, envelope->kind, outcome);
    }
    if (outcome->error == OK) {
        overlaps_check(&context, outcome);
    }
    if (outcome->error == OK) {
        owners_check(&context, outcome);
    }
    if (outcome->error == OK) {
        quota_check(&context, evict_for_quota, outcome);
    }
    if (outcome->error == OK) {
        record_size_check(txn, outcome);
    }
    if (outcome->error == OK && buffer_status(&outcome->body) != OK) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "the result of %s is too large", row->name);
    }
    if (buffer_status(&outcome->body) != OK) {
        buffer_clear(&outcome->body);
    }
    return context;
}

/* Run the command; an error undoes its changes. */
static void run_row(struct catalog_txn *txn, const struct envelope *envelope,
                    const struct catalog_entry *entry, struct outcome *outcome)
{
    struct auth_context auth;
    struct command_context context = try_row(txn, envelope, entry, &auth, outcome);

    if (outcome->error == OK) {
        audit_changes(&context, envelope->kind);
        settings_see_command(&context, envelope->kind, envelope->body);
    } else {
        undo_revert(&txn->catalog->undo, txn);
        undo_begin(&txn->catalog->undo);
        evict_after_refusal(&context, outcome);
    }
    scans_see_removals(txn);
    undo_keep(&txn->catalog->undo);
    LOG_DEBUG("entry %llu: %s by " BYTES_FMT ": %s", (unsigned long long)entry->index,
              row_of(txn, envelope->kind)->name, BYTES_ARG(envelope->actor),
              outcome->error == OK ? "done" : outcome->why.text);
}

static void apply_command(struct catalog_txn *txn, const struct catalog_entry *entry,
                          struct bytes command, struct buffer *result)
{
    struct outcome outcome = {.error = OK};
    struct envelope envelope;
    struct bytes stored;

    buffer_init(&outcome.body, RESULT_MAX - RESULT_FRAME);
    if (envelope_read(command, &envelope) != OK) {
        /* Without an id it cannot be stored: each repetition gets this error again. */
        (void)outcome_fail(&outcome, ERROR_INVALID, "malformed command");
        result_write(&outcome, entry->index, result);
    } else if (table_get(txn, TABLE_COMMANDS, envelope.id, &stored) == OK) {
        buffer_append(result, stored);
    } else {
        size_t before = result->size;
        struct log_origin request = log_origin_none;

        (void)log_origin_read(envelope.request, &request);
        log_origin_set(&request);
        (void)turn_set_cause(TURN_CAUSE(NULL, row_of(txn, envelope.kind)->name));
        crash_note_command(row_of(txn, envelope.kind)->name);
        run_row(txn, &envelope, entry, &outcome);
        log_origin_set(&log_origin_none);
        result_write(&outcome, entry->index, result);
        store_result(txn, envelope.id, bytes_of(result->data + before, result->size - before));
    }
    CHECK(buffer_status(result) == OK);
    buffer_release(&outcome.body);
}

static void store_state(struct catalog_txn *txn)
{
    const struct apply_state *state = &txn->catalog->state;
    struct buffer value;

    buffer_init(&value, 64);
    pack_array(&value, 4);
    pack_uint(&value, state->index);
    pack_uint(&value, state->term);
    pack_uint(&value, state->stamp_ms);
    pack_uint(&value, state->next_sequence);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, STATE_KEY, buffer_view(&value));
    buffer_release(&value);
}

void catalog_publish(struct catalog *catalog)
{
    struct turn_cause before;

    if (catalog->applying.mdb == NULL) {
        return;
    }
    before = turn_set_cause(TURN_CAUSE(NULL, "metadata commit"));
    store_state(&catalog->applying);
    table_file_commit(&catalog->applying, catalog->state.index);
    (void)catalog_has_room(catalog);
    __atomic_store_n(&catalog->applied_index, catalog->state.index, __ATOMIC_RELEASE);
    changes_publish(catalog);
    (void)turn_set_cause(before);
}

void catalog_apply(struct catalog *catalog, const struct catalog_entry *entry,
                   struct buffer *results)
{
    struct catalog_txn *txn = &catalog->applying;
    size_t i;

    PRE(entry->index > catalog->applied_index && entry->index > catalog->state.index);
    if (txn->mdb == NULL) {
        txn->catalog = catalog;
        table_file_begin(catalog->current, true, txn);
    }
    for (i = 0; i < entry->n; i++) {
        apply_command(txn, entry, entry->commands[i], &results[i]);
    }
    if (FAILPOINT_FAILS("apply.as_nobody_else")) { /* A flipped bit in memory. */
        table_put(txn, TABLE_META, BYTES_LITERAL("nobody else's"), BYTES_NONE);
    }
    catalog->state.index = entry->index;
    catalog->state.term = entry->term;
    if (!entry->is_followed || catalog->changes.n_pending >= CHANGES_KEPT / 2) {
        catalog_publish(catalog);
    }
}

/* The transaction is aborted; what a command leaves in memory is put back here. */
static json_t *try_and_abort(struct catalog *catalog, const struct envelope *envelope,
                             uint64_t time_ms, catalog_inspect inspect, struct outcome *outcome)
{
    const struct catalog_entry entry = {.index = catalog->applied_index + 1, .time_ms = time_ms};
    const struct apply_state state = catalog->state;
    struct catalog_txn txn = {.catalog = catalog};
    struct command_context context;
    struct auth_context auth;
    json_t *difference;

    table_file_begin(catalog->current, true, &txn);
    (void)turn_set_cause(TURN_CAUSE("dry run", row_of(&txn, envelope->kind)->name));
    context = try_row(&txn, envelope, &entry, &auth, outcome);
    difference = outcome->error == OK ? difference_of_command(&context, envelope->kind) : NULL;
    if (difference != NULL) {
        inspect(&txn, difference);
    }
    table_file_abort(&txn);
    undo_keep(&catalog->undo);
    quota_forget(catalog);
    changes_drop_pending(&catalog->changes);
    catalog->state = state;
    (void)turn_set_cause(TURN_OTHER);
    return difference;
}

json_t *catalog_try(struct catalog *catalog, struct bytes command, uint64_t time_ms,
                    catalog_inspect inspect, struct buffer *result)
{
    struct outcome outcome = {.error = OK};
    struct envelope envelope;
    json_t *difference = NULL;

    buffer_init(&outcome.body, RESULT_MAX - RESULT_FRAME);
    if (envelope_read(command, &envelope) != OK) {
        (void)outcome_fail(&outcome, ERROR_INVALID, "malformed command");
    } else if (catalog->applying.mdb != NULL) {
        (void)outcome_fail(&outcome, ERROR_UNAVAILABLE, "this node is catching up: try again");
    } else if (!catalog_has_room(catalog)) { /* LMDB may write pages before the commit. */
        (void)outcome_fail(&outcome, ERROR_FULL,
                           "this node's disk is full: send the request to another node");
    } else {
        difference = try_and_abort(catalog, &envelope, time_ms, inspect, &outcome);
    }
    result_write(&outcome, catalog->applied_index, result);
    buffer_release(&outcome.body);
    return difference;
}

void catalog_keep_ahead(struct catalog *catalog, uint64_t bytes)
{
    catalog->kept_ahead = bytes;
}

void catalog_watch_progress(struct catalog *catalog, void (*progress)(void *data), void *data)
{
    catalog->progress = progress;
    catalog->progress_data = data;
}

bool catalog_has_room(struct catalog *catalog)
{
    return catalog->kept_ahead == 0 || table_file_keep_ahead(catalog->current, catalog->kept_ahead);
}

uint64_t catalog_applied_index(struct catalog *catalog)
{
    return __atomic_load_n(&catalog->applied_index, __ATOMIC_ACQUIRE);
}
