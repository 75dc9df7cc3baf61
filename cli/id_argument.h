#ifndef CLI_ID_ARGUMENT_H
#define CLI_ID_ARGUMENT_H

#include "base/error.h"

#include <jansson.h>

/* Ids as arguments of commands. The start of an id will do, if it has four characters and no other
 * id begins so. Fewer would too easily be something else: `node delete 3` may mean node-3. The
 * algorithm in front of a digest does not count, and may be left out. */

struct cli_id_kind {
    const char *noun;       /* "join token"; an "s" makes its plural. */
    const char *lister;     /* The command that lists them: "join-token list". */
    const char *key;        /* The member with the id; NULL: the items are the ids. */
    const char *details[3]; /* Members that tell several apart. */
};

/* The items of the list whose member begins with text. The caller owns the list. */
json_t *cli_id_matches(const json_t *list, const char *key, const char *text);
/* CLI_OK if text has exactly one match. Else a message, and CLI_FAILED for none, or CLI_USAGE for
 * several, which it lists. */
[[nodiscard]] int cli_id_check(const struct cli_id_kind *kind, const char *text,
                               const json_t *matches);
/* Both steps. *out is borrowed from the list, and NULL unless the result is CLI_OK. */
[[nodiscard]] int cli_id_find(const struct cli_id_kind *kind, const json_t *list, const char *text,
                              json_t **out);

#endif
