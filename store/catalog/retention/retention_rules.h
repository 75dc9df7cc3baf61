#ifndef STORE_CATALOG_RETENTION_RETENTION_RULES_H
#define STORE_CATALOG_RETENTION_RETENTION_RULES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/table.h"

#include <stddef.h>
#include <stdint.h>

/* Retention rules keep or remove tags, by patterns of repositories and tags. A tag without a rule
 * stays. Of the rules that match a tag, these apply to it:
 *
 * - A rule that keeps everything, and then no other.
 * - Otherwise the most specific one (repository_glob_rank()), first by its pattern of repositories,
 *   then by its pattern of tags, then by naming kinds. So a rule for "**" is the default for all.
 * - Where that leaves a doubt, several: rules that are equally specific, and those with a more
 *   specific pattern of tags. The tag stays if one of them keeps it.
 *
 * Below LEVEL_12, only the rule with the longest patterns applies, and the first by name of equals.
 *
 * Rules do not apply to the repositories of remotes, and remove tags of promotion-only ones only if
 * they name the stage. tags.sweep (promotion/retention/batch.h) removes tags that their rules do
 * not keep, unless something else protects them. */

struct command_id;
struct digest;
struct outcome;
struct unpacker;

constexpr unsigned RETENTION_RULES_MAX = 500;
constexpr unsigned RETENTION_RULES_11_MAX = 100; /* Below LEVEL_12. */
constexpr unsigned RETENTION_RULE_NAME_MAX = 63;
constexpr unsigned KEEP_PATTERNS_MAX = 32;
constexpr unsigned KEEP_COUNT_MAX = 1000; /* For newest and versions. */

struct retention_rule {
    struct bytes name;
    /* Packed arrays of texts; tags: globs of whole tags; stages may be empty. */
    struct bytes repositories, tags, stages;
    /* Likewise, for artifact_is_of_kind(); no bytes: all kinds. From LEVEL_7 on. */
    struct bytes kinds;
    bool counts_images; /* newest counts images, which keep all their tags. The same level. */
    /* A tag stays if one of these keeps it. */
    bool keeps_all;
    uint64_t newest;    /* Keep this many of the last pushed tags. */
    uint64_t versions;  /* Keep this many of the highest releases. */
    uint64_t within_ms; /* Keep tags pushed within this time; 0: ignored. */
    uint64_t pulled_ms; /* Keep tags pushed or pulled within this time; 0: ignored. */
    /* How long the image stays after losing its last tag. */
    uint64_t undo_ms;
    uint64_t changed_ms; /* Identifies this version of the rule. For commands: 0. */
    struct bytes actor;  /* Likewise. */
};

/* ERROR_NOT_FOUND. All strings are borrowed from the transaction. */
enum error catalog_retention_rule(struct catalog_txn *txn, struct bytes name,
                                  struct retention_rule *out);
/* By name. Borrowed from the transaction. */
#define RETENTION_RULE_FOR_EACH(rule, txn)                                                         \
    RECORD_FOR_EACH (rule, table_cursor_under(txn, TABLE_RETENTION_RULES, BYTES_NONE),             \
                     retention_rule_next)
bool retention_rule_next(struct table_cursor *cursor, struct retention_rule *out);

/* True if the rule keeps everything and names no stage. From LEVEL_12 on, such a rule also applies
 * to promotion-only repositories. */
bool retention_rule_keeps_everywhere(const struct retention_rule *rule);

/* The rules that apply to one repository. Borrowed from the transaction. It is too large for a
 * stack. */
struct retention_scope {
    struct retention_rule rules[RETENTION_RULES_MAX];
    size_t n;
    bool is_level_11; /* Tags are judged as below LEVEL_12. */
    /* Private. */
    struct catalog_txn *txn;
    struct bytes repository;
    /* For each rule's patterns that match the repository: the highest rank, and the size of the
     * longest. That size is 0 if the rule would not apply below LEVEL_12. */
    size_t ranks[RETENTION_RULES_MAX], sizes[RETENTION_RULES_MAX];
    /* The tag patterns of all these rules, and the end of each rule's part: unpacked, because they
     * are matched with thousands of tags. */
    struct bytes globs[RETENTION_RULES_MAX * KEEP_PATTERNS_MAX];
    size_t n_globs, ends[RETENTION_RULES_MAX];
};
/* Checked rules to take as if they had been put, sorted by name. One without repositories stands
 * for the deletion of its rule. */
struct retention_drafts {
    const struct retention_rule *rules;
    size_t n;
};
/* drafts may be NULL. The rules in it are borrowed, like the repository's name. */
void keep_scope_read(struct catalog_txn *txn, struct bytes repository,
                     const struct retention_drafts *drafts, struct retention_scope *out);
/* The rule that decides about the tag, which names this manifest; NULL: none. If several apply, it
 * is the first by name of the most specific. */
const struct retention_rule *keep_scope_rule(const struct retention_scope *scope, struct bytes tag,
                                             const struct digest *digest);
/* Does this rule of the scope apply to the tag, alone or with others? */
bool keep_scope_applies(const struct retention_scope *scope, const struct retention_rule *rule,
                        struct bytes tag, const struct digest *digest);
/* Was the rule last changed below LEVEL_12? False for a draft. */
bool retention_rule_is_old(struct catalog_txn *txn, const struct retention_rule *rule);
/* A copy of the scope that judges as below LEVEL_12, which the caller frees. NULL: that would keep
 * no tag that the scope itself lets go. */
struct retention_scope *keep_scope_former(const struct retention_scope *scope);

/* Would the command below take the rule? Its errors, or ERROR_UNSUPPORTED if the cluster's level is
 * too low for it. */
enum error retention_rule_check(struct catalog_txn *txn, const struct retention_rule *rule,
                                struct reason *why);
/* ERROR_INVALID: the rule is invalid. ERROR_DENIED: there are RETENTION_RULES_MAX already. */
void command_retention_rule_put(struct buffer *out, const struct command_id *id, struct bytes actor,
                                const struct retention_rule *rule);
/* Decode and check the body of that command. False: the outcome has failed. */
bool retention_rule_put_read(struct unpacker *body, struct retention_rule *out,
                             struct outcome *outcome);
/* ERROR_NOT_FOUND. */
void command_retention_rule_delete(struct buffer *out, const struct command_id *id,
                                   struct bytes actor, struct bytes name);

/* Decode a record; for the audit trail. */
void retention_rule_unpack(struct bytes name, struct bytes value, struct retention_rule *out);

#endif
