#include "promotion/releases/difference.h"

#include "base/json.h"
#include "base/memory.h"
#include "base/text/version.h"
#include "promotion/policy/pipeline.h"
#include "promotion/policy/stage_tags.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/objection.h"
#include "store/catalog/content/tags.h"

#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>

struct comparison {
    struct releases *source, *target;
    const struct release *leader; /* The source's leading release, or its leading final one. */
    struct release_difference *out;
};

const char *offer_decision_name(enum offer_decision decision)
{
    static const char *const names[] = {
        [OFFER_NOT_LEADING] = "not_leading", [OFFER_UNUSED_VARIANT] = "unused_variant",
        [OFFER_WITHDRAWN] = "withdrawn",     [OFFER_REJECTED] = "rejected",
        [OFFER_DOWNGRADE] = "downgrade",     [OFFER_REPLACED] = "replaced",
        [OFFER_TAG_REFUSED] = "tag_refused", [OFFER_WITH_LEADER] = "leader_left_out"};

    return names[decision];
}

/* Returns true, so that checks can be chained. */
[[gnu::format(printf, 3, 4)]]
static bool pass_over(struct release_offer *offer, enum offer_decision decision, const char *format,
                      ...)
{
    va_list arguments;

    va_start(arguments, format);
    vsnprintf(offer->why.text, sizeof offer->why.text, format, arguments);
    va_end(arguments);
    offer->decision = decision;
    return true;
}

/* --- versions --------------------------------------------------------------------------------- */

static bool read_version(const char *text, struct version *out)
{
    return text[0] != '\0' && version_parse_release(bytes_of_string(text), out);
}

static bool is_final(const struct release *release)
{
    struct version version;

    return read_version(release->version, &version) && version_is_release(&version);
}

static bool is_pre_release(const char *name)
{
    struct version version;

    return read_version(name, &version) && !version_is_release(&version) &&
           version.maturity != VERSION_SNAPSHOT;
}

/* A stage offers its highest version, which may be a canary or a pre-release above its head. */
static const struct release *offered_leader(const struct release_list *list)
{
    const struct release *head = release_list_leader(list), *highest = release_list_highest(list);

    return head == NULL || release_version_is_higher(bytes_of_string(highest->version),
                                                     bytes_of_string(head->version))
               ? highest
               : head;
}

/* The release that would lead if there were no pre-releases. NULL: that is no final version. */
static const struct release *find_final_leader(const struct release_list *list)
{
    struct release_list rest = *list;
    const struct release *leader;

    for (size_t i = 0; i < list->n; i++) {
        if (is_pre_release(list->releases[i].version)) {
            release_list_remove(&rest, &list->releases[i].digest);
        }
    }
    leader = offered_leader(&rest);
    return leader != NULL && is_final(leader) ? release_list_find(list, &leader->digest) : NULL;
}

static struct bytes variant_of(const struct release *release)
{
    struct version version;

    return read_version(release->version, &version) ? version.variant : BYTES_NONE;
}

static bool compare(const struct release *a, const struct release *b, int *order)
{
    return release_version_compare(bytes_of_string(a->version), bytes_of_string(b->version), order);
}

static bool has_higher_final(const struct release_list *list, const struct release *release)
{
    for (size_t i = 0; i < list->n; i++) {
        const struct release *other = &list->releases[i];
        int order;

        if (!other->has_successor && is_final(other) && compare(other, release, &order) &&
            order > 0) {
            return true;
        }
    }
    return false;
}

static bool has_exact_variant(const struct release_list *list, const struct release *release)
{
    int order;

    for (size_t i = 0; i < list->n; i++) {
        if (compare(&list->releases[i], release, &order) &&
            bytes_equal(variant_of(&list->releases[i]), variant_of(release))) {
            return true;
        }
    }
    return false;
}

/* A target with -alpine3.19 uses -alpine3.20 once the source has given up the former. */
static bool uses_variant(const struct comparison *comparison, const struct release *release)
{
    const struct release_list *target = &comparison->target->list;
    int order;

    for (size_t i = 0; i < target->n; i++) {
        if (compare(&target->releases[i], release, &order) &&
            !has_exact_variant(&comparison->source->list, &target->releases[i])) {
            return true;
        }
    }
    return has_exact_variant(target, release);
}

/* --- tags ------------------------------------------------------------------------------------- */

static bool names_image(const struct releases *releases, struct bytes tag,
                        const struct digest *digest)
{
    struct tag_record record;

    return tag.size > 0 && catalog_tag(releases->txn, releases->repository, tag, &record) == OK &&
           digest_equal(&record.digest, digest);
}

/* Returns false if the target lacks the tag. A tag on a withdrawn release may move anywhere. */
static bool find_holder(struct releases *target, struct bytes tag, struct release_image *out)
{
    struct tag_record record;

    if (catalog_tag(target->txn, target->repository, tag, &record) != OK ||
        releases_state_of(target, &record.digest) == RELEASE_WITHDRAWN) {
        return false;
    }
    *out = release_image_of(target, &record.digest);
    return true;
}

/* A channel may return from a pre-release to a final patch, unless forward_only would refuse it. */
bool release_tag_is_higher(struct releases *target, struct bytes tag, struct bytes version,
                           struct release_image *now)
{
    struct version new;

    return find_holder(target, tag, now) &&
           release_version_is_higher(bytes_of_string(now->name), version) &&
           (stage_is_forward_only(target->txn, target->stage) || !is_pre_release(now->name) ||
            !version_parse(version, &new) || !version_is_release(&new) ||
            !tag_is_channel(target->stage->channels, tag, true));
}

static void leave_tag_out(struct release_offer *offer, struct bytes tag)
{
    if (offer->n_left_out < PROMOTION_TAGS_MAX) {
        tag_copy(offer->left_out[offer->n_left_out++], tag);
    }
}

static bool has_tag(const struct release_offer *offer, struct bytes tag)
{
    for (size_t i = 0; i < offer->n_tags; i++) {
        if (bytes_equal_string(tag, offer->tags[i])) {
            return true;
        }
    }
    return false;
}

/* Only if the tag names the image in the source. */
static void add_tag(const struct comparison *comparison, struct release_offer *offer,
                    struct bytes tag)
{
    if (has_tag(offer, tag) || !names_image(comparison->source, tag, &offer->image.digest)) {
        return;
    }
    if (offer->n_tags < PROMOTION_TAGS_MAX) {
        tag_copy(offer->tags[offer->n_tags++], tag);
    } else {
        leave_tag_out(offer, tag);
    }
}

bool release_tag_is_final(struct releases *target, struct bytes tag,
                          const struct release_offer *offer, struct release_image *now)
{
    struct version version;

    return is_pre_release(offer->image.name) && !has_tag(offer, tag) &&
           find_holder(target, tag, now) && read_version(now->name, &version) &&
           version_is_release(&version) && !digest_equal(&now->digest, &offer->image.digest);
}

static enum error check_tag(const struct comparison *comparison, const struct release_offer *offer,
                            struct bytes tag, struct reason *why)
{
    const struct promotion_item item = {.source = comparison->source->repository,
                                        .target = comparison->target->repository,
                                        .root = offer->image.digest};
    const char *code;

    return stage_tag_check(comparison->target->txn, comparison->target->stage, &item, tag, &code,
                           why);
}

/* The target uses 1.3 if it has that tag, or if a current release has one of that form, like 1.2.
 */
static bool uses_short_tag(const struct releases *target, struct bytes tag, size_t n_parts)
{
    struct tag_record record;
    struct bytes other;

    for (size_t i = 0; i < target->list.n; i++) {
        const struct release *release = &target->list.releases[i];
        size_t n = 0;

        TAG_OF_FOR_EACH (other, target->txn, target->repository, &release->digest) {
            if (tag_short_parts(other, bytes_of_string(release->version)) == n_parts) {
                return true;
            }
            if (++n == RELEASE_TAGS_MAX) {
                break;
            }
        }
    }
    return catalog_tag(target->txn, target->repository, tag, &record) == OK;
}

/* A tag such as mainline-alpine3.18 is a channel once it has moved. It has in the source, but the
 * target has set it only once so far. */
static bool becomes_channel(const struct comparison *comparison, struct bytes tag,
                            const struct digest *digest)
{
    const struct releases *target = comparison->target;
    struct tag_record record;

    return !attachment_tag_is(tag) && tag_is_channel(target->stage->channels, tag, true) &&
           catalog_tag(target->txn, target->repository, tag, &record) == OK &&
           tag_has_moved(target->txn, comparison->source->repository, tag, digest);
}

static void add_moving_tags(const struct comparison *comparison, struct release_offer *offer)
{
    const struct releases *source = comparison->source;
    struct release_image now;
    struct bytes tag;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, source->txn, source->repository, &offer->image.digest) {
        size_t n_parts = tag_short_parts(tag, bytes_of_string(offer->image.name));

        if (!has_tag(offer, tag) &&
            (n_parts > 0 ? uses_short_tag(comparison->target, tag, n_parts)
                         : becomes_channel(comparison, tag, &offer->image.digest))) {
            if (release_tag_is_higher(comparison->target, tag, bytes_of_string(offer->image.name),
                                      &now) ||
                check_tag(comparison, offer, tag, NULL) != OK) {
                leave_tag_out(offer, tag);
            } else {
                add_tag(comparison, offer, tag);
            }
        }
        if (++n == RELEASE_TAGS_MAX) {
            break;
        }
    }
}

/* The newest of the image's tags that have a digit and are no channels. Empty: there is none. */
static struct bytes newest_name(const struct releases *source, const struct digest *digest)
{
    struct bytes tag, newest = BYTES_NONE;
    struct tag_record record;
    uint64_t newest_ms = 0;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, source->txn, source->repository, digest) {
        if (!attachment_tag_is(tag) && tag_first_digit(tag) < tag.size &&
            releases_role_of(source, tag, digest) == TAG_PLAIN &&
            catalog_tag(source->txn, source->repository, tag, &record) == OK &&
            record.time_ms > newest_ms) {
            newest = tag;
            newest_ms = record.time_ms;
        }
        if (++n == RELEASE_TAGS_MAX) {
            break;
        }
    }
    return newest;
}

/* Other tags, such as branches and build numbers, remain in the source. */
static void choose_tags(const struct comparison *comparison, struct release_offer *offer)
{
    const struct releases *source = comparison->source, *target = comparison->target;
    const json_t *declared = target->stage->channels;
    struct bytes tag;

    add_tag(comparison, offer, bytes_of_string(offer->image.name));
    for (size_t i = 0; i < json_array_size(declared); i++) {
        add_tag(comparison, offer, json_bytes(json_array_get(declared, i)));
    }
    for (size_t i = 0; i < target->list.n_channels; i++) {
        if (!target->list.channels[i].is_major) {
            add_tag(comparison, offer, bytes_of_string(target->list.channels[i].tag));
        }
    }
    add_moving_tags(comparison, offer);
    TAG_OF_FOR_EACH (tag, source->txn, source->repository, &offer->image.digest) {
        if (offer->n_tags > 0) {
            break;
        }
        if (!attachment_tag_is(tag)) {
            add_tag(comparison, offer, tag);
        }
    }
}

/* The item borrows from the offer. */
static struct promotion_item item_of(const struct comparison *comparison,
                                     const struct release_offer *offer)
{
    struct promotion_item item = {.source = comparison->source->repository,
                                  .target = comparison->target->repository,
                                  .root = offer->image.digest,
                                  .n_tags = offer->n_tags};

    for (size_t i = 0; i < offer->n_tags; i++) {
        item.tags[i].name = bytes_of_string(offer->tags[i]);
    }
    return item;
}

/* A plan adds the stage's channel only to a request that names no channel, but an offer may. */
static void add_stage_channel(const struct comparison *comparison, struct release_offer *offer)
{
    const char *channel = comparison->target->stage->channel;
    const struct promotion_item item = item_of(comparison, offer);

    if (channel != NULL && offer->is_leader && offer->n_tags < PROMOTION_TAGS_MAX &&
        !has_tag(offer, bytes_of_string(channel)) &&
        item_takes_main(comparison->target->txn, comparison->target->stage, &item)) {
        tag_copy(offer->tags[offer->n_tags++], bytes_of_string(channel));
    }
}

/* --- what the target has ---------------------------------------------------------------------- */

/* For an image that the target has or had: is it a new release all the same? It is if it has a
 * higher version now. If the versions do not tell, it must have entered the source since the target
 * last changed, as after a reproducible revert. A current image needs a new version in any case. */
static bool is_renewed(const struct comparison *comparison, const struct release *release)
{
    const struct releases *target = comparison->target;
    const struct release *latest = release_list_latest(&target->list);
    struct bytes version = bytes_of_string(release->version);
    int order;

    if (release_version_compare(version, releases_version_of(target, &release->digest), &order)) {
        return order > 0;
    }
    if (release_list_find(&target->list, &release->digest) != NULL &&
        (version.size == 0 || names_image(target, version, &release->digest))) {
        return false;
    }
    return latest == NULL ||
           (release->entered_ms > latest->entered_ms && release->entered_ms > latest->restored_ms);
}

static bool is_lacking(const struct comparison *comparison, const struct release *release)
{
    return releases_arrival_ms(comparison->target, &release->digest) == 0 ||
           is_renewed(comparison, release);
}

/* --- the reasons to pass over a release ------------------------------------------------------- */

/* With forward_only, a withdrawn image may return under a new name, as an unchanged service does
 * with the fix for its set. */
static bool has_new_name(const struct comparison *comparison, const struct release_offer *offer)
{
    const struct releases *target = comparison->target;
    const struct promotion_item item = item_of(comparison, offer);
    struct objection objection;

    if (!stage_is_forward_only(target->txn, target->stage)) {
        return false;
    }
    objection_find(target->txn, target->stage, NULL, &item, &objection);
    return objection.is_renewed || (objection.has_new_name && !objection_goes_back(&objection));
}

static bool is_withdrawn(const struct comparison *comparison, struct release_offer *offer)
{
    struct releases *target = comparison->target;
    const struct withdrawal withdrawal =
        withdrawals_find(&target->withdrawals, &offer->image.digest, &target->instant);

    return withdrawal_is_in_force(&withdrawal) && !has_new_name(comparison, offer) &&
           pass_over(offer, OFFER_WITHDRAWN, "stage %s already had this image, and it was %s",
                     target->stage->name,
                     withdrawal.state == WITHDRAWAL_BY_NAME ? "withdrawn" : "rolled back");
}

/* Has the source moved on from an image of the promotion in another repository? */
static bool has_outdated_item(const struct comparison *comparison, const struct promotion *rejected)
{
    const struct releases *source = comparison->source;
    bool is_outdated = false;

    for (size_t i = 0; i < rejected->n_items && !is_outdated; i++) {
        const struct promotion_item *item = &rejected->items[i];
        struct releases other;

        if (!bytes_equal(item->source, source->repository)) {
            const struct release *release;

            releases_open(source->txn, source->stage, item->source, &ENVIRONMENT_NOW, &other);
            release = release_list_find(&other.list, &item->root);
            is_outdated = release == NULL || release->has_successor;
            releases_close(&other);
        }
    }
    return is_outdated;
}

/* The rejection of a set does not say which image was at fault, so it blocks only the same set. */
static bool is_rejected(const struct comparison *comparison, struct release_offer *offer)
{
    struct promotion rejected;
    bool counts;

    if (!releases_load_rejection(comparison->target, &offer->image.digest, &rejected)) {
        return false;
    }
    counts = !has_outdated_item(comparison, &rejected) &&
             pass_over(offer, OFFER_REJECTED, "its promotion " BYTES_FMT " was rejected",
                       BYTES_ARG(rejected.id));
    promotion_destroy(&rejected);
    return counts;
}

static bool is_aside(const struct comparison *comparison, const struct release *release,
                     struct release_offer *offer)
{
    if (offer->is_leader) {
        return false;
    }
    if (release == offered_leader(&comparison->source->list)) {
        return pass_over(offer, OFFER_NOT_LEADING,
                         "it is a pre-release, and the final release %s is new too",
                         comparison->leader->version);
    }
    if (!is_final(release) || bytes_equal(variant_of(release), variant_of(comparison->leader)) ||
        has_higher_final(&comparison->source->list, release)) {
        return pass_over(offer, OFFER_NOT_LEADING, "it is not the head");
    }
    if (!uses_variant(comparison, release)) {
        return pass_over(offer, OFFER_UNUSED_VARIANT,
                         "stage %s has no current release of this variant",
                         comparison->target->stage->name);
    }
    return comparison->out->is_blocked &&
           pass_over(offer, OFFER_WITH_LEADER, "the head cannot be included");
}

static bool is_downgrade(const struct comparison *comparison, const struct release *release,
                         struct release_offer *offer)
{
    struct release_difference *out = comparison->out;
    bool is_lower = (offer->is_leader && out->change == CHANGE_DOWNGRADE) ||
                    has_higher_final(&comparison->target->list, release);
    struct release_image now;

    for (size_t i = 0; i < offer->n_tags && !is_lower; i++) {
        is_lower = release_tag_is_higher(comparison->target, bytes_of_string(offer->tags[i]),
                                         bytes_of_string(release->version), &now);
        if (is_lower && offer->is_leader && !digest_equal(&out->before.digest, &release->digest)) {
            out->before = now;
            out->change = CHANGE_DOWNGRADE;
        }
    }
    return is_lower && pass_over(offer, OFFER_DOWNGRADE, "stage %s has a later image",
                                 comparison->target->stage->name);
}

static bool is_replaced(const struct comparison *comparison, const struct release *release,
                        struct release_offer *offer)
{
    return !is_lacking(comparison, release) && !has_new_name(comparison, offer) &&
           pass_over(offer, OFFER_REPLACED, "stage %s already had this image, and it was replaced",
                     comparison->target->stage->name);
}

static bool has_refused_tag(const struct comparison *comparison, struct release_offer *offer)
{
    for (size_t i = 0; i < offer->n_tags; i++) {
        if (check_tag(comparison, offer, bytes_of_string(offer->tags[i]), &offer->why) != OK) {
            offer->decision = OFFER_TAG_REFUSED;
            return true;
        }
    }
    return offer->n_tags == 0 &&
           pass_over(offer, OFFER_TAG_REFUSED, "the image no longer has a tag");
}

/* --- the difference --------------------------------------------------------------------------- */

/* Returns false if the release is passed over. */
static bool add_offer(const struct comparison *comparison, const struct release *release)
{
    struct release_difference *out = comparison->out;
    struct release_offer *offer;
    int order;

    out->offers = memory_resize_array(out->offers, out->n_offers + 1, sizeof *offer);
    offer = &out->offers[out->n_offers++];
    *offer = (struct release_offer){.image = release_image_of(comparison->source, &release->digest),
                                    .is_leader = release == comparison->leader};
    offer->is_other_version =
        !offer->is_leader && releases_arrival_ms(comparison->target, &release->digest) == 0 &&
        compare(release, comparison->leader, &order) &&
        (is_final(release) ? release->entered_ms >= comparison->leader->entered_ms : order > 0);
    /* An image that returns has the tags of several builds. */
    if (release->version[0] == '\0' &&
        releases_arrival_ms(comparison->target, &release->digest) != 0) {
        tag_copy(offer->image.name, newest_name(comparison->source, &release->digest));
    }
    choose_tags(comparison, offer);
    add_stage_channel(comparison, offer);
    return !(is_withdrawn(comparison, offer) || is_rejected(comparison, offer) ||
             is_aside(comparison, release, offer) || is_downgrade(comparison, release, offer) ||
             is_replaced(comparison, release, offer) || has_refused_tag(comparison, offer));
}

static void compare_leaders(const struct comparison *comparison)
{
    const struct release *leader = comparison->leader;
    const struct release *in_target = release_list_find(&comparison->target->list, &leader->digest);
    struct release_difference *out = comparison->out;
    bool is_same = digest_equal(&out->before.digest, &leader->digest);

    if (in_target != NULL && !is_renewed(comparison, leader) &&
        (is_same || (!in_target->has_successor && out->change != CHANGE_DOWNGRADE))) {
        out->change = is_same ? CHANGE_NONE : CHANGE_DIFFERENT;
        return;
    }
    out->change = is_same ? CHANGE_UPGRADE : out->change;
    out->is_blocked = !add_offer(comparison, leader) && !is_same;
    out->after = out->offers[0].image;
}

/* The release of the target with which the source's is compared. A pre-release does not make a
 * final patch of an earlier version a downgrade. */
static struct release_image find_counterpart(const struct comparison *comparison)
{
    const struct releases *target = comparison->target;
    const struct release *own = comparison->leader, *final;
    struct release_image leader = release_image_of_leader(target);

    if (own == NULL || !is_final(own) || !is_pre_release(leader.name) ||
        !release_version_is_higher(bytes_of_string(leader.name), bytes_of_string(own->version))) {
        return leader;
    }
    final = find_final_leader(&target->list);
    /* A target that has only had pre-releases does not need the final release before them. */
    if (final == NULL && own->entered_ms < leader.entered_ms) {
        return leader;
    }
    return release_image_of(target, final != NULL ? &final->digest : NULL);
}

/* leader: the release of the source that counts as leading; NULL: it has none. */
static void compare_from(struct releases *source, struct releases *target,
                         const struct release *leader, struct release_difference *out)
{
    const struct comparison comparison = {source, target, leader, out};
    struct release_image before;

    *out = (struct release_difference){
        .before = find_counterpart(&comparison),
        .after = release_image_of(source, leader != NULL ? &leader->digest : NULL)};
    /* The target may have its image only under a channel. The source's version then gives the
     * order, but is not shown: who may push to dev must not rename what is in prod. */
    before = out->before;
    if (before.digest.algorithm != 0 && before.name[0] == '\0') {
        tag_copy(before.name, releases_version_of(source, &before.digest));
    }
    out->change =
        release_change_of(source->txn, source->stage, source->repository, &before, &out->after);
    if (comparison.leader == NULL) {
        return;
    }
    compare_leaders(&comparison);
    for (size_t i = 0; i < source->list.n; i++) {
        const struct release *release = &source->list.releases[i];

        if (release != comparison.leader && !release->has_successor &&
            (is_lacking(&comparison, release) ||
             releases_state_of(target, &release->digest) == RELEASE_WITHDRAWN)) {
            (void)add_offer(&comparison, release);
        }
    }
}

void release_difference_open(struct releases *source, struct releases *target,
                             struct release_difference *out)
{
    const struct release *leader = offered_leader(&source->list);
    const struct release *final =
        leader != NULL && is_pre_release(leader->version) ? find_final_leader(&source->list) : NULL;

    if (final != NULL) {
        compare_from(source, target, final, out);
        if (out->n_offers > 0 && out->offers[0].is_leader &&
            out->offers[0].decision == OFFER_INCLUDED) {
            return;
        }
        release_difference_close(out);
    }
    compare_from(source, target, leader, out);
}

void release_difference_close(struct release_difference *difference)
{
    free(difference->offers);
}
