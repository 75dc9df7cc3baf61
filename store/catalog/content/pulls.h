#ifndef STORE_CATALOG_CONTENT_PULLS_H
#define STORE_CATALOG_CONTENT_PULLS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/table.h"

#include <stdint.h>

/* The time of each manifest's last pull, to the hour for remotes, to half a day for other
 * repositories. Nodes collect pulls in memory, and propose the significant ones
 * (node/remotes/uses.h). */

struct command_id;
struct content_name;

constexpr unsigned REMOTE_USED_MAX = 1000;
/* A manifest may have been pulled this much later than its record shows. */
constexpr uint64_t PULLS_APART_MS = 12 * 3600 * 1000;

/* The same for a manifest that a pull keeps for period_ms (untagged_period()), which may be 0. */
static inline uint64_t pulls_apart_ms(uint64_t period_ms)
{
    return period_ms > 0 && period_ms < PULLS_APART_MS ? period_ms : PULLS_APART_MS;
}

/* The stamp of the manifest's last known pull; 0: never. Adding a manifest to a remote or a cache
 * counts as a pull. */
uint64_t catalog_last_pull(struct catalog_txn *txn, struct bytes repository,
                           const struct digest *digest);

/* The same for an image, which a pull of one of its platforms also uses. A platform that another
 * index or a tag keeps does not count, or it would keep every old index that contains it. */
uint64_t image_last_pull(struct catalog_txn *txn, struct bytes repository,
                         const struct digest *digest);

/* These manifests were pulled by pulled_ms, a time of day, and after the last such entry. Skips
 * manifests that no longer exist; a later known time stays. */
void command_remote_used(struct buffer *out, const struct command_id *id, struct bytes actor,
                         uint64_t pulled_ms, const struct content_name *names, size_t n);

/* A manifest in the order of evictions. */
struct last_pull {
    struct bytes repository;
    struct digest digest;
    uint64_t pulled_ms;
};
/* The manifests of all remotes, the least recently pulled first. */
#define REMOTE_PULL_FOR_EACH(pull, txn)                                                            \
    RECORD_FOR_EACH (pull, table_cursor_under(txn, TABLE_PULL_ORDER, BYTES_NONE), last_pull_next)
/* The same for all caches (store/catalog/content/caches.h). */
#define CACHE_PULL_FOR_EACH(pull, txn)                                                             \
    RECORD_FOR_EACH (pull, table_cursor_under(txn, TABLE_CACHE_ORDER, BYTES_NONE), cache_pull_next)
bool last_pull_next(struct table_cursor *cursor, struct last_pull *out);
bool cache_pull_next(struct table_cursor *cursor, struct last_pull *out);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Record a pull of the manifest; changes nothing if a later one is known. */
void pull_note(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
               uint64_t time_ms);
/* The manifest's repository becomes a cache; it has had the manifest since since_ms. */
void pull_enqueue(struct catalog_txn *txn, struct bytes repository, const struct digest *digest,
                  uint64_t since_ms);
/* For a cache: is this the repository's last pulled manifest? Checks only the last
 * PULLS_CHECKED_MAX pulls from caches. */
constexpr unsigned PULLS_CHECKED_MAX = 10000;
bool pull_is_newest(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);
/* The manifest is gone. */
void pull_forget(struct catalog_txn *txn, struct bytes repository, const struct digest *digest);

#endif
