#include "promotion/releases/replay.h"

#include "base/grow.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"

#include <stdlib.h>

/* The earlier moves of a channel show which release took it from which. */
constexpr unsigned MOVES_OF_TAG_MAX = 64;
constexpr unsigned MOVES_MAX = 2 * REPLAY_TAGS_MAX;
constexpr unsigned LOOKUPS_MAX = 2000; /* In the search for older channels. */

/* A tag was set. */
struct move {
    uint64_t time_ms;
    struct bytes tag;
    struct digest digest, before;
    bool has_ended; /* The tag had moved on by the instant. */
};

struct replay {
    struct releases *releases;
    uint64_t after_ms;
    struct move *moves;
    size_t n, capacity;
};

/* --- finding the moves ------------------------------------------------------------------------ */

static void add_move(struct replay *replay, const struct move *move)
{
    replay->moves = array_grow(replay->moves, replay->n, &replay->capacity, sizeof *move);
    replay->moves[replay->n++] = *move;
}

/* Imported tags have a date, which gives them their place. */
static uint64_t place_in_time(const struct releases *releases, const struct tag_interval *interval)
{
    struct tag_record record;

    if (interval->to_index == 0 &&
        catalog_tag(releases->txn, releases->repository, interval->tag, &record) == OK) {
        return tag_order_ms(&record);
    }
    return interval->date.ms > 0 ? interval->date.ms : interval->from_ms;
}

/* Adds the last move of each tag of today. Returns false if there were too many tags. */
static bool find_present_tags(struct replay *replay)
{
    static const struct newest_place start = {0, {NULL, 0}};
    const struct releases *releases = replay->releases;
    struct newest_place place;
    struct tag_record record;
    size_t n = 0;

    NEWEST_TAG_FOR_EACH (place, releases->txn, releases->repository, &start) {
        if (replay->after_ms > 0 && place.since_ms <= replay->after_ms) {
            break;
        }
        if (n++ == REPLAY_TAGS_MAX) {
            return false;
        }
        if (!attachment_tag_is(place.name) &&
            catalog_tag(releases->txn, releases->repository, place.name, &record) == OK &&
            environment_has_reached(&releases->instant, record.time_ms, record.index)) {
            add_move(replay, &(struct move){place.since_ms, place.name, record.digest});
        }
    }
    return true;
}

/* By time, and then so that the tags of one image are adjacent. */
static int compare_moves(const void *left, const void *right)
{
    const struct move *a = left, *b = right;
    int order = (a->time_ms > b->time_ms) - (a->time_ms < b->time_ms);

    order = order != 0 ? order : digest_compare(&a->digest, &b->digest);
    return order != 0 ? order : bytes_compare(a->tag, b->tag);
}

static void sort_moves(struct replay *replay)
{
    if (replay->n > 1) {
        qsort(replay->moves, replay->n, sizeof *replay->moves, compare_moves);
    }
}

/* The same for an earlier instant. All tags are read in any case, so older channels are kept too.
 */
static void find_earlier_tags(struct replay *replay)
{
    const struct releases *releases = replay->releases;
    const json_t *declared = releases->stage != NULL ? releases->stage->channels : NULL;
    struct tag_interval interval;
    size_t n = 0;

    INTERVAL_FOR_EACH (interval, releases->txn, releases->repository, BYTES_NONE) {
        if (!attachment_tag_is(interval.tag) && environment_is_at(&interval, &releases->instant)) {
            add_move(replay, &(struct move){place_in_time(releases, &interval), interval.tag,
                                            interval.digest});
        }
    }
    sort_moves(replay);
    for (size_t i = 0; i < replay->n; i++) {
        if (i + REPLAY_TAGS_MAX >= replay->n ||
            tag_is_channel(declared, replay->moves[i].tag, false)) {
            replay->moves[n++] = replay->moves[i];
        }
    }
    replay->n = n;
}

/* Add the moves that came before the one at this place, and tell each which image it left. */
static void add_history(struct replay *replay, size_t place)
{
    const struct releases *releases = replay->releases;
    const struct move last = replay->moves[place];
    struct tag_interval interval;
    size_t n = 0;

    INTERVAL_FOR_EACH_BACK (interval, releases->txn, releases->repository, last.tag, SIZE_MAX) {
        uint64_t time_ms;

        if (!environment_has_reached(&releases->instant, interval.from_ms, interval.from_index) ||
            n++ == 0) {
            continue;
        }
        replay->moves[place].before = interval.digest;
        time_ms = place_in_time(releases, &interval);
        if (n > MOVES_OF_TAG_MAX || replay->n >= MOVES_MAX || time_ms <= replay->after_ms ||
            time_ms >= replay->moves[place].time_ms) {
            break;
        }
        place = replay->n;
        add_move(replay, &(struct move){time_ms, last.tag, interval.digest, .has_ended = true});
    }
}

/* --- entering --------------------------------------------------------------------------------- */

/* Make one entry of the adjacent moves from *next on. False: the image does not enter. An image
 * whose tags were all deleted must not succeed another. */
static bool read_entry(struct replay *replay, size_t *next, struct release_entry *out)
{
    struct releases *releases = replay->releases;
    const struct move *first = &replay->moves[*next];
    struct withdrawal withdrawal;
    bool keeps_tag = false;

    out->digest = first->digest;
    out->requested_ms = out->time_ms = first->time_ms;
    for (out->n_tags = 0; *next < replay->n && out->n_tags < RELEASE_TAGS_MAX; ++*next) {
        const struct move *move = &replay->moves[*next];

        if (move->time_ms != first->time_ms || !digest_equal(&move->digest, &first->digest)) {
            break;
        }
        out->tags[out->n_tags++] = (struct release_tag){move->tag, move->before, TAG_PLAIN};
        keeps_tag |= !move->has_ended;
    }
    withdrawal = withdrawals_find(&releases->withdrawals, &out->digest, &releases->instant);
    out->is_withdrawn = withdrawal_is_in_force(&withdrawal);
    return releases_complete_entry(releases, out) || keeps_tag;
}

static void enter_moves(struct replay *replay)
{
    struct release_entry *entries = NULL;
    size_t next = 0, capacity = 0;

    while (next < replay->n) {
        uint64_t time_ms = replay->moves[next].time_ms;
        size_t n = 0;

        while (next < replay->n && replay->moves[next].time_ms == time_ms) {
            entries = array_grow(entries, n, &capacity, sizeof *entries);
            n += read_entry(replay, &next, &entries[n]);
        }
        (void)release_list_enter(&replay->releases->list, entries, n);
    }
    free(entries);
}

/* --- channels that are older than the newest tags --------------------------------------------- */

void replay_channel(struct releases *releases, struct bytes tag)
{
    struct release_list *list = &releases->list;
    struct tag_record record;
    struct release release;

    if (release_list_channel(list, tag) != NULL ||
        catalog_tag(releases->txn, releases->repository, tag, &record) != OK) {
        return;
    }
    release_list_set_channel(list, tag, &record.digest, TAG_CHANNEL);
    release_list_settle(list);
    if (releases_state_of(releases, &record.digest) == RELEASE_REPLACED) {
        release = (struct release){.digest = record.digest,
                                   .has_successor = true,
                                   .requested_ms = tag_order_ms(&record),
                                   .entered_ms = tag_order_ms(&record)};
        tag_copy(release.version, releases_version_of(releases, &record.digest));
        release_list_put(list, &release);
    }
}

/* Empty: there is none. */
static struct bytes tag_after(const struct releases *releases, struct bytes after)
{
    struct bytes tag;

    TAG_FOR_EACH (tag, releases->txn, releases->repository, after) {
        return tag;
    }
    return BYTES_NONE;
}

/* One lookup skips all tags that are the same up to their first digit. False: it gave up. */
static bool add_channels_without_digits(struct releases *releases)
{
    uint8_t after[TAG_MAX_SIZE];
    size_t size = 0;

    for (unsigned i = 0; i < LOOKUPS_MAX; i++) {
        struct bytes tag = tag_after(releases, bytes_of(after, size));

        if (tag.size == 0 || tag.size > sizeof after) {
            return tag.size == 0;
        }
        size = tag_first_digit(tag);
        memcpy(after, tag.data, size);
        if (size < tag.size) {
            after[size++] = '9' + 1;
        } else if (tag_is_channel(NULL, tag, false)) {
            replay_channel(releases, tag);
        }
    }
    return false;
}

/* The replay reads the 1,000 newest tags and the last 64 moves of each, until it has MOVES_MAX
 * moves in all. Of an exact version or a commit ID, it reads only the last move. */
void replay_tags(struct releases *releases, uint64_t after_ms)
{
    struct replay replay = {.releases = releases, .after_ms = after_ms};
    bool has_declaration = releases->stage != NULL && releases->stage->channels != NULL;
    bool is_whole = true;

    if (releases->instant.is_now || after_ms > 0) {
        is_whole = find_present_tags(&replay);
    } else {
        find_earlier_tags(&replay);
    }
    for (size_t i = 0, n = replay.n; i < n; i++) {
        if (!tag_is_exact(replay.moves[i].tag)) {
            add_history(&replay, i);
        }
    }
    if (replay.n > 0) {
        releases->list.head = (struct digest){};
    }
    sort_moves(&replay);
    enter_moves(&replay);
    free(replay.moves);
    if (!is_whole && releases->instant.is_now) {
        /* The newest tags may all be those of attachments. */
        releases->list.is_incomplete |= releases->list.n == 0;
        releases->list.is_incomplete |= !has_declaration && !add_channels_without_digits(releases);
    }
}
