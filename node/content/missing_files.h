#ifndef NODE_CONTENT_MISSING_FILES_H
#define NODE_CONTENT_MISSING_FILES_H

#include "base/digest.h"

#include <stddef.h>
#include <stdint.h>

/* The search for blobs that the catalog lists for a member, but whose files are not on its disk or
 * have the wrong size. It reads no intact file, so it is much quicker than a scrub. It goes through
 * the catalog in pages. A running node (node/content/upkeep/file_watch.h), backups and the recovery
 * all use it. */

struct blob_store;
struct catalog;

constexpr unsigned MISSING_FILES_PAGE = 4096; /* The files that one page examines at most. */

struct missing_files {
    struct catalog *catalog;
    uint64_t member;
    /* The open store of a running node. Files of the wrong size then move to its quarantine/, so
     * that good copies can take their names. With NULL, the search looks into the data directory
     * `directory`, and changes nothing. */
    struct blob_store *blobs;
    const char *directory;
    /* The page begins after this digest, and sets it for the next page. An algorithm of 0 stands
     * for the beginning, and after a page for the end. */
    struct digest cursor;
    /* The result of the last page. */
    size_t n;
    struct digest digests[MISSING_FILES_PAGE];
};

/* Examines the next page. Any thread may call it, but it blocks. */
void missing_files_find(struct missing_files *search);

#endif
