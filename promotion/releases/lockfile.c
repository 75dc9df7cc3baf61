#include "promotion/releases/lockfile.h"

#include "base/assert.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/releases.h"
#include "store/catalog/content/artifact_kind.h"
#include "store/catalog/content/manifests.h"

struct choosing {
    struct catalog_txn *txn;
    const struct environment_part *part;
    const struct lockfile_rules *rules;
};

/* How well a tag names its release. Only the record of that time counts, so that later tags do not
 * change an earlier lockfile. */
enum tag_fit { FIT_CHANNEL, FIT_OTHER, FIT_VERSION };

/* The tag that fits best and was set last, of those seen so far. Its name is empty at first. */
struct last_tag {
    struct bytes name;
    struct digest digest;
    uint64_t from_ms;
    enum tag_fit fit;
};

static bool is_omitted(const struct choosing *choosing, const struct digest *digest)
{
    struct manifest_record manifest;

    return choosing->rules->omits_charts &&
           catalog_manifest(choosing->txn, choosing->part->only, digest, &manifest) == OK &&
           artifact_is_taken_as(&manifest, BYTES_LITERAL("chart")) && !artifact_may_run(&manifest);
}

static void keep_later(const struct choosing *choosing, const struct tag_interval *interval,
                       enum tag_fit fit, struct last_tag *last)
{
    if ((last->name.size == 0 || fit > last->fit ||
         (fit == last->fit && interval->from_ms > last->from_ms)) &&
        !is_omitted(choosing, &interval->digest)) {
        *last = (struct last_tag){interval->tag, interval->digest, interval->from_ms, fit};
    }
}

static bool take(const struct last_tag *tag, struct lockfile_choice *out)
{
    out->tag = tag->name;
    out->digest = tag->digest;
    return tag->name.size > 0;
}

static bool choose_tagged(const struct choosing *choosing, struct lockfile_choice *out)
{
    struct last_tag last = {.from_ms = 0};
    struct environment_tag tag;

    ENVIRONMENT_FOR_EACH (tag, choosing->txn, choosing->part) {
        if (bytes_equal(tag.interval.tag, choosing->rules->tag)) {
            keep_later(choosing, &tag.interval, FIT_OTHER, &last);
        }
    }
    return take(&last, out);
}

static enum tag_fit fit_of(const struct choosing *choosing, const struct tag_interval *interval,
                           const struct release *release)
{
    if (bytes_equal_string(interval->tag, release->version)) {
        return FIT_VERSION;
    }
    /* A commit ID that was rolled back is as poor a name as a channel. */
    return tag_is_channel(choosing->part->stage->channels, interval->tag, false) ||
                   release_has_undone(release, interval->from_ms)
               ? FIT_CHANNEL
               : FIT_OTHER;
}

/* Removes the releases from the list that the lockfile cannot name. */
static bool choose_current(const struct choosing *choosing, struct release_list *list,
                           struct lockfile_choice *out)
{
    /* Each entry belongs to the release at the same position in the list. */
    struct last_tag tags[RELEASES_MAX] = {};
    const struct release *leader, *chosen;
    struct environment_tag tag;
    size_t n = 0;

    ENVIRONMENT_FOR_EACH (tag, choosing->txn, choosing->part) {
        const struct release *release = release_list_find(list, &tag.interval.digest);

        if (release != NULL) {
            keep_later(choosing, &tag.interval, fit_of(choosing, &tag.interval, release),
                       &tags[release - list->releases]);
        }
    }
    for (size_t i = 0; i < list->n; i++) {
        if (tags[i].name.size > 0) {
            list->releases[n] = list->releases[i];
            tags[n++] = tags[i];
        }
    }
    list->n = n;
    if (n == 0) {
        return false;
    }
    leader = release_list_leader(list);
    chosen = choosing->rules->wants_leader ? leader : release_list_latest(list);
    if (chosen != leader) {
        tag_copy(out->leader, leader->version[0] != '\0' ? bytes_of_string(leader->version)
                                                         : tags[leader - list->releases].name);
    }
    return take(&tags[chosen - list->releases], out);
}

/* A repository that is missing from a lockfile would be deployed without a digest. */
static bool choose_any(const struct choosing *choosing, struct releases *releases,
                       struct lockfile_choice *out)
{
    struct last_tag replaced = {.from_ms = 0}, withdrawn = {.from_ms = 0};
    struct environment_tag tag;

    ENVIRONMENT_FOR_EACH (tag, choosing->txn, choosing->part) {
        bool is_withdrawn = releases_state_of(releases, &tag.interval.digest) == RELEASE_WITHDRAWN;

        keep_later(choosing, &tag.interval, FIT_OTHER, is_withdrawn ? &withdrawn : &replaced);
    }
    return take(replaced.name.size > 0 ? &replaced : &withdrawn, out);
}

bool lockfile_choose(struct catalog_txn *txn, const struct environment_part *part,
                     const struct lockfile_rules *rules, struct lockfile_choice *out)
{
    const struct choosing choosing = {txn, part, rules};
    struct releases releases;
    bool is_found;

    PRE(part->only.size > 0);
    *out = (struct lockfile_choice){.is_withdrawn = false};
    if (rules->tag.size > 0) {
        releases_open_empty(txn, part->stage, part->only, &part->instant, &releases);
        is_found = choose_tagged(&choosing, out);
    } else {
        releases_open(txn, part->stage, part->only, &part->instant, &releases);
        is_found = choose_current(&choosing, &releases.list, out) ||
                   choose_any(&choosing, &releases, out);
    }
    out->is_withdrawn = is_found && releases_state_of(&releases, &out->digest) == RELEASE_WITHDRAWN;
    releases_close(&releases);
    return is_found;
}
