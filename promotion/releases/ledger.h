#ifndef PROMOTION_RELEASES_LEDGER_H
#define PROMOTION_RELEASES_LEDGER_H

#include "base/bytes.h"
#include "base/digest.h"
#include "promotion/record/promotion.h"

/* The ledger of a repository in a stage records its releases and its channels, from LEVEL_12 on
 * (docs/decisions/0077-releases.md).
 *
 * A release is an image under the names with which it entered. A channel is a list of releases, and
 * its head is the top one that is not withdrawn. The main channel is the stage's `channel`, or has
 * no tag.
 *
 * An open ledger is a private copy of the records that were read. The rules in entering.h and
 * withdrawing.h change that copy, and only a commit stores it. So a plan, a dry run and the commit
 * are decided by the same code. */

struct stage;

/* The name of a main channel without a tag. No tag begins with a dash. */
#define CHANNEL_UNTAGGED "-"
/* A channel forgets the releases below this many. It exceeds the highest keep_revisions. */
constexpr size_t CHANNEL_RELEASES_MAX = 1024;
/* The most releases of one name or one image that a search reads. */
constexpr size_t LEDGER_SEARCH_MAX = 1000;

/* The buffers are sets of words (base/text/words.h). Times are stamps. Set is_changed
 * after a change. */
struct ledger_release {
    uint64_t id; /* Grows with the time at which it entered: ledger_entered_ms(). */
    struct digest digest;
    struct buffer names;    /* With the marks of enum name_kind. */
    struct buffer tags;     /* Those that it brought or was named by, except for channels. */
    struct buffer channels; /* That it has joined. */
    struct buffer led;      /* The channels whose head it is or was. */
    /* The tag that orders it among versions, and the variant. Empty: it has none. */
    char version[TAG_MAX_SIZE + 1], variant[TAG_MAX_SIZE + 1];
    /* When the first stage got its name, and its image. They order releases without versions. */
    uint64_t arrived_ms, built_ms;
    uint64_t requested_ms;
    uint64_t joined_ms;    /* When it entered, or last joined a channel. */
    uint64_t withdrawn_ms; /* 0: it is not withdrawn. */
    char withdrawn_by[PROMOTION_ID_SIZE + 1];
    bool is_changed;
    bool has_new_state; /* It was withdrawn or readmitted since the ledger was opened. */
    /* Private. */
    bool has_new_names;
};

struct ledger_channel {
    char name[TAG_MAX_SIZE + 1];
    uint64_t ids[CHANNEL_RELEASES_MAX]; /* From the bottom up. */
    size_t n;
    uint64_t recorded_ms; /* The list has the moves of the tag up to this time. */
    bool is_changed;
};

/* All releases and channels are borrowed from the ledger until it is closed. */
struct ledger {
    struct catalog_txn *txn;
    const struct stage *stage;
    struct bytes repository;
    uint64_t now_ms;                  /* The stamp of the commit. */
    uint64_t recorded_ms;             /* The stamp at which it was last stored; 0: it never was. */
    struct ledger_release **releases; /* Those that were read or added. */
    size_t n_releases;
    struct ledger_channel **channels; /* Likewise. */
    size_t n_channels;
    /* Private. */
    char stored_main[TAG_MAX_SIZE + 1];
};

/* Reads only the records. Use ledger_open() of adopting.h, which also knows what was pushed. The
 * stage and the name are borrowed until ledger_close(). */
void ledger_open_stored(struct catalog_txn *txn, const struct stage *stage, struct bytes repository,
                        uint64_t now_ms, struct ledger *out);
void ledger_close(struct ledger *ledger);
/* In apply: stores the changes. Afterwards the ledger has forgotten the releases that it had read,
 * so that many entries in a row take little memory. */
void ledger_store(struct ledger *ledger);

/* --- releases --------------------------------------------------------------------------------- */

/* A release that no ledger has yet. Pass it to ledger_add(), or to ledger_release_free(). */
struct ledger_release *ledger_release_new(const struct digest *digest);
void ledger_release_free(struct ledger_release *release);
/* Takes the release, which enters at time_ms. */
void ledger_add(struct ledger *ledger, struct ledger_release *release, uint64_t time_ms);
/* name: with its mark. */
void ledger_add_name(struct ledger_release *release, struct bytes name);
uint64_t ledger_entered_ms(const struct ledger_release *release);
bool ledger_has_name(const struct ledger_release *release, struct bytes name);
/* NULL: it was cut from the history. */
struct ledger_release *ledger_release(struct ledger *ledger, uint64_t id);

/* The release with the highest id below that of `before`, or of all if that is NULL: among those
 * with the name (and its mark), among those of the image, or among all. NULL: there is none. */
struct ledger_release *ledger_named(struct ledger *ledger, struct bytes name,
                                    const struct ledger_release *before);
struct ledger_release *ledger_of_image(struct ledger *ledger, const struct digest *digest,
                                       const struct ledger_release *before);
struct ledger_release *ledger_last(struct ledger *ledger, const struct ledger_release *before);

/* The newest LEDGER_SEARCH_MAX releases that one of the first two functions finds. */
/* NOLINTBEGIN(bugprone-macro-parentheses): the argument is the name of a variable. */
#define LEDGER_FOR_EACH(release, find, ledger, key)                                                \
    for (size_t release##_n = 0; release##_n == 0; release##_n = 1)                                \
        for (struct ledger_release *release = NULL;                                                \
             release##_n++ < LEDGER_SEARCH_MAX && (release = find(ledger, key, release)) != NULL;)
/* NOLINTEND(bugprone-macro-parentheses) */

/* Is a release of the image not withdrawn? */
bool ledger_image_is_live(struct ledger *ledger, const struct digest *digest);

/* --- channels --------------------------------------------------------------------------------- */

/* Reads only the record, which may be empty. Use ledger_channel() of adopting.h. */
struct ledger_channel *ledger_channel_stored(struct ledger *ledger, struct bytes name);
bool ledger_has_channel(struct ledger *ledger, struct bytes name);
/* The stage's channel, or CHANNEL_UNTAGGED. */
struct bytes ledger_main_name(const struct ledger *ledger);
/* The main channel when the ledger was last stored. */
struct bytes ledger_former_main_name(const struct ledger *ledger);

/* The top release that is not withdrawn, and whose image the repository has. NULL: there is none.
 */
struct ledger_release *ledger_head(struct ledger *ledger, const struct ledger_channel *channel);
/* The release's index in the channel; channel->n if it is not there. */
size_t ledger_place_of(const struct ledger_channel *channel, const struct ledger_release *release);
/* Puts the release directly below another one of the channel, or on top if that is NULL. */
void ledger_put(struct ledger_channel *channel, struct ledger_release *release,
                const struct ledger_release *above);
void ledger_remove(struct ledger_channel *channel, const struct ledger_release *release);
/* Records that the present head has led the channel. */
void ledger_note_head(struct ledger *ledger, const struct ledger_channel *channel);

/* --- cutting the history ---------------------------------------------------------------------- */

/* For a record of TABLE_RELEASES: returns true, with its image, if it is a release that entered
 * before before_ms and is not withdrawn. The name of a withdrawn one stays spent for good. */
bool ledger_record_is_old(struct bytes key, struct bytes value, uint64_t before_ms,
                          struct digest *digest);
/* In apply: deletes such a record, with its entries in the indexes. */
void ledger_record_delete(struct catalog_txn *txn, struct bytes key);

#endif
