#include "store/catalog/recovery/old_nodes.h"

#include "base/assert.h"
#include "base/json.h"
#include "base/pack.h"
#include "store/catalog/apply.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/command.h"
#include "store/catalog/table.h"

/* In TABLE_META, under PREFIX and the id: [id, name, state, is_forgotten, from, term, index,
 * committed, n_changes, fingerprint, summary]. */
#define PREFIX BYTES_LITERAL("old-node/")
constexpr int FIELDS = 11;
constexpr int TEXT_MAX = 255;

#define OLD_NODE_FOR_EACH(node, txn)                                                               \
    RECORD_FOR_EACH (node, table_cursor_under(txn, TABLE_META, PREFIX), node_next)

/* --- records ---------------------------------------------------------------------------------- */

static void node_pack(struct buffer *out, const struct old_node *node)
{
    pack_array(out, FIELDS);
    pack_uint(out, node->id);
    pack_string(out, node->name);
    pack_uint(out, node->state);
    pack_bool(out, node->is_forgotten);
    pack_string(out, node->from);
    pack_uint(out, node->term);
    pack_uint(out, node->index);
    pack_uint(out, node->committed);
    pack_uint(out, node->n_changes);
    pack_string(out, node->fingerprint);
    pack_bin(out, node->is_forgotten ? BYTES_NONE : node->summary);
}

static void node_unpack(struct unpacker *in, struct old_node *out)
{
    uint64_t state;

    unpack_array_of(in, FIELDS);
    out->id = unpack_uint(in);
    out->name = unpack_string(in, TEXT_MAX);
    state = unpack_uint(in);
    out->state = state <= OLD_NODE_REPORTED ? (enum old_node_state)state : OLD_NODE_FAILED;
    out->is_forgotten = unpack_bool(in);
    out->from = unpack_string(in, TEXT_MAX);
    out->term = unpack_uint(in);
    out->index = unpack_uint(in);
    out->committed = unpack_uint(in);
    out->n_changes = unpack_uint(in);
    out->fingerprint = unpack_string(in, TEXT_MAX);
    out->summary = unpack_bin(in, OLD_NODE_SUMMARY_MAX);
}

static void node_read(struct bytes value, struct old_node *out)
{
    struct unpacker in;

    unpack_start(&in, value);
    node_unpack(&in, out);
    record_check(&in, TABLE_META);
}

static bool node_next(struct table_cursor *cursor, struct old_node *out)
{
    if (!table_cursor_next(cursor)) {
        return false;
    }
    node_read(cursor->value, out);
    return true;
}

static struct bytes key_of(uint64_t id, struct table_key *key)
{
    table_key_init(key);
    table_key_add(key, PREFIX);
    table_key_add_uint(key, id);
    return table_key_view(key);
}

static void node_store(struct catalog_txn *txn, const struct old_node *node)
{
    struct table_key key;
    struct buffer value;

    buffer_init(&value, 2 * OLD_NODE_SUMMARY_MAX);
    node_pack(&value, node);
    CHECK(buffer_status(&value) == OK);
    table_put(txn, TABLE_META, key_of(node->id, &key), buffer_view(&value));
    buffer_release(&value);
}

bool catalog_old_node(struct catalog_txn *txn, uint64_t id, struct old_node *out)
{
    struct table_key key;
    struct bytes value;

    if (table_get(txn, TABLE_META, key_of(id, &key), &value) != OK) {
        return false;
    }
    node_read(value, out);
    return true;
}

bool old_node_has_report(const struct old_node *node)
{
    return node->state == OLD_NODE_DAMAGED || node->state == OLD_NODE_REPORTED;
}

static bool is_open(const struct old_node *node)
{
    return !node->is_forgotten && (node->state != OLD_NODE_REPORTED || node->n_changes > 0);
}

static bool has_longer_log(const struct old_node *node, const struct old_node *other)
{
    return node->term != other->term ? node->term > other->term : node->index > other->index;
}

size_t catalog_open_old_nodes(struct catalog_txn *txn, struct old_node out[OLD_NODES_MAX])
{
    struct old_node node;
    size_t n = 0;

    OLD_NODE_FOR_EACH(node, txn)
    {
        size_t at = n;

        if (!is_open(&node)) {
            continue;
        }
        CHECK(n < OLD_NODES_MAX);
        for (; at > 0 && has_longer_log(&node, &out[at - 1]); at--) {
            out[at] = out[at - 1];
        }
        out[at] = node;
        n++;
    }
    return n;
}

/* If two logs end in the same term, the shorter one is the beginning of the longer one. A log
 * that is committed beyond the end of another one lacks only entries that were never committed. */
bool old_node_covers(const struct old_node *node, const struct old_node *other)
{
    return node->state == OLD_NODE_REPORTED && other->state == OLD_NODE_REPORTED &&
           bytes_equal(node->from, other->from) &&
           (bytes_equal(node->fingerprint, other->fingerprint) ||
            (node->term == other->term && node->index >= other->index) ||
            node->committed >= other->index);
}

/* --- old-node.report: the record -------------------------------------------------------------- */

void command_old_node_report(struct buffer *out, const struct command_id *id, struct bytes actor,
                             const struct old_node *node)
{
    command_begin(out, COMMAND_OLD_NODE_REPORT, id, actor);
    node_pack(out, node);
}

/* Removes a record that needs no administrator, if the limit is reached. */
static bool make_room(struct catalog_txn *txn)
{
    struct old_node node;
    struct table_key key;
    bool has_spare = false;
    uint64_t spare = 0;
    size_t n = 0;

    OLD_NODE_FOR_EACH(node, txn)
    {
        n++;
        if (!is_open(&node)) {
            has_spare = true;
            spare = node.id;
        }
    }
    return n < OLD_NODES_MAX ||
           (has_spare && table_delete(txn, TABLE_META, key_of(spare, &key)) == OK);
}

static bool is_dealt_with(struct catalog_txn *txn, const struct old_node *node)
{
    struct old_node other;

    OLD_NODE_FOR_EACH(other, txn)
    {
        if (other.is_forgotten && old_node_covers(&other, node)) {
            return true;
        }
    }
    return false;
}

void apply_old_node_report(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    struct old_node node, before;
    bool is_known, is_target;

    node_unpack(body, &node);
    if (!body_check(body, outcome)) {
        return;
    }
    is_known = catalog_old_node(context->txn, node.id, &before);
    is_target = catalog_is_fence_target(context->txn, node.id);
    if (is_known && old_node_has_report(&before)) {
        (void)outcome_fail(outcome, ERROR_EXISTS, "that node has already reported");
        return;
    }
    if (!is_target && !old_node_has_report(&node)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "that node is already fenced or forgotten");
        return;
    }
    if (!is_known && !make_room(context->txn)) {
        (void)outcome_fail(outcome, ERROR_TOO_LARGE, "too many old nodes are not forgotten yet");
        return;
    }
    node.is_forgotten = is_dealt_with(context->txn, &node);
    node_store(context->txn, &node);
    if (node.state != OLD_NODE_SILENT && node.state != OLD_NODE_FAILED) {
        fence_remove(context->txn, node.id);
    }
    if (is_target && !is_known) {
        audit_append(context, "site.node-fenced", BYTES_NONE, BYTES_NONE,
                     json_pack("{s:o}", "node", json_of_text(node.name)));
    }
}

/* --- old-node.forget: [id] -------------------------------------------------------------------- */

void command_old_node_forget(struct buffer *out, const struct command_id *id, struct bytes actor,
                             uint64_t node)
{
    command_begin(out, COMMAND_OLD_NODE_FORGET, id, actor);
    pack_array(out, 1);
    pack_uint(out, node);
}

static void forget(const struct command_context *context, uint64_t id)
{
    struct old_node node;
    json_t *details;

    CHECK(catalog_old_node(context->txn, id, &node));
    details =
        json_pack("{s:o, s:o*}", "node", json_of_text(node.name), "changes",
                  old_node_has_report(&node) ? json_integer((json_int_t)node.n_changes) : NULL);
    node.is_forgotten = true;
    node_store(context->txn, &node);
    fence_remove(context->txn, id);
    audit_append(context, "site.node-forgotten", BYTES_NONE, BYTES_NONE, details);
}

void apply_old_node_forget(const struct command_context *context, struct unpacker *body,
                           struct outcome *outcome)
{
    uint64_t id, covered[OLD_NODES_MAX];
    struct old_node named, node;
    size_t n = 0;

    unpack_array_of(body, 1);
    id = unpack_uint(body);
    if (!body_check(body, outcome)) {
        return;
    }
    if (!catalog_old_node(context->txn, id, &named) || !is_open(&named)) {
        (void)outcome_fail(outcome, ERROR_NOT_FOUND, "that node is already forgotten");
        return;
    }
    OLD_NODE_FOR_EACH(node, context->txn)
    {
        if (node.id == id || (is_open(&node) && old_node_covers(&named, &node))) {
            CHECK(n < OLD_NODES_MAX);
            covered[n++] = node.id;
        }
    }
    for (size_t i = 0; i < n; i++) {
        forget(context, covered[i]);
    }
}
