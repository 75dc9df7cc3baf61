#ifndef CLI_REMOTES_REMOTE_H
#define CLI_REMOTES_REMOTE_H

#include "cli/cli.h"
#include "cli/client.h"

#include <jansson.h>

/* Shared by the commands about remotes. */

#define REMOTE_LONG_MS 300000u /* For requests that wait for another registry, or delete much. */
#define REMOTE_PATH    "/api/v1/remotes/%s"
#define ONE_REMOTE     {1, 1, "name one remote", remote_is_name}
bool remote_is_name(const char *text);

/* If the remote's mirror refuses clients without a login, print the remedy on stderr. state: as in
 * the API. */
void remote_warn_of_logins(const char *name, const json_t *state);

#endif
