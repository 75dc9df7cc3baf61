#ifndef STORE_CATALOG_CONFIG_LEAD_COMMANDS_H
#define STORE_CATALOG_CONFIG_LEAD_COMMANDS_H

/* The one place through which every command of a team's lead passes, whether it comes from a route,
 * a file or a dry run. It reads the command's undo records, so it sees the old and the new value of
 * the setting. A command or a table that it does not list is the administrator's.
 *
 * The commands of a bundle are judged one by one. Otherwise the first could give the actor a right
 * or a vote, the second use it, and the third remove the traces. */

struct command_context;
struct command_row;
struct outcome;
struct ownership;
struct unpacker;

/* Call the row's apply. If the command is delegated, fail the outcome unless its actor may change
 * all that it has changed, and store the owner of a new setting. */
void lead_commands_apply(const struct command_context *context, const struct command_row *row,
                         struct unpacker *body, struct outcome *outcome);
/* For plans: would these checks let a lead of its owner delete the setting, which is no pipeline?
 * It only reads, and the context needs only txn and actor. False: the outcome has failed. */
bool lead_may_delete(const struct command_context *context, const struct ownership *setting,
                     struct outcome *outcome);
/* The part of that answer that holds for every change of the setting as it is stored. */
bool lead_may_change(const struct command_context *context, const struct ownership *setting,
                     struct outcome *outcome);

#endif
