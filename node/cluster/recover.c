/* Everything is created next to the member's files, in recovery/ (node/cluster/recovery_files.h):
 *
 *   catalog of the last clean stop, or empty -> snapshot and log -> the new cluster's commands
 *            -> a snapshot, the start of the new log
 *
 * A check stops there, and removes everything again. */

#include "node/cluster/recover.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/clock.h"
#include "base/digest.h"
#include "base/durable.h"
#include "base/error.h"
#include "base/json.h"
#include "base/log.h"
#include "base/memory.h"
#include "base/random.h"
#include "node/cluster/client_certificate.h"
#include "node/cluster/data_state.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/files.h"
#include "node/cluster/init.h"
#include "node/cluster/recover_survey.h"
#include "node/cluster/recovery_files.h"
#include "node/cluster/survey_disk.h"
#include "node/cluster/tls_identity.h"
#include "node/cluster/uncommitted.h"
#include "node/content/missing_files.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/command_tables.h"
#include "node/http/handler/lost.h"
#include "raft/surviving_state.h"
#include "store/catalog/bucket/bucket.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/events/webhooks.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/recovery/catalog_copy.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/recovery/recovery.h"
#include "store/catalog/repositories/blob_commands.h"
#include "store/catalog/table.h"

#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>

constexpr unsigned PEM_MAX = 64 * 1024;
constexpr size_t REPORT_MAX = 1 << 30;
constexpr unsigned RESULT_MAX = 256 * 1024;
constexpr unsigned MISSING_BATCH = 1000;
constexpr unsigned DIRECTORY_MAX = 400; /* No node runs with a longer one. */

struct recover {
    struct cluster_recovery *recovery;
    const char *directory;
    struct node_identity old;
    const struct data_state *data_state; /* The old member's; NULL if it only follows a plan. */
    struct cluster_files files;          /* The new member's files, in recovery/. */
    struct buffer ca_key;
    struct join_token token;
    struct buffer notice; /* Empty if the old members are not to be fenced. */
    struct recover_survey survey;
    const struct command_row *rows[COMMAND_ROWS_MAX + 1];
    struct catalog *catalog;
    struct surviving_state surviving;
    json_t *uncommitted, *given_up;
    /* The index of the last applied entry. New entries continue after the log's end. */
    uint64_t index;
};

/* --- the new member --------------------------------------------------------------------------- */

static enum error move_address(const struct recover *recover, char address[80], struct reason *why)
{
    const char *port = strrchr(address, ':'), *host = recover->recovery->host;
    char moved[80] = "";

    if (host == NULL || port == NULL) {
        return OK;
    }
    if (snprintf(moved, sizeof moved, "%s%s", host, port) >= (int)sizeof moved) {
        return fail(why, ERROR_INVALID, "the address %s is too long", host);
    }
    memcpy(address, moved, sizeof moved);
    return OK;
}

/* If a listener uses the address itself, it moves with it; otherwise something forwards to it, and
 * it stays. */
static enum error move_listener(const struct recover *recover, char address[80], char listen[80],
                                struct reason *why)
{
    bool is_address = strcmp(address, listen) == 0;
    enum error error = move_address(recover, address, why);

    if (error == OK && is_address) {
        memcpy(listen, address, 80);
    }
    return error;
}

/* The same node in another cluster. */
static enum error make_identity(struct recover *recover, struct reason *why)
{
    struct node_identity *new = &recover->files.identity;
    const json_t *plan = recover->recovery->plan;
    enum error error;

    *new = recover->old;
    if (plan != NULL) {
        snprintf(new->cluster, sizeof new->cluster, "%s", json_member_string(plan, "cluster"));
    } else {
        random_hex(new->cluster, 16);
    }
    error = move_listener(recover, new->raft_address, new->raft_listen, why);
    if (error == OK) {
        error = move_listener(recover, new->data_address, new->data_listen, why);
    }
    return error == OK ? move_listener(recover, new->client_address, new->listen, why) : error;
}

static enum error make_member(struct recover *recover, struct reason *why)
{
    struct cluster_files *files = &recover->files;
    const json_t *plan = recover->recovery->plan;
    enum error error;

    if (snprintf(files->directory, sizeof files->directory, "%s/" RECOVERY_DIRECTORY,
                 recover->directory) >= (int)sizeof files->directory) {
        return fail(why, ERROR_INVALID, "the path of the data directory is too long");
    }
    error = make_identity(recover, why);
    if (error == OK && plan != NULL) {
        buffer_append(&files->ca, json_member_bytes(plan, "ca"));
        buffer_append(&recover->ca_key, json_member_bytes(plan, "ca_key"));
        buffer_append(&files->client_bridges, json_member_bytes(plan, "client_bridges"));
        error = cluster_sign_member(files, buffer_view(&recover->ca_key), why);
    } else if (error == OK) {
        error = cluster_make_certificates(files, &recover->ca_key, why);
    }
    if (error == OK && plan == NULL) {
        error = cluster_make_token(files, &recover->token, recover->recovery->token, why);
    }
    return error == OK ? cluster_files_create(files, BYTES_NONE, why) : error;
}

/* --- the old state ---------------------------------------------------------------------------- */

static enum error open_catalog(struct recover *recover, struct reason *why)
{
    size_t n = command_tables(recover->rows, COMMAND_ROWS_MAX);
    uint64_t before = recover->recovery->before;
    char from[PATH_MAX], to[PATH_MAX];
    enum error error;

    recover->rows[n++] = &recovery_command;
    snprintf(from, sizeof from, "%s/meta", recover->directory);
    snprintf(to, sizeof to, "%s/meta", recover->files.directory);
    error = catalog_open_copy(from, to, recover->rows, n, &recover->catalog, why);
    if (error == OK && before != 0 && catalog_applied_index(recover->catalog) >= before) {
        error = catalog_empty_copy(to, &recover->catalog, why);
    }
    return error;
}

static void uncommitted_cb(void *data, const struct entry *entry, const struct buffer *results)
{
    const struct recover *recover = data;

    uncommitted_add(recover->uncommitted, entry, results);
}

static void given_up_cb(void *data, const struct entry *entry)
{
    const struct recover *recover = data;

    /* The entry that the operator has named is shown whatever it holds. */
    uncommitted_add_unapplied(recover->given_up, entry, entry->index == recover->recovery->before);
}

/* Without a log, only the catalog knows the term and the time of its last entry. */
static void complete_last_entry(struct recover *recover)
{
    struct surviving_state *surviving = &recover->surviving;
    uint64_t term = catalog_applied_term(recover->catalog);
    struct catalog_txn txn;

    surviving->last_term = term > surviving->last_term ? term : surviving->last_term;
    if (surviving->last_ms == 0) {
        catalog_read(recover->catalog, &txn);
        surviving->last_ms = catalog_last_stamp(&txn);
        catalog_read_end(&txn);
    }
}

/* If a learner has lost its only voter, it needs a recovery, too. */
static bool is_alone(const struct surviving_state *surviving)
{
    return surviving->voters == 1 && surviving->is_voter && surviving->damage.text[0] == '\0' &&
           surviving->given_up_index == 0;
}

static enum error read_state(struct recover *recover, struct reason *why)
{
    const struct surviving_state_options options = {.directory = recover->directory,
                                                    .cluster = recover->old.cluster,
                                                    .id = recover->old.member,
                                                    .machine = catalog_machine(recover->catalog),
                                                    .uncommitted = uncommitted_cb,
                                                    .before = recover->recovery->before,
                                                    .given_up = given_up_cb,
                                                    .data = recover};
    enum error error = surviving_state_apply(&options, &recover->surviving, why);

    if (error == OK) {
        complete_last_entry(recover);
    }
    recover->index = recover->surviving.last_index;
    return error;
}

/* The entries that are given up count, because the others report the ends of their whole logs. */
static struct log_end end_of(const struct surviving_state *log)
{
    return log->given_up_index > 0
               ? (struct log_end){log->given_up_term, log->given_up_index, log->committed}
               : (struct log_end){log->last_term, log->last_index, log->committed};
}

/* A check goes on after a refusal, because its report helps to choose the node. */
static enum error ask_others(struct recover *recover, struct reason *why)
{
    struct cluster_recovery *recovery = recover->recovery;
    struct catalog_txn txn;

    recover->survey = (struct recover_survey){.directory = recover->directory,
                                              .self = &recover->old,
                                              .data_state = recover->data_state,
                                              .state = end_of(&recover->surviving),
                                              .before = recovery->before};
    catalog_read(recover->catalog, &txn);
    recover_survey_run(&recover->survey, &txn);
    catalog_read_end(&txn);
    if (is_alone(&recover->surviving) && !recover->survey.has_successor &&
        recover->data_state->kind == DATA_MEMBER) {
        return fail(
            why, ERROR_EXISTS,
            "%s is the only node of its cluster that votes, so it needs no recovery: start it",
            recover->old.name);
    }
    /* Drills and scripts rehearse with a check beside the working cluster. Its report warns. */
    if (recovery->is_forced || recover->survey.refusal.text[0] == '\0' ||
        (recovery->is_check && recover->survey.has_leader)) {
        return OK;
    }
    recovery->refusal = recover->survey.refusal;
    return recovery->is_check ? OK : fail(why, ERROR_CONFLICT, "%s", recovery->refusal.text);
}

/* --- the new state ---------------------------------------------------------------------------- */

/* Apply a command as a separate entry, in the first term of the new cluster; releases it. */
static enum error apply(struct recover *recover, struct buffer *command, struct reason *why)
{
    struct bytes view = buffer_view(command);
    const struct catalog_entry entry = {.index = ++recover->index,
                                        .term = recover->surviving.last_term + 1,
                                        .time_ms = clock_wall_ms(),
                                        .commands = &view,
                                        .n = 1};
    struct command_result result;
    struct buffer bytes;

    CHECK(buffer_status(command) == OK);
    buffer_init(&bytes, RESULT_MAX);
    catalog_apply(recover->catalog, &entry, &bytes);
    CHECK(command_result_read(buffer_view(&bytes), &result) == OK);
    buffer_release(&bytes);
    memory_wipe(command->data, command->size);
    buffer_release(command);
    return result.error == OK ? OK : fail(why, result.error, "%s", result.why.text);
}

static struct buffer new_command(struct command_id *id)
{
    struct buffer command;

    command_id_make(id);
    buffer_init(&command, COMMAND_SIZE_MAX);
    return command;
}

static enum error make_notice(struct recover *recover, struct reason *why)
{
    const struct fence_recovery recovery = {recover->survey.to_fence, recover->survey.n_to_fence,
                                            recover->recovery->before};
    struct catalog_txn txn;
    enum error error;

    catalog_read(recover->catalog, &txn);
    error = fence_notice_make(&txn, &recover->files.identity, &recover->surviving,
                              recover->recovery->plan == NULL ? &recovery : NULL, &recover->notice,
                              why);
    catalog_read_end(&txn);
    return error;
}

static enum error change_cluster(struct recover *recover, struct reason *why)
{
    const struct node_identity *new = &recover->files.identity;
    uint64_t ttl_ms = recover->recovery->token_ttl_ms, now_ms = clock_wall_ms();
    uint64_t last_ms = recover->surviving.last_ms; /* The log's time must never go back. */
    uint8_t token[32];
    struct recovery recovery = {
        .cluster = {bytes_of_string(new->cluster), buffer_view(&recover->files.ca),
                    buffer_view(&recover->ca_key)},
        .first = {.id = new->member,
                  .name = bytes_of_string(new->name),
                  .raft_address = bytes_of_string(new->raft_address),
                  .data_address = bytes_of_string(new->data_address),
                  .client_address = bytes_of_string(new->client_address)},
        .token_sha256 = bytes_of(token, recover->recovery->plan == NULL ? sizeof token : 0),
        .token_expires_ms = (now_ms > last_ms ? now_ms : last_ms) +
                            (ttl_ms == 0 ? JOIN_TOKEN_TTL_MAX_MS : ttl_ms),
        .committed = recover->surviving.committed,
        .is_take_over = recover->recovery->plan != NULL,
        .notice = buffer_view(&recover->notice),
        .n_to_fence = recover->survey.n_to_fence,
        .actor = json_member_bytes(recover->recovery->plan, "actor"),
    };
    struct command_id id;
    struct buffer command = new_command(&id);

    memcpy(recovery.to_fence, recover->survey.to_fence, sizeof recovery.to_fence);
    join_token_hash(recover->token.secret, token);
    command_cluster_recover(&command, &id, &recovery);
    return apply(recover, &command, why);
}

/* --- content ---------------------------------------------------------------------------------- */

/* Remove this member as a holder of blobs that its disk has lost. */
static enum error disown_missing(struct recover *recover, struct reason *why)
{
    struct missing_files *search = memory_zero(sizeof *search);
    enum error error = OK;

    search->catalog = recover->catalog;
    search->member = recover->old.member;
    search->directory = recover->directory;
    do {
        missing_files_find(search);
        for (size_t i = 0; i < search->n && error == OK; i += MISSING_BATCH) {
            size_t n = search->n - i < MISSING_BATCH ? search->n - i : MISSING_BATCH;
            struct command_id id;
            struct buffer command = new_command(&id);

            command_blob_holders(&command, &id, search->member, search->digests + i, n, false, 0);
            error = apply(recover, &command, why);
        }
    } while (error == OK && search->cursor.algorithm != 0);
    free(search);
    return error;
}

/* --- the report ------------------------------------------------------------------------------- */

static json_t *number_or_null(uint64_t number)
{
    return number == 0 ? json_null() : json_integer((json_int_t)number);
}

static json_t *make_report(struct recover *recover)
{
    const struct surviving_state *surviving = &recover->surviving;
    struct lost_images lost;
    struct catalog_txn txn;
    struct objects_count objects;
    size_t paused_webhooks;
    json_t *report;
    bool has_bucket;

    catalog_read(recover->catalog, &txn);
    lost_images_find(&txn, UINT64_MAX, SIZE_MAX, &lost);
    paused_webhooks = webhooks_count_recovered(&txn);
    has_bucket = catalog_has_bucket(&txn);
    catalog_count_objects(&txn, &objects);
    catalog_read_end(&txn);
    report = json_pack(
        "{s:s, s:s, s:s, s:I, s:I, s:o, s:I, s:s?, s:o, s:O, s:I, s:o, s:I}", "node",
        recover->old.name, "from", recover->old.cluster, "cluster", recover->files.identity.cluster,
        "last_term", (json_int_t)surviving->last_term, "last_index",
        (json_int_t)surviving->last_index, "last_time", json_of_time(surviving->last_ms),
        "committed_index", (json_int_t)surviving->committed, "damage",
        surviving->damage.text[0] != '\0' ? surviving->damage.text : NULL, "lost_index",
        number_or_null(surviving->lost_index), "doubtful", recover->uncommitted, "lost_blobs",
        (json_int_t)lost.blobs, "images", lost.images, "paused_webhooks",
        (json_int_t)paused_webhooks);
    CHECK(report != NULL);
    if (recover->recovery->before != 0) {
        json_object_set_new(report, "before", json_integer((json_int_t)recover->recovery->before));
        json_object_set_new(report, "given_up_index", number_or_null(surviving->given_up_index));
        json_object_set(report, "given_up", recover->given_up);
    }
    if (recover->survey.report != NULL) {
        json_object_update(report, recover->survey.report);
    }
    if (has_bucket) {
        json_object_set_new(report, "bytes_in_bucket",
                            json_integer((json_int_t)objects.needed.bytes));
    }
    return report;
}

static enum error write_report(const struct recover *recover, struct reason *why)
{
    struct buffer text;
    enum error error;

    buffer_init(&text, REPORT_MAX);
    json_write(&text, recover->recovery->report);
    error = durable_write(recover->files.directory, RECOVERY_REPORT, 0600, buffer_view(&text), why);
    buffer_release(&text);
    return error;
}

enum error cluster_recovery_report_read(const char *directory, json_t **out, struct reason *why)
{
    struct buffer text;
    enum error error = durable_read(directory, RECOVERY_REPORT, REPORT_MAX, &text, why);

    if (error == OK) {
        error = json_parse_foreign(buffer_view(&text), REPORT_MAX, REPORT_MAX, out, why);
    }
    buffer_release(&text);
    return error;
}

/* --- the recovery ----------------------------------------------------------------------------- */

static enum error begin_log(const struct recover *recover, struct reason *why)
{
    const struct node_identity *new = &recover->files.identity;
    const struct surviving_state_founder founder = {
        .directory = recover->files.directory,
        .cluster = new->cluster,
        .id = new->member,
        .address = new->raft_address,
        .machine = catalog_machine(recover->catalog),
        .term = recover->surviving.last_term + 1,
        .segment_size = recover->surviving.segment_size};

    return surviving_state_bootstrap(&founder, why);
}

/* Clients that trust the old cluster's CA need no new file. A plan has done this already. */
static enum error carry_trust(struct recover *recover, struct reason *why)
{
    struct cluster_files *files = &recover->files;
    struct cluster_cas old;
    struct catalog_txn txn;

    catalog_read(recover->catalog, &txn);
    if (cluster_cas_read(&txn, &old) == OK) {
        client_certificate_bridges(recover->directory, &old, buffer_view(&files->ca),
                                   &files->client_bridges);
    }
    catalog_read_end(&txn);
    cluster_cas_release(&old);
    return cluster_files_write_bridges(files, why);
}

static enum error make_all(struct recover *recover, struct reason *why)
{
    enum error error = make_member(recover, why);

    if (error == OK) {
        error = open_catalog(recover, why);
    }
    if (error == OK) {
        error = read_state(recover, why);
    }
    if (error == OK && recover->recovery->plan == NULL) {
        error = ask_others(recover, why);
        error = error != OK ? error : carry_trust(recover, why);
    }
    if (error == OK && (recover->recovery->plan != NULL || recover->survey.may_fence)) {
        error = make_notice(recover, why);
    }
    if (error == OK) {
        error = change_cluster(recover, why);
    }
    if (error == OK) {
        error = disown_missing(recover, why);
    }
    if (error == OK) {
        recover->recovery->report = make_report(recover);
        error = begin_log(recover, why);
    }
    if (error == OK) {
        error = survey_disk_check_made(recover->directory, why);
    }
    if (recover->catalog != NULL) {
        catalog_close(recover->catalog);
    }
    return error == OK ? write_report(recover, why) : error;
}

static void release(struct recover *recover)
{
    cluster_files_release(&recover->files);
    if (recover->ca_key.data != NULL) {
        memory_wipe(recover->ca_key.data, recover->ca_key.size);
    }
    buffer_release(&recover->ca_key);
    buffer_release(&recover->notice);
    json_decref(recover->survey.report);
    memory_wipe(&recover->token, sizeof recover->token);
    json_decref(recover->uncommitted);
    json_decref(recover->given_up);
}

/* make fills recovery/ with the new member's files. */
static enum error begin(struct cluster_recovery *recovery, const struct data_state *data_state,
                        enum error (*make)(struct recover *recover, struct reason *why),
                        struct reason *why)
{
    struct recover recover = {
        .recovery = recovery, .directory = recovery->directory, .data_state = data_state};
    struct reason inner = {""};
    enum error error = cluster_files_identity(recovery->directory, &recover.old, why);

    if (error == OK) {
        error = recovery_files_begin(recovery->directory, why);
    }
    if (error != OK) {
        return error;
    }
    recover.uncommitted = json_array();
    recover.given_up = json_array();
    cluster_files_init(&recover.files);
    buffer_init(&recover.ca_key, PEM_MAX);
    buffer_init(&recover.notice, FENCE_NOTICE_MAX);
    error = make(&recover, why);
    release(&recover);
    if (error == OK && !recovery->is_check) {
        error = recovery_files_commit(recovery->directory, why);
        return error == OK ? recovery_files_finish(recovery->directory, why) : error;
    }
    memory_wipe(recovery->token, sizeof recovery->token);
    if (recovery_files_drop(recovery->directory, &inner) != OK) {
        LOG_WARN("%s", inner.text);
    }
    return error;
}

/* After the commit, the only way is forward. */
static enum error go_on(struct cluster_recovery *recovery, struct reason *why)
{
    enum error error;

    if (recovery->is_check) {
        return fail(why, ERROR_EXISTS,
                    "a recovery of %s was interrupted near its end: run it again without --dry-run",
                    recovery->directory);
    }
    recovery->is_continued = true;
    error = recovery_files_finish(recovery->directory, why);
    return error == OK ? cluster_recovery_report_read(recovery->directory, &recovery->report, why)
                       : error;
}

/* A recovery needs no key or certificate, so it does not matter what is wrong with them. */
static enum error check_has_member(const struct data_state *data_state, struct reason *why)
{
    if (data_state_is_vacant(data_state)) {
        return fail(why, ERROR_NOT_FOUND, "%s: there is nothing to recover",
                    data_state->finding.text);
    }
    if (data_state->kind == DATA_UNKNOWN && data_state->error == ERROR_FOREIGN) {
        /* data_state_advise() is for new nodes. */
        return fail(why, ERROR_FOREIGN,
                    "%s has no node.json: it is not the data directory of a node",
                    data_state->directory);
    }
    if (data_state->kind == DATA_DAMAGED && !data_state->has_identity) {
        return fail(
            why, data_state->error,
            "%.300s. A recovery needs that file. Without it, bring this node back with `caisson "
            "cluster join --keep-content`, recover another node, or restore a backup",
            data_state->finding.text);
    }
    return data_state->has_identity || data_state->kind == DATA_RECOVERING
               ? OK
               : data_state_fail(data_state, "", why);
}

enum error cluster_recover(struct cluster_recovery *recovery, struct reason *why)
{
    struct data_state data_state;
    enum error error;
    int lock = -1;

    recovery->report = NULL;
    recovery->token[0] = '\0';
    recovery->is_continued = false;
    recovery->refusal.text[0] = '\0';
    if (strlen(recovery->directory) > DIRECTORY_MAX) {
        return fail(why, ERROR_INVALID, "the path of the data directory is too long");
    }
    data_state_read(recovery->directory, &data_state);
    error = check_has_member(&data_state, why);
    error = error != OK ? error : durable_lock(recovery->directory, &lock, why);
    if (error == OK) { /* Another process may have finished it meanwhile. */
        error = recovery_is_interrupted(recovery->directory)
                    ? go_on(recovery, why)
                    : begin(recovery, &data_state, make_all, why);
    }
    if (lock >= 0) {
        close(lock);
    }
    if (error != OK) {
        json_decref(recovery->report);
        recovery->report = NULL;
    }
    return error;
}

enum error cluster_follow_recovery(const char *directory, const json_t *plan, struct reason *why)
{
    return begin(&(struct cluster_recovery){.directory = directory, .plan = plan}, NULL,
                 make_member, why);
}
