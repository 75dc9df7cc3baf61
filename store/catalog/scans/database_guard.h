#ifndef STORE_CATALOG_SCANS_DATABASE_GUARD_H
#define STORE_CATALOG_SCANS_DATABASE_GUARD_H

#include "base/bytes.h"

/* Whoever replaces a scanner's database or Java index can hide any vulnerability from all gates. So
 * from LEVEL_12 on, only administrators and grants for the exact name may write to its repository.
 */

struct catalog_txn;
struct rights;

/* True from LEVEL_12 on if a scanner's workers may load from the repository. That includes the
 * repository behind an alias, and that of each member of a virtual repository, since any of them
 * may become the owner of the name. Cheap while there are no scanners. */
bool repository_has_database(struct catalog_txn *txn, struct bytes repository);
/* Takes the result of subject_rights(). If the repository has a database, removes the actions that
 * change content, unless the subject is an administrator or has them by an exact grant. */
void database_guard(struct catalog_txn *txn, struct bytes subject, struct bytes repository,
                    struct rights *rights);

#endif
