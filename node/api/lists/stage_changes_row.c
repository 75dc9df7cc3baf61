#include "node/api/lists/stage_changes.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "node/access/decision.h"
#include "node/api/lists/image_view.h"
#include "node/api/promotion/visible.h"
#include "node/content/image_version.h"
#include "promotion/gates/scope.h"
#include "promotion/record/promotion.h"
#include "promotion/record/rejections.h"
#include "promotion/releases/difference.h"
#include "store/catalog/access/rights.h"
#include "store/catalog/stamps.h"

/* The JSON of a row, except for its scans. promotion/releases/difference.h decides its content. */

constexpr size_t NOTE_MAX = 256 * 1024; /* Bytes. */
#define DROPPED_IS_FIXED ": vulnerabilities that only a dropped platform had are counted as fixed"

/* --- versions --------------------------------------------------------------------------------- */

/* The schema ServiceImage. *platforms gets the names of the platforms as the keys of an object,
 * which the caller owns. An image that is not an index has none. NULL: there is no image. */
static json_t *image_json(const struct change_pair *pair, const struct change_side *side,
                          const struct release_image *image, json_t **platforms)
{
    const struct tags_view in = {pair->txn, pair->access, side->repository};
    json_t *commit;

    *platforms = NULL;
    if (!side->is_known) {
        return json_pack("{s:n, s:n, s:n}", "digest", "version", "commit");
    }
    if (side->digest.algorithm == 0) {
        return json_null();
    }
    commit = image_view_commit(pair->txn, side->repository, &side->digest, platforms);
    return json_pack("{s:o, s:o, s:o}", "digest", json_of_digest(&side->digest), "version",
                     image->name[0] != '\0' ? json_string(image->name)
                                            : image_version_json(&in, &side->digest),
                     "commit", commit);
}

/* Add a note that names the platforms that the other image lacks, if there are any. */
static void note_platforms(json_t *notes, json_t *platforms, const json_t *other, const char *start,
                           const char *end)
{
    struct buffer names;
    const char *name;
    json_t *value;

    buffer_init(&names, NOTE_MAX);
    json_object_foreach(platforms, name, value)
    {
        if (json_object_get(other, name) == NULL) {
            buffer_print(&names, "%s%s", names.size > 0 ? ", " : "", name);
        }
    }
    if (names.size > 0) {
        json_array_append_new(notes, json_sprintf("%s %s%s", start, buffer_string(&names), end));
    }
    buffer_release(&names);
}

/* The catalog does not know the platform of an image that is not an index. */
static void compare_platforms(json_t *notes, json_t *old, json_t *new)
{
    if (json_object_size(old) > 0 && json_object_size(new) > 0) {
        note_platforms(notes, new, old, "the new image adds", "");
        note_platforms(notes, old, new, "the new image drops", DROPPED_IS_FIXED);
    } else if (new != NULL && json_object_size(old) > 1) {
        note_platforms(notes, old, new, "the new image has one platform, but the old one has",
                       DROPPED_IS_FIXED);
    } else if (old != NULL && json_object_size(new) > 1) {
        note_platforms(notes, new, old, "the old image has one platform, but the new one has", "");
    }
}

json_t *change_row(const struct change_pair *pair, struct bytes name, const char *change,
                   const struct release_image *before, const struct release_image *after)
{
    json_t *notes = json_array(), *old, *new;
    json_t *old_image = image_json(pair, &pair->before, before, &old);
    json_t *new_image = image_json(pair, &pair->after, after, &new);

    compare_platforms(notes, old, new);
    json_decref(old);
    json_decref(new);
    return json_pack("{s:o, s:o, s:o, s:o, s:o, s:s, s:o}", "name", json_of_text(name), "source",
                     json_of_text(pair->after.repository), "target",
                     json_of_text(pair->before.repository), "before", old_image, "after", new_image,
                     "change", pair->before.is_known && pair->after.is_known ? change : "unknown",
                     "notes", notes);
}

bool change_has_no_content(const struct change_pair *pair)
{
    return pair->after.is_known &&
           (pair->after.digest.algorithm == 0 ||
            !scope_may_be_image(pair->txn, pair->after.repository, &pair->after.digest));
}

/* --- the releases that the target lacks ------------------------------------------------------- */

static json_t *tags_json(const char (*tags)[TAG_MAX_SIZE + 1], size_t n)
{
    json_t *list = json_array();

    for (size_t i = 0; i < n; i++) {
        json_array_append_new(list, json_string(tags[i]));
    }
    return list;
}

/* The comment may name the other images of the promotion. */
static void add_rejection(const struct change_pair *pair, const struct release_offer *offer,
                          json_t *release)
{
    struct promotion promotion;
    struct bytes actor, comment;

    if (rejection_load(pair->txn, pair->before.repository, &offer->image.digest, &promotion) !=
        OK) {
        return;
    }
    actor = rejection_actor(&promotion);
    comment = promotion_is_all_visible(pair->exchange, pair->txn, &promotion) ? promotion.text
                                                                              : BYTES_NONE;
    json_object_set_new(release, "rejection",
                        json_pack("{s:o, s:o, s:o, s:o}", "promotion", json_of_text(promotion.id),
                                  "by", json_of_text(actor), "time",
                                  stamp_json(pair->txn, promotion.updated_ms), "comment",
                                  json_of_text_or_null(comment)));
    json_object_set_new(release, "detail",
                        json_sprintf("%s by " BYTES_FMT "%s" BYTES_FMT, offer->why.text,
                                     BYTES_ARG(actor), comment.size > 0 ? ": " : "",
                                     BYTES_ARG(comment)));
    promotion_destroy(&promotion);
}

/* The schema ServiceRelease. */
static json_t *offer_json(const struct change_pair *pair, const struct release_offer *offer,
                          bool plans)
{
    const char *name = offer->image.name[0] != '\0' ? offer->image.name : offer->tags[0];
    json_t *release = json_pack("{s:o, s:s, s:b}", "digest", json_of_digest(&offer->image.digest),
                                "tag", name, "is_leader", (int)offer->is_leader);

    if (!plans) {
        return release;
    }
    json_object_update_new(
        release, json_pack("{s:o, s:o, s:s?, s:o}", "tags", tags_json(offer->tags, offer->n_tags),
                           "tags_left_out", tags_json(offer->left_out, offer->n_left_out), "reason",
                           offer_decision_name(offer->decision), "detail",
                           json_of_text_or_null(bytes_of_string(offer->why.text))));
    if (offer->decision == OFFER_REJECTED) {
        add_rejection(pair, offer, release);
    }
    return release;
}

/* The row itself describes only the leader, so its notes name the other releases. */
static void note_release(const struct change_pair *pair, const json_t *release, json_t *notes)
{
    const char *tag = json_member_string(release, "tag");
    const char *detail = json_member_string(release, "detail");
    const json_t *left_out = detail == NULL ? json_object_get(release, "tags_left_out") : NULL;

    if (!json_is_true(json_object_get(release, "is_leader"))) {
        json_array_append_new(
            notes, json_sprintf("the target also lacks " BYTES_FMT ":%s%s%s",
                                BYTES_ARG(pair->after.repository), tag,
                                detail != NULL ? ", which --all-from leaves out because " : "",
                                detail != NULL ? detail : ""));
    } else if (detail != NULL) {
        json_array_append_new(notes,
                              json_sprintf("--all-from leaves out %s because %s", tag, detail));
    }
    for (size_t i = 0; i < json_array_size(left_out); i++) {
        json_array_append_new(notes,
                              json_sprintf("the tag %s does not follow %s, because the target has "
                                           "it on a later image or does not accept it",
                                           json_string_value(json_array_get(left_out, i)), tag));
    }
}

/* Why the leader must not get this channel on request. NULL: it may. A pre-release that the source
 * had before the target got the channel's image was passed over then, so a repeated job finds it.
 */
static const char *channel_obstacle(struct releases *target, struct bytes tag, const json_t *row,
                                    const struct release_difference *difference,
                                    struct release_image *now)
{
    if (release_tag_is_higher(target, tag,
                              json_member_bytes(json_object_get(row, "after"), "version"), now)) {
        return "downgrade";
    }
    if (difference->n_offers > 0 && release_tag_is_final(target, tag, difference->offers, now)) {
        return difference->after.entered_ms < now->entered_ms ? "passed_over" : "pre_release";
    }
    return NULL;
}

/* List the channels that the target has now, and those that the new image must not take. */
static void add_channels(const struct change_pair *pair, struct releases *target,
                         const struct release_difference *difference, json_t *row)
{
    json_t *names = json_array(), *higher = json_array();

    for (size_t i = 0; pair->before.is_known && i < target->list.n_channels; i++) {
        const struct release_channel *channel = &target->list.channels[i];
        struct release_image now;
        const char *reason =
            channel_obstacle(target, bytes_of_string(channel->tag), row, difference, &now);

        if (!channel->is_major) {
            json_array_append_new(names, json_string(channel->tag));
        }
        if (reason != NULL) {
            json_array_append_new(higher, json_pack("{s:s, s:o, s:s, s:s}", "tag", channel->tag,
                                                    "digest", json_of_digest(&now.digest),
                                                    "version", now.name, "reason", reason));
        }
    }
    json_object_set_new(row, "channels", names);
    json_object_set_new(row, "higher_channels", higher);
}

/* Why the caller cannot promote anything of this service, as a string. NULL: the caller can. */
static json_t *denial_json(const struct change_pair *pair)
{
    if (!pair->before.is_known || !pair->after.is_known) {
        return json_sprintf(
            "you do not have permission to pull from " BYTES_FMT,
            BYTES_ARG(pair->after.is_known ? pair->before.repository : pair->after.repository));
    }
    return access_view_may(pair->access, ACTION_PROMOTE, pair->after.repository)
               ? NULL
               : json_sprintf("you do not have permission to promote from " BYTES_FMT,
                              BYTES_ARG(pair->after.repository));
}

/* The members from "tags" to "obstacle" are about the leader. They are omitted if it needs no
 * promotion, or if only a new version of the same image is left out, which stops nothing. */
static void add_plan(const struct change_pair *pair, struct releases *target,
                     const struct release_difference *difference, json_t *row)
{
    json_t *releases = json_object_get(row, "releases"), *denial = denial_json(pair), *release;
    const json_t *leader = json_array_get(releases, 0);
    bool is_known = pair->before.is_known && pair->after.is_known;
    size_t i;

    json_object_set_new(row, "is_denied", json_boolean(denial != NULL));
    json_array_foreach(releases, i, release)
    {
        if (denial != NULL && json_is_null(json_object_get(release, "reason"))) {
            json_object_update_new(release,
                                   json_pack("{s:s, s:O}", "reason", "denied", "detail", denial));
        }
    }
    if (!is_known || (json_is_true(json_object_get(leader, "is_leader")) &&
                      (json_is_null(json_object_get(leader, "reason")) ||
                       !digest_equal(&pair->before.digest, &pair->after.digest)))) {
        json_t *obstacle = denial != NULL           ? denial
                           : difference->is_blocked ? json_object_get(leader, "detail")
                                                    : json_null();

        json_object_set_new(row, "tags",
                            is_known ? json_incref(json_object_get(leader, "tags")) : json_array());
        add_channels(pair, target, difference, row);
        json_object_set(row, "obstacle", obstacle);
    }
    json_decref(denial);
}

void change_add_offers(const struct change_pair *pair, struct releases *target,
                       const struct release_difference *difference, bool plans, json_t *row)
{
    json_t *releases = json_array(), *others = json_array();

    for (size_t i = 0; i < difference->n_offers; i++) {
        json_t *release = offer_json(pair, &difference->offers[i], plans);

        note_release(pair, release, json_object_get(row, "notes"));
        if (difference->offers[i].is_other_version) {
            json_array_append(others, json_object_get(release, "tag"));
        }
        json_array_append_new(releases, release);
    }
    json_object_set_new(row, "releases", releases);
    json_object_set_new(row, "other_versions", others);
    if (plans) {
        add_plan(pair, target, difference, row);
    }
}
