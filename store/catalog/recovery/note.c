#include "store/catalog/recovery/note.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/recovery/recovery.h"

void recovery_note(const struct command_context *context, const char *old_cluster,
                   const struct recovery *recovery, json_t *left)
{
    json_t *details = json_pack("{s:s, s:s%, s:s%, s:o, s:I}", "from", old_cluster, "cluster",
                                (const char *)recovery->cluster.id.data, recovery->cluster.id.size,
                                "member", (const char *)recovery->first.name.data,
                                recovery->first.name.size, "left", left, "committed",
                                (json_int_t)recovery->committed);

    CHECK(details != NULL);
    audit_append(context, recovery->is_take_over ? "site.taken-over" : "cluster.recovered",
                 BYTES_NONE, BYTES_NONE, details);
}

void adoption_note(const struct command_context *context, struct bytes old_cluster)
{
    json_t *details = json_pack("{s:s%}", "from", (const char *)old_cluster.data, old_cluster.size);

    audit_append(context, "cluster.restored", BYTES_NONE, BYTES_NONE, details);
}
