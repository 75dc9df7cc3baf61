#ifndef CLI_DURATION_OPTION_H
#define CLI_DURATION_OPTION_H

/* What the command line accepts for durations, beyond the forms of base/text/duration.h. Those
 * forms cannot grow without a feature level, because pipelines and some settings store their text.
 * `name` is the name of an option, such as "--wait". */

struct cli_command;
struct cli_option;

#define CLI_WAIT_DEFAULT "10m"

/* Is this a --wait without a duration? next: the argument that follows it, or NULL. */
bool cli_wait_is_bare(const struct cli_command *command, const char *name, const char *next);

/* The value to use for an option. If its row is a CLI_DURATION_OPTION(), years become
 * days ("1y" gives "365d"). The result is valid until the process exits. */
const char *cli_duration_option(const struct cli_option *option, const char *value);

#endif
