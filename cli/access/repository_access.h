#ifndef CLI_ACCESS_REPOSITORY_ACCESS_H
#define CLI_ACCESS_REPOSITORY_ACCESS_H

struct cli_client;

/* `caisson access list REPOSITORY`. text: the repository as it was typed. Returns an exit code. */
int cli_repository_access_list(const struct cli_client *client, const char *text);

#endif
