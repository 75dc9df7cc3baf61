#ifndef NODE_ACCESS_DIRECTORY_ADMISSION_H
#define NODE_ACCESS_DIRECTORY_ADMISSION_H

#include "base/error.h"
#include "store/catalog/command.h"

/* What becomes of a person whom a directory has found, if their password is right. A login acts on
 * it, and `caisson directory test` shows it. */

struct catalog_txn;
struct directory_lookup;

enum admission {
    ADMISSION_SAME,    /* The account here is up to date. */
    ADMISSION_CHANGED, /* It is to be made or updated. */
    ADMISSION_CLOSED,  /* The account there is disabled, has ended, or needs a new password. */
    ADMISSION_HIDDEN,  /* The search account may not read whether it is. */
    ADMISSION_TAKEN,   /* Somebody else has the name here. */
    ADMISSION_NO_GROUP /* The person is new, and in no mapped group. */
};

/* lookup: a LOOKUP_PERSON that succeeded. user: the account here. why: the reason for a refusal. */
enum admission directory_admission(struct catalog_txn *txn, const struct directory_lookup *lookup,
                                   char user[ACTOR_MAX + 1], struct reason *why);

#endif
