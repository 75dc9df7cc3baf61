#ifndef CLI_SCANS_SCANNER_ROBOT_H
#define CLI_SCANS_SCANNER_ROBOT_H

#include "base/error.h"

#include <jansson.h>

/* The robot that the workers of a scanner log in as. `caisson scanner` makes it, lets it pull the
 * database, and gets a key of it for the worker's file. */

struct cli_args;

struct scanner_robot {
    const char *name;
    const char *person; /* The user responsible for a new robot; NULL: the caller. */
    const char *life;   /* The lifetime of a new key; NULL: the default. */
    bool needs_key;     /* Otherwise a robot is only changed, never made. */
    bool ends_keys;     /* Its other keys end with the new one. */
    /* Private: the bodies of the requests; NULL: not needed. */
    json_t *creation, *grants, *rotation;
};

/* Find out what has to be done, and whether the registry would do it. Changes nothing. database and
 * java_database, which may be NULL: REPOSITORY:TAG. CLI_OK, or an exit code after a message. */
[[nodiscard]] int scanner_robot_plan(struct scanner_robot *robot, const struct cli_args *args,
                                     const char *database, const char *java_database);
/* Do that, and say so; for --dry-run, only say it. Does nothing for a robot of zeros. *key: the
 * caller's {"key", "expires"}; NULL: none was made. */
[[nodiscard]] int scanner_robot_apply(const struct scanner_robot *robot,
                                      const struct cli_args *args, json_t **key);
/* Change the plan so that the present workers can still log in: the change waits for a vote. */
void scanner_robot_keep_keys(struct scanner_robot *robot);
void scanner_robot_release(struct scanner_robot *robot);

#endif
