/* The number of copies of content, for the cluster and for patterns of repositories. */

#include "base/bytes.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/byte_size.h"
#include "base/text/document.h"
#include "node/api/content/settings.h"
#include "node/api/json_body.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/api/readable.h"
#include "node/api/setting.h"
#include "node/content/wanted_copies.h"
#include "node/core/control/control.h"
#include "node/core/worker.h"
#include "raft/consensus.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/bucket/objects.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/content/settings.h"
#include "store/catalog/members.h"
#include "store/catalog/placement.h"
#include "store/catalog/table.h"

#define PLACE "the number of copies"
constexpr unsigned DOWN_MS = 5000;

/* --- showing ---------------------------------------------------------------------------------- */

/* A note if the cluster is too small for the setting, else null. */
static json_t *notice(struct catalog_txn *txn, const struct replication_setting *setting,
                      const struct placement *members)
{
    const size_t n_members = members->n, wanted = placement_wanted(members, setting->copies);
    const struct replication_setting now = setting_for_members(*setting, n_members);
    const unsigned quorum = catalog_write_quorum(txn, setting);

    if (quorum < now.write_quorum) {
        return json_sprintf(
            "a node has not finished joining, so a push is acknowledged with %u durable cop%s; "
            "this adjusts automatically when that node has caught up",
            quorum, quorum == 1 ? "y" : "ies");
    }
    if (wanted < now.copies) {
        return json_sprintf("a witness keeps no content, so content is on %zu of the %zu nodes; "
                            "this adjusts automatically when nodes join",
                            wanted, n_members);
    }
    if (now.copies == setting->copies && now.write_quorum == setting->write_quorum) {
        return json_null();
    }
    return json_sprintf(
        "the cluster has %zu node%s, so content is on %u and a push is acknowledged with %u "
        "durable copies; this adjusts automatically when nodes join",
        n_members, n_members == 1 ? "" : "s", now.copies, now.write_quorum);
}

/* Content on disks alone has no such member. */
static void add_store(json_t *object, const struct replication_setting *setting)
{
    if (setting->store != STORE_DISK) {
        json_object_set_new(object, "store", json_string(content_store_name(setting->store)));
    }
}

static json_t *copies_json(struct bytes glob, const struct replication_setting *setting)
{
    json_t *entry = repositories_entry(glob);

    json_object_set_new(entry, "copies", json_integer((json_int_t)setting->copies));
    json_object_set_new(entry, "write_quorum", json_integer((json_int_t)setting->write_quorum));
    add_store(entry, setting);
    return entry;
}

static enum error copies_list(struct api_call *call)
{
    struct replication_setting setting;
    struct placement members;
    json_t *list = json_array();
    struct settings_viewer viewer;
    struct bytes glob;

    settings_viewer_init(&viewer, call->exchange, call->txn);
    REPLICATION_SETTING_FOR_EACH (glob, setting, call->txn) {
        if (setting_is_visible(&viewer, ACTIONS_ALL, glob)) {
            json_array_append_new(list, copies_json(glob, &setting));
        }
    }
    catalog_setting(call->txn, BYTES_NONE, &setting);
    catalog_placement(call->txn, &members);
    call->answer = json_pack("{s:i, s:i, s:I, s:o, s:o}", "copies", (int)setting.copies,
                             "write_quorum", (int)setting.write_quorum, "members",
                             (json_int_t)members.n, "notice", notice(call->txn, &setting, &members),
                             "repositories", list);
    json_object_set_new(call->answer, "is_complete", json_boolean(!viewer.is_cut));
    add_store(call->answer, &setting);
    return OK;
}

static json_t *copies_export(struct catalog_txn *txn)
{
    struct replication_setting setting;
    json_t *list = json_array();
    struct bytes glob;

    catalog_setting(txn, BYTES_NONE, &setting);
    json_array_append_new(list, copies_json(BYTES_NONE, &setting));
    REPLICATION_SETTING_FOR_EACH (glob, setting, txn) {
        json_array_append_new(list, copies_json(glob, &setting));
    }
    return list;
}

/* --- changing --------------------------------------------------------------------------------- */

/* Members that can take a copy of a push, this node included. */
static size_t count_up(struct worker *worker)
{
    struct consensus_status log;
    struct placement active;
    size_t n = 0;

    placement_now(worker, &active);
    control_status(worker->control, &log);
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *member = &log.members[i];

        n += placement_count_far(&active, &member->member.id, 1) == 0 &&
             (member->member.id == log.id || member->connected ||
              (member->has_told && member->told_ms_ago < DOWN_MS));
    }
    return n;
}

/* before: the current setting, which may always be set again. */
static void find_warning(struct worker *worker, const struct replication_setting *before,
                         const struct replication_setting *setting, size_t n_members,
                         struct reason *warning)
{
    size_t n_up = count_up(worker);

    if (setting->write_quorum > before->write_quorum && setting->write_quorum <= n_members &&
        setting->write_quorum > n_up) {
        reason_set(warning,
                   "only %zu of the %zu nodes are up, so every push that waits for %u copies would "
                   "be refused",
                   n_up, n_members, setting->write_quorum);
    }
}

/* Cold content returns to the disks: each member needs room for its share. That is an upper bound,
 * since other settings may keep some of it in the bucket. */
static void find_lack_of_room(struct api_call *call, struct bytes glob, unsigned copies,
                              struct reason *warning)
{
    struct usage usage = {.bytes = UINT64_MAX};
    char needed[BYTE_SIZE_TEXT_MAX], left[BYTE_SIZE_TEXT_MAX];
    struct objects_count objects;
    struct consensus_status log;
    struct placement placement;
    uint64_t share;
    size_t n;

    catalog_count_objects(call->txn, &objects);
    if (glob.size > 0) {
        catalog_usage_of(call->txn, glob, &usage);
    }
    catalog_placement(call->txn, &placement);
    n = placement.n - placement.n_witnesses;
    share = usage.bytes < objects.cold.bytes ? usage.bytes : objects.cold.bytes;
    share = copies < n ? share / n * copies : share;
    control_status(call->worker->control, &log);
    for (size_t i = 0; i < log.n_members; i++) {
        const struct member_status *one = &log.members[i];
        uint64_t cached = catalog_count_cache(call->txn, one->member.id).bytes;
        uint64_t room = one->free_bytes > one->kept_free ? one->free_bytes - one->kept_free : 0;

        if (one->has_told && !placement_is_witness(&placement, one->member.id) &&
            placement_count_far(&placement, &one->member.id, 1) == 0 && share > cached + room) {
            byte_size_format(share - cached, needed);
            byte_size_format(room, left);
            reason_set(warning,
                       "up to %s would move from the bucket back to each node, but one node has "
                       "room for only %s",
                       needed, left);
        }
    }
}

static enum error read_store(struct api_call *call, enum content_store *store)
{
    bool is_given = json_object_get(call->body, "store") != NULL;

    if (is_given && !content_store_parse(json_member_bytes(call->body, "store"), store)) {
        return fail(call->why, ERROR_INVALID, "store must be disk, both or bucket");
    }
    return OK;
}

/* Members that a request omits stay as they were before. In a file, they have their defaults. */
static enum error read_setting(struct api_call *call, const struct replication_setting *before,
                               struct replication_setting *out)
{
    bool is_file = call->exchange == NULL;
    int64_t copies = is_file ? COPIES_DEFAULT : before->copies, quorum = before->write_quorum;
    enum error error = document_int(call->body, PLACE, "copies", 1, COPIES_MAX, &copies, call->why);

    if (is_file) {
        quorum = WRITE_QUORUM_DEFAULT < copies ? WRITE_QUORUM_DEFAULT : copies;
    }
    error = error != OK ? error
                        : document_int(call->body, PLACE, "write_quorum", 1, COPIES_MAX, &quorum,
                                       call->why);
    *out = (struct replication_setting){(unsigned)copies, (unsigned)quorum,
                                        is_file ? STORE_DISK : before->store};
    return error != OK ? error : read_store(call, &out->store);
}

static enum error copies_put(struct api_call *call)
{
    struct placement members;
    struct replication_setting before, setting;
    struct reason warning = {""};
    struct bytes glob = BYTES_NONE;
    enum error error = setting_check_call(KIND_COPIES, call, PLACE);

    error = error != OK ? error : repositories_read(call, PLACE, &glob);
    if (error != OK) {
        return error;
    }
    catalog_placement(call->txn, &members);
    catalog_setting(call->txn, glob, &before);
    error = read_setting(call, &before, &setting);
    /* The plan for a file must not depend on which nodes are up. */
    if (error == OK && call->exchange != NULL) {
        find_warning(call->worker, &before, &setting, members.n, &warning);
        if (before.store == STORE_BUCKET && setting.store != STORE_BUCKET) {
            find_lack_of_room(call, glob, setting.copies, &warning);
        }
        error = json_body_check_force(call, PLACE, &warning, "replication update");
    }
    if (error == OK) {
        command_settings_put(call->command, call->id, call->actor, glob, &setting);
        call->answer = json_pack("{s:o, s:i, s:i, s:o}", "repositories", json_of_text_or_null(glob),
                                 "copies", (int)setting.copies, "write_quorum",
                                 (int)setting.write_quorum, "notice",
                                 notice(call->txn, &setting, &members));
        add_store(call->answer, &setting);
    }
    return error;
}

static enum error copies_delete(struct api_call *call)
{
    static const struct replication_setting none = {0, 0};
    struct bytes glob;
    enum error error;

    if (call->exchange == NULL && call->name.size == 0) {
        return OK; /* The cluster's own setting stays if the files omit it. */
    }
    error = repositories_required(call, &glob);
    if (error == OK) {
        command_settings_put(call->command, call->id, call->actor, glob, &none);
    }
    return error;
}

const struct setting_handler copies_handler = {&form_kinds[KIND_COPIES], copies_export, copies_put,
                                               copies_delete};

const struct route routes_copies[] = {
    API_ROUTE(HTTP_GET_ | HTTP_HEAD_, "/api/v1/settings", ACCESS_LOGIN, .view = copies_list),
    API_ROUTE(HTTP_PUT_, "/api/v1/settings", ACCESS_ADMIN, .body = API_BODY_JSON,
              .setting = &copies_handler, .change = copies_put),
    API_ROUTE(HTTP_DELETE_, "/api/v1/settings", ACCESS_ADMIN, .change = copies_delete),
    {},
};
