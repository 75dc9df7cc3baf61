#ifndef CLI_CONFIG_PEOPLE_H
#define CLI_CONFIG_PEOPLE_H

#include <jansson.h>

struct cli_client;

/* Warn on stderr of each name in a pipeline's document that is not a user: group members, approvers
 * and reporters. Silent if the caller may not list the users. */
void cli_pipeline_check_people(const struct cli_client *client, const json_t *document);

#endif
