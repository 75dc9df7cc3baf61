#ifndef CLI_LOGIN_LOGIN_H
#define CLI_LOGIN_LOGIN_H

/* `caisson login` and `caisson logout`: a login for our commands, docker and other clients. */

#define LOGIN_KEYS "/api/v1/access/keys"

/* Remove the login from the credential helper, and end its key at the registry if that answers.
 * CLI_OK, also if there is none, or an exit code after a message. */
int login_end(const char *host);

#endif
