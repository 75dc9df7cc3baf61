#include "promotion/releases/migrations/stage_channel.h"

#include "base/text/version.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/releases/migrations/build_name.h"
#include "promotion/releases/migrations/succession.h"
#include "store/catalog/replay.h"

#include <ctype.h>

static bool follows_version(struct bytes version, struct bytes earlier)
{
    struct version new, old;
    int order;

    if (!version_parse_release(version, &new) || !version_parse_release(earlier, &old) ||
        (new.maturity != VERSION_FINAL && old.maturity == VERSION_FINAL)) {
        return false;
    }
    if (release_version_compare(version, earlier, &order)) {
        return order >= 0;
    }
    /* 1.5.0-alpine may have come first, and must not keep the channel from 1.5.0. */
    return new.variant.size == 0 && old.variant.size > 0 && new.n == old.n &&
           version_compare(&new, &old) >= 0;
}

/* The words after the commit ID that begin with a letter, as in 1a2b3c4-alpine. A time has none. */
static struct bytes variant_of(struct build_name name)
{
    size_t at = (size_t)(name.commit.data - name.tag.data) + name.commit.size;

    for (; at + 1 < name.tag.size; at++) {
        if (!isalnum(name.tag.data[at]) && isalpha(name.tag.data[at + 1])) {
            return bytes_slice(name.tag, at + 1, name.tag.size);
        }
    }
    return BYTES_NONE;
}

/* Tags such as 1.4.1-1a2b3c4 are no versions, but their numbers still show a hotfix. */
static bool follows_commit(struct build_name name, struct build_name earlier)
{
    struct bytes variant = variant_of(name);
    struct version new, old;

    if (version_parse(name.tag, &new) && version_parse(earlier.tag, &old) &&
        version_compare_numbers(&new, &old) < 0) {
        return false;
    }
    return variant.size == 0 || bytes_equal(variant, variant_of(earlier));
}

/* The result may be borrowed from memory. */
static struct bytes version_of_item(const struct releases *target,
                                    const struct promotion_item *item,
                                    char memory[TAG_MAX_SIZE + 1])
{
    releases_version_after(target->txn, target->stage, item, memory);
    return build_version_or_source(target->txn, target->stage, item, bytes_of_string(memory),
                                   &item->root);
}

/* NULL: the repository has no current release. */
static const struct release *find_holder(const struct releases *target)
{
    const struct release *holder = NULL;
    struct tag_record record;

    if (catalog_tag(target->txn, target->repository, bytes_of_string(target->stage->channel),
                    &record) == OK) {
        holder = release_list_find(&target->list, &record.digest);
    }
    return holder != NULL ? holder : release_list_leader(&target->list);
}

/* Was a version given to a commit that the channel has already left behind? */
static bool names_earlier_commit(const struct releases *target, const struct promotion_item *item,
                                 struct build_name held_name)
{
    struct releases source UNCLEARED;
    struct build_name name;
    int order;

    releases_open_empty(target->txn, NULL, item->source, &ENVIRONMENT_NOW, &source);
    name = build_name_of_commit(releases_commit_tag_of(&source, &item->root));
    releases_close(&source);
    return build_commits_compare(target->txn, target->stage->from, item->source, name, held_name,
                                 &order) &&
           order < 0;
}

bool stage_channel_moves_to(const struct releases *target, const struct promotion_item *item)
{
    const struct release *holder = find_holder(target);
    char memory[TAG_MAX_SIZE + 1];
    struct build_name name, held_name;
    struct bytes version, held;

    if (item->n_tags == 0) {
        return false;
    }
    if (holder == NULL) {
        return true;
    }
    version = version_of_item(target, item, memory);
    held = build_version_or_source(target->txn, target->stage, item,
                                   bytes_of_string(holder->version), &holder->digest);
    if (version.size > 0 && held.size > 0) {
        return follows_version(version, held);
    }
    /* Teams that release each commit give some of them a version too. */
    name = build_name_of(target->txn, target->stage, item);
    held_name = build_name_of_commit(releases_commit_tag_of(target, &holder->digest));
    if (name.commit.size > 0 && held_name.commit.size > 0) {
        return follows_commit(name, held_name);
    }
    return holder->version[0] == '\0' &&
           !(version.size > 0 && names_earlier_commit(target, item, held_name));
}

static bool prefers_commit(const struct releases *target, const struct promotion_item *item,
                           const struct promotion_item *other)
{
    struct build_name name = build_name_of(target->txn, target->stage, item);
    struct build_name other_name = build_name_of(target->txn, target->stage, other);

    if (name.commit.size > 0 && other_name.commit.size > 0 &&
        follows_commit(name, other_name) != follows_commit(other_name, name)) {
        return follows_commit(name, other_name);
    }
    return succession_compare(target->txn, target->stage, item, other) > 0;
}

bool stage_channel_prefers(const struct releases *target, const struct promotion_item *item,
                           const struct promotion_item *other)
{
    char memory[TAG_MAX_SIZE + 1], other_memory[TAG_MAX_SIZE + 1];
    struct bytes version = version_of_item(target, item, memory);
    struct bytes other_version = version_of_item(target, other, other_memory);
    struct version new, old;

    if (!version_parse_release(version, &new) || !version_parse_release(other_version, &old)) {
        return prefers_commit(target, item, other);
    }
    return follows_version(version, other_version) ||
           (new.maturity == VERSION_FINAL && old.maturity != VERSION_FINAL);
}

bool stage_channel_yields(struct catalog_txn *txn, const struct stage *stage, bool is_automatic,
                          struct bytes tag)
{
    return (stage->channel != NULL && bytes_equal_string(tag, stage->channel)) ||
           (is_automatic && stage_is_forward_only(txn, stage) && !replays_below(txn, LEVEL_11));
}
