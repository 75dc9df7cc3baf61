#include "store/catalog/recovery/fence.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

#include <string.h>

/* In TABLE_META: [cluster, site, notice, [[id, name, data_address, notice], ...]]. A target's
 * notice is empty unless it is that of an earlier take-over. */
#define FENCE_KEY BYTES_LITERAL("fence")
constexpr int TEXT_MAX = 255;

static void fence_store(struct catalog_txn *txn, const struct fence_record *fence)
{
    struct buffer value;

    buffer_init(&value, (size_t)(FENCE_TARGETS_MAX + 2) * FENCE_NOTICE_MAX);
    pack_array(&value, 4);
    pack_string(&value, fence->cluster);
    pack_string(&value, fence->site);
    pack_bin(&value, fence->notice);
    pack_array(&value, fence->n_targets);
    for (size_t i = 0; i < fence->n_targets; i++) {
        const struct fence_target *target = &fence->targets[i];

        pack_array(&value, 4);
        pack_uint(&value, target->id);
        pack_string(&value, target->name);
        pack_string(&value, target->data_address);
        pack_bin(&value, bytes_equal(target->notice, fence->notice) ? BYTES_NONE : target->notice);
    }
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, FENCE_KEY, buffer_view(&value));
    buffer_release(&value);
}

bool catalog_fence(struct catalog_txn *txn, struct fence_record *out)
{
    struct cluster_record cluster;
    struct unpacker in;
    struct bytes value;

    if (table_get(txn, TABLE_META, FENCE_KEY, &value) != OK) {
        return false;
    }
    unpack_start(&in, value);
    unpack_array_of(&in, 4);
    out->cluster = unpack_string(&in, TEXT_MAX);
    out->site = unpack_string(&in, TEXT_MAX);
    out->notice = unpack_bin(&in, FENCE_NOTICE_MAX);
    out->n_targets = 0;
    for (size_t n = unpack_array(&in); out->n_targets < n && out->n_targets < FENCE_TARGETS_MAX;) {
        struct fence_target *target = &out->targets[out->n_targets++];

        unpack_array_of(&in, 4);
        target->id = unpack_uint(&in);
        target->name = unpack_string(&in, TEXT_MAX);
        target->data_address = unpack_string(&in, TEXT_MAX);
        target->notice = unpack_bin(&in, FENCE_NOTICE_MAX);
        if (target->notice.size == 0) {
            target->notice = out->notice;
        }
    }
    record_check(&in, TABLE_META);
    return catalog_cluster(txn, &cluster) == OK && bytes_equal(cluster.id, out->cluster);
}

/* It keeps the order. A member can be a target of two take-overs, and only the later one may
 * remain when it answers, because the earlier notice can move it into the lost cluster. */
static void remove_target(struct fence_record *fence, size_t i)
{
    fence->n_targets--;
    memmove(&fence->targets[i], &fence->targets[i + 1],
            (fence->n_targets - i) * sizeof fence->targets[0]);
}

static bool find_target(struct catalog_txn *txn, uint64_t id, struct fence_record *fence, size_t *i)
{
    if (!catalog_fence(txn, fence)) {
        return false;
    }
    for (*i = 0; *i < fence->n_targets; ++*i) {
        if (fence->targets[*i].id == id) {
            return true;
        }
    }
    return false;
}

bool catalog_is_fence_target(struct catalog_txn *txn, uint64_t id)
{
    struct fence_record fence;
    size_t i;

    return find_target(txn, id, &fence, &i);
}

void fence_remove(struct catalog_txn *txn, uint64_t id)
{
    struct fence_record fence;
    size_t i;

    while (find_target(txn, id, &fence, &i)) {
        remove_target(&fence, i);
        fence_store(txn, &fence);
    }
}

void fence_begin(struct catalog_txn *txn, struct bytes cluster, uint64_t founder,
                 struct bytes notice)
{
    struct member_record member;
    struct fence_record fence;

    if (!catalog_fence(txn, &fence)) {
        fence = (struct fence_record){};
    }
    fence.cluster = cluster;
    fence.notice = notice;
    MEMBER_FOR_EACH (member, txn) {
        if (member.id == founder) {
            fence.site = member_site(&member.labels);
            continue;
        }
        if (fence.n_targets == FENCE_TARGETS_MAX) {
            remove_target(&fence, 0);
        }
        fence.targets[fence.n_targets++] =
            (struct fence_target){member.id, member.name, member.data_address, notice};
    }
    fence_store(txn, &fence);
}

/* --- fence.end: [target, is_forgotten] -------------------------------------------------------- */

void command_fence_end(struct buffer *out, const struct command_id *id, struct bytes actor,
                       uint64_t target, bool is_forgotten)
{
    command_begin(out, COMMAND_FENCE_END, id, actor);
    pack_array(out, 2);
    pack_uint(out, target);
    pack_bool(out, is_forgotten);
}

void apply_fence_end(const struct command_context *context, struct unpacker *body,
                     struct outcome *outcome)
{
    struct fence_record fence;
    bool is_forgotten;
    json_t *details;
    uint64_t id;
    size_t i;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    is_forgotten = unpack_bool(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!find_target(context->txn, id, &fence, &i)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "that node is already fenced or forgotten");
        return;
    }
    details = json_pack("{s:o}", "node", json_of_text(fence.targets[i].name));
    remove_target(&fence, i);
    fence_store(context->txn, &fence);
    audit_append(context, is_forgotten ? "site.node-forgotten" : "site.node-fenced", BYTES_NONE,
                 BYTES_NONE, details);
}
