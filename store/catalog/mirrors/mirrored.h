#ifndef STORE_CATALOG_MIRRORS_MIRRORED_H
#define STORE_CATALOG_MIRRORS_MIRRORED_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/pack.h"
#include "store/catalog/name.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* The progress of mirrors (store/catalog/mirrors/mirrors.h): the last sync of each of their
 * repositories, and the mirrored tags there. Any member can continue from this state. Images with a
 * mirrored tag are not evicted. */

struct command_id;
struct mirror_settings;

/* Used instead of a repository for the list of repositories that match a mirror's patterns. */
#define MIRROR_LIST "/"
constexpr unsigned MIRROR_REPOSITORIES_MAX = 2000; /* The most repositories of one mirror. */
constexpr unsigned MIRROR_TROUBLE_MAX = 400;
constexpr uint64_t MIRROR_WINDOW_MS = 6 * 3600 * 1000; /* For counting pulls, as Docker Hub does. */

/* A repository of a mirror. */
struct mirrored {
    struct bytes repository; /* With the remote's name, or MIRROR_LIST. */
    struct bytes mirror;
    uint64_t synced_ms; /* The start of the last sync; 0: there was none yet. */
    /* Everything mirrored that the registry had then is here; 0: never. */
    uint64_t good_ms;
    uint64_t whole_ms;    /* The last sync that included all attachments of the images. */
    uint64_t images;      /* Fetched by the last sync. */
    struct bytes trouble; /* Why the last sync failed; empty: it succeeded. */
    struct bytes tags;    /* Packed: MIRRORED_TAG_FOR_EACH. */
};

/* The records of all mirrors, by repository. They are borrowed from the transaction. */
#define MIRRORED_FOR_EACH(record, txn)                                                             \
    RECORD_FOR_EACH (record, table_cursor_under(txn, TABLE_MIRRORED, BYTES_NONE), mirrored_next)
bool mirrored_next(struct table_cursor *cursor, struct mirrored *out);
enum error catalog_mirrored_one(struct catalog_txn *txn, struct bytes repository,
                                struct bytes mirror, struct mirrored *out);
struct mirrored_tag {
    struct bytes name;
    struct digest digest; /* The last completely fetched image; algorithm 0: none yet. */
};
/* tags: those of a struct mirrored. */
#define MIRRORED_TAG_FOR_EACH(tag, tags) PACKED_FOR_EACH (tag, tags, mirrored_tag_next)
bool mirrored_tag_next(struct unpacker *in, struct mirrored_tag *out);
size_t mirrored_tags_count(const struct mirrored *record);

/* The state of a whole mirror. */
struct mirror_state {
    uint64_t asked_ms;  /* The last mirror.run; 0: none. */
    uint64_t window_ms; /* Pulls are counted since then, ... */
    uint64_t pulls;     /* ... and this is their number. */
};
void catalog_mirror_state(struct catalog_txn *txn, struct bytes mirror, struct mirror_state *out);
/* The number of pulls that the mirror may still make now; UINT64_MAX: any number. */
uint64_t mirror_pulls_left(const struct mirror_state *state, const struct mirror_settings *settings,
                           uint64_t now_ms);

/* A summary of one mirror. */
struct mirror_progress {
    char name[64];
    uint64_t revision;     /* The revision of the mirror's settings. */
    uint64_t repositories; /* Without MIRROR_LIST. */
    uint64_t tags, failed; /* failed: failed syncs, including that for MIRROR_LIST. */
    /* All syncs succeeded and brought no image, which makes each of them a failure. */
    bool is_empty;
    /* Everything that the registry had then is here; 0: a repository had no successful sync yet
     * with these settings, or the mirror is empty. */
    uint64_t good_ms;
};
/* In bytewise order of the names; returns their number, at most max. */
size_t catalog_mirror_progress(struct catalog_txn *txn, struct mirror_progress *out, size_t max);
/* The mirror may be this many seconds behind the registry. If it was never complete: the seconds
 * since its settings last changed. */
uint64_t mirror_lag_s(const struct mirror_progress *progress, uint64_t now_ms);

/* The result of a sync of one repository. */
struct mirror_sync {
    struct bytes mirror, repository;
    uint64_t revision; /* The revision of the settings that the sync used. */
    uint64_t began_ms; /* In the log's time. */
    /* The compared tags are at least as new as this: tags are cached for a while. */
    uint64_t as_of_ms;
    /* It included all attachments, except those of tags without an image now. */
    bool is_whole;
    uint64_t images, pulls;
    struct bytes trouble;
    const struct mirrored_tag *tags; /* Mirrored tags, at most MIRROR_TAGS_MAX. */
    size_t n_tags;
    /* For a sync of MIRROR_LIST: repositories to mirror from now on, with the remote's name. */
    const struct bytes *repositories;
    size_t n_repositories;
};
/* If the mirror's settings have changed since, only the pulls count. ERROR_NOT_FOUND: the mirror is
 * gone, or does not name the repository. Repositories beyond MIRROR_REPOSITORIES_MAX are skipped,
 * and the record's trouble tells so. */
void command_mirror_synced(struct buffer *out, const struct command_id *id, struct bytes actor,
                           const struct mirror_sync *sync);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* For new settings of the mirror: begin with the repositories that they name, and forget the
 * others. NULL: the mirror was deleted. */
void mirrored_settle(struct catalog_txn *txn, struct bytes mirror,
                     const struct mirror_settings *settings);
void mirror_state_ask(struct catalog_txn *txn, struct bytes mirror, uint64_t now_ms);

#endif
