#include "node/cluster/fork_report.h"

#include "base/assert.h"
#include "base/durable.h"
#include "base/json.h"
#include "base/log.h"
#include "node/cluster/data_path.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/files.h"
#include "node/cluster/fork_images.h"
#include "node/cluster/fork_summary.h"
#include "node/cluster/recovery_files.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/command_tables.h"
#include "node/events/audit_entry.h"
#include "node/events/audit_sentence.h"
#include "raft/surviving_state.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/catalog_copy.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/recovery/old_nodes.h"
#include "store/catalog/remotes/remotes.h"

#include <errno.h>
#include <inttypes.h>
#include <limits.h>
#include <stdio.h>
#include <stdlib.h>
#include <unistd.h>

constexpr size_t REPORT_MAX = 1 << 30;
/* It is in RECOVERY_DIRECTORY during the second attempt in a row to make a report. */
#define SECOND_ATTEMPT RECOVERY_DIRECTORY "/second-attempt"

/* --- the records ------------------------------------------------------------------------------ */

/* The last entry that both clusters have. */
struct parting {
    uint64_t index;
    uint64_t stamp_ms; /* The stamp of the entry's last command, or an earlier stamp. */
    uint64_t end_ms;   /* The last stamp of the founder's old state. */
};

/* Nodes that were rolled back use the indexes of shared entries again, but with later stamps. */
static bool is_shared(const struct parting *parting, uint64_t index, uint64_t stamp_ms)
{
    return index <= parting->index && stamp_ms <= parting->end_ms;
}

static void note_shared(struct parting *parting, uint64_t stamp_ms)
{
    parting->stamp_ms = stamp_ms > parting->stamp_ms ? stamp_ms : parting->stamp_ms;
}

/* A later leader may have replaced the founder's entries that were not known to be committed. */
static struct parting parting_of(const json_t *facts, const struct surviving_state *log)
{
    bool is_same_term = json_member_int(facts, "term", 0) == (int64_t)log->last_term;
    int64_t last = json_member_int(facts, "index", 0);
    int64_t index = is_same_term ? last : json_member_int(facts, "committed", 0);
    uint64_t end_ms = (uint64_t)json_member_int(facts, "stamp", 0);

    return (struct parting){(uint64_t)index, index == last ? end_ms : 0,
                            end_ms > 0 ? end_ms : UINT64_MAX};
}

static json_t *audit_after(struct catalog_txn *txn, struct parting *parting)
{
    json_t *list = json_array();
    struct audit_record record;
    uint64_t shared = 0;

    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        if (is_shared(parting, record.index, record.time_ms)) {
            shared = record.number;
            note_shared(parting, record.time_ms);
            break;
        }
    }
    AUDIT_FOR_EACH (record, txn, shared) {
        json_t *entry = audit_entry_json(txn, &record, true);

        json_object_set_new(entry, "sentence", audit_sentence_json(txn, &record, NULL));
        /* Scripts select by this key, and any lost change can matter. */
        json_object_set_new(entry, "is_urgent", json_true());
        json_array_append_new(list, entry);
    }
    return list;
}

/* What a pull-through cache has fetched is not lost. A promotion-only stage wins over a remote. */
static bool is_cached(struct catalog_txn *txn, struct bytes repository)
{
    struct remote_record remote;

    return remote_of_repository(txn, repository, &remote) && !remote.is_ending;
}

static json_t *tags_after(struct catalog_txn *txn, struct parting *parting)
{
    json_t *list = json_array();
    struct bytes repository, tag;
    struct tag_record record;

    REPOSITORY_FOR_EACH (repository, txn, BYTES_NONE) {
        if (is_cached(txn, repository)) {
            continue;
        }
        TAG_RECORD_FOR_EACH (tag, record, txn, repository) {
            if (is_shared(parting, record.index, record.time_ms)) {
                note_shared(parting, record.time_ms);
                continue;
            }
            json_array_append_new(
                list, json_pack("{s:o, s:o, s:o}", "repository", json_of_text(repository), "tag",
                                json_of_text(tag), "digest", json_of_digest(&record.digest)));
        }
    }
    return list;
}

/* Manifests have a stamp, but no index. If only an earlier stamp is known, the list may include
 * some that the new cluster has. The parts of an index come with it. */
static json_t *images_after(struct catalog_txn *txn, uint64_t stamp_ms)
{
    json_t *list = json_array();
    struct manifest_record manifest;
    struct bytes repository;
    struct digest digest;

    REPOSITORY_FOR_EACH (repository, txn, BYTES_NONE) {
        if (is_cached(txn, repository)) {
            continue;
        }
        MANIFEST_FOR_EACH (digest, manifest, txn, repository) {
            if (manifest.since_ms > stamp_ms &&
                catalog_count_tags(txn, repository, &digest, 1) == 0 &&
                !catalog_is_referred(txn, repository, &digest)) {
                json_array_append_new(list, json_pack("{s:o, s:o}", "repository",
                                                      json_of_text(repository), "digest",
                                                      json_of_digest(&digest)));
            }
        }
    }
    return list;
}

static void take_labels(struct fork_report *fork, const struct member_record *member)
{
    struct label_change *labels = &fork->labels;

    snprintf(labels->site, sizeof labels->site, BYTES_FMT, BYTES_ARG(member_site(&member->labels)));
    snprintf(labels->zone, sizeof labels->zone, BYTES_FMT, BYTES_ARG(member->labels.zone));
    labels->has_zone = labels->zone[0] != '\0';
    labels->weight = member->labels.weight;
    labels->votes = member->labels.is_nonvoting ? VOTES_NO : VOTES_KEEP;
    fork->is_witness = member->is_witness;
}

/* The names have the old cluster's id, so that a later failback does not replace the files. */
static enum error save(struct fork_report *fork, struct catalog_txn *txn, struct reason *why)
{
    char name[64], directory[PATH_MAX], path[PATH_MAX + sizeof name];
    struct buffer text;
    enum error error;

    if (realpath(fork->directory, directory) == NULL) {
        return fail_errno(why, errno, "find %s", fork->directory);
    }
    snprintf(name, sizeof name, "after-fork-%s.json", json_member_string(fork->report, "from"));
    snprintf(path, sizeof path, "%s/%s", directory, name);
    json_object_set_new(fork->report, "file", json_of_text(bytes_of_string(path)));
    error = fork_images_save(directory, txn, fork->report, why);
    if (error != OK) {
        return error;
    }
    buffer_init(&text, REPORT_MAX);
    json_write(&text, fork->report);
    error =
        buffer_status(&text) == OK
            ? durable_write(directory, name, 0600, buffer_view(&text), why)
            : fail(why, ERROR_TOO_LARGE, "the changes after the take-over are too many to save");
    buffer_release(&text);
    return error;
}

static enum error take_state(struct fork_report *fork, struct catalog_txn *txn,
                             const struct node_identity *self, const struct surviving_state *log,
                             const json_t *facts, struct reason *why)
{
    struct parting parting = parting_of(facts, log);
    struct member_record member;
    enum error error;

    fork->report = json_pack("{s:s, s:s, s:s, s:o, s:I, s:{s:I, s:I, s:I}, s:s?}", "from",
                             self->cluster, "cluster", json_member_string(facts, "cluster"), "node",
                             self->name, "member", json_sprintf("%016" PRIx64, self->member),
                             "index", (json_int_t)parting.index, "log", "term",
                             (json_int_t)log->last_term, "index", (json_int_t)log->last_index,
                             "committed", (json_int_t)log->committed, "damage",
                             log->damage.text[0] != '\0' ? log->damage.text : NULL);
    CHECK(fork->report != NULL);
    json_object_set_new(fork->report, "audit", audit_after(txn, &parting));
    json_object_set_new(fork->report, "tags", tags_after(txn, &parting));
    json_object_set_new(fork->report, "images",
                        is_shared(&parting, log->last_index, catalog_last_stamp(txn))
                            ? json_array()
                            : images_after(txn, parting.stamp_ms));
    if (catalog_member(txn, self->member, &member) == OK) {
        take_labels(fork, &member);
    }
    error = fork->is_dry_run ? OK : save(fork, txn, why);
    if (error == OK) {
        fork_summary_write(fork->report, &fork->summary);
        fork_summary_seal(txn, parting.stamp_ms, buffer_view(&fork->summary), &fork->sealed);
    }
    return error;
}

static void uncommitted_cb(void *data, const struct entry *entry, const struct buffer *results)
{
    (void)data, (void)entry, (void)results;
}

/* Replays the log into a copy of the catalog in recovery/, as a recovery does. */
static void given_up_cb(void *data, const struct entry *entry)
{
    (void)data, (void)entry;
}

/* The entry before which a recovery has stopped may crash every process that applies it. Returns
 * its index, or 0 if there is none or this member has applied it. */
static uint64_t find_limit(struct catalog *catalog, const json_t *facts)
{
    const struct machine machine = catalog_machine(catalog);
    uint64_t before = (uint64_t)json_member_int(json_object_get(facts, "recovery"), "before", 0);

    return machine.applied_index(machine.data) < before ? before : 0;
}

static enum error read_state(struct fork_report *fork, const struct node_identity *identity,
                             const json_t *facts, struct reason *why)
{
    const struct command_row *rows[COMMAND_ROWS_MAX];
    size_t n_rows = command_tables(rows, COMMAND_ROWS_MAX);
    char from[PATH_MAX], to[PATH_MAX];
    struct surviving_state log;
    struct catalog *catalog;
    enum error error;

    snprintf(from, sizeof from, "%s/meta", fork->directory);
    snprintf(to, sizeof to, "%s/" RECOVERY_DIRECTORY "/meta", fork->directory);
    error = durable_make_directory(to, why);
    error = error != OK ? error : catalog_open_copy(from, to, rows, n_rows, &catalog, why);
    if (error != OK) {
        return error;
    }
    error = surviving_state_apply(
        &(struct surviving_state_options){.directory = fork->directory,
                                          .cluster = identity->cluster,
                                          .id = identity->member,
                                          .machine = catalog_machine(catalog),
                                          .uncommitted = uncommitted_cb,
                                          .before = find_limit(catalog, facts),
                                          .given_up = given_up_cb},
        &log, why);
    if (error == OK && log.given_up_index > 0 && log.damage.text[0] == '\0') {
        reason_set(&log.damage,
                   "the entries %" PRIu64 " to %" PRIu64
                   " were not read, because the recovery gave them up",
                   log.last_index + 1, log.given_up_index);
    }
    if (error == OK) {
        struct catalog_txn txn;

        catalog_read(catalog, &txn);
        error = take_state(fork, &txn, identity, &log, facts, why);
        catalog_read_end(&txn);
    }
    catalog_close(catalog);
    return error;
}

static enum error find_notice(const struct fork_report *fork, const char *from, json_t **facts,
                              struct reason *why)
{
    enum error error =
        fence_notice_find(fork->directory, from, fork->peers, fork->n_peers, facts, why);

    if (error == ERROR_NOT_FOUND && fork->n_peers > 0) {
        reason_prefix(why, "this node belongs to another cluster");
    }
    return error;
}

enum error fork_report_make(struct fork_report *fork, struct reason *why)
{
    struct node_identity identity;
    struct reason inner;
    json_t *facts = NULL;
    int lock = -1;
    enum error error = fork->is_locked ? OK : durable_lock(fork->directory, &lock, why);

    buffer_init(&fork->summary, OLD_NODE_SUMMARY_MAX);
    buffer_init(&fork->sealed, 2 * OLD_NODE_SUMMARY_MAX);
    error = error != OK ? error : cluster_files_identity(fork->directory, &identity, why);
    error = error != OK ? error : find_notice(fork, identity.cluster, &facts, why);
    error = error != OK ? error : recovery_files_begin(fork->directory, why);
    if (error == OK) {
        if (fork->is_second_attempt) {
            char mark[DATA_PATH_SIZE];

            data_path_join(fork->directory, SECOND_ATTEMPT, mark);
            error = durable_make_directory(mark, why);
        }
        error = error != OK ? error : read_state(fork, &identity, facts, why);
        if (recovery_files_drop(fork->directory, &inner) != OK) {
            LOG_WARN("%s", inner.text);
        }
    }
    json_decref(facts);
    if (lock >= 0) {
        close(lock);
    }
    return error;
}

void fork_report_release(struct fork_report *fork)
{
    json_decref(fork->report);
    buffer_release(&fork->summary);
    buffer_release(&fork->sealed);
}

/* --- at a fenced member ----------------------------------------------------------------------- */

static json_t *failure_answer(const char *reason)
{
    LOG_ERROR("this node cannot tell the new cluster which changes it lacks: %s. Restart the node "
              "to try again",
              reason);
    return json_pack("{s:s, s:b}", "state", "fenced", "has_failed", 1);
}

json_t *fork_report_answer(const char *directory)
{
    struct fork_report fork = {.directory = directory, .is_locked = true};
    struct reason why;
    json_t *answer;

    /* One interrupted attempt may be an ordinary stop. After two, an entry of the log has probably
     * crashed them. The member must then stay up, because it passes the notice on and tells clients
     * where to go. */
    if (data_path_exists(directory, SECOND_ATTEMPT)) {
        return failure_answer(recovery_files_drop(directory, &why) == OK
                                  ? "the last two attempts to read its log were interrupted"
                                  : why.text);
    }
    fork.is_second_attempt = data_path_exists(directory, RECOVERY_DIRECTORY);
    if (fork_report_make(&fork, &why) == OK) {
        LOG_INFO("the changes that the new cluster lacks are saved in %s",
                 json_member_string(fork.report, "file"));
        answer = json_pack("{s:s, s:s}", "state", "fenced", "summary", buffer_string(&fork.sealed));
    } else {
        answer = failure_answer(why.text);
    }
    fork_report_release(&fork);
    return answer;
}
