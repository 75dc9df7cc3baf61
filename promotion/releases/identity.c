#include "promotion/releases/identity.h"

#include "base/json.h"
#include "base/text/commit_id.h"
#include "base/text/version.h"
#include "base/text/words.h"
#include "promotion/policy/pipeline.h"
#include "promotion/record/attachment.h"
#include "promotion/releases/release_list.h"
#include "promotion/releases/release_name.h"
#include "store/catalog/content/commits.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/content/newest.h"
#include "store/catalog/content/tags.h"

#include <stdio.h>
#include <string.h>

constexpr unsigned TAGS_MAX = 1000; /* The most tags that one search reads. */
constexpr int SHORT_DIGEST_SIZE = 19;

/* --- reading the tags ------------------------------------------------------------------------- */

static bool is_declared(const struct stage *stage, struct bytes tag)
{
    return json_list_has(stage->channels, tag) ||
           (stage->channel != NULL && bytes_equal_string(tag, stage->channel));
}

bool identity_is_channel(struct ledger *ledger, struct bytes tag)
{
    return is_declared(ledger->stage, tag) || tag_is_channel(NULL, tag, false) ||
           ledger_has_channel(ledger, tag);
}

/* Does the image have a version in the repository that the tag abbreviates? */
static bool is_short_in(struct catalog_txn *txn, struct bytes repository,
                        const struct digest *digest, struct bytes tag)
{
    struct bytes other;
    size_t n = 0;

    if (tag_is_exact(tag)) {
        return false;
    }
    TAG_OF_FOR_EACH (other, txn, repository, digest) {
        if (tag_short_parts(tag, other) > 0) {
            return true;
        }
        if (++n == TAGS_MAX) {
            break;
        }
    }
    return false;
}

/* The last tag of one kind of name. */
struct last_tag {
    struct bytes tag;
    uint64_t time_ms;
    char name[TAG_MAX_SIZE + 1];
    bool has_others; /* The image has another name of this kind. */
};

void identity_find_tags(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        const struct digest *digest, struct buffer *out)
{
    struct last_tag lasts[2] = {}; /* A version, and a commit ID. */
    struct tag_record record;
    struct bytes tag;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, txn, repository, digest) {
        const struct release_name name = release_name_read(tag);
        struct last_tag *last = &lasts[name.kind == NAME_COMMIT];

        if (n++ == TAGS_MAX) {
            break;
        }
        if (name.kind == NAME_OTHER || is_declared(stage, tag) ||
            (name.kind == NAME_VERSION && n < RELEASE_TAGS_MAX &&
             is_short_in(txn, repository, digest, tag)) ||
            catalog_tag(txn, repository, tag, &record) != OK) {
            continue;
        }
        last->has_others |= last->time_ms != 0 && strcmp(last->name, name.text) != 0;
        if (record.time_ms > last->time_ms) {
            last->tag = tag;
            last->time_ms = record.time_ms;
            memcpy(last->name, name.text, sizeof name.text);
        }
    }
    for (size_t i = 0; i < 2; i++) {
        if (lasts[i].time_ms != 0 && (lasts[i].time_ms >= lasts[1 - i].time_ms ||
                                      !(lasts[0].has_others || lasts[1].has_others))) {
            words_add(out, 0, lasts[i].tag);
        }
    }
}

/* The release that entered last, unless an earlier one is not withdrawn. */
static void find_recorded_tags(struct ledger *source, const struct digest *digest,
                               struct buffer *out)
{
    const struct ledger_release *found = NULL;

    LEDGER_FOR_EACH (release, ledger_of_image, source, digest) {
        if (found == NULL || (found->withdrawn_ms != 0 && release->withdrawn_ms == 0)) {
            found = release;
        }
    }
    WORD_FOR_EACH (tag, found != NULL ? buffer_view(&found->tags) : BYTES_NONE) {
        if (identity_has_tag(found, tag)) {
            words_add(out, 0, tag);
        }
    }
}

static void find_last_other_tag(struct ledger *source, const struct digest *digest,
                                struct buffer *out)
{
    struct bytes tag, last = BYTES_NONE;
    struct tag_record record;
    uint64_t last_ms = 0;
    size_t n = 0;

    TAG_OF_FOR_EACH (tag, source->txn, source->repository, digest) {
        if (n++ == TAGS_MAX) {
            break;
        }
        if (!attachment_tag_is(tag) && !identity_is_channel(source, tag) &&
            catalog_tag(source->txn, source->repository, tag, &record) == OK &&
            record.time_ms > last_ms) {
            last = tag;
            last_ms = record.time_ms;
        }
    }
    if (last.size > 0) {
        words_add(out, 0, last);
    }
}

void identity_find_source_tags(const struct ledger *ledger, const struct promotion_item *item,
                               bool wants_any, struct buffer *out)
{
    struct ledger source;

    identity_find_tags(ledger->txn, ledger->stage, item->source, &item->root, out);
    if (out->size > 0 || !wants_any) {
        return;
    }
    ledger_open_stored(ledger->txn, ledger->stage, item->source, 0, &source);
    find_recorded_tags(&source, &item->root, out);
    if (out->size == 0) {
        find_last_other_tag(&source, &item->root, out);
    }
    ledger_close(&source);
}

static void add_name(struct ledger_release *release, enum name_kind kind, struct bytes text)
{
    words_add(&release->names, kind, text);
}

static bool is_short(const struct ledger *ledger, const struct digest *digest, struct bytes tag,
                     struct bytes tags, struct bytes source)
{
    WORD_FOR_EACH (other, tags) {
        if (tag_short_parts(tag, other) > 0) {
            return true;
        }
    }
    return is_short_in(ledger->txn, source, digest, tag);
}

/* An image that is both 1.5.0 and 1.5.0-alpine is no variant. */
static void read_exact(struct ledger *ledger, struct ledger_release *new, struct bytes tags,
                       struct bytes source)
{
    struct bytes best = BYTES_NONE, snapshot = BYTES_NONE, variant = BYTES_NONE;
    struct version version;
    bool is_plain = false;

    WORD_FOR_EACH (tag, tags) {
        const struct release_name name = release_name_read(tag);

        if (name.kind == NAME_OTHER || is_declared(ledger->stage, tag) ||
            (name.kind == NAME_VERSION && is_short(ledger, &new->digest, tag, tags, source))) {
            continue;
        }
        add_name(new, name.kind, bytes_of_string(name.text));
        best = release_version_choose(best, tag);
        snapshot = name.kind == NAME_COMMIT && version_parse(tag, &version) ? tag : snapshot;
        /* A commit ID beside 1.5.0-debug says nothing about the variant. */
        is_plain |= name.kind == NAME_VERSION && name.variant.size == 0;
        variant = variant.size > 0 ? variant : name.variant;
    }
    tag_copy(new->version, best.size > 0 ? best : snapshot);
    tag_copy(new->variant, is_plain ? BYTES_NONE : variant);
}

struct ledger_release *identity_read(struct ledger *ledger, const struct digest *digest,
                                     struct bytes tags, struct bytes source)
{
    struct ledger_release *new = ledger_release_new(digest);
    char text[DIGEST_TEXT_MAX];
    struct bytes label;

    read_exact(ledger, new, tags, source);
    if (new->names.size == 0) {
        WORD_FOR_EACH (tag, tags) {
            if (!identity_is_channel(ledger, tag)) {
                add_name(new, NAME_OTHER, tag);
            }
        }
    }
    if (new->names.size == 0) {
        digest_format(digest, text);
        add_name(new, NAME_DIGEST, bytes_slice(bytes_of_string(text), 0, TAG_MAX_SIZE));
    }
    if (!identity_has_kind(new, NAME_COMMIT) &&
        catalog_commit_of(ledger->txn, digest, &label) == OK) {
        add_name(new, NAME_LABEL, label);
    }
    return new;
}

bool identity_has_tag(const struct ledger_release *release, struct bytes tag)
{
    const struct release_name name = release_name_read(tag);

    return words_have(buffer_view(&release->names), name.kind, bytes_of_string(name.text));
}

bool identity_has_kind(const struct ledger_release *release, char kind)
{
    WORD_FOR_EACH (name, buffer_view(&release->names)) {
        if (name.data[0] == (uint8_t)kind) {
            return true;
        }
    }
    return false;
}

void identity_describe(const struct ledger_release *release, char out[TAG_MAX_SIZE + 1])
{
    struct bytes rest = buffer_view(&release->names), name;

    if (release->version[0] != '\0') {
        memcpy(out, release->version, sizeof release->version);
        return;
    }
    WORD_FOR_EACH (tag, buffer_view(&release->tags)) {
        if (identity_has_tag(release, tag)) {
            tag_copy(out, tag);
            return;
        }
    }
    (void)words_take(&rest, &name);
    tag_copy(out,
             bytes_slice(name, 1, name.data[0] == NAME_DIGEST ? SHORT_DIGEST_SIZE : name.size));
}

/* --- known releases --------------------------------------------------------------------------- */

/* Two versions or two commit IDs name two releases, even on one image. 1.2 and 1.2.4 do not. */
static bool has_rival(const struct ledger_release *known, struct bytes name)
{
    bool has_kind = false;

    WORD_FOR_EACH (own, buffer_view(&known->names)) {
        if (own.data[0] != name.data[0]) {
            continue;
        }
        if (release_names_match(own, name) ||
            tag_short_parts(word_unmarked(own), word_unmarked(name)) > 0 ||
            tag_short_parts(word_unmarked(name), word_unmarked(own)) > 0) {
            return false;
        }
        has_kind = true;
    }
    return has_kind;
}

static bool may_merge(const struct ledger_release *known, const struct ledger_release *new)
{
    WORD_FOR_EACH (name, buffer_view(&new->names)) {
        if (has_rival(known, name)) {
            return false;
        }
    }
    return true;
}

/* False for a release that the stage has left behind. Its image under a new name is a revert. */
static bool is_standing(struct ledger *ledger, const struct ledger_release *release)
{
    WORD_FOR_EACH (channel, buffer_view(&release->led)) {
        if (ledger_head(ledger, ledger_channel_stored(ledger, channel)) == release) {
            return true;
        }
    }
    return release->led.size == 0 && release->withdrawn_ms == 0;
}

struct ledger_release *identity_find_known(struct ledger *ledger, const struct ledger_release *new)
{
    struct ledger_release *last = ledger_of_image(ledger, &new->digest, NULL);
    bool is_spent;

    if (last == NULL || identity_has_kind(new, NAME_DIGEST)) {
        return last;
    }
    WORD_FOR_EACH (name, buffer_view(&new->names)) {
        if (name.data[0] == NAME_LABEL) {
            continue;
        }
        LEDGER_FOR_EACH (known, ledger_named, ledger, name) {
            if (digest_equal(&known->digest, &new->digest) && may_merge(known, new) &&
                identity_has_kind(known, (char)name.data[0])) {
                return known;
            }
        }
    }
    /* A version does not renew a withdrawn commit, nor a commit ID a withdrawn version. */
    is_spent = last->withdrawn_ms != 0 &&
               (identity_has_kind(last, NAME_VERSION) || identity_has_kind(last, NAME_COMMIT));
    return may_merge(last, new) && (is_spent || is_standing(ledger, last)) ? last : NULL;
}

void identity_merge(struct ledger_release *known, struct ledger_release *new)
{
    struct bytes version = bytes_of_string(known->version);

    WORD_FOR_EACH (name, buffer_view(&new->names)) {
        if (name.data[0] != NAME_DIGEST && name.data[0] != NAME_LABEL) {
            ledger_add_name(known, name);
        }
    }
    version = release_version_choose(release_version_choose(BYTES_NONE, version),
                                     bytes_of_string(new->version));
    if (version.data == (const uint8_t *)new->version) {
        memcpy(known->version, new->version, sizeof new->version);
        memcpy(known->variant, new->variant, sizeof new->variant);
        known->is_changed = true;
    }
    ledger_release_free(new);
}

/* --- arrival ---------------------------------------------------------------------------------- */

static uint64_t first_set_ms(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    struct tag_interval first;

    INTERVAL_FOR_EACH (first, txn, repository, tag) {
        return first.from_ms;
    }
    return 0;
}

/* A job that runs again gives its commit a new tag if tags have a time or a number too. */
static uint64_t tag_arrival_ms(struct catalog_txn *txn, struct bytes repository, struct bytes tag)
{
    static const struct newest_place start = {0, {NULL, 0}};
    struct bytes commit = tag_commit_id(tag);
    uint64_t first_ms = first_set_ms(txn, repository, tag);
    struct newest_place other;
    size_t n = 0, at;

    if (first_ms == 0 || commit.size == 0) {
        return first_ms;
    }
    at = (size_t)(commit.data - tag.data);
    if (tag_first_digit(bytes_slice(tag, 0, at)) == at && at + commit.size == tag.size) {
        return first_ms;
    }
    NEWEST_TAG_FOR_EACH (other, txn, repository, &start) {
        if (other.since_ms < first_ms &&
            memmem(other.name.data, other.name.size, commit.data, COMMIT_SIZE_MIN) != NULL &&
            commit_ids_match(tag_commit_id(other.name), commit)) {
            first_ms = other.since_ms;
        }
        if (++n == TAGS_MAX) {
            break;
        }
    }
    return first_ms;
}

/* The tag's arrival, or the image's if the tag is empty. Jobs overtake each other on their way
 * through the stages, so the earliest stage that has it decides. */
static uint64_t arrival_in(const struct ledger *ledger, const struct stage *stage, struct bytes tag,
                           const struct digest *digest)
{
    uint64_t time_ms = stage->from != NULL ? arrival_in(ledger, stage->from, tag, digest) : 0;
    struct manifest_record manifest;
    struct buffer name;

    buffer_init(&name, NAME_MAX_SIZE);
    if (time_ms == 0 && repository_pattern_map(&ledger->stage->repos, &stage->repos,
                                               ledger->repository, &name, NULL) == OK) {
        if (tag.size > 0) {
            time_ms = tag_arrival_ms(ledger->txn, buffer_view(&name), tag);
        } else if (catalog_manifest(ledger->txn, buffer_view(&name), digest, &manifest) == OK) {
            time_ms = manifest.since_ms;
        }
    }
    buffer_release(&name);
    return time_ms;
}

uint64_t identity_arrival_ms(const struct ledger *ledger, struct bytes tag)
{
    return arrival_in(ledger, ledger->stage, tag, NULL);
}

void identity_set_arrival(struct ledger *ledger, struct ledger_release *new, struct bytes tags,
                          uint64_t otherwise_ms)
{
    new->built_ms = arrival_in(ledger, ledger->stage, BYTES_NONE, &new->digest);
    new->arrived_ms = identity_has_kind(new, NAME_DIGEST) ? new->built_ms : 0;
    WORD_FOR_EACH (tag, tags) {
        /* A commit ID says more than a version that was given to it later. */
        if (identity_has_tag(new, tag) &&
            (!identity_has_kind(new, NAME_COMMIT) || tag_commit_id(tag).size > 0)) {
            uint64_t time_ms = identity_arrival_ms(ledger, tag);

            new->arrived_ms = time_ms > new->arrived_ms ? time_ms : new->arrived_ms;
        }
    }
    if (new->arrived_ms == 0 || new->arrived_ms > otherwise_ms) {
        new->arrived_ms = otherwise_ms;
    }
}

/* --- withdrawn names -------------------------------------------------------------------------- */

/* The withdrawal of 1.5.0 spends 1.5.0-debug too, unless that has releases of its own. */
static struct ledger_release *find_spender(struct ledger *ledger, struct bytes name,
                                           const char *variant)
{
    struct ledger_release *withdrawn = NULL;

    LEDGER_FOR_EACH (release, ledger_named, ledger, name) {
        if (strcmp(release->variant, variant) != 0) {
            continue;
        }
        if (release->withdrawn_ms == 0) {
            return NULL;
        }
        withdrawn = withdrawn != NULL ? withdrawn : release;
    }
    return withdrawn == NULL && variant[0] != '\0' ? find_spender(ledger, name, "") : withdrawn;
}

struct ledger_release *identity_find_withdrawn(struct ledger *ledger,
                                               const struct ledger_release *new, bool *is_by_label)
{
    /* The label is the last name. */
    WORD_FOR_EACH (name, buffer_view(&new->names)) {
        struct ledger_release *withdrawn = find_spender(ledger, name, new->variant);

        if (withdrawn != NULL) {
            *is_by_label = name.data[0] == NAME_LABEL;
            return withdrawn;
        }
    }
    *is_by_label = false;
    return NULL;
}

/* --- order ------------------------------------------------------------------------------------ */

static int compare_times(uint64_t a, uint64_t b)
{
    return (a > b) - (a < b);
}

int identity_compare(const struct ledger_release *a, const struct ledger_release *b)
{
    int order;

    if (release_tags_compare(bytes_of_string(a->version), bytes_of_string(b->version), &order) &&
        order != 0) {
        return order;
    }
    order = compare_times(a->arrived_ms, b->arrived_ms);
    return order != 0 ? order : compare_times(a->built_ms, b->built_ms);
}

bool identity_exceeds(const struct ledger_release *a, const struct ledger_release *b)
{
    int order;

    return release_tags_compare(bytes_of_string(a->version), bytes_of_string(b->version), &order) &&
           order > 0;
}
