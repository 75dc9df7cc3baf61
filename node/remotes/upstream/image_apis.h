#ifndef NODE_REMOTES_UPSTREAM_IMAGE_APIS_H
#define NODE_REMOTES_UPSTREAM_IMAGE_APIS_H

#include "base/bytes.h"
#include "base/digest.h"
#include "node/remotes/upstream/api.h"

#include <jansson.h>
#include <stdint.h>

/* Facts about the APIs with which products name untagged images, and the times of pushes. Pure. */

constexpr int IMAGE_TIMES_MAX = 2;

/* Called for each tag of an image, or once with NULL if it has none. pushed_ms: since 1970; 0:
 * unknown. False ends the list. */
typedef bool (*image_visit)(void *data, const struct digest *digest, const char *tag,
                            uint64_t pushed_ms);

/* What is known about the registry and the request. No member is NULL. */
struct image_facts {
    const char *url;   /* The registry's own. */
    const char *realm; /* The URL of its token service; "": it has named none. */
    const char *repository;
};

struct image_reading {
    image_visit visit;
    void *data;
    bool is_over;   /* visit() returned false. */
    bool is_broken; /* An image without a tag had no digest either. */
};

struct image_api {
    const char *name;  /* For messages. */
    const char *realm; /* How the URL of the product's token service ends. */
    bool is_telling;   /* No other product is asked: a refusal means a lack of rights. */
    bool is_open;      /* The product may also answer without naming a token service. */
    bool is_complete;  /* It names all images that can be pulled, and not only the tagged ones. */
    /* The path is `before`, the repository as `write` spells it, and `after`. */
    const char *before, *after;
    bool (*write)(const struct image_facts *facts, struct buffer *out);
    enum api_login login;
    struct page_form form;
    const char *digest, *tags;          /* Members of an item. */
    const char *times[IMAGE_TIMES_MAX]; /* The first of these members that it has counts. */
    void (*read)(const struct image_api *api, json_t *item, struct image_reading *reading);
    const struct image_api *then; /* Has the times of the tags; NULL: this one has. */
};

/* The i-th API, in the order in which they are tried; NULL after the last. At most 32. */
const struct image_api *image_api_at(size_t i);
/* Append the path or URL of the first page. False: this registry cannot have the API. */
bool image_api_path(const struct image_api *api, const struct image_facts *facts,
                    struct buffer *out);

#endif
