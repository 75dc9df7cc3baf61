#ifndef STORE_CATALOG_STAGE_RULES_H
#define STORE_CATALOG_STAGE_RULES_H

#include "base/bytes.h"
#include "store/catalog/stage_rule_index.h"
#include "store/catalog/table.h"

/* The names of each stage, as store/ knows them. store/catalog/content/rules.h sets these records
 * and judges writes by them; store/catalog/config/overlaps.h keeps others out of the names. */

enum write_mode : uint8_t {
    WRITE_OPEN,
    WRITE_PROMOTION_ONLY,
    WRITE_REMOTE, /* From LEVEL_5 on; in a pipeline: a stage that a remote fills. */
};

/* The repository for the receipts of a stage is promotion-only too, but its stage is empty: it is
 * in none. */
struct stage_rule {
    struct bytes pipeline, stage;
    struct bytes pattern; /* A glob of repositories. */
    enum write_mode mode;
};

/* By pipeline and then by position. Borrowed from the transaction. */
#define STAGE_RULE_FOR_EACH(rule, txn)                                                             \
    RECORD_FOR_EACH (rule, table_cursor_under(txn, TABLE_RULES, BYTES_NONE), stage_rule_next)
bool stage_rule_next(struct table_cursor *cursor, struct stage_rule *out);

/* The rules of one pipeline. */
#define STAGE_RULE_FOR_EACH_OF(rule, txn, pipeline)                                                \
    RECORD_FOR_EACH (rule, stage_rule_cursor(txn, pipeline), stage_rule_next)
struct table_cursor stage_rule_cursor(struct catalog_txn *txn, struct bytes pipeline);
/* Those whose pattern may overlap a glob (repository_globs_may_meet()). */
#define STAGE_RULE_FOR_EACH_NEAR(rule, txn, glob)                                                  \
    RECORD_FOR_EACH_WHERE (rule, table_cursor_under(txn, TABLE_RULES, BYTES_NONE),                 \
                           stage_rule_next_near, glob)
/* Those whose pattern may match a repository. It usually reads only one pipeline's rules. */
#define STAGE_RULE_FOR_EACH_AT(rule, txn, repository)                                              \
    RECORD_FOR_EACH_WHERE (rule, stage_rule_index_cursor(txn, repository), stage_rule_next_near,   \
                           repository)
bool stage_rule_next_near(struct table_cursor *cursor, struct bytes glob, struct stage_rule *out);

/* For lookups that have found a virtual repository, an alias or a remote for the name: must it give
 * way to a promotion-only stage? Such overlaps date from before LEVEL_7; in apply the
 * answer is false below that level. One lookup in a cluster that has none. */
bool stage_overrules(struct catalog_txn *txn, struct bytes repository);

/* --- for the catalog's own files -------------------------------------------------------------- */

/* Read a record of TABLE_RULES. */
void stage_rule_unpack(struct bytes key, struct bytes value, struct stage_rule *out);
/* Record whether any overlap is left, which stage_overrules() relies on. */
void stage_rules_note_overlaps(struct catalog_txn *txn, bool has_overlaps);

#endif
