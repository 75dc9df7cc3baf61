#ifndef NODE_ACCESS_OWNER_RIGHTS_H
#define NODE_ACCESS_OWNER_RIGHTS_H

#include "base/bytes.h"
#include "node/access/decision.h"
#include "store/catalog/config/owners.h"
#include "store/catalog/name_set.h"

/* Who may read and change the settings of an owner (store/catalog/config/owners.h). An empty owner
 * is the cluster. Lists, exports and plans ask this. Whether a change takes effect is decided by
 * store/catalog/config/lead_commands.h. The view needs a catalog. */

/* Does the caller have audit or admin on the cluster, or on all of the owner's pattern? */
bool owner_may_read(const struct access_view *view, struct bytes owner);
/* Does the caller have admin on one of them? The request's commands then depend on that right. */
bool owner_may_change(const struct access_view *view, struct bytes owner);
/* Does the caller have the action (enum action) on all of any pattern? */
bool owner_rights_exist(const struct access_view *view, unsigned action);

/* Answers owner_may_read() for many settings, and is fast for those of other teams. It lasts as
 * long as the view's transaction and identity. */
struct owner_reader {
    bool reads_all;
    /* Private. */
    struct access_view view;
    struct names patterns, groups;
};

void owner_reader_open(struct owner_reader *reader, const struct access_view *view);
void owner_reader_close(struct owner_reader *reader);
bool owner_reader_sees_owner(const struct owner_reader *reader, struct bytes owner);
/* By the setting's stored owner. Members also see their own groups. */
bool owner_reader_sees(const struct owner_reader *reader, enum owned_kind kind, struct bytes name);

#endif
