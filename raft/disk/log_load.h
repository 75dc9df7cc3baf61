#ifndef RAFT_DISK_LOG_LOAD_H
#define RAFT_DISK_LOG_LOAD_H

#include "base/error.h"
#include "raft/disk/segment.h"

#include <raft.h>

/* Loads the log from its directory: reads all segments, checks them against each other, and replays
 * them. Blocking; only before the log thread runs. */

/* A segment that stays on disk. */
struct segment_entry {
    uint64_t number;
    uint64_t end_index; /* Its live entries are below this; 0: none is live. */
    uint64_t size;
    bool is_lost; /* Its file was deleted or truncated after it was loaded or created. */
};

struct segment_list {
    struct segment_entry *items; /* By number; the last one is being written. */
    size_t n, capacity;
};

void segment_list_add(struct segment_list *list, struct segment_entry entry);
void segment_list_release(struct segment_list *list);
/* Drop entries from index on (0: all) in every segment. */
void segment_list_truncate(struct segment_list *list, uint64_t index);

struct log_loaded {
    struct raft_entry *entries; /* raft_malloc'd, with one batch per segment. */
    size_t n;
    uint64_t start_index; /* The index of entries[0], or of the next entry. */
    struct segment_list segments;
    struct segment_header open; /* The segment for new entries. */
    struct log_position position;
    int fd; /* The file descriptor of the open segment. */
    unsigned repaired;
};

/* ERROR_NOT_FOUND: no segment there. ERROR_CORRUPT, ERROR_FOREIGN, ERROR_IO. */
enum error log_load(const char *directory, const char *cluster, uint64_t member,
                    struct log_loaded *out, struct reason *why);
/* For a log that log_load() has refused. Load only the segments from the one with this index on,
 * which must be that of an intact snapshot, and delete the earlier ones. Returns false, and deletes
 * none of them, unless the later segments are intact. */
[[nodiscard]] bool log_load_from(const char *directory, const char *cluster, uint64_t member,
                                 uint64_t index, struct log_loaded *out);

/* The readable part of a log that will not be continued. */
struct log_salvaged {
    struct log_loaded loaded; /* Only its entries are valid: no file, no segments. */
    uint64_t last_seen;       /* Index of the last intact entry, usable or not; 0: none. */
    struct reason damage;     /* The first damage; "": none. */
};

/* Read a log, past damage if need be, without changing the disk. Returns the entries that continue
 * a state that has all entries up to from, if any. Call it again with the last of them: entries
 * behind further damage may continue from there. ERROR_NOT_FOUND: no segment there. ERROR_FOREIGN,
 * ERROR_UNSUPPORTED. Release out->loaded either way. */
enum error log_salvage(const char *directory, const char *cluster, uint64_t member, uint64_t from,
                       struct log_salvaged *out, struct reason *why);
/* Free the entries and the list and close the file, except those that were taken (NULL, -1). */
void log_loaded_release(struct log_loaded *loaded);

#endif
