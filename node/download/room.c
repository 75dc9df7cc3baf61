#include "node/download/room.h"

#include "base/assert.h"
#include "base/clock.h"
#include "base/list.h"
#include "node/content/content.h"
#include "node/content/uploads.h"
#include "node/core/peers/peers.h"
#include "node/core/worker.h"
#include "node/download/download.h"
#include "node/download/downloads.h"
#include "node/download/origin.h"
#include "node/download/private.h"
#include "store/blobs/blob_store.h"

/* Limits the memory that slow clients can hold in downloads that pass through. */
constexpr unsigned PASSING_MAX = 256;
constexpr unsigned EXCERPTS_MAX =
    16; /* More would take the origin's bandwidth from the shared downloads. */
/* So many stalled clients keep their connection to the source, which loses bytes when it is cut. */
constexpr unsigned STALLED_SOURCES_MAX = 8;
/* How long a client waits for an eviction, and for any room. Docker waits 30 seconds. */
constexpr unsigned EVICTION_WAIT_MS = 15000;
constexpr unsigned ROOM_WAIT_MS = 25000;

/* --- the disk --------------------------------------------------------------------------------- */

static uint64_t bytes_to_come(const struct downloads *downloads)
{
    uint64_t bytes = 0;

    LIST_FOR_EACH (item, &downloads->items) {
        bytes += download_room(container_of(item, struct download, link));
    }
    return bytes;
}

enum error room_fail(const struct downloads *downloads, struct reason *why)
{
    const struct peers *peers = downloads->home->peers;

    return fail(why, ERROR_FULL,
                "the disk of %s has no room for this blob: free up space there (`caisson gc run` "
                "shows how)",
                peers_name(peers, peers_self(peers)).text);
}

enum error room_check(struct downloads *downloads, uint64_t size, struct reason *why)
{
    uint64_t wanted = size + bytes_to_come(downloads) + UPLOADS_ROOM(downloads->free_min);

    if (blob_store_has_room(downloads->home->content->blobs, downloads->free_min, wanted, NULL) ==
        OK) {
        return OK;
    }
    return why != NULL ? room_fail(downloads, why) : ERROR_FULL;
}

bool room_is_overdrawn(struct downloads *downloads)
{
    struct blob_store *blobs = downloads->home->content->blobs;

    return transit_reserved(blobs) > transit_budget(blobs, downloads->free_min);
}

/* Files without clients give way, the oldest first. */
static bool take_transit(struct downloads *downloads, uint64_t size, struct transit *out)
{
    struct blob_store *blobs = downloads->home->content->blobs;

    if (size > transit_budget(blobs, downloads->free_min)) {
        return false;
    }
    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        if (download->transit.size == 0 || !list_is_empty(&download->followers) ||
            !download_is_idle(download)) {
            continue;
        }
        if (transit_begin(blobs, downloads->free_min, size, out)) {
            return true;
        }
        download_end(download);
    }
    return transit_begin(blobs, downloads->free_min, size, out);
}

/* --- memory ----------------------------------------------------------------------------------- */

/* If all windows are in use, the client that stopped reading first loses its own. */
static bool take_window(struct downloads *downloads, bool is_excerpt)
{
    struct download *stalled = NULL;
    size_t n = 0;

    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        if (!download->is_passing || download->is_closing || download->is_excerpt != is_excerpt) {
            continue;
        }
        n++;
        if (download_is_stalled(download) &&
            (stalled == NULL || download->moved_ms < stalled->moved_ms)) {
            stalled = download;
        }
    }
    if (n < (is_excerpt ? EXCERPTS_MAX : PASSING_MAX)) {
        return true;
    }
    if (stalled != NULL) {
        download_abandon(stalled);
    }
    return stalled != NULL;
}

void room_tick(struct downloads *downloads)
{
    size_t n = 0;

    LIST_FOR_EACH (item, &downloads->items) {
        struct download *download = container_of(item, struct download, link);

        if (download->is_sourcing && download_is_stalled(download) && ++n > STALLED_SOURCES_MAX) {
            download_rest(download);
        }
    }
}

/* --- the choice ------------------------------------------------------------------------------- */

bool room_is_required(const struct follower *follower)
{
    return follower->need == FOLLOW_COPY ||
           (follower->need == FOLLOW_SHARED && follower->is_direct);
}

static bool is_to_be_stored(struct downloads *downloads, const struct follower *follower)
{
    const struct origin *origin = downloads->origin;

    if (room_is_required(follower) || follower->need == FOLLOW_STORED) {
        return true;
    }
    return follower->need != FOLLOW_PASSING && origin->is_wanted != NULL &&
           origin->is_wanted(downloads, follower);
}

static bool is_room_coming(struct downloads *downloads, const struct follower *follower)
{
    const struct origin *origin = downloads->origin;

    return origin->make_room != NULL &&
           origin->make_room(downloads, follower, bytes_to_come(downloads));
}

struct room room_find(struct downloads *downloads, const struct follower *follower)
{
    enum follow_need need = follower->need;
    uint64_t waited_ms = clock_monotonic_ms() - follower->joined_ms;
    bool may_pass = need == FOLLOW_BYTES || need == FOLLOW_PASSING;
    bool may_transit = need != FOLLOW_PASSING && need != FOLLOW_STORED &&
                       !room_is_required(follower);
    bool is_stored, is_coming;
    struct room room = {.kind = ROOM_TRANSIT};

    if (need == FOLLOW_EXCERPT) {
        return (struct room){.kind = take_window(downloads, true) ? ROOM_MEMORY : ROOM_NONE};
    }
    is_stored = is_to_be_stored(downloads, follower);
    if (is_stored && room_check(downloads, follower->size, NULL) == OK) {
        return (struct room){.kind = ROOM_DISK};
    }
    is_coming = is_stored && is_room_coming(downloads, follower);
    if (may_transit && take_transit(downloads, follower->size, &room.transit)) {
        return room;
    }
    if (is_coming && waited_ms < EVICTION_WAIT_MS) {
        return (struct room){.kind = ROOM_LATER};
    }
    if (need == FOLLOW_STORED) {
        return (struct room){.kind = ROOM_ELSEWHERE};
    }
    if (may_pass && take_window(downloads, false)) {
        return (struct room){.kind = ROOM_MEMORY};
    }
    /* A file beyond the budget is better than a failed pull. Clients of holders have another way,
     * which is node/content/blob_fetch.h. */
    if (downloads->origin->is_kept != NULL && room_check(downloads, follower->size, NULL) == OK) {
        return (struct room){.kind = ROOM_DISK};
    }
    return (struct room){.kind = may_pass && waited_ms < ROOM_WAIT_MS ? ROOM_LATER : ROOM_NONE};
}
