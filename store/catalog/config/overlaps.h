#ifndef STORE_CATALOG_CONFIG_OVERLAPS_H
#define STORE_CATALOG_CONFIG_OVERLAPS_H

#include "base/bytes.h"
#include "store/catalog/stage_rules.h"
#include "store/catalog/table.h"

/* A promotion-only stage owns its names. Nothing else that answers for names may overlap its
 * pattern, or clients would get images by the stage's names that passed no gate. Mirrors only fill
 * remotes, so the remote stands for them.
 *
 * Whatever comes to answer for names needs a row in name_kinds[] (overlaps.c), and nothing else: no
 * command checks this rule itself. Overlaps from before LEVEL_7 stay until somebody ends
 * them, and the stage wins (stage_overrules()). */

struct command_context;
struct outcome;

struct overlap {
    const char *kind;   /* "virtual repository", "remote", "alias" */
    const char *remedy; /* The command that removes it, without the name. */
    enum table table;   /* Its record is there, under the name. */
    struct bytes name;
    struct stage_rule rule;
};

typedef bool (*catalog_visit_overlap)(void *data, const struct overlap *overlap);
/* All overlaps, while visit returns true. Borrowed from the transaction. */
void catalog_overlaps(struct catalog_txn *txn, catalog_visit_overlap visit, void *data);

/* At the end of each successful command, so that the order within a bundle does not matter: fails
 * the outcome with ERROR_CONFLICT if the command has made an overlap. */
void overlaps_check(const struct command_context *context, struct outcome *outcome);

#endif
