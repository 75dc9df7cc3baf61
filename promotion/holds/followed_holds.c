#include "promotion/holds/followed_holds.h"

#include "base/json.h"
#include "base/text/letters.h"
#include "promotion/holds/holds.h"
#include "store/catalog/cached/cached.h"
#include "store/catalog/command.h"
#include "store/catalog/content/manifests.h"
#include "store/catalog/name.h"
#include "store/catalog/stamps.h"
#include "store/catalog/table.h"

#include <stdio.h>
#include <string.h>

/* The actor of a followed hold is "mirror NAME", or "mirror NAME (relayed)" after two hops. Names
 * of users have no spaces. */
#define ACTOR_PREFIX "mirror "
#define RELAYED      " (relayed)"
constexpr unsigned HOPS_MAX = 2;
constexpr unsigned HOLDS_SPARE =
    100; /* This part of HOLDS_MAX is reserved for this site's own holds. */

/* The id of a followed hold has two parts. Its first characters follow from the hold's meaning. The
 * others are letters that stand for the id of the followed cluster, or digits if that is unknown.
 */
constexpr unsigned HISTORY_SIZE = 8;
constexpr unsigned MEANING_SIZE = PROMOTION_ID_SIZE - HISTORY_SIZE;

static unsigned hops_of(struct bytes actor)
{
    if (!bytes_starts_with(actor, BYTES_LITERAL(ACTOR_PREFIX))) {
        return 0;
    }
    return actor.data[actor.size - 1] == ')' ? 2 : 1;
}

static struct bytes actor_make(char out[ACTOR_MAX + 1], struct bytes mirror, unsigned hops)
{
    snprintf(out, ACTOR_MAX + 1, ACTOR_PREFIX BYTES_FMT "%s", BYTES_ARG(mirror),
             hops > 1 ? RELAYED : "");
    return bytes_of_string(out);
}

bool hold_is_of_mirror(const struct hold *hold, struct bytes mirror)
{
    char actor[ACTOR_MAX + 1];

    return bytes_equal(hold->actor, actor_make(actor, mirror, hops_of(hold->actor)));
}

/* The SHA-256 of the digest's text. */
static void fingerprint_of(const struct digest *digest, char out[DIGEST_TEXT_MAX])
{
    struct digest fingerprint;

    digest_format(digest, out);
    digest_of(DIGEST_SHA256, bytes_of_string(out), &fingerprint);
    digest_format(&fingerprint, out);
}

json_t *view_hidden_hold(const struct hold *hold)
{
    char fingerprint[DIGEST_TEXT_MAX];

    fingerprint_of(&hold->digest, fingerprint);
    return json_pack("{s:s, s:s, s:i}", "fingerprint", fingerprint, "mode",
                     hold->blocks_pull ? "block-pull" : "block-promotion", "hops",
                     (int)hops_of(hold->actor));
}

static struct bytes remote_of(const struct hold_follower *follower)
{
    return bytes_of(follower->repository, strcspn(follower->repository, "/"));
}

/* --- comparing -------------------------------------------------------------------------------- */

struct comparison {
    struct catalog_txn *txn;
    const struct hold_follower *follower;
    json_t *hidden; /* Fingerprint -> the hidden entries with it, until their digest is found. */
    json_t *here;   /* Id of a hold of this mirror -> true: lift it. */
    /* The meaning of each of those holds -> null; or, if the other site still has it, whether a
     * hold with the present history stands for it. */
    json_t *meanings;
    char history[HISTORY_SIZE + 1]; /* "": unknown. */
    size_t room;                    /* For more holds. */
    bool is_cut;
    struct buffer *changes;
};

/* The id follows from the meaning, so that all members choose the same, and no other list is
 * needed to tell which hold is a copy of which. */
static void id_make(const struct comparison *comparison, struct hold_change *change)
{
    const struct hold_follower *follower = comparison->follower;
    char digest[DIGEST_TEXT_MAX], text[2 * NAME_MAX_SIZE + DIGEST_TEXT_MAX];
    struct digest hash;

    digest_format(&change->digest, digest);
    snprintf(text, sizeof text, "%s %s %d %d %u%s", follower->mirror, digest, change->blocks_pull,
             change->is_everywhere, change->hops, change->repositories);
    digest_of(DIGEST_SHA256, bytes_of_string(text), &hash);
    for (size_t i = 0; i < PROMOTION_ID_SIZE; i++) {
        change->id[i] = (char)('0' + hash.raw[i] % 8);
    }
    change->id[PROMOTION_ID_SIZE] = '\0';
    memcpy(change->id + MEANING_SIZE, comparison->history, strlen(comparison->history));
}

/* A take-over, a recovery and a restore give a cluster another id. */
static void note_history(struct comparison *comparison, struct bytes cluster)
{
    struct digest hash;

    if (cluster.size == 0) {
        return;
    }
    digest_of(DIGEST_SHA256, cluster, &hash);
    for (size_t i = 0; i < HISTORY_SIZE; i++) {
        comparison->history[i] = "ABCDEFGHJKMNPQRS"[hash.raw[i] % 16];
    }
}

static bool has_meaning(const struct comparison *comparison, const char *id)
{
    return json_object_getn(comparison->meanings, id, MEANING_SIZE) != NULL;
}

/* entry: the quarantine there, after their_hops. */
static void want(struct comparison *comparison, const json_t *entry, const struct digest *digest,
                 uint64_t their_hops)
{
    const struct hold_follower *follower = comparison->follower;
    struct bytes reason = json_member_bytes(entry, "reason");
    struct hold_change change = {
        .digest = *digest,
        .blocks_pull = !bytes_equal_string(json_member_bytes(entry, "mode"), "block-promotion"),
        .is_everywhere = true};

    if (their_hops >= HOPS_MAX) {
        return;
    }
    change.hops = (unsigned)their_hops + 1;
    if (bytes_equal_string(json_member_bytes(entry, "owner"), "team")) {
        snprintf(change.repositories, sizeof change.repositories, BYTES_FMT,
                 BYTES_ARG(json_member_bytes(entry, "repositories")));
        change.is_everywhere = false;
        change.hops = HOPS_MAX;
    }
    id_make(comparison, &change);
    /* Once everywhere, it stays so, even if the remote's copy is evicted. */
    if (!has_meaning(comparison, change.id) &&
        !catalog_remote_has(comparison->txn, remote_of(follower), digest)) {
        change.is_everywhere = false;
        id_make(comparison, &change);
    }
    if (json_object_get(comparison->here, change.id) == NULL) {
        if (has_meaning(comparison, change.id) &&
            (comparison->room == 0 || comparison->history[0] == '\0')) {
            json_object_setn_new(comparison->meanings, change.id, MEANING_SIZE, json_false());
            return;
        }
        if (comparison->room == 0) {
            comparison->is_cut = true;
            return;
        }
        comparison->room--;
        reason = reason.size > 0 ? reason : BYTES_LITERAL("the followed site has quarantined it");
        letters_copy(change.reason, sizeof change.reason, (const char *)reason.data, reason.size);
        buffer_append(comparison->changes, bytes_of(&change, sizeof change));
    }
    json_object_set_new(comparison->here, change.id, json_false());
    json_object_setn_new(comparison->meanings, change.id, MEANING_SIZE, json_true());
}

/* A site that never got the index cannot know its platforms, but may have them under another. */
static void want_platforms(struct comparison *comparison, const json_t *entry,
                           const struct digest *index)
{
    const json_t *text;
    struct digest platform;
    size_t i;

    if (catalog_remote_has(comparison->txn, remote_of(comparison->follower), index)) {
        return;
    }
    json_array_foreach(json_object_get(entry, "platforms"), i, text)
    {
        if (digest_parse(bytes_of(json_string_value(text), json_string_length(text)), &platform) ==
            OK) {
            want(comparison, entry, &platform, hops_of(json_member_bytes(entry, "by")));
        }
    }
}

static void want_if_hidden(struct comparison *comparison, const struct digest *digest)
{
    char fingerprint[DIGEST_TEXT_MAX];
    const json_t *entries, *entry;
    size_t i;

    fingerprint_of(digest, fingerprint);
    entries = json_object_get(comparison->hidden, fingerprint);
    json_array_foreach(entries, i, entry)
    {
        want(comparison, entry, digest, (uint64_t)json_member_int(entry, "hops", 0));
    }
    json_object_del(comparison->hidden, fingerprint);
}

/* Count the holds in force, and note those of this mirror. */
static void note_holds(struct comparison *comparison)
{
    const struct hold_follower *follower = comparison->follower;
    struct hold hold;

    HOLD_FOR_EACH (hold, comparison->txn, stamp_time(comparison->txn, follower->asked_ms)) {
        comparison->room -= comparison->room > 0;
        if (hold_is_of_mirror(&hold, bytes_of_string(follower->mirror))) {
            json_object_setn_new(comparison->here, (const char *)hold.id.data, hold.id.size,
                                 json_boolean(hold.time_ms < follower->asked_ms));
            json_object_setn_new(comparison->meanings, (const char *)hold.id.data, MEANING_SIZE,
                                 json_null());
        }
    }
}

static void want_hidden_in(struct comparison *comparison, struct bytes repository)
{
    struct manifest_record manifest;
    struct reference reference;
    struct digest digest;

    MANIFEST_FOR_EACH (digest, manifest, comparison->txn, repository) {
        if (json_object_size(comparison->hidden) == 0) {
            break;
        }
        want_if_hidden(comparison, &digest);
        REFERENCE_FOR_EACH (reference, &manifest) {
            want_if_hidden(comparison, &reference.digest);
        }
    }
}

/* Hidden quarantines count for the digests of this mirror's holds, and of its repository. */
static void want_hidden(struct comparison *comparison, const json_t *list)
{
    const struct hold_follower *follower = comparison->follower;
    struct hold hold;
    json_t *entry;
    size_t i;

    json_array_foreach(list, i, entry)
    {
        const char *fingerprint = json_member_string(entry, "fingerprint");

        if (json_object_get(comparison->hidden, fingerprint) == NULL) {
            json_object_set_new(comparison->hidden, fingerprint, json_array());
        }
        json_array_append(json_object_get(comparison->hidden, fingerprint), entry);
    }
    HOLD_FOR_EACH (hold, comparison->txn, stamp_time(comparison->txn, follower->asked_ms)) {
        if (hold_is_of_mirror(&hold, bytes_of_string(follower->mirror))) {
            want_if_hidden(comparison, &hold.digest);
        }
    }
    want_hidden_in(comparison, bytes_of_string(follower->repository));
}

static bool is_quarantine(const json_t *entry)
{
    return bytes_equal_string(json_member_bytes(entry, "kind"), hold_kind_name(HOLD_QUARANTINE));
}

/* What cannot be read must not look like a quarantine that was lifted. */
static bool is_valid(const json_t *holds, const json_t *hidden)
{
    bool is_valid = json_is_array(holds) && (hidden == NULL || json_is_array(hidden));
    struct digest digest;
    const json_t *entry;
    size_t i;

    json_array_foreach(holds, i, entry)
    {
        is_valid = is_valid && json_member_string(entry, "kind") != NULL &&
                   (!is_quarantine(entry) ||
                    digest_parse(json_member_bytes(entry, "digest"), &digest) == OK);
    }
    json_array_foreach(hidden, i, entry)
    {
        is_valid = is_valid && digest_parse(json_member_bytes(entry, "fingerprint"), &digest) == OK;
    }
    return is_valid;
}

/* Lift the holds that others have replaced, and those that have ended at the followed site. A hold
 * from another history of that site may only have been lost there, so it stays. Returns the id of
 * such a hold, borrowed from the comparison, or NULL. */
static const char *lift_the_rest(const struct comparison *comparison, bool is_complete)
{
    const char *id, *lost = NULL;
    json_t *is_lifted;

    json_object_foreach(comparison->here, id, is_lifted)
    {
        const json_t *is_replaced = json_object_getn(comparison->meanings, id, MEANING_SIZE);
        const char *history = id + MEANING_SIZE;
        struct hold_change change = {.is_lifted = true};

        if (!json_is_true(is_lifted) || json_is_false(is_replaced) ||
            (json_is_null(is_replaced) && !is_complete)) {
            continue;
        }
        if (json_is_null(is_replaced) && history[0] > '9' &&
            strcmp(history, comparison->history) != 0) {
            lost = id;
            continue;
        }
        snprintf(change.id, sizeof change.id, "%s", id);
        buffer_append(comparison->changes, bytes_of(&change, sizeof change));
    }
    return lost;
}

enum error followed_holds_compare(struct catalog_txn *txn, const struct hold_follower *follower,
                                  const json_t *answer, struct buffer *changes, struct reason *why)
{
    const json_t *holds = json_object_get(answer, "holds"), *entry;
    const json_t *hidden = json_object_get(answer, "hidden");
    struct comparison comparison = {
        .txn = txn, .follower = follower, .room = HOLDS_MAX - HOLDS_SPARE, .changes = changes};
    enum error error = OK;
    struct digest digest;
    const char *lost;
    size_t i;

    if (!is_valid(holds, hidden)) {
        return fail(why, ERROR_INVALID, "the response of the followed site is not a list");
    }
    comparison.hidden = json_object();
    comparison.here = json_object();
    comparison.meanings = json_object();
    note_history(&comparison, json_member_bytes(answer, "cluster"));
    note_holds(&comparison);
    json_array_foreach(holds, i, entry)
    {
        if (is_quarantine(entry) &&
            digest_parse(json_member_bytes(entry, "digest"), &digest) == OK) {
            want(&comparison, entry, &digest, hops_of(json_member_bytes(entry, "by")));
            want_platforms(&comparison, entry, &digest);
        }
    }
    want_hidden(&comparison, hidden);
    lost = lift_the_rest(&comparison, !json_is_false(json_object_get(answer, "is_complete")));
    if (comparison.is_cut) {
        error = fail(why, ERROR_TOO_LARGE,
                     "not all holds were copied, because the limit of %u active freezes and "
                     "quarantines is reached: lift some here or at the followed site",
                     HOLDS_MAX - HOLDS_SPARE);
    } else if (lost != NULL) {
        error =
            fail(why, ERROR_CONFLICT,
                 "the followed site was taken over, recovered or restored, and now lacks a "
                 "quarantine: set it there again, or lift it here with `caisson hold delete %s`",
                 lost);
    }
    json_decref(comparison.hidden);
    json_decref(comparison.here);
    json_decref(comparison.meanings);
    return error;
}

void command_hold_change(struct buffer *out, const struct command_id *id,
                         const struct hold_follower *follower, const struct hold_change *change)
{
    char text[ACTOR_MAX + 1], scope[2 * NAME_MAX_SIZE + 2] = "";
    struct bytes actor = actor_make(text, bytes_of_string(follower->mirror), change->hops);

    if (change->is_lifted) {
        command_hold_lift(out, id, actor, bytes_of_string(change->id),
                          BYTES_LITERAL("it has ended or changed at the followed site"));
        return;
    }
    if (!change->is_everywhere) {
        struct bytes remote = remote_of(follower), glob = bytes_of_string(change->repositories);

        if (glob.size == 0 || remote.size + 1 + glob.size > NAME_MAX_SIZE) {
            glob = BYTES_LITERAL("**");
        }
        snprintf(scope, sizeof scope, BYTES_FMT "/" BYTES_FMT, BYTES_ARG(remote), BYTES_ARG(glob));
    }
    command_hold_put(out, id, actor,
                     &(struct hold){.id = bytes_of_string(change->id),
                                    .kind = HOLD_QUARANTINE,
                                    .repositories = bytes_of_string(scope),
                                    .digest = change->digest,
                                    .blocks_pull = change->blocks_pull,
                                    .reason = bytes_of_string(change->reason)});
}
