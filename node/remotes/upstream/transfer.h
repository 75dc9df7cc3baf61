#ifndef NODE_REMOTES_UPSTREAM_TRANSFER_H
#define NODE_REMOTES_UPSTREAM_TRANSFER_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "base/log.h"
#include "node/remotes/upstream/login.h"
#include "node/remotes/upstream/tag_page.h"
#include "node/remotes/upstream/upstream.h"

#include <stdint.h>

/* One request of a caller, from upstream_start() to its last event, including all hops:
 *
 *   noted -> (queued ->) asking -> done
 *                        |  ^ 401: a login; 3xx: the next hop; broken connection: resume;
 *                        v  |      the next page of a list
 *                        waiting
 *
 * transfers_kick() performs every step, outside libcurl's callbacks. The upstream owns a transfer,
 * which owns its hop; the caller owns the request, until the last event or upstream_cancel(). */

struct hop;
struct listing;
struct page_form;
struct registry;

constexpr unsigned TRANSFER_HOPS = 5;  /* Redirects of one request. */
constexpr unsigned TRANSFER_TRIES = 5; /* Consecutive tries without any data. */

enum transfer_step {
    TRANSFER_NOTED,   /* upstream_start() was called. */
    TRANSFER_QUEUED,  /* Waiting for a connection. */
    TRANSFER_READY,   /* The next request can be sent. */
    TRANSFER_WAITING, /* For a login, or until wake_ms. */
    TRANSFER_ASKING,  /* hop is running. */
    TRANSFER_OVER     /* error and why are to be reported. */
};

/* After a refusal, two requests for "/v2/" can show that the login is good: see refusals.h. */
enum transfer_proof { PROOF_NONE, PROOF_WITHOUT_LOGIN, PROOF_WITH_LOGIN };

struct upstream_transfer {
    struct list link; /* In upstream->transfers. */
    struct list turn; /* In registry->waiting, if queued. */
    struct upstream *upstream;
    struct registry *registry;
    struct upstream_request *request;
    const struct upstream_events *events;
    struct log_origin origin;
    enum upstream_kind kind;
    enum transfer_step step;
    bool is_background, is_small, has_place;
    char *repository; /* With the remote's prefix; or one of the LOGIN_ names. */
    char *reference;  /* "" for UPSTREAM_TAGS and UPSTREAM_REPOSITORIES. */
    char *start;      /* The URL at which it starts; NULL: that of its kind. */
    uint64_t started_ms, wake_ms;
    uint64_t limited_ms; /* Time of the first 429 since the last progress; 0: none. */
    /* The next or current request. */
    char *url; /* NULL: start at the registry. */
    struct hop *hop;
    struct login_wait login;
    uint64_t serial;        /* Number of the token sent with it; 0: none. */
    bool is_own, is_bearer; /* Both describe that token: see struct login_token. */
    unsigned n_hops, n_tries;
    unsigned n_logins; /* Since the last progress. */
    enum transfer_proof proof;
    bool is_get;        /* UPSTREAM_TAG: HEAD did not tell enough. */
    bool is_fallback;   /* UPSTREAM_REFERRERS: uses the tag instead of the API. */
    struct buffer body; /* Everything except the content of blobs, ... */
    size_t body_max;    /* ... up to this size; is_cut: there was more. */
    bool is_cut;
    /* The next fields are for blobs. The bytes from position up to end (UINT64_MAX: all) are still
     * missing. */
    uint64_t position, end, skip;
    bool is_content; /* The current answer is the blob itself. */
    bool has_header; /* events->header() was called. */
    bool is_paused;  /* By the owner; is_slowed: by the remote's rate. */
    bool is_slowed;
    /* The next fields are for lists. */
    char *page; /* The URL of the page to get; NULL: the first. */
    unsigned n_pages, n_starts;
    bool is_unsized; /* The registry chooses the size of pages. */
    bool is_guessed; /* No link led to the page. */
    size_t list_bytes;
    bool is_tag_page; /* The current answer is read by tag_page, ... */
    struct tag_page tag_page;
    size_t page_bytes, page_tags; /* ... which got this much so far. */
    struct listing *listing;      /* The state of an UPSTREAM_REPOSITORIES request. */
    /* The next fields are for api_start(). */
    bool is_api;
    const struct page_form *form;
    char *next;
    /* A command's failures and waits since the last progress; see patience.c. */
    struct transfer_patience {
        unsigned n_failures;
        uint64_t since_ms;
        uint64_t asked_ms; /* The Retry-After of the last failure; 0: none. */
    } patience;
    bool is_hasty; /* A 503 before the first byte is final. */
    /* The result. */
    enum error error;
    bool is_untrusted; /* The host's certificate was refused: waiting does not help. */
    bool is_well;      /* The error was not the registry's fault. */
    bool is_local;     /* It looks like the registry's refusal, but may come from this node. */
    struct reason why;
    uint64_t retry_ms;
};

/* Let a new transfer start at this path below the registry's URL, or at this URL. It ends with
 * ERROR_DENIED if that may not get the login. */
void transfer_aim(struct upstream_transfer *transfer, const char *path);
/* Is its URL at the host where it started? Only that gets the login. */
bool transfer_is_home(const struct upstream_transfer *transfer);
/* Continue with the next request. */
void transfer_go_on(struct upstream_transfer *transfer);
/* The same after a pause. */
void transfer_wait(struct upstream_transfer *transfer, uint64_t wait_ms);
/* The upstream limits requests for wait_ms: wait if that is short, else end with ERROR_BUSY. */
void transfer_limited(struct upstream_transfer *transfer, uint64_t wait_ms,
                      const struct reason *why);
/* Wait for another token than the last one sent. False: there already is one. */
bool transfer_log_in(struct upstream_transfer *transfer);
/* Ask again with GET, whose answer has a manifest or a reason. */
void transfer_ask_by_get(struct upstream_transfer *transfer);
/* Something arrived: tries, logins and pauses are counted anew. */
void transfer_progress(struct upstream_transfer *transfer);
/* Has a part of the blob or the list arrived, which a failure would waste? */
bool transfer_has_progress(const struct upstream_transfer *transfer);
bool transfer_is_head(const struct upstream_transfer *transfer);
/* End because the upstream has no such repository, or hides it. */
void transfer_end_hidden(struct upstream_transfer *transfer, const struct reason *why);
/* End the transfer. retry_ms: see struct upstream_answer. */
void transfer_end(struct upstream_transfer *transfer, enum error error, uint64_t retry_ms,
                  const struct reason *why);
/* Forget the URL, so that the next request starts at the registry. */
void transfer_restart(struct upstream_transfer *transfer);
/* Free the transfer and everything it has started, without an event. */
void transfer_drop(struct upstream_transfer *transfer);
/* End the transfer immediately with ERROR_UNAVAILABLE, and call the last event before returning. */
void transfer_fail(struct upstream_transfer *transfer, const struct reason *why);

/* For upstream.c. */
void transfers_kick(struct upstream *upstream);
void transfers_tick(struct upstream *upstream);

#endif
