#include "node/core/peers/node_name.h"

#include "base/assert.h"
#include "base/bytes.h"
#include "base/memory.h"
#include "node/core/host.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

#define HOST_SIZE 256
#define PORT_SIZE 8

struct place {
    char host[HOST_SIZE]; /* An IPv6 address has brackets. */
    char port[PORT_SIZE];
};

/* Only is_of_login changes once a node is in the list. */
struct node_name {
    struct node_name *next;
    struct place own, named; /* Both have the node's port. */
    char host_header[HOST_SIZE + PORT_SIZE + 8];
    struct curl_slist *connect_to;
    atomic_bool is_of_login;
};

static struct node_name *_Atomic nodes;

static bool read_part(CURLU *parts, CURLUPart part, char *out, size_t size)
{
    char *text = NULL;
    bool is_read = curl_url_get(parts, part, &text, CURLU_DEFAULT_PORT) == CURLUE_OK &&
                   snprintf(out, size, "%s", text) < (int)size;

    curl_free(text);
    return is_read;
}

/* False: this is no https URL. */
static bool read_place(const char *url, struct place *out)
{
    CURLU *parts = curl_url();
    bool is_read;

    CHECK(parts != NULL);
    is_read = strncasecmp(url, "https://", 8) == 0 &&
              curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
              read_part(parts, CURLUPART_HOST, out->host, sizeof out->host) &&
              read_part(parts, CURLUPART_PORT, out->port, sizeof out->port);
    curl_url_cleanup(parts);
    return is_read;
}

static bool is_same(const struct place *a, const struct place *b)
{
    return strcasecmp(a->host, b->host) == 0 && strcmp(a->port, b->port) == 0;
}

static bool is_loopback(const struct place *place)
{
    struct host host;

    return host_read(bytes_of_string(place->host), &host) && host_is_loopback(&host);
}

struct node_name *node_name_find(const char *url)
{
    struct node_name *node = nodes;
    struct place place;

    if (node == NULL || !read_place(url, &place)) {
        return NULL;
    }
    while (node != NULL && !is_same(&node->own, &place)) {
        node = node->next;
    }
    return node;
}

static void add(const struct place *own, const struct place *login)
{
    struct node_name *node = memory_zero(sizeof *node);
    char rule[2 * sizeof *own + 4];

    node->own = node->named = *own;
    memcpy(node->named.host, login->host, sizeof login->host);
    snprintf(node->host_header, sizeof node->host_header, "Host: %s:%s", own->host, own->port);
    snprintf(rule, sizeof rule, "%s:%s:%s:%s", login->host, own->port, own->host, own->port);
    node->connect_to = curl_slist_append(NULL, rule);
    CHECK(node->connect_to != NULL);
    node->next = nodes;
    while (!atomic_compare_exchange_weak(&nodes, &node->next, node)) {
    }
}

void node_name_accept(const char *node_url, const char *login_url)
{
    const struct node_name *through = node_name_find(login_url), *known = node_name_find(node_url);
    struct place own, login;

    if (!read_place(node_url, &own) || !read_place(login_url, &login)) {
        return;
    }
    if (through != NULL) {
        login = through->named;
    }
    if (strcasecmp(own.host, login.host) != 0 && (!is_loopback(&login) || is_loopback(&own)) &&
        (known == NULL || strcasecmp(known->named.host, login.host) != 0)) {
        add(&own, &login);
    }
}

const char *node_name_host_header(const struct node_name *node)
{
    return node->host_header;
}

/* Returns a copy of the URL, with the host of `to` if it leads to `from`. The caller frees it. */
static char *moved(const char *url, const struct place *from, const struct place *to)
{
    char *text = NULL, *result;
    struct place place;
    CURLU *parts;

    if (!read_place(url, &place) || !is_same(&place, from)) {
        return memory_string(url);
    }
    parts = curl_url();
    CHECK(parts != NULL);
    if (curl_url_set(parts, CURLUPART_URL, url, 0) == CURLUE_OK &&
        curl_url_set(parts, CURLUPART_HOST, to->host, 0) == CURLUE_OK) {
        (void)curl_url_get(parts, CURLUPART_URL, &text, 0);
    }
    result = memory_string(text != NULL ? text : url);
    curl_free(text);
    curl_url_cleanup(parts);
    return result;
}

char *node_name_own_url(const struct node_name *node, const char *url)
{
    return node != NULL ? moved(url, &node->named, &node->own) : memory_string(url);
}

void node_name_use(const struct node_name *node, CURL *easy, const char *url, bool is_of_login)
{
    char *used = is_of_login ? moved(url, &node->own, &node->named) : node_name_own_url(node, url);

    curl_easy_setopt(easy, CURLOPT_URL, used);
    curl_easy_setopt(easy, CURLOPT_CONNECT_TO, is_of_login ? node->connect_to : NULL);
    free(used);
}

void node_name_note(struct node_name *node, bool is_of_login)
{
    node->is_of_login = is_of_login;
}

bool node_name_is_of_login(const struct node_name *node)
{
    return node->is_of_login;
}
