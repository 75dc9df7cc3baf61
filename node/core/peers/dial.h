#ifndef NODE_CORE_PEERS_DIAL_H
#define NODE_CORE_PEERS_DIAL_H

#include "base/list.h"

#include <curl/curl.h>
#include <stdbool.h>
#include <stdint.h>
#include <sys/socket.h>
#include <sys/types.h>

/* How one libcurl transfer gets its connection. This applies the rule of base/dead_address.h, and
 * the names of node/core/peers/node_name.h.
 *
 *   dial_init() --> dial_start() --> dial_step()* --> dial_again() --> dial_end()
 *                                         ^---------------' true
 *
 * libcurl 7.88 and 8.14 try the addresses of one family in turn, and give each half of the time
 * that is left. They tell neither how many addresses there are, nor remember a dead one. So a dial
 * refuses or ends the attempts itself, and starts the transfer again if none of them succeeded.
 * After a request was sent, as before a redirect, that happens only for GET and HEAD. */

struct node_name;

/* While a transfer is connecting, call dial_step() and let libcurl run the transfer this often.
 * libcurl 7.88 sets no timer for the address that follows a failed one. */
#define DIAL_STEP_MS 25

struct dial_attempt {
    int fd;      /* libcurl's, which closes it without notice. -1: none. */
    ino_t inode; /* Tells whether fd is still the same socket. */
    uint64_t began_ms;
    struct sockaddr_storage address;
};

struct dial_options {
    const char *url;
    uint64_t connect_ms; /* The limit for the lookup, all attempts and TLS. */
    uint64_t timeout_ms; /* The limit for the whole transfer; 0: none. */
    /* The limit for the second try of addresses that seem dead, until one accepts the connection.
     * 0: the rest of connect_ms. */
    uint64_t patience_ms;
    /* The caller can turn to another server, so addresses that seem dead get no second try. The
     * time that they take does not count towards the limits, so that the others get a full try. */
    bool has_alternative;
};

/* Embedded in the owner of the transfer. */
struct dial {
    struct node_name *node; /* NULL unless the URL is that of a node with a login's name. */
    /* Private. */
    CURL *easy;
    CURLM *multi;
    struct list *connecting, link;
    struct dial_attempt attempts[2]; /* For IPv4 and IPv6, which libcurl tries side by side. */
    uint64_t began_ms, connect_ms, timeout_ms, patience_ms;
    uint64_t patient_until_ms; /* 0: no limit, or the second try has not begun. */
    unsigned n_fresh_starts;
    bool has_alternative, has_passed_over, has_found_dead, is_patient, has_sent, has_sent_change;
    bool uses_login_name, has_changed_name;
};

/* A connection took this long, so all later transfers of the process get more time. */
void dial_note_slowness(uint64_t connect_ms);
/* Sets the URL, the time limits and the callbacks for sockets. */
void dial_init(struct dial *dial, CURL *easy, const struct dial_options *options);
/* Adds the transfer to multi. The dial is in the list `connecting` while it needs steps. */
void dial_start(struct dial *dial, CURLM *multi, struct list *connecting);
/* Ends the attempts that take too long, for all dials in the list, and removes those that have
 * their connection. Call it outside libcurl's callbacks. */
void dial_step(struct list *connecting);
/* Call it when libcurl reports the end of the transfer. True: the transfer has started again. */
bool dial_again(struct dial *dial, CURLcode code);
/* Removes the transfer from its multi handle, if it was started. */
void dial_end(struct dial *dial);

/* For an owner that replaces CURLOPT_OPENSOCKETFUNCTION: returns the result for libcurl. */
curl_socket_t dial_socket(struct dial *dial, const struct curl_sockaddr *address);

#endif
