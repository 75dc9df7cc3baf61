#ifndef NODE_CORE_PEERS_OUTBOUND_H
#define NODE_CORE_PEERS_OUTBOUND_H

#include "base/bytes.h"
#include "base/error.h"
#include "base/list.h"
#include "node/core/files/operator_file.h"
#include "node/core/peers/curl_cas.h"
#include "node/core/peers/dial.h"
#include "node/core/peers/outbound_proxy.h"

#include <uv.h>

/* Requests to addresses chosen by users, on one worker's loop (libcurl's multi interface).
 *
 * The registry must not give users access to hosts that they could not reach themselves. Each
 * address is checked when its socket is made, so that a second lookup cannot replace it: it must be
 * public or in a configured network, and never a port of this cluster. With a proxy, the proxy
 * resolves the names, so only the name is checked here. A literal address must be in a configured
 * network, and no name may be one of this cluster's. Hosts that need no proxy are checked as if
 * there were none. Redirects are not followed, and proxies in the environment are ignored. The time
 * and size of a response are limited. */

struct curl_loop;
struct network;
struct outbound;
struct outbound_request;

constexpr size_t OUTBOUND_ANSWER_MAX = 64 * 1024;
constexpr int OUTBOUND_HEADER_MAX = 512;

struct outbound_rules {
    /* For a command, which runs with its user's own rights: any address is allowed, and proxies are
     * those of the environment. Of the other members, only the CAs count. */
    bool is_command;
    const struct network *networks; /* Allowed, although not public; borrowed. */
    size_t n_networks;
    const char *setting;    /* The key of the configuration with these networks, for messages. */
    bool bars_link_local;   /* Even in such a network: clouds keep metadata there. */
    const char *ca_file;    /* Trusted CAs; NULL: the system's. */
    const char *ca_setting; /* The key or option that sets ca_file, for messages; NULL: none. */
    struct outbound_proxy proxy;
    const char *direct; /* The hosts that need no proxy, as for no_proxy_lists(). */
    /* True if this is a port of this cluster. */
    bool (*is_own)(void *data, const struct sockaddr *address);
    /* True if this name and port would be one. Called only if there is a proxy. */
    bool (*is_own_name)(void *data, struct bytes name, unsigned port);
    void *data;
};

/* Check that connections to this address are allowed; also for other protocols. Any thread may call
 * it. ERROR_DENIED: why names the setting that can allow it. */
enum error outbound_judge(const struct outbound_rules *rules, const struct sockaddr *address,
                          struct reason *why);

struct outbound *outbound_open(uv_loop_t *loop, const struct outbound_rules *rules);
/* Constant while outbound is open; any thread may call it. */
const struct outbound_rules *outbound_rules(const struct outbound *outbound);
/* End all requests with ERROR_UNAVAILABLE. Their callbacks run inside this call, and must not send
 * new ones. */
void outbound_fail_all(struct outbound *outbound);
/* Call it only when no request is in progress. closed_cb runs from the loop. */
void outbound_close(struct outbound *outbound, void (*closed_cb)(void *data), void *data);
/* OK: a complete response, with any status; why names the proxy if the response may be its own, and
 * is "" otherwise. ERROR_DENIED: the address is not allowed. ERROR_TOO_LARGE, ERROR_TIMEOUT,
 * ERROR_UNAVAILABLE: no response, with the reason in why. */
typedef void (*outbound_cb)(struct outbound_request *request, enum error error,
                            const struct reason *why);

/* The route of one transfer: direct or by the proxy, and only to addresses that the rules allow.
 * Also for modules that use libcurl themselves (node/core/peers/hop.h). */
struct outbound_way {
    struct dial dial;
    bool has_proxy;
    enum error refused; /* The reason why nothing was sent; OK: it was. */
    struct reason refusal;
    const struct outbound_rules *rules;
    /* Private. */
    CURL *easy;
    struct curl_loop *curl;
    const char *ca_file, *ca_setting;
    bool lacks_cas, lacks_proxy_cas, lacks_proxy_login; /* The files that are still to be read. */
    bool has_allowed;                                   /* The rules have allowed an address. */
    struct file_read read;
    struct curl_cas cas;
};
/* Set the URL, the proxy and their options on the transfer, which keeps using way. A refused
 * transfer fails later, like any other; outbound_way_explain() then has the reason. timeout_ms
 * limits the whole transfer, unless it is 0. admin is for commands, as in struct dial_options. */
void outbound_way_choose(struct outbound_way *way, const struct outbound_rules *rules, CURL *easy,
                         const char *url, struct admin_route *admin, uint64_t timeout_ms);
/* Refuse it after all, with ERROR_DENIED, before it starts. */
void outbound_way_refuse(struct outbound_way *way, const struct reason *why);
/* Reads the files that the transfer needs, and then adds it to curl. If one of them is of no use,
 * the transfer fails with ERROR_UNAVAILABLE. */
void outbound_way_start(struct outbound_way *way, struct curl_loop *curl);
/* Removes the transfer from its loop, whether it has started or not. Call it in any case. */
void outbound_way_end(struct outbound_way *way);
/* The reason why a transfer failed: the error of a refusal, ERROR_TIMEOUT, or ERROR_UNAVAILABLE.
 * code must not be CURLE_OK. Call it before outbound_way_end(). */
enum error outbound_way_explain(const struct outbound_way *way, CURL *easy, CURLcode code,
                                struct reason *why);
/* Check a response: ERROR_UNAVAILABLE if it is the proxy's own and requires another login. */
enum error outbound_way_judge(const struct outbound_way *way, CURL *easy, struct reason *why);

/* Kept by its owner until the callback, which never runs inside the call that sends it. */
struct outbound_request {
    void *data;           /* The owner's. */
    unsigned status;      /* Also after an error, if the response got that far; otherwise 0. */
    struct buffer answer; /* Valid during the callback. */
    /* Private. */
    struct buffer kept; /* For outbound_header(). */
    const char *const *wanted;
    struct outbound *outbound;
    struct list link;
    void *easy, *headers;
    size_t answer_max;
    struct outbound_way way;
    outbound_cb cb;
};

/* A message to send. url, body, ca, ca_file and wanted are borrowed until the callback. */
struct outbound_message {
    const char *url;
    const char *const *headers; /* "Name: value", ends with NULL; copied. NULL: none. */
    const struct bytes *body;   /* Sent by POST; NULL: GET. */
    struct bytes ca;            /* PEM: the CAs to trust; empty: those of the rules. */
    const char *ca_file;        /* The same as a file; NULL: those of the rules. */
    const char *const *wanted;  /* Response headers to keep, ends with NULL; NULL: none. */
    size_t answer_max;          /* Bytes. */
    uint64_t timeout_ms;
    /* Share a connection with other such messages, for a minute at most. */
    bool keeps_connection;
    /* Send no request, so that the status is 0. Without TLS, a proxy connects to the server only
     * for a request, so it gets a HEAD. */
    bool only_connects;
};

void outbound_send(struct outbound *outbound, struct outbound_request *request,
                   const struct outbound_message *message, outbound_cb cb);
/* During the callback: the value of a header that the message wanted, as a string. Returns false if
 * the response has none, or a longer one. */
bool outbound_header(const struct outbound_request *request, const char *name, char *out,
                     size_t size);
/* During the callback, whose why this takes: say that the response has an unwanted status. */
void outbound_status_explain(const struct outbound_request *request, const struct reason *why,
                             struct reason *out);
/* Cancel it: the callback will not run. Does nothing to a request that is over. */
void outbound_cancel(struct outbound_request *request);

#endif
