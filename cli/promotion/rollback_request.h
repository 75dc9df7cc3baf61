#ifndef CLI_PROMOTION_ROLLBACK_REQUEST_H
#define CLI_PROMOTION_ROLLBACK_REQUEST_H

#include "base/error.h"
#include "cli/cli.h"

#include <jansson.h>

/* What `rollback` and `image withdraw` ask of the server. They collect the images of a plan here,
 * which is then requested as one promotion of the kind "rollback", or as several if it is large. */

struct cli_rollback {
    const struct cli_args *args;
    json_t *body;    /* The members that all requests share: pipeline, to, and so on. */
    const char *key; /* The idempotency key; NULL: none. */
    uint64_t wait_ms;
    bool prints_each_part; /* -o json prints a document for each promotion, not one for all. */
    /* Private. */
    json_t *entries; /* {REPOSITORY: [item or entry of "withdraw", ...]} */
    json_t *open;    /* The last entry of each image, by its list and name. */
    json_t *expect;  /* {"repository:tag": the digest that it had in the preview, or null} */
};

/* Starts an empty plan. reason and wait may be NULL. Returns CLI_USAGE after a message if wait is
 * no duration. Call cli_rollback_close() in any case. */
[[nodiscard]] int cli_rollback_open(const struct cli_args *args, const char *reason,
                                    const char *wait, const char *key, struct cli_rollback *out);
void cli_rollback_close(struct cli_rollback *rollback);

/* Restore a release, and point the tag at it unless that is NULL. expect: the digest that the tag
 * must have until then, JSON's null if it must not exist, or NULL if that is not known. */
void cli_rollback_restore(struct cli_rollback *rollback, const char *repository, const char *digest,
                          const char *tag, json_t *expect);
/* release: the "name" of the preview's choice, or NULL if the user has named none. */
void cli_rollback_withdraw(struct cli_rollback *rollback, const char *repository,
                           const char *digest, const char *release);
/* Call it after the image was withdrawn, if it is. */
void cli_rollback_delete_tag(struct cli_rollback *rollback, const char *repository,
                             const char *digest, const char *tag);
bool cli_rollback_is_empty(const struct cli_rollback *rollback);

/* Request the promotions, print them, and return the exit code. */
[[nodiscard]] int cli_rollback_request(const struct cli_rollback *rollback);
/* Like cli_rollback_request(), for the promotions that the key already stands for. is_same: the
 * server found that they belong to the same request. If not, this fails. */
[[nodiscard]] int cli_rollback_resume(const struct cli_rollback *rollback, const json_t *ids,
                                      bool is_same);
/* Append the server's dry run of each promotion to the list. Returns CLI_OK, also if gates would
 * stop one, or an exit code after a message. */
[[nodiscard]] int cli_rollback_try(const struct cli_rollback *rollback, json_t *promotions);

/* For a named release, after its rollback or withdrawal: reads the choice again. Returns
 * CLI_BLOCKED after a message if a channel still serves its image, and otherwise CLI_OK or the exit
 * code of a failed request. */
[[nodiscard]] int cli_rollback_check_gone(const struct cli_rollback *rollback,
                                          const char *repository, const char *release);
/* Print on stderr that these open promotions will stop, if there are any. */
void cli_rollback_note_stops(const json_t *ids);

#endif
