#ifndef CLI_FILTERED_LIST_H
#define CLI_FILTERED_LIST_H

#include "base/error.h"

#include <jansson.h>

/* Lists of settings that the server filters by the caller's permissions. If that takes too long,
 * it leaves entries out, and answers with "is_complete": false. */

struct cli_client;

#define CLI_FILTERED_LIST_CUT                                                                      \
    "the list is incomplete, because checking your permissions would take too long: ask an "       \
    "administrator"

bool cli_filtered_list_is_cut(const json_t *answer);
/* Returns CLI_FAILED after that message if the answer may lack entries, and otherwise CLI_OK. */
[[nodiscard]] int cli_filtered_list_check(const json_t *answer);
/* Like cli_get(), but an incomplete list is followed by that message and exit code. */
[[nodiscard]] int cli_filtered_list_get(const struct cli_client *client, const char *path,
                                        void (*print)(const json_t *answer));

#endif
