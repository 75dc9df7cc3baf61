#ifndef CLI_TRANSFER_ENDPOINT_H
#define CLI_TRANSFER_ENDPOINT_H

#include "base/bytes.h"
#include "base/digest.h"
#include "base/error.h"
#include "cli/client.h"
#include "cli/transfer/source.h"

#include <stddef.h>
#include <stdint.h>

/* Our own cluster, for commands that move content: blocking requests from any thread, which outlast
 * an election. Each carries user and password. Lists and downloads are the work of its reader. */

struct blocking;
struct endpoint;
struct reader;

/* With the client's server and login. Sends nothing yet. */
enum error endpoint_open(const struct cli_client *client, struct endpoint **out,
                         struct reason *why);
void endpoint_close(struct endpoint *endpoint);
/* Owned by the endpoint (node/remotes/upstream/reader.h). */
struct reader *endpoint_reader(const struct endpoint *endpoint);

struct endpoint_ask {
    const char *method;
    const char *path;       /* "/v2/...", below the server's URL; or a URL of the same host. */
    const char *headers[4]; /* "Accept: ..."; NULL marks the end. */
    struct bytes body;
    struct source_stream *stream; /* A body too large for memory, of length size. No retries. */
    uint64_t size;
    size_t limit;       /* For the answer's body; 0: 64 KiB, which is enough for errors. */
    unsigned timeout_s; /* The time limit for each attempt; 0: only long silence ends it. */
    bool is_hasty;      /* No retries after 503, which may concern only this content. */
};

struct endpoint_answer {
    long status;
    struct buffer body;
    struct buffer location; /* An absolute URL, or empty. */
    struct digest digest;   /* Docker-Content-Digest; algorithm 0: none. */
    uint64_t range;         /* Number of bytes that an upload has, from the header Range. */
};

/* OK: the cluster answered, with any status below 500. ERROR_UNAVAILABLE: it did not answer, or
 * only with server errors. The caller releases the answer in any case. */
enum error endpoint_ask(struct endpoint *endpoint, const struct endpoint_ask *ask,
                        struct endpoint_answer *answer, struct reason *why);
void endpoint_answer_release(struct endpoint_answer *answer);
/* Translate an unexpected status: ERROR_NOT_FOUND, ERROR_DENIED and so on, with the cluster's own
 * message. what: the requested thing, "its tags". */
enum error endpoint_refused(const struct endpoint *endpoint, const struct endpoint_answer *answer,
                            const char *what, struct reason *why);

/* --- for answers that go to a file ------------------------------------------------------------ */

/* A client that has begun a GET of path. is_slow: the node may work for minutes before it answers.
 * Free it with blocking_free(). */
struct blocking *endpoint_take(struct endpoint *endpoint, const char *path, bool is_slow);
/* Wait before the next attempt after this answer. False: there were enough attempts. */
bool endpoint_pause(const struct blocking *http, unsigned *tries);

#endif
