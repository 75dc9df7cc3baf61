#ifndef CLI_DIFFERENCE_H
#define CLI_DIFFERENCE_H

#include <jansson.h>
#include <stdio.h>

/* Differences as people read them, for dry runs, questions, `update` and `apply`:
 *
 *   ~ group web
 *       - members: bob
 *       + grants: pull:lib/web
 */

/* changes: [{"kind", "name", "action": "add", "change" or "remove", "before", "after"}], as the API
 * answers a dry run or a plan of settings. Only the differing items of a list are printed. */
void cli_difference_print(FILE *to, const json_t *changes);
/* Does it take away items of a list, such as members or grants, or a whole object? */
bool cli_difference_removes(const json_t *changes);

#endif
