#include "promotion/releases/lockfile.h"
#include "promotion/releases/adopting.h"
#include "store/catalog/level.h"

#include "base/assert.h"
#include "promotion/policy/pipeline.h"
#include "promotion/releases/quarantined.h"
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

/* The tag that fits best and was set last, of those seen so far. It is empty at first. */
struct last_tag {
    struct lockfile_choice choice;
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
    if ((last->choice.tag.size == 0 || fit > last->fit ||
         (fit == last->fit && interval->from_ms > last->choice.since_ms)) &&
        !is_omitted(choosing, &interval->digest)) {
        *last = (struct last_tag){{interval->tag, interval->digest, interval->from_ms,
                                   interval->from_actor, interval->from_promotion},
                                  fit};
    }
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

/* The head of the main channel. A repository may have a chart on top of its images. */
static const struct release *find_head(const struct choosing *choosing, struct release_list *list)
{
    for (size_t i = list->n; i-- > 0;) {
        const struct digest digest = list->releases[i].digest;

        if (is_omitted(choosing, &digest)) {
            release_list_remove(list, &digest);
        }
    }
    return release_list_leader(list);
}

static enum lockfile_outcome choose(const struct choosing *choosing, struct releases *releases,
                                    struct lockfile_choice *out)
{
    struct bytes wanted = choosing->rules->tag;
    const struct release *head = wanted.size == 0 ? find_head(choosing, &releases->list) : NULL;
    struct last_tag best = {};
    struct environment_tag tag;
    bool has_image = false;

    ENVIRONMENT_FOR_EACH (tag, choosing->txn, choosing->part) {
        const struct tag_interval *interval = &tag.interval;

        has_image = has_image || !is_omitted(choosing, &interval->digest);
        if (head != NULL ? digest_equal(&interval->digest, &head->digest)
                         : bytes_equal(interval->tag, wanted)) {
            keep_later(choosing, interval,
                       head != NULL ? fit_of(choosing, interval, head) : FIT_OTHER, &best);
        }
    }
    if (best.choice.tag.size == 0) {
        return !has_image        ? LOCKFILE_OMITTED
               : wanted.size > 0 ? LOCKFILE_NO_TAG
                                 : LOCKFILE_WITHDRAWN;
    }
    *out = best.choice;
    return releases_state_of(releases, &out->digest) == RELEASE_WITHDRAWN ? LOCKFILE_WITHDRAWN
                                                                          : LOCKFILE_PINNED;
}

/* All releases may have asked for other channels, such as "canary". */
static bool lacks_main_channel(const struct releases *releases)
{
    struct ledger ledger;
    bool lacks_it;

    if (releases->stage->channel == NULL || releases->list.head.algorithm != 0 ||
        !releases->instant.is_now || catalog_level(releases->txn) < LEVEL_12) {
        return false;
    }
    ledger_open(releases->txn, releases->stage, releases->repository, 0, &ledger);
    lacks_it = ledger_head(&ledger, ledger_main(&ledger)) == NULL;
    ledger_close(&ledger);
    return lacks_it;
}

enum lockfile_outcome lockfile_choose(struct catalog_txn *txn, const struct environment_part *part,
                                      const struct lockfile_rules *rules,
                                      struct lockfile_choice *out)
{
    const struct choosing choosing = {txn, part, rules};
    enum lockfile_outcome outcome;
    struct releases releases;

    PRE(part->only.size > 0);
    *out = (struct lockfile_choice){.tag = BYTES_NONE};
    (rules->tag.size > 0 ? releases_open_empty : releases_open)(txn, part->stage, part->only,
                                                                &part->instant, &releases);
    outcome = choose(&choosing, &releases, out);
    if (outcome == LOCKFILE_PINNED && rules->tag.size == 0 && lacks_main_channel(&releases)) {
        outcome = LOCKFILE_NO_TAG;
    }
    releases_close(&releases);
    return outcome == LOCKFILE_PINNED &&
                   image_is_quarantined(txn, part->stage, part->only, &out->digest, rules->now_ms)
               ? LOCKFILE_QUARANTINED
               : outcome;
}
