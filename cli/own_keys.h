#ifndef CLI_OWN_KEYS_H
#define CLI_OWN_KEYS_H

#include <jansson.h>
#include <limits.h>

/* The keys that `caisson login` stored for this user, for docker-credential-caisson and our own
 * commands. They are in memory if the system offers that ($XDG_RUNTIME_DIR), and end with the
 * session there; otherwise in ~/.local/state/caisson. host: as in image names. */

struct own_key {
    char *server; /* The URL of the registry at which to end the key; "": not known. */
    char *user, *password;
    char *expires; /* As the registry writes times; "": never. */
    char *ca_file; /* "": none. */
};

/* The host as in image names, from such a host or a URL. The caller free()s it. */
char *own_key_host(const char *url);
/* False: there is none. The caller calls own_key_release(). */
bool own_key_find(const char *host, struct own_key *out);
/* The same for the registry at a URL, but only for a key that has not expired. */
bool own_key_find_at(const char *server, struct own_key *out);
/* From now on, own_key_find_at(borrower) finds the key of the URL lender. Call it before threads
 * start; borrower is not copied. */
void own_key_lend(const char *lender, const char *borrower);
bool own_key_has_ended(const struct own_key *key);
void own_key_release(struct own_key *key);
/* Do the variables of a known CI platform identify a job? */
bool own_key_is_in_job(void);
/* Does any CI job still have a valid key of its own for the host? */
bool own_key_is_kept_by_jobs(const char *host);
/* CLI_OK, or an exit code after a message. With is_of_job, other jobs of this user do not find the
 * key, if own_key_is_in_job(). */
int own_key_put(const char *host, const struct own_key *key, bool is_of_job);
int own_key_remove(const char *host);
/* {HOST: USER} for the keys that have not expired. The caller releases it (json_decref). */
json_t *own_key_users(void);

/* The path of a file of this user that outlasts the session: $XDG_STATE_HOME/caisson/NAME. */
void own_state_path(const char *name, char path[PATH_MAX]);

#endif
