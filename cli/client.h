#ifndef CLI_CLIENT_H
#define CLI_CLIENT_H

#include "base/error.h"
#include "cli/cli.h"
#include "cli/proxy.h"

#include <jansson.h>

/* The blocking HTTP client, based on libcurl, with which commands call a registry. Each call
 * returns the whole JSON response, or reports an error in one sentence. A response that cannot
 * be parsed is an error. Paginated lists are read to their last page (cli/answers.h). */

constexpr unsigned CLI_REPLY_MAX = 16 * 1024 * 1024;

struct admin_route;

/* The server, and the user to log in as. Options are read first; the environment fills the rest. */
struct cli_client {
    /* From --server, CAISSON_URL or the last login, in that order. The default is
     * 127.0.0.1:5000. */
    const char *server;
    const char *user;          /* --user, CAISSON_USER. */
    const char *password_file; /* --password-file; CAISSON_PASSWORD holds the password itself. */
    const char *ca_file;       /* --ca-file, CAISSON_CA_FILE: the CA of the server's certificate. */
    /* Unless NULL, this overrides password_file and CAISSON_PASSWORD. */
    const char *password;
    struct admin_route *admin; /* Stands for a login (own_node_administer()), or NULL. */
    const char *bearer;        /* A token to use instead of user and password, or NULL. */
    bool ignores_login;        /* Ignore the login stored by `caisson login`. */
    bool is_implied;           /* Neither --server nor CAISSON_URL named the server. */
    bool is_same_machine;      /* Sets is_same_machine of struct cli_call for every call. */
};

/* The option rows that fill in a client. Only standalone actions list them explicitly. */
#define CLI_CLIENT_OPTIONS(client)                                                                 \
    CLI_OPTION("--server", (client).server), CLI_OPTION("--user", (client).user),                  \
        CLI_OPTION("--password-file", (client).password_file),                                     \
        CLI_OPTION("--ca-file", (client).ca_file)
/* Fills in the remaining fields (cli/server.h), and prompts for a missing password. Call this
 * after the options are set. Returns CLI_OK, or prints a message and returns CLI_USAGE. */
[[nodiscard]] int cli_client_ready(struct cli_client *client);

/* Returns the password from the password file, otherwise from CAISSON_PASSWORD, otherwise an empty
 * string. The caller must wipe and free() it. On failure, prints a message and returns NULL. */
char *cli_client_password(const struct cli_client *client);

/* CLI_PATH() formats a request path into storage that is valid until the end of the enclosing
 * block. A path that does not fit is also too long for a request. */
constexpr int CLI_URL_MAX = 8192;
#define CLI_PATH(...) cli_path((char[CLI_URL_MAX]){""}, __VA_ARGS__)
[[gnu::format(printf, 2, 3)]]
const char *cli_path(char path[CLI_URL_MAX], const char *format, ...);

struct cli_call {
    const char *method;          /* Such as "GET". */
    const char *path;            /* "/api/v1/...", percent-encoded. */
    json_t *body;                /* The call takes ownership. May be NULL. */
    const char *idempotency_key; /* NULL omits the header. */
    /* The server rejects the change if settings have changed after this index. 0 disables the
     * check. */
    uint64_t seen;
    bool is_repeated;     /* This is a retry, so do not report again that no server responds. */
    bool is_patient;      /* Safe to repeat, so it is sent again as cli/retry.h describes. */
    bool is_quiet;        /* The caller prints the reply's `why`. */
    bool is_same_machine; /* Sends no secret, and accepts any certificate. */
    unsigned timeout_ms;  /* 0 means a minute. */
    /* The media type of the response if it is not JSON, such as "text/plain". */
    const char *text_type;
    /* The remaining fields are for paginated lists. path must not select a page. */
    const char *after; /* The encoded position after which to begin, or NULL for the start. */
    size_t most;       /* The number of items to read. 0 reads all. */
    /* Receives each page, for lists that may not fit in memory, and returns false to stop
     * reading. The reply then contains only the last page. If this is NULL, the reply contains
     * the items of all pages. */
    bool (*page_cb)(void *data, const json_t *page);
    void *data;
};

struct cli_reply {
    long status;
    /* X-Raft-Index, the index of the change or of the state that was read. 0 if the header is
     * missing. */
    uint64_t index;
    bool is_refused; /* The machine is up, but nothing listens at the server's port. */
    /* The text says why there is no response, or is empty. The code is the reason for a
     * rejection. */
    struct reason why;
    json_t *body;               /* NULL for a 204, a text response, or an error that is not JSON. */
    char *text;                 /* The answer as received, NUL-terminated. */
    size_t text_size;           /* Without that NUL. A binary answer may contain others. */
    const char *wants_login_at; /* The client's server, if `caisson login` there would help. */
    char proxy[CLI_PROXY_HINT_MAX]; /* cli_proxy_hint(), for an answer that is not JSON. */
};

/* Sends one request, or one for each page of a list. If no user is given, it uses the login that
 * `caisson login` stored for this server. Returns CLI_OK if the server rejected the request, or
 * sent a 2xx response in the format of the route. Otherwise it prints a message and returns
 * CLI_NO_QUORUM if there was no response, or CLI_FAILED. Call cli_reply_release() in every case. */
[[nodiscard]] int cli_request(const struct cli_client *client, const struct cli_call *call,
                              struct cli_reply *reply);
/* Returns CLI_OK for a 2xx response. Otherwise prints the errors in the response (OCI format)
 * and returns CLI_BLOCKED for 403, 412 and 423, CLI_CONFLICT for 409, CLI_NO_QUORUM for 503,
 * CLI_USAGE for 400, or CLI_FAILED. If a change only waits for a vote
 * (api_waiting_json()), it prints that message and returns CLI_WAITING. */
[[nodiscard]] int cli_reply_check(const struct cli_reply *reply);
/* Calls cli_request() and cli_reply_check(), for a request that must succeed. The caller
 * releases the reply only after CLI_OK. */
[[nodiscard]] int cli_send(const struct cli_client *client, const struct cli_call *call,
                           struct cli_reply *reply);
/* Like cli_send(), but returns only the body, which the caller must release with json_decref().
 * *out is NULL unless the result is CLI_OK. Pass NULL for out to discard the body. */
[[nodiscard]] int cli_fetch(const struct cli_client *client, const struct cli_call *call,
                            json_t **out);
/* Print the body of a reply, as cli_print_data() does. */
void cli_reply_print(const struct cli_reply *reply);
void cli_reply_release(struct cli_reply *reply);
/* Sends the request, checks the reply, and prints the body, either as JSON (-o json) or with
 * print. If print is NULL, nothing is printed in its place. For both output formats, judge
 * derives the exit code from the body. If judge is NULL, success returns CLI_OK. */
[[nodiscard]] int cli_show(const struct cli_client *client, const struct cli_call *call,
                           void (*print)(const json_t *body), int (*judge)(const json_t *body));
/* Calls cli_show() for a GET request, without a judge function. */
[[nodiscard]] int cli_get(const struct cli_client *client, const char *path,
                          void (*print)(const json_t *body));
/* Like cli_fetch(), for a setting that is about to be changed. *out is an empty object if the
 * setting does not exist yet. */
[[nodiscard]] int cli_fetch_or_new(const struct cli_client *client, const char *path, json_t **out);

/* These functions add the value of an option to a body, but only if the option was given. */
void cli_add_text(json_t *body, const char *key, const char *text);
void cli_add_list(json_t *body, const char *key, const struct cli_list *list);
void cli_add_force(json_t *body, bool is_forced);

#endif
