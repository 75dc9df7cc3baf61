#include "store/catalog/stage_rule_index.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "store/catalog/keys.h"
#include "store/catalog/matching.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"
#include "store/catalog/table_file.h"

#include <lmdb.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>

/* The index describes the rules that were committed last. A transaction that changes rules drops it
 * before it commits. Older views and that transaction itself read all rules instead, and the first
 * newer view builds the index again. An aborted transaction leaves its number to the next one. */

struct entry {
    char *start; /* The pattern up to its first wildcard. */
    size_t size;
    char *pipeline;
};

struct stage_rule_index {
    pthread_mutex_t lock;
    size_t changed_in;     /* LMDB's number of the last transaction that changed a rule. */
    struct entry *entries; /* In the order of the table. NULL: it has to be built. */
    size_t n;
};

struct stage_rule_index *stage_rule_index_open(void)
{
    struct stage_rule_index *index = memory_zero(sizeof *index);

    CHECK(pthread_mutex_init(&index->lock, NULL) == 0);
    return index;
}

static void drop(struct stage_rule_index *index)
{
    for (size_t i = 0; i < index->n; i++) {
        free(index->entries[i].start);
        free(index->entries[i].pipeline);
    }
    free(index->entries);
    index->entries = NULL;
    index->n = 0;
}

void stage_rule_index_close(struct stage_rule_index *index)
{
    drop(index);
    pthread_mutex_destroy(&index->lock);
    free(index);
}

void stage_rule_index_forget(struct catalog_txn *txn)
{
    struct stage_rule_index *index = txn->file->rules;

    pthread_mutex_lock(&index->lock);
    index->changed_in = mdb_txn_id(txn->mdb);
    drop(index);
    pthread_mutex_unlock(&index->lock);
}

static void build(struct stage_rule_index *index, struct catalog_txn *txn)
{
    struct stage_rule rule;

    index->entries = memory_alloc_array(table_count(txn, TABLE_RULES) + 1, sizeof *index->entries);
    STAGE_RULE_FOR_EACH (rule, txn) {
        struct bytes start = repository_glob_prefix(rule.pattern);

        index->entries[index->n++] =
            (struct entry){bytes_to_string(start), start.size, bytes_to_string(rule.pipeline)};
    }
}

/* The starts of patterns mostly differ near their end, so that is compared first. */
static bool may_match(const struct entry *entry, struct bytes name)
{
    size_t size = entry->size;

    return size == 0 ||
           (size <= name.size && (uint8_t)entry->start[size - 1] == name.data[size - 1] &&
            (size < 2 || (uint8_t)entry->start[size - 2] == name.data[size - 2]) &&
            memcmp(entry->start, name.data, size) == 0);
}

/* Returns false if no rule can match. *prefix stays empty if rules of several pipelines can. */
static bool find_prefix(const struct stage_rule_index *index, struct bytes repository,
                        struct table_key *prefix)
{
    const char *pipeline = NULL;

    for (size_t i = 0; i < index->n; i++) {
        if (!may_match(&index->entries[i], repository)) {
            continue;
        }
        if (pipeline != NULL && strcmp(pipeline, index->entries[i].pipeline) != 0) {
            return true;
        }
        pipeline = index->entries[i].pipeline;
    }
    if (pipeline != NULL) {
        *prefix = key_of_names(bytes_of_string(pipeline), BYTES_NONE); /* Ends in the NUL. */
    }
    return pipeline != NULL;
}

struct table_cursor stage_rule_index_cursor(struct catalog_txn *txn, struct bytes repository)
{
    struct stage_rule_index *index = txn->file->rules;
    size_t committed = mdb_txn_id(txn->mdb) - (txn->is_write ? 1 : 0);
    struct table_key prefix;
    bool has_rules = true;

    table_key_init(&prefix);
    pthread_mutex_lock(&index->lock);
    if (committed >= index->changed_in) {
        if (index->entries == NULL) {
            build(index, txn);
        }
        has_rules = find_prefix(index, repository, &prefix);
    }
    pthread_mutex_unlock(&index->lock);
    return has_rules ? table_cursor_under(txn, TABLE_RULES, table_key_view(&prefix))
                     : table_cursor_none();
}
