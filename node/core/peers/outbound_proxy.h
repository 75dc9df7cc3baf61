#ifndef NODE_CORE_PEERS_OUTBOUND_PROXY_H
#define NODE_CORE_PEERS_OUTBOUND_PROXY_H

#include "base/bytes.h"
#include "base/error.h"

#include <curl/curl.h>

/* The proxy through which requests leave a company's network, for outbound.c. */

struct dial;

struct outbound_proxy {
    const char *url;        /* "http://host:port", maybe with a user; NULL: no proxy. */
    const char *login_file; /* Holds "user:password"; NULL: only the URL's login, if any. */
    const char *ca_file;    /* CAs of an https:// proxy; NULL: the system's. */
};

constexpr int OUTBOUND_PROXY_NAME_MAX = 256;
constexpr int OUTBOUND_PROXY_LOGIN_MAX = 1024;

/* Gives the transfer the login, which is the text of login_file. ERROR_INVALID. */
enum error outbound_proxy_log_in(const struct outbound_proxy *proxy, CURL *easy, struct bytes login,
                                 struct reason *why);
/* The proxy's name for messages: its URL without user and password. */
void outbound_proxy_name(const struct outbound_proxy *proxy, char out[OUTBOUND_PROXY_NAME_MAX]);
/* Explain why a transfer failed, and whether the proxy caused it. */
void outbound_proxy_explain(const struct outbound_proxy *proxy, const struct dial *dial, CURL *easy,
                            struct reason *why);

#endif
