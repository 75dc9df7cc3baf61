#ifndef STORE_BLOBS_LEFT_H
#define STORE_BLOBS_LEFT_H

#include "base/bytes.h"
#include "base/error.h"

/* Uploads survive a clean stop. Their files stay in uploads/ as left-<32 hex digits>
 * (upload_leave()), with a list, the file `left`, that has the owner's data about each. Without the
 * list, for example after a crash, the next start removes them all; so does a version of the
 * program that does not know these files.
 *
 * The bytes are synced before the list is written, the names are not. After a power cut an upload
 * may be lost, but it never continues with wrong bytes. */

struct blob_store;

#define LEFT_LIST   "left"
#define LEFT_PREFIX "left-"

/* Is this the name of the list, or of a left upload? */
bool left_has_name(const char *name);
/* Did the last run leave a list? */
bool left_is_there(const struct blob_store *store);
/* Write the list, after all uploads have been left. */
enum error left_write(struct blob_store *store, struct bytes list, struct reason *why);
/* Read the list, of at most limit bytes, into out (which it initialises; buffer_release either
 * way), and remove it. ERROR_NOT_FOUND: there is none. */
enum error left_take(struct blob_store *store, size_t limit, struct buffer *out,
                     struct reason *why);
/* Remove left uploads that were not continued. */
void left_drop(struct blob_store *store);

#endif
