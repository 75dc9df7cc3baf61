#include "node/api/cluster/lost_changes.h"

#include "base/json.h"
#include "node/api/cluster/cluster_view.h"
#include "node/api/operation.h"
#include "node/core/worker.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/recovery/old_nodes.h"
#include "store/catalog/sites.h"

#include <inttypes.h>

constexpr int WARNING_MAX = 1024;

/* The nodes that need an administrator. Each belongs to the report of the first node that covers
 * it, which may be its own. */
struct groups {
    struct old_node nodes[OLD_NODES_MAX];
    size_t first[OLD_NODES_MAX];
    size_t n;
};

static void groups_read(struct catalog_txn *txn, struct groups *out)
{
    out->n = catalog_open_old_nodes(txn, out->nodes);
    for (size_t i = 0; i < out->n; i++) {
        size_t k = 0;

        while (k < i && (out->first[k] != k || !old_node_covers(&out->nodes[k], &out->nodes[i]))) {
            k++;
        }
        out->first[i] = k;
    }
}

bool lost_changes_exist(struct catalog_txn *txn)
{
    struct old_node nodes[OLD_NODES_MAX];

    return catalog_open_old_nodes(txn, nodes) > 0;
}

/* --- warnings --------------------------------------------------------------------------------- */

static const struct {
    const char *code;
    const char *reason; /* Why its changes are unknown. It follows the node's name. */
} states[] = {
    [OLD_NODE_SILENT] = {"silent",
                         "is fenced, but has sent no report. Wait while it reads its log"},
    [OLD_NODE_FAILED] = {"failed", "is fenced, but could not send a report. Fix the error in its "
                                   "log, and restart it"},
    [OLD_NODE_REPLACED] = {"replaced", "was replaced without a report. Look for after-fork-*.json "
                                       "in its data directory"},
    [OLD_NODE_DAMAGED] = {"damaged", NULL},
    [OLD_NODE_REPORTED] = {"reported", NULL},
};

static json_t *warning_json(struct catalog_txn *txn, const struct old_node *node)
{
    struct site_record site;
    struct buffer text;
    json_t *warning;

    catalog_active_site(txn, &site);
    buffer_init(&text, WARNING_MAX);
    if (old_node_has_report(node)) {
        buffer_print(&text,
                     BYTES_FMT " of the old cluster has %" PRIu64 " change%s that this cluster "
                               "lacks%s. To see what to repeat, run `caisson site show " BYTES_FMT
                               "` as an administrator. Afterwards",
                     BYTES_ARG(node->name), node->n_changes, node->n_changes == 1 ? "" : "s",
                     node->state == OLD_NODE_DAMAGED
                         ? ", and an unknown number in a damaged part of its log"
                         : "",
                     BYTES_ARG(site.name));
    } else {
        buffer_print(&text,
                     "it is unknown which changes this cluster lacks, because " BYTES_FMT
                     " of the old cluster %s. To go on without knowing",
                     BYTES_ARG(node->name), states[node->state].reason);
    }
    buffer_print(&text, ", run `caisson site forget " BYTES_FMT "`", BYTES_ARG(node->name));
    warning = json_of_text(buffer_view(&text));
    buffer_release(&text);
    return warning;
}

void lost_changes_add_warnings(struct worker *worker, json_t *cluster)
{
    struct catalog_txn txn;
    struct groups groups;

    catalog_read(worker->catalog, &txn);
    groups_read(&txn, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        if (groups.first[i] == i) {
            cluster_add_warning(cluster, "lost-changes", warning_json(&txn, &groups.nodes[i]));
        }
    }
    catalog_read_end(&txn);
}

/* --- reports ---------------------------------------------------------------------------------- */

static void copy_members(json_t *to, const struct old_node *node, const char *const *keys)
{
    json_t *summary = NULL;

    if (json_parse(node->summary, OLD_NODE_SUMMARY_MAX, &summary, NULL) != OK) {
        return;
    }
    for (; *keys != NULL; keys++) {
        if (json_object_get(summary, *keys) != NULL) {
            json_object_set(to, *keys, json_object_get(summary, *keys));
        }
    }
    json_decref(summary);
}

/* Sets "here" in each tag or image to what its name stands for in this cluster now. */
static void mark(struct catalog_txn *txn, const json_t *images)
{
    json_t *image;
    size_t i;

    json_array_foreach(images, i, image)
    {
        struct bytes repository = json_member_bytes(image, "repository");
        struct bytes name = json_member_bytes(image, "tag");
        struct manifest_record manifest;
        struct tag_record tag;
        bool is_here = name.size > 0
                           ? catalog_tag(txn, repository, name, &tag) == OK
                           : digest_parse(json_member_bytes(image, "digest"), &tag.digest) == OK &&
                                 catalog_manifest(txn, repository, &tag.digest, &manifest) == OK;

        json_object_set_new(image, "here", is_here ? json_of_digest(&tag.digest) : json_null());
    }
}

static json_t *report_json(struct catalog_txn *txn, const struct groups *groups, size_t first)
{
    static const char *const changes[] = {"counts", "audit", "tags", "images", NULL};
    static const char *const files[] = {"file", "layout", "importable", "missing_files", NULL};
    const struct old_node *node = &groups->nodes[first];
    json_t *nodes = json_array();
    json_t *report = json_pack("{s:o, s:s, s:o, s:o}", "node", json_of_text(node->name), "state",
                               states[node->state].code, "warning", warning_json(txn, node),
                               "nodes", nodes);

    copy_members(report, node, changes);
    mark(txn, json_object_get(report, "tags"));
    mark(txn, json_object_get(report, "images"));
    for (size_t i = first; i < groups->n; i++) {
        if (groups->first[i] == first) {
            json_t *one = json_pack("{s:o}", "node", json_of_text(groups->nodes[i].name));

            copy_members(one, &groups->nodes[i], files);
            json_array_append_new(nodes, one);
        }
    }
    return report;
}

static enum error reports_list(struct api_call *call)
{
    json_t *reports = json_array();
    struct groups groups;

    groups_read(call->txn, &groups);
    for (size_t i = 0; i < groups.n; i++) {
        if (groups.first[i] == i) {
            json_array_append_new(reports, report_json(call->txn, &groups, i));
        }
    }
    call->answer = json_pack("{s:o}", "reports", reports);
    return OK;
}

static enum error node_forget(struct api_call *call)
{
    struct old_node nodes[OLD_NODES_MAX];
    size_t n = catalog_open_old_nodes(call->txn, nodes);
    struct fence_record fence;

    for (size_t i = 0; i < n; i++) {
        if (bytes_equal(nodes[i].name, call->name)) {
            command_old_node_forget(call->command, call->id, call->actor, nodes[i].id);
            return OK;
        }
    }
    if (!catalog_fence(call->txn, &fence)) {
        fence.n_targets = 0;
    }
    for (size_t i = 0; i < fence.n_targets; i++) {
        if (bytes_equal(fence.targets[i].name, call->name)) {
            command_fence_end(call->command, call->id, call->actor, fence.targets[i].id, true);
            return OK;
        }
    }
    return fail(call->why, ERROR_NOT_FOUND,
                "no node of that name waits to be fenced or has changes that this cluster lacks: "
                "`caisson status` lists those that do");
}

const struct route routes_lost_changes[] = {
    API_ROUTE(HTTP_GET_, "/api/v1/lost-changes", ACCESS_ADMIN, .view = reports_list),
    API_ROUTE(HTTP_DELETE_, "/api/v1/unfenced/{node}", ACCESS_ADMIN, .reads_first = true,
              .change = node_forget),
    {},
};
