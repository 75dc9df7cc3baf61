#ifndef NODE_ACCESS_OWNER_RIGHTS_H
#define NODE_ACCESS_OWNER_RIGHTS_H

#include "base/bytes.h"

/* Who may read and change the settings of an owner (store/catalog/config/owners.h). An empty owner
 * is the cluster. Lists, exports and plans ask this. Whether a change takes effect is decided by
 * owners_check(). The view needs a catalog. */

struct access_view;

/* Does the caller have audit or admin on all of the owner's pattern? */
bool owner_may_read(const struct access_view *view, struct bytes owner);
/* Does the caller have admin on all of it? */
bool owner_may_change(const struct access_view *view, struct bytes owner);

#endif
