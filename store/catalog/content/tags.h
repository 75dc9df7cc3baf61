#ifndef STORE_CATALOG_CONTENT_TAGS_H
#define STORE_CATALOG_CONTENT_TAGS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "store/catalog/content/tag_date.h"
#include "store/catalog/table.h"

/* Tags of repositories, with their history. */

struct command_context;

struct tag_record {
    struct digest digest;
    /* The index of the log entry that set this digest. Setting it again changes nothing. */
    uint64_t index;
    uint64_t time_ms;
    struct bytes actor;
    struct tag_date date;
};

/* The tag's time in the order of lists (store/catalog/content/newest.h). */
uint64_t tag_order_ms(const struct tag_record *record);

/* One interval of a tag's history, in which it pointed at one digest. Old ones may be cut
 * (promotion/retention/prune.h); those of remotes always are (store/catalog/cached/history.h). */
struct tag_interval {
    struct bytes tag;
    struct digest digest;
    uint64_t from_index, from_ms;
    struct bytes from_actor, from_promotion; /* from_promotion: empty for a push. */
    uint64_t to_index, to_ms;                /* 0: it still points there. */
    struct bytes to_actor, to_promotion;     /* The user or promotion that moved or deleted it. */
    /* Once it has ended: the tag's place among the newest, unless that was from_ms. */
    struct tag_date date;
    /* The holders of the key that pushed the tag (store/catalog/access/key_holders.h), or empty. */
    struct bytes from_holders;
};

enum error catalog_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                       struct tag_record *out);
/* The time of the last push with this tag: pushing the same image again does not move the tag, but
 * counts for retention. record: from catalog_tag(). */
uint64_t catalog_tag_pushed(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                            const struct tag_record *record);
/* How new the tag is, for rules. One tag is newer than another only if its earliest time is after
 * the other's latest, so a tag of unknown age neither displaces others nor counts as old. Without a
 * date, and after another push, both are the time of catalog_tag_pushed(). */
struct tag_rank {
    uint64_t earliest_ms, latest_ms;
};
struct tag_rank catalog_tag_rank(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 const struct tag_record *record);
/* The same as the date for a copy of the tag. */
struct tag_date catalog_tag_date(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 const struct tag_record *record);
/* The first repository after last (empty: of all) that has ever had a tag, even if it is gone now.
 * Borrowed from the transaction; empty: there is none. */
struct bytes catalog_next_with_history(struct catalog_txn *txn, struct bytes last);

/* The current interval of a tag. Same errors as catalog_tag(). */
enum error catalog_tag_interval(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                struct tag_interval *out);

/* Does the tag name another image than this one, or did it before one of its last moves? */
bool tag_has_moved(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                   const struct digest *digest);

/* The tags of a repository after a name (empty: all), in bytewise order. */
#define TAG_FOR_EACH(tag, txn, repository, after)                                                  \
    RECORD_FOR_EACH (tag, tag_cursor(txn, repository, after), table_cursor_next_rest)
/* All of them, with their records. */
#define TAG_RECORD_FOR_EACH(tag, record, txn, repository)                                          \
    PAIR_FOR_EACH (tag, record, tag_cursor(txn, repository, BYTES_NONE), tag_record_next)
/* Those that begin with a prefix. */
#define TAG_RECORD_FOR_EACH_UNDER(tag, record, txn, repository, prefix)                            \
    PAIR_FOR_EACH (tag, record, tag_cursor_under(txn, repository, prefix), tag_record_next)
/* Those that point at a manifest. */
#define TAG_OF_FOR_EACH(tag, txn, repository, digest)                                              \
    RECORD_FOR_EACH (tag, tag_of_cursor(txn, repository, digest), table_cursor_next_rest)
struct table_cursor tag_cursor(struct catalog_txn *txn, struct bytes repository,
                               struct bytes after);
struct table_cursor tag_cursor_under(struct catalog_txn *txn, struct bytes repository,
                                     struct bytes prefix);
struct table_cursor tag_of_cursor(struct catalog_txn *txn, struct bytes repository,
                                  const struct digest *digest);
bool tag_record_next(struct table_cursor *cursor, struct bytes *tag, struct tag_record *out);
/* The number of tags that point at the manifest, but at most max. */
size_t catalog_count_tags(struct catalog_txn *txn, struct bytes repository,
                          const struct digest *digest, size_t max);

/* The history of one tag, oldest first, or of all tags of the repository in order of their names
 * (tag empty). */
#define INTERVAL_FOR_EACH(interval, txn, repository, tag)                                          \
    RECORD_FOR_EACH (interval, tag_interval_cursor(txn, repository, tag), tag_interval_next)
/* The history of all tags after a name (empty: all), in the same order. */
#define INTERVAL_FOR_EACH_AFTER(interval, txn, repository, after)                                  \
    RECORD_FOR_EACH (interval, tag_interval_cursor_after(txn, repository, after), tag_interval_next)
struct table_cursor tag_interval_cursor(struct catalog_txn *txn, struct bytes repository,
                                        struct bytes tag);
struct table_cursor tag_interval_cursor_after(struct catalog_txn *txn, struct bytes repository,
                                              struct bytes after);
bool tag_interval_next(struct table_cursor *cursor, struct tag_interval *out);
/* Decode a record of TABLE_TAG_INTERVALS; returns its repository, borrowed from the key. */
struct bytes tag_interval_read(struct bytes key, struct bytes value, struct tag_interval *out);

/* INTERVAL_FOR_EACH in reverse order, with at most max intervals of each tag; older ones are not
 * read. */
#define INTERVAL_FOR_EACH_BACK(interval, txn, repository, tag, max)                                \
    WALK_FOR_EACH (interval, history_walk, history_walk(txn, repository, tag, max))
/* The newest interval of each tag before a name (empty: all), in reverse order of names. */
#define LAST_INTERVAL_FOR_EACH_BACK(interval, txn, repository, before)                             \
    WALK_FOR_EACH (interval, history_walk, history_walk_before(txn, repository, before))
struct history_walk {
    /* Private. */
    struct table_cursor cursor;
    struct table_key head; /* The current tag's keys without their time. */
    size_t n, max;         /* Intervals of that tag. */
};
struct history_walk history_walk(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                                 size_t max);
struct history_walk history_walk_before(struct catalog_txn *txn, struct bytes repository,
                                        struct bytes before);
bool history_walk_next(struct history_walk *walk, struct tag_interval *out);
void history_walk_close(struct history_walk *walk);

/* Finds the last time at which the tag named the image, among its last 1,000 moves. */
bool tag_last_named(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                    const struct digest *digest, struct tag_interval *out);

/* For promotion/: point the tag at a manifest of the repository, ignoring the write rule. */
void catalog_force_tag(struct catalog_txn *txn, struct bytes repository, struct bytes tag,
                       const struct digest *digest, const struct command_context *context);

/* Point the tag at a manifest of the repository; changes nothing if it already does. */
void tag_set(const struct command_context *context, struct bytes repository, struct bytes tag,
             const struct digest *digest);

/* The same with a date, which is ignored below LEVEL_7. It is loose for a tag that moves,
 * so no date makes an existing tag go sooner than a push would. */
void tag_set_dated(const struct command_context *context, struct bytes repository, struct bytes tag,
                   const struct digest *digest, struct tag_date date);

/* Give a tag without a date one. record: from catalog_tag(). */
void tag_give_date(const struct command_context *context, struct bytes repository, struct bytes tag,
                   const struct tag_record *record, uint64_t date_ms);

/* After tag_set(): record that it was a push. */
void tag_push_note(const struct command_context *context, struct bytes repository,
                   struct bytes tag);

/* After this command has moved the tag: remove the interval that the move ended from the history.
 * If that interval had ended another one, the other one lasts until now instead. */
void tag_forget_previous(const struct command_context *context, struct bytes repository,
                         struct bytes tag);

/* Remove the tag. ERROR_MANIFEST_UNKNOWN when it does not exist. */
enum error tag_clear(const struct command_context *context, struct bytes repository,
                     struct bytes tag);
/* Check at most max intervals, from the key *from on, of repositories whose names begin with the
 * prefix; remove those that ended before before_ms and whose manifest is gone. True: there are no
 * more; otherwise *from is the place to continue. */
[[nodiscard]] bool tag_intervals_forget(struct catalog_txn *txn, struct bytes prefix,
                                        uint64_t before_ms, size_t max, struct table_key *from);
/* Remove at most max tags that point at the digest. True: none is left. */
[[nodiscard]] bool tags_clear_of(const struct command_context *context, struct bytes repository,
                                 const struct digest *digest, size_t max);

#endif
