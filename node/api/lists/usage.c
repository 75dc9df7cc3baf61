#include "node/api/lists/lists.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/api/lists/page.h"
#include "node/api/operation.h"
#include "node/api/pattern.h"
#include "node/http/remote_name.h"
#include "store/catalog/catalog_read.h"
#include "store/catalog/content/quota.h"
#include "store/catalog/name.h"
#include "store/catalog/repositories/resolution.h"
#include "store/catalog/repositories/shares.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <inttypes.h>

/* Counting reads each blob's record, so an answer ends
 * after this many records, even within a repository. Its "last" then contains the counts so far:
 *
 *   dev/web                                          continue after this one
 *   PART,DIGEST,ALONE,TOGETHER,PUSHED,PULLED,dev/web  continue within it */
constexpr unsigned EXAMINED_MAX = 20000;
constexpr unsigned NUMBERS = 5;

struct listing {
    struct catalog_txn *txn;
    struct bytes glob;
    struct page page;
    struct share_place place; /* Position within the current repository. */
    struct share share;       /* Counts so far in the current repository. */
    size_t left;
    struct bytes last; /* The last repository examined. */
    bool is_more, is_cut;
    json_t *list;
};

/* --- counting --------------------------------------------------------------------------------- */

/* False: out of records; the repository is incomplete. */
static bool count_one(struct listing *listing, struct bytes name)
{
    const struct share *share = &listing->share;
    struct usage usage;

    listing->last = name;
    if (!share_count(listing->txn, name, listing->glob, &listing->place, &listing->share,
                     &listing->left)) {
        listing->is_more = listing->is_cut = true;
        return false;
    }
    catalog_usage(listing->txn, name, &usage);
    json_array_append_new(listing->list,
                          json_pack("{s:o, s:I, s:I, s:I, s:I, s:o, s:o}", "name",
                                    json_of_text(name), "bytes", (json_int_t)usage.bytes, "alone",
                                    (json_int_t)share->alone, "together",
                                    (json_int_t)share->together, "tags", (json_int_t)usage.tags,
                                    "pushed", stamp_json(listing->txn, share->pushed_ms), "pulled",
                                    stamp_json(listing->txn, share->pulled_ms)));
    listing->place = (struct share_place){};
    listing->share = (struct share){};
    return true;
}

/* Count the repositories after this one; first the rest of this one, if the last answer was cut. */
static void count_from(struct listing *listing, struct bytes after)
{
    struct bytes name;

    if (listing->is_cut) {
        listing->is_cut = false;
        if (!count_one(listing, after)) {
            return;
        }
    }
    REPOSITORY_FOR_EACH (name, listing->txn, after) {
        if (!repository_glob_match(listing->glob, name)) {
            continue;
        }
        listing->is_more = json_array_size(listing->list) == listing->page.n || listing->left == 0;
        if (listing->is_more || !count_one(listing, name)) {
            return;
        }
    }
}

/* --- the position ----------------------------------------------------------------------------- */

static json_t *last_json(const struct listing *listing)
{
    const struct share *share = &listing->share;
    char digest[DIGEST_TEXT_MAX] = "";

    if (!listing->is_more || listing->last.size == 0) {
        return json_null();
    }
    if (!listing->is_cut) {
        return json_of_text(listing->last);
    }
    if (listing->place.after.algorithm != 0) {
        digest_format(&listing->place.after, digest);
    }
    return json_sprintf("%u,%s,%" PRIu64 ",%" PRIu64 ",%" PRIu64 ",%" PRIu64 "," BYTES_FMT,
                        listing->place.part, digest, share->alone, share->together,
                        share->pushed_ms, share->pulled_ms, BYTES_ARG(listing->last));
}

/* The text before the next comma. */
static struct bytes next_field(struct bytes *rest)
{
    ptrdiff_t comma = bytes_find(*rest, ',');
    size_t size = comma < 0 ? rest->size : (size_t)comma;
    struct bytes field = bytes_slice(*rest, 0, size);

    *rest = bytes_slice(*rest, size + 1, rest->size);
    return field;
}

/* Read "last" into the listing; *name: the repository to continue from. False: malformed. */
static bool read_place(struct listing *listing, struct bytes *name)
{
    struct bytes rest = listing->page.last, digest;
    uint64_t numbers[NUMBERS] = {};
    struct share *share = &listing->share;

    *name = rest;
    if (rest.size == 0 || bytes_find(rest, ',') < 0) {
        return rest.size <= NAME_MAX_SIZE;
    }
    if (bytes_to_uint(next_field(&rest), &numbers[0]) != OK || numbers[0] > 2) {
        return false;
    }
    digest = next_field(&rest);
    if (digest.size > 0 && digest_parse(digest, &listing->place.after) != OK) {
        return false;
    }
    for (size_t i = 1; i < NUMBERS; i++) {
        if (bytes_to_uint(next_field(&rest), &numbers[i]) != OK || numbers[i] > INT64_MAX) {
            return false;
        }
    }
    listing->place.part = (unsigned)numbers[0];
    *share = (struct share){numbers[1], numbers[2], numbers[3], numbers[4]};
    listing->is_cut = true;
    *name = rest;
    return repository_name_is_valid(rest);
}

/* --- the answer ------------------------------------------------------------------------------- */

enum error usage_get(struct api_call *call)
{
    struct listing listing = {.txn = call->txn, .left = EXAMINED_MAX};
    struct bytes glob = api_query(call, "repositories"), name = BYTES_NONE;
    enum error error = page_read(call, PAGE_DEFAULT, PAGE_MAX, &listing.page);

    error = error != OK ? error : repositories_check(glob, call->why);
    if (error != OK) {
        return error;
    }
    /* It may be the name of a repository. */
    listing.glob = glob.size > 0 ? exchange_repository(call->exchange, glob) : BYTES_LITERAL("**");
    error = name_pattern_check(call->txn, listing.glob, call->why);
    if (error != OK) {
        return error;
    }
    if (!read_place(&listing, &name)) {
        return page_invalid(call);
    }
    listing.list = json_array();
    count_from(&listing, name);
    call->answer =
        json_pack("{s:o, s:o}", "repositories", listing.list, "last", last_json(&listing));
    return OK;
}
