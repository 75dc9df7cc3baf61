#ifndef CLI_REMOTES_REMOTE_H
#define CLI_REMOTES_REMOTE_H

#include <jansson.h>

/* Shared by the commands about remotes. */

constexpr unsigned REMOTE_LONG_MS =
    300000; /* For requests that wait for another registry, or delete much. */
#define REMOTES_PATH "/api/v1/remotes"
#define REMOTE_PATH  REMOTES_PATH "/%s"
#define ONE_REMOTE                                                                                 \
    {1, 1, "specify one remote name of lowercase letters, digits and '._-'", remote_is_name}
/* Also for the names of mirrors and virtual repositories. */
bool remote_is_name(const char *text);

/* If the remote refuses engines that use it as their mirror, print on stderr what would open it.
 * remote: as in the API. */
void remote_warn_of_logins(const json_t *remote);

#endif
