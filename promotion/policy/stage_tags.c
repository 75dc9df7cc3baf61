#include "promotion/policy/stage_tags.h"

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "base/json.h"
#include "base/text/commit_id.h"
#include "base/text/document.h"
#include "base/text/field_name.h"
#include "base/text/name.h"
#include "base/text/wildcard.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/deleted_versions.h"
#include "promotion/record/promotion.h"
#include "store/catalog/content/index_parts.h"
#include "store/catalog/content/tags.h"
#include "store/catalog/level.h"
#include "store/catalog/name.h"
#include "store/catalog/replay.h"

#include <stdio.h>

constexpr int CHANNELS_MAX = 16;
constexpr unsigned KEEP_REVISIONS_MAX = 1000;
constexpr unsigned OWN_TAGS_MAX = 1000; /* The most tags that are read for one image. */

/* --- the document ----------------------------------------------------------------------------- */

static bool is_tag_pattern(const char *text)
{
    return pattern_is_valid(text) &&
           text[strspn(text,
                       "abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ0123456789._-#*")] ==
               '\0';
}

static enum error parse_version(const json_t *tags, const char *place, struct stage *out,
                                struct reason *why)
{
    const json_t *version = json_object_get(tags, "version");

    if (version == NULL) {
        return OK;
    }
    out->version = json_string_value(version);
    if (out->version == NULL || !is_tag_pattern(out->version)) {
        return fail(
            why, ERROR_INVALID,
            "%s: version must be semver, numbers, any, or a pattern such as \"v#.#.#\", where # "
            "is a run of digits and * any text",
            place);
    }
    return OK;
}

static enum error parse_channels(const json_t *tags, const char *place, struct stage *out,
                                 struct reason *why)
{
    const json_t *channels = json_object_get(tags, "channels");
    char list[PIPELINE_NAME_MAX + 48];
    enum error error;
    size_t i;

    if (channels == NULL) {
        return OK;
    }
    snprintf(list, sizeof list, "%s: channels", place);
    error = document_names(channels, list, "tags", why);
    if (error == OK && json_array_size(channels) > CHANNELS_MAX) {
        error = fail(why, ERROR_INVALID, "%s: at most %d", list, CHANNELS_MAX);
    }
    for (i = 0; i < json_array_size(channels) && error == OK; i++) {
        const char *name = json_string_value(json_array_get(channels, i));

        if (!tag_is_valid(bytes_of_string(name))) {
            error = fail(why, ERROR_INVALID, "%s: \"%.64s\" is not a valid tag", list, name);
        }
    }
    out->channels = channels;
    return error;
}

enum error stage_tags_parse(const json_t *tags, struct stage *out, struct reason *why)
{
    static const char *const allowed[] = {"version", "channels", "keepRevisions", NULL};
    char place[PIPELINE_NAME_MAX + 32];
    enum error error;

    if (tags == NULL) {
        return OK;
    }
    snprintf(place, sizeof place, "stage %s, tags", out->name);
    error = document_check_members(tags, place, allowed, NULL, why);
    if (error == OK && !out->is_promotion_only) {
        error = fail(why, ERROR_INVALID,
                     "%s: these rules apply only to tags that promotions set, but write is open: "
                     "set write to promotion-only",
                     place);
    }
    if (error == OK) {
        error = parse_version(tags, place, out, why);
    }
    if (error == OK) {
        error = parse_channels(tags, place, out, why);
    }
    if (error == OK) {
        error = document_number(tags, place, "keepRevisions", 0, KEEP_REVISIONS_MAX,
                                &out->keep_revisions, why);
    }
    if (error == OK && json_object_size(tags) == 0) {
        error = fail(why, ERROR_INVALID, "%s: specify at least one of version, channels and %s",
                     place, field_name("keepRevisions"));
    }
    return error;
}

enum error stage_supersede_parse(const json_t *value, struct stage *out, struct reason *why)
{
    const char *rule = json_string_value(value);

    if (value == NULL) {
        return OK;
    }
    if (rule != NULL && strcmp(rule, "supersede-pending") == 0) {
        out->supersede = SUPERSEDE_PENDING;
    } else if (rule != NULL && strcmp(rule, "fail") == 0) {
        out->supersede = SUPERSEDE_FAIL;
    } else {
        return fail(why, ERROR_INVALID, "stage %s: supersede must be supersede-pending or fail",
                    out->name);
    }
    return OK;
}

enum error stage_channel_parse(const json_t *value, unsigned level, struct stage *out,
                               struct reason *why)
{
    struct bytes tag = json_bytes(value);
    struct version version;

    if (value == NULL) {
        return OK;
    }
    if (level < LEVEL_11) {
        return fail(why, ERROR_INVALID,
                    "stage %s: channel can be set only after all nodes are upgraded", out->name);
    }
    if (!tag_is_valid(tag) || version_parse(tag, &version) || commit_id_in(tag).size > 0) {
        return fail(why, ERROR_INVALID,
                    "stage %s: channel must be one tag such as stable, and not a version or a "
                    "commit ID",
                    out->name);
    }
    if (out->channels != NULL && !json_list_has(out->channels, tag)) {
        return fail(why, ERROR_INVALID,
                    "stage %s: its channel " BYTES_FMT " is missing from the channels in its tags: "
                    "add it there",
                    out->name, BYTES_ARG(tag));
    }
    out->channel = json_string_value(value);
    return OK;
}

bool stage_is_forward_only(struct catalog_txn *txn, const struct stage *stage)
{
    return stage->states_forward_only ? stage->says_forward_only : catalog_level(txn) >= LEVEL_12;
}

/* With a channel, all promotions compete for one tag, even those of different lines. */
bool stage_keeps_order(struct catalog_txn *txn, const struct stage *stage)
{
    return stage_is_forward_only(txn, stage) || stage->channel != NULL;
}

/* --- tags ------------------------------------------------------------------------------------- */

bool tag_version(struct catalog_txn *txn, enum version_scheme scheme, struct bytes tag,
                 struct version *out)
{
    return (bytes_find(tag, '_') < 0 || !replays_below(txn, LEVEL_3)) &&
           version_parse_as(scheme, tag, out);
}

static bool is_version(struct catalog_txn *txn, const struct stage *stage, struct bytes tag)
{
    struct version version;

    if (stage->version == NULL) {
        return false;
    }
    if (strcmp(stage->version, "semver") == 0) {
        return tag_version(txn, VERSION_SEMVER, tag, &version);
    }
    if (strcmp(stage->version, "numbers") == 0) {
        return tag_version(txn, VERSION_NUMBERS, tag, &version);
    }
    if (strcmp(stage->version, "any") == 0 && !replays_below(txn, LEVEL_7)) {
        return version_parse(tag, &version);
    }
    return pattern_match(stage->version, tag);
}

static bool is_channel(const struct stage *stage, struct bytes tag)
{
    return json_list_has(stage->channels, tag) ||
           (stage->channel != NULL && bytes_equal_string(tag, stage->channel));
}

bool stage_tag_is_version(struct catalog_txn *txn, const struct stage *stage, struct bytes tag)
{
    return !is_channel(stage, tag) && is_version(txn, stage, tag);
}

bool stage_tag_is_fixed(const struct stage *stage, struct bytes tag)
{
    const struct stage *first = stage;
    struct version version;

    while (first->from != NULL) {
        first = first->from;
    }
    return stage->is_promotion_only && !first->is_remote && tag.size > 0 &&
           !is_channel(stage, tag) && version_parse(tag, &version) && version.n >= 3 &&
           version.maturity != VERSION_SNAPSHOT;
}

bool pipeline_tag_is_version(struct catalog_txn *txn, const struct pipeline *pipeline,
                             struct bytes tag)
{
    for (size_t i = 0; i < pipeline->n_stages; i++) {
        if (stage_tag_is_version(txn, &pipeline->stages[i], tag)) {
            return true;
        }
    }
    return false;
}

/* Does the tag in the item's target name an entry of the index that is the item's root? */
static bool names_part(struct catalog_txn *txn, const struct promotion_item *item, struct bytes tag)
{
    struct tag_record record;

    return !replays_below(txn, LEVEL_8) && catalog_tag(txn, item->target, tag, &record) == OK &&
           index_lists(txn, item->source, &item->root, &record.digest);
}

struct short_tag {
    struct catalog_txn *txn;
    const struct stage *stage;
    struct bytes name;
    struct version version;
};

static bool abbreviates(const struct short_tag *tag, struct bytes other)
{
    struct version whole;

    return version_parse(other, &whole) && version_abbreviates(&tag->version, &whole) &&
           (tag->version.variant.size == 0 || bytes_equal(tag->version.variant, whole.variant)) &&
           stage_tag_is_version(tag->txn, tag->stage, other);
}

/* Does the image have a version that the tag abbreviates, and did it have it by until_ms? */
static bool has_whole(const struct short_tag *tag, struct bytes repository,
                      const struct digest *digest, uint64_t until_ms)
{
    struct tag_record record;
    struct bytes other;
    size_t n = 0;

    TAG_OF_FOR_EACH (other, tag->txn, repository, digest) {
        if (abbreviates(tag, other) && catalog_tag(tag->txn, repository, other, &record) == OK &&
            record.time_ms <= until_ms) {
            return true;
        }
        if (++n == OWN_TAGS_MAX) {
            break;
        }
    }
    return false;
}

/* The same if the version was deleted since: retention removes 1.2.4 long before 1.2. The history
 * of versions is never cut, and only the part under "1.2." and "v1.2." is read. */
static bool had_whole(const struct short_tag *tag, struct bytes repository,
                      const struct digest *digest, uint64_t until_ms)
{
    const char *numbers = "0123456789.";
    char name[TAG_MAX_SIZE + 1], prefix[TAG_MAX_SIZE + 3];
    struct tag_interval interval;
    const char *start;

    if (has_whole(tag, repository, digest, until_ms)) {
        return true;
    }
    snprintf(name, sizeof name, BYTES_FMT, BYTES_ARG(tag->name));
    start = name + strcspn(name, numbers);
    snprintf(prefix, sizeof prefix, "v%.*s.", (int)strspn(start, numbers), start);
    for (size_t skip = 0; skip <= 1; skip++) {
        struct bytes wanted = bytes_of_string(prefix + skip);

        INTERVAL_FOR_EACH_AFTER (interval, tag->txn, repository, wanted) {
            if (!bytes_starts_with(interval.tag, wanted)) {
                break;
            }
            if (digest_equal(&interval.digest, digest) && interval.from_ms <= until_ms &&
                abbreviates(tag, interval.tag)) {
                return true;
            }
        }
    }
    return false;
}

/* Did the tag's last image get it as its version, because it had no longer one? A tag that has
 * moved before is no version. Pushes set one tag at a time, so their order says nothing. */
static bool was_whole(const struct short_tag *tag, struct bytes repository)
{
    struct tag_interval interval, last = {.from_ms = 0};

    INTERVAL_FOR_EACH_BACK (interval, tag->txn, repository, tag->name, 2) {
        if (last.from_ms != 0 && !digest_equal(&interval.digest, &last.digest)) {
            return false;
        }
        last = interval;
    }
    return last.from_ms != 0 &&
           !had_whole(tag, repository, &last.digest,
                      last.from_promotion.size > 0 ? last.from_ms : UINT64_MAX);
}

/* True for a tag such as 1 or 1.2 beside the version 1.2.4, which moves like a channel. */
static bool is_short_tag(struct catalog_txn *txn, const struct stage *stage,
                         const struct promotion_item *item, struct bytes name, bool reads_source)
{
    struct short_tag tag = {.txn = txn, .stage = stage, .name = name};
    bool is_beside = false;
    struct digest deleted;

    if (stage->version == NULL || replays_below(txn, LEVEL_10) ||
        !version_parse(name, &tag.version) || !version_is_release(&tag.version)) {
        return false;
    }
    for (size_t i = 0; i < item->n_tags && !is_beside; i++) {
        is_beside = abbreviates(&tag, item->tags[i].name);
    }
    is_beside = is_beside ||
                (reads_source && item->source.size > 0 &&
                 has_whole(&tag, item->source, &item->root, UINT64_MAX)) ||
                had_whole(&tag, item->target, &item->root, UINT64_MAX);
    return is_beside && !((is_version(txn, stage, name) ||
                           deleted_version_find(txn, item->target, name, &deleted)) &&
                          was_whole(&tag, item->target));
}

/* A tag that moved before the rule existed keeps its last image. */
static enum error check_fixed(struct catalog_txn *txn, const struct stage *stage,
                              const struct promotion_item *item, struct bytes tag,
                              const char **code, struct reason *why)
{
    struct version whole, version;
    struct tag_interval last;
    char other[DIGEST_TEXT_MAX];

    if (!stage_tag_is_fixed(stage, tag) || catalog_level(txn) < LEVEL_12 ||
        !version_parse(tag, &version)) {
        return OK;
    }
    for (size_t i = 0; i < item->n_tags; i++) {
        if (version_parse(item->tags[i].name, &whole) && version_abbreviates(&version, &whole)) {
            return OK; /* 1.2.3 moves beside 1.2.3.4. */
        }
    }
    INTERVAL_FOR_EACH_BACK (last, txn, item->target, tag, 1) {
        if (!digest_equal(&last.digest, &item->root)) {
            digest_format(&last.digest, other);
            *code = "VERSION_TAKEN";
            return fail(why, ERROR_CONFLICT,
                        BYTES_FMT
                        ":" BYTES_FMT " is %.19s%s, and a full version never moves to "
                        "another image: release this one under a new, higher version, or as a "
                        "rebuild such as " BYTES_FMT "-r1",
                        BYTES_ARG(item->target), BYTES_ARG(tag), other,
                        names_part(txn, item, tag) ? ", which is only a part of this index" : "",
                        BYTES_ARG(tag));
        }
    }
    return OK;
}

/* reads_source: the image's version in the source counts, because it will follow by itself. */
static enum error check_tag(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion_item *item, struct bytes tag, bool reads_source,
                            const char **code, struct reason *why)
{
    struct tag_interval interval;
    char other[DIGEST_TEXT_MAX];
    struct digest deleted;

    if (is_channel(stage, tag) || is_short_tag(txn, stage, item, tag, reads_source)) {
        return OK;
    }
    if (deleted_version_find(txn, item->target, tag, &deleted) &&
        !digest_equal(&deleted, &item->root)) {
        digest_format(&deleted, other);
        *code = "VERSION_TAKEN";
        return fail(why, ERROR_CONFLICT,
                    BYTES_FMT ":" BYTES_FMT " was the version of %.19s until that was withdrawn, "
                              "and cannot be used for another image: choose another version",
                    BYTES_ARG(item->target), BYTES_ARG(tag), other);
    }
    if (stage->version == NULL && stage->channels == NULL) {
        return check_fixed(txn, stage, item, tag, code, why);
    }
    if (!is_version(txn, stage, tag)) {
        *code = "TAG_NOT_ALLOWED";
        return fail(why, ERROR_INVALID,
                    "stage %s takes no tag %.*s: it is neither a channel of it nor a version%s%s",
                    stage->name, BYTES_ARG(tag), stage->version != NULL ? " as of " : "",
                    stage->version != NULL ? stage->version : "");
    }
    INTERVAL_FOR_EACH (interval, txn, item->target, tag) {
        if (digest_equal(&interval.digest, &item->root)) {
            continue;
        }
        digest_format(&interval.digest, other);
        *code = "VERSION_TAKEN";
        if (names_part(txn, item, tag)) {
            return fail(why, ERROR_CONFLICT,
                        "%.*s:%.*s is a version, and was set to %.19s, which is only a part of "
                        "this index and was promoted before the index was pushed: a version is "
                        "one image for ever, so give the index another",
                        BYTES_ARG(item->target), BYTES_ARG(tag), other);
        }
        return fail(
            why, ERROR_CONFLICT,
            "%.*s:%.*s is a version, and was set to %.19s: a version is one image for ever, "
            "give this one another",
            BYTES_ARG(item->target), BYTES_ARG(tag), other);
    }
    return OK;
}

enum error stage_tag_check(struct catalog_txn *txn, const struct stage *stage,
                           const struct promotion_item *item, struct bytes tag, const char **code,
                           struct reason *why)
{
    return check_tag(txn, stage, item, tag, true, code, why);
}

enum error stage_tag_check_automatic(struct catalog_txn *txn, const struct stage *stage,
                                     const struct promotion_item *item, struct bytes tag,
                                     size_t n_tags, const char **code, struct reason *why)
{
    /* A blocked promotion must not hold up other tags. */
    bool follows_part = n_tags == 1 && names_part(txn, item, tag);
    enum error error = stage_tag_check(txn, stage, item, tag, code, follows_part ? NULL : why);

    return follows_part ? OK : error;
}

enum error stage_tags_check(struct catalog_txn *txn, const struct stage *stage,
                            const struct promotion *promotion, const char **code,
                            struct reason *why)
{
    bool moves_versions = promotion_is(promotion, KIND_IMPORT) && catalog_level(txn) >= LEVEL_12;
    enum error error = OK;
    size_t i, k;

    for (i = 0; i < promotion->n_items && error == OK; i++) {
        const struct promotion_item *item = &promotion->items[i];

        for (k = 0; k < item->n_tags && error == OK; k++) {
            error = check_tag(txn, stage, item, item->tags[k].name,
                              !promotion_is(promotion, KIND_PROMOTE), code, why);
            error = error == ERROR_CONFLICT && moves_versions ? OK : error;
        }
    }
    return error;
}
