#include "promotion/releases/migrations/succession.h"

#include "promotion/policy/pipeline.h"
#include "promotion/releases/migrations/build_name.h"
#include "store/catalog/level.h"

#include <string.h>

int succession_compare(struct catalog_txn *txn, const struct stage *stage,
                       const struct promotion_item *a, const struct promotion_item *b)
{
    char a_version[TAG_MAX_SIZE + 1], b_version[TAG_MAX_SIZE + 1];
    int order = 0;

    releases_version_after(txn, stage, a, a_version);
    releases_version_after(txn, stage, b, b_version);
    if (!release_version_compare_at(catalog_level(txn), bytes_of_string(a_version),
                                    bytes_of_string(b_version), &order) &&
        bytes_equal(a->source, b->source)) {
        (void)build_commits_compare(txn, stage->from, a->source, build_name_of(txn, stage, a),
                                    build_name_of(txn, stage, b), &order);
    }
    return order;
}

/* The other items of its promotion stay out. */
static void enter_item(struct releases *releases, const struct promotion *waiting,
                       const struct promotion_item *item, uint64_t time_ms)
{
    struct promotion_item only = *item;
    const struct promotion part = {
        .kind = waiting->kind, .created_ms = waiting->created_ms, .items = &only, .n_items = 1};

    (void)releases_advance(releases, &part, time_ms);
}

static bool has_no_successor(const struct release_list *list, const struct digest *digest)
{
    const struct release *release = release_list_find(list, digest);

    return release != NULL && !release->has_successor;
}

bool succession_would_succeed(struct releases *releases, const struct promotion *next,
                              const struct promotion *waiting, const struct promotion_item *item,
                              uint64_t time_ms)
{
    const struct release_list before = releases->list;
    bool is_succeeded;

    enter_item(releases, waiting, item, time_ms - 1);
    (void)releases_advance(releases, next, time_ms);
    is_succeeded = !has_no_successor(&releases->list, &item->root);
    releases->list = before;
    return is_succeeded;
}

/* --- overtaken items -------------------------------------------------------------------------- */

static bool is_higher(const struct releases *releases, struct bytes a, struct bytes b)
{
    int order;

    return release_version_compare_at(catalog_level(releases->txn), a, b, &order) && order > 0;
}

/* Write the lowest version of the list that is higher than this one. Empty: there is none. */
static void find_next_line(const struct releases *releases, struct bytes version,
                           char out[TAG_MAX_SIZE + 1])
{
    const struct release_list *list = &releases->list;

    out[0] = '\0';
    for (size_t i = 0; i < list->n; i++) {
        struct bytes other = bytes_of_string(list->releases[i].version);

        if (is_higher(releases, other, version) &&
            (out[0] == '\0' || is_higher(releases, bytes_of_string(out), other))) {
            tag_copy(out, other);
        }
    }
}

/* It takes no channel: if it had taken one of the item's, the promotion would have ended. */
static void enter_release(struct release_list *list, const struct release *release)
{
    struct release_entry entry = {.digest = release->digest,
                                  .tags = {{.name = bytes_of_string(release->version)}},
                                  .n_tags = 1,
                                  .requested_ms = release->requested_ms,
                                  .time_ms = release->entered_ms};

    memcpy(entry.version, release->version, sizeof entry.version);
    (void)release_list_enter(list, &entry, 1);
}

static const struct release *find_among(const struct releases *now, const struct promotion *waiting,
                                        const struct promotion_item *item)
{
    const struct environment_instant request = {.time_ms = waiting->created_ms};
    char version[TAG_MAX_SIZE + 1], next_line[TAG_MAX_SIZE + 1];
    const struct release *found = NULL;
    struct releases then;

    releases_open(now->txn, now->stage, now->repository, &request, &then);
    releases_version_after(now->txn, now->stage, item, version);
    find_next_line(&then, bytes_of_string(version), next_line);
    enter_item(&then, waiting, item, waiting->created_ms);
    for (size_t i = 0; i < now->list.n && found == NULL; i++) {
        const struct release *later = &now->list.releases[i];

        if (later->requested_ms > waiting->created_ms &&
            (next_line[0] == '\0' ||
             is_higher(now, bytes_of_string(next_line), bytes_of_string(later->version)))) {
            enter_release(&then.list, later);
            found = release_list_find(&then.list, &item->root) == NULL ? later : NULL;
        }
    }
    releases_close(&then);
    return found;
}

bool succession_find_overtaker(struct catalog_txn *txn, const struct stage *stage,
                               const struct promotion *waiting, const struct promotion_item *item,
                               struct release *out)
{
    const struct release *found = NULL;
    bool has_later = false;
    struct releases now;

    if (item->n_tags == 0) {
        return false; /* It would not become a release. */
    }
    releases_open(txn, stage, item->target, &ENVIRONMENT_NOW, &now);
    for (size_t i = 0; i < now.list.n; i++) {
        has_later |= now.list.releases[i].requested_ms > waiting->created_ms;
    }
    if (has_later && release_list_find(&now.list, &item->root) == NULL) {
        found = find_among(&now, waiting, item);
    }
    if (found != NULL) {
        *out = *found;
    }
    releases_close(&now);
    return found != NULL;
}
