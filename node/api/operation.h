#ifndef NODE_API_OPERATION_H
#define NODE_API_OPERATION_H

#include "base/bytes.h"
#include "base/error.h"
#include "node/core/route.h"

#include <jansson.h>
#include <stdint.h>

/* The driver runs the routes of /api/v1. Each route is a table row that names its steps, which
 * are callbacks:
 *
 *   static enum error virtual_delete(struct api_call *call)
 *   {
 *       command_virtual_delete(call->command, call->id, call->actor, call->name);
 *       return OK;
 *   }
 *
 *   API_ROUTE(HTTP_DELETE_, "/api/v1/virtuals/{virtual}", ACCESS_ADMIN, .change = virtual_delete,
 *             .waits_for_all = true),
 *
 * Steps only make decisions. They never wait, respond or open a transaction, because the driver
 * does that. In this diagram, steps are in capitals, and the parts in parentheses happen only if
 * the row requests them. To catch up means to wait until this node has applied all acknowledged
 * writes.
 *
 *   a read:    (CHECK) --> (body) --> catch up with the log --> VIEW --> 200
 *
 *                                          .----- (after a conflict) -----.
 *                                          v                              |
 *   a change:  (CHECK) --> (body) --> (catch up) --> CHANGE --> propose and apply
 *                                                      ^            |     |
 *                                                      `-- (more) --'     v
 *                                         200 or 204 <-- (VIEW) <-- (wait for all members)
 *
 * Most rows need no more than body, change, reads_first, waits_for_all and view.
 *
 * The first error from a step or a command becomes the response. node/http/error.h determines
 * its status, except that ERROR_CONFLICT results in 409. A command that only waits for a vote
 * results in 202. Every successful response has the header X-Raft-Index, with the index of the
 * command or of the state that was read.
 *
 * A command carries the caller's login, the permissions that the request relied on, and the job
 * that acts. `apply` checks the login and the permissions again, and the audit trail records the
 * job. A step that takes a repository name from the query or the body must pass it through
 * exchange_repository(). That is only possible directly after catching up, which means in the
 * view of a read, or in the first call of a change with reads_first.
 *
 * A dry run (node/http/dry_run.h) catches up, runs CHECK and CHANGE, tries only the first
 * command, and responds with the changes that it would make. It runs neither VIEW nor `then`. A
 * change step must therefore have no effect other than its command, or must check
 * exchange_is_dry_run(). With X-Settings-Seen, the first command is accepted only if no setting
 * has changed after that index.
 *
 * `caisson apply` calls the same change steps without a request (node/api/setting.h). For
 * paginated lists, see node/api/list_page.h. Only routes that stream, log users in or contact
 * other servers have their own handlers (ROUTE). */

struct catalog_txn;
struct command_id;
struct command_result;
struct policy_result;
struct setting_handler;
struct worker;

/* The argument of every step. A step may set headers on the exchange. */
struct api_call {
    struct exchange *exchange; /* NULL if the call comes from a file of settings. */
    struct worker *worker;     /* NULL in the same case. */
    struct catalog_txn *txn;   /* Open during the step. */
    struct bytes actor;
    struct bytes name;      /* The first parameter in the route's path, or the name in the file. */
    struct bytes text;      /* The body as it was sent. */
    json_t *body;           /* The body as JSON, or NULL. */
    const json_t *together; /* All settings in the files, by kind. NULL for a request. */
    void *state;            /* See state_size. */
    /* The result of the last command, or NULL if none was applied yet. */
    const struct command_result *result;

    /* The outputs of a change step. If the step writes no command, there is nothing to change. */
    struct buffer *command;
    const struct command_id *id; /* The id to use for the command. */
    bool has_more;               /* Once this command is applied, call the step again. */
    /* Like has_more, but the driver first catches up, as for the first call. */
    bool starts_again;
    /* A step may set this instead of writing a command. The driver runs it in the background,
     * and then calls the step again. */
    void (*work)(void *state);
    /* A step may set this instead of writing a command. It starts an asynchronous operation on
     * the loop, which must finish by calling api_resume(). A view may set it instead of an
     * answer, and the operation then calls api_resume_view(). */
    void (*wait)(struct api_call *call);

    /* The outputs of a change step or a view step. */
    /* The response body, which the driver releases. A view sees what the change step has stored
     * here. */
    json_t *answer;
    unsigned status; /* The HTTP status, initially that of the row. */
    /* Use these instead of answer for a body that is not JSON. The step initializes content, and
     * the driver releases it. */
    const char *content_type;
    struct buffer content;
    struct reason *why;
    json_t *detail; /* The details of the error, or NULL. The driver releases them. */
};

typedef enum error (*api_step)(struct api_call *call);

enum api_body {
    API_BODY_NONE,
    API_BODY_JSON,
    API_BODY_OPTIONAL, /* JSON, or empty. */
    API_BODY_TEXT      /* Not parsed. */
};

/* All fields are optional, but a row needs at least one of change, view and then. */
struct api_operation {
    api_step check; /* May refuse the request before its body is read. */
    enum api_body body;
    size_t body_max; /* In bytes. 0 means API_BODY_MAX. */
    /* The bytes of memory that the steps share as call->state. It is zeroed at the start and
     * wiped at the end. */
    size_t state_size;
    void (*state_release)(void *state); /* Releases what that memory owns. */

    /* Set this if the body is a setting (node/api/setting.h). Its repository patterns
     * (node/api/setting_patterns.h) are checked before the change, and a successful response
     * reports what they match. A dry run also lints the setting. The request cannot drop a
     * restriction by the way (node/api/removals.h). If the kind has owners, the caller must be
     * allowed to change the setting, and the body may state its owner (node/api/owned.h). */
    const struct setting_handler *setting;
    /* For any other route whose first parameter names a setting that may have an owner. A GET needs
     * the right to read that setting, and any other method the right to change it. */
    const struct setting_handler *owned;
    /* For any other body with repository patterns: its kind in node/api/setting_patterns.h. */
    const char *patterns;

    api_step change;  /* Writes a command. */
    bool reads_first; /* Catch up before the change, because it depends on what it reads. */
    /* For read-modify-write changes. The driver catches up first, and starts again if the
     * command fails with ERROR_CONFLICT because of a concurrent change. */
    bool retries;
    /* Returns true if the command's result requires the change step to run again. */
    bool (*has_more)(const struct command_result *result);
    /* Called for a command that failed, with its message in call->why. Returns the error for the
     * response, or OK to continue without that command. */
    enum error (*refused)(struct api_call *call, const struct command_result *result);
    /* For a command that contains other commands. Called when it succeeds in a dry run. It
     * corrects call->has_more, and returns the field "waits" of the response, or NULL. */
    json_t *(*tried)(struct api_call *call, const struct command_result *result);
    /* Respond only when all reachable members have applied the change, so that none of them
     * still uses an old permission or name. */
    bool waits_for_all;

    api_step view;    /* Sets the answer. */
    bool views_votes; /* Run the view even if the command only waits for a vote. */
    /* Set this for a GET route if the time of its view grows with the registry. The view then
     * runs on a background thread, and must follow the rules in node/http/background.h. Its `wait`
     * and state_release run on the loop, so the state should not keep a finished answer. */
    bool is_long;
    /* For an administrator's long view that would be wrong if it left out large images. Other steps
     * have the budget of store/catalog/content/walk_budget.h. */
    bool walks_all;
    bool is_local; /* The route reads this node's own state, which needs no quorum. */
    /* A handler that takes over after the steps and sends the response, for a route that has
     * more to wait for. The call remains valid as long as its exchange, and occupies the
     * exchange's data pointer. */
    void (*then)(struct api_call *call);

    /* The HTTP status for success. 0 means 200, or 204 if there is no answer. */
    unsigned status;
    unsigned conflict_status; /* The HTTP status for ERROR_CONFLICT. 0 means 409. */
    enum error as_conflict;   /* Another error that results in 409 CONFLICT. */
};

/* Like ROUTE(). The remaining arguments initialize a struct api_operation. */
#define API_ROUTE(methods, pattern, access, ...)                                                   \
    ROUTE_WITH(methods, pattern, access, api_run, (&(const struct api_operation){__VA_ARGS__}))

/* The handler of every API_ROUTE row. */
void api_run(struct exchange *exchange);
/* Runs an operation from the point where its body has been read, for a handler that does other
 * work first. The function takes ownership of body_taken, which may be NULL. state is copied,
 * and NULL means all zeros. The exchange must have its actor. Its data pointer is replaced, and
 * the old data is not destroyed. */
void api_continue(struct exchange *exchange, const struct api_operation *operation,
                  json_t *body_taken, const void *state);
/* Finishes the `wait` of a change step. Call this only after `wait` has returned. The driver
 * catches up and calls the step again. call may be invalid afterwards. */
void api_resume(struct api_call *call);
/* Like api_resume(), for a view. The view runs again on this node's state, without catching up. */
void api_resume_view(struct api_call *call);
/* Returns the call of an exchange that the driver runs. This is for the callbacks of a `then`
 * handler. */
struct api_call *api_call_of(struct exchange *exchange);

/* --- for steps -------------------------------------------------------------------------------- */

/* Returns a query parameter, or BYTES_NONE if it is missing. */
struct bytes api_query(const struct api_call *call, const char *key);
/* Reads a numeric query parameter, or uses fallback if it is missing. Returns ERROR_INVALID
 * unless the value is a number from 0 to max. */
enum error api_query_uint(struct api_call *call, const char *key, uint64_t fallback, uint64_t max,
                          uint64_t *out);
/* Returns ERROR_INVALID if the body has a field that is not in allowed, a NULL-terminated list.
 * place names the body in messages, such as "the freeze". */
enum error api_check_members(struct api_call *call, const char *place, const char *const *allowed);
/* Returns the object of this kind (such as "issuers") and name from the files that are being
 * applied, or NULL. The object need not be in the catalog yet. */
const json_t *api_in_same_files(const struct api_call *call, const char *kind, struct bytes name);
/* Returns ERROR_NOT_FOUND, with a message that names the missing object of this kind and
 * suggests `caisson <command> list`. */
enum error api_not_found(struct api_call *call, const char *kind, const char *command);
/* Returns the response for a change that only waits for a pipeline's vote
 * (promotion/changes/vote.h). It has the fields "state" (which is "waiting"), "pipeline",
 * "revision", "agreed", "wanted" and "message". The caller owns the result. */
json_t *api_waiting_json(const struct policy_result *result, struct bytes pipeline);

#endif
