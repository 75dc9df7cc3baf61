#ifndef CLI_BACKUP_CONTENTS_H
#define CLI_BACKUP_CONTENTS_H

#include "base/digest.h"
#include "base/error.h"
#include "cli/backup/backup_store.h"

#include <stddef.h>
#include <stdint.h>

/* The blobs and manifests that a state refers to, by digest. */

struct catalog;
struct inventory_head;
struct progress_item;

struct content_item {
    struct digest digest;
    uint64_t size;
    bool is_replaceable; /* Cached from another registry, which has it, too. */
};

struct contents {
    struct content_item *items; /* Sorted by digest. */
    size_t n;
    uint64_t bytes;
    /* What the scope leaves to the cluster's bucket. */
    size_t n_in_bucket;
    uint64_t bytes_in_bucket;
};

enum contents_scope {
    CONTENTS_ALL,
    CONTENTS_FOR_DISKS,     /* Without what has an object in the bucket and may leave the disks. */
    CONTENTS_WITHOUT_BUCKET /* Without all that has an object. */
};

void contents_of(struct catalog *catalog, enum contents_scope scope, struct contents *out);
/* The same from the text of an inventory, but not for CONTENTS_FOR_DISKS. Errors as from
 * inventory_read() (store/catalog/machine/inventory.h). Release *out in any case. */
enum error contents_of_inventory(struct bytes text, enum contents_scope scope,
                                 struct inventory_head *head, struct contents *out,
                                 struct reason *why);
void contents_release(struct contents *contents);
/* NULL: no such item. */
const struct content_item *contents_find(const struct contents *contents,
                                         const struct digest *digest);

/* "blobs/sha256/ab/<hex>" */
void content_path(const struct digest *digest, char path[BACKUP_STORE_PATH_MAX]);
/* The digest of such a path; false for any other path. */
bool content_path_digest(const char *path, struct digest *out);

/* Find the items that a backup store lacks or has archived (NULL: all): their numbers, for which
 * there must be room, how many they are, and their bytes. */
enum error contents_lacking(const struct contents *contents, struct backup_store *store,
                            size_t *numbers, size_t *n, uint64_t *bytes, struct reason *why);

/* Read an item's open file to its end, and move the progress line. ERROR_DIGEST, without a reason:
 * the file is damaged. */
enum error content_check(const struct content_item *item, int fd, struct progress_item *progress,
                         struct reason *why);

/* Read all items from a backup store, with several threads. take gets the open file of each, or fd
 * -1 if the backup store does not have it. The first error of take ends the reading.
 * what: for the progress line, which take moves. */
typedef enum error (*content_take)(void *data, const struct content_item *item, int fd,
                                   struct progress_item *progress, struct reason *why);
enum error contents_read(const struct contents *contents, struct backup_store *store,
                         const char *what, content_take take, void *data, struct reason *why);

#endif
