#ifndef NODE_CORE_PEERS_DIAL_H
#define NODE_CORE_PEERS_DIAL_H

#include "base/error.h"
#include "base/list.h"
#include "node/core/peers/url_place.h"

#include <curl/curl.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

/* How a libcurl transfer gets its connection, unless it goes to a member (request.c). This looks
 * names up with base/resolver.h, and applies base/dead_address.h, base/kept_connection.h and
 * node/core/peers/node_name.h.
 *
 *   dial_init() --> dial_start() --> looking up --> connecting --> running --> dial_next_ended()
 *                                                     ^------'
 *
 * The time limits start after the lookup. libcurl 7.88 and 8.14 try the addresses of one family in
 * turn, and give each half of the time that is left. They tell neither how many addresses there
 * are, nor remember a dead one. So a dial refuses or ends the attempts itself, and starts the
 * transfer again if none of them succeeded. libcurl follows no redirects, because it would look up
 * their hosts itself. */

struct admin_route;
struct node_name;

struct dial_attempt {
    int fd;      /* libcurl's, which closes it without notice. -1: none. */
    ino_t inode; /* Tells whether fd is still the same socket. */
    uint64_t began_ms;
    struct sockaddr_storage address;
};

struct dial_options {
    const char *url;
    struct admin_route *admin; /* NULL: none. See admin_route.h for who may set it. */
    const char *proxy;         /* Its URL; NULL: none. It resolves the name of the server. */
    uint64_t connect_ms;       /* The limit for all attempts and TLS. */
    uint64_t timeout_ms;       /* The limit for the whole transfer; 0: none. */
    /* The limit for the second try of addresses that seem dead, until one accepts the connection.
     * 0: the rest of connect_ms. */
    uint64_t patience_ms;
    /* The caller can turn to another server, so addresses that seem dead get no second try. The
     * time that they take does not count towards the limits, so that the others get a full try. */
    bool has_alternative;
    /* libcurl repeats a request if a kept connection closes without a response. This prevents that,
     * and uses a kept connection only if it has just worked. */
    bool sends_once;
    /* After a timeout, later transfers prefer the other addresses of the server. */
    bool avoids_hung;
};

/* Embedded in the owner of the transfer. */
struct dial {
    struct node_name *node; /* NULL unless the URL is that of a node with a login's name. */
    CURLcode code;          /* The result, from dial_next_ended() on. */
    bool has_sent;          /* The server may have got the request. */
    /* Private. */
    CURL *easy;
    CURLM *multi;
    struct list *connecting, link;
    struct url_place server, proxy; /* The host of the proxy is empty if there is none. */
    struct curl_slist *addresses, host_header;
    struct dial_attempt attempts[2];     /* For IPv4 and IPv6, which libcurl tries side by side. */
    struct sockaddr_storage accepted_by; /* If is_accepted. */
    uint64_t began_ms, connect_ms, timeout_ms, patience_ms;
    uint64_t patient_until_ms; /* 0: no limit, or the second try has not begun. */
    unsigned n_fresh_starts;
    bool is_looking, is_lookup_late, is_accepted, sends_once, avoids_hung;
    bool has_alternative, has_other_addresses, has_passed_over, has_found_dead, is_patient;
    bool uses_login_name, has_changed_name;
    char detail[CURL_ERROR_SIZE]; /* libcurl's sentence. */
    struct reason failure;
};

/* Returns a new handle, which the caller frees with curl_easy_cleanup(). */
CURL *dial_new_handle(void);
/* A connection took this long, so all later transfers of the process get more time. */
void dial_note_slowness(uint64_t connect_ms);

/* Sets the URL, the proxy, the time limits, and the callbacks for sockets. It also takes the
 * handle's CURLOPT_PRIVATE and CURLOPT_ERRORBUFFER. */
void dial_init(struct dial *dial, CURL *easy, const struct dial_options *options);
/* Sets the headers of the request, which are borrowed until dial_end(), and may be NULL. */
void dial_set_headers(struct dial *dial, struct curl_slist *headers);
/* Lets the transfer fail without a lookup or a connection. Call it before dial_start(). */
void dial_forbid(struct dial *dial);
/* The dial adds its transfer to multi, and is in the list `connecting` while it needs steps. */
void dial_start(struct dial *dial, CURLM *multi, struct list *connecting);
/* When to call dial_step() and to let libcurl run all transfers, if the list is not empty. */
unsigned dial_step_ms(const struct list *connecting);
/* Goes on with the dials in the list, and removes those that have their connection. Call it outside
 * libcurl's callbacks. */
void dial_step(struct list *connecting);
/* Returns the next dial of multi whose transfer has ended, or NULL. */
struct dial *dial_next_ended(CURLM *multi);
/* For an owner with its own time limit: the server has been silent for too long. */
void dial_note_timeout(const struct dial *dial);
/* Removes the transfer from its multi handle, if it was started. */
void dial_end(struct dial *dial);

/* Is the dial waiting for a name server? That time must not count against the server. */
bool dial_is_looking(const struct dial *dial);
/* The cause of a failed transfer. It lasts as long as the dial. */
const char *dial_error(const struct dial *dial);
/* For an owner that replaces CURLOPT_OPENSOCKETFUNCTION: returns the result for libcurl. */
curl_socket_t dial_socket(struct dial *dial, const struct curl_sockaddr *address);

#endif
