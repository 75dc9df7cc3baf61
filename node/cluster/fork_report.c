#include "node/cluster/fork_report.h"

#include "base/durable.h"
#include "base/json.h"
#include "base/log.h"
#include "node/cluster/fence_notice.h"
#include "node/cluster/files.h"
#include "node/cluster/recovery_files.h"
#include "node/core/control/catalog_machine.h"
#include "node/core/control/command_tables.h"
#include "node/core/peers/blocking.h"
#include "raft/surviving_state.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/machine/catalog.h"
#include "store/catalog/members.h"
#include "store/catalog/recovery/catalog_copy.h"
#include "store/catalog/recovery/fence.h"
#include "store/catalog/stamps.h"

#include <fnmatch.h>
#include <limits.h>
#include <stdio.h>
#include <unistd.h>

#define REPORT_MAX ((size_t)1 << 30)
#define FETCH_MS   5000

/* --- the notice ------------------------------------------------------------------------------- */

/* The signature is checked, so it does not matter who answers. */
static bool fetch_notice(const char *peer, const char *from, struct buffer *out, struct reason *why)
{
    struct blocking *http = blocking_new();
    char url[256];
    bool is_found;

    snprintf(url, sizeof url, "https://%s" FENCE_PATH "/%s", peer, from);
    blocking_begin(http, &(struct blocking_request){.url = url,
                                                    .trusts_anybody = true,
                                                    .is_direct = true,
                                                    .is_http_1 = true,
                                                    .connect_ms = FETCH_MS,
                                                    .timeout_ms = FETCH_MS});
    buffer_clear(out);
    is_found = blocking_run(http, out) && http->status == 200;
    if (!is_found) {
        (void)fail(why, ERROR_NOT_FOUND,
                   "--keep-content is for a node whose cluster was taken over by that of the peer, "
                   "but %s does not confirm this: %s",
                   peer, http->status == 0 ? blocking_error(http) : "it knows no such take-over");
    }
    blocking_free(http);
    return is_found;
}

static enum error find_notice(const struct fork_report *fork, const char *from, json_t **facts,
                              struct reason *why)
{
    struct buffer notice;
    bool is_found = fence_notice_read(fork->directory, from, &notice, why) == OK;
    enum error error;

    for (size_t i = 0; !is_found && i < fork->n_peers; i++) {
        is_found = fetch_notice(fork->peers[i], from, &notice, why);
    }
    error = is_found ? fence_notice_verify(fork->directory, from, buffer_view(&notice), facts, why)
                     : ERROR_NOT_FOUND;
    buffer_release(&notice);
    return error;
}

/* --- the records ------------------------------------------------------------------------------ */

/* A change can take a right away as well as a removal, so all changes of access count. */
static bool is_urgent(const char *action)
{
    static const char *const patterns[] = {"quarantine.set", "remote-digest.barred",
                                           "user.*",         "group*",
                                           "robot-key.*",    "key.*",
                                           "source.*",       "link.*",
                                           "trust.*",        "token-key.*",
                                           "known-key.*"};

    for (size_t i = 0; i < sizeof patterns / sizeof patterns[0]; i++) {
        if (fnmatch(patterns[i], action, 0) == 0) {
            return fnmatch("*.added", action, 0) != 0;
        }
    }
    return false;
}

static json_t *object_or_null(struct bytes text)
{
    json_t *value = NULL;

    return json_parse(text, AUDIT_DETAILS_MAX, &value, NULL) == OK ? value : json_null();
}

static json_t *audit_after(struct catalog_txn *txn, uint64_t index)
{
    json_t *list = json_array();
    struct audit_record record;
    uint64_t shared = 0;

    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        if (record.index <= index) {
            shared = record.number;
            break;
        }
    }
    AUDIT_FOR_EACH (record, txn, shared) {
        char action[80];

        snprintf(action, sizeof action, BYTES_FMT, BYTES_ARG(record.kind));
        json_array_append_new(
            list, json_pack("{s:o, s:o, s:s, s:o, s:o, s:o, s:o, s:b}", "time",
                            stamp_json(txn, record.time_ms), "actor", json_of_text(record.actor),
                            "action", action, "object",
                            json_of_text(record.object.size > 0 ? record.object : record.subject),
                            "details", object_or_null(record.details), "before",
                            object_or_null(record.before), "after", object_or_null(record.after),
                            "is_urgent", (int)is_urgent(action)));
    }
    return list;
}

static json_t *tags_after(struct catalog_txn *txn, uint64_t index)
{
    json_t *list = json_array();
    struct bytes repository, tag;
    struct tag_record record;

    REPOSITORY_FOR_EACH (repository, txn, BYTES_NONE) {
        TAG_RECORD_FOR_EACH (tag, record, txn, repository) {
            if (record.index > index) {
                json_array_append_new(list,
                                      json_pack("{s:o, s:o, s:o}", "repository",
                                                json_of_text(repository), "tag", json_of_text(tag),
                                                "digest", json_of_digest(&record.digest)));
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

static void take_state(struct fork_report *fork, struct catalog *catalog, uint64_t self,
                       const struct surviving_state *log, const json_t *facts)
{
    /* A later leader may have replaced the founder's entries that were not known to be committed.
     */
    bool is_same_term = json_member_int(facts, "term", 0) == (int64_t)log->last_term;
    int64_t index = json_member_int(facts, is_same_term ? "index" : "committed", 0);
    struct member_record member;
    struct catalog_txn txn;

    catalog_read(catalog, &txn);
    fork->report =
        json_pack("{s:s, s:s, s:I, s:s?, s:o, s:o}", "from", json_member_string(facts, "from"),
                  "cluster", json_member_string(facts, "cluster"), "index", (json_int_t)index,
                  "damage", log->damage.text[0] != '\0' ? log->damage.text : NULL, "audit",
                  audit_after(&txn, (uint64_t)index), "tags", tags_after(&txn, (uint64_t)index));
    if (catalog_member(&txn, self, &member) == OK) {
        take_labels(fork, &member);
    }
    catalog_read_end(&txn);
}

static void uncommitted_cb(void *data, const struct entry *entry, const struct buffer *results)
{
    (void)data, (void)entry, (void)results;
}

/* Replays the log into a copy of the catalog in recovery/, as a recovery does. */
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
    error =
        surviving_state_apply(&(struct surviving_state_options){.directory = fork->directory,
                                                                .cluster = identity->cluster,
                                                                .id = identity->member,
                                                                .machine = catalog_machine(catalog),
                                                                .uncommitted = uncommitted_cb},
                              &log, why);
    if (error == OK) {
        take_state(fork, catalog, identity->member, &log, facts);
    }
    catalog_close(catalog);
    return error;
}

/* The name has the old cluster's id, so that a later failback does not replace the file. */
static enum error save(struct fork_report *fork, const char *from, struct reason *why)
{
    struct buffer text;
    enum error error;
    char name[64];

    snprintf(name, sizeof name, "after-fork-%s.json", from);
    snprintf(fork->path, sizeof fork->path, "%s/%s", fork->directory, name);
    buffer_init(&text, REPORT_MAX);
    json_write(&text, fork->report);
    error =
        buffer_status(&text) == OK
            ? durable_write(fork->directory, name, 0600, buffer_view(&text), why)
            : fail(why, ERROR_TOO_LARGE, "the changes after the take-over are too many to save");
    buffer_release(&text);
    return error;
}

enum error fork_report_make(struct fork_report *fork, struct reason *why)
{
    struct node_identity identity;
    struct reason inner;
    json_t *facts = NULL;
    int lock = -1;
    enum error error = durable_lock(fork->directory, &lock, why);

    error = error != OK ? error : cluster_files_identity(fork->directory, &identity, why);
    error = error != OK ? error : find_notice(fork, identity.cluster, &facts, why);
    error = error != OK ? error : recovery_files_begin(fork->directory, why);
    if (error == OK) {
        error = read_state(fork, &identity, facts, why);
        if (recovery_files_drop(fork->directory, &inner) != OK) {
            LOG_WARN("%s", inner.text);
        }
    }
    if (error == OK && !fork->is_dry_run) {
        error = save(fork, identity.cluster, why);
    }
    json_decref(facts);
    if (lock >= 0) {
        close(lock);
    }
    return error;
}
