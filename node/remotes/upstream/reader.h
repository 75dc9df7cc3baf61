#ifndef NODE_REMOTES_UPSTREAM_READER_H
#define NODE_REMOTES_UPSTREAM_READER_H

#include "base/error.h"
#include "node/remotes/upstream/api.h"
#include "node/remotes/upstream/upstream.h"

#include <jansson.h>

/* upstream.h for commands: one registry, and calls that block. The requests run on a thread of the
 * reader's own. Any number of threads may call it at once, except to open and close it.
 *
 * Errors: ERROR_NOT_FOUND (never for a refusal), ERROR_UNAUTHORIZED, ERROR_DENIED (403, a policy, a
 * forbidden redirect), ERROR_UNAVAILABLE (an outage or a limit that outlasts patience.h),
 * ERROR_INVALID (other answers), ERROR_DIGEST, ERROR_TOO_LARGE (also a list without end). */

struct admin_route;
struct reader;

struct reader_options {
    const char *url;             /* "https://host:5000", perhaps with a path. */
    const char *user, *password; /* NULL: none. */
    const char *token;           /* Instead of both, for a Caisson; NULL: none. */
    struct admin_route *admin;   /* Only for the command's own cluster; NULL: none. Borrowed. */
    const char *ca_file;         /* NULL: the system's CAs. */
    const char *ca_option;       /* The option that sets it, for messages: a literal, or NULL. */
    bool is_caisson;  /* It takes the login without a challenge, and all the URL is its own. */
    const char *who;  /* For messages: "the source". A literal, like hint. */
    const char *hint; /* The options for a login: "--user and --password-file". */
    /* Tells the user that requests wait. Called on the reader's thread. */
    [[gnu::format(printf, 1, 2)]]
    void (*note)(const char *format, ...);
};

/* Sends nothing yet. ERROR_INVALID: not a URL with http or https. */
enum error reader_open(const struct reader_options *options, struct reader **out,
                       struct reason *why);
/* After all calls have returned, and all blobs are closed. reader may be NULL. */
void reader_close(struct reader *reader);
/* The registry's own URL, and the namespace that the rest of the given URL names, or "". All
 * functions take and return whole names, with that namespace. */
const char *reader_url(const struct reader *reader);
const char *reader_below(const struct reader *reader);
bool reader_has_login(const struct reader *reader);

struct reader_answer {
    struct upstream_answer is; /* Its body, list and next are valid until the release. */
    /* Private. */
    char *body, *next;
};

/* Any kind but UPSTREAM_BLOB (reader_blob.h). The caller releases the answer in any case.
 * UPSTREAM_REPOSITORIES may fail with ERROR_UNSUPPORTED. UPSTREAM_REFERRERS does not look at the
 * tag "sha256-...". */
enum error reader_ask(struct reader *reader, const struct upstream_ask *ask,
                      struct reader_answer *answer, struct reason *why);
void reader_answer_release(struct reader_answer *answer);

/* Visit the items on all pages of a product's API, on the calling thread, until visit returns
 * false. Only one page is in memory at a time; incref an item to keep it. Without ask->form
 * there are no items. */
enum error reader_pages(struct reader *reader, const struct api_ask *ask,
                        bool (*visit)(void *data, json_t *item), void *data, struct reason *why);
/* Copy the URL of the token service that the registry has named; "": none yet. */
constexpr int READER_REALM_MAX = 1024;
void reader_realm(struct reader *reader, char out[READER_REALM_MAX]);

#endif
