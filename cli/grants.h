#ifndef CLI_GRANTS_H
#define CLI_GRANTS_H

#include "base/error.h"

#include <jansson.h>
#include <stddef.h>

struct cli_list;
struct cli_table;

/* ACTIONS:PATTERN texts as the API's bindings. NULL after a message. The caller owns the list. */
json_t *cli_grants_read(const char *const *texts, size_t n);
/* The same as a member of body, if the list is not empty. CLI_OK, or CLI_USAGE after a message. */
[[nodiscard]] int cli_add_grants(json_t *body, const char *key, const struct cli_list *list);
/* Set the "bindings" of body to those of current, without `less` and with `more`; not if both are
 * empty. CLI_OK, or an exit code after a message: current must have all of `less`. */
[[nodiscard]] int cli_grants_edit(json_t *body, const json_t *current, const struct cli_list *more,
                                  const struct cli_list *less);
/* What the "bindings" of current allow for a pattern, and those of body no longer, as texts;
 * nothing if body has none. The caller owns the list. */
json_t *cli_grants_lost(const json_t *current, const json_t *body);

/* For tables with several rows for an object. With -q: print each "name" of the list once, and
 * return true. */
bool cli_print_only_names(const json_t *list);
/* One cell: a list of bindings as ACTIONS:PATTERN texts. */
void cli_cell_grants(struct cli_table *table, const json_t *bindings);
/* Two cells of a table: the prefix and the actions, joined by commas; and the pattern. */
void cli_grant_cells(struct cli_table *table, const char *prefix, const json_t *binding);
/* One cell: the person of a user or robot. */
void cli_cell_person(struct cli_table *table, const json_t *account);
/* One cell: whether a key is valid, and whether it ends soon. */
void cli_cell_valid(struct cli_table *table, const json_t *key);
/* One cell: when an account or key was last used. */
void cli_cell_last_use(struct cli_table *table, const json_t *object);

#endif
