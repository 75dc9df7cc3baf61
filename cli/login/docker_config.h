#ifndef CLI_LOGIN_DOCKER_CONFIG_H
#define CLI_LOGIN_DOCKER_CONFIG_H

/* The files in which docker, podman and related clients store logins: docker's config.json (in
 * $DOCKER_CONFIG or ~/.docker), which all of them read, and podman's auth.json
 * ($REGISTRY_AUTH_FILE, or below $XDG_RUNTIME_DIR or ~/.config), which podman and its relatives
 * read first. The second is changed only if its entry would hide the first. All other content of
 * these files stays.
 *
 * host: as in image names, "registry.example.com:5000". Each function returns CLI_OK, or an exit
 * code after a message. */

#define HELPER_NAME "caisson" /* Clients run docker-credential-caisson. */

/* Make clients ask the credential helper for this host. */
int docker_config_use_helper(const char *host);
/* Store the name and the password in the file, for clients to read. */
int docker_config_store(const char *host, const char *user, const char *password);
/* Remove the host's entry for our helper, and its stored login if that is this one (NULL: none). */
int docker_config_forget(const char *host, const char *user, const char *password);
/* Has one of the files an entry for the host? */
bool docker_config_has(const char *host);
/* The login that docker_config_store() stored. False: none. The caller wipes and free()s both. */
bool docker_config_find(const char *host, char **user, char **password);

#endif
