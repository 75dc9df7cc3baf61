#ifndef CLI_CONFIG_EFFECTS_H
#define CLI_CONFIG_EFFECTS_H

#include <jansson.h>

/* What the changes of a plan do beyond the settings. settings and plan: the body and the answer of
 * POST /api/v1/config. Sentences are appended to the list. */

struct cli_client;

/* Tags that retention rules remove. Returns whether any may go. */
bool config_effects_on_tags(const struct cli_client *client, const json_t *settings,
                            const json_t *plan, json_t *sentences);
/* Open promotions of changed pipelines, with their result now and then. */
void config_effects_on_promotions(const struct cli_client *client, const json_t *settings,
                                  const json_t *plan, json_t *sentences);

#endif
