#ifndef NODE_REMOTES_UPSTREAM_LIST_APIS_H
#define NODE_REMOTES_UPSTREAM_LIST_APIS_H

#include "base/bytes.h"
#include "node/remotes/upstream/api.h"

/* Facts about the APIs with which products list their repositories. Pure. */

/* In the texts, {below} stands for the requested namespace, {first} for its first part, {each} for
 * the name of a container, and {gitlab} for the URL of GitLab. */
struct list_api {
    const char *name; /* For messages. */
    /* The service in the challenge of the only registry that has this API. That registry has no
     * other API. NULL: any registry may have this API. */
    const char *service;
    const char *path;
    enum api_login login;
    struct page_form form;
    const char *field;  /* The member of an item with its name; NULL: the item itself. */
    const char *prefix; /* The namespace that the names lack; NULL: none. */
    bool is_sorted;     /* The list ends with the first page that has no name of {first}. */
    /* The items are containers, such as projects, whose repositories this lists. */
    const struct list_api *each;
    bool may_refuse; /* For a container that has no registry. */
    /* If the API takes a refused login for none: a path that then answers 401. */
    const char *witness;
};

/* What is known about the registry and the request. No member is NULL. */
struct list_facts {
    const char *realm, *service; /* Both come from its challenge; "": it has no token service. */
    const char *below;           /* "team/app"; "": all repositories. */
    const char *each;
    bool has_login;
};

/* The i-th API, in the order in which they are tried; NULL after the last. */
const struct list_api *list_api_at(size_t i);
/* May this registry have the API, and is all known that a request needs? */
bool list_api_applies(const struct list_api *api, const struct list_facts *facts);
/* Append one of an API's texts. is_url: escape the names. False: a fact is missing. */
bool list_api_write(const char *text, const struct list_facts *facts, bool is_url,
                    struct buffer *out);

#endif
