#ifndef STORE_CATALOG_STAGE_RULE_INDEX_H
#define STORE_CATALOG_STAGE_RULE_INDEX_H

#include "base/bytes.h"
#include "store/catalog/table.h"

/* Finds the pipeline of a repository without reading the rules of all others, which every request
 * for content would otherwise do. The index is kept in memory, belongs to one table file, and has
 * one entry for each rule (store/catalog/stage_rules.h). Any thread. Private to store/. */

struct stage_rule_index;

struct stage_rule_index *stage_rule_index_open(void);
void stage_rule_index_close(struct stage_rule_index *index);

/* Call this when the transaction changes TABLE_RULES. */
void stage_rule_index_forget(struct catalog_txn *txn);
/* Returns a cursor over rows of TABLE_RULES, which include all rules that match the repository. */
struct table_cursor stage_rule_index_cursor(struct catalog_txn *txn, struct bytes repository);

#endif
