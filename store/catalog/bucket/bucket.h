#ifndef STORE_CATALOG_BUCKET_BUCKET_H
#define STORE_CATALOG_BUCKET_BUCKET_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/content/bucket_record.h"

/* The cluster's bucket: one more place for finished content (store/catalog/bucket/objects.h). There
 * is at most one, from LEVEL_7 on. Credentials are never in the log. */

struct command_id;

#define BUCKET_NO_OWNER "nobody" /* No cluster has this id. */

/* Check the settings as apply does, apart from the state. Endpoints and networks are only checked
 * as printable text: proposers parse them. ERROR_INVALID: why says which one is wrong. */
enum error bucket_record_check(const struct bucket_record *bucket, struct reason *why);

/* Create the bucket, or replace its settings. This cluster becomes the owner of a new one, or if it
 * takes_over. While there are objects, name, prefix and endpoint only change if the bucket is
 * read-only before, so that no object is left behind (ERROR_DENIED). ERROR_UNAVAILABLE: the objects
 * of a deleted bucket are still being forgotten. A move abandons all names that are begun. */
void command_bucket_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                        const struct bucket_record *bucket, bool takes_over);
/* Make BUCKET_NO_OWNER the owner: the cluster only reads until it takes over. ERROR_NOT_FOUND. */
void command_bucket_disown(struct buffer *out, const struct command_id *id, struct bytes actor);
/* Forget the bucket; nothing in it is deleted. ERROR_NOT_FOUND. Unless it is_forced, ERROR_DENIED
 * while a setting names the bucket or content needs it. All objects then count as lost, step by
 * step (blob.copies), so that they can be found again if the same bucket returns. */
void command_bucket_delete(struct buffer *out, const struct command_id *id, struct bytes actor,
                           bool is_forced);

#endif
