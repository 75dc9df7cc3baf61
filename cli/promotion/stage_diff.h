#ifndef CLI_PROMOTION_STAGE_DIFF_H
#define CLI_PROMOTION_STAGE_DIFF_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/promotion/stage_argument.h"

#include <jansson.h>

/* What a release changes, with one row for each service: for `stage diff`, for approvers, and for
 * `promote --all-from`. The functions return CLI_OK, or an exit code after a message. */

struct cli_client;

struct cli_comparison {
    const json_t *pipelines;               /* From cli_pipelines_find(). */
    const char *from, *to;                 /* Valid names. */
    const char *repository, *repositories; /* Filters, as the user wrote them; NULL: none. */
};

/* Get the services that differ between two stages. The caller owns *out. It is an error if a
 * pattern matches no service. */
[[nodiscard]] int cli_services_fetch(const struct cli_client *client,
                                     const struct cli_comparison *comparison, json_t **out);
/* Print the rows of such a document, why some values are unknown, and any details. */
void cli_services_print(const json_t *document);

/* Add the rows to the document of an open promotion, as "service_changes". A failure is only
 * reported, because it must not prevent a decision. */
void cli_promotion_add_services(const struct cli_client *client, json_t *promotion);
/* Print them and an empty line, if they were added. */
void cli_promotion_print_services(const json_t *promotion);

/* `promote --all-from`. */
struct cli_all_from {
    const char *from, *repositories; /* The options. */
    bool is_partial;
    char pipeline[CLI_NAME_MAX], to[CLI_NAME_MAX]; /* What was found. */
    bool has_several_targets;
};

/* Show the difference between a stage and the next one, and append an item of a promotion for each
 * release to items. pipeline may be NULL. targets is a list of stage names, which may be empty;
 * several stages must need the same images. tags are set in addition to each leader's own. If items
 * stays empty after CLI_OK, the user was told that there is nothing to promote. */
[[nodiscard]] int cli_all_from(const struct cli_client *client, struct cli_all_from *all,
                               const char *pipeline, const json_t *targets,
                               const struct cli_list *tags, json_t *items);
/* After that, ask a person at a terminal whether to promote the items. Scripts are never asked. */
[[nodiscard]] int cli_all_from_confirm(const struct cli_args *args, const json_t *items);

#endif
