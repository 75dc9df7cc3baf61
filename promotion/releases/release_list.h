#ifndef PROMOTION_RELEASES_RELEASE_LIST_H
#define PROMOTION_RELEASES_RELEASE_LIST_H

#include "base/bytes.h"
#include "base/digest.h"
#include "store/catalog/name.h"

#include <jansson.h>

/* The current releases of one repository, and the rules that decide them
 * (docs/decisions/0077-releases.md). These functions read nothing but their arguments.
 *
 * A release is an image with its tags. It is current until its successor enters, and for as long as
 * it is the head of a channel. Which release is a head is not decided here, but copied from the
 * ledger (promotion/releases/ledger.h). The rules run in apply, so a change to
 * them needs a feature level. */

constexpr unsigned RELEASE_LINES_MAX = 32; /* Releases without a successor. */
constexpr unsigned RELEASE_CHANNELS_MAX = 64;
constexpr unsigned RELEASES_MAX = RELEASE_LINES_MAX + RELEASE_CHANNELS_MAX + 1;
constexpr unsigned RELEASE_TAGS_MAX = 32; /* The tags of one image that the rules consider. */

struct release {
    struct digest digest;
    char version[TAG_MAX_SIZE + 1]; /* The tag that gave it its version; empty: it has none. */
    bool has_successor;             /* It is current only because of a channel. */
    uint64_t requested_ms, entered_ms;
    uint64_t restored_ms; /* When a rollback brought it back; 0: none did. */
};

struct release_channel {
    char tag[TAG_MAX_SIZE + 1];
    struct digest digest; /* It may be a withdrawn release, which is not in the list. */
    bool is_major;        /* A tag such as 1 on 1.9.1. */
};

/* Both arrays are in the order of entering, and have room for one more during a step. All zeros
 * are an empty list. */
struct release_list {
    struct release releases[RELEASES_MAX + 1];
    struct release_channel channels[RELEASE_CHANNELS_MAX + 1];
    size_t n, n_channels;
    /* The head of the main channel. Algorithm 0: none was recorded, as where images are pushed. */
    struct digest head;
    bool is_incomplete; /* A current release or a channel was dropped at a limit. */
    /* Below LEVEL_10, each of -hotfix1, -hotfix2, -alpine3.19 and -alpine3.20 is a variant
     * that is compared with no other. This is not stored. */
    bool has_old_suffixes;
};

/* --- tags and versions ------------------------------------------------------------------------ */

struct version;

enum tag_role { TAG_PLAIN, TAG_CHANNEL, TAG_MAJOR };

/* The position of the first digit; the size of the text if it has none. */
size_t tag_first_digit(struct bytes text);
/* Copies a tag, or an empty text, and adds a NUL. */
void tag_copy(char out[TAG_MAX_SIZE + 1], struct bytes tag);

/* declared: the stage's list of channels, or NULL. has_moved: the tag has named another image. */
bool tag_is_channel(const json_t *declared, struct bytes tag, bool has_moved);
/* How many numbers a short tag has on an image with this version: 2 for 1.2 on 1.2.4, and 1 for a
 * major tag such as 1 or v1-alpine. 0: it is no short tag. */
size_t tag_short_parts(struct bytes tag, struct bytes version);
/* True for a version with three numbers or more, and for a commit ID. Such tags rarely move. */
bool tag_is_exact(struct bytes tag);
/* The commit ID in a tag that is neither a version nor the tag of an attachment. It is borrowed
 * from the tag. Empty: there is none. */
struct bytes tag_commit_id(struct bytes tag);

/* Returns the tag if it is a more precise version than best, or an equally precise and higher one.
 * Otherwise it returns best, which is a version or empty. */
struct bytes release_version_choose(struct bytes best, struct bytes tag);
/* The version of a release that has `old` and enters with `named`. Either may be empty. */
struct bytes release_version_renew(struct bytes old, struct bytes named);
/* True if both are ordinary versions, build numbers or calendar versions. */
bool versions_share_format(const struct version *a, const struct version *b);
/* The comparison within a line of releases. Returns false unless both are versions of the same
 * scheme, and of variants that differ at most in their numbers. Otherwise *order is negative, 0 or
 * positive if a is lower than b, the same, or higher. Code that runs in apply passes the cluster's
 * level. */
bool release_version_compare_at(unsigned level, struct bytes a, struct bytes b, int *order);
/* The same for views, and for rules that exist only from LEVEL_10 on. */
bool release_version_compare(struct bytes a, struct bytes b, int *order);
/* True if release_version_compare() finds that a is higher. */
bool release_version_is_higher(struct bytes a, struct bytes b);

/* --- the step --------------------------------------------------------------------------------- */

struct release_tag {
    struct bytes name;
    struct digest before; /* The image that it named until now; algorithm 0: none. */
    enum tag_role role;
};

/* An image that a promotion, an import or a push names with tags. Their names are borrowed. */
struct release_entry {
    struct digest digest;
    char version[TAG_MAX_SIZE + 1];
    struct release_tag tags[RELEASE_TAGS_MAX];
    size_t n_tags;
    uint64_t requested_ms, time_ms;
    bool is_withdrawn; /* It only takes its channels. */
};

/* Let images enter together, which is the same as one after the other from the lowest version up.
 * Sorts the entries. Returns false if they only repeat what the list has, so nothing changed. */
bool release_list_enter(struct release_list *list, struct release_entry *entries, size_t n);

/* Add the release, or replace the one with its digest. It succeeds no other. */
void release_list_put(struct release_list *list, const struct release *release);
/* Its channels stay in the list. Nothing happens if the list does not have it. */
void release_list_remove(struct release_list *list, const struct digest *digest);
/* Point a channel at an image; with TAG_PLAIN, remove it. Call release_list_settle() afterwards. */
void release_list_set_channel(struct release_list *list, struct bytes tag,
                              const struct digest *digest, enum tag_role role);
/* Drop the releases that have a successor and no channel, and what exceeds the limits. */
void release_list_settle(struct release_list *list);

/* --- questions; the results are borrowed from the list, and NULL if there is none ------------- */

const struct release *release_list_find(const struct release_list *list,
                                        const struct digest *digest);
/* The leading release, which is the head of the main channel. Lockfiles, the board and reports all
 * ask here. Where no head was recorded, it is release_list_highest(). */
const struct release *release_list_leader(const struct release_list *list);
/* The highest version of the kind that entered last, or that last release if it has no version. */
const struct release *release_list_highest(const struct release_list *list);
/* When the release entered, or when a rollback restored it if that was later. */
uint64_t release_arrival_ms(const struct release *release);
/* Was a tag that the release got at this time undone? A rollback gives a release back the time at
 * which it entered, but leaves it its later tags. */
bool release_has_undone(const struct release *release, uint64_t tagged_ms);
/* The release that entered or was restored last. In a tie, the leader wins. */
const struct release *release_list_latest(const struct release_list *list);
const struct release_channel *release_list_channel(const struct release_list *list,
                                                   struct bytes tag);
/* The first channel that points to the image. */
const struct release_channel *release_list_channel_of(const struct release_list *list,
                                                      const struct digest *digest);

#endif
