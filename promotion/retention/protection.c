#include "promotion/retention/protection.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/grow.h"
#include "base/memory.h"
#include "base/text/letters.h"
#include "promotion/holds/holds.h"
#include "promotion/pipelines/policy_load.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/repository_map.h"
#include "promotion/policy/stage_sources.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/adopting.h"
#include "promotion/releases/list_changes.h"
#include "promotion/releases/migrations/level_8.h"
#include "promotion/releases/releases.h"
#include "promotion/retention/declared_images.h"
#include "promotion/retention/explain.h"
#include "store/catalog/content/image_cursor.h"
#include "store/catalog/content/leases.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/read_only.h"
#include "store/catalog/content/rules.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/content/wanted_copies.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"
#include "store/catalog/table.h"
#include "store/catalog/untagged_lifetime.h"

#include <stdlib.h>

/* Repositories with the same image to search for those of later stages. */
constexpr unsigned USERS_MAX = 1000;
/* Leases of a repository to search for indexes, and manifests in these. */
constexpr unsigned LEASES_MAX = 10000;
constexpr unsigned PARTS_MAX = 10000;
/* Below LEVEL_8, the references of manifests are searched only down to these depths. */
constexpr unsigned LEASE_DEPTH_BEFORE = 0;
constexpr unsigned HOLD_DEPTH_BEFORE = 1;

/* --- the repository --------------------------------------------------------------------------- */

/* Changes are counted in each repository, since others of the stage may get hundreds while this one
 * gets none. Returns false if fewer are stored, because the others were before LEVEL_9. */
static bool find_revisions(struct protection *protection)
{
    uint64_t left = protection->stage->keep_revisions;
    bool is_counted = true; /* A follow-up stands for its predecessor. */
    struct list_change change;
    struct release_list list;

    LIST_CHANGE_FOR_EACH_BACK (change, protection->txn, protection->repository, UINT64_MAX) {
        if (is_counted && left == 0) {
            break;
        }
        left -= is_counted;
        protection->window_ms = change.time_ms;
        is_counted = !change.is_follow_up;
        list_change_read(&change, &list);
        for (size_t i = 0; i < list.n; i++) {
            (void)digest_set_add(&protection->revisions, &list.releases[i].digest);
        }
    }
    return left == 0;
}

/* A rollback may go to any of these, also to a hotfix that has waited below a higher version. */
static void add_channel(struct protection *protection, struct ledger *ledger,
                        const struct ledger_channel *channel)
{
    uint64_t left = protection->stage->keep_revisions + 1;

    for (size_t i = channel->n; i-- > 0 && left > 0;) {
        const struct ledger_release *release = ledger_release(ledger, channel->ids[i]);

        if (release != NULL && release->withdrawn_ms == 0) {
            (void)digest_set_add(&protection->below_heads, &release->digest);
            left--;
        }
    }
}

static void find_below_heads(struct protection *protection)
{
    const struct release_list *list = &protection->releases->list;
    struct ledger ledger;

    ledger_open(protection->txn, protection->stage, protection->repository, 0, &ledger);
    add_channel(protection, &ledger, ledger_main(&ledger));
    for (size_t i = 0; i < list->n_channels; i++) {
        add_channel(protection, &ledger,
                    ledger_channel(&ledger, bytes_of_string(list->channels[i].tag)));
    }
    ledger_close(&ledger);
}

static void read_stage(struct protection *protection)
{
    const struct stage *stage = protection->stage;

    if (stage->is_promotion_only && !replays_below(protection->txn, LEVEL_9)) {
        protection->releases = memory_alloc(sizeof *protection->releases);
        releases_open(protection->txn, stage, protection->repository, &ENVIRONMENT_NOW,
                      protection->releases);
        if (catalog_level(protection->txn) >= LEVEL_12) {
            find_below_heads(protection);
        }
        if (find_revisions(protection)) {
            return;
        }
    }
    protection->revisions_ms =
        level_8_revisions_since(protection->txn, stage, protection->repository);
    if (protection->revisions_ms < protection->window_ms) {
        protection->window_ms = protection->revisions_ms;
    }
}

void protection_open(struct catalog_txn *txn, struct bytes repository, uint64_t now_ms,
                     struct protection *out)
{
    struct write_rule rule;
    struct reason why;

    *out = (struct protection){.txn = txn,
                               .repository = repository,
                               .now_ms = now_ms,
                               .revisions_ms = UINT64_MAX,
                               .window_ms = UINT64_MAX,
                               .has_leases = table_count(txn, TABLE_LEASES) > 0,
                               .has_holds = table_count(txn, TABLE_HOLDS) > 0,
                               .is_read_only = catalog_is_read_only(txn, repository, NULL)};
    catalog_write_rule(txn, repository, &rule);
    if (rule.pipeline.size == 0) {
        return;
    }
    if (policy_load(txn, rule.pipeline, &out->pipeline, &why) != OK) {
        out->pipeline = NULL;
        out->is_unsure = true;
        return;
    }
    out->stage = pipeline_stage(out->pipeline, rule.stage);
    if (out->stage != NULL) {
        read_stage(out);
    }
}

void protection_close(struct protection *protection)
{
    if (protection->releases != NULL) {
        releases_close(protection->releases);
        free(protection->releases);
        protection->releases = NULL;
    }
    digest_set_release(&protection->revisions);
    digest_set_release(&protection->below_heads);
    digest_set_release(&protection->declared);
    pipeline_release(protection->pipeline);
    protection->pipeline = NULL;
    buffer_release(&protection->parts);
}

/* --- leases and open promotions --------------------------------------------------------------- */

/* A tag leases its earlier images until it has moved keep_revisions more times. A tag such as 1.2
 * stops moving with its line, and would keep all patches but the last for good. Its leases
 * therefore end with the revisions that they serve. Those of a channel such as "lts" stay, however
 * rarely it moves, and so do those of deleted tags, whose holder has no tag. */
static bool has_ended(const struct protection *protection, const struct lease *lease)
{
    struct bytes tag;

    if (protection->releases == NULL || lease->time_ms >= protection->window_ms ||
        !bytes_starts_with(lease->holder, BYTES_LITERAL(LEASE_REVISION)) ||
        replays_below(protection->txn, LEVEL_10)) {
        return false;
    }
    tag = bytes_slice(lease->holder, sizeof LEASE_REVISION - 1, lease->holder.size);
    return tag_is_valid(tag) && !tag_is_channel(protection->stage->channels, tag, false);
}

/* The reason that the manifest's first lease gives. */
static enum keep_reason first_lease(const struct protection *protection,
                                    const struct digest *digest, struct reason *why)
{
    struct lease lease;

    LEASE_FOR_EACH (lease, protection->txn, protection->repository, digest, protection->now_ms) {
        if (has_ended(protection, &lease)) {
            continue;
        }
        if (bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_PROMOTION))) {
            explain(why, "a promotion of it is open");
            return KEEP_REASON_PROMOTION;
        }
        if (bytes_starts_with(lease.holder, BYTES_LITERAL(LEASE_REVISION))) {
            explain(why, "the stage can be rolled back to it");
            return KEEP_REASON_REVISION;
        }
        explain(why, BYTES_FMT " has a lease on it", BYTES_ARG(lease.holder));
        return KEEP_REASON_LEASE;
    }
    return KEEP_REASON_NONE;
}

/* A lease names the digest of the index or of one platform's image. */
static enum keep_reason find_lease(const struct protection *protection, const struct digest *digest,
                                   struct reason *why)
{
    enum keep_reason reason;
    struct image_cursor cursor;
    struct reference reference;

    if (!protection->has_leases) {
        return KEEP_REASON_NONE;
    }
    reason = first_lease(protection, digest, why);
    image_cursor_open(&cursor, protection->txn, protection->repository, digest, 0);
    image_cursor_keep_old_limit(&cursor, LEASE_DEPTH_BEFORE);
    while (reason == KEEP_REASON_NONE && image_cursor_next(&cursor)) {
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            if (reason == KEEP_REASON_NONE && reference.kind == REFERENCE_MANIFEST) {
                reason = first_lease(protection, &reference.digest, why);
            }
        }
    }
    if (image_cursor_close(&cursor, NULL) != OK && reason == KEEP_REASON_NONE) {
        explain(why, "it is too deeply nested or too large to check all its parts for leases");
        return KEEP_REASON_HOLD;
    }
    return reason;
}

/* --- leases on an index that names the image -------------------------------------------------- */

struct part {
    struct digest digest, index; /* digest_compare() reads the first. */
};

static void add_parts(struct protection *protection, const struct digest *index)
{
    struct image_cursor cursor;
    struct reference reference;

    image_cursor_open(&cursor, protection->txn, protection->repository, index, 0);
    image_cursor_keep_old_limit(&cursor, LEASE_DEPTH_BEFORE);
    while (image_cursor_next(&cursor)) {
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            const struct part part = {reference.digest, *index};

            if (reference.kind == REFERENCE_MANIFEST) {
                buffer_append(&protection->parts, bytes_of(&part, sizeof part));
            }
        }
    }
    if (image_cursor_close(&cursor, NULL) != OK) {
        protection->has_all_parts = false;
    }
}

static void gather_parts(struct protection *protection)
{
    struct digest last = {}; /* Leases are in the order of their manifests. */
    size_t n_seen = 0;
    struct lease lease;

    protection->has_parts = protection->has_all_parts = true;
    buffer_init(&protection->parts, PARTS_MAX * sizeof(struct part));
    LEASE_FOR_EACH (lease, protection->txn, protection->repository, NULL, protection->now_ms) {
        if (!digest_equal(&lease.digest, &last) && !has_ended(protection, &lease)) {
            last = lease.digest;
            add_parts(protection, &last);
        }
        if (buffer_status(&protection->parts) != OK || ++n_seen == LEASES_MAX) {
            protection->has_all_parts = false;
            break;
        }
    }
    if (protection->parts.size > 0) {
        qsort(protection->parts.data, protection->parts.size / sizeof(struct part),
              sizeof(struct part), digest_compare);
    }
}

/* A lease on an index covers the images of all its platforms. */
static enum keep_reason find_index_lease(struct protection *protection, const struct digest *digest,
                                         struct reason *why)
{
    const struct part wanted = {.digest = *digest}, *found = NULL;

    if (!protection->has_leases ||
        !catalog_is_referred(protection->txn, protection->repository, digest)) {
        return KEEP_REASON_NONE;
    }
    if (!protection->has_parts) {
        gather_parts(protection);
    }
    if (protection->parts.size > 0) {
        found = bsearch(&wanted, protection->parts.data, protection->parts.size / sizeof wanted,
                        sizeof wanted, digest_compare);
    }
    if (found != NULL) {
        return first_lease(protection, &found->index, why);
    }
    if (!protection->has_all_parts) {
        explain(why,
                "an index references it, and there are too many leased indexes to check them all");
        return KEEP_REASON_HOLD;
    }
    return KEEP_REASON_NONE;
}

/* --- stages ----------------------------------------------------------------------------------- */

/* Search by digest, not by the name that a promotion would give the image: the stages may have had
 * other patterns then. */
static bool find_later_stage(const struct protection *protection, const struct digest *digest,
                             struct reason *why)
{
    struct bytes repository, capture;
    struct manifest_record manifest;
    size_t n_seen = 0;

    if (protection->stage == NULL) {
        return false;
    }
    CONTENT_USER_FOR_EACH (repository, protection->txn, digest) {
        for (size_t i = 0; i < protection->pipeline->n_stages; i++) {
            const struct stage *stage = &protection->pipeline->stages[i];

            if (stage_comes_after(stage, protection->stage) &&
                repository_pattern_match(&stage->repos, repository, &capture) &&
                catalog_manifest(protection->txn, repository, digest, &manifest) == OK) {
                explain(why, "it is in the stage %s as " BYTES_FMT, stage->name,
                        BYTES_ARG(repository));
                return true;
            }
        }
        if (++n_seen == USERS_MAX) {
            explain(why, "it is in too many repositories to check them all");
            return true;
        }
    }
    return false;
}

static bool came_with_old_revision(const struct protection *protection, struct bytes tag)
{
    struct tag_interval interval;

    return protection->revisions_ms != UINT64_MAX &&
           catalog_tag_interval(protection->txn, protection->repository, tag, &interval) == OK &&
           interval.from_promotion.size > 0 && interval.from_ms >= protection->revisions_ms;
}

static bool find_below_head(const struct protection *protection, const struct digest *digest,
                            struct reason *why)
{
    if (!digest_set_has(&protection->below_heads, digest) ||
        release_list_find(&protection->releases->list, digest) != NULL) {
        return false;
    }
    explain(why,
            "the stage can be rolled back to it: it is one of the %llu releases below the head of "
            "a channel",
            (unsigned long long)protection->stage->keep_revisions);
    return true;
}

/* True if a rollback may need the image or its tag. */
static bool find_revision(const struct protection *protection, struct bytes tag,
                          const struct digest *digest, struct reason *why)
{
    if (!digest_set_has(&protection->revisions, digest) &&
        !came_with_old_revision(protection, tag)) {
        return find_below_head(protection, digest, why);
    }
    explain(why,
            "the stage can be rolled back to it: it came with one of the last %llu "
            "promotions to the repository",
            (unsigned long long)protection->stage->keep_revisions);
    return true;
}

/* True if a channel of the stage names the image: deployments follow it, however old it is. This
 * tests the image's own tags, because the release list has room for only some channels. */
static bool find_channel(const struct protection *protection, const struct digest *digest,
                         struct reason *why)
{
    const char *declared;
    struct bytes tag;

    if (protection->releases == NULL) {
        declared = protection->stage != NULL
                       ? level_8_channel_of(protection->txn, protection->stage,
                                            protection->repository, digest)
                       : NULL;
        if (declared != NULL) {
            explain(why, "the channel %s points to it", declared);
        }
        return declared != NULL;
    }
    TAG_OF_FOR_EACH (tag, protection->txn, protection->repository, digest) {
        if (!attachment_tag_is(tag) &&
            releases_role_of(protection->releases, tag, digest) != TAG_PLAIN) {
            explain(why, "the channel " BYTES_FMT " points to it", BYTES_ARG(tag));
            return true;
        }
    }
    return false;
}

static bool find_current(const struct protection *protection, const struct digest *digest,
                         struct reason *why)
{
    if (protection->releases == NULL ||
        release_list_find(&protection->releases->list, digest) == NULL) {
        return false;
    }
    explain(why, "it is a current release of stage %s", protection->stage->name);
    return true;
}

/* The search reads the whole stage, so it is the last one. An image that has lost its tags was
 * checked at that time. */
static enum keep_reason find_chart(struct protection *protection, struct bytes tag,
                                   const struct digest *digest, struct reason *why)
{
    if (protection->releases == NULL || tag.size == 0) {
        return KEEP_REASON_NONE;
    }
    if (!protection->has_declared) {
        protection->has_declared = true;
        protection->has_all_declared =
            declared_images_find(protection->txn, protection->pipeline, protection->stage,
                                 protection->repository, &protection->declared);
    }
    if (digest_set_has(&protection->declared, digest)) {
        explain(why, "a chart in stage %s declares it", protection->stage->name);
        return KEEP_REASON_STAGE;
    }
    if (!protection->has_all_declared) {
        explain(why, "stage %s is too large to search it for charts that declare the image",
                protection->stage->name);
        return KEEP_REASON_HOLD;
    }
    return KEEP_REASON_NONE;
}

/* --- holds ------------------------------------------------------------------------------------ */

static bool covers_repository(const struct hold *hold, const struct protection *protection)
{
    return (hold->pipeline.size == 0 ||
            (protection->pipeline != NULL &&
             bytes_equal_string(hold->pipeline, protection->pipeline->name))) &&
           (hold->stage.size == 0 || (protection->stage != NULL &&
                                      bytes_equal_string(hold->stage, protection->stage->name))) &&
           (hold->repositories.size == 0 ||
            repository_glob_match(hold->repositories, protection->repository));
}

/* A hold that covers the repository. */
struct held {
    struct digest digest; /* digest_compare() reads it. */
    size_t place;         /* In the order of the holds. */
};

/* Returns the first place of a hold on something that the image refers to, or else `first`. If the
 * walk stops short, any of the holds may be one. */
static size_t find_held_part(const struct protection *protection, const struct digest *image,
                             struct held *list, size_t n, size_t first)
{
    struct image_cursor cursor;
    struct reference reference;

    qsort(list, n, sizeof *list, digest_compare);
    image_cursor_open(&cursor, protection->txn, protection->repository, image, 0);
    image_cursor_keep_old_limit(&cursor, HOLD_DEPTH_BEFORE);
    while (image_cursor_next(&cursor)) {
        REFERENCE_FOR_EACH (reference, &cursor.at->record) {
            const struct held *held =
                bsearch(&reference.digest, list, n, sizeof *list, digest_compare);

            first = held != NULL && held->place < first ? held->place : first;
        }
    }
    return image_cursor_close(&cursor, NULL) == OK ? first : 0;
}

/* The image is walked once, however many holds there are. */
static bool find_hold(const struct protection *protection, const struct digest *digest,
                      struct reason *why)
{
    size_t n = 0, capacity = 0, first = SIZE_MAX;
    struct held *list = NULL;
    struct hold hold;
    char text[200];

    HOLD_FOR_EACH (hold, protection->txn, protection->now_ms) {
        if (!covers_repository(&hold, protection)) {
            continue;
        }
        if (hold.digest.algorithm == 0 || digest_equal(&hold.digest, digest)) {
            first = n;
            break;
        }
        list = array_grow(list, n, &capacity, sizeof *list);
        list[n] = (struct held){hold.digest, n};
        n++;
    }
    first = n > 0 ? find_held_part(protection, digest, list, n, first) : first;
    free(list);
    if (first == SIZE_MAX) {
        return false;
    }
    HOLD_FOR_EACH (hold, protection->txn, protection->now_ms) {
        if (covers_repository(&hold, protection) && first-- == 0) {
            letters_copy(text, sizeof text, (const char *)hold.reason.data, hold.reason.size);
            explain(why, "a hold covers it (%s): %s", hold_kind_name(hold.kind), text);
            break;
        }
    }
    return true;
}

enum keep_reason protection_find(struct protection *protection, struct bytes tag,
                                 const struct digest *digest, struct reason *why)
{
    struct manifest_record manifest;
    enum keep_reason reason;

    if (catalog_manifest(protection->txn, protection->repository, digest, &manifest) != OK) {
        return KEEP_REASON_NONE;
    }
    reason = find_lease(protection, digest, why);
    reason = reason != KEEP_REASON_NONE ? reason : find_index_lease(protection, digest, why);
    if (reason != KEEP_REASON_NONE) {
        return reason;
    }
    if (find_channel(protection, digest, why) || find_later_stage(protection, digest, why)) {
        return KEEP_REASON_STAGE;
    }
    if (protection->is_read_only || protection->is_unsure) {
        explain(why, "%s",
                protection->is_read_only ? "the repository is read-only"
                                         : "the pipeline that it belongs to cannot be read");
        return KEEP_REASON_HOLD;
    }
    if (protection->has_holds && find_hold(protection, digest, why)) {
        return KEEP_REASON_HOLD;
    }
    if (find_revision(protection, tag, digest, why)) {
        return KEEP_REASON_REVISION;
    }
    return find_current(protection, digest, why) ? KEEP_REASON_STAGE
                                                 : find_chart(protection, tag, digest, why);
}
