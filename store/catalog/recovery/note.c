#include "store/catalog/recovery/note.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "store/catalog/audit/trail.h"
#include "store/catalog/recovery/recovery.h"

#define TAKEN_OVER "site.taken-over"
#define RECOVERED  "cluster.recovered"
#define RESTORED   "cluster.restored"

void recovery_note(const struct command_context *context, const char *old_cluster,
                   const struct recovery *recovery, json_t *left)
{
    json_t *details = json_pack("{s:s, s:s%, s:s%, s:o, s:I}", "from", old_cluster, "cluster",
                                (const char *)recovery->cluster.id.data, recovery->cluster.id.size,
                                "member", (const char *)recovery->first.name.data,
                                recovery->first.name.size, "left", left, "committed",
                                (json_int_t)recovery->committed);

    CHECK(details != NULL);
    audit_append(context, recovery->is_take_over ? TAKEN_OVER : RECOVERED, BYTES_NONE, BYTES_NONE,
                 details);
}

void adoption_note(const struct command_context *context, struct bytes old_cluster)
{
    json_t *details = json_pack("{s:s%}", "from", (const char *)old_cluster.data, old_cluster.size);

    audit_append(context, RESTORED, BYTES_NONE, BYTES_NONE, details);
}

bool note_begins_cluster(struct bytes kind)
{
    return bytes_equal_string(kind, TAKEN_OVER) || bytes_equal_string(kind, RECOVERED) ||
           bytes_equal_string(kind, RESTORED);
}
