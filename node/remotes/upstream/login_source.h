#ifndef NODE_REMOTES_UPSTREAM_LOGIN_SOURCE_H
#define NODE_REMOTES_UPSTREAM_LOGIN_SOURCE_H

#include "base/bytes.h"
#include "base/error.h"

/* Reads the logins of remotes from files in the directory `remote_credentials` of each node, so
 * that the log contains only their names. A file contains "user:password"; an executable file
 * prints it, and gets the upstream's URL as its argument. Printed logins are used for ten
 * minutes. */

struct registry;

/* Append "user:password" to out, which the caller must secret_release(). ERROR_BUSY: the file is
 * being read or run, and login_continue() will be called from the loop; then call this again with
 * has_waited. Others: there is no login. */
enum error login_source_read(struct registry *registry, bool has_waited, struct buffer *out,
                             struct reason *why);
/* The login was refused: run the program again next time. */
void login_source_forget(struct registry *registry);

#endif
