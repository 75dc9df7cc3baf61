#ifndef TESTS_SIM_WORLD_BUCKET_H
#define TESTS_SIM_WORLD_BUCKET_H

#include <stdint.h>

/* A bucket, in one seed of eleven: the part of node/bucket, with the product's own rules about the
 * names of objects. Requests arrive late, twice, or after their sender has died, and the leader
 * abandons names whose writers still work. A record that has an object must always find it,
 * unless the bucket lied about it, lost it or archived it. No copy may be given up for such an
 * object. */

struct blob_record;
struct catalog_txn;
struct host;

bool bucket_is_there(void);
/* An empty bucket, for a new seed. */
void bucket_reset(void);
/* The host's part, in its loop. */
void bucket_turn(struct host *host, struct catalog_txn *txn);
/* Would a GET find the object of this record? */
bool bucket_has(unsigned content, const struct blob_record *blob);
/* For the end: all that wants an object has one, and no name is begun or dead. */
bool bucket_is_settled(struct catalog_txn *txn);

#endif
