#include "raft/surviving_state.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/durable.h"
#include "base/error.h"
#include "raft/consensus.h"
#include "raft/disk/commit_mark.h"
#include "raft/disk/log_create.h"
#include "raft/disk/log_load.h"
#include "raft/disk/snapshot_file.h"
#include "raft/disk/snapshot_list.h"
#include "raft/disk/snapshot_reader.h"
#include "raft/disk/storage.h"
#include "raft/envelope.h"
#include "raft/io.h"

#include <limits.h>
#include <raft.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

struct reading {
    const struct surviving_state_options *options;
    struct surviving_state *out;
    struct commit_mark mark;
    struct snapshot_name snapshot; /* The newest usable one; index 0: there is none. */
    struct snapshot_name end;      /* The last entry that was read, whether applied or given up. */
    uint64_t seen;                 /* The highest index that is known to have existed. */
    uint64_t too_new;              /* The index of the oldest snapshot that is given up, or 0. */
    char log_directory[PATH_MAX], snapshot_directory[PATH_MAX];
    struct buffer results[ENVELOPE_COMMANDS_MAX];
};

static uint64_t applied(const struct reading *reading)
{
    const struct machine *machine = &reading->options->machine;

    return machine->applied_index(machine->data);
}

static bool is_given_up(const struct reading *reading, uint64_t index)
{
    return reading->options->before != 0 && index >= reading->options->before;
}

static void note_seen(struct reading *reading, uint64_t index)
{
    reading->seen = index > reading->seen ? index : reading->seen;
}

/* Keep the first damage. */
static void note_damage(struct reading *reading, const struct reason *damage)
{
    struct reason *noted = &reading->out->damage;

    if (noted->text[0] == '\0') {
        *noted = *damage;
    }
}

static void note_voters(struct reading *reading, struct bytes encoded)
{
    struct raft_configuration configuration;

    if (configuration_decode(encoded, &configuration, NULL) != OK) {
        return;
    }
    reading->out->voters = 0;
    reading->out->is_voter = false;
    for (unsigned i = 0; i < configuration.n; i++) {
        bool is_voter = configuration.servers[i].role == RAFT_VOTER;

        reading->out->voters += is_voter;
        reading->out->is_voter |= is_voter && configuration.servers[i].id == reading->options->id;
    }
    raft_configuration_close(&configuration);
}

/* --- the snapshot ----------------------------------------------------------------------------- */

static enum error restore(struct reading *reading, const char *path, uint64_t index,
                          struct reason *why)
{
    const struct machine *machine = &reading->options->machine;
    struct snapshot_reader *file;
    enum error error = snapshot_reader_open(path, reading->options->cluster, &file, why);

    if (error == OK) {
        error = machine->restore(machine->data, index, snapshot_reader_read, file, why);
        snapshot_reader_close(file);
    }
    return error;
}

/* ERROR_CORRUPT: the file is unreadable, or the machine refuses its content and is unchanged. */
static enum error try_snapshot(struct reading *reading, const struct snapshot_name *name,
                               struct reason *why)
{
    struct snapshot_about about = {};
    char path[PATH_MAX];
    enum error error;

    snapshot_path(reading->snapshot_directory, "snapshot", name->index, name->term, path);
    error = snapshot_check(path, reading->options->cluster, name, &about, why);
    if (error != OK) {
        return error == ERROR_IO ? ERROR_CORRUPT : error;
    }
    if (name->index > applied(reading)) {
        error = restore(reading, path, name->index, why);
    }
    if (error == OK) {
        note_voters(reading, buffer_view(&about.configuration));
        reading->snapshot = *name;
        reading->out->last_term = name->term;
    }
    snapshot_about_release(&about);
    return error;
}

static enum error take_snapshot(struct reading *reading, struct reason *why)
{
    struct snapshot_names names;
    struct reason damage = {""};
    enum error error = snapshot_names_read(reading->snapshot_directory, &names, &damage);

    if (error == ERROR_NOT_FOUND) {
        return OK; /* No such directory. */
    }
    for (size_t i = 0; i < names.n && error == OK && reading->snapshot.index == 0; i++) {
        note_seen(reading, names.items[i].index);
        if (is_given_up(reading, names.items[i].index)) {
            reading->too_new = names.items[i].index;
            continue;
        }
        error = try_snapshot(reading, &names.items[i], &damage);
        if (error == ERROR_CORRUPT) {
            note_damage(reading, &damage);
            error = OK;
        }
    }
    snapshot_names_release(&names);
    return error == OK ? OK : fail(why, error, "%s", damage.text);
}

/* --- the log ---------------------------------------------------------------------------------- */

static struct bytes data_of(const struct raft_entry *entry)
{
    return bytes_of(entry->buf.base, entry->buf.len);
}

static void apply(struct reading *reading, const struct entry *entry)
{
    const struct surviving_state_options *options = reading->options;

    for (size_t i = 0; i < entry->n; i++) {
        buffer_init(&reading->results[i], RESULT_SIZE_MAX);
    }
    options->machine.apply(options->machine.data, entry, reading->results);
    if (entry->index > reading->out->committed && options->uncommitted != NULL) {
        options->uncommitted(options->data, entry, reading->results);
    }
    for (size_t i = 0; i < entry->n; i++) {
        buffer_release(&reading->results[i]);
    }
}

/* Will the next entry be applied as well? Then the machine may publish both at once. */
static bool is_followed(const struct reading *reading, const struct log_loaded *loaded, size_t i)
{
    struct envelope envelope;

    return loaded->start_index + i < reading->out->committed && i + 1 < loaded->n &&
           !is_given_up(reading, loaded->start_index + i + 1) &&
           loaded->entries[i + 1].type == RAFT_COMMAND &&
           envelope_decode(data_of(&loaded->entries[i + 1]), &envelope) == OK;
}

static enum error take_command(struct reading *reading, const struct log_loaded *loaded, size_t i,
                               struct reason *why)
{
    struct entry entry = {.index = loaded->start_index + i, .term = loaded->entries[i].term};
    struct envelope envelope;
    enum error error = envelope_decode(data_of(&loaded->entries[i]), &envelope);

    if (error != OK) {
        return fail(why, error, "entry %llu of the log cannot be read: %s",
                    (unsigned long long)entry.index,
                    error == ERROR_UNSUPPORTED ? "a newer version wrote it: use that version"
                                               : "it is damaged");
    }
    reading->out->last_ms = envelope.time_ms;
    if (entry.index > applied(reading)) {
        entry.time_ms = envelope.time_ms;
        entry.commands = envelope.commands;
        entry.n = envelope.n;
        entry.is_followed = is_followed(reading, loaded, i);
        apply(reading, &entry);
    }
    return OK;
}

static void give_up(struct reading *reading, uint64_t index, const struct raft_entry *stored)
{
    struct entry entry = {.index = index, .term = stored->term};
    struct envelope envelope;

    if (index <= reading->out->given_up_index) {
        return; /* An earlier pass over the log has read it. */
    }
    reading->out->given_up_index = index;
    reading->out->given_up_term = stored->term;
    if (stored->type != RAFT_COMMAND) {
        return;
    }
    if (envelope_decode(data_of(stored), &envelope) == OK) {
        entry.time_ms = envelope.time_ms;
        entry.commands = envelope.commands;
        entry.n = envelope.n;
    }
    reading->options->given_up(reading->options->data, &entry);
}

/* If the log has the entry that the mark names, all entries before it are committed. */
static void find_committed(struct reading *reading, const struct log_loaded *loaded)
{
    uint64_t index = reading->mark.index;

    if (index > reading->out->committed && index >= loaded->start_index &&
        index - loaded->start_index < loaded->n &&
        loaded->entries[index - loaded->start_index].term == reading->mark.term) {
        reading->out->committed = index;
    }
}

static enum error take_entries(struct reading *reading, const struct log_loaded *loaded,
                               struct reason *why)
{
    struct surviving_state *out = reading->out;
    enum error error = OK;

    find_committed(reading, loaded);
    for (size_t i = 0; i < loaded->n && error == OK; i++) {
        const struct raft_entry *entry = &loaded->entries[i];
        uint64_t index = loaded->start_index + i;

        if (entry->type == RAFT_CHANGE) {
            note_voters(reading, data_of(entry));
        }
        if (is_given_up(reading, index)) {
            give_up(reading, index, entry);
        } else if (entry->type == RAFT_COMMAND) {
            error = take_command(reading, loaded, i, why);
        }
        if (error != OK || index < reading->end.index) {
            continue;
        }
        reading->end = (struct snapshot_name){index, entry->term};
        if (!is_given_up(reading, index)) {
            out->last_index = index;
            out->last_term = entry->term;
        }
    }
    return error;
}

/* The log does not continue from the last entry taken if it has another one at that index. If that
 * was a snapshot, the log is older than the snapshot, and its end was never committed. If it was an
 * entry before damage, it had been truncated, so later entries cannot follow it. */
static bool log_continues(const struct snapshot_name *last, const struct log_loaded *loaded)
{
    uint64_t index = last->index;

    return index < loaded->start_index || index - loaded->start_index >= loaded->n ||
           loaded->entries[index - loaded->start_index].term == last->term;
}

static void note_segments(struct reading *reading, const struct segment_list *segments)
{
    for (size_t i = 0; i < segments->n; i++) {
        if (segments->items[i].size > 0) {
            reading->out->segment_size = segments->items[i].size;
        }
    }
}

/* The machine's own state may bridge these gaps, but a member cannot start with them. */
static void note_gaps(struct reading *reading, const struct log_salvaged *log)
{
    uint64_t last = reading->out->last_index, snapshot = reading->snapshot.index;
    struct reason damage;

    if (log->loaded.n > 0 && log->loaded.start_index > snapshot + 1 && reading->too_new == 0) {
        reason_set(&damage,
                   "the log begins at entry %llu, but the snapshot before that entry is missing",
                   (unsigned long long)log->loaded.start_index);
        note_damage(reading, &damage);
    } else if (last > log->last_seen && last > snapshot) {
        reason_set(&damage, "the log ends before entry %llu, which was applied here",
                   (unsigned long long)last);
        note_damage(reading, &damage);
    }
}

/* Entries after damage may continue those before it: repeat until none are added. */
static enum error take_log(struct reading *reading, struct reason *why)
{
    const struct surviving_state_options *options = reading->options;
    struct surviving_state *out = reading->out;
    struct snapshot_name last = reading->snapshot; /* Entries have an index and a term, too. */
    /* Include the machine's last entry: only the log has its term and time. */
    uint64_t from, next = out->last_index > 0 ? out->last_index - 1 : 0;
    enum error error;

    do {
        struct log_salvaged log;
        struct reason damage = {""};

        from = next;
        error = log_salvage(reading->log_directory, options->cluster, options->id, from, &log, why);
        if (error == OK && log_continues(&last, &log.loaded)) {
            error = take_entries(reading, &log.loaded, &damage);
            note_seen(reading, log.last_seen);
            last = reading->end;
        }
        if (log.damage.text[0] != '\0') {
            note_damage(reading, &log.damage);
        }
        if (error == OK) {
            note_gaps(reading, &log);
        }
        note_segments(reading, &log.loaded.segments);
        log_loaded_release(&log.loaded);
        if (error == ERROR_CORRUPT && damage.text[0] != '\0') {
            note_damage(reading, &damage);
            error = OK;
            break;
        }
        if (damage.text[0] != '\0') {
            return fail(why, error, "%s", damage.text);
        }
        next = reading->end.index;
    } while (error == OK && next > from);
    return error;
}

#define NO_STATE                                                                                   \
    "no state can be built from this data directory (%.380s). Try another node, or restore a "     \
    "backup"

static enum error fail_without_state(const struct reading *reading, struct reason *why)
{
    const char *damage = reading->out->damage.text;

    if (reading->too_new != 0) {
        return fail(why, ERROR_NOT_FOUND,
                    "this node no longer has the state before entry %llu, because its snapshot of "
                    "entry %llu has replaced that part of the log. Try another node, or restore a "
                    "backup",
                    (unsigned long long)reading->options->before,
                    (unsigned long long)reading->too_new);
    }
    if (damage[0] != '\0') {
        return fail(why, ERROR_CORRUPT, NO_STATE, damage);
    }
    return fail(why, ERROR_NOT_FOUND, NO_STATE, "its log is empty");
}

enum error surviving_state_apply(const struct surviving_state_options *options,
                                 struct surviving_state *out, struct reason *why)
{
    struct reading reading = {.options = options, .out = out};
    struct reason missing = {""};
    enum error error;

    PRE(!is_given_up(&reading, applied(&reading)));
    *out = (struct surviving_state){};
    if (strlen(options->directory) > PATH_MAX - 128) {
        return fail(why, ERROR_INVALID, "path %s is too long", options->directory);
    }
    snprintf(reading.log_directory, PATH_MAX, "%s/log", options->directory);
    snprintf(reading.snapshot_directory, PATH_MAX, "%s/snapshots", options->directory);
    commit_mark_read(reading.log_directory, &reading.mark);
    note_seen(&reading, reading.mark.index);
    error = take_snapshot(&reading, why);
    if (error != OK) {
        return error;
    }
    /* The machine applies only committed entries. */
    out->committed = out->last_index = applied(&reading);
    /* Terms only grow, so the mark's term helps if the end of the log is damaged. */
    if (reading.mark.index <= out->last_index && reading.mark.term > out->last_term) {
        out->last_term = reading.mark.term;
    }
    reading.end = (struct snapshot_name){out->last_index, out->last_term};
    error = take_log(&reading, &missing);
    if (error == ERROR_NOT_FOUND && (out->last_index > 0 || reading.too_new != 0)) {
        note_damage(&reading, &missing);
        error = OK;
    }
    if (error != OK) {
        return fail(why, error, error == ERROR_NOT_FOUND ? NO_STATE : "%s", missing.text);
    }
    if (out->last_index == 0) {
        return fail_without_state(&reading, why);
    }
    out->committed = out->committed < out->last_index ? out->committed : out->last_index;
    out->lost_index = reading.seen > reading.end.index ? reading.seen : 0;
    return OK;
}

/* --- a new log -------------------------------------------------------------------------------- */

static enum error encode_founder(const struct surviving_state_founder *founder, struct buffer *out)
{
    struct raft_configuration configuration;
    struct raft_buffer encoded;
    char address[IO_ADDRESS_MAX];

    io_member_address(address, founder->id, founder->address);
    raft_configuration_init(&configuration);
    CHECK(raft_configuration_add(&configuration, founder->id, address, RAFT_VOTER) == 0);
    CHECK(raft_configuration_encode(&configuration, &encoded) == 0);
    raft_configuration_close(&configuration);
    buffer_append(out, bytes_of(encoded.base, encoded.len));
    raft_free(encoded.base);
    return buffer_status(out);
}

static enum error write_snapshot(const struct surviving_state_founder *founder,
                                 const char *directory, struct snapshot_about *about,
                                 struct reason *why)
{
    const struct machine *machine = &founder->machine;
    void *view = machine->snapshot_open(machine->data, &about->index);
    struct snapshot_writer writer;
    char path[PATH_MAX];
    enum error error;

    CHECK(view != NULL && about->index > 0);
    about->configuration_index = about->index;
    snapshot_path(directory, "snapshot", about->index, about->term, path);
    error = snapshot_writer_open(&writer, path, founder->cluster, about, why);
    if (error == OK) {
        error = machine->snapshot_write(view, snapshot_writer_sink, &writer, why);
        if (error == OK || writer.error != OK) {
            error = snapshot_writer_finish(&writer, &about->content_size, &about->file_size, why);
        } else {
            snapshot_writer_abort(&writer);
        }
    }
    machine->snapshot_close(view);
    if (error != OK) {
        unlink(path); /* An incomplete file must not keep this name. */
        return error;
    }
    return durable_sync_directory(directory, why);
}

enum error surviving_state_bootstrap(const struct surviving_state_founder *founder,
                                     struct reason *why)
{
    struct snapshot_about about = {.term = founder->term};
    struct log_beginning beginning = {
        .cluster = founder->cluster,
        .member = founder->id,
        .term = founder->term,
        .entry_max = STORAGE_ENTRY_MAX,
        .segment_size = founder->segment_size > 0 ? founder->segment_size : LOG_SEGMENT_DEFAULT};
    char log[PATH_MAX], snapshots[PATH_MAX];
    enum error error;

    PRE(founder->term > 0);
    if (strlen(founder->directory) > PATH_MAX - 128) {
        return fail(why, ERROR_INVALID, "path %s is too long", founder->directory);
    }
    snprintf(log, sizeof log, "%s/log", founder->directory);
    snprintf(snapshots, sizeof snapshots, "%s/snapshots", founder->directory);
    buffer_init(&about.configuration, SNAPSHOT_CONFIGURATION_MAX);
    error = encode_founder(founder, &about.configuration);
    if (error == OK) {
        error = durable_make_directory(snapshots, why);
    }
    if (error == OK) {
        error = write_snapshot(founder, snapshots, &about, why);
    }
    if (error == OK) {
        error = durable_make_directory(log, why);
    }
    if (error == OK) {
        beginning.next_index = about.index + 1;
        error = log_create(log, &beginning, why);
    }
    snapshot_about_release(&about);
    return error;
}
