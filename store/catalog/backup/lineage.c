#include "store/catalog/backup/lineage.h"

#include "base/bytes.h"
#include "base/json.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/members.h"

#include <stdio.h>
#include <string.h>

static void copy_id(struct bytes id, char out[LINEAGE_ID_SIZE])
{
    snprintf(out, LINEAGE_ID_SIZE, BYTES_FMT, BYTES_ARG(id));
}

static void add_ancestor(struct lineage *lineage, struct bytes cluster, uint64_t index)
{
    if (cluster.size > 0 && lineage->n_ancestors < LINEAGE_ANCESTORS_MAX) {
        struct ancestor *ancestor = &lineage->ancestors[lineage->n_ancestors++];

        copy_id(cluster, ancestor->cluster);
        ancestor->index = index;
    }
}

/* The records of store/catalog/recovery/note.c. Their details name the ancestor as "from". */
static bool begins_cluster(struct bytes kind)
{
    return bytes_equal_string(kind, "cluster.restored") ||
           bytes_equal_string(kind, "cluster.recovered") ||
           bytes_equal_string(kind, "site.taken-over");
}

void catalog_lineage(struct catalog_txn *txn, struct lineage *out)
{
    struct cluster_record cluster;
    struct audit_record record;

    *out = (struct lineage){.n_ancestors = 0};
    if (catalog_cluster(txn, &cluster) == OK) {
        copy_id(cluster.id, out->cluster);
    }
    AUDIT_FOR_EACH_BACK (record, txn, 0) {
        json_t *details = NULL;

        if (begins_cluster(record.kind) &&
            json_parse(record.details, AUDIT_DETAILS_MAX, &details, NULL) == OK) {
            /* The record is from the first entry after the inherited ones. */
            add_ancestor(out, json_member_bytes(details, "from"), record.index - 1);
            json_decref(details);
        }
    }
}

bool lineage_includes(const struct lineage *lineage, const char *cluster, uint64_t index)
{
    for (size_t i = 0; i < lineage->n_ancestors; i++) {
        if (strcmp(lineage->ancestors[i].cluster, cluster) == 0) {
            return index <= lineage->ancestors[i].index;
        }
    }
    return strcmp(lineage->cluster, cluster) == 0;
}

void lineage_write(const struct lineage *lineage, json_t *object)
{
    json_t *ancestors = json_array();

    for (size_t i = 0; i < lineage->n_ancestors; i++) {
        json_array_append_new(ancestors,
                              json_pack("{s:s, s:I}", "cluster", lineage->ancestors[i].cluster,
                                        "index", (json_int_t)lineage->ancestors[i].index));
    }
    json_object_set_new(object, "cluster", json_string(lineage->cluster));
    if (lineage->n_ancestors > 0) {
        json_object_set(object, "ancestors", ancestors);
    }
    json_decref(ancestors);
}

void lineage_read(const json_t *object, struct lineage *out)
{
    const json_t *ancestors = json_object_get(object, "ancestors");

    *out = (struct lineage){.n_ancestors = 0};
    copy_id(json_member_bytes(object, "cluster"), out->cluster);
    for (size_t i = 0; i < json_array_size(ancestors); i++) {
        const json_t *ancestor = json_array_get(ancestors, i);
        int64_t index = json_member_int(ancestor, "index", 0);

        add_ancestor(out, json_member_bytes(ancestor, "cluster"), index > 0 ? (uint64_t)index : 0);
    }
}
