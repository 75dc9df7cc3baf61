#ifndef NODE_EVENTS_AUDIT_ACCOUNT_H
#define NODE_EVENTS_AUDIT_ACCOUNT_H

#include "base/bytes.h"

struct audit_record;

/* Is the record about something that the user or robot did, or that was done to it? The second
 * means a change of the account, its keys, its owner or its groups, or an attempt to log in as it.
 * A group or a setting of the same name is not the account. */
bool audit_concerns_account(const struct audit_record *record, struct bytes account);

#endif
