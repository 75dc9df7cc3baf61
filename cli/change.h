#ifndef CLI_CHANGE_H
#define CLI_CHANGE_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/client.h"

#include <jansson.h>

/* How a command changes something. Its action has `changes` set.
 *
 *   (dry run at the server) --> (show and ask) --> the request --> show what changed
 *             `--> --dry-run: show, and stop */

struct cli_change {
    struct cli_call call;  /* Its body is taken over. */
    const char *name;      /* The object's name, for -q; NULL: none. */
    const char *done;      /* The sentence for a success: "Deleted the tag web:v1." */
    const char *unchanged; /* In its place if the dry run found no difference; NULL: the same. */
    /* The question, if it destroys content or rights: "Delete the tag web:v1?" */
    const char *question;
    bool asks_if_removing; /* Ask only if the difference removes something. */
    /* Sentences on what the difference does not show: "12 cached images (1.2 GiB) go, too". Taken
     * over; NULL: none. They stand before the question, or go to stderr. */
    json_t *warnings;
    json_t *details; /* An object with further members for the data of a dry run. Borrowed. */
    /* Prints the answer in place of the difference and `done`, as for a new key; NULL: no. Not
     * called for a dry run, or for -o json or yaml, which print the answer. */
    void (*print)(const json_t *answer);
    /* If call.seen is out of date: return CLI_CONFLICT without a message, and set this. The next
     * try asks again only if the difference is another. NULL: that is a failure like any other. */
    bool *is_stale;
};

/* A sentence in storage that lasts until the end of the enclosing block. */
#define CLI_TEXT_OF(...) CLI_PATH(__VA_ARGS__)

/* Returns the exit code. -o json prints the answer of the request, or {"changes": [...]} if it has
 * none or this is a dry run. */
[[nodiscard]] int cli_change(const struct cli_args *args, const struct cli_change *change);

/* For changes with a preview of their own, or with several requests. */

/* Will cli_confirm() ask? It does at a terminal, without --yes or --dry-run. The caller then first
 * shows on stderr what would be lost. */
bool cli_asks(const struct cli_args *args);
/* CLI_OK: go on. CLI_FAILED, after a message: the answer was not yes. */
[[nodiscard]] int cli_confirm(const struct cli_args *args, const char *question);
/* Print a list of sentences on stderr. */
void cli_print_warnings(const json_t *warnings);
/* The server's dry run of this call, whose body stays the caller's: {"changes": [...]}. Errors as
 * for cli_fetch(). */
[[nodiscard]] int cli_dry_run(const struct cli_client *client, const struct cli_call *call,
                              json_t **out);
/* Only the warnings of that dry run, such as the gates and votes that could no longer pass. The
 * caller owns the list. NULL, without a message: there are none, or the dry run failed. */
json_t *cli_preview_warnings(const struct cli_client *client, const struct cli_call *call);

#endif
