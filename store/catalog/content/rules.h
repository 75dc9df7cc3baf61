#ifndef STORE_CATALOG_CONTENT_RULES_H
#define STORE_CATALOG_CONTENT_RULES_H

#include "base/bytes.h"
#include "base/error.h"
#include "store/catalog/stage_rules.h"

struct catalog_txn;

/* Write rules decide how a repository may be changed. Among the rules whose pattern matches,
 * ordered by pipeline and then as passed to catalog_set_rules(), the first that is not open
 * applies, or else the first: where pipelines overlap, the strict rule wins. In a remote's
 * repositories only the remote writes (store/catalog/remotes/remotes.h), whatever the rules say. */
struct write_rule {
    enum write_mode mode;
    struct bytes remote;          /* The owner of the repository; empty: none. */
    struct bytes pipeline, stage; /* The origin of the rule; empty for the default (open). */
};

void catalog_write_rule(struct catalog_txn *txn, struct bytes repository, struct write_rule *out);

/* The rules that can apply to the repositories of a glob, for a loop that asks about many of them.
 * They are borrowed from the transaction. Release the list with write_rules_release(). */
struct write_rules {
    /* Private. */
    struct catalog_txn *txn;
    struct stage_rule *rules;
    size_t n;
};

struct write_rules write_rules_of(struct catalog_txn *txn, struct bytes glob);
/* Like catalog_write_rule(), for a repository that matches the glob. */
void write_rules_find(const struct write_rules *rules, struct bytes repository,
                      struct write_rule *out);
void write_rules_release(struct write_rules *rules);

/* Only a repository outside all pipelines and remotes can be a cache. */
bool write_rule_allows_cache(const struct write_rule *rule);
/* Does the repository hold the receipts of a stage? Then the sentence tells why nobody can write to
 * it. */
bool write_rule_is_of_receipts(const struct write_rule *rule, struct bytes repository,
                               struct reason *why);
/* Are both names in one stage, or both in none? */
bool catalog_same_stage(struct catalog_txn *txn, struct bytes a, struct bytes b);

/* Replace all rules of a pipeline by patterns[i] -> (modes[i], stages[i]). Repositories that
 * were in another stage or in none enter theirs now (store/catalog/content/repository_record.h). */
void catalog_set_rules(struct catalog_txn *txn, struct bytes pipeline, const struct bytes *patterns,
                       const struct bytes *stages, const enum write_mode *modes, size_t n);

#endif
