#ifndef CLI_CLIENT_H
#define CLI_CLIENT_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/proxy.h"

#include <jansson.h>

/* How commands talk to a registry: one call, its whole JSON answer, errors as one sentence. An
 * answer that cannot be read is an error, and lists are read to their last page
 * (cli/answers.h). Blocking; uses libcurl. */

#define CLI_REPLY_MAX (16u * 1024 * 1024)

/* The server, and the user to log in as. Options are read first; the environment fills the rest. */
struct cli_client {
    const char *server;        /* --server, CAISSON_URL, the last login, 127.0.0.1:5000. */
    const char *user;          /* --user, CAISSON_USER. */
    const char *password_file; /* --password-file; CAISSON_PASSWORD holds the password itself. */
    const char *ca_file;       /* --ca-file, CAISSON_CA_FILE: the CA of the server's certificate. */
    const char *password;      /* Overrides both; NULL: use them. */
    const char *bearer;        /* A token instead of user and password; NULL: none. */
    bool ignores_login;        /* Ignore the login stored by `caisson login`. */
    bool blames_input;         /* The exit code for a 400 is CLI_USAGE, not CLI_FAILED. */
    bool is_implied;           /* Neither --server nor CAISSON_URL named the server. */
    bool may_ask;              /* For a missing password, at a terminal. */
    bool is_same_machine;      /* As in cli_call, for every call. */
};

/* The rows of a table of options that fill a client. Only standalone actions name them. */
#define CLI_CLIENT_OPTIONS(client)                                                                 \
    CLI_OPTION("--server", (client).server), CLI_OPTION("--user", (client).user),                  \
        CLI_OPTION("--password-file", (client).password_file),                                     \
        CLI_OPTION("--ca-file", (client).ca_file)
/* After the options are set: fills in the rest (cli/server.h), and asks for a missing password.
 * CLI_OK, or CLI_USAGE after a message. */
int cli_client_ready(struct cli_client *client) MUST_USE;

/* The password: from the file, else from CAISSON_PASSWORD, else empty. The caller wipes and free()s
 * it; NULL after a message. */
char *cli_client_password(const struct cli_client *client);

/* A path in storage that lasts until the end of the enclosing block. One that does not fit is too
 * long for a request, too. */
#define CLI_URL_MAX   8192
#define CLI_PATH(...) cli_path((char[CLI_URL_MAX]){""}, __VA_ARGS__)
const char *cli_path(char path[CLI_URL_MAX], const char *format, ...)
    __attribute__((format(printf, 2, 3)));

struct cli_call {
    const char *method;          /* "GET". */
    const char *path;            /* "/api/v1/...", encoded. */
    json_t *body;                /* Taken over; NULL: none. */
    const char *idempotency_key; /* NULL: no such header. */
    uint64_t seen;    /* Refuse the change if settings have changed after this index; 0: never. */
    bool is_repeated; /* A retry: report no second time that nobody answers. */
    bool is_quiet;    /* The caller prints the reply's `why`. */
    bool is_same_machine;  /* Sends no secret, and accepts any certificate. */
    unsigned timeout_ms;   /* 0: a minute. */
    const char *text_type; /* The answer's media type, if it is not JSON: "text/plain". */
    /* For lists with pages; path names no page. */
    const char *after; /* The position to begin after, encoded; NULL: the start. */
    size_t most;       /* Items to read; 0: all. */
    /* Gets each page, for lists that may not fit in memory: the reply then has only the last one.
     * False: read no more. NULL: the reply has the items of all pages. */
    bool (*page_cb)(void *data, const json_t *page);
    void *data;
};

struct cli_reply {
    long status;
    uint64_t index;    /* X-Raft-Index: of the state that was read, or of the change; 0: none. */
    bool blames_input; /* Of the client. */
    struct reason why; /* Text: why there is no answer, or empty. Code: a refusal's reason. */
    json_t *body;      /* NULL for a 204, a text, or a refusal that is not JSON. */
    char *text;        /* The answer as received, NUL-terminated. */
    const char *wants_login_at;     /* The client's server, if `caisson login` there would help. */
    char proxy[CLI_PROXY_HINT_MAX]; /* cli_proxy_hint(), for an answer that is not JSON. */
};

/* Send one request, or one for each page of a list. If no user is given, use the login that
 * `caisson login` stored for this server. CLI_OK: the server refused, or sent a 2xx in the form of
 * the route. Otherwise prints a message and returns CLI_NO_QUORUM (no answer) or CLI_FAILED. Call
 * cli_reply_release() either way. */
int cli_request(const struct cli_client *client, const struct cli_call *call,
                struct cli_reply *reply) MUST_USE;
/* CLI_OK for a 2xx. Otherwise prints the errors of the answer (OCI form) and returns the exit code:
 * CLI_BLOCKED for 403, 412 and 423, CLI_CONFLICT for 409, CLI_NO_QUORUM for 503, else
 * CLI_FAILED. If a change only waits for a vote (api_waiting_json()): its message, and CLI_WAITING.
 */
int cli_reply_check(const struct cli_reply *reply) MUST_USE;
/* Both of these, for a request that has to succeed. The caller releases the reply after CLI_OK. */
int cli_send(const struct cli_client *client, const struct cli_call *call,
             struct cli_reply *reply) MUST_USE;
/* The same, but returns only the body, which the caller frees (json_decref). *out is NULL unless
 * the result is CLI_OK. out NULL: the body is not wanted. */
int cli_fetch(const struct cli_client *client, const struct cli_call *call, json_t **out) MUST_USE;
/* Print the body of a reply, as cli_print_data() does. */
void cli_reply_print(const struct cli_reply *reply);
void cli_reply_release(struct cli_reply *reply);
/* The usual steps of a command: the request, its check, then the body as JSON (-o json) or by print
 * (NULL: print nothing). judge: derives the exit code from the body, in either form; NULL:
 * CLI_OK. */
int cli_show(const struct cli_client *client, const struct cli_call *call,
             void (*print)(const json_t *body), int (*judge)(const json_t *body)) MUST_USE;
/* cli_show() of a GET without a judge. */
int cli_get(const struct cli_client *client, const char *path,
            void (*print)(const json_t *body)) MUST_USE;
/* cli_fetch() of a setting that is about to be changed; an empty object if there is none yet. */
int cli_fetch_or_new(const struct cli_client *client, const char *path, json_t **out) MUST_USE;

/* Add the value of an option to a body, if the option was given. "force" is left out otherwise
 * because members of earlier versions do not know it. */
void cli_add_text(json_t *body, const char *key, const char *text);
void cli_add_list(json_t *body, const char *key, const struct cli_list *list);
void cli_add_force(json_t *body, bool is_forced);

#endif
