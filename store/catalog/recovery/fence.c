#include "store/catalog/recovery/fence.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

/* In TABLE_META: [cluster, site, notice, [[id, name, data_address], ...]]. */
#define FENCE_KEY BYTES_LITERAL("fence")
#define TEXT_MAX  255

static void fence_store(struct catalog_txn *txn, const struct fence_record *fence)
{
    struct buffer value;

    buffer_init(&value, 2 * FENCE_NOTICE_MAX);
    pack_array(&value, 4);
    pack_string(&value, fence->cluster);
    pack_string(&value, fence->site);
    pack_bin(&value, fence->notice);
    pack_array(&value, fence->n_targets);
    for (size_t i = 0; i < fence->n_targets; i++) {
        pack_array(&value, 3);
        pack_uint(&value, fence->targets[i].id);
        pack_string(&value, fence->targets[i].name);
        pack_string(&value, fence->targets[i].data_address);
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
    for (size_t n = unpack_array(&in); out->n_targets < n && out->n_targets < MEMBERS_MAX;) {
        struct fence_target *target = &out->targets[out->n_targets++];

        unpack_array_of(&in, 3);
        target->id = unpack_uint(&in);
        target->name = unpack_string(&in, TEXT_MAX);
        target->data_address = unpack_string(&in, TEXT_MAX);
    }
    record_check(&in, TABLE_META);
    return catalog_cluster(txn, &cluster) == OK && bytes_equal(cluster.id, out->cluster);
}

void fence_begin(struct catalog_txn *txn, struct bytes cluster, uint64_t founder,
                 struct bytes notice)
{
    struct fence_record fence = {.cluster = cluster, .notice = notice};
    struct member_record member;

    MEMBER_FOR_EACH (member, txn) {
        if (member.id == founder) {
            fence.site = member_site(&member.labels);
        } else {
            fence.targets[fence.n_targets++] =
                (struct fence_target){member.id, member.name, member.data_address};
        }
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
    uint64_t id;

    unpack_array_of(body, 2);
    id = unpack_uint(body);
    is_forgotten = unpack_bool(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!catalog_fence(context->txn, &fence)) {
        fence.n_targets = 0;
    }
    for (size_t i = 0; i < fence.n_targets; i++) {
        if (fence.targets[i].id == id) {
            json_t *details = json_pack("{s:o}", "node", json_of_text(fence.targets[i].name));

            fence.targets[i] = fence.targets[--fence.n_targets];
            fence_store(context->txn, &fence);
            audit_append(context, is_forgotten ? "site.node-forgotten" : "site.node-fenced",
                         BYTES_NONE, BYTES_NONE, details);
            return;
        }
    }
    (void)outcome_fail(outcome, ERROR_NOT_FOUND, "that node is already fenced or forgotten");
}
