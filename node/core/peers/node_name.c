#include "node/core/peers/node_name.h"

#include "base/assert.h"
#include "base/memory.h"
#include "node/core/peers/url_place.h"

#include <stdatomic.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <strings.h>

/* Only is_of_login changes once a node is in the list. */
struct node_name {
    struct node_name *next;
    struct url_place own, named; /* Both have the node's port. */
    char host_header[sizeof(struct url_place) + 8];
    struct curl_slist *connect_to;
    atomic_bool is_of_login;
};

static struct node_name *_Atomic nodes;

static bool read_place(const char *url, struct url_place *out)
{
    return url_place_read(url, out) && url_place_has_tls(out);
}

struct node_name *node_name_find(const char *url)
{
    struct node_name *node = nodes;
    struct url_place place;

    if (node == NULL || !read_place(url, &place)) {
        return NULL;
    }
    while (node != NULL && !url_place_is_same(&node->own, &place)) {
        node = node->next;
    }
    return node;
}

static void add(const struct url_place *own, const struct url_place *login)
{
    struct node_name *node = memory_zero(sizeof *node);
    char rule[2 * sizeof *own + 4];

    node->own = node->named = *own;
    memcpy(node->named.host, login->host, sizeof login->host);
    snprintf(node->host_header, sizeof node->host_header, "Host: %s:%u", own->host, own->port);
    snprintf(rule, sizeof rule, "%s:%u:%s:%u", login->host, own->port, own->host, own->port);
    node->connect_to = curl_slist_append(NULL, rule);
    CHECK(node->connect_to != NULL);
    node->next = nodes;
    while (!atomic_compare_exchange_weak(&nodes, &node->next, node)) {
    }
}

void node_name_accept(const char *node_url, const char *login_url)
{
    const struct node_name *through = node_name_find(login_url), *known = node_name_find(node_url);
    struct url_place own, login;

    if (!read_place(node_url, &own) || !read_place(login_url, &login)) {
        return;
    }
    if (through != NULL) {
        login = through->named;
    }
    if (strcasecmp(own.host, login.host) != 0 &&
        (!url_place_is_loopback(&login) || url_place_is_loopback(&own)) &&
        (known == NULL || strcasecmp(known->named.host, login.host) != 0)) {
        add(&own, &login);
    }
}

char *node_name_host_header(struct node_name *node)
{
    return node->host_header;
}

/* Returns a copy of the URL, with the host of `to` if it leads to `from`. The caller frees it. */
static char *moved(const char *url, const struct url_place *from, const struct url_place *to)
{
    char *text = NULL, *result;
    struct url_place place;
    CURLU *parts;

    if (!read_place(url, &place) || !url_place_is_same(&place, from)) {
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
