#include "promotion/releases/migrations/build_name.h"

#include "base/text/commit_id.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/item_tags.h"
#include "promotion/releases/migrations/kept_tags.h"
#include "store/catalog/replay.h"

#include <stdio.h>

constexpr unsigned NEIGHBOURS_MAX =
    500; /* The most tags that are searched on each side of a name's own. */
constexpr unsigned MOVES_MAX = 100; /* The most rebuilds under one tag that are read. */

/* --- names ------------------------------------------------------------------------------------ */

struct build_name build_name_of_commit(struct bytes tag)
{
    struct bytes commit = tag_commit_id(tag);

    return (struct build_name){commit.size > 0 ? tag : BYTES_NONE, commit};
}

struct build_name build_name_of(struct catalog_txn *txn, const struct stage *stage,
                                const struct promotion_item *item)
{
    struct build_name name = {BYTES_NONE, BYTES_NONE};
    const struct promotion_tag *tag;
    char version[TAG_MAX_SIZE + 1];

    if (replays_below(txn, LEVEL_11)) {
        return name;
    }
    releases_version_after(txn, stage, item, version);
    tag = item_tag(item, bytes_of_string(version));
    if (tag != NULL) {
        return (struct build_name){.tag = tag->name};
    }
    for (size_t i = 0; i < item->n_tags && name.tag.size == 0; i++) {
        name = build_name_of_commit(item->tags[i].name);
    }
    return name;
}

struct bytes build_version_or_source(struct catalog_txn *txn, const struct stage *stage,
                                     const struct promotion_item *item, struct bytes version,
                                     const struct digest *digest)
{
    struct releases source UNCLEARED;

    if (version.size == 0) {
        releases_open_empty(txn, stage->from, item->source, &ENVIRONMENT_NOW, &source);
        version = releases_version_of(&source, digest);
        releases_close(&source);
    }
    return version;
}

/* --- the history of a name -------------------------------------------------------------------- */

struct search {
    struct catalog_txn *txn;
    struct bytes repository;
    const struct releases *releases; /* NULL: only the times are wanted. */
    struct build_name name;
    struct build_history found;
};

/* A build without changes gives a current image another name, which replaces the earlier one. */
static bool is_current_name(const struct search *search, const struct tag_interval *interval)
{
    const struct release *release = release_list_find(&search->releases->list, &interval->digest);
    struct bytes newest;

    if (release == NULL) {
        return false;
    }
    if (search->name.commit.size == 0) {
        return !release_version_is_higher(bytes_of_string(release->version), interval->tag) &&
               kept_tag_undone_ms(search->txn, search->repository, interval->tag,
                                  &release->digest) == 0;
    }
    newest = releases_commit_tag_of(search->releases, &release->digest);
    return commit_ids_match(tag_commit_id(newest), search->name.commit);
}

static void add_interval(struct search *search, const struct tag_interval *interval)
{
    struct build_history *found = &search->found;

    if (found->arrival_ms == 0 || interval->from_ms < found->arrival_ms) {
        found->arrival_ms = interval->from_ms;
    }
    if (interval->from_ms > found->last.from_ms) {
        found->last = *interval;
    }
    if (search->releases != NULL && found->current.algorithm == 0 &&
        is_current_name(search, interval)) {
        found->current = interval->digest;
        found->current_tag = interval->tag;
    }
}

static void add_tag(struct search *search, struct bytes tag)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_BACK (interval, search->txn, search->repository, tag, MOVES_MAX) {
        add_interval(search, &interval);
    }
}

static void add_neighbour(struct search *search, struct bytes tag)
{
    if (commit_ids_match(tag_commit_id(tag), search->name.commit)) {
        add_tag(search, tag);
    }
}

/* The first tag after this one that the repository has or had. Empty: there is none. */
static struct bytes tag_after(const struct search *search, struct bytes tag)
{
    struct tag_interval interval;

    INTERVAL_FOR_EACH_AFTER (interval, search->txn, search->repository, tag) {
        return interval.tag;
    }
    return BYTES_NONE;
}

static void add_neighbours(struct search *search)
{
    struct bytes tag = search->name.tag;
    struct tag_interval interval;
    size_t n = 0;

    LAST_INTERVAL_FOR_EACH_BACK (interval, search->txn, search->repository, tag) {
        add_neighbour(search, interval.tag);
        if (++n == NEIGHBOURS_MAX) {
            break;
        }
    }
    for (n = 0; n < NEIGHBOURS_MAX && (tag = tag_after(search, tag)).size > 0; n++) {
        add_neighbour(search, tag);
    }
}

/* 1.5.0 and v1.5.0 are one version. */
static void add_other_spelling(struct search *search)
{
    struct bytes tag = search->name.tag;
    char other[TAG_MAX_SIZE + 2];

    if (tag.data[0] == 'v') {
        add_tag(search, bytes_slice(tag, 1, tag.size));
        return;
    }
    snprintf(other, sizeof other, "v" BYTES_FMT, BYTES_ARG(tag));
    add_tag(search, bytes_of_string(other));
}

static struct build_history find_history(struct search *search)
{
    if (search->name.tag.size == 0) {
        return search->found;
    }
    add_tag(search, search->name.tag);
    if (search->name.commit.size > 0) {
        add_neighbours(search);
    } else {
        add_other_spelling(search);
    }
    return search->found;
}

struct build_history build_name_history(const struct releases *releases, struct build_name name)
{
    return find_history(&(struct search){.txn = releases->txn,
                                         .repository = releases->repository,
                                         .releases = releases,
                                         .name = name});
}

uint64_t build_name_arrival_ms(struct catalog_txn *txn, struct bytes repository,
                               struct build_name name)
{
    return find_history(&(struct search){.txn = txn, .repository = repository, .name = name})
        .arrival_ms;
}

/* --- the order of commits --------------------------------------------------------------------- */

static bool compare_in(struct catalog_txn *txn, struct bytes repository, struct build_name a,
                       struct build_name b, int *order)
{
    uint64_t a_ms = build_name_arrival_ms(txn, repository, a);
    uint64_t b_ms = a_ms != 0 ? build_name_arrival_ms(txn, repository, b) : 0;

    if (b_ms == 0) {
        return false;
    }
    *order = (a_ms > b_ms) - (a_ms < b_ms);
    return true;
}

/* The stages of a pipeline form no cycle, so the recursion ends. */
bool build_commits_compare(struct catalog_txn *txn, const struct stage *stage,
                           struct bytes repository, struct build_name a, struct build_name b,
                           int *order)
{
    struct buffer source;
    bool is_known;

    if (a.commit.size == 0 || b.commit.size == 0) {
        return false;
    }
    buffer_init(&source, NAME_MAX_SIZE);
    is_known = stage != NULL && stage->is_promotion_only &&
               repository_pattern_map(&stage->repos, &stage->from->repos, repository, &source,
                                      NULL) == OK &&
               build_commits_compare(txn, stage->from, buffer_view(&source), a, b, order);
    buffer_release(&source);
    return is_known || compare_in(txn, repository, a, b, order);
}
