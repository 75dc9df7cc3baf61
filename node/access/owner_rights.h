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

/* If the caller is granted admin on all of the owner, but a deny rule or the limits of their key
 * take that away: puts a sentence that names the cause into `why`, and returns true. An empty owner
 * stands for any pattern of such a grant. */
bool owner_explain_obstacle(const struct access_view *view, struct bytes owner, struct reason *why);
/* May the caller read their own account and groups? A registry token may not, nor a key whose
 * limits lack audit. */
bool caller_reads_self(const struct access_view *view);

/* Answers owner_may_read() for many settings, and is fast for those of other teams. It lasts as
 * long as the view's transaction and identity. */
struct owner_reader {
    bool reads_all;
    /* Private. */
    struct access_view view;
    bool reads_self;
    struct names patterns, groups;
};

void owner_reader_open(struct owner_reader *reader, const struct access_view *view);
void owner_reader_close(struct owner_reader *reader);
bool owner_reader_sees_owner(const struct owner_reader *reader, struct bytes owner);
/* Is the setting part of what the caller audits (store/catalog/config/team_reading.h)? All leads
 * and auditors of a team get the same answer. */
bool owner_reader_reviews(const struct owner_reader *reader, enum owned_kind kind,
                          struct bytes name);
/* Beyond that, callers see their own groups, and a robot sees itself. */
bool owner_reader_sees(const struct owner_reader *reader, enum owned_kind kind, struct bytes name);

#endif
